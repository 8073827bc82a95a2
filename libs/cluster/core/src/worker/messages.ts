/**
 * @module cluster-core/worker/messages
 *
 * The messages between the main thread and the gossip worker. They are plain values, so that they can be
 * cloned. Each direction keeps the order of its messages, and `ClusterPort` relies on that: entries arrive
 * before the view that says `ready`, and before the answer to a catch-up.
 */
import type { ErrorCode, HostPort, LogLevel } from '@tocsin/kernel';
import type { Activity, ReplicaStatus } from '../channel/envelope.ts';
import type { Examination } from '../probes/examination.ts';
import type { LeaseKey } from '../lease/leases.ts';
import type { ChannelEntry, ChannelName, ClusterView, EntryStamp, PeerFacts } from '../port.ts';

export type ToWorker =
  /** Entries restored from the store: before `start`, or for a channel that is added later. */
  | { readonly type: 'seed'; readonly channel: ChannelName; readonly entries: readonly ChannelEntry[] }
  | { readonly type: 'start' }
  | { readonly type: 'database-peers'; readonly addresses: readonly HostPort[] }
  | { readonly type: 'broadcast'; readonly channel: ChannelName; readonly entry: ChannelEntry }
  /** Sent every 500 ms while the main thread runs, and forwarded to all Tocsin replicas. Without `activity`, it is only a sign of life. */
  | { readonly type: 'heartbeat'; readonly activity: Activity | undefined }
  /** Values that replicas compare with each other. */
  | { readonly type: 'status'; readonly status: ReplicaStatus }
  /**
   * Asks these replicas whether they are sending for the key, until they answer. Without any, the claim has
   * ended.
   */
  | {
      readonly type: 'claim';
      readonly peers: readonly string[];
      /** The replica whose silence does not count as consent. */
      readonly needed: string;
      readonly id: number;
      readonly key: LeaseKey;
    }
  | {
      readonly type: 'claim-answer';
      readonly peer: string;
      readonly id: number;
      readonly isLeased: boolean;
    }
  /** An encoded `AlertMessage`. If `isRepeated`, it may be sent as a packet, which can get lost. */
  | {
      readonly type: 'alerts';
      readonly peer: string;
      readonly message: Uint8Array;
      readonly isRepeated: boolean;
    }
  /** The main thread has merged the entries that came with these receipts. */
  | { readonly type: 'receipts'; readonly receipts: readonly EntriesReceipt[] }
  /**
   * After a stall: read what waits in the sockets, do a push/pull with a living member, then answer
   * `caught-up`. Requests that arrive meanwhile share the next catch-up, and only the newest is answered.
   */
  | { readonly type: 'catch-up'; readonly id: number }
  /** The answer is `examined`. */
  | { readonly type: 'examine' }
  | { readonly type: 'leave' };

export type FromWorker =
  | { readonly type: 'started'; readonly address: HostPort }
  /** The start failed. Nothing is running, and no further message follows. */
  | { readonly type: 'failed'; readonly code: ErrorCode; readonly message: string }
  /**
   * Entries that were new in the worker's copy. If there is a `receipt`, acknowledge it after merging them.
   */
  | {
      readonly type: 'entries';
      readonly batches: readonly EntryBatch[];
      readonly receipt?: EntriesReceipt;
    }
  | { readonly type: 'view'; readonly view: ClusterView }
  /** The main thread of a Tocsin replica has merged these entries of ours. */
  | { readonly type: 'acknowledged'; readonly peer: string; readonly entries: readonly EntryStamp[] }
  /**
   * What another replica is doing; not repeated while it does nothing. `seq` grows with each message of that
   * peer.
   */
  | {
      readonly type: 'activity';
      readonly peer: string;
      readonly seq: number;
      readonly activity: Activity;
    }
  | {
      readonly type: 'claim';
      readonly peer: string;
      readonly seq: number;
      readonly id: number;
      readonly key: LeaseKey;
    }
  | {
      readonly type: 'claim-answer';
      readonly peer: string;
      readonly seq: number;
      readonly id: number;
      readonly isLeased: boolean;
    }
  | { readonly type: 'alerts'; readonly peer: string; readonly message: Uint8Array }
  /** Sent every few seconds. */
  | { readonly type: 'facts'; readonly facts: readonly PeerFacts[] }
  /** The worker itself did not run for more than a second. */
  | { readonly type: 'stalled'; readonly forMs: number }
  /** Whether all other members expect gaps between our heartbeats. Sent when that changes. */
  | { readonly type: 'gaps-expected'; readonly areExpected: boolean }
  | { readonly type: 'caught-up'; readonly id: number }
  | { readonly type: 'examined'; readonly examination: Examination }
  | { readonly type: 'metrics'; readonly samples: readonly MetricSample[] }
  | {
      readonly type: 'log';
      readonly level: LogLevel;
      readonly message: string;
      readonly facts: Readonly<Record<string, unknown>>;
    }
  | { readonly type: 'left' };

export interface EntryBatch {
  readonly channel: ChannelName;
  readonly entries: readonly ChannelEntry[];
}

/** Identifies an envelope of entries from one peer. */
export interface EntriesReceipt {
  readonly peer: string;
  readonly seq: number;
}

/** A change of one of the `clusterMetrics`, identified by its key there. */
export interface MetricSample {
  readonly kind: 'add' | 'set' | 'observe';
  readonly metric: string;
  readonly value: number;
  readonly labels: Readonly<Record<string, string>>;
}

/** The worker's side. */
export interface GossipPort {
  post(message: FromWorker): void;
  /** To be called once, before anything else. */
  onMessage(handle: (message: ToWorker) => void): void;
}

/** The main thread's side. */
export interface MainPort {
  post(message: ToWorker): void;
  /** To be called once, before `start`. */
  onMessage(handle: (message: FromWorker) => void): void;
  /** Delivers everything that has arrived, in order and synchronously (`receiveMessageOnPort` in Node.js). */
  drain(): void;
}
