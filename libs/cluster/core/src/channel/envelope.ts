/**
 * @module cluster-core/channel/envelope
 *
 * The messages between Tocsin replicas: `Envelope` in `proto/tocsin/cluster/v1/cluster.proto`.
 */
import { decodePlain, encodePlain, EnvelopeSchema } from '@tocsin/contracts';
import type { Plain, PlainInit, ProtoEnvelope, ProtoHeartbeat } from '@tocsin/contracts';
import { AppError } from '@tocsin/kernel';

/** Key of the cluster messages that carry an envelope. */
export const OWN_CHANNEL = 'tocsin/1';

export interface Envelope {
  readonly from: string;
  readonly seq: number;
  readonly body: EnvelopeBody;
}

export type EnvelopeBody =
  | Hello
  | Heartbeat
  | Entries
  | Receipt
  | ClaimBatch
  | { readonly type: 'stalled' }
  /** An encoded `AlertMessage`. The main thread decodes it. */
  | { readonly type: 'alerts'; readonly message: Uint8Array };

export interface Hello {
  readonly type: 'hello';
  readonly capabilities: readonly string[];
  readonly configurationHash: string;
  readonly wallMs: number;
  readonly monoMs: number;
  readonly isAnswer: boolean;
}

export interface Heartbeat {
  readonly type: 'heartbeat';
  readonly wallMs: number;
  readonly activity: Activity;
  readonly status?: ReplicaStatus;
  /** The longest recent gap between the heartbeats of a sender that is short of CPU; absent otherwise. */
  readonly gapMs?: number;
  /** See `PeerFacts.pausedMs`. */
  readonly pausedMs?: number;
  /** Only a sign of life: `activity` is empty, and the leases of the last list still count. */
  readonly isSign?: true;
}

/** What a replica is doing. A lease that is no longer listed has ended. */
export interface Activity {
  readonly leases: readonly LeaseReport[];
  /** Short IDs of notifications delivered recently. */
  readonly delivered: readonly string[];
}

export interface LeaseReport {
  readonly key: string;
  readonly hasFailed: boolean;
  readonly ageMs: number;
  /** For how long from now the receiver has asked not to be contacted (`Retry-After`). */
  readonly pauseMs: number;
}

/**
 * Replicas compare these values. Only when they agree do all replicas notify the same people about the same
 * alerts.
 */
export interface ReplicaStatus {
  readonly configurationHash: string;
  /** Number of firing alerts. */
  readonly alerts: number;
  /** Hash of their fingerprints; does not depend on their order. */
  readonly alertsHash: string;
  /** The minute since 1970 at whose start the alerts were counted. */
  readonly alertsMinute: number;
  /** These two have the same meaning as in `ClusterReport`. */
  readonly tenantsHash: string;
  readonly peersHash: string;
}

export interface Question {
  readonly key: string;
  /** Chosen by the sender and repeated in the answer. */
  readonly id: number;
}

export interface Answer {
  readonly id: number;
  readonly isLeased: boolean;
}

interface ClaimBatch {
  readonly type: 'claims';
  readonly questions: readonly Question[];
  readonly answers: readonly Answer[];
}

interface Entries {
  readonly type: 'entries';
  readonly batches: readonly BlobBatch[];
}

export interface BlobBatch {
  readonly channel: string;
  /** Length-delimited entries. */
  readonly blob: Uint8Array;
}

interface Receipt {
  readonly type: 'receipt';
  readonly seqs: readonly number[];
}

const VERSION = 1;
const MAX_CAPABILITIES = 64;
/** Limit for the receipts, the questions and the answers of one envelope. */
export const MAX_LIST = 4096;
/** The sender lists at most this many in one heartbeat. */
export const MAX_LEASES = 4096;
export const MAX_DELIVERED = 4096;
/** No envelope has more than two long lists. The rest is for unknown fields. */
const LIMITS = { itemsMax: 4 * MAX_LIST, textBytesMax: 1024 };

export const encodeEnvelope = ({ from, seq, body }: Envelope): Uint8Array =>
  encodePlain(EnvelopeSchema, { version: VERSION, from, seq, body: choiceOf(body) });

function choiceOf(body: EnvelopeBody): PlainInit<ProtoEnvelope['body']> {
  switch (body.type) {
    case 'heartbeat':
      return { case: 'heartbeat', value: heartbeatOf(body) };
    case 'alerts':
      return { case: 'alerts', value: body.message };
    default:
      return { case: body.type, value: body } as PlainInit<ProtoEnvelope['body']>;
  }
}

/** Pauses and gaps are rounded up, so that nobody waits too briefly. */
function heartbeatOf({ activity, gapMs = 0, pausedMs = 0, ...rest }: Heartbeat): PlainInit<ProtoHeartbeat> {
  const leases = activity.leases.map((lease) => ({ ...lease, pauseMs: Math.ceil(lease.pauseMs) }));
  const { delivered } = activity;
  return { leases, delivered, gapMs: Math.ceil(gapMs), pausedMs: Math.ceil(pausedMs), ...rest };
}

/** Returns undefined for an unknown version or body, which the caller ignores. Throws AppError `invalid`. */
export function decodeEnvelope(bytes: Uint8Array): Envelope | undefined {
  const { version, from, seq, body } = decodePlain(EnvelopeSchema, bytes, LIMITS);
  return version === VERSION && body.case !== undefined ? { from, seq, body: bodyOf(body) } : undefined;
}

function bodyOf(choice: Extract<Plain<ProtoEnvelope['body']>, { case: string }>): EnvelopeBody {
  switch (choice.case) {
    case 'hello':
      if (choice.value.capabilities.length > MAX_CAPABILITIES)
        throw AppError.invalid(`envelope: more than ${MAX_CAPABILITIES} capabilities`);
      return { type: 'hello', ...choice.value };
    case 'heartbeat': {
      const { wallMs, leases, delivered, status, gapMs, isSign, pausedMs } = choice.value;
      return {
        type: 'heartbeat',
        wallMs,
        activity: { leases, delivered },
        ...(status && { status }),
        ...(gapMs > 0 && { gapMs }),
        ...(pausedMs > 0 && { pausedMs }),
        ...(isSign && { isSign }),
      };
    }
    case 'entries':
      return { type: 'entries', ...choice.value };
    case 'receipt':
      return { type: 'receipt', ...choice.value };
    case 'claims':
      return { type: 'claims', ...choice.value };
    case 'stalled':
      return { type: 'stalled' };
    case 'alerts':
      return { type: 'alerts', message: choice.value };
  }
}
