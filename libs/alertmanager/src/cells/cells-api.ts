/** Shows the table of cells with the load of each tenant, and removes cells from it. */
import { requireCell, requireNoTenants, tenantsOfCell } from '@tocsin/alerting';
import type { AlertmanagerCore } from '@tocsin/alertmanager-core';
import { deleteCell, getCells, postTenantMove, type CellList } from '@tocsin/api';
import { AppError, hasEverywhere, messageOf, type HttpRequest, type MonoMs } from '@tocsin/kernel';
import type { CellTable, Tenant } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import { handle } from '../http/handle.ts';
import type { V2Route } from '../http/route.ts';
import { ping, type CellMethod } from './cell-links.ts';
import type { Cells } from './cells.ts';
import { takeStep } from './move/steps.ts';
import { cellChange, placementChange } from './table-source.ts';

/** Prometheus repeats a firing alert every minute. */
const QUIET_MS = 5 * 60_000;

type Loads = readonly (readonly [Tenant, NonNullable<CellList['tenants'][number]['load']>])[];

const getLoads: CellMethod<null, Loads> = { name: 'loads' };
const isReceivingAlerts: CellMethod<null, boolean> = { name: 'is-receiving-alerts' };

const loadsOf = ({ tenants }: AlertmanagerCore): Loads =>
  [...tenants.all()]
    .filter(({ role }) => role === 'owner')
    .map(({ alerts, groupCount, log, tenant }) => [
      tenant,
      { alerts: alerts.size, groups: groupCount, silences: log.silences.size },
    ]);

export function answerOtherCells(core: AlertmanagerCore, { links }: Cells, lastAlertAt: () => MonoMs): void {
  links.answer(ping, () => Promise.resolve({ value: core.parts.clock.wall() }));
  links.answer(getLoads, () => Promise.resolve({ value: loadsOf(core) }));
  links.answer(isReceivingAlerts, () =>
    Promise.resolve({ value: core.parts.clock.mono() - lastAlertAt() < QUIET_MS }),
  );
}

/** `given` is undefined without `--cell.name`. */
export function cellRoutes(core: AlertmanagerCore, given: Cells | undefined): readonly V2Route[] {
  const cellsFor = ({ identity }: HttpRequest, right: 'view' | 'administer'): Cells => {
    if (given === undefined)
      throw new AppError('not-found', 'this installation has no cells: --cell.name is not set');
    if (hasEverywhere(identity?.grants, right)) return given;
    const role = right === 'view' ? 'viewer' : 'admin';
    throw new AppError(
      'permission',
      `cells concern all tenants, so this needs the role ${role} with tenants: ['*']`,
    );
  };
  return [
    handle(getCells, ({ request }) => listCells(core, cellsFor(request, 'view'))),
    handle(deleteCell, async ({ input: { name }, request }) => {
      await removeCell(core, cellsFor(request, 'administer'), name, request.identity?.name ?? '');
      request.audit?.({ object: name });
    }),
    handle(postTenantMove, async ({ input: { body }, request }) => {
      const cells = cellsFor(request, 'administer');
      const { tenant } = body;
      const before = cells.placementOf(tenant);
      const progress = await takeStep(core, cells, body, request.identity?.name ?? '');
      const object = `cell ${progress.to}${body.force ? ', by force' : ''}`;
      request.audit?.({ tenant, object, before, after: cells.placementOf(tenant) });
      return progress;
    }),
  ];
}

async function listCells(core: AlertmanagerCore, cells: Cells): Promise<CellList> {
  const { table } = cells;
  const answers = await Promise.all(
    [...table.cells.values()]
      .toSorted((a, b) => compareUtf8(a.name, b.name))
      .map(async (cell) => {
        try {
          const loads =
            cell.name === cells.name
              ? loadsOf(core)
              : (await cells.links.callAny(cell.name, getLoads, { value: null })).value;
          return { cell, loads: new Map(loads) };
        } catch (error) {
          return { cell: { ...cell, error: messageOf(error) } };
        }
      }),
  );
  return {
    cell: cells.name,
    firstCell: cells.first,
    revision: table.revision,
    cells: answers.map(({ cell }) => cell),
    tenants: core.tenants.names.toSorted(compareUtf8).map((name) => {
      const placement = cells.placementOf(name);
      const load = answers.find(({ cell }) => cell.name === placement.cell)?.loads?.get(name);
      return { name, ...placement, ...(load && { load }) };
    }),
  };
}

async function removeCell(
  { tenants }: AlertmanagerCore,
  cells: Cells,
  name: string,
  by: string,
): Promise<void> {
  const check = (table: CellTable): void => {
    requireCell(table, name);
    // The table still has tenants whose configuration was deleted.
    requireNoTenants(
      name,
      tenantsOfCell(table, name).filter((tenant) => tenants.has(tenant)),
    );
    if (name === cells.first)
      throw new AppError(
        'conflict',
        `cell ${name} is the first of --cell.initial, which serves tenants that are not in the table`,
      );
  };
  await cells.source.edit(by, (table) => (check(table), []));
  const replicas = cells.links.replicasOf(name);
  // A replica that does not answer has been shut down.
  const answers = await Promise.allSettled(
    replicas.map((replica) => replica.call(isReceivingAlerts, { value: null })),
  );
  const receiving = replicas.filter(
    (_, index) => answers[index]?.status === 'fulfilled' && answers[index].value.value,
  );
  if (receiving.length > 0)
    throw new AppError(
      'conflict',
      `cell ${name} still receives alerts at ${receiving.map(({ address }) => address).join(', ')}. Remove it from the settings of Prometheus and other senders, and wait 5 minutes`,
    );
  await cells.source.edit(by, (table) => {
    check(table);
    return [cellChange(name), ...tenantsOfCell(table, name).map((tenant) => placementChange(tenant))];
  });
}
