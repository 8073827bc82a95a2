/**
 * An entry of a replicated channel (`nfl` or `sil`) as other libs see it: opaque bytes with a key and two
 * times. It has the structure of the entry type in the cluster lib.
 */
export interface ReplicatedEntry {
  readonly key: string;
  /** When a key exists twice, the entry with the greater (seconds, nanos) wins. Equal times never replace. */
  readonly seconds: number;
  readonly nanos: number;
  readonly expirySeconds: number;
  readonly expiryNanos: number;
  /** The encoded record as it was received, without its length prefix. */
  readonly bytes: Uint8Array;
}
