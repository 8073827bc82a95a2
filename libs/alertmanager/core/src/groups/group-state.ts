/**
 * The timer state of a group, which is saved for restarts. There is one row for each tenant, route, group key
 * and replica. If a replica has no row of its own, it uses the newest one of any replica. So a replacement
 * keeps the schedule.
 */
import type { StateRow, WallMs } from '@tocsin/kernel';
import { instantOf, type Fingerprint, type Instant } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import type { CollectedAlerts } from './group.ts';

export interface GroupState {
  readonly lastFlushAt: WallMs | undefined;
  readonly nextFlushAt: WallMs;
  readonly flushes: number;
  readonly wasFiring?: boolean | undefined;
  readonly collected?: CollectedAlerts | undefined;
}

const SEPARATOR = '\u0000';

/** Groups from before a restart or reload, whose schedules the new ones continue. */
export class FormerGroups<State extends GroupState> {
  readonly #byId: ReadonlyMap<string, State>;
  readonly #byKey = new Map<string, State>();

  /** `states` are by `Group.id`. */
  constructor(states: ReadonlyMap<string, State> = new Map()) {
    this.#byId = states;
    for (const [id, state] of states) this.#byKey.set(id.slice(id.indexOf(SEPARATOR) + 1), state);
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Searches by group key if the route ID has changed, because routes before it were added or removed. */
  find(routeId: string, key: string): State | undefined {
    return this.#byId.get(`${routeId}${SEPARATOR}${key}`) ?? this.#byKey.get(key);
  }

  /** Returns for each alert that was waiting for a digest since when it did. */
  collectedTimes(): ReadonlyMap<Fingerprint, WallMs> {
    const times = new Map<Fingerprint, WallMs>();
    for (const { collected } of this.#byId.values())
      if (collected !== undefined) for (const each of collected.fingerprints) times.set(each, collected.at);
    return times;
  }

  /** Returns these groups together with `states`, which take precedence. */
  and(states: ReadonlyMap<string, State>): FormerGroups<State> {
    return new FormerGroups(new Map([...this.#byId, ...states]));
  }
}

interface Stored {
  readonly lastFlushAt: number | undefined;
  readonly nextFlushAt: number;
  readonly flushes: number;
  readonly wasFiring: boolean | undefined;
  readonly collected: { readonly at: number; readonly fingerprints: readonly Fingerprint[] } | undefined;
}

export function groupStateRow(at: {
  readonly tenant: string;
  readonly replica: string;
  /** `Group.id`: route ID, NUL, group key. */
  readonly groupId: string;
  readonly state: GroupState;
  readonly now: WallMs;
  readonly expiresAtMs: WallMs;
}): StateRow {
  const { collected } = at.state;
  const stored: Stored = {
    lastFlushAt: at.state.lastFlushAt,
    nextFlushAt: at.state.nextFlushAt,
    flushes: at.state.flushes,
    wasFiring: at.state.wasFiring,
    collected: collected && { at: collected.at, fingerprints: [...collected.fingerprints] },
  };
  const key = `${at.replica}${SEPARATOR}${at.groupId}`;
  return new TextRow(at.tenant, key, instantOf(at.now), at.expiresAtMs, JSON.stringify(stored));
}

/** Bytes would need memory outside the heap for each group, which is slow to allocate and to free. */
class TextRow implements StateRow {
  readonly tenant: string;
  readonly key: string;
  readonly seconds: number;
  readonly nanos: number;
  readonly expiresAtMs: number;
  readonly text: string;

  constructor(tenant: string, key: string, { nanos, seconds }: Instant, expiresAtMs: WallMs, text: string) {
    this.tenant = tenant;
    this.key = key;
    this.seconds = seconds;
    this.nanos = nanos;
    this.expiresAtMs = expiresAtMs;
    this.text = text;
  }

  get bytes(): Uint8Array {
    return encodeUtf8(this.text);
  }
}

/**
 * Returns the states by `Group.id`: those of this replica, or else the newest. Unreadable rows are ignored.
 */
export function restoredGroupStates(
  rows: readonly StateRow[],
  replica: string,
): ReadonlyMap<string, GroupState> {
  const best = new Map<
    string,
    { readonly row: StateRow; readonly isOwn: boolean; readonly state: GroupState }
  >();
  for (const row of rows) {
    const cut = row.key.indexOf(SEPARATOR);
    const state = readState(row);
    if (cut < 0 || state === undefined) continue;
    const isOwn = row.key.slice(0, cut) === replica;
    const id = row.key.slice(cut + 1);
    const kept = best.get(id);
    const isBetter =
      kept === undefined ||
      (isOwn && !kept.isOwn) ||
      (isOwn === kept.isOwn && (row.seconds - kept.row.seconds || row.nanos - kept.row.nanos) > 0);
    if (isBetter) best.set(id, { row, isOwn, state });
  }
  return new Map([...best].map(([id, { state }]) => [id, state]));
}

function readState(row: StateRow): GroupState | undefined {
  try {
    const stored = JSON.parse(decodeUtf8(row.bytes)) as Partial<Stored>;
    if (typeof stored.nextFlushAt !== 'number' || typeof stored.flushes !== 'number') return undefined;
    const { flushes, lastFlushAt, nextFlushAt, wasFiring } = stored;
    const collected = stored.collected && {
      ...stored.collected,
      fingerprints: new Set(stored.collected.fingerprints),
    };
    return { lastFlushAt, nextFlushAt, flushes, wasFiring, collected };
  } catch {
    return undefined;
  }
}
