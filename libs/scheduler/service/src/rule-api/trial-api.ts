/**
 * Evaluates rules on request: tests unsaved rules without sending their alerts, and evaluates existing groups
 * in addition to their schedule.
 */
import { evaluateGroup, type Input, type Output } from '@tocsin/api';
import { fieldAt } from '@tocsin/config-files';
import { AppError, BODY_BYTES } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import { formatMillis, formatNanos, instantOf } from '@tocsin/model';
import { decodeGrafanaRule, folderUidOf, ruleFileJson } from '@tocsin/scheduler-evaluation';
import type { GrafanaGroup } from '@tocsin/scheduler-evaluation';
import { Field } from '@tocsin/settings';
import type { DocNode } from '@tocsin/settings';
import { requireTestableSources } from '../access/testable-sources.ts';
import { checkRuleLimits } from '../edited-rules/rule-limits.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import { DryRun } from '../dry-run/dry-run.ts';
import { queriedSources } from '../rules/rule-set.ts';
import type { LoadedGroup } from '../rules/rule-set.ts';
import { trialSourceOf } from '../sources/trial-source.ts';
import { decodingOf, folderOf } from './grafana-rules-body.ts';
import { defaultSource, readRuleGroup } from './prometheus-api.ts';
import { handle, type Answer, type ApiCall, type ApiRoute, type RuleApiDeps } from './route.ts';

/** The labels and annotations of all alerts in the answer, which is built at once. */
const ANSWER_LENGTH_MAX = 16_000_000;

const TRIAL = {
  method: 'POST',
  right: 'edit',
  scope: 'checked',
  bodyBytesMax: BODY_BYTES.form,
  action: 'rule.test',
  status: 200,
} as const;

export const trialRoutes: readonly ApiRoute[] = [
  {
    ...TRIAL,
    path: '/api/v1/rule/test/grafana',
    id: 'testGrafanaRule',
    summary: 'Returns the alerts that a rule would send now, without its pending period',
    body: 'rule as in the ruler API, folderUid, folderTitle.',
    answer: (call, deps) => trial(call, grafanaTrial(call.body(), deps), deps),
  },
  {
    ...TRIAL,
    path: '/api/v1/rule/test/prometheus',
    id: 'testPrometheusRule',
    summary: 'The same for a rule as in a rule file',
    body: 'The rule. It uses the default data source.',
    answer: (call, deps) => trial(call, prometheusTrial(call.body(), deps), deps),
  },
  handle(evaluateGroup, evaluateNow),
];

async function trial(call: ApiCall, loaded: LoadedGroup, deps: RuleApiDeps): Promise<Answer> {
  requireTestableSources(loaded, call.request, deps.settings.tenant);
  const attempts = { ...deps.settings.attempts, max: 1 };
  const dryRun = new DryRun([isolated(loaded, deps)], { ...deps, settings: { ...deps.settings, attempts } });
  await dryRun.evaluate(deps.clock.wall());
  const alerts = dryRun.sent.flatMap((sent) => sent.alerts);
  let length = 0;
  for (const { wire } of alerts) {
    for (const { name, value } of [...wire.labels, ...wire.annotations]) length += name.length + value.length;
    if (length > ANSWER_LENGTH_MAX)
      throw AppError.invalid(
        `the ${alerts.length} alerts of the rule have more than ${ANSWER_LENGTH_MAX} characters; test it with fewer series`,
      );
  }
  return alerts.map(alertJson);
}

function isolated(loaded: LoadedGroup, deps: RuleApiDeps): LoadedGroup {
  if (loaded.kind === 'prometheus') return { ...loaded, source: trialSourceOf(loaded.source, deps) };
  const sources = [...loaded.sources].map(([uid, source]) => [uid, trialSourceOf(source, deps)] as const);
  return { ...loaded, sources: new Map(sources) };
}

function grafanaTrial(body: DocNode, deps: RuleApiDeps): LoadedGroup {
  const field = Field.root(body);
  const folder = fieldAt(field, 'folderTitle')?.string() ?? '';
  const folderUid = fieldAt(field, 'folderUid')?.string() || folderUidOf(folder);
  const decoding = decodingOf(folderUid, 'ruler', deps);
  const rule = decodeGrafanaRule(fieldAt(field, 'rule') ?? field, decoding, 'rule');
  field.errors.throwIfAny();
  if (rule?.kind !== 'grafana-alerting') throw AppError.invalid('rule: expected an alerting rule');
  checkRuleLimits(rule);
  const group: GrafanaGroup = {
    folder: folder === '' ? folderOf(deps, folderUid) : folder,
    folderUid,
    name: 'test',
    intervalMs: 60_000,
    rules: [{ ...rule, forMs: 0, isPaused: false }],
  };
  return { kind: 'grafana', group, sources: queriedSources(group, deps.ruleSet().sources) };
}

function prometheusTrial(body: DocNode, deps: RuleApiDeps): LoadedGroup {
  const source = defaultSource(deps);
  const group = readRuleGroup('test', { name: 'test', rules: [ruleFileJson(body)] }, source, deps, 0);
  const rules = group.rules.map((rule) => (rule.kind === 'alerting' ? { ...rule, forMs: 0 } : rule));
  return { kind: 'prometheus', group: { ...group, rules }, source };
}

/** In the format of the alertmanager's API. */
function alertJson({ wire }: OutgoingAlert): object {
  const textsOf = (pairs: typeof wire.labels): object =>
    Object.fromEntries(pairs.map(({ name, value }) => [name, value]));
  return {
    labels: textsOf(wire.labels),
    annotations: textsOf(wire.annotations),
    ...(wire.startsAt === undefined ? {} : { startsAt: formatNanos({ ...wire.startsAt, offsetMinutes: 0 }) }),
    ...(wire.endsAt === undefined ? {} : { endsAt: formatNanos({ ...wire.endsAt, offsetMinutes: 0 }) }),
    generatorURL: wire.generatorUrl,
  };
}

async function evaluateNow(
  { file, group: name }: Input<typeof evaluateGroup>,
  deps: RuleApiDeps,
): Promise<Output<typeof evaluateGroup>> {
  const group = deps.groups.find((each) => each.file === file && each.name === name);
  if (group === undefined)
    throw new AppError('not-found', `there is no group ${JSON.stringify(name)} in ${JSON.stringify(file)}`);
  if (!(await deps.evaluateNow(group.key)))
    throw new AppError(
      'conflict',
      'another scheduler evaluates this group; /api/v1/tocsin/ownership shows which one',
    );
  return {
    evaluatedAt: timeText(group.lastEvaluation),
    rules: group.runners.map(({ rule, state, status }) => ({
      name: rule.name,
      state,
      health: status.health,
      lastError: status.lastError,
    })),
  };
}

const timeText = (at: WallMs | undefined): string => (at === undefined ? '' : formatMillis(instantOf(at)));
