/** What the core must know while another cell holds the same tenant (docs/adr/0182-a-bridge-between-two-cells.md). */
import type { ClusterPort, Leases } from '@tocsin/cluster';

export interface OtherCell {
  /** These replace the leases of the cluster, and include those of the other cell. */
  readonly leases: Leases;
  /** The turns of this cell begin this much later, because the replicas of the other one come first. */
  readonly behindMs: number;
  /** A cell that may have alerts which this replica has not copied. Meanwhile, no group is reported as resolved. */
  readonly awaitedCell: string | undefined;
  /** Whether alerts time out only after `PostponedTimeouts.confirmEnd`. */
  readonly confirmsTimeouts: boolean;
}

/** The part of the cluster that notifications use. */
export type SendingCluster = Pick<ClusterPort, 'barrier' | 'leases' | 'view'>;

export const sendingCluster = (cluster: ClusterPort, other: OtherCell | undefined): SendingCluster =>
  other === undefined
    ? cluster
    : { leases: other.leases, barrier: () => cluster.barrier(), view: () => cluster.view() };
