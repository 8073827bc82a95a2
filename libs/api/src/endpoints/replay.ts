/** Replays the history of a tenant. Nothing is stored or sent. `docs/reference/replay.md` explains the reports. */
import { BODY_BYTES } from '@tocsin/kernel';
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import {
  count,
  described,
  flag,
  labels,
  number,
  optionalFields,
  text,
  texts,
  time,
  word,
} from '../schemas.ts';

const period = {
  days: v.optional(described(v.pipe(count, v.minValue(1), v.maxValue(30)), 'The period ends now.'), 7),
  timeZone: v.optional(described(text, 'It decides what counts as night.'), 'UTC'),
};

const errors = {
  400: 'The request is invalid, the period has no alerts, or time or memory have run out.',
  503: 'Another replay is running, there is too little memory, or the history cannot be read.',
};

const changedAlerts = {
  alertname: text,
  severity: text,
  episodes: count,
  example: v.object({ labels, startsAt: time }),
};
const shifted = v.array(v.object({ ...changedAlerts, medianMs: number, maxMs: number, isOpenEnded: flag }));
const messageCounts = v.object({ messages: count, nightInterruptions: count, isUnknown: flag });
const trustCounts = { sent: count, replayed: count, matched: count };
const everyReport = {
  source: text,
  from: time,
  to: time,
  timeZone: text,
  unknown: texts,
  trust: v.exactOptional(
    v.object({
      ...trustCounts,
      from: time,
      receivers: v.array(v.object({ ...trustCounts, receiver: text })),
      missingReplicas: texts,
    }),
  ),
  warnings: texts,
};

export const postReplay = {
  id: 'replay',
  method: 'POST',
  path: 'replay',
  right: 'edit',
  bodyBytesMax: BODY_BYTES.form,
  summary: 'Who would have been notified of past alerts with a changed configuration',
  body: v.strictObject({
    change: v.strictObject({
      kind: v.picklist(['routes', 'mute-timing', 'template', 'configuration']),
      name: v.optional(text, ''),
      text: v.optional(described(text, 'A part as for `routing/preview`, or a whole alertmanager.yml.')),
    }),
    ...period,
  }),
  output: v.object({
    before: text,
    after: text,
    ...everyReport,
    episodes: count,
    differences: v.array(word(['lost', 'moved', 'later', 'earlier', 'messages', 'unchecked'])),
    lost: v.array(v.object({ ...changedAlerts, before: texts, reason: text })),
    moved: v.array(
      v.object({ ...changedAlerts, removed: texts, added: texts, kept: texts, settings: texts }),
    ),
    later: shifted,
    earlier: shifted,
    receivers: v.array(
      v.object({
        receiver: text,
        renamedFrom: v.exactOptional(text),
        before: messageCounts,
        after: messageCounts,
      }),
    ),
    unreachedRoutes: v.array(v.object({ route: text, receiver: text })),
    unchecked: v.array(
      v.object({
        kind: word(['destination', 'route', 'rule', 'inhibition-rule', 'template', 'setting', 'error']),
        subject: text,
        reason: text,
      }),
    ),
  }),
  errors,
} satisfies Endpoint;
export type ShownReplay = TypeOf<typeof postReplay.output>;

const figures = v.object({
  name: text,
  ...messageCounts.entries,
  workingInterruptions: count,
  betweenInterruptions: count,
  episodes: count,
  flaps: count,
  shortEpisodes: count,
  acknowledgements: v.nullable(
    v.object({ episodes: count, never: count, ...optionalFields({ medianMs: number, p90Ms: number }) }),
  ),
});

export const postNoise = {
  id: 'noise',
  method: 'POST',
  path: 'noise',
  right: 'view',
  scope: 'checked',
  isAdminApi: false,
  bodyBytesMax: BODY_BYTES.form,
  summary: 'Which past alerts interrupt people most, and which settings would help',
  description: 'Callers who are limited by labels get no remedies, no trust and no unused silences or rules.',
  body: v.strictObject(period),
  output: v.object({
    ...everyReport,
    configuration: text,
    teamLabel: text,
    total: figures,
    rules: v.array(figures),
    receivers: v.array(figures),
    teams: v.array(figures),
    remedies: v.array(
      v.object({
        rule: text,
        receiver: text,
        setting: text,
        summary: text,
        price: text,
        instruction: text,
        yaml: text,
        savedMessages: number,
        savedNightInterruptions: number,
        isUnknown: flag,
        lost: count,
        narrowed: count,
        later: count,
        laterMaxMs: number,
      }),
    ),
    unnotified: v.array(v.object({ ...changedAlerts, reason: text })),
    unusedSilences: v.nullable(
      v.array(v.object({ id: text, matchers: text, createdBy: text, comment: text })),
    ),
    unusedInhibitionRules: v.nullable(v.array(v.object({ name: text, rule: text, reason: text }))),
    heartbeats: texts,
  }),
  errors,
} satisfies Endpoint;
export type ShownNoise = TypeOf<typeof postNoise.output>;
