/** Predicts notifications, and stores and sends nothing. */
import { BODY_BYTES } from '@tocsin/kernel';
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import {
  count,
  described,
  flag,
  givenLabels,
  labels,
  longText,
  optionalFields,
  text,
  time,
  word,
} from '../schemas.ts';

export const routeFacts = v.object({
  routeId: text,
  depth: described(count, '0 is the root.'),
  receiver: text,
  matchers: v.array(text),
  continue: flag,
  outcome: word(['matched', 'passed-on', 'refused', 'not-tried']),
  refusedBy: v.exactOptional(described(text, 'The first matcher that did not match.')),
  takenBy: v.exactOptional(
    described(text, 'The earlier sibling that took the alert and does not `continue`.'),
  ),
});
export type RouteFacts = TypeOf<typeof routeFacts>;

const takenRoute = v.object({
  routeId: text,
  receiver: text,
  groupLabels: labels,
  steps: described(
    v.array(v.object({ at: time, kind: word(['notification', 'suppressed']), reason: text })),
    '`reason` says why people are notified, or what suppresses the alert.',
  ),
  messages: described(
    v.array(v.object({ integration: text, index: count, text, problems: v.array(text) })),
    'The first message of each integration, without secrets. `text` is empty if it cannot be built here.',
  ),
});
export type TakenRoute = TypeOf<typeof takenRoute>;

const triedAlert = v.object({ labels, routing: v.array(routeFacts), routes: v.array(takenRoute) });
export type TriedAlert = TypeOf<typeof triedAlert>;

const names = v.array(text);
const comparedRouting = v.object({
  total: count,
  changed: described(count, 'The number of alerts whose receivers would change.'),
  notCompared: v.exactOptional(
    described(
      names,
      'What a candidate may change without any effect on `changed`. 0 does not mean that it is safe.',
    ),
  ),
  rows: described(
    v.array(v.object({ before: names, after: names, isChanged: flag, example: labels, alerts: count })),
    'Changed rows come first, then the largest. There are at most 100.',
  ),
});
export type ComparedRouting = TypeOf<typeof comparedRouting>;

/** An error in a configuration. `file` is the template to which line and column refer. */
const configurationError = v.object({
  message: text,
  ...optionalFields({ line: count, column: count, path: text, file: text }),
});

export const postWhatIf = {
  id: 'whatIf',
  method: 'POST',
  path: 'whatif',
  right: 'view',
  scope: 'checked',
  bodyBytesMax: BODY_BYTES.form,
  isAdminApi: false,
  summary: 'Who would be notified of an alert, and whose receivers another configuration would change',
  body: v.strictObject({
    labels: v.optional(
      described(v.union([text, givenLabels]), 'The alert to try, as an object or like `{team="search"}`.'),
    ),
    annotations: v.optional(givenLabels),
    at: v.optional(described(time, 'When it begins to fire. The default is now.')),
    filter: v.optional(described(v.array(text), 'Matchers that select current alerts.')),
    config: v.optional(described(longText, 'A candidate for alertmanager.yml. This needs the right `edit`.')),
  }),
  output: v.object({
    at: time,
    errors: described(
      v.array(configurationError),
      'Errors in `config`. If there are any, nothing is predicted.',
    ),
    warnings: v.array(text),
    alert: described(v.nullable(triedAlert), 'Null without `labels`.'),
    alerts: described(v.nullable(comparedRouting), 'Null without `filter` and `config`.'),
  }),
} satisfies Endpoint;
export type WhatIf = TypeOf<typeof postWhatIf.output>;

/** The JSON body of `POST /api/v2/config/validate`, which also takes YAML. */
export const validationRequest = v.object({
  config: longText,
  templates: v.optional(v.array(v.object({ name: text, text: longText })), []),
});

export const compareSecrets = {
  id: 'compareSecrets',
  method: 'POST',
  path: 'configuration/secrets',
  right: 'edit',
  action: 'configuration.compare',
  bodyBytesMax: BODY_BYTES.document,
  summary: 'Which masked settings of the running receivers have values that the caller knows already',
  description: 'Values with fewer than 16 characters never match, so that nobody can guess passwords.',
  body: v.strictObject({
    places: v.array(
      v.strictObject({
        receiver: text,
        position: described(count, 'Counts all integrations of the receiver, from 0.'),
        path: described(text, 'The setting, like `http_config.authorization.credentials`.'),
      }),
    ),
    hashes: described(v.array(text), 'SHA-256 in hex of values, or of texts with variables like `${URL}`.'),
  }),
  output: v.object({
    matches: described(v.array(v.nullable(count)), 'For each place, the index of its hash, or null.'),
  }),
} satisfies Endpoint;
