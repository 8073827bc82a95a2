/** The table of cells and tenants. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { count, described, text, texts, word } from '../schemas.ts';

const cell = v.object({
  name: text,
  addresses: described(texts, 'The gRPC addresses of its replicas.'),
  error: v.exactOptional(described(text, 'Why none of its replicas has answered.')),
});

const tenant = v.object({
  name: described(text, 'Empty for the default tenant.'),
  cell: described(text, 'The cell that leads.'),
  version: described(count, 'Grows with each change. It is 0 if the tenant is not in the table yet.'),
  move: v.exactOptional(v.object({ from: text, to: text, step: word(['copying', 'leading']) })),
  load: v.exactOptional(
    described(
      v.object({ alerts: count, groups: count, silences: count }),
      'Missing if its cell has not answered, or does not run it.',
    ),
  ),
});

export const getCells = {
  id: 'getCells',
  method: 'GET',
  path: 'cells',
  right: 'view',
  scope: 'unrelated',
  summary: 'The cells, and the cell and load of each tenant; needs a role in all tenants',
  output: v.object({
    cell: described(text, 'The cell of the replica that answers.'),
    firstCell: described(text, 'This cell serves the tenants that are not in the table.'),
    revision: count,
    cells: v.array(cell),
    tenants: v.array(tenant),
  }),
  errors: { 404: 'The installation has no cells.' },
} satisfies Endpoint;
export type CellList = TypeOf<typeof getCells.output>;

export const deleteCell = {
  id: 'deleteCell',
  method: 'DELETE',
  path: 'cells/{name}',
  right: 'administer',
  action: 'cell.remove',
  summary: 'Removes a cell from the table; needs the role admin in all tenants',
  parameters: v.object({ name: described(text, 'The name of the cell.') }),
  errors: {
    404: 'The cell is unknown, or the installation has no cells.',
    400: 'The cell still has tenants, still receives alerts, or is the first cell.',
  },
} satisfies Endpoint;
