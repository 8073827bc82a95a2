/** Decides in which language a query is written, and parses it if that is PromQL. */
import { dialectOf, type GrafanaQuery } from '@tocsin/scheduler-evaluation';
import { promqlRefusal, type RuleQuery } from '@tocsin/scheduler-service';

/** By the value of `--language`. */
export const LANGUAGES: Readonly<Record<string, string>> = {
  promql: 'PromQL',
  metricsql: 'MetricsQL',
  logql: 'LogQL',
};

export interface QueryFinding {
  readonly kind: 'invalid' | 'warning' | 'not parsed';
  /** For a query that was not parsed, this only names its language or data source. */
  readonly text: string;
  /** The query is invalid as PromQL, but looks like another language. */
  readonly isOtherDialect?: boolean;
}

/** Undefined for valid PromQL. `chosen` is one of `LANGUAGES`. Without `features`, all of them are enabled. */
export function checkQuery(
  query: RuleQuery,
  chosen: string,
  features?: readonly string[],
): QueryFinding | undefined {
  const language = languageOf(query, chosen);
  const notParsed = { kind: 'not parsed', text: language } as const;
  // An empty query is wrong in each of these languages.
  const isEmpty = query.expr.trim() === '' && Object.values(LANGUAGES).includes(language);
  // MetricsQL extends PromQL, so most of its expressions can be parsed.
  if (!isEmpty && language !== 'PromQL' && language !== 'MetricsQL') return notParsed;
  const error = promqlRefusal(query, { features, hasHoltWinters: true });
  if (error !== undefined) {
    if (isEmpty) return { kind: 'invalid', text: error };
    if (language !== 'PromQL') return notParsed;
    const other = otherLanguageOf(query);
    if (other !== undefined) return { ...notParsed, text: other };
    return { kind: 'invalid', text: error, isOtherDialect: dialectOf(query.expr) !== undefined };
  }
  const hasHoltWinters = query.expr.includes('holt_winters') && promqlRefusal(query) !== undefined;
  if (language !== 'PromQL' || !hasHoltWinters) return undefined;
  return {
    kind: 'warning',
    text: `${query.where}: holt_winters works with Prometheus 2, but Prometheus 3 calls it double_exponential_smoothing`,
  };
}

function languageOf({ expr, grafana, sourceType }: RuleQuery, chosen: string): string {
  if (grafana === undefined) return chosen;
  if (sourceType === 'loki') return 'LogQL';
  if (sourceType.includes('prometheus')) return chosen === 'MetricsQL' ? chosen : 'PromQL';
  if (sourceType !== '') return `for a data source of the type ${sourceType}`;
  return expr === '' ? 'for a data source of an unknown type' : chosen;
}

/** One file of Grafana can have queries for several data sources, so a flag cannot describe all of them. */
function otherLanguageOf({ expr, grafana, sourceType }: RuleQuery): string | undefined {
  if (grafana === undefined || sourceType !== '') return undefined;
  return (
    dialectOf(expr)?.name ?? (looksLikeLoki(grafana) ? 'not valid PromQL, but possibly for Loki' : undefined)
  );
}

/** Grafana's editor for Loki writes these fields, and the one for Prometheus does not. */
const looksLikeLoki = ({ dataSourceUid, model, queryType }: GrafanaQuery): boolean =>
  /loki/i.test(dataSourceUid) ||
  [queryType, model['queryType']].some((type) => type === 'instant' || type === 'range') ||
  'maxLines' in model;
