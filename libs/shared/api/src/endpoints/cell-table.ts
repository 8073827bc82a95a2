/** The table of cells as one replica has it. Unlike the list of cells, this asks no other replica. */
import * as v from 'valibot';
import type { Endpoint } from '../endpoint.ts';
import { count, text } from '../schemas.ts';

export const getCellTable = {
  id: 'getCellTable',
  method: 'GET',
  path: 'cells/tenants/table',
  right: 'view',
  scope: 'unrelated',
  summary: 'The cell of each tenant, as this replica knows it. The role must apply to all tenants',
  output: v.object({
    revision: count,
    tenants: v.array(v.object({ tenant: text, cell: text })),
  }),
  errors: { 404: 'The installation has no cells.' },
} satisfies Endpoint;
