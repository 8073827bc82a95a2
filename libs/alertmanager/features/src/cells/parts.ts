import type { AuditTrail, HostPort, LeaseStore, LocalCopy, RpcLink, RuleStore } from '@tocsin/kernel';
import type { CellRows } from './cell-rows.ts';

/** What a replica with `--cell.name` needs from outside. */
export interface CellParts {
  readonly name: string;
  /** Returns the gRPC address at which other cells reach this replica, or '' while it does not listen yet. */
  readonly address: () => HostPort;
  /** The table of cells and tenants in the database, and its copy on the disk. */
  readonly table: { readonly store: RuleStore; readonly copy?: LocalCopy | undefined };
  readonly leases: LeaseStore;
  /** The store of the alertmanager must have been built with it. */
  readonly rows: CellRows;
  /** Connects to a replica of another cell. */
  readonly dial: (address: HostPort) => RpcLink;
  /** Records what forwarded requests change. */
  readonly trail?: AuditTrail | undefined;
}
