/** Alerts summed up as problems, for the first screen of the console. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import {
  alertSelection,
  commaList,
  flagOr,
  INVALID,
  optionalText,
  reading,
  wholeNumber,
} from '../parameters.ts';
import {
  count,
  described,
  flag,
  integrationOfReceiver,
  labels,
  text,
  texts,
  time,
  urgency,
  word,
} from '../schemas.ts';
import { problemAck } from './acks.ts';

export type Urgency = TypeOf<typeof urgency>;

export const facets = commaList(text, 10, 'Labels whose values are counted, each label on its own.');

const notifiedReceiver = v.object({
  ...integrationOfReceiver,
  verdict: described(
    word(['notified', 'unconfirmed', 'retrying', 'failed', 'muted', 'waiting', 'unknown']),
    'unconfirmed: the message may not have arrived. muted: by a time interval. waiting: nothing was sent yet. unknown: a Prometheus Alertmanager sends.',
  ),
  at: described(v.nullable(time), 'When it was last notified.'),
  error: text,
});
export type NotifiedReceiver = TypeOf<typeof notifiedReceiver>;

const folded = v.object({
  problems: count,
  alerts: count,
  inhibits: count,
  receivers: described(
    v.array(notifiedReceiver),
    'Those of the first problem that could not be notified, so that folding hides no failure.',
  ),
});
export type FoldedProblems = TypeOf<typeof folded>;

const problem = v.object({
  key: text,
  labels,
  severity: text,
  urgency,
  firing: count,
  inhibited: count,
  silenced: count,
  inhibits: described(count, 'The number of alerts that its alerts inhibit.'),
  since: time,
  commonLabels: labels,
  commonAnnotations: labels,
  differing: described(texts, 'The names of the labels that differ between its alerts.'),
  example: described(text, 'The fingerprint of one of its alerts.'),
  summary: described(text, 'What this alert says about itself.'),
  receivedAt: described(time, 'When this alert was last received.'),
  folded: v.exactOptional(
    described(folded, 'Problems with the same name and urgency that `fold` has left out.'),
  ),
  acknowledgement: described(v.nullable(problemAck), 'The newest acknowledgement of its alerts.'),
  receivers: v.array(notifiedReceiver),
});
export type ShownProblem = TypeOf<typeof problem>;

const tile = v.object({
  value: described(text, 'It is empty for alerts without the label.'),
  unacknowledged: count,
  acknowledged: count,
  takenBy: described(texts, 'These people have acknowledged problems.'),
  worst: described(
    v.nullable(v.object({ name: text, urgency, since: time })),
    'The most urgent problem that nobody has taken, and of those the oldest.',
  ),
});
export type Tile = TypeOf<typeof tile>;

const firingByValue = v.array(v.object({ value: text, firing: count }));

export const getProblems = {
  ...reading,
  id: 'getProblems',
  path: 'problems',
  summary: 'What is broken, what probably caused it, and who was notified',
  description:
    'A problem is a set of alerts with the same group labels. The most urgent problems come first.',
  parameters: v.object({
    ...alertSelection,
    q: optionalText('Only alerts whose label values or summary contain all of these words, in any case.'),
    key: optionalText('Only the problem with this key.'),
    suppressed: flagOr(false, 'Also show problems whose alerts are all silenced or inhibited.'),
    facets: v.optional(facets, []),
    tiles: optionalText('A label. Counts acknowledged and other problems for each of its values.'),
    sort: v.optional(described(v.picklist(['oldest', 'newest']), 'The order within an urgency.'), 'oldest'),
    fold: wholeNumber(0, 500, 0, 'If not all problems fit, list at most this many of each name and urgency.'),
    limit: wholeNumber(0, 500, 100, 'Maximum number of problems.'),
    offset: wholeNumber(0, Number.MAX_SAFE_INTEGER, 0, 'Number of problems to skip.'),
  }),
  output: v.object({
    at: time,
    isStarting: described(flag, 'The replica is starting, and may not have all alerts yet.'),
    counts: v.object({
      firing: count,
      inhibited: count,
      silenced: count,
      silences: described(count, 'Active silences.'),
      problems: count,
      critical: described(count, 'Critical problems.'),
      unacknowledgedCritical: v.exactOptional(
        described(count, 'Critical problems with firing alerts that nobody has acknowledged.'),
      ),
    }),
    cause: described(
      v.nullable(v.object({ key: text, why: word(['inhibits-others', 'began-first']), problem })),
      'The likely cause of everything that fires, also if the list is filtered.',
    ),
    heartbeat: v.exactOptional(
      described(
        v.object({ name: text, receivedAt: time }),
        'Of the heartbeats that still fire, the one that was received last, also if the list is filtered.',
      ),
    ),
    started: described(
      v.array(v.object({ critical: count, others: count })),
      'Alerts that began in each of the last 60 minutes, oldest first.',
    ),
    facets: v.array(v.object({ label: text, values: firingByValue, more: count })),
    receivers: described(
      firingByValue,
      'The number of firing alerts that each receiver gets, highest first.',
    ),
    problems: v.array(problem),
    tiles: v.exactOptional(v.array(tile)),
    next: described(v.nullable(count), 'Pass this as `offset` to get more. Null if there are no more.'),
  }),
  errors: INVALID,
} satisfies Endpoint;
export type ProblemPage = TypeOf<typeof getProblems.output>;
