/**
 * @module cluster-core/port
 *
 * The interface between an alertmanager and its cluster. It is implemented by memberlist (the default), by
 * Redis and NATS, and by the simulator. All calls happen on the main thread. The sockets and the gossip
 * engine are in a worker thread (docs/design/who-sends.md).
 */
import type { HostPort } from '@tocsin/kernel';
import type { Examination } from './probes/examination.ts';

import type { AlertMessage } from './channel/alert-messages.ts';
import type { ReplicaStatus } from './channel/envelope.ts';
import { noLeases } from './lease/leases.ts';
import type { Leases } from './lease/leases.ts';

/**
 * `nfl` and `sil` for the default tenant, otherwise `notificationlog:<org>` and `silences:<org>` as in
 * Grafana.
 */
export type ChannelName = string;

/** The channel with the records of a tenant, which only Tocsin replicas read. */
export const recordsChannel = (tenant: string): ChannelName =>
  tenant === '' ? 'records' : `records:${tenant}`;
export const isRecordsChannel = (channel: ChannelName): boolean => /^records(?::|$)/.test(channel);

/**
 * One entry of a replicated channel. The cluster does not interpret its content. Of two entries with the same
 * key, the one with the greater (seconds, nanos) is kept. If these are equal, the first one is kept.
 */
export interface ChannelEntry {
  readonly key: string;
  readonly seconds: number;
  readonly nanos: number;
  readonly expirySeconds: number;
  readonly expiryNanos: number;
  /** The entry as it was received, without its length prefix and with unknown fields of newer peers. */
  readonly bytes: Uint8Array;
}

/** Splits the length-delimited entries of a channel. `libs/shared/contracts` has the codecs of `nfl` and `sil`. */
export interface ChannelCodec {
  /** Throws AppError `invalid` if any entry is invalid. None of them is used then. */
  split(blob: Uint8Array): readonly ChannelEntry[];
}

export interface Member {
  readonly name: string;
  readonly address: HostPort;
  readonly isSelf: boolean;
  /** Whether it has sent a Hello on the own channel. All other members are foreign peers. */
  readonly isTocsin: boolean;
  /** A Tocsin replica that was silent for 2.5 s (up to 10 s if it is slow) or refused a connection. */
  readonly isAbsent: boolean;
  /**
   * Whether this replica exchanges alerts with it. For this replica itself, whether it exchanges alerts at
   * all.
   */
  readonly exchangesAlerts?: boolean;
}

export interface ClusterView {
  readonly status: 'disabled' | 'settling' | 'ready';
  /**
   * Alive and suspect members including this one, sorted by the bytes of their names. Empty when disabled.
   */
  readonly members: readonly Member[];
  /** Index of this replica in `members`; 0 when disabled. */
  readonly position: number;
  /** Whether the first member is another replica that has been short of CPU in the last 30 seconds. */
  readonly isFirstSlow?: boolean;
  /** The members that have said goodbye since the last view. Absent if there are none. */
  readonly goodbyes?: readonly string[];
}

export interface ClusterHandlers {
  /**
   * Entries from peers that are new in the worker's copy. Merge them by the same rules. This is also called
   * from within `barrier()`. `from` is the Tocsin replica that wrote the entries and sent them directly. It
   * is absent for gossip, which does not say where an entry comes from.
   */
  onEntries(channel: ChannelName, entries: readonly ChannelEntry[], from?: string): void;
  onView(view: ClusterView): void;
  onAlerts?(peer: string, message: AlertMessage): void;
  /**
   * The main thread of a Tocsin replica has merged these entries of ours, so a second process knows them now.
   */
  onAcknowledged?(peer: string, entries: readonly EntryStamp[]): void;
}

/** One version of one entry. */
export interface EntryStamp extends Pick<ChannelEntry, 'key' | 'seconds' | 'nanos'> {
  readonly channel: ChannelName;
}

/** Wall clocks that differ by less than this count as equal. */
export const CLOCKS_AGREE_MS = 10_000;

/** Measurements of another member. For foreign peers, only the round trip is known. */
export interface PeerFacts {
  readonly name: string;
  /** Duration of the last successful probe, in milliseconds. */
  readonly roundTripMs?: number;
  /** Its wall clock minus ours, in milliseconds. */
  readonly clockSkewMs?: number;
  /** Its wall clock minus our monotonic clock. This stays true when our wall clock is set. */
  readonly clockOrigin?: number;
  /** Time until it acknowledged the last entry of this replica, in milliseconds. */
  readonly propagationMs?: number;
  /**
   * Its longest pause of the last minute, in milliseconds. Absent unless it pauses again and again, as replicas do that
   * are short of CPU. If this replica does, the list of facts has an entry for it, too.
   */
  readonly pausedMs?: number;
  readonly status?: ReplicaStatus;
}

export interface ClusterPort {
  /** Own name in the cluster; '' when disabled. It gets a suffix if another running replica has it. */
  readonly name: string;
  /** Which replica is sending which notification. */
  readonly leases: Leases;
  /**
   * Before `start`: adds the entries restored from the store, so that the first push/pull contains them.
   * Later: does the same for a new tenant. From then on its channel counts as used, and `onEntries` soon gets
   * the entries that peers have already sent for it.
   */
  seed(channel: ChannelName, entries: readonly ChannelEntry[]): void;
  /**
   * Joins in the background. `view().status` becomes `ready` when the readiness gate opens. Rejects if the
   * address cannot be bound (AppError `unavailable`, naming it) or cannot be advertised (`invalid`).
   */
  start(handlers: ClusterHandlers): Promise<void>;
  /**
   * Sets the literal addresses of the replicas that use the same database. They are joined if no peers are
   * configured. The readiness gate waits for those that are set before `start`.
   */
  setDatabasePeers?(addresses: readonly HostPort[]): void;
  /** Distributes a local change: by gossip, and directly to Tocsin replicas until they acknowledge it. */
  broadcast(channel: ChannelName, entry: ChannelEntry): void;
  view(): ClusterView;
  /** Sends the status to the other Tocsin replicas within 10 seconds. They compare it with their own. */
  announceStatus(status: ReplicaStatus): void;
  /**
   * Sends a message, which may be lost, to a member that exchanges alerts. Absent if this replica does not.
   */
  sendAlerts?(peer: string, message: AlertMessage): void;
  /** Other members, with values that are up to a few seconds old, but not older than the view. */
  facts(): readonly PeerFacts[];
  /**
   * Must be called before every decision to send. It delivers, synchronously, everything that the worker has
   * received. If it returns undefined, decide in the same turn. If it returns a promise, this replica had
   * stalled and its log may be outdated: wait for the promise and call again. The promise takes at most 2
   * seconds and never rejects, but the next call may return another one, so the caller needs a limit of its own.
   */
  barrier(): Promise<void> | undefined;
  /**
   * Examines the configured peers and the members as seen from this replica. Never rejects, and takes at most
   * about ten seconds. Absent if there are no peers to connect to. Resolves with undefined if the cluster is
   * not running.
   */
  examine?(): Promise<Examination | undefined>;
  /** Says goodbye, waits up to 10 seconds until that was gossiped, and closes the sockets. */
  leave(): Promise<void>;
}

/** For `--cluster.listen-address=""`. */
export function disabledCluster(): ClusterPort {
  const view: ClusterView = { status: 'disabled', members: [], position: 0 };
  return {
    name: '',
    leases: noLeases,
    announceStatus: () => undefined,
    facts: () => [],
    seed: () => undefined,
    start: (handlers) => (handlers.onView(view), Promise.resolve()),
    broadcast: () => undefined,
    view: () => view,
    barrier: () => undefined,
    leave: () => Promise.resolve(),
  };
}
