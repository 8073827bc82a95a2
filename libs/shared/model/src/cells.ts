/**
 * @module model/cells
 *
 * The table of cells and tenants. A cell is a cluster of alertmanagers, and each tenant belongs to one cell. The table
 * is in the database, and every copy of it may be outdated.
 */
import type { WallMs } from '@tocsin/kernel';
import type { Tenant } from './alert.ts';

/** Which cell owns a tenant. */
export interface Placement {
  readonly cell: string;
  /** Starts at 1, and grows with each change of `cell`. The database refuses writes with an older one. */
  readonly epoch: number;
  /** Present during a move: `cell` stops the tenant, and this cell waits for that. */
  readonly movingTo?: string | undefined;
  /** The tenant belongs in this cell whenever that can take it. */
  readonly pinnedTo?: string | undefined;
  /** When balancing has last moved the tenant. */
  readonly balancedAt?: WallMs | undefined;
}

export interface CellTable {
  readonly revision: number;
  readonly tenants: ReadonlyMap<Tenant, Placement>;
  /** The IDs of the processes that ran when a cell was drained. It takes no tenant until all of them have ended. */
  readonly drained: ReadonlyMap<string, readonly string[]>;
}
