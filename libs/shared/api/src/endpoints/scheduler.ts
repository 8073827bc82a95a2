/** What one scheduler says about itself and its groups. */
import * as v from 'valibot';
import type { Endpoint, TypeOf } from '../endpoint.ts';
import { optionalText, reading } from '../parameters.ts';
import { count, described, flag, labels, optionalFields, text, texts, time } from '../schemas.ts';
import { getEvents } from './replica.ts';

const likePrometheus = <E extends v.ObjectEntries>(data: E) =>
  v.object({ status: text, data: v.object(data) });

const tenantStatus = {
  name: text,
  isReady: flag,
  /** Number of rules that the caller may see. */
  rules: count,
  /** Errors in rule files, and why the last reload has failed. */
  invalidFiles: texts,
  /** Rules whose last evaluation has failed, one line each. */
  failingRules: texts,
  /** `isUntried` means that the protocol has no probe, and no alert was sent yet. */
  alertmanagers: v.array(
    v.object({ address: text, ...optionalFields({ error: text, isUntried: v.literal(true) }) }),
  ),
  /** False if evaluation is switched off. */
  isEvaluating: flag,
  /** Equal on schedulers with the same rules. */
  rulesHash: text,
  /** Rules that name a contact point, policy or time interval that no longer exists, one line each. */
  unknownRouting: texts,
  /** Data sources whose user may write, or whose rights could not be checked, one line each. */
  writableSources: texts,
};

export const getSchedulerStatus = {
  ...reading,
  id: 'getSchedulerStatus',
  path: '/api/v1/tocsin/status',
  summary: 'What `tocsin doctor` needs to know about this scheduler',
  output: v.object({
    ...tenantStatus,
    ...optionalFields({
      /** Why the database accepts no writes. Absent if it does, or if there is none. */
      databaseTrouble: text,
      /** The caller may see only some rules. */
      isLimited: v.literal(true),
      /**
       * The tenants of `--tenants.path`, with the first line of each list. `isUnprobed` means that no time was left to
       * ask the alertmanagers and data sources of the tenant.
       */
      tenants: v.array(v.object({ ...tenantStatus, ...optionalFields({ isUnprobed: v.literal(true) }) })),
      /** Why `tenants` is absent: the caller may not view all of them, or has selected one. */
      omittedTenants: v.picklist(['rights', 'selection']),
    }),
  }),
} satisfies Endpoint;
export type ShownScheduler = TypeOf<typeof getSchedulerStatus.output>;

export const getOwnership = {
  ...reading,
  id: 'getOwnership',
  path: '/api/v1/tocsin/ownership',
  scope: 'unrelated',
  summary: 'Which scheduler evaluates which group',
  output: likePrometheus({
    replicas: v.array(v.object({ name: text, state: text })),
    groups: v.array(v.object({ file: text, name: text, replicationFactor: text, evaluatedBy: texts })),
  }),
} satisfies Endpoint;

export const getSchedulerEvents = {
  id: 'getSchedulerEvents',
  method: 'GET',
  path: '/api/v1/tocsin/events',
  right: 'view',
  summary: getEvents.summary,
  output: getEvents.output,
} satisfies Endpoint;

export const getRuleFiles = {
  ...reading,
  id: 'getRuleFiles',
  path: '/api/v1/tocsin/rule-files',
  scope: 'unrelated',
  summary: 'Rule files with their errors. If a file is invalid, its last valid version is evaluated',
  output: v.object({
    hash: text,
    errors: texts,
    files: v.array(
      v.object({ file: text, isBroken: flag, groups: count, rules: count, errors: texts, warnings: texts }),
    ),
  }),
} satisfies Endpoint;

export const getEvaluations = {
  ...reading,
  id: 'getEvaluations',
  path: '/api/v1/tocsin/evaluations',
  summary: 'The last evaluations of each alert instance, with values, state and error',
  description: 'Each parameter `labels_NAME` selects the instances with this value of the label NAME.',
  parameters: v.object({ ruleUID: optionalText('Only this rule.') }),
  output: likePrometheus({
    instances: v.array(
      v.object({
        ruleUID: text,
        ruleTitle: text,
        group: text,
        folder: text,
        condition: text,
        labels,
        evaluations: v.array(
          v.object({ time, previous: text, state: text, values: v.unknown(), error: v.optional(text) }),
        ),
      }),
    ),
  }),
} satisfies Endpoint;

export const evaluateGroup = {
  id: 'evaluateGroup',
  method: 'POST',
  path: '/api/v1/tocsin/evaluate',
  right: 'edit',
  action: 'rule.evaluate',
  summary: 'Evaluates a group in addition to its schedule, and returns the state of its rules',
  parameters: v.object({ file: described(text, 'File or folder of the group.'), group: text }),
  output: v.object({
    evaluatedAt: text,
    rules: v.array(v.object({ name: text, state: text, health: text, lastError: text })),
  }),
} satisfies Endpoint;
