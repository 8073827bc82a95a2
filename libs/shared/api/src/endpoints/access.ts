/** These endpoints say who the caller is, and who has changed what (docs/guides/access.md). */
import { AUDIT_RESULTS } from '@tocsin/kernel';
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { INVALID, optionalText, optionalTime, wholeNumber } from '../parameters.ts';
import { count, described, flag, optionalFields, text, texts, time, word } from '../schemas.ts';

const method = word(['loopback', 'anonymous', 'password', 'token', 'proxy', 'oidc', 'certificate']);
const grants = v.array(v.array(v.object({ name: text, type: word(['=', '!=', '=~', '!~']), value: text })));

export const getMe = {
  id: 'getMe',
  method: 'GET',
  path: 'me',
  right: 'public',
  summary: 'Who the caller is, and what they may do',
  output: v.object({
    name: text,
    method,
    groups: texts,
    isOpen: described(flag, 'Anyone on the network may read and silence alerts, because there is no login.'),
    canSignIn: described(flag, 'People can sign in at `/auth/sign-in`.'),
    tenant: described(text, 'The tenant of this request. The default tenant has an empty name.'),
    tenants: described(texts, 'The tenants that the caller can choose from.'),
    rights: described(
      v.object(
        optionalFields({ send: grants, view: grants, respond: grants, edit: grants, administer: grants }),
      ),
      'For each right in this tenant, one list of matchers per grant. An empty list means all alerts.',
    ),
  }),
} satisfies Endpoint;
export type Me = TypeOf<typeof getMe.output>;

const record = v.object({
  id: text,
  at: time,
  replica: text,
  caller: text,
  method,
  address: text,
  tenant: text,
  action: text,
  object: text,
  result: word(AUDIT_RESULTS),
  traceId: text,
  ...optionalFields({ before: v.unknown(), after: v.unknown(), reason: text, count }),
});

export const getAudit = {
  id: 'getAudit',
  method: 'GET',
  path: 'audit',
  right: 'administer',
  isAdminApi: true,
  summary: 'Changes, refusals and sign-ins, newest first',
  description: 'Admins of all tenants get the records of all tenants, unless the request names one.',
  parameters: v.object({
    from: optionalTime('The earliest time.'),
    to: optionalTime('The latest time.'),
    caller: optionalText('Only records of this person or token.'),
    action: optionalText('Only this action, such as `silence.expire`.'),
    object: optionalText('Only records about this silence, rule or other object.'),
    result: v.optional(described(v.picklist(AUDIT_RESULTS), 'Only this result.')),
    before: optionalText('`next` of the previous page.'),
    limit: wholeNumber(0, 1_000, 100, 'Maximum number of records.'),
  }),
  output: v.object({
    records: v.array(record),
    next: described(v.nullable(text), 'Null on the last page.'),
    isComplete: described(flag, 'False without a reachable database.'),
  }),
  errors: INVALID,
} satisfies Endpoint;
