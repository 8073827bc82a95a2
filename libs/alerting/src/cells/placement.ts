/**
 * @module alerting/cells/placement
 *
 * The rules for the table of cells and tenants.
 *
 * Why: docs/adr/0180-each-tenant-lives-in-one-cell.md
 */
import { AppError } from '@tocsin/kernel';
import { cellsOf, type CellTable, type Placement, type Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

const CELL_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const TENANTS_NAMED_MAX = 5;

/** Returns undefined if the name is valid. */
export const cellNameError = (name: string): string | undefined =>
  CELL_NAME.test(name) ? undefined : 'expected 1 to 63 lower-case letters, digits and -, such as cell-1';

/** A tenant that is not in the table lives in the first cell. Any placement in the table is newer than that. */
export const placementIn = (table: CellTable, tenant: Tenant, firstCell: string): Placement =>
  table.tenants.get(tenant) ?? { cell: firstCell, version: 0 };

interface Newcomers {
  readonly tenants: readonly Tenant[];
  /** The cells of a new table. The first one has served all tenants that were not in the table. */
  readonly initial: readonly [string, ...string[]];
  /** Whether the first cell has state of the tenant, or may get some at any moment. */
  readonly isInFirstCell: (tenant: Tenant) => boolean;
  /** The cells that have shown a sign of life recently. */
  readonly running: readonly string[];
}

/** Returns a cell for each tenant that has none: the one with its state, or else the running one with the fewest tenants. */
export function placeTenants(
  table: CellTable,
  { initial, isInFirstCell, running, tenants }: Newcomers,
): ReadonlyMap<Tenant, string> {
  const [first] = initial;
  // Without the initial cells, the cell that happens to start first would get all tenants.
  const candidates = [
    ...(table.tenants.size === 0 ? initial : []),
    ...running.filter((name) => name === first || table.cells.has(name)),
  ];
  const names = candidates.length > 0 ? candidates : [first];
  const counts = new Map(names.toSorted(compareUtf8).map((name) => [name, 0]));
  const count = (cell: string): void =>
    void (counts.has(cell) && counts.set(cell, (counts.get(cell) ?? 0) + 1));
  for (const { cell, move } of table.tenants.values()) count(move?.to ?? cell);
  const placed = new Map<Tenant, string>();
  const place = (tenant: Tenant, cell: string): void => {
    placed.set(tenant, cell);
    count(cell);
  };
  const missing = tenants.filter((tenant) => !table.tenants.has(tenant));
  for (const tenant of missing) if (isInFirstCell(tenant)) place(tenant, first);
  for (const tenant of missing)
    if (!placed.has(tenant)) place(tenant, [...counts].reduce((a, b) => (b[1] < a[1] ? b : a))[0]);
  return placed;
}

/** Throws AppError `not-found`. */
export function requireCell({ cells }: CellTable, name: string): void {
  if (cells.has(name)) return;
  const known = [...cells.keys()].toSorted(compareUtf8).join(', ');
  throw new AppError(
    'not-found',
    `cell ${JSON.stringify(name)} is unknown: expected one of ${known}. A cell appears when its first replica starts`,
  );
}

/** Returns the tenants that a cell holds, including those that move from or to it. */
export const tenantsOfCell = ({ tenants }: CellTable, name: string): readonly Tenant[] =>
  [...tenants].flatMap(([tenant, placement]) => (cellsOf(placement).includes(name) ? [tenant] : []));

/** Throws AppError `conflict` if there are any tenants. */
export function requireNoTenants(name: string, tenants: readonly Tenant[]): void {
  if (tenants.length === 0) return;
  const named = tenants.slice(0, TENANTS_NAMED_MAX).map((tenant) => tenant || 'the default tenant');
  const rest = tenants.length > named.length ? ` and ${tenants.length - named.length} more` : '';
  throw new AppError(
    'conflict',
    `cell ${name} still has tenants: ${named.join(', ')}${rest}. Move them with "tocsin tenant move" first`,
  );
}
