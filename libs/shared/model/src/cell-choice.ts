/**
 * @module model/cell-choice
 *
 * Decides which alertmanagers a scheduler or the gateway uses for a tenant. A wrong choice costs a detour or a
 * retry, because a cell forwards what belongs to another one, or refuses it. So whenever something is unknown, more
 * replicas are chosen, and never none.
 *
 * Why: docs/design/tenants-and-cells.md
 */
import { compareUtf8 } from '@tocsin/wire';
import type { Tenant } from './alert.ts';

/** What senders need of the table of cells. */
export interface SenderTable {
  readonly revision: number;
  readonly cellOf: ReadonlyMap<Tenant, string>;
}

/** Returns undefined for a replica that has not been able to read the table yet. */
export const senderTableOf = ({
  revision,
  tenants,
}: {
  readonly revision: number;
  readonly tenants: readonly { readonly tenant: Tenant; readonly cell: string }[];
}): SenderTable | undefined =>
  revision === 0
    ? undefined
    : { revision, cellOf: new Map(tenants.map(({ cell, tenant }) => [tenant, cell])) };

interface CellReplica {
  /** It is '' for a replica without a cell, which serves all tenants, and undefined until the replica has answered. */
  readonly cell: string | undefined;
  /** A replica that is only slow is not gone. The flood that has filled one cell would otherwise fill the next. */
  readonly isGone: boolean;
}

/** Returns the replicas of the tenant's cell. If all are gone, or it has no cell yet, it returns those of one other. */
export function replicasOfTenant<Replica extends CellReplica>(
  replicas: readonly Replica[],
  table: SenderTable | undefined,
  tenant: Tenant,
): readonly Replica[] {
  const running = [
    ...new Set(replicas.flatMap(({ cell = '', isGone }) => (isGone || cell === '' ? [] : cell))),
  ];
  if (table === undefined || running.length === 0) return replicas;
  const owner = running.find((cell) => cell === table.cellOf.get(tenant));
  const chosen = owner ?? running.toSorted(compareUtf8)[numberOf(tenant) % running.length];
  return replicas.filter(({ cell }) =>
    cell === undefined ? owner === undefined : cell === '' || cell === chosen,
  );
}

/** Only replicas that answer count, because revisions begin again in a database that was restored. */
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
