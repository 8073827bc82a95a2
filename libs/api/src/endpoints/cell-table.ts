/** The table of cells as one replica has it. Unlike the list of cells, this asks no other replica. */
import * as v from 'valibot';
import type { Endpoint } from '../endpoint.ts';
import { count, described, text, word } from '../schemas.ts';

export const getCellTable = {
  id: 'getCellTable',
  method: 'GET',
  path: 'cells/tenants/table',
  right: 'view',
  scope: 'unrelated',
  summary: 'The cell of each tenant, as this replica knows it. The role must apply to all tenants',
  output: v.object({
    firstCell: described(text, 'This cell serves the tenants that are not listed.'),
    revision: count,
    tenants: v.array(
      v.object({
        tenant: text,
        cell: described(text, 'The cell that leads.'),
        version: count,
        move: v.exactOptional(v.object({ from: text, to: text, step: word(['copying', 'leading']) })),
      }),
    ),
  }),
  errors: { 404: 'The installation has no cells.' },
} satisfies Endpoint;
