import { hasNoLabels } from './promql-results.ts';
import { lineOfRule } from './rule-file.ts';
import type { Rule, RuleGroup } from './rule.ts';

/** Finds rules that are valid but probably wrong. Returns one sentence per finding, with the file, line, group and rule. */
export function lintRules(groups: readonly RuleGroup[]): readonly string[] {
  const found: string[] = [];
  const seen = new Map<string, string>();
  for (const { file, name: group, request, rules } of groups) {
    for (const rule of rules) {
      const where = `${file}: line ${lineOfRule(rule)}: group ${JSON.stringify(group)}: ${rule.kind === 'alerting' ? 'alert' : 'record'} ${rule.name}`;
      // Groups with other headers or parameters may query other tenants.
      const key = JSON.stringify([rule.kind, rule.name, rule.labels.json, request, seriesOf(rule)]);
      const same = seen.get(key);
      seen.set(key, same ?? where);
      if (same !== undefined)
        found.push(
          rule.kind === 'recording'
            ? `${where}: records the same series as ${same}; change the name or a label of one of them`
            : `${where}: has the same name and labels as ${same}; their alerts may be indistinguishable`,
        );
      if (rule.kind !== 'alerting') continue;
      for (const [name, template] of rule.labels.pairs) {
        if (/\{\{[^}]*(\$value\b|\.Value\b)/.test(template))
          found.push(
            `${where}: label ${name} contains the value, so every new value starts a new alert; move it to an annotation`,
          );
      }
    }
  }
  return found;
}

/** The results of different expressions may differ in a label that only the data source knows, if they have labels. */
const seriesOf = ({ kind, expr }: Rule): string =>
  kind === 'alerting' || hasNoLabels(expr) ? '' : expr.trim();
