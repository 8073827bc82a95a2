/**
 * Shows groups from files and from Grafana's APIs in the ruler API of Mimir, where they cannot be changed. Grafana
 * compares that API with `/prometheus/api/v1/rules`, and shows a rule that is missing in it as being deleted.
 */
import type { LabelSet } from '@tocsin/model';
import type { GrafanaRule, Rule } from '@tocsin/scheduler-evaluation';
import { formatDuration, type JsonValue } from '@tocsin/settings';
import { queryOf } from '../rules-json.ts';
import { fileOf } from '../rules/group-runner.ts';
import type { ApiCall, RuleApiDeps } from './route.ts';

export interface ReadOnlyGroup {
  readonly namespace: string;
  readonly name: string;
  readonly group: () => JsonValue;
  /** Where the group can be changed. */
  readonly owner: string;
}

/** These tools delete the groups that they do not know. cortextool sends the default name of Go. */
export const isSyncTool = (call: ApiCall): boolean =>
  /^(?:mimirtool|cortextool|lokitool|Alloy|GrafanaAgent|Go-http-client)\b/i.test(call.header('user-agent'));

/** Leaves out groups that this API has stored under the same name. */
export const readOnlyGroups = ({ edited, ruleSet }: RuleApiDeps): readonly ReadOnlyGroup[] =>
  ruleSet().groups.flatMap((loaded) => {
    const { intervalMs, name, rules } = loaded.group;
    const namespace = fileOf(loaded);
    if (edited.book.prometheusGroup(namespace, name) !== undefined) return [];
    return {
      namespace,
      name,
      group: () => ({ name, interval: formatDuration(intervalMs), rules: rules.map(ruleOf) }),
      owner: loaded.kind === 'prometheus' ? `the file ${namespace}` : "Grafana's provisioning files or APIs",
    };
  });

/** Grafana pairs the rules of both APIs by their names, queries, labels and annotations. */
function ruleOf(rule: Rule | GrafanaRule): JsonValue {
  const texts = (name: string, { pairs }: LabelSet): object =>
    pairs.length === 0 ? {} : { [name]: Object.fromEntries(pairs) };
  const duration = (name: string, ms: number): object => (ms === 0 ? {} : { [name]: formatDuration(ms) });
  if (rule.kind === 'recording' || rule.kind === 'grafana-recording')
    return { record: rule.name, expr: queryOf(rule), ...texts('labels', rule.labels) };
  return {
    alert: rule.name,
    expr: queryOf(rule),
    ...duration('for', rule.forMs),
    ...duration('keep_firing_for', rule.keepFiringForMs),
    ...texts('labels', rule.labels),
    ...texts('annotations', rule.annotations),
  };
}
