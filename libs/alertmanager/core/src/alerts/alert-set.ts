/**
 * @module alertmanager-core/alerts/alert-set
 *
 * Turns a posted alert into a complete one, and merges it with the stored alert that has the same labels
 * (tests/conformance/spec/alertmanager.md 3.1 and 3.3). The alert store only keeps the results.
 */
import { AppError, type WallMs } from '@tocsin/kernel';
import {
  addMs,
  compareInstants,
  goQuote,
  inLocalZone,
  instantOf,
  isResolvedAt,
  isValidLabelName,
  isZeroInstant,
  LabelSet,
  type Alert,
  type Instant,
  type LabelPair,
  type MatcherMode,
} from '@tocsin/model';
import { isWellFormed } from '@tocsin/wire';

/** An alert as it was posted. A missing time and the zero time of Go have the same meaning. */
export interface RawAlert {
  readonly labels: Iterable<LabelPair> | LabelSet;
  readonly annotations: Iterable<LabelPair> | LabelSet;
  /**
   * True: labels and annotations come from `prepareLabels` and `prepareAnnotations` in the same mode and are
   * not checked again.
   */
  readonly isPrepared?: boolean;
  readonly startsAt?: Instant | undefined;
  readonly endsAt?: Instant | undefined;
  readonly generatorUrl: string;
  /** Empty when there is none. */
  readonly traceparent: string;
}

export interface IntakeOptions {
  /** The same instant for the whole batch. */
  readonly now: WallMs;
  /** `resolve_timeout`: how long an alert without an end stays firing. With 0 it is resolved at once. */
  readonly resolveTimeoutMs: number;
  readonly mode: MatcherMode;
}

/**
 * Fills in missing times, drops labels with an empty value and checks the rest. Throws AppError `invalid` with
 * the text of Alertmanager.
 */
export function intakeAlert(raw: RawAlert, { now, resolveTimeoutMs, mode }: IntakeOptions): Alert {
  const updatedAt = inLocalZone(instantOf(now));
  const givenEnd = given(raw.endsAt);
  const startsAt = given(raw.startsAt) ?? givenEnd ?? updatedAt;
  const endsAt = givenEnd ?? addMs(updatedAt, resolveTimeoutMs);
  const labels = raw.labels instanceof LabelSet ? raw.labels : withoutEmpty(raw.labels);
  const annotations = raw.annotations instanceof LabelSet ? raw.annotations : LabelSet.of(raw.annotations);
  if (compareInstants(endsAt, startsAt) < 0) throw AppError.invalid('start time must be before end time');
  if (labels.size === 0) throw AppError.invalid('at least one label pair required');
  if (raw.isPrepared !== true) {
    checkPairs('label set', labels, mode);
    checkPairs('annotations', annotations, mode);
  }
  return {
    labels,
    annotations,
    startsAt,
    endsAt,
    isTimeout: givenEnd === undefined,
    updatedAt,
    generatorUrl: raw.generatorUrl,
    traceparent: raw.traceparent,
  };
}

const given = (instant: Instant | undefined): Instant | undefined =>
  instant === undefined || isZeroInstant(instant) ? undefined : instant;

/**
 * Prepares the labels of an alert that is sent again and again, so that empty values are dropped and names are
 * checked only once. Throws AppError `invalid` as `intakeAlert` does.
 */
export function prepareLabels(set: LabelSet, mode: MatcherMode): LabelSet {
  const labels = set.values.includes('') ? withoutEmpty(set.pairs) : set;
  checkPairs('label set', labels, mode);
  return labels;
}

export function prepareAnnotations(annotations: LabelSet, mode: MatcherMode): LabelSet {
  checkPairs('annotations', annotations, mode);
  return annotations;
}

const withoutEmpty = (pairs: Iterable<LabelPair>): LabelSet =>
  LabelSet.of([...pairs].filter(([, value]) => value !== ''));

/** Labels are hashed, matched and copied at every step, and cannot be shortened later, because they are the identity. */
const PAIRS_MAX = 1000;
const LABELS_LENGTH_MAX = 1024 * 1024;

const tooManyPairs = (what: 'label set' | 'annotations', count: number): AppError =>
  AppError.invalid(`invalid ${what}: expected at most ${PAIRS_MAX} names, found ${count}`);

/**
 * Returns the error for an alert that is far too large, without reading its labels: sorting and hashing them would
 * take seconds. The margin is for labels that are empty, or that relabelling drops.
 */
export function earlyRefusalOf({ labels, annotations }: RawAlert): AppError | undefined {
  if (Array.isArray(labels) && labels.length > 10 * PAIRS_MAX)
    return tooManyPairs('label set', labels.length);
  if (Array.isArray(annotations) && annotations.length > 10 * PAIRS_MAX)
    return tooManyPairs('annotations', annotations.length);
  return undefined;
}

function checkPairs(what: 'label set' | 'annotations', set: LabelSet, mode: MatcherMode): void {
  const { names, values } = set;
  if (names.length > PAIRS_MAX) throw tooManyPairs(what, names.length);
  let length = 0;
  for (let index = 0; index < names.length; index++) {
    const name = names[index] ?? '';
    const value = values[index] ?? '';
    if (!isValidLabelName(name, mode))
      throw AppError.invalid(`invalid ${what}: invalid name ${goQuote(name)}`, { label: name });
    if (!isWellFormed(value))
      throw AppError.invalid(`invalid ${what}: invalid value ${goQuote(value)}`, { label: name });
    length += name.length + value.length;
  }
  if (what === 'label set' && length > LABELS_LENGTH_MAX)
    throw AppError.invalid(
      `invalid ${what}: expected at most ${LABELS_LENGTH_MAX} characters, found ${length}`,
    );
}

/**
 * Returns what to store when an alert arrives that has the labels of a stored one.
 *
 * If their time ranges overlap, both are the same occurrence and are merged: the earliest start stays,
 * `mergedEnd` decides the end, and everything else comes from the younger alert. Otherwise the new alert
 * replaces the stored one. In both cases, the trace context only changes when the alert starts or ends.
 *
 * Parts that are equal are kept as the stored objects, which are shared and have their hashes computed.
 */
export function mergeAlert(stored: Alert, incoming: Alert, now: WallMs): Alert {
  const isOne = overlaps(stored, incoming);
  const isIncomingYounger = !isOne || compareInstants(incoming.updatedAt, stored.updatedAt) >= 0;
  const younger = isIncomingYounger ? incoming : stored;
  const older = isIncomingYounger ? stored : incoming;
  const startsAt = isOne && isAfter(younger.startsAt, older.startsAt) ? older.startsAt : younger.startsAt;
  const endsAt = isOne ? mergedEnd(younger, older, now) : incoming.endsAt;
  return {
    labels: stored.labels,
    annotations: stored.annotations.equals(younger.annotations) ? stored.annotations : younger.annotations,
    startsAt: isSameInstant(startsAt, stored.startsAt) ? stored.startsAt : startsAt,
    endsAt,
    isTimeout: younger.isTimeout,
    updatedAt: younger.updatedAt,
    generatorUrl: younger.generatorUrl,
    traceparent:
      stored.traceparent === '' || startsOrEnds(stored, endsAt, now)
        ? younger.traceparent
        : stored.traceparent,
  };
}

/** An end that has become earlier counts even if it is not reached yet, because the sender's clock may be ahead. */
const startsOrEnds = (stored: Alert, endsAt: Instant, now: WallMs): boolean =>
  isResolvedAt(stored, now) !== isResolvedAt({ endsAt }, now) ||
  (isAfter(stored.endsAt, endsAt) && isResolvedAt({ endsAt }, now + CLOCK_TOLERANCE_MS));

const isAfter = (left: Instant, right: Instant): boolean => compareInstants(left, right) > 0;
const isSameInstant = (left: Instant, right: Instant): boolean =>
  compareInstants(left, right) === 0 && left.offsetMinutes === right.offsetMinutes;

const overlaps = (stored: Alert, incoming: Alert): boolean =>
  (isAfter(incoming.endsAt, stored.startsAt) && isAfter(stored.endsAt, incoming.endsAt)) ||
  (isAfter(incoming.startsAt, stored.startsAt) && isAfter(stored.endsAt, incoming.startsAt));

/**
 * An end this close counts as already reached. A sender whose clock is slightly ahead of ours says "resolved
 * now" with a time in our future, and its own earlier message with a later end would otherwise win.
 */
export const CLOCK_TOLERANCE_MS = 5_000;

function mergedEnd(younger: Alert, older: Alert, now: WallMs): Instant {
  if (!isAfter(older.endsAt, younger.endsAt)) return younger.endsAt;
  const isExplicitEnd = !younger.isTimeout && !isResolvedAt(younger, now);
  if (isExplicitEnd && isResolvedAt(younger, now + CLOCK_TOLERANCE_MS)) return younger.endsAt;
  // Two resolved alerts: the later end wins. Two firing ones: an explicit later end outlives a newer, earlier one.
  const isOlderKept = isResolvedAt(younger, now) ? isResolvedAt(older, now) : !older.isTimeout;
  return isOlderKept ? older.endsAt : younger.endsAt;
}
