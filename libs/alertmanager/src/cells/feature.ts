/** Makes this replica a part of one of several cells. */
import { tickWithIntake, type AlertmanagerCore, type AlertmanagerParts } from '@tocsin/alertmanager-core';
import { CellMethods, type GetCellTableResponse } from '@tocsin/contracts';
import { unary } from '@tocsin/kernel';
import type { Feature } from '../feature.ts';
import { answerOtherCells, cellRoutes } from './cells-api.ts';
import { Cells } from './cells.ts';
import { Forwarding } from './forwarding.ts';
import { Owners } from './owners.ts';
import type { CellParts } from './parts.ts';
import { StandIns } from './stand-ins.ts';

/** Without `--cell.name`, the endpoints only say that there are no cells. */
export const withoutCells: Feature = { name: 'cells', routes: ({ core }) => cellRoutes(core, undefined) };

export function cellsFeature(
  parts: AlertmanagerParts,
  given: CellParts,
  life: AlertmanagerCore['life'],
): Feature & { readonly cells: Cells } {
  const cells = new Cells(parts, given);
  const standIns = new StandIns(parts, given.rows);
  let forwarding: Forwarding | undefined;
  life.onStop('stop following the table of cells', 1_000, () => cells.stop());
  return {
    name: 'cells',
    cells,
    parts: {
      store: given.rows.above(parts.store),
      hosting: {
        place: (tenants) => cells.place(tenants),
        roleOf: (tenant) => (cells.owns(tenant) ? 'owner' : standIns.has(tenant) ? 'stand-in' : undefined),
        ownersRows: (tenant) => standIns.ownersRows(tenant),
        otherTimes: () => cells.links.timesOfOthers(cells.name),
      },
    },
    cell: () => ({ name: cells.name, revision: cells.table.revision }),
    beforeLoad: () => cells.start(),
    afterStart: (core) => cells.follow(core),
    on: { reloaded: ({ isFull }) => void (isFull && cells.source.catchUp()) },
    start: (tenant) => standIns.hooksOf(tenant),
    routes: ({ core }) => cellRoutes(core, cells),
    intercept: (request, route, locally) => forwarding?.http(request, route, locally) ?? locally(request),
    rpc(handlers, deps, http) {
      const { core } = deps;
      const owners = new Owners(cells, core);
      forwarding = new Forwarding({ ...deps, cells, owners, standIns, trail: given.trail });
      const stopTicking = tickWithIntake(parts.timers, () => cells.links.pauses.tick());
      life.onStop('stop looking for pauses', 1_000, () => Promise.resolve(stopTicking()));
      const stopHandingBack = standIns.start(core, owners);
      life.onStop('stop handing alerts back', 1_000, () => Promise.resolve(stopHandingBack()));
      answerOtherCells(core, cells, () => forwarding?.lastAlertAt ?? -Infinity);
      return [
        ...forwarding.serve(handlers, http),
        cells.links.rpc,
        unary(CellMethods.getCellTable, ({ knownRevision }) => wireTable(cells, knownRevision)),
      ];
    },
  };
}

function wireTable({ first, name, table }: Cells, knownRevision: number): GetCellTableResponse {
  const isUnchanged = knownRevision !== 0 && knownRevision === table.revision;
  return {
    cell: name,
    firstCell: first,
    revision: table.revision,
    isUnchanged,
    cells: isUnchanged ? [] : [...table.cells.values()],
    tenants: isUnchanged ? [] : [...table.tenants].map(([tenant, placement]) => ({ tenant, ...placement })),
  };
}
