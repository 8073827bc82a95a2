/** Makes this replica a part of one of several cells. Without `--cell.name`, there is no such feature. */
import type { AlertmanagerCore, AlertmanagerParts } from '@tocsin/alertmanager-core';
import { CellMethods, type GetCellTableResponse } from '@tocsin/contracts';
import { unary } from '@tocsin/kernel';
import type { Feature } from '../feature.ts';
import { Cells } from './cells.ts';
import type { CellParts } from './parts.ts';

export function cellsFeature(
  parts: AlertmanagerParts,
  given: CellParts,
  life: AlertmanagerCore['life'],
): Feature & { readonly cells: Cells } {
  const cells = new Cells(parts, given);
  life.onStop('stop following the table of cells', 1_000, () => cells.stop());
  return {
    name: 'cells',
    cells,
    parts: {
      store: given.rows.above(parts.store),
      hosting: {
        place: (tenants) => cells.place(tenants),
        roleOf: (tenant) => (cells.holds(tenant) ? 'owner' : undefined),
        ownersRows: () => ({ load: () => Promise.resolve([]) }),
      },
    },
    beforeLoad: () => cells.start(),
    afterStart: (core) => cells.follow(core),
    on: { reloaded: ({ isFull }) => void (isFull && cells.source.catchUp()) },
    rpc: (handlers) => [
      ...handlers,
      cells.links.rpc,
      unary(CellMethods.getCellTable, ({ knownRevision }) => wireTable(cells, knownRevision)),
    ],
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
