/**
 * Turns the results of a pipeline into one state for each label set: Normal, Alerting, NoData or Error, with the
 * values that led to it (tests/conformance/spec/rules.md 3.9).
 */
import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { compareUtf8 } from '@tocsin/wire';
import type { GrafanaQuery } from '../grafana/rule.ts';
import { LabelIndex } from './label-index.ts';
import { failureOf } from './pipeline.ts';
import type { PipelineResults, QueryFailure } from './pipeline.ts';
import type { Value } from './value.ts';

export type ResultState = 'Normal' | 'Alerting' | 'NoData' | 'Error';

export interface CapturedValue {
  readonly labels: LabelSet;
  readonly value: number | null;
}
/** By refId. Series of classic conditions have a number after the refId, such as `B0`. */
export type CapturedValues = ReadonlyMap<string, CapturedValue>;

export interface ConditionResult {
  /** Labels of the result, without those of the rule. */
  readonly labels: LabelSet;
  readonly state: ResultState;
  readonly values: CapturedValues;
  /** Set only in state Error. */
  readonly failure: QueryFailure | undefined;
}

/** The properties of a pipeline that are needed here. */
interface Conditioned {
  readonly condition: string;
  readonly sources: readonly Pick<GrafanaQuery, 'refId' | 'dataSourceUid'>[];
}

const NO_VALUES: CapturedValues = new Map();

const errorResult = (failure: QueryFailure): ConditionResult => ({
  labels: LabelSet.empty,
  state: 'Error',
  values: NO_VALUES,
  failure,
});

/** More than `resultsMax` results are an error. 0 means no limit. */
export function conditionResults(
  { condition, sources }: Conditioned,
  results: PipelineResults,
  resultsMax = 0,
): readonly ConditionResult[] {
  const decisive = results.get(condition);
  if (decisive !== undefined && 'error' in decisive) return [errorResult(decisive)];
  const withoutData = sourcesWithoutData(sources, results);
  if (withoutData.length > 0) return withoutData;
  const values = decisive?.values ?? [];
  if (values.length === 0) return [noData(LabelSet.empty)];
  if (resultsMax > 0 && values.length > resultsMax) {
    const message = `query evaluation returned too many results: ${values.length} (limit: ${resultsMax})`;
    return [errorResult(failureOf(condition, '', new AppError('limit', message)))];
  }
  const capture = captureOf(condition, results);
  const seen = new Set<string>();
  const found: ConditionResult[] = [];
  for (const value of values) {
    const result = resultOf(value, condition, capture);
    const { fingerprint } = result.labels;
    if (seen.has(fingerprint)) {
      const labels = labelText(result.labels);
      const error = AppError.invalid(`expected one value for each label set, found several for {${labels}}`);
      return [errorResult(failureOf(condition, '', error))];
    }
    seen.add(fingerprint);
    found.push(result);
  }
  return found;
}

const noData = (labels: LabelSet): ConditionResult => ({
  labels,
  state: 'NoData',
  values: NO_VALUES,
  failure: undefined,
});

/** Returns one NoData result for each data source that had no data for one of its queries. */
function sourcesWithoutData(
  sources: Conditioned['sources'],
  results: PipelineResults,
): readonly ConditionResult[] {
  const refIds = new Map<string, string[]>();
  for (const { dataSourceUid, refId } of sources) {
    const result = results.get(refId);
    const isSilent = result !== undefined && 'values' in result && result.values.every(isNoData);
    if (isSilent) refIds.set(dataSourceUid, [...(refIds.get(dataSourceUid) ?? []), refId]);
  }
  return [...refIds].map(([uid, silent]) =>
    noData(LabelSet.fromObject({ datasource_uid: uid, ref_id: silent.sort(compareUtf8).join(',') })),
  );
}

const isNoData = ({ kind }: Value): boolean => kind === 'no-data';

function resultOf(
  value: Value,
  condition: string,
  capture: (labels: LabelSet) => CapturedValues,
): ConditionResult {
  if (value.kind === 'no-data') return noData(LabelSet.empty);
  if (value.kind === 'series') {
    const error = AppError.invalid(
      'the condition is a time series; reduce it to one number for each label set',
    );
    return errorResult(failureOf(condition, '', error));
  }
  const labels = value.kind === 'number' ? value.labels : LabelSet.empty;
  const state = value.value === null ? 'NoData' : value.value === 0 ? 'Normal' : 'Alerting';
  return { labels, state, values: capture(labels), failure: undefined };
}

function captureOf(condition: string, results: PipelineResults): (labels: LabelSet) => CapturedValues {
  const decisive = results.get(condition);
  const matches = decisive !== undefined && 'matches' in decisive ? decisive.matches : [];
  if (matches.length > 0) {
    const values = new Map(matches.map((match, index) => [`${condition}${index}`, match]));
    return () => values;
  }
  const finders = [...results.keys()].sort(compareUtf8).flatMap((refId) => {
    const result = results.get(refId);
    const values = result !== undefined && 'values' in result ? result.values.flatMap(capturedValue) : [];
    return values.length > 0 ? [[refId, finderOf(values)] as const] : [];
  });
  return (labels) => {
    const values = new Map<string, CapturedValue>();
    for (const [refId, find] of finders) {
      const value = find(labels);
      if (value !== undefined) values.set(refId, value);
    }
    return values;
  };
}

function finderOf(values: readonly CapturedValue[]): (labels: LabelSet) => CapturedValue | undefined {
  // Most expressions pass on the same label objects.
  const bySameLabels = new Map(values.map((value) => [value.labels, value]));
  const index = new LabelIndex(values, ({ labels }) => labels);
  return (labels) => bySameLabels.get(labels) ?? index.first(labels);
}

function capturedValue(value: Value): readonly CapturedValue[] {
  if (value.kind === 'number') return [value];
  return value.kind === 'scalar' ? [{ labels: LabelSet.empty, value: value.value }] : [];
}

/** Formats labels as Grafana does in texts: `a=b, c=d`. */
export const labelText = (labels: LabelSet): string =>
  labels.pairs.map(([name, value]) => `${name}=${value}`).join(', ');
