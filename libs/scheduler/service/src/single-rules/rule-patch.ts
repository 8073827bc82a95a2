/** Changes some fields of one stored rule and keeps all others, including those that the console does not show. */
import type { RulePatch } from '@tocsin/api';
import { AppError, unexpected } from '@tocsin/kernel';
import { decodeGrafanaRule, encodeGrafanaRule, type GrafanaQuery } from '@tocsin/scheduler-evaluation';
import { documentOf, Field, DocumentErrors } from '@tocsin/settings';
import { keyOf, textOf, type RulesDefinition, type EditedRule } from '../edited-rules/definition.ts';
import { PROMETHEUS_CONDITION } from '../history/prometheus-transitions.ts';
import { defaultSource, readRuleGroup } from '../rule-api/prometheus-api.ts';
import type { RuleApiDeps } from '../rule-api/route.ts';
import { ruleKeysOf } from '../rules/rule-runners.ts';
import { idOf, type FoundRule, type LoadedRule } from './find-rule.ts';
import { ruleAt, withRuleAt } from './group-rules.ts';
import { conditionOf, sourceOf, stepsOf, textFieldOf } from './rule-steps.ts';

/** Throws AppError `invalid`. */
function checkStep(refId: string, change: Steps[string], found: FoundRule): void {
  const field = `steps.${refId}`;
  const step = stepsOf(found).find((each) => each.refId === refId);
  if (step === undefined || step.kind === 'other')
    throw unexpected('steps', 'the refId of a query, a calculation or a threshold', refId);
  if (step.kind === 'threshold') {
    if (
      typeof change === 'string' ||
      change.length !== step.thresholds.length ||
      !change.every(Number.isFinite)
    )
      throw unexpected(field, `a list like ${JSON.stringify(step.thresholds)}`, change);
    return;
  }
  if (typeof change !== 'string') throw unexpected(field, 'a string', change);
  const query = 'data' in found.rule ? found.rule.data.find((each) => each.refId === refId) : undefined;
  const error =
    step.kind === 'promql' ? sourceOf(found.loaded, query)?.query.expressionError(change) : undefined;
  if (error !== undefined)
    throw AppError.invalid(`${field}: ${error}`, unexpected(field, 'PromQL', change).facts);
}

/** Returns what would be stored. Throws AppError `conflict` or `invalid`. */
export function patched(found: FoundRule, patch: RulePatch): RulesDefinition {
  const { file = 'a file', position, rule, stored } = found;
  if (stored === undefined)
    throw new AppError(
      'conflict',
      `rule ${JSON.stringify(rule.name)} comes from ${file} and can only be changed there`,
    );
  const { steps = {}, version = stored.version, ...fields } = patch;
  if (version !== stored.version)
    throw new AppError(
      'conflict',
      `${stored.by || 'somebody'} has changed the rule: version is ${stored.version}, expected ${version}`,
    );
  for (const [refId, change] of Object.entries(steps)) checkStep(refId, change, found);
  const { definition } = stored;
  if (definition.kind === 'grafana') return patchedGrafanaRule(definition, steps, fields);
  const expr = steps[PROMETHEUS_CONDITION];
  return withRuleAt(definition, position, {
    ...ruleAt(definition, position),
    ...fields,
    ...(expr !== undefined && { expr }),
  });
}

type Steps = NonNullable<RulePatch['steps']>;

function patchedGrafanaRule(definition: EditedRule, steps: Steps, fields: RulePatch): EditedRule {
  const { provenance, rule: before } = definition;
  // The import API returns the original text of the rule, which would no longer be true.
  if (
    provenance === 'converted_prometheus' &&
    Object.keys({ ...steps, ...fields }).some((name) => name !== 'isPaused')
  )
    throw new AppError(
      'conflict',
      `rule ${before.uid} was imported and can only be paused here; import it again to change it`,
    );
  const data = before.data.map((query) =>
    Object.hasOwn(steps, query.refId) ? patchedQuery(query, steps[query.refId]) : query,
  );
  const written = documentOf({ ...encodeGrafanaRule({ ...before, data }, 'file'), ...fields });
  const errors = new DocumentErrors();
  const rule = decodeGrafanaRule(
    Field.root(written, errors),
    { format: 'file', folderUid: before.folderUid },
    'rule',
  );
  // Lines and columns would be those of a document that the caller has never seen.
  if (errors.list.length > 0)
    throw AppError.invalid(
      errors.list.map(({ message, path }) => (path === '' ? message : `${path}: ${message}`)).join('\n'),
      { errors: errors.list },
    );
  return { ...definition, rule: rule ?? before };
}

function patchedQuery(query: GrafanaQuery, change: Steps[string] | undefined): GrafanaQuery {
  if (change === undefined) return query;
  const field = textFieldOf(query);
  if (field !== undefined) return { ...query, model: { ...query.model, [field]: change } };
  const condition = conditionOf(query.model);
  const conditions = [{ ...condition, evaluator: { ...condition?.evaluator, params: change } }];
  return { ...query, model: { ...query.model, conditions } };
}

/** Returns the rule as it would be evaluated, with the id that it would have. Throws AppError `invalid`. */
export function loadChanged(
  found: FoundRule,
  changed: RulesDefinition,
  deps: RuleApiDeps,
): LoadedRule & { readonly id: string } {
  const { loaded, position, rule, shown } = found;
  if (changed.kind === 'grafana') return { id: idOf(shown), rule: changed.rule, loaded };
  const group = readRuleGroup(changed.namespace, changed.group, defaultSource(deps), deps, position);
  return { id: ruleKeysOf(group)[position] ?? '', rule: group.rules[position] ?? rule, loaded };
}

/** Resolves with the id that the rule has now. Rejects with AppError `conflict` if somebody else has changed this rule. */
export async function saveChanged(
  found: FoundRule,
  changed: RulesDefinition,
  by: string,
  deps: RuleApiDeps,
): Promise<string> {
  const { id } = loadChanged(found, changed, deps);
  await deps.edited.edit(by, (book) => {
    const current =
      changed.kind === 'grafana' ? book.rule(id) : book.prometheusGroup(changed.namespace, changed.name);
    const next =
      current &&
      (current.version === found.stored?.version ? changed : rebased(found, changed, current.definition));
    if (current === undefined || next === undefined)
      throw new AppError('conflict', 'somebody has just changed the rule; reload it and try again');
    const text = textOf(next);
    return { changes: text === textOf(current.definition) ? [] : [{ key: keyOf(changed), text }] };
  });
  return id;
}

/** Applies the change to a newer version of the group. Returns undefined unless only other rules differ there. */
function rebased(
  { position, stored }: FoundRule,
  changed: RulesDefinition,
  newer: RulesDefinition,
): RulesDefinition | undefined {
  const older = stored?.definition;
  if (older?.kind !== 'prometheus' || changed.kind !== 'prometheus' || newer.kind !== 'prometheus')
    return undefined;
  const isSame = JSON.stringify(ruleAt(older, position)) === JSON.stringify(ruleAt(newer, position));
  return isSame ? withRuleAt(newer, position, ruleAt(changed, position)) : undefined;
}
