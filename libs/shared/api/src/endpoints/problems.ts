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
  suppressionSelection,
  wholeNumber,
} from '../parameters.ts';
import {
  count,
  described,
  flag,
  integrationOfReceiver,
  labels,
  optionalFields,
  text,
  texts,
  time,
  urgency,
  word,
} from '../schemas.ts';
import { problemAck } from './acks.ts';

export type Urgency = TypeOf<typeof urgency>;

export const facets = commaList(text, 10, 'Labels whose values are counted, each label on its own.');

/** The worst comes first. */
const VERDICTS = ['failed', 'retrying', 'unconfirmed', 'waiting', 'muted', 'unknown', 'notified'] as const;
type Verdict = (typeof VERDICTS)[number];

/** A set of alerts or integrations has the worst verdict of its members. */
export const worseVerdict = (left: Verdict, right: Verdict): Verdict =>
  VERDICTS.indexOf(right) < VERDICTS.indexOf(left) ? right : left;

const notifiedReceiver = v.object({
  ...integrationOfReceiver,
  verdict: described(
    word(VERDICTS),
    'notified: it has all `alerts`. unconfirmed: a message may not have arrived. muted: it is left out on purpose, such as by a time interval. waiting: a message is still to be sent. unknown: a Prometheus Alertmanager sends, or there are too many problems to examine.',
  ),
  at: described(v.nullable(time), 'When it was last notified of one of these alerts.'),
  error: text,
  statusCode: described(count, 'The HTTP status that came with `error`, or 0.'),
  ...optionalFields({
    alerts: described(count, 'This many firing alerts of the problem are routed to it.'),
    unnotified: described(count, 'This many of them have not reached it.'),
  }),
});
export type NotifiedReceiver = TypeOf<typeof notifiedReceiver>;

const escalation = v.object({
  to: text,
  state: word(['planned', 'overdue', 'escalated']),
  at: described(time, 'It was delivered at this time, or else is due then.'),
});
export type ProblemEscalation = TypeOf<typeof escalation>;

const folded = v.object({
  problems: count,
  alerts: count,
  inhibits: count,
  receivers: described(
    v.array(notifiedReceiver),
    'The receivers of all these problems, so that folding hides no failure.',
  ),
});
export type FoldedProblems = TypeOf<typeof folded>;

const problem = v.object({
  key: text,
  labels: described(labels, 'The name and the group labels. A label that its alerts lack is empty.'),
  severity: text,
  urgency,
  firing: count,
  inhibited: count,
  silenced: count,
  inhibits: described(count, 'The number of alerts that its alerts inhibit.'),
  since: described(time, 'When the alert `example` began.'),
  commonLabels: labels,
  commonAnnotations: labels,
  lacking: v.exactOptional(
    described(texts, 'Labels that its routes group by, and that none of its alerts has.'),
  ),
  differing: described(texts, 'The names of the labels that differ between its alerts.'),
  example: described(text, 'The fingerprint of its most severe firing alert, and of those the newest.'),
  summary: described(text, 'What this alert says about itself.'),
  receivedAt: described(time, 'When this alert was last received.'),
  folded: v.exactOptional(
    described(folded, 'Problems with the same name and urgency that `fold` has left out.'),
  ),
  acknowledgement: described(v.nullable(problemAck), 'The newest acknowledgement of its alerts.'),
  receivers: described(v.array(notifiedReceiver), 'It is empty if the routes lead to no integration.'),
  escalations: v.exactOptional(v.array(escalation)),
});
export type ShownProblem = TypeOf<typeof problem>;

const tile = v.object({
  value: described(text, 'It is empty for alerts without the label.'),
  unacknowledged: count,
  acknowledged: count,
  takenBy: described(texts, 'These people have acknowledged problems.'),
  worst: described(
    v.nullable(v.object({ name: text, urgency, since: time })),
    'The most urgent problem that nobody has taken, and of those the newest.',
  ),
});
export type Tile = TypeOf<typeof tile>;

const silentSender = v.object({
  origin: described(text, 'The scheme, host and port of its `generatorURL`.'),
  since: described(time, 'When its last heartbeat arrived.'),
  kept: described(count, 'Its alerts that are kept firing, for at most an hour.'),
  expired: described(count, 'Its alerts that have timed out since then, without being resolved.'),
  alerts: described(
    v.array(v.object({ fingerprint: text, labels, state: word(['kept', 'expired']) })),
    'At most 20 of these alerts.',
  ),
});
export type SilentSender = TypeOf<typeof silentSender>;

const firingByValue = v.array(v.object({ value: text, firing: count }));

export const getProblems = {
  ...reading,
  id: 'getProblems',
  path: 'problems',
  summary: 'What is broken, what probably caused it, and who was notified',
  description:
    'A problem is the alerts with the same name and the same group labels. Heartbeats such as Watchdog, and alerts with the severity `none`, are neither listed nor counted.',
  parameters: v.object({
    ...alertSelection,
    ...suppressionSelection,
    q: optionalText('Only alerts whose label values or summary contain all of these words, in any case.'),
    key: optionalText('Only the problem with this key.'),
    groupBy: optionalText('A label that replaces the group labels.'),
    suppressed: flagOr(false, 'Also show problems whose alerts are all silenced or inhibited.'),
    facets: v.optional(facets, []),
    tiles: optionalText('A label. Counts acknowledged and other problems for each of its values.'),
    sort: v.optional(
      described(
        v.picklist(['newest', 'oldest', 'since', 'name', 'labels', 'alerts']),
        '`newest` and `oldest` order problems of the same urgency, and `newest` begins with `cause` or `mostUrgent`. The others ignore the urgency. With `since` the latest come first, and with `alerts` the largest.',
      ),
      'newest',
    ),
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
      heartbeats: described(count, 'Selected alerts that are left out as heartbeats.'),
      unacknowledgedCritical: described(
        count,
        'Critical problems with firing alerts that nobody has acknowledged.',
      ),
    }),
    cause: described(
      v.nullable(v.object({ key: text, why: word(['inhibits-others', 'began-first']), problem })),
      'The likely cause of everything that fires, also if the list is filtered.',
    ),
    mostUrgent: v.exactOptional(
      described(problem, 'The problem of the selection to look at first, if one fires.'),
    ),
    heartbeat: v.exactOptional(
      described(
        v.object({ name: text, receivedAt: time }),
        'Of the heartbeats that still fire, the one that was received last, also if the list is filtered.',
      ),
    ),
    silentSenders: v.exactOptional(
      described(
        v.array(silentSender),
        'Senders whose heartbeats have all timed out within the last hour, also if the list is filtered.',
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
