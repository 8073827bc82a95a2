/**
 * @module alertmanager-features/ledger/repeats
 *
 * Every flush of a group makes the same decisions until something changes. Such a decision is stored when it is first
 * made, is counted in memory, and is stored once more with its count when a flush goes by without it. So a crash loses
 * only counts.
 */
import type { WallMs } from '@tocsin/kernel';
import type { Decision, Fingerprint } from '@tocsin/model';

/** The field names are stored. */
export interface StoredDecision {
  readonly at: WallMs;
  readonly replica: string;
  readonly traceId: string;
  readonly decision: Decision;
  /** Further alerts about which the same was decided. */
  others?: Fingerprint[];
  /** Absent if the decision was made once. */
  readonly times?: number;
  readonly lastAt?: WallMs;
}

/** A decision that is still made is stored again after this time, long before its first record is deleted. */
const COUNTED_MS = 24 * 3_600_000;
const COUNTED_MAX = 50_000;
/** A sender can cause any number of refusals, which have no group. Further ones are not stored. */
const WITHOUT_GROUP_MAX = 1_000;

interface Counted {
  readonly first: StoredDecision;
  times: number;
  lastAt: WallMs;
  isInLastFlush: boolean;
}

/** Decisions of a group with the same key say the same, apart from times, counters and which alerts they concern. */
export function repeatKey(decision: Decision): string {
  switch (decision.type) {
    case 'alert-received':
      return `${decision.type} ${decision.change}`;
    case 'alert-routed':
      return decision.type;
    case 'inhibited':
      return `${decision.by} ${decision.rule}`;
    case 'silenced':
      return decision.by.join();
    case 'waited-for-turn':
      return `${decision.position} ${decision.reason}`;
    case 'notified-elsewhere':
      return JSON.stringify([decision.receiver, decision.entryAt]);
    case 'deduplicated': {
      const { entry, acknowledgedBy, reason, receiver } = decision;
      return `${receiver.groupName} ${receiver.integration} ${receiver.index} ${entry?.at} ${reason} ${acknowledgedBy?.id}`;
    }
    case 'attempted':
      return `${decision.notificationId} ${decision.status} ${decision.statusCode} ${decision.failure} ${decision.isPartial}`;
    default:
      return 'notificationId' in decision
        ? `${decision.type} ${decision.notificationId}`
        : JSON.stringify(decision);
  }
}

type OfGroup = Map<string, Counted>;

export class Repeats {
  readonly #store: (record: StoredDecision) => void;
  /** By route, then by group key. Decisions without a group have empty texts for both. */
  readonly #routes = new Map<string, Map<string, OfGroup>>();
  #size = 0;

  constructor(store: (record: StoredDecision) => void) {
    this.#store = store;
  }

  /** Stores the decision, unless it repeats. */
  add(record: StoredDecision): void {
    const { decision, at } = record;
    const { routeId, groupKey } = 'routeId' in decision ? decision : { routeId: '', groupKey: '' };
    const key = repeatKey(decision);
    const groups = this.#routes.get(routeId) ?? new Map<string, OfGroup>();
    const group = groups.get(groupKey) ?? new Map<string, Counted>();
    const known = group.get(key);
    if (known !== undefined && hasSameAlerts(known.first, record)) {
      known.times++;
      known.lastAt = at;
      known.isInLastFlush = true;
      return;
    }
    if (known !== undefined) this.#end(known);
    else if (groupKey === '' && group.size >= WITHOUT_GROUP_MAX) return;
    if (this.#size < COUNTED_MAX) {
      group.set(key, { first: record, times: 1, lastAt: at, isInLastFlush: true });
      this.#routes.set(routeId, groups.set(groupKey, group));
      this.#size++;
    } else if (isRoutine(decision)) return;
    this.#store(record);
  }

  /** To be called when a flush begins, or when the group is deleted. */
  nextFlush(routeId: string, groupKey: string, isGone: boolean): void {
    const groups = this.#routes.get(routeId);
    const group = groups?.get(groupKey);
    if (group === undefined) return;
    this.#endIn(group, ({ isInLastFlush }) => isGone || !isInLastFlush);
    for (const counted of group.values()) counted.isInLastFlush = false;
    if (group.size === 0) groups?.delete(groupKey);
  }

  /** Stores the counts that began more than a day before `now`. `Infinity` stores all. */
  endOld(now: WallMs): void {
    for (const [routeId, groups] of this.#routes) {
      for (const [groupKey, group] of groups) {
        this.#endIn(group, ({ first }) => now - first.at > COUNTED_MS);
        if (group.size === 0) groups.delete(groupKey);
      }
      if (groups.size === 0) this.#routes.delete(routeId);
    }
  }

  /** Returns the decisions that are being counted for these groups, and those without a group. */
  current(groupKeys: Iterable<string>): readonly StoredDecision[] {
    return ['', ...groupKeys].flatMap((key) =>
      [...this.#routes.values()].flatMap((groups) => [...(groups.get(key)?.values() ?? [])].map(withCount)),
    );
  }

  #endIn(group: OfGroup, isOver: (counted: Counted) => boolean): void {
    for (const [key, counted] of group) {
      if (!isOver(counted)) continue;
      this.#end(counted);
      group.delete(key);
    }
  }

  #end(counted: Counted): void {
    this.#size--;
    if (counted.times > 1) this.#store(withCount(counted));
  }
}

const withCount = ({ first, lastAt, times }: Counted): StoredDecision => ({ times, lastAt, ...first });

/** These decisions change no answer. If they cannot be counted, they would only displace the others. */
const isRoutine = (decision: Decision): boolean =>
  decision.type === 'waited-for-turn' || (decision.type === 'deduplicated' && decision.entry !== undefined);

const firstAlert = ({ decision }: StoredDecision): Fingerprint | undefined =>
  'fingerprint' in decision ? decision.fingerprint : undefined;

const isSameList = (left: readonly string[] = [], right: readonly string[] = []): boolean =>
  left.length === right.length && left.every((each, index) => each === right[index]);

function hasSameAlerts(left: StoredDecision, right: StoredDecision): boolean {
  const [one, other] = [left.decision, right.decision];
  if (one.type === 'deduplicated' && other.type === 'deduplicated')
    return isSameList(one.firing, other.firing) && isSameList(one.resolved, other.resolved);
  return firstAlert(left) === firstAlert(right) && isSameList(left.others, right.others);
}
