/**
 * The format in which replicas send alerts to each other. It is the same as in the store, except that the end
 * and the last update are relative to the time of sending. So different clocks do not make an alert end early
 * or late.
 */
import { AppError, type WallMs } from '@tocsin/kernel';
import { addMs, LabelSet, type Alert, type Instant, type LabelPair, type MatcherMode } from '@tocsin/model';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import { prepareAnnotations, prepareLabels } from '../alerts/alert-set.ts';
import type { ReplicatedAlert } from '../alerts/replicated-alert.ts';
import { AlertRow, withSharedFields } from '../alerts/alert-state.ts';

export interface AlertCopy extends ReplicatedAlert {
  /** Time between the last two times that it was sent; 0 if it was sent once. */
  readonly resendMs: number;
  /** Only set if the replica has postponed the timeout: for how much longer it expects repeats to be late. */
  readonly lateForMs?: number;
}

export interface KeptCopy extends AlertCopy {
  /** A number derived from the fingerprint, for checksums. */
  readonly mark: number;
  /** Another replica may know a later end, and was asked but has not answered yet. */
  readonly isEndGuessed: boolean;
}

export function encodeCopy(copy: AlertCopy, now: WallMs): Uint8Array {
  const { alert, changedAt, resendMs, lateForMs } = copy;
  const { bytes } = new AlertRow('', movedBy(alert, -now), resendMs, false, changedAt);
  if (lateForMs === undefined) return bytes;
  return encodeUtf8(JSON.stringify({ lateForMs, ...objectOf(bytes) }));
}

/** Throws AppError `invalid` if the bytes are not an alert. */
export function decodeCopy(bytes: Uint8Array, now: WallMs, mode: MatcherMode): AlertCopy {
  const given = objectOf(bytes);
  const { isTimeout, changedAt, resendMs, lateForMs } = given;
  if (typeof isTimeout !== 'boolean' || !isWhole(changedAt, 0) || !isWhole(resendMs, 0))
    throw AppError.invalid('a copy of an alert: isTimeout, changedAt or resendMs is missing or wrong');
  if (lateForMs !== undefined && !isWhole(lateForMs, 0)) throw wrong('lateForMs', 'a whole number from 0');
  const labels = prepareLabels(LabelSet.of(pairsOf(given, 'labels')), mode);
  if (labels.size === 0) throw AppError.invalid('a copy of an alert: it has no labels');
  const alert = {
    labels,
    annotations: prepareAnnotations(LabelSet.of(pairsOf(given, 'annotations')), mode),
    startsAt: instantOf(given, 'startsAt'),
    endsAt: instantOf(given, 'endsAt'),
    isTimeout,
    updatedAt: instantOf(given, 'updatedAt'),
    generatorUrl: textOf(given, 'generatorUrl'),
    traceparent: textOf(given, 'traceparent'),
  };
  return {
    alert: withSharedFields(labels, alert.annotations, movedBy(alert, now)),
    changedAt,
    resendMs,
    ...(lateForMs !== undefined && { lateForMs }),
  };
}

const movedBy = (alert: Alert, ms: number): Alert => ({
  ...alert,
  endsAt: addMs(alert.endsAt, ms),
  updatedAt: addMs(alert.updatedAt, ms),
});

// ---- reading what anybody may have written ------------------------------------------------------------

type Fields = Readonly<Record<string, unknown>>;

/** The range of dates in JavaScript. */
const SECONDS_MAX = 8_000_000_000_000;
const DAY_MINUTES = 1_440;

function objectOf(bytes: Uint8Array): Fields {
  try {
    const given = JSON.parse(decodeUtf8(bytes)) as unknown;
    if (isObject(given)) return given;
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
  }
  throw AppError.invalid('a copy of an alert: expected a JSON object');
}

function pairsOf(given: Fields, field: string): readonly LabelPair[] {
  const value = given[field];
  const pairs = isObject(value) ? Object.entries(value) : [undefined];
  if (pairs.every((pair): pair is [string, string] => typeof pair?.[1] === 'string')) return pairs;
  throw wrong(field, 'an object of texts');
}

function textOf(given: Fields, field: string): string {
  const value = given[field];
  if (typeof value === 'string') return value;
  throw wrong(field, 'a text');
}

function instantOf(given: Fields, field: string): Instant {
  const { seconds, nanos, offsetMinutes } = isObject(given[field]) ? given[field] : {};
  if (
    isWhole(seconds, -SECONDS_MAX, SECONDS_MAX) &&
    isWhole(nanos, 0, 999_999_999) &&
    isWhole(offsetMinutes, -DAY_MINUTES, DAY_MINUTES)
  )
    return { seconds, nanos, offsetMinutes };
  throw wrong(field, 'an instant');
}

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isWhole = (value: unknown, least: number, most = Number.MAX_SAFE_INTEGER): value is number =>
  Number.isSafeInteger(value) && Number(value) >= least && Number(value) <= most;
const wrong = (field: string, expected: string): AppError =>
  AppError.invalid(`a copy of an alert: ${field} must be ${expected}`);
