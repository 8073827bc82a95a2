/** Lists the queries of both kinds of rules, so that they can be checked without running them. */
import { dialectOf, EXPRESSION_SOURCE, lineOfRule, promqlError } from '@tocsin/evaluation';
import type { GrafanaQuery, PromqlOptions } from '@tocsin/evaluation';
import { textIn, withVariables } from '../sources/query-window.ts';
import type { LoadedGroup } from './rule-set.ts';

export interface RuleQuery {
  /** Names the group and the rule, but not the file. */
  readonly where: string;
  /** '' if the query has no `expr`, as for SQL. Grafana's variables are replaced. */
  readonly expr: string;
  /** The type of the data source if it is loaded, else the type that the query names, else ''. */
  readonly sourceType: string;
  readonly isGrafana: boolean;
}

/** Any values will do, because the queries are not run. */
const SOME_WINDOW = { from: 0, to: 600_000, stepMs: 15_000 };

export function queriesOf(loaded: LoadedGroup): readonly RuleQuery[] {
  const group = `group ${JSON.stringify(loaded.group.name)}`;
  if (loaded.kind === 'prometheus')
    return loaded.group.rules.map((rule) => ({
      where: `${lineOfRule(rule) > 0 ? `line ${lineOfRule(rule)}: ` : ''}${group}: ${rule.name}`,
      expr: rule.expr,
      sourceType: loaded.source.config.type,
      isGrafana: false,
    }));
  return loaded.group.rules.flatMap(({ data, name }) =>
    data
      .filter(({ dataSourceUid }) => dataSourceUid !== EXPRESSION_SOURCE)
      .map((query) => ({
        where: `${group}: ${name}: query ${query.refId}`,
        expr: withVariables(textIn(query, 'expr'), SOME_WINDOW),
        sourceType: loaded.sources.get(query.dataSourceUid)?.config.type ?? namedType(query),
        isGrafana: true,
      })),
  );
}

function namedType({ model }: GrafanaQuery): string {
  const source = model['datasource'];
  const type: unknown = typeof source === 'object' && source !== null ? Reflect.get(source, 'type') : '';
  return typeof type === 'string' ? type : '';
}

/** Describes why Prometheus would refuse the query. Undefined if it would not. */
export function promqlProblem(
  { expr, isGrafana, where }: RuleQuery,
  features?: PromqlOptions['features'],
): string | undefined {
  const error = promqlError(expr, { features, isRule: !isGrafana });
  if (error === undefined) return undefined;
  const dialect = dialectOf(expr);
  return `${where}: invalid PromQL: ${error}${dialect === undefined ? '' : `; it looks like ${dialect.name}`}`;
}

/** For a server, these are only warnings: a data source with the API of Prometheus may understand more than PromQL. */
export const promqlWarnings = (queries: readonly RuleQuery[]): readonly string[] =>
  queries.flatMap((query) => (query.sourceType === 'prometheus' ? (promqlProblem(query) ?? []) : []));
