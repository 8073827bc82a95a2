/** Schemas of API v2 (tests/conformance/spec/alertmanager.md 7.1) that `libs/shared/api` does not declare. */
import { count, flag, listOf, object, ref, text, texts, time } from './building-blocks.ts';

export const schemas: Readonly<Record<string, object>> = {
  LabelSet: { type: 'object', additionalProperties: text },
  Refusal: { type: 'string', description: 'What the handler refuses, in words.' },
  Malformed: object(
    { code: { type: 'integer' }, message: text },
    [],
    'What does not fit the schema: 602 something required is missing, 601 a wrong type, 612 too few items; else the HTTP status.',
  ),
  PostableAlert: object(
    {
      labels: ref('LabelSet'),
      annotations: ref('LabelSet'),
      startsAt: time,
      endsAt: time,
      generatorURL: { type: 'string', format: 'uri' },
    },
    ['annotations', 'startsAt', 'endsAt', 'generatorURL'],
  ),
  AlertGroup: object({
    alerts: listOf(ref('Alert')),
    labels: ref('LabelSet'),
    receiver: object({ name: text }),
    routeLabels: ref('LabelSet'),
  }),
  Receiver: object({ name: text, labels: ref('LabelSet') }),
  Matcher: object({ name: text, value: text, isRegex: flag, isEqual: { type: 'boolean', default: true } }, [
    'isEqual',
  ]),
  PostableSilence: object(
    {
      id: text,
      matchers: { type: 'array', items: ref('Matcher'), minItems: 1 },
      startsAt: time,
      endsAt: time,
      createdBy: text,
      comment: text,
      annotations: texts,
    },
    ['id', 'annotations'],
  ),
  Status: object({
    cluster: object(
      {
        name: text,
        status: { type: 'string', enum: ['ready', 'settling', 'disabled'] },
        peers: listOf(object({ name: text, address: text })),
      },
      ['name'],
    ),
    config: object({ original: text }),
    uptime: time,
    versionInfo: object({
      version: text,
      revision: text,
      branch: text,
      buildUser: text,
      buildDate: text,
      goVersion: text,
    }),
  }),
  Validation: object(
    {
      valid: flag,
      errors: listOf(
        object(
          {
            line: { type: 'integer', minimum: 1 },
            column: { type: 'integer', minimum: 1 },
            path: text,
            message: text,
            file: { type: 'string', description: 'The template that the position is of.' },
          },
          ['line', 'column', 'path', 'file'],
        ),
      ),
      warnings: listOf(text),
      notChecked: listOf(text),
      receivers: count,
      integrations: count,
      routes: count,
      inhibitRules: count,
      timeIntervals: count,
    },
    ['receivers', 'integrations', 'routes', 'inhibitRules', 'timeIntervals'],
  ),
};
