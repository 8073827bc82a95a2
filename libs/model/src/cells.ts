/**
 * @module model/cells
 *
 * The table of cells and tenants. A cell is a cluster of alertmanagers, and each tenant lives in one cell, or in two
 * while it moves. Every copy of the table may be outdated, so nothing that depends on it may lose an alert.
 */
import type { Tenant } from './alert.ts';

export interface Cell {
  readonly name: string;
  /** The gRPC addresses of its replicas, written as for `--alertmanager.address`. */
  readonly addresses: readonly string[];
}

/** Where one tenant lives. */
export interface Placement {
  /** The cell that leads: it notifies first and answers requests. */
  readonly cell: string;
  /**
   * Present during a move. Both cells then hold the tenant. While the move is `copying`, `cell` is `from`; while the
   * new cell is `leading`, it is `to`.
   */
  readonly move?: { readonly from: string; readonly to: string; readonly step: 'copying' | 'leading' };
  /** Grows with each change of this placement, so that of two copies the newer one is known. */
  readonly version: number;
}

export interface CellTable {
  readonly revision: number;
  readonly cells: ReadonlyMap<string, Cell>;
  readonly tenants: ReadonlyMap<Tenant, Placement>;
}

/** Returns the cells that must get the alerts of a tenant, the leading one first. */
export function cellsOf({ cell, move }: Placement): readonly string[] {
  return move === undefined ? [cell] : [cell, cell === move.from ? move.to : move.from];
}
