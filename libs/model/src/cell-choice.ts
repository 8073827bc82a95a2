/**
 * @module model/cell-choice
 *
 * Decides which alertmanagers a scheduler or the console service uses for a tenant. A wrong choice costs a detour and no
 * alert, because a cell forwards what belongs to another one, or stands in for it. So whenever something is unknown,
 * more replicas are chosen, and never none.
 *
 * Why: docs/adr/0185-senders-learn-the-cells.md
 */
import { compareUtf8 } from '@tocsin/wire';
import type { Tenant } from './alert.ts';
import { cellsOf, type Placement } from './cells.ts';

/** What senders need of the table of cells. */
export interface SenderTable {
  readonly revision: number;
  /** This cell serves the tenants that are not listed. */
  readonly firstCell: string;
  readonly tenants: ReadonlyMap<Tenant, Placement>;
}

/** Returns undefined for a replica that has not been able to read the table yet. */
export const senderTableOf = ({
  firstCell,
  revision,
  tenants,
}: Omit<SenderTable, 'tenants'> & {
  readonly tenants: readonly (Placement & { readonly tenant: Tenant })[];
}): SenderTable | undefined =>
  revision === 0
    ? undefined
    : { firstCell, revision, tenants: new Map(tenants.map((each) => [each.tenant, each])) };

interface CellReplica {
  /** It is '' for a replica without a cell, which serves all tenants, and undefined until the replica has answered. */
  readonly cell: string | undefined;
  /** A replica that is only slow is not gone. The flood that has filled one cell would otherwise fill the next. */
  readonly isGone: boolean;
}

/** Alerts go to both cells of a move. Other requests go to the one that leads, unless it is gone. */
export function replicasOfTenant<Replica extends CellReplica>(
  replicas: readonly Replica[],
  table: SenderTable | undefined,
  tenant: Tenant,
  purpose: 'alerts' | 'requests',
): readonly Replica[] {
  const running = [
    ...new Set(replicas.flatMap(({ cell = '', isGone }) => (isGone || cell === '' ? [] : cell))),
  ];
  if (table === undefined || running.length === 0) return replicas;
  const owners = cellsOf(table.tenants.get(tenant) ?? { cell: table.firstCell, version: 0 });
  const owner = owners.find((cell) => running.includes(cell));
  // Each cell that stands in notifies, so all senders choose the same one.
  const first = owner ?? running.toSorted(compareUtf8)[numberOf(tenant) % running.length];
  const cells = purpose === 'alerts' ? [first, ...owners] : [first];
  return replicas.filter(({ cell }) =>
    cell === undefined ? owner === undefined : cell === '' || cells.includes(cell),
  );
}

/** Only replicas that answer count, because revisions begin again in a database that was replaced. */
export const newestTable = (
  replicas: readonly (CellReplica & { readonly table: SenderTable | undefined })[],
): SenderTable | undefined =>
  replicas
    .flatMap(({ isGone, table }) => (isGone ? [] : (table ?? [])))
    .toSorted((left, right) => right.revision - left.revision)[0];

function numberOf(tenant: Tenant): number {
  let sum = 0;
  for (let index = 0; index < tenant.length; index++) sum += tenant.charCodeAt(index);
  return sum;
}
