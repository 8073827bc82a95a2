/**
 * @module alertmanager-core/alerts/senders
 *
 * When a Prometheus dies, all its alerts time out within 4 minutes, and that looks as if every incident were over. Its
 * heartbeat tells the two apart: if that is missing as well, the missing repeats say nothing about the alerts. This
 * file knows which senders have such an outage. `PostponedTimeouts` keeps their alerts firing.
 *
 * A sender is the origin of `generatorURL`, because addresses change behind proxies. The stored heartbeat cannot stand
 * for it: two servers may send one with the same labels, and replicas exchange its end but not its origin. So each
 * heartbeat that arrives is noted by origin, in a replicated record. That also gives the same facts to replicas that
 * restart, join, or are behind a load balancer. If one of them knew less, it would send "resolved".
 *
 * An outage starts when half of a heartbeat's validity has passed without a repeat, because alerts that were sent
 * earlier time out before the heartbeat does. Healthy senders get that far, too, so only a sender whose heartbeats have
 * all timed out is reported as silent. An outage ends with the next heartbeat, or 15 minutes later if the heartbeat
 * had timed out, because a restarted Prometheus waits for short `for` durations again.
 */
import type { Seams, WallMs } from '@tocsin/kernel';
import { isResolvedAt, msOf, type Alert, type Fingerprint, type Tenant } from '@tocsin/model';
import { CLOCK_TOLERANCE_MS } from './alert-set.ts';
import { isEndedBySender } from './replicated-alert.ts';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';
import type { RecordTable, ReplicatedRecords } from '../replication/replicated-records.ts';

/** Prometheus tolerates an outage of this length before it forgets which alerts were firing. */
export const OUTAGE_MAX_MS: number = 60 * 60_000;
const RECOVERY_MS = 15 * 60_000;
/** Anybody who may post alerts can invent heartbeats. Those beyond these limits are not noted. */
const HEARTBEATS_MAX = 1_000;
const LABELS_CHARS_MAX = 4_000;
const VALID_MAX_MS = 24 * 3_600_000;
/** All replicas get the same request, and one record of it is enough. */
const SAME_REQUEST_MS = 1_000;

/** Timeouts after `since` are postponed until `until`. */
interface Outage {
  readonly since: WallMs;
  readonly until: WallMs;
}

/** The last repeat of one heartbeat from one origin. */
interface Heartbeat {
  readonly origin: string;
  readonly fingerprint: Fingerprint;
  readonly labels: Readonly<Record<string, string>>;
  readonly firstAt: WallMs;
  readonly receivedAt: WallMs;
  readonly endsAt: WallMs;
  /** The outage from which the sender has just returned. */
  readonly recovery?: Outage | undefined;
}

interface Sender {
  readonly origin: string;
  readonly heartbeats: readonly Heartbeat[];
  /** When its last heartbeat arrived. */
  readonly receivedAt: WallMs;
  /** When the first of the heartbeats that it still sends is overdue, and when the first times out. */
  readonly overdueAt: WallMs;
  readonly timedOutAt: WallMs;
  /** When all its heartbeats have timed out. */
  readonly silentAt: WallMs;
  readonly forgottenAt: WallMs;
  /** Whether it is back under another origin, like a pod with a new name. */
  readonly isReplaced: boolean;
  readonly recovery: Outage | undefined;
}

/** Returns the scheme, host and port, without a user and password. */
export function originOf({ generatorUrl }: Pick<Alert, 'generatorUrl'>): string | undefined {
  const [, scheme, host] = /^(https?:\/\/)(?:[^/?#]*@)?([^/?#@]{1,260})(?:[/?#]|$)/i.exec(generatorUrl) ?? [];
  return host === undefined ? undefined : `${scheme}${host}`.toLowerCase();
}

const overdueAt = ({ endsAt, receivedAt }: Heartbeat): WallMs => (receivedAt + endsAt) / 2;

function sendersOf(all: readonly Heartbeat[]): ReadonlyMap<string, Sender> {
  const byOrigin = new Map<string, Heartbeat[]>();
  const newestOriginAt = new Map<Fingerprint, WallMs>();
  for (const each of all) {
    byOrigin.set(each.origin, [...(byOrigin.get(each.origin) ?? []), each]);
    newestOriginAt.set(each.fingerprint, Math.max(each.firstAt, newestOriginAt.get(each.fingerprint) ?? 0));
  }
  const senderOf = (origin: string, heartbeats: readonly Heartbeat[]): Sender => {
    const receivedAt = Math.max(...heartbeats.map((each) => each.receivedAt));
    const silentAt = Math.max(...heartbeats.map((each) => each.endsAt));
    // A heartbeat that stays away while others arrive was removed, or has new labels.
    const current = heartbeats.filter(
      (each) => each.receivedAt === receivedAt || overdueAt(each) > receivedAt + CLOCK_TOLERANCE_MS,
    );
    const replacedAt = Math.max(...heartbeats.map((each) => newestOriginAt.get(each.fingerprint) ?? 0));
    const isReplaced = replacedAt > receivedAt;
    return {
      origin,
      heartbeats,
      receivedAt,
      overdueAt: Math.min(...current.map(overdueAt)),
      timedOutAt: Math.min(...current.map((each) => each.endsAt)),
      silentAt,
      forgottenAt: Math.min(silentAt + OUTAGE_MAX_MS, isReplaced ? replacedAt + RECOVERY_MS : Infinity),
      isReplaced,
      recovery: heartbeats
        .flatMap((each) => each.recovery ?? [])
        .filter(({ until }) => until > receivedAt)
        .sort((left, right) => right.until - left.until)[0],
    };
  };
  return new Map([...byOrigin].map(([origin, heartbeats]) => [origin, senderOf(origin, heartbeats)]));
}

/**
 * Returns the start of the present outage, or of the one that follows if no further heartbeat arrives. A sender that
 * dies again while it recovers continues its outage.
 */
export const outageSince = ({ overdueAt: next, recovery }: Sender, now: WallMs): WallMs =>
  recovery !== undefined && Math.min(now, next) < recovery.until ? recovery.since : next;

export const isSilent = ({ isReplaced, silentAt }: Sender, now: WallMs): boolean =>
  silentAt <= now && !isReplaced;

/** Says what has become of an alert that its sender has neither resolved nor repeated since its heartbeats stopped. */
export function fateOf(sender: Sender, alert: Alert, now: WallMs): 'kept' | 'expired' | undefined {
  if (isEndedBySender(alert) || msOf(alert.updatedAt) > sender.timedOutAt) return undefined;
  if (sender.heartbeats.some(({ fingerprint }) => fingerprint === alert.labels.fingerprint)) return undefined;
  if (!isResolvedAt(alert, now)) return 'kept';
  return msOf(alert.endsAt) > sender.receivedAt ? 'expired' : undefined;
}

function isNoted(value: unknown): value is Heartbeat {
  const { endsAt, firstAt, origin, receivedAt } = (value ?? {}) as Partial<Heartbeat>;
  return typeof origin === 'string' && [endsAt, firstAt, receivedAt].every(Number.isFinite);
}

interface Deps extends Pick<Seams, 'clock' | 'meter'> {
  readonly tenant: Tenant;
}

export class Senders {
  readonly #table: RecordTable<Heartbeat>;
  readonly #hasPeerState: () => boolean;
  /** A starting replica would overwrite an outage that it has not heard of yet, so its heartbeats wait here. */
  readonly #waiting = new Map<string, readonly [origin: string, alert: Alert]>();
  #byOrigin: ReadonlyMap<string, Sender> | undefined;

  constructor(records: ReplicatedRecords, { clock, meter, tenant }: Deps, hasPeerState: () => boolean) {
    this.#table = records.table('heartbeat', isNoted);
    this.#table.onChange(() => (this.#byOrigin = undefined));
    this.#hasPeerState = hasPeerState;
    let shown: readonly Sender[] = [];
    meter.onCollect(() => {
      for (const { origin } of shown) meter.remove(metrics.senderSilentSince, { tenant, sender: origin });
      shown = this.silent(clock.wall());
      for (const { origin, receivedAt } of shown)
        meter.set(metrics.senderSilentSince, receivedAt / 1000, { tenant, sender: origin });
    });
  }

  get #senders(): ReadonlyMap<string, Sender> {
    return (this.#byOrigin ??= sendersOf([...this.#table.entries()].map(([, each]) => each)));
  }

  all(now: WallMs): readonly Sender[] {
    return [...this.#senders.values()].filter(({ forgottenAt }) => now < forgottenAt);
  }

  silent(now: WallMs): readonly Sender[] {
    return this.all(now).filter((sender) => isSilent(sender, now));
  }

  /** Returns undefined if the alert has no origin, or if that sends no heartbeat. */
  of(alert: Alert, now: WallMs): Sender | undefined {
    const sender = this.#senders.size === 0 ? undefined : this.#senders.get(originOf(alert) ?? '');
    return sender !== undefined && now < sender.forgottenAt ? sender : undefined;
  }

  /** To be called with each heartbeat as a sender has sent it, before it is merged with the stored one. */
  onHeartbeat(alert: Alert): void {
    const origin = originOf(alert);
    if (origin === undefined || this.#waiting.size >= HEARTBEATS_MAX) return;
    this.#waiting.set(`${alert.labels.fingerprint} ${origin}`, [origin, alert]);
    this.noteWaiting();
  }

  noteWaiting(): void {
    if (this.#waiting.size === 0 || !this.#hasPeerState()) return;
    for (const [key, [origin, alert]] of this.#waiting) this.#note(key, origin, alert);
    this.#waiting.clear();
  }

  #note(key: string, origin: string, alert: Alert): void {
    const { labels } = alert;
    const [receivedAt, endsAt] = [msOf(alert.updatedAt), msOf(alert.endsAt)];
    const known = this.#table.get(key);
    if (isEndedBySender(alert)) return void (known && this.#table.delete(key));
    if (
      known === undefined
        ? this.#table.size >= HEARTBEATS_MAX
        : receivedAt < known.receivedAt + SAME_REQUEST_MS
    )
      return;
    if (endsAt > receivedAt + VALID_MAX_MS || labels.toJsonText().length > LABELS_CHARS_MAX) return;
    const sender = this.of(alert, receivedAt);
    const recovery =
      sender !== undefined && sender.timedOutAt <= receivedAt
        ? { since: outageSince(sender, receivedAt), until: receivedAt + RECOVERY_MS }
        : sender?.recovery;
    const names = { origin, fingerprint: labels.fingerprint, labels: labels.toObject() };
    const times = { firstAt: known?.firstAt ?? receivedAt, receivedAt, endsAt, recovery };
    void this.#table.put(key, { ...names, ...times }, endsAt + OUTAGE_MAX_MS);
  }
}
