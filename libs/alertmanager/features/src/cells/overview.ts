/** What the leases and the table in the database say about each cell and tenant. */
import type { CellTable, Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';

/** A lease lasts this long, by the clock of the database. */
export const CELL_LEASE_MS = 20_000;
/** Even a tenant without alerts needs memory and timers. */
const LOAD_OF_TENANT = 100;
const CELL_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;

/** Returns undefined if the name is valid. */
export const cellNameError = (name: string): string | undefined =>
  CELL_NAME.test(name) ? undefined : 'expected 1 to 63 lower-case letters, digits and -, such as cell-1';

/** Every running replica renews one of these. */
export interface ReplicaLease {
  readonly cell: string;
  /** This is new at each start. */
  readonly processId: string;
  /** The gRPC address, or '' while the replica starts. */
  readonly address: string;
  /** Whether the replica is ready, and has reached the database for a whole lease. */
  readonly isTaking: boolean;
  /** The memory that is left for the alerts of further tenants. */
  readonly freeBytes: number;
  /** The replica has no valid configuration for these tenants. */
  readonly unable: readonly Tenant[];
  /** The replica has stopped these moving tenants, and has written their rows. */
  readonly released: readonly Tenant[];
}

interface TenantSize {
  readonly tenant: Tenant;
  readonly alerts: number;
  readonly bytes: number;
}

/** Every ready replica of a cell renews the same one of these. */
export interface CellLease {
  readonly cell: string;
  /** The last process that has renewed it. */
  readonly processId: string;
  readonly sizes: readonly TenantSize[];
  /** That process has not started these tenants of the cell yet. */
  readonly starting: readonly Tenant[];
}

type Aged<T> = T & { readonly ageMs: number };

export interface CellLeases {
  readonly cells: readonly Aged<CellLease>[];
  readonly replicas: readonly Aged<ReplicaLease>[];
}

export interface CellState {
  readonly name: string;
  /** The age of its lease, or Infinity if it has none. */
  readonly ageMs: number;
  readonly isUp: boolean;
  readonly isDrained: boolean;
  /** The replicas whose own leases have not expired. */
  readonly replicas: readonly ReplicaLease[];
  /** The replicas that ran when the cell was last seen. After an outage of the database, these may still run. */
  readonly lastReplicas: readonly ReplicaLease[];
  readonly processIds: readonly string[];
  /** The configured tenants that it owns. */
  readonly tenants: readonly Tenant[];
  /** Those of them that it has reported as started. */
  readonly running: readonly Tenant[];
  readonly load: number;
}

export interface Overview {
  readonly table: CellTable;
  /** The cells that have a lease, a replica or a tenant, by name. */
  readonly cells: ReadonlyMap<string, CellState>;
  readonly sizeOf: (tenant: Tenant) => TenantSize;
  readonly loadOf: (tenant: Tenant) => number;
}

/** `configured` are the tenants that exist. The table also has those whose configuration was deleted. */
export function overviewOf(table: CellTable, leases: CellLeases, configured: readonly Tenant[]): Overview {
  const sizes = new Map<Tenant, TenantSize>();
  for (const { cell, sizes: reported } of leases.cells)
    for (const size of reported)
      if (!sizes.has(size.tenant) || table.tenants.get(size.tenant)?.cell === cell)
        sizes.set(size.tenant, size);
  const sizeOf = (tenant: Tenant): TenantSize => sizes.get(tenant) ?? { tenant, alerts: 0, bytes: 0 };
  const loadOf = (tenant: Tenant): number => LOAD_OF_TENANT + sizeOf(tenant).alerts;

  const stateOf = (name: string): CellState => {
    const lease = leases.cells.find(({ cell }) => cell === name);
    const known = leases.replicas.filter(({ cell }) => cell === name);
    const seenMsAgo = Math.min(...known.map(({ ageMs }) => ageMs), lease?.ageMs ?? Infinity);
    const lastReplicas = known.filter(({ ageMs }) => ageMs < seenMsAgo + CELL_LEASE_MS);
    const processIds = [
      ...new Set([...lastReplicas, ...(lease ? [lease] : [])].map((each) => each.processId)),
    ];
    const tenants = configured.filter((tenant) => table.tenants.get(tenant)?.cell === name);
    const ageMs = lease?.ageMs ?? Infinity;
    return {
      name,
      ageMs,
      isUp: ageMs < CELL_LEASE_MS,
      isDrained: table.drained.get(name)?.some((id) => processIds.includes(id)) === true,
      replicas: known.filter((each) => each.ageMs < CELL_LEASE_MS),
      lastReplicas,
      processIds,
      tenants,
      running: (lease?.sizes ?? [])
        .map(({ tenant }) => tenant)
        .filter((each) => !lease?.starting.includes(each)),
      load: tenants.reduce((sum, tenant) => sum + loadOf(tenant), 0),
    };
  };
  const owners = configured.flatMap((tenant) => table.tenants.get(tenant) ?? []);
  const names = new Set([...leases.cells, ...leases.replicas, ...owners].map(({ cell }) => cell));
  const cells = new Map([...names].sort(compareUtf8).map((name) => [name, stateOf(name)]));
  return { table, cells, sizeOf, loadOf };
}
