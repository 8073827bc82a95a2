/** Moves a tenant to another cell. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { count, described, flag, text, textUpTo } from '../schemas.ts';

export const postTenantMove = {
  id: 'postTenantMove',
  method: 'POST',
  path: 'cells/tenants/move',
  right: 'administer',
  action: 'tenant.move',
  summary:
    'Takes the next step in the move of a tenant, if the replicas of both cells confirm that it is safe',
  description:
    'It needs the role admin for all tenants. Call it again until `isDone` is true. Either `to` or `undo` is required.',
  body: v.strictObject({
    tenant: described(textUpTo(200), 'The empty string is the default tenant.'),
    to: v.optional(described(textUpTo(200), 'The cell that is to have the tenant.')),
    undo: v.optional(described(flag, 'Returns a moving tenant to the cell that it came from.'), false),
    force: v.optional(described(flag, 'Replicas that do not answer count as lost, with their state.'), false),
  }),
  output: v.object({
    to: described(text, 'The cell that is to have the tenant. Pass it in the next call, also after `undo`.'),
    leader: described(text, 'The cell that leads now.'),
    follower: v.exactOptional(described(text, 'The other cell, while the table names two.')),
    isDone: described(flag, 'Only the cell `to` holds the tenant, and its replicas have confirmed that.'),
    waitingFor: described(v.array(text), 'What must happen before the next step.'),
    confirmed: described(count, 'This many replicas are ready for the next step.'),
    replicas: count,
    edit: v.exactOptional(described(text, 'If the table is a file: the change of it that is safe now.')),
  }),
  errors: {
    404: 'The tenant or the cell is unknown.',
    400: 'The request is invalid, the tenant is moving to another cell, or there is no move to undo.',
  },
} satisfies Endpoint;
export type MoveProgress = TypeOf<typeof postTenantMove.output>;
