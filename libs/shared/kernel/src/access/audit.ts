/** The records that say who changed what, who was refused, and who signed in. */
import type { Identity } from '../identity.ts';

/** `started` is written before a change that must not happen without a record. Its result follows. */
export const AUDIT_RESULTS = ['started', 'done', 'failed', 'refused'] as const;

/** Clients and the database depend on these names. */
export interface AuditRecord {
  /** Unique. Ids sort by time. */
  readonly id: string;
  /** RFC 3339 in UTC. */
  readonly at: string;
  readonly replica: string;
  /** Empty if the caller has no name. */
  readonly caller: string;
  readonly method: Identity['method'];
  readonly address: string;
  readonly tenant: string;
  /** Like `silence.expire` or `sign-in`. */
  readonly action: string;
  readonly object: string;
  readonly before?: unknown;
  readonly after?: unknown;
  readonly result: (typeof AUDIT_RESULTS)[number];
  /** Why it failed or was refused. */
  readonly reason?: string;
  /** The number of refusals, if the record stands for several. Its other fields are those of the last one. */
  readonly count?: number;
  readonly traceId: string;
}

export interface AuditPage {
  /** Newest first. */
  readonly records: readonly AuditRecord[];
  /** Pass this as `before` to get older records. Null if there are none. */
  readonly next: string | null;
  /** False without a reachable database. The page then has only the latest records of one replica. */
  readonly isComplete: boolean;
}
