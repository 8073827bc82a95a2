/**
 * Draws the value behind an alert. An alert of our own rules gets the chart of its rule. For an alert of Prometheus,
 * the expression is only known from its `generatorURL`, which anybody who may post alerts can write. So the address
 * in it only chooses among the configured data sources, the caller needs the right to run queries there, and the query
 * has tighter limits and other connections than those of rules and rule tests.
 *
 * A missing chart is an ordinary answer with a reason. After an error status, the gateway would let each of
 * the other schedulers run the same query.
 */
import type { AlertChart, getAlertChart, Input, RuleChart } from '@tocsin/api';
import { adminApiRefusal, AppError, grantsWith, unexpected, type HttpRequest } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { exceededLimit, splitThreshold } from '@tocsin/scheduler-evaluation';
import { requireOwnSources } from '../access/testable-sources.ts';
import type { RuleApiDeps } from '../rule-api/route.ts';
import type { LoadedSource } from '../rules/rule-set.ts';
import { ruleApiPolicy } from '../settings.ts';
import type { DataSource } from '../sources/data-source.ts';
import { openDataSource } from '../sources/source-file.ts';
import { findRule, idOf, type FoundRule } from './find-rule.ts';
import { CHART_TIMEOUT_MS, chartOf, linesOf, ruleChart, spanOf, type ChartFocus } from './rule-chart.ts';
import { sourceOf, stepsOf } from './rule-steps.ts';

const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
const SERIES_MAX = 500;
const RUNNING_MAX = 2;
const WAITING_MAX = 6;
const NARROWING_LABELS_MAX = 30;

/** Rejects with AppError `invalid` for wrong parameters, and `conflict` if another scheduler has the samples. */
export async function alertChart(
  { label, minutes, source: link = '', to = '' }: Input<typeof getAlertChart>,
  request: HttpRequest,
  deps: RuleApiDeps,
): Promise<AlertChart> {
  const [labels, rangeMs] = [labelsOf(label), minutes * 60_000];
  const focus = { labels: labels.filter((name) => name !== 'alertname'), to: endOf(to, deps) };
  const found = ruleOf(labels, link, deps);
  if (found !== undefined) {
    const steps = stepsOf(found);
    return {
      ruleId: idOf(found.shown),
      expression: steps.map(({ text, thresholds }) => `${text.trim()} ${thresholds.join(' to ')}`).join('\n'),
      dataSource: [...new Set(steps.map(({ source }) => source))].filter(Boolean).join(', '),
      ...(await ruleChart(found, rangeMs, deps, focus).then((chart) => ({ chart }), reasonOf)),
    };
  }
  const expression = expressionOf(link);
  if (expression === undefined)
    return { reason: 'No current rule matches this alert, and no source link with an expression is known.' };
  const { isGuessed, source } = sourceFor(link, deps);
  if (source === undefined)
    return {
      reason:
        'No data source of type prometheus has the address of the source link, and none is the default. Add one to the scheduler, or set its external_url.',
    };
  const about = { dataSource: source.config.name, isGuessed };
  const exceeded = exceededLimit(expression, rangeMs);
  if (exceeded !== undefined)
    return { ...about, reason: `The expression in the source link was not run: ${exceeded}.` };
  const charting = async (): Promise<AlertChart> => {
    requireQueryRight(source, request, deps);
    return { chart: await expressionChart(expression, limited(source, deps), rangeMs, focus, deps) };
  };
  return { expression, ...about, ...(await charting().catch(reasonOf)) };
}

function labelsOf(written: readonly string[]): LabelSet {
  const pairs = written.map((text) => {
    const equals = text.indexOf('=');
    if (equals < 1) throw unexpected('label', 'NAME=VALUE', text);
    return [text.slice(0, equals), text.slice(equals + 1)] as const;
  });
  return LabelSet.of(new Map(pairs));
}

function endOf(text: string, { clock }: RuleApiDeps): number {
  const to = text === '' ? Infinity : Date.parse(text);
  if (!(to > 0)) throw unexpected('to', 'a time in RFC 3339', text);
  return Math.min(to, clock.wall());
}

function reasonOf(error: unknown): AlertChart {
  if (!(error instanceof AppError) || error.code === 'conflict') throw error;
  if (error.code === 'permission')
    return { reason: `You may not run the expression of this alert: ${error.message}.` };
  const advice = error.code === 'deadline' || error.code === 'limit' ? ' Try a shorter period.' : '';
  return { reason: `The query failed: ${error.message}.${advice}` };
}

/** Rules often share their name and differ in their labels. An alert that ended long ago no longer has its link. */
function ruleOf(labels: LabelSet, link: string, deps: RuleApiDeps): FoundRule | undefined {
  const uid = labels.get('__alert_rule_uid__');
  if (uid !== undefined) return findRule(uid, deps);
  return deps.groups
    .flatMap(({ runners }) => runners)
    .filter(
      ({ rule }) =>
        rule.kind === 'alerting' &&
        rule.name === labels.get('alertname') &&
        rule.labels.pairs.every(
          ([name, value]) => value.includes('{{') || value === (labels.get(name) ?? ''),
        ),
    )
    .flatMap((shown) => findRule(idOf(shown), deps) ?? [])
    .find(
      ({ loaded, rule }) =>
        link === '' || ('expr' in rule && sourceOf(loaded)?.query.link(rule.expr) === link),
    );
}

/** Prometheus, Thanos and Mimir write links like `…/graph?g0.expr=up+%3D%3D+0&g0.tab=1`. */
function expressionOf(link: string): string | undefined {
  const [, escaped] = /[?&]g0\.expr=([^&#]+)/.exec(link) ?? [];
  try {
    // Prometheus also ends a comment at a carriage return, so what follows one must not escape the limits.
    return escaped && decodeURIComponent(escaped.replaceAll('+', ' ')).replaceAll('\r', '\n');
  } catch {
    return undefined;
  }
}

/** Prometheus writes its own host name into links, which often differs from the address under which it is queried. */
function sourceFor(
  link: string,
  { ruleSet }: RuleApiDeps,
): { readonly source: LoadedSource | undefined; readonly isGuessed: boolean } {
  const sources = [...ruleSet().sources.values()].filter(({ config }) => config.type === 'prometheus');
  const pageOf = (address: string): string => address.split('?', 1).join('').toLowerCase();
  const named = sources.filter(({ query }) => pageOf(query.link('')) === pageOf(link));
  const candidates = named.length > 0 ? named : sources;
  const byDefault = candidates.find(({ config }) => config.isDefault);
  return {
    source: candidates.length === 1 ? candidates[0] : (byDefault ?? named[0]),
    isGuessed: named.length !== 1,
  };
}

/** These are the conditions for `/prometheus/api/v1/query`. Throws AppError `permission`. */
function requireQueryRight(source: LoadedSource, request: HttpRequest, { settings }: RuleApiDeps): void {
  const grants = request.identity?.grants;
  const refusal =
    grants !== undefined && grantsWith(grants, 'edit', settings.tenant).length === 0
      ? 'it comes from the sender of the alert, and running queries needs the role editor'
      : adminApiRefusal(request, ruleApiPolicy(settings));
  if (refusal !== undefined) throw new AppError('permission', refusal);
  requireOwnSources([source], request, settings.tenant);
}

interface LimitedSource {
  readonly query: DataSource;
  /** The number of charts that run or wait. */
  open: number;
}

/** The key is the data source of the rules. If a reload changes that, a new one is opened here, too. */
const opened = new WeakMap<DataSource, LimitedSource>();

function limited({ config, query }: LoadedSource, deps: RuleApiDeps): LimitedSource {
  const answerBytesMax = Math.min(Number(config.own['answerBytesMax']), ANSWER_BYTES_MAX);
  const source = opened.get(query) ?? {
    open: 0,
    query: openDataSource(
      {
        ...config,
        concurrentMax: Math.min(config.concurrentMax, RUNNING_MAX),
        samplesMax: Math.min(config.samplesMax, SERIES_MAX),
        own: { ...config.own, answerBytesMax },
      },
      deps,
    ),
  };
  opened.set(query, source);
  return source;
}

async function expressionChart(
  expression: string,
  source: LimitedSource,
  rangeMs: number,
  { labels, to }: ChartFocus,
  { clock }: RuleApiDeps,
): Promise<RuleChart> {
  if (source.open >= RUNNING_MAX + WAITING_MAX)
    throw new AppError('unavailable', `${source.open} other charts are waiting for this data source`);
  const { query = expression, threshold } = splitThreshold(expression) ?? {};
  const [span, deadline] = [spanOf(rangeMs, to), clock.mono() + CHART_TIMEOUT_MS];
  const ask = async (expr: string): Promise<ReturnType<typeof linesOf>> => {
    const options = { timeoutMs: Math.max(1, deadline - clock.mono()), traceparent: '' };
    return linesOf((await source.query.range?.(expr, span, options)) ?? new Map());
  };
  source.open++;
  try {
    const own = await ask(narrowed(query, labels));
    // The rule may have replaced a label of the series.
    const lines = own.length > 0 ? own : await ask(query);
    return chartOf({ lines, thresholds: threshold === undefined ? [] : [threshold] }, span, labels);
  } finally {
    source.open--;
  }
}

/**
 * Without its threshold, a query returns a series for every host, which would exceed the limits in a large installation.
 * This keeps the series that have each label of the alert, or lack it, as they lack those that the rule has added.
 */
function narrowed(query: string, labels: LabelSet): string {
  const conditions = labels.pairs
    .filter(([name]) => /^[a-z]\w*$/i.test(name))
    .slice(0, NARROWING_LABELS_MAX)
    .map(([name, value]) => {
      const replacement = JSON.stringify(value.split('$').join('$$'));
      return ` and on (${name}) (label_replace(vector(1), "${name}", ${replacement}, "", "") or vector(1))`;
    });
  // The line break ends a comment in the query.
  return `(${query}\n)${conditions.join('')}`;
}
