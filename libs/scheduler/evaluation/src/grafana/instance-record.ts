/** Stores instances of Grafana rules as JSON, so that they survive a restart. */
import { LabelSet } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import type { CapturedValue, CapturedValues } from '../expressions/condition-result.ts';
import { labelsOf, readRecord } from '../record-fields.ts';
import type { JsonRecord } from '../record-fields.ts';
import type { GrafanaInstance, GrafanaState } from './state.ts';

const VERSION = 1;
const STATES: readonly GrafanaState[] = ['Normal', 'Pending', 'Alerting', 'Recovering', 'NoData', 'Error'];
const TIMES = ['startsAt', 'endsAt', 'firedAt', 'lastEvaluatedAt'] as const;
const TEXTS = ['reason', 'resultFingerprint', 'error', 'traceparent'] as const;

export function encodeGrafanaInstance(instance: GrafanaInstance): Uint8Array {
  const { annotations, labels, origin, sentLabels, values, ...plain } = instance;
  return encodeUtf8(
    JSON.stringify({
      version: VERSION,
      ...plain,
      labels: labels.pairs,
      annotations: annotations.pairs,
      origin: origin.pairs,
      sentLabels: sentLabels?.pairs,
      values: [...values].map(([refId, { labels: own, value }]) => [
        refId,
        own.pairs,
        value === null ? null : String(value),
      ]),
    }),
  );
}

/** Undefined if the bytes are not such a record. */
export function decodeGrafanaInstance(bytes: Uint8Array): GrafanaInstance | undefined {
  const record = readRecord(bytes, VERSION);
  if (record === undefined) return undefined;
  const state = STATES.find((each) => each === record['state']);
  const times = fieldsOf(record, TIMES, isTime);
  const texts = fieldsOf(record, TEXTS, isText);
  const labels = labelsOf(record['labels']);
  const values = valuesOf(record['values']);
  if (state === undefined || times === undefined || texts === undefined) return undefined;
  if (labels === undefined || values === undefined) return undefined;
  const { lastSentAt, resolvedAt } = record;
  return {
    ...times,
    ...texts,
    state,
    labels,
    values,
    annotations: labelsOf(record['annotations']) ?? LabelSet.empty,
    origin: labelsOf(record['origin']) ?? LabelSet.empty,
    sentLabels: labelsOf(record['sentLabels']),
    resolvedAt: isTime(resolvedAt) ? resolvedAt : undefined,
    lastSentAt: isTime(lastSentAt) ? lastSentAt : undefined,
  };
}

const isTime = (value: unknown): value is number => Number.isSafeInteger(value);
const isText = (value: unknown): value is string => typeof value === 'string';

function fieldsOf<K extends string, T>(
  record: JsonRecord,
  names: readonly K[],
  isRight: (value: unknown) => value is T,
): Readonly<Record<K, T>> | undefined {
  const found: Partial<Record<K, T>> = {};
  for (const name of names) {
    const value = record[name];
    if (!isRight(value)) return undefined;
    found[name] = value;
  }
  return found as Readonly<Record<K, T>>;
}

function valuesOf(list: unknown): CapturedValues | undefined {
  if (!Array.isArray(list)) return undefined;
  const values = new Map<string, CapturedValue>();
  for (const item of list as readonly unknown[]) {
    const [refId, pairs, value] = Array.isArray(item) ? (item as readonly unknown[]) : [];
    const labels = labelsOf(pairs);
    if (!isText(refId) || labels === undefined || !(value === null || isText(value))) return undefined;
    values.set(refId, { labels, value: value === null ? null : Number(value) });
  }
  return values;
}
