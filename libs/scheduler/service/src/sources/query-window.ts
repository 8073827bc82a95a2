/**
 * Calculates the time range of a Grafana query and the step between its points, and replaces the variables in
 * its text.
 */
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { GrafanaQuery } from '@tocsin/scheduler-evaluation';
import { formatDuration, parseDuration } from '@tocsin/settings';
import type { Span } from './data-source.ts';

/** Grafana's defaults for queries that do not set them. */
const INTERVAL_MS = 1_000;
const DATA_POINTS_MAX = 43_200;
/** Prometheus rejects queries for more points. */
const POINTS_ASKED_MAX = 11_000;

const S = 1_000;
const M = 60 * S;
const H = 60 * M;
const D = 24 * H;
const DEFAULT_SCRAPE_MS = 15 * S;

/** Round steps, each with its limit. The first one whose limit is not exceeded is used. */
const ROUND_STEPS: readonly (readonly [limitMs: number, stepMs: number])[] = [
  [10, 1],
  [15, 10],
  [35, 20],
  [75, 50],
  [150, 100],
  [350, 200],
  [750, 500],
  [1.5 * S, S],
  [3.5 * S, 2 * S],
  [7.5 * S, 5 * S],
  [12.5 * S, 10 * S],
  [17.5 * S, 15 * S],
  [25 * S, 20 * S],
  [45 * S, 30 * S],
  [1.5 * M, M],
  [3.5 * M, 2 * M],
  [7.5 * M, 5 * M],
  [12.5 * M, 10 * M],
  [17.5 * M, 15 * M],
  [25 * M, 20 * M],
  [45 * M, 30 * M],
  [1.5 * H, H],
  [2.5 * H, 2 * H],
  [4.5 * H, 3 * H],
  [9 * H, 6 * H],
  [D, 12 * H],
  [7 * D, D],
  [21 * D, 7 * D],
  [42 * D, 30 * D],
];

const roundStep = (ms: number): number => ROUND_STEPS.find(([limit]) => ms <= limit)?.[1] ?? 365 * D;

/** `factor` multiplies the step. Throws AppError `invalid` if the `interval` of the query is invalid. */
export function queryWindow(query: GrafanaQuery, at: WallMs, factor = 1): Span {
  const from = at - query.range.fromMs;
  const to = at - query.range.toMs;
  const points = numberIn(query, 'maxDataPoints', DATA_POINTS_MAX);
  const wanted = roundStep((to - from) / points);
  const least = durationIn(query, 'interval') ?? numberIn(query, 'intervalMs', INTERVAL_MS);
  const safe = roundStep((to - from) / POINTS_ASKED_MAX);
  return { from, to, stepMs: Math.max(1, wanted, least, safe) * factor };
}

/** Returns a duration of the query, such as its minimum step `interval`. Variables in it are ignored. */
export function durationIn(query: GrafanaQuery, field: string): number | undefined {
  const text = textIn(query, field);
  if (text === '' || text.startsWith('$')) return undefined;
  if (/^\d+$/.test(text)) return Number(text) * S || undefined;
  try {
    return parseDuration(text.replace(/^>=?\s*/, '')) || undefined;
  } catch {
    throw error(query, field, `expected a duration, found ${JSON.stringify(text)}`);
  }
}

/** Returns `$__rate_interval`. The minimum step of a query takes the place of the scrape interval. */
export function rateIntervalMs(query: GrafanaQuery, scrapeMs: number): number {
  const leastMs = durationIn(query, 'interval') ?? scrapeMs;
  return Math.max(numberIn(query, 'intervalMs', INTERVAL_MS) + leastMs, 4 * leastMs);
}

/** Replaces `$__interval`, `$__range`, `$__rate_interval` and similar variables, with or without braces. */
export function withVariables(
  text: string,
  { from, stepMs, to }: Span,
  rateMs: number = Math.max(stepMs + DEFAULT_SCRAPE_MS, 4 * DEFAULT_SCRAPE_MS),
): string {
  const rangeMs = to - from;
  const values: Readonly<Record<string, string>> = {
    interval: formatDuration(stepMs),
    interval_ms: String(stepMs),
    range: `${Math.round(rangeMs / 1000)}s`,
    range_s: String(Math.round(rangeMs / 1000)),
    range_ms: String(rangeMs),
    rate_interval: formatDuration(rateMs),
    rate_interval_ms: String(rateMs),
  };
  return text.replace(
    /\$\{__([a-z_]+)\}|\$__([a-z_]+)/g,
    (all, braced?: string, bare?: string) => values[braced ?? bare ?? ''] ?? all,
  );
}
/** Returns '' if the field is missing or not a string. */
export function textIn(query: GrafanaQuery, field: string): string {
  const value = query.model[field];
  return typeof value === 'string' ? value : '';
}

/** Returns an empty list if the value is not a list. */
export const itemsIn = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? (value as readonly unknown[]) : [];

/** Throws AppError `invalid` if the field is missing. */
export function requiredText(query: GrafanaQuery, field: string, expected: string): string {
  const text = textIn(query, field);
  if (text.trim() === '') throw error(query, field, `expected ${expected}`);
  return text;
}

export function numberIn(query: GrafanaQuery, field: string, otherwise: number): number {
  const value = query.model[field];
  return typeof value === 'number' && value > 0 ? value : otherwise;
}

export const error = (query: GrafanaQuery, field: string, message: string): AppError =>
  AppError.invalid(`query ${query.refId}: ${field}: ${message}`);
