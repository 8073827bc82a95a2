/** Finds what is wrong with both kinds of rules and their queries without running them. */
import {
  dialectOf,
  EXPRESSION_SOURCE,
  lineOfRule,
  Pipeline,
  promqlError,
  templateFaults,
} from '@tocsin/scheduler-evaluation';
import type { GrafanaQuery, GrafanaRule, PromqlOptions } from '@tocsin/scheduler-evaluation';
import { isInstant as isInstantInLoki } from '../sources/loki.ts';
import { kindsOf } from '../sources/prometheus.ts';
import { textIn, withVariables } from '../sources/query-window.ts';
import type { LoadedGroup } from './rule-set.ts';

export interface RuleQuery {
  /** Names the group and the rule, but not the file. */
  readonly where: string;
  /** '' if the query has no `expr`, as for SQL. Grafana's variables are replaced. */
  readonly expr: string;
  /** The type of the data source if it is known, else the type that the query names, else ''. */
  readonly sourceType: string;
  /** Undefined in a rule of Prometheus. */
  readonly grafana: GrafanaQuery | undefined;
}

export interface RuleWithQueries {
  /** Names the group and the rule, but not the file. */
  readonly where: string;
  readonly queries: readonly RuleQuery[];
  /** Undefined for a rule of Prometheus. */
  readonly grafana: GrafanaRule | undefined;
}

/** Any values will do, because the queries are not run. */
const SOME_WINDOW = { from: 0, to: 600_000, stepMs: 15_000 };

/** `types` has the types of data sources that are not loaded, by UID. */
export function rulesOf(
  loaded: LoadedGroup,
  types?: ReadonlyMap<string, string>,
): readonly RuleWithQueries[] {
  const group = `group ${JSON.stringify(loaded.group.name)}`;
  if (loaded.kind === 'prometheus')
    return loaded.group.rules.filter(isEvaluated).map((rule) => {
      const where = `${lineOfRule(rule) > 0 ? `line ${lineOfRule(rule)}: ` : ''}${group}: ${rule.name}`;
      const query = { where, expr: rule.expr, sourceType: loaded.source.config.type, grafana: undefined };
      return { where, queries: [query], grafana: undefined };
    });
  return loaded.group.rules.filter(isEvaluated).map((rule) => ({
    where: `${group}: ${rule.name}`,
    queries: rule.data
      .filter(({ dataSourceUid }) => dataSourceUid !== EXPRESSION_SOURCE)
      .map((query) => ({
        where: `${group}: ${rule.name}: query ${query.refId}`,
        expr: withVariables(textIn(query, 'expr'), SOME_WINDOW),
        sourceType:
          loaded.sources.get(query.dataSourceUid)?.config.type ??
          types?.get(query.dataSourceUid) ??
          namedType(query),
        grafana: query,
      })),
    grafana: rule,
  }));
}

const isEvaluated = ({ skipReason }: Pick<GrafanaRule, 'skipReason'>): boolean => skipReason === undefined;

function namedType({ model }: GrafanaQuery): string {
  const source = model['datasource'];
  const type: unknown = typeof source === 'object' && source !== null ? Reflect.get(source, 'type') : '';
  return typeof type === 'string' ? type : '';
}

/** Describes why Prometheus would refuse the query. Undefined if it would not. */
export function promqlRefusal(
  { expr, grafana, where }: RuleQuery,
  options: Omit<PromqlOptions, 'isRule'> = {},
): string | undefined {
  if (expr.trim() === '') return `${where}: has no expr`;
  const error = promqlError(expr, { ...options, isRule: grafana === undefined });
  if (error === undefined) return undefined;
  const dialect = dialectOf(expr);
  return `${where}: invalid PromQL: ${error}${dialect === undefined ? '' : `; it looks like ${dialect.name}`}`;
}

/** Parsing takes 6 milliseconds for 1,000 characters, and gigabytes for a few million. */
const PARSED_LENGTH_MAX = 10_000;

/**
 * For a server, these are only warnings: a data source with the API of Prometheus may understand more than PromQL. Very
 * long queries are left to the data source.
 */
export const promqlWarnings = (queries: readonly RuleQuery[]): readonly string[] =>
  queries.flatMap((query) =>
    query.sourceType === 'prometheus' && query.expr.length <= PARSED_LENGTH_MAX
      ? (promqlRefusal(query) ?? [])
      : [],
  );

/** Even the shortest query or rule takes as long to check as this many characters. */
const CHECK_LENGTH_MIN = 400;

/** Divides queries or rules into slices that take as long to check as `count` short ones. */
export function* checkSlices<T extends RuleQuery | RuleWithQueries>(
  items: readonly T[],
  count: number,
): Generator<readonly T[], undefined> {
  let [slice, length]: [T[], number] = [[], 0];
  for (const item of items) {
    slice.push(item);
    length += Math.max(CHECK_LENGTH_MIN, checkedLength(item));
    if (length < count * CHECK_LENGTH_MIN) continue;
    yield slice;
    [slice, length] = [[], 0];
  }
  if (slice.length > 0) yield slice;
}

function checkedLength(item: RuleQuery | RuleWithQueries): number {
  if ('expr' in item) return item.expr.length;
  const rule = item.grafana;
  return rule?.kind === 'grafana-alerting' ? rule.labels.json.length + rule.annotations.json.length : 0;
}

/** Describes each range query that makes the condition a time series. Such a rule fails as soon as there is data. */
export function unreducedQueries({ grafana: rule, queries }: RuleWithQueries): readonly string[] {
  const ranges = queries.filter(isRangeQuery);
  if (rule?.kind !== 'grafana-alerting' || ranges.length === 0) return [];
  const unreduced = new Set<GrafanaQuery | undefined>(new Pipeline(rule.data, rule.condition).unreduced);
  const effect = rule.execErrState === 'OK' ? 'fails, and never fires because execErrState is OK' : 'fails';
  return ranges
    .filter(({ grafana }) => unreduced.has(grafana))
    .map(({ sourceType, where }) => {
      const fields = sourceType === 'loki' ? 'queryType: instant' : 'instant: true and range: false';
      return `${where}: is a range query that reaches the condition ${rule.condition} without being reduced, so the rule ${effect}; add a reduce expression, or set ${fields} in the model`;
    });
}

/** For other types of data sources, only the answer shows whether it has time series. */
function isRangeQuery({ expr, grafana, sourceType }: RuleQuery): boolean {
  if (grafana === undefined || expr === '') return false;
  if (sourceType === 'loki') return !isInstantInLoki(grafana);
  if (sourceType !== '' && !sourceType.includes('prometheus')) return false;
  // Only Loki reads `queryType`. Its queries have a selector without the name of a metric, or are constants.
  const mayBeLoki = sourceType === '' && /(?<![\w:])\{|^\s*vector\b/.test(expr);
  return mayBeLoki ? !isInstantInLoki(grafana) : kindsOf(grafana).isRange;
}

/** Rules of Prometheus with such templates are not loaded at all. */
export function invalidTemplates({ grafana: rule, where }: RuleWithQueries): readonly string[] {
  if (rule?.kind !== 'grafana-alerting') return [];
  return Object.entries({ label: rule.labels, annotation: rule.annotations }).flatMap(([kind, templates]) =>
    templateFaults(templates, rule.name).map(
      (fault) => `${where}: ${kind} ${fault}; people get the text of the template instead`,
    ),
  );
}

/** Grafana loads rules with these faults, so they are only warnings. */
export const ruleWarnings = (rules: readonly RuleWithQueries[]): readonly string[] =>
  rules.flatMap((rule) => [...unreducedQueries(rule), ...invalidTemplates(rule)]);
