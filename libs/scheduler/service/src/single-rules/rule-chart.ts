/** Queries the past of the series that a rule compares with its threshold. */
import type { RuleChart } from '@tocsin/api';
import { AppError, type WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import {
  EXPRESSION_SOURCE,
  splitThreshold,
  type GrafanaQuery,
  type GrafanaRule,
  type Point,
  type Rule,
  type Series,
} from '@tocsin/scheduler-evaluation';
import type { RuleApiDeps } from '../rule-api/route.ts';
import { groupKeyOf, type LoadedGroup, type LoadedSource } from '../rules/rule-set.ts';
import type { RangeResult, RecordedRange, Span } from '../sources/data-source.ts';
import { trialSourceOf } from '../sources/trial-source.ts';
import type { LoadedRule } from './find-rule.ts';
import { inputOf, sourceOf, thresholdsOf } from './rule-steps.ts';

const STEPS = 240;
const SERIES_MAX = 20;
/** A chart of recorded samples is narrowed to the time that they cover, but not below this. */
const RANGE_MIN_MS = 60_000;
/** The console waits 8 seconds for an answer. */
export const CHART_TIMEOUT_MS = 7_000;
const OPTIONS = { timeoutMs: CHART_TIMEOUT_MS, traceparent: '' };

type Line = Pick<Series, 'labels' | 'points'>;

interface Plot {
  readonly lines: readonly Line[] | undefined;
  readonly thresholds: readonly number[];
  readonly recorded?: RuleChart['recorded'];
  /** It replaces the span that was asked for. */
  readonly span?: Span;
}

/** The chart of one alert ends at `to`, and has only the series with these labels. */
export interface ChartFocus {
  readonly labels: LabelSet;
  readonly to: WallMs;
}

/** Uses the connections and limits of rule tests, so that charts cannot delay evaluations. Rejects with AppError. */
export async function ruleChart(
  { loaded, rule }: LoadedRule,
  rangeMs: number,
  deps: RuleApiDeps,
  focus?: ChartFocus,
): Promise<RuleChart> {
  const asked = spanOf(rangeMs, focus?.to ?? deps.clock.wall());
  const plotting =
    'data' in rule ? grafanaPlot(rule, loaded, asked, deps) : prometheusPlot(rule, loaded, asked, deps);
  const plot = await plotting.catch((error: unknown) => {
    if (error instanceof AppError && error.code === 'conflict') throw error;
    // After a 503, the gateway would let each of the other schedulers run the same costly query.
    if (error instanceof AppError && error.code === 'deadline')
      throw AppError.invalid('the query takes too long; choose a shorter period');
    // The error of a query may quote series.
    throw deps.isVisible?.(rule.labels) === false ? AppError.invalid('the query fails') : error;
  });
  const lines = plot.lines?.filter(({ labels }) => deps.isVisible?.(labels.merge(rule.labels)) !== false);
  // The labels of a rule replace those of its series.
  const wanted = focus?.labels.filter((name) => !rule.labels.has(name));
  return chartOf({ ...plot, lines }, plot.span ?? asked, wanted);
}

export function chartOf({ lines, recorded, thresholds }: Plot, span: Span, wanted?: LabelSet): RuleChart {
  // Relabeling may have removed labels from the alert, so only different values count.
  const differences = (lines ?? []).map(
    ({ labels }) => labels.pairs.filter(([name, value]) => (wanted?.get(name) ?? value) !== value).length,
  );
  const fewest = differences.reduce((left, right) => Math.min(left, right), differences[0] ?? 0);
  const shown = (lines ?? []).filter((_, index) => differences[index] === fewest);
  return {
    hasHistory: lines !== undefined,
    from: span.from / 1000,
    to: span.to / 1000,
    seriesCount: shown.length,
    thresholds: thresholds.filter(Number.isFinite),
    ...(fewest > 0 && { isOnlySimilar: true }),
    ...(recorded && { recorded }),
    ...tableOf(extremesOf(shown), span, recorded !== undefined),
  };
}

export function spanOf(rangeMs: number, to: WallMs): Span {
  const stepMs = Math.ceil(rangeMs / STEPS / 1000) * 1000;
  return { from: to - Math.floor(rangeMs / stepMs) * stepMs, to, stepMs };
}

function recordedPlot(
  { isIncomplete, range, since }: RecordedRange,
  loaded: LoadedGroup,
  { from, to }: Span,
  deps: RuleApiDeps,
): Omit<Plot, 'thresholds'> {
  // After this answer, the gateway asks the next scheduler.
  if (!deps.isEvaluating(groupKeyOf(loaded)))
    throw new AppError('conflict', 'this scheduler does not evaluate the rule, so it has no current samples');
  const span = spanOf(Math.min(to - from, Math.max(to - (since ?? to), RANGE_MIN_MS)), to);
  return {
    lines: linesOf(range(span, 2 * loaded.group.intervalMs)),
    recorded: { since: since === undefined ? null : since / 1000, isIncomplete },
    span,
  };
}

function isolated(source: LoadedSource | undefined, deps: RuleApiDeps): LoadedSource {
  if (source === undefined) throw AppError.invalid('the data source of the rule does not exist');
  return trialSourceOf(source, deps);
}

async function prometheusPlot(
  { expr }: Rule,
  loaded: LoadedGroup,
  span: Span,
  deps: RuleApiDeps,
): Promise<Plot> {
  const split = splitThreshold(expr);
  const thresholds = split === undefined ? [] : [split.threshold];
  const recorded = sourceOf(loaded)?.query.recorded?.(expr);
  if (recorded !== undefined) return { thresholds, ...recordedPlot(recorded, loaded, span, deps) };
  const request = loaded.kind === 'prometheus' ? loaded.group.request : undefined;
  const result = await isolated(sourceOf(loaded), deps).query.range?.(split?.query ?? expr, span, {
    request,
    ...OPTIONS,
  });
  return { lines: result && linesOf(result), thresholds };
}

export function linesOf(result: RangeResult): readonly Line[] {
  const lines = new Map<string, Pick<Line, 'labels'> & { readonly points: Point[] }>();
  for (const [at, samples] of [...result].sort(([left], [right]) => left - right)) {
    for (const { labels, value } of samples) {
      const line = lines.get(labels.fingerprint) ?? { labels, points: [] };
      lines.set(labels.fingerprint, line);
      line.points.push({ at, value });
    }
  }
  return [...lines.values()];
}

async function grafanaPlot(
  rule: GrafanaRule,
  loaded: LoadedGroup,
  span: Span,
  deps: RuleApiDeps,
): Promise<Plot> {
  const { from, stepMs, to } = span;
  const { query, thresholds: compared } = comparedQuery(rule);
  if (query === undefined) return { lines: undefined, thresholds: compared };
  const { expr } = query.model;
  const split = compared.length === 0 && typeof expr === 'string' ? splitThreshold(expr) : undefined;
  const thresholds = split === undefined ? compared : [split.threshold];
  const recorded = sourceOf(loaded, query)?.query.recorded?.(typeof expr === 'string' ? expr : '');
  if (recorded !== undefined) return { thresholds, ...recordedPlot(recorded, loaded, span, deps) };
  // Prometheus and Loki have different fields that ask for a range.
  const asRange = { expr: split?.query ?? expr, instant: false, range: true, queryType: 'range' };
  const model = {
    ...query.model,
    intervalMs: stepMs,
    maxDataPoints: STEPS,
    ...(expr !== undefined && asRange),
  };
  const asked = {
    ...query,
    model,
    queryType: expr === undefined ? query.queryType : 'range',
    range: { fromMs: to - from, toMs: 0 },
  };
  const values = await isolated(sourceOf(loaded, query), deps).query.query(asked, to, OPTIONS);
  return {
    lines: values.some(({ kind }) => kind === 'number')
      ? undefined
      : values.filter((value) => value.kind === 'series'),
    thresholds,
  };
}

/** After a calculation, a threshold has another unit than the query. Then only the first query is shown. */
function comparedQuery(
  rule: GrafanaRule,
): Pick<Plot, 'thresholds'> & { readonly query: GrafanaQuery | undefined } {
  const step = (refId: string): GrafanaQuery | undefined => rule.data.find((each) => each.refId === refId);
  const isQuery = ({ dataSourceUid }: GrafanaQuery): boolean => dataSourceUid !== EXPRESSION_SOURCE;
  const condition = step('condition' in rule ? rule.condition : rule.from)?.model ?? {};
  let input = step(inputOf(condition));
  if (input !== undefined && /^(?:last|min|max|mean|median)$/.test(String(input.model['reducer'])))
    input = step(inputOf(input.model));
  return input !== undefined && isQuery(input)
    ? { query: input, thresholds: thresholdsOf(condition) }
    : { query: rule.data.find(isQuery), thresholds: [] };
}

function extremesOf(lines: readonly Line[]): readonly Line[] {
  if (lines.length <= SERIES_MAX) return lines;
  const last = ({ points }: Line): number => points.at(-1)?.value || 0;
  return lines
    .toSorted((left, right) => last(right) - last(left))
    .toSpliced(SERIES_MAX / 2, lines.length - SERIES_MAX);
}

/**
 * Keeps one point for each step. Steps without any point are left out, unless they begin a gap. With `isDense`,
 * every step should have a point, so a single missing one is a gap.
 */
function tableOf(
  lines: readonly Line[],
  { from, stepMs }: Span,
  isDense: boolean,
): Pick<RuleChart, 'series' | 'times'> {
  const byStep = lines.map(
    ({ points }) => new Map(points.map(({ at, value }) => [Math.round((at - from) / stepMs), value])),
  );
  const filled = [...new Set(byStep.flatMap((values) => [...values.keys()]))]
    .filter((step) => step >= 0 && step <= STEPS)
    .sort((left, right) => left - right);
  const distances = filled.map((step, index) => (filled[index + 1] ?? Infinity) - step);
  const longestWithoutGap = isDense ? 1 : 2 * Math.min(...distances);
  const steps = filled.flatMap((step, index) =>
    (filled[index + 1] ?? step) - step > longestWithoutGap ? [step, step + 1] : [step],
  );
  return {
    times: steps.map((step) => (from + step * stepMs) / 1000),
    series: lines.map(({ labels }, index) => ({
      labels: Object.fromEntries(labels.pairs),
      values: steps.map((step) => byStep[index]?.get(step) ?? null),
    })),
  };
}
