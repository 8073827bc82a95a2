/** The cells and their tenants. Each endpoint needs a role in all tenants. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { count, described, flag, text, texts, textUpTo, word } from '../schemas.ts';

const cell = v.object({
  name: text,
  state: described(word(['up', 'drained', 'down']), 'A cell is down if its lease has expired.'),
  addresses: described(texts, 'The gRPC addresses of its running replicas.'),
  load: described(count, 'The stored alerts of its tenants, plus 100 for each tenant.'),
});

const tenant = v.object({
  name: described(text, 'Empty for the default tenant.'),
  cell: described(v.nullable(text), 'Null if the tenant has not been placed yet.'),
  epoch: described(count, 'Grows with each change of the cell.'),
  movingTo: v.nullable(text),
  pinnedTo: v.nullable(text),
  alerts: described(count, 'The stored alerts, as its cell has last reported them.'),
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
    revision: count,
    isCurrent: described(
      flag,
      'False if the replica cannot reach the database, and shows what it last knew.',
    ),
    cells: v.array(cell),
    tenants: v.array(tenant),
  }),
  errors: { 404: 'The installation has no cells.' },
} satisfies Endpoint;
export type CellList = TypeOf<typeof getCells.output>;

const progress = v.object({
  waitingFor: described(texts, 'What must still happen, as sentences. It is empty when everything is done.'),
});
export type CellProgress = TypeOf<typeof progress>;

export const postTenantMove = {
  id: 'postTenantMove',
  method: 'POST',
  path: 'cells/tenants/move',
  right: 'administer',
  action: 'tenant.move',
  summary: 'Pins a tenant to a cell, which then takes it, or frees it; needs the role admin in all tenants',
  description: 'The move goes on by itself. Call this again to see whether it is done.',
  body: v.strictObject({
    tenant: described(textUpTo(200), 'The empty string is the default tenant.'),
    to: v.optional(
      described(
        v.nullable(textUpTo(200)),
        'The cell. Without one, the tenant is freed, so that balancing may move it.',
      ),
      null,
    ),
  }),
  output: progress,
  errors: { 404: 'The tenant or the cell is unknown.', 400: 'The cell is down or drained.' },
} satisfies Endpoint;

export const postCellDrain = {
  id: 'postCellDrain',
  method: 'POST',
  path: 'cells/{name}/drain',
  right: 'administer',
  action: 'cell.drain',
  summary:
    'Empties a cell, which then takes no tenant until it restarts; needs the role admin in all tenants',
  description: 'The tenants move by themselves. Call this again to see whether all have left.',
  parameters: v.object({ name: described(text, 'The name of the cell.') }),
  output: progress,
  errors: {
    404: 'The cell is unknown, or the installation has no cells.',
    400: 'No other cell is up and not drained.',
  },
} satisfies Endpoint;
