/** Makes this replica a part of one of several cells. */
import type { AlertmanagerCore, AlertmanagerParts } from '@tocsin/alertmanager-core';
import { CellMethods } from '@tocsin/contracts';
import { unary } from '@tocsin/kernel';
import type { Feature } from '../feature.ts';
import { tenantCells } from './cell-report.ts';
import { cellRoutes } from './cells-api.ts';
import { Cells } from './cells.ts';
import { Forwarding } from './forwarding.ts';
import type { CellParts } from './parts.ts';

/** Without `--cell.name`, the endpoints only say that there are no cells. */
export const withoutCells: Feature = { name: 'cells', routes: ({ core }) => cellRoutes(core, undefined) };

export function cellsFeature(
  parts: AlertmanagerParts,
  given: CellParts,
  life: AlertmanagerCore['life'],
): Feature & { readonly cells: Cells } {
  const cells = new Cells(parts, given);
  let forwarding: Forwarding | undefined;
  // This runs last, when the tenants have written their rows.
  life.onStop('give up the lease', 2_000, () => cells.stop());
  return {
    name: 'cells',
    cells,
    parts: {
      store: given.rows.above(parts.store),
      hosting: {
        place: (tenants) => cells.place(tenants),
        runs: (tenant) => cells.runs(tenant),
        rowsOf: (tenant) => cells.own.rowsOf(tenant),
        whenConfirmed: () => cells.whenConfirmed(),
        mayMissRepeats: () => cells.mayMissRepeats(),
      },
    },
    cell: () => ({ name: cells.name, revision: cells.table.revision }),
    beforeLoad: () => cells.start(),
    beforeJoin: (core) => cells.follow(core),
    routes: ({ core }) => cellRoutes(core, cells),
    intercept: (request, route, locally) => forwarding?.http(request, route, locally) ?? locally(request),
    rpc(handlers, deps, http) {
      forwarding = new Forwarding({ ...deps, cells, trail: given.trail });
      cells.links.watchForPauses();
      return [
        ...forwarding.serve(handlers, http),
        cells.links.rpc,
        unary(CellMethods.getCellTable, ({ knownRevision }) => {
          const { revision } = cells.table;
          const isUnchanged = knownRevision !== 0 && knownRevision === revision;
          return { cell: cells.name, revision, isUnchanged, tenants: isUnchanged ? [] : tenantCells(cells) };
        }),
      ];
    },
  };
}
