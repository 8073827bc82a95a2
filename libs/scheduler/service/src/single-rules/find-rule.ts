/** Gives rules of both kinds an id, and finds out where a rule is kept. */
import { AppError } from '@tocsin/kernel';
import type { GrafanaRule, Rule } from '@tocsin/scheduler-evaluation';
import type { RulesDefinition } from '../edited-rules/definition.ts';
import type { Versioned } from '../edited-rules/rule-book.ts';
import type { RuleApiDeps } from '../rule-api/route.ts';
import type { ShownGroup } from '../rules/group-runner.ts';
import type { ShownRule } from '../rules/rule-runner.ts';
import { groupKeyOf, type LoadedGroup } from '../rules/rule-set.ts';

/** A rule with its group and data sources. */
export interface LoadedRule {
  readonly rule: Rule | GrafanaRule;
  readonly loaded: LoadedGroup;
}

export interface FoundRule extends LoadedRule {
  readonly shown: ShownRule;
  readonly group: ShownGroup;
  /** The index of the rule in its group. */
  readonly position: number;
  /** A rule comes either from a file or from the store. */
  readonly file: string | undefined;
  readonly stored: Versioned<RulesDefinition> | undefined;
}

/** The state history uses the same id. That of a Prometheus rule changes with its name and its labels. */
export const idOf = ({ key, rule }: ShownRule): string => ('uid' in rule ? rule.uid : key);

export function findRule(id: string, deps: RuleApiDeps): FoundRule | undefined {
  const { files, groups } = deps.ruleSet();
  const group = deps.groups.find(({ runners }) => runners.some((each) => idOf(each) === id));
  const shown = group?.runners.find((each) => idOf(each) === id);
  const loaded = groups.find((each) => groupKeyOf(each) === group?.key);
  if (group === undefined || shown === undefined || loaded === undefined) return undefined;
  const hasRule = (each: LoadedGroup): boolean =>
    each.kind === 'grafana' ? each.group.rules.some(({ uid }) => uid === id) : groupKeyOf(each) === group.key;
  const file = [...files.values()].findLast((each) => each.groups.some(hasRule))?.file;
  const { book } = deps.edited;
  const edited = loaded.kind === 'grafana' ? book.rule(id) : book.prometheusGroup(group.file, group.name);
  const position = group.runners.indexOf(shown);
  return {
    rule: shown.rule,
    loaded,
    shown,
    group,
    position,
    file,
    stored: file === undefined ? edited : undefined,
  };
}

/** Throws AppError `not-found`. */
export function requireRule(id: string, deps: RuleApiDeps): FoundRule {
  const found = findRule(id, deps);
  if (found !== undefined) return found;
  throw new AppError('not-found', `there is no rule with the id ${JSON.stringify(id.slice(0, 64))}`);
}
