/** Named rows that their holders renew. Only the clock of the store says how old they are. */
interface Lease {
  readonly name: string;
  /** What the holder has said at the last renewal. */
  readonly text: string;
}

export interface AgedLease extends Lease {
  /** Milliseconds since the last renewal. */
  readonly ageMs: number;
}

/** Both methods reject with AppError `unavailable` if the store is unreachable. */
export interface LeaseStore {
  /** Creates or renews these leases, and returns all leases. Those that nobody has renewed for a day are forgotten. */
  renew(leases: readonly Lease[]): Promise<readonly AgedLease[]>;
  remove(name: string): Promise<void>;
}
