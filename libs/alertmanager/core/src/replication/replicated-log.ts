/**
 * @module alertmanager-core/replication/replicated-log
 *
 * The notification log and silences of a tenant. All changes go through this module. A local change is
 * merged, passed to the cluster and queued for the store in one synchronous turn. A change from a peer is
 * merged by the same rules and queued for the store.
 */
import type { ChannelEntry, ClusterPort, EntryStamp } from '@tocsin/cluster-core';
import {
  decodeNflogEntry,
  decodeSilence,
  encodeNflogEntry,
  formatMatcherSets,
  replicatedNflogEntry,
  replicatedSilence,
  silenceState,
  outcomeKeptMs,
  type NflogEntry,
  type Silence,
} from '@tocsin/contracts';
import {
  type GroupCommitter,
  messageOf,
  type Seams,
  type StateKind,
  type StateRow,
  type WallMs,
} from '@tocsin/kernel';
import { formatMillis, msOf, type Instant, type ReceiverRef, type Tenant } from '@tocsin/model';
import { isRenewalOf } from '../notification/kept-entry.ts';
import type { Nflog } from '../notification/nflog.ts';
import type { Silences } from '../silences/silences.ts';
import type { Emit } from '../emit.ts';
import type { Report } from '../hooks.ts';
import { noteForgotten, restoreForgotten, type ForgottenRecords } from '../notification/forgotten-alerts.ts';
import { stateMetrics } from '../metrics/state-metrics.ts';

/** The default tenant uses the channels of Alertmanager, other tenants those of Grafana. */
export const nflogChannel = (tenant: Tenant): string => (tenant === '' ? 'nfl' : `notificationlog:${tenant}`);
const silencesChannel = (tenant: Tenant): string => (tenant === '' ? 'sil' : `silences:${tenant}`);
/** Returns the tenant of a channel, or undefined for an unknown one. */
export function tenantOfChannel(channel: string): Tenant | undefined {
  if (channel === 'nfl' || channel === 'sil' || channel === 'records') return '';
  return /^(?:notificationlog|silences|records):(.+)$/.exec(channel)?.[1];
}

/**
 * An API call that changes a silence is answered after this time, even if the change was not confirmed yet.
 */
const DURABLE_WAIT_MS = 1_000;

interface Deps extends Seams {
  readonly tenant: Tenant;
  readonly emit: Emit;
  readonly report: Report;
  readonly cluster: ClusterPort;
  /** Called for each changed silence that is sent to the cluster. */
  readonly onBroadcast?: (channel: string, entry: ChannelEntry) => void;
  readonly committer: GroupCommitter;
  readonly isReplay?: boolean;
  readonly isLoggingSilences: boolean;
}

/**
 * Where an entry came from: the store, or a peer. `by` is the peer's name if it wrote the entry and sent it
 * directly.
 */
type EntryOrigin = { readonly isRestored: true } | { readonly isRestored: false; readonly by: string };

/** A changed silence that no other process has yet. */
interface Awaited {
  readonly stamp: Instant;
  readonly resolve: () => void;
}

/** If more entries arrive at once, they are the full state of a peer, and no events are recorded. */
const NEWS_MAX = 64;
const NO_BYTES = new Uint8Array();

export class ReplicatedLog {
  readonly nflog: Nflog;
  readonly silences: Silences;
  /** A replay neither stores its entries nor passes them on, so they need no bytes. */
  readonly encode: typeof encodeNflogEntry;
  /** Must be set, and restored, before the log is restored. */
  forgotten: ForgottenRecords | undefined;
  readonly #deps: Deps;
  /** The origins of entries that this process did not write. */
  readonly #origins = new WeakMap<NflogEntry, EntryOrigin>();
  /** Unconfirmed changes of silences by ID, kept for a second. */
  readonly #awaited = new Map<string, Awaited>();
  #onNotified: (entry: NflogEntry) => void = () => undefined;
  #onPeerSilence: (id: string) => void = () => undefined;

  constructor(nflog: Nflog, silences: Silences, deps: Deps) {
    this.nflog = nflog;
    this.silences = silences;
    this.encode = deps.isReplay === true ? (): Uint8Array => NO_BYTES : encodeNflogEntry;
    this.#deps = deps;
  }

  /** Adds the entries from the store before the cluster starts. */
  restore(nflogRows: readonly StateRow[], silenceRows: readonly StateRow[]): void {
    const now = this.#deps.clock.wall();
    const { tenant, cluster } = this.#deps;
    const entries = this.#readable('nflog', nflogRows, decodeNflogEntry);
    const silences = this.#readable('silence', silenceRows, decodeSilence);
    for (const entry of this.nflog.merge(entries, now)) {
      this.#origins.set(entry, { isRestored: true });
      restoreForgotten(entry, this.forgotten);
    }
    this.#warnOfUnapplied(this.silences.merge(silences, now, 'load_snapshot'), now);
    cluster.seed(nflogChannel(tenant), entries.map(replicatedNflogEntry));
    cluster.seed(silencesChannel(tenant), silences.map(replicatedSilence));
  }

  /** Adds entries that could not be read before the cluster started. */
  restoreLate(nflogRows: readonly StateRow[], silenceRows: readonly StateRow[]): void {
    const now = this.#deps.clock.wall();
    const { tenant, cluster } = this.#deps;
    for (const entry of this.nflog.merge(this.#readable('nflog', nflogRows, decodeNflogEntry), now)) {
      this.#origins.set(entry, { isRestored: true });
      cluster.broadcast(nflogChannel(tenant), replicatedNflogEntry(entry));
    }
    const silences = this.#readable('silence', silenceRows, decodeSilence);
    const changed = this.silences.merge(silences, now, 'load_snapshot');
    for (const silence of changed) this.#spread(silence);
    this.#warnOfUnapplied(changed, now);
  }

  /** Merges entries from peers. Returns false if the channel belongs to another tenant. */
  onEntries(channel: string, entries: readonly ChannelEntry[], from = ''): boolean {
    const { tenant, clock, emit } = this.#deps;
    const now = clock.wall();
    if (channel === nflogChannel(tenant)) {
      const read = this.#readable('nflog', entries, decodeNflogEntry);
      const renewals = new Set(read.filter((entry) => this.#inheritOrigin(entry)));
      const changed = this.nflog.merge(read, now, (replaced, entry) =>
        noteForgotten(replaced, entry, this.forgotten),
      );
      for (const entry of changed) {
        // The peer has stored the entry itself.
        this.#persist('nflog', replicatedNflogEntry(entry), 'later');
        if (renewals.has(entry)) continue;
        this.#origins.set(entry, { isRestored: false, by: from });
        this.#onNotified(entry);
        if (changed.length <= NEWS_MAX) this.#explainElsewhere(entry, from);
      }
      return true;
    }
    if (channel !== silencesChannel(tenant)) return false;
    const arrived = new Set(this.#readable('silence', entries, decodeSilence));
    const merged = this.silences.merge(arrived, now);
    for (const silence of merged) {
      if (arrived.has(silence)) this.#persist('silence', replicatedSilence(silence));
      else this.#spread(silence);
      emit(tenant, { type: 'silence-changed', silence: silence.id, change: 'merged' });
    }
    this.#warnOfUnapplied(merged, now);
    for (const { id } of merged) this.#onPeerSilence(id);
    return true;
  }

  #warnOfUnapplied(changed: readonly Silence[], now: WallMs): void {
    for (const silence of changed) {
      const why = this.silences.unappliedReason(silence.id);
      if (why === undefined || silenceState(silence, now) === 'expired') continue;
      this.#deps.logger.warn(
        'Silence has no effect, so its alerts are notified; expire it and create a simpler one',
        { Id: silence.id, CreatedBy: silence.createdBy, why },
      );
    }
  }

  /** Calls `listener` for each log entry that a peer has written. */
  onPeerNotified(listener: (entry: NflogEntry) => void): void {
    this.#onNotified = listener;
  }

  /** Calls `listener` for each silence that a peer has changed. */
  onPeerSilence(listener: (id: string) => void): void {
    this.#onPeerSilence = listener;
  }

  /** A peer has merged entries of this replica, so they survive the end of this process. */
  onAcknowledged(stamps: readonly EntryStamp[]): void {
    if (this.#awaited.size === 0) return;
    const own = silencesChannel(this.#deps.tenant);
    for (const { channel, key, seconds, nanos } of stamps) {
      const awaited = channel === own ? this.#awaited.get(key) : undefined;
      const isThis =
        (seconds - (awaited?.stamp.seconds ?? Infinity) || nanos - (awaited?.stamp.nanos ?? 0)) >= 0;
      if (isThis) awaited?.resolve();
    }
  }

  /** Returns where an entry came from, or undefined if this process wrote it. */
  originOf(entry: NflogEntry): EntryOrigin | undefined {
    return this.#origins.get(entry);
  }

  #spread(silence: Silence): void {
    const row = replicatedSilence(silence);
    this.#deps.cluster.broadcast(silencesChannel(this.#deps.tenant), row);
    this.#persist('silence', row);
  }

  /** A renewed entry is no new notification, so it keeps the origin. Returns whether the entry is one. */
  #inheritOrigin(entry: NflogEntry): boolean {
    const before = this.nflog.get(entry.groupKey, entry.receiver);
    if (before === undefined || !isRenewalOf(entry, before)) return false;
    const origin = this.#origins.get(before);
    if (origin !== undefined) this.#origins.set(entry, origin);
    return true;
  }

  #explainElsewhere(entry: NflogEntry, from: string): void {
    const { groupKey, receiver, firing, resolved } = entry;
    this.#deps.emit(this.#deps.tenant, {
      type: 'notified-elsewhere',
      groupKey,
      receiver,
      entryAt: msOf(entry.at),
      ...(from === '' ? {} : { by: from }),
      firing,
      resolved,
    });
  }

  // An unreadable entry must not affect the others, since one of them may prevent a duplicate.
  #readable<T>(
    kind: StateKind,
    entries: readonly { readonly bytes: Uint8Array; readonly key: string }[],
    decode: (bytes: Uint8Array) => T,
  ): T[] {
    return entries.flatMap((entry) => {
      try {
        return [decode(entry.bytes)];
      } catch (error) {
        this.#deps.logger.error('Cannot read an entry; ignoring it', {
          kind,
          key: entry.key,
          err: messageOf(error),
        });
        return [];
      }
    });
  }

  /** Returns the log entry of a group and integration, and counts the query. */
  entryOf(groupKey: string, receiver: ReceiverRef): NflogEntry | undefined {
    const { clock, meter } = this.#deps;
    const startedAt = clock.mono();
    const entry = this.nflog.get(groupKey, receiver);
    meter.add(stateMetrics.nflogQueries, 1, {});
    if (entry === undefined) meter.add(stateMetrics.nflogQueryErrors, 1, {});
    meter.observe(stateMetrics.nflogQueryDuration, (clock.mono() - startedAt) / 1000, {});
    return entry;
  }

  /** Records that a notification was sent, or was not necessary. Peers are informed in the same turn. */
  record(entry: NflogEntry): void {
    if (!this.nflog.log(entry) || this.#deps.isReplay === true) return;
    const row = replicatedNflogEntry(entry);
    this.#deps.cluster.broadcast(nflogChannel(this.#deps.tenant), row);
    this.#persist('nflog', row);
  }

  /** Records an entry that stands for no new notification: it has a later expiry, or lacks alerts that have ended. */
  renew(entry: NflogEntry): void {
    this.#inheritOrigin(entry);
    this.record(entry);
  }

  /** Applies local changes of silences. Resolves when the API call may be answered. */
  async changeSilences(
    changed: readonly Silence[],
    change: 'created' | 'updated' | 'expired',
  ): Promise<void> {
    const { tenant, cluster, logger, isLoggingSilences, report } = this.#deps;
    const known = new Set(changed.filter(({ id }) => this.silences.get(id) !== undefined));
    this.silences.merge(changed, this.#deps.clock.wall());
    const safe = changed.map((silence, index) => {
      const row = replicatedSilence(silence);
      // If there are several, the last one is new, and those before it are replaced.
      const recorded = index === changed.length - 1 ? change : 'expired';
      cluster.broadcast(silencesChannel(tenant), row);
      this.#deps.onBroadcast?.(silencesChannel(tenant), row);
      report('silence-changed', { silence, change: recorded, isNew: !known.has(silence) });
      if (isLoggingSilences) logger.info('Silence changed', { change: recorded, ...silenceFacts(silence) });
      return this.#safe(silence, row);
    });
    await this.#answerable(Promise.all(safe));
    // Another call may have changed the same silence in the meantime.
    for (const { id, updatedAt } of changed)
      if (this.#awaited.get(id)?.stamp === updatedAt) this.#awaited.delete(id);
  }

  /**
   * Resolves when the silence is in the store or in another process. If the store refuses it, only the latter
   * counts.
   */
  #safe({ id, updatedAt }: Silence, row: ChannelEntry): Promise<void> {
    return new Promise((resolve) => {
      this.#awaited.set(id, { stamp: updatedAt, resolve });
      this.#persist('silence', row, 'now', resolve);
    });
  }

  async #answerable(safe: Promise<unknown>): Promise<void> {
    let cancel = (): void => undefined;
    const late = new Promise<'late'>((resolve) => {
      cancel = this.#deps.timers.after(DURABLE_WAIT_MS, () => resolve('late'));
    });
    const first = await Promise.race([safe, late]);
    cancel();
    if (first !== 'late') return;
    this.#deps.logger.warn(
      'Answered a change of a silence before the store or a peer confirmed it; check the database or the disk',
      {},
    );
  }

  #persist(kind: StateKind, entry: ChannelEntry, when: 'now' | 'later' = 'now', onStored?: () => void): void {
    const row: StateRow = {
      tenant: this.#deps.tenant,
      key: entry.key,
      seconds: entry.seconds,
      nanos: entry.nanos,
      expiresAtMs: entry.expirySeconds * 1000 + Math.ceil(entry.expiryNanos / 1e6),
      bytes: entry.bytes,
    };
    const reject = (error: unknown): void =>
      this.#deps.logger.error('Cannot store state; peers still have it. Check the database or the disk', {
        kind,
        key: row.key,
        err: messageOf(error),
      });
    this.#deps.committer.enqueue(kind, row, { resolve: onStored, reject }, when);
  }

  /** Removes expired entries from memory. */
  collectGarbage(): void {
    const { clock, meter } = this.#deps;
    const now = clock.wall();
    const startedAt = clock.mono();
    // Without its entry, a new episode gets the notification id of the last one, which receivers may still know.
    this.nflog.gc(now, now - outcomeKeptMs);
    const between = clock.mono();
    meter.observe(stateMetrics.nflogGc, (between - startedAt) / 1000, {});
    try {
      const released = this.silences.gc(now);
      for (const silence of released) this.#spread(silence);
      if (released.length > 0)
        this.#deps.logger.warn(
          'Too many silences were expired long before their end; deleting the oldest of them. A replica that has been unreachable since then could bring them back. Create silences with shorter durations',
          { forgotten: released.length },
        );
    } catch (error) {
      meter.add(stateMetrics.silencesGcErrors, 1, {});
      throw error;
    } finally {
      meter.observe(stateMetrics.silencesGc, (clock.mono() - between) / 1000, {});
    }
  }
}

/** The same fields as with `--log.silences` of Alertmanager. */
const silenceFacts = (silence: Silence): Readonly<Record<string, string>> => ({
  Id: silence.id,
  CreatedBy: silence.createdBy,
  Comment: silence.comment,
  StartsAt: formatMillis(silence.startsAt),
  EndsAt: formatMillis(silence.endsAt),
  Matchers: formatMatcherSets(silence.matcherSets),
});
