/**
 * @module scheduler-evaluation/grafana/state
 *
 * The state machine of alert rules in Grafana (tests/conformance/spec/rules.md 4.1 to 4.5). It is a pure function of the
 * previous instances, the results of this evaluation, and the evaluation time.
 *
 *              alerting        `for` over            gone
 *    Normal ───────────▶ Pending ────────▶ Alerting ──────▶ Recovering ── keep_firing_for ─▶ Normal
 *
 * Every state can also change to NoData and Error, unless the rule treats them as something else. These wait
 * for `for`, too. An alert that fires meanwhile keeps firing, since a failed query does not show that it has ended.
 *
 * Invariants
 *  - All times are evaluation times, so they are the same on every replica.
 *  - Only alerts that fired are resolved, and with the same labels.
 *  - Each message about a firing alert is valid long enough for two further ones to get lost.
 *
 * Why: docs/design/rules.md
 */
import type { WallMs } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { Fingerprint } from '@tocsin/model';
import type { CapturedValues, ResultState } from '../expressions/condition-result.ts';
import type { ErrorOption, GrafanaAlertRule, NoDataOption } from './rule.ts';

export type GrafanaState = 'Normal' | 'Pending' | 'Alerting' | 'Recovering' | 'NoData' | 'Error';

/** Why all instances of a rule end at the same time. */
export type ResetReason = 'Updated' | 'Paused' | 'RuleDeleted';

/** The result of an evaluation for one instance. */
export interface GrafanaResult {
  /** The labels of the result and of the rule. Those of the rule take precedence. */
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  /** Fingerprint of the result's own labels. Recovery thresholds use it to find active alerts. */
  readonly resultFingerprint: Fingerprint;
  readonly state: ResultState;
  readonly values: CapturedValues;
  /** Set only in state Error. */
  readonly error: string;
  /** Labels `datasource_uid` and `ref_id` of the query that failed or had no data. Often empty. */
  readonly origin: LabelSet;
}

/** One label set of a rule. Immutable. */
export interface GrafanaInstance {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  readonly resultFingerprint: Fingerprint;
  readonly state: GrafanaState;
  /**
   * Why the state differs from the result, such as `NoData`, `Error, KeepLast` or `MissingSeries`. Otherwise
   * empty.
   */
  readonly reason: string;
  /** When the current state began. */
  readonly startsAt: WallMs;
  readonly endsAt: WallMs;
  /** When the current or last alert of this instance started. 0 if there was none. */
  readonly firedAt: WallMs;
  /** When that alert was resolved. Undefined while it is open. */
  readonly resolvedAt: WallMs | undefined;
  readonly lastSentAt: WallMs | undefined;
  /** The labels in the last message about the open alert. */
  readonly sentLabels: LabelSet | undefined;
  readonly lastEvaluatedAt: WallMs;
  readonly values: CapturedValues;
  readonly error: string;
  readonly origin: LabelSet;
  /** W3C trace context of the evaluation that last changed the state. Empty when tracing is off. */
  readonly traceparent: string;
}

export type GrafanaInstances = ReadonlyMap<Fingerprint, GrafanaInstance>;

export interface GrafanaTiming extends Pick<
  GrafanaAlertRule,
  'forMs' | 'keepFiringForMs' | 'noDataState' | 'execErrState' | 'missingSeriesEvalsToResolve'
> {
  /** The pending period of the states NoData and Error. It is `forMs`, unless a setting makes it 0. */
  readonly failureForMs: number;
  readonly intervalMs: number;
  /** An open alert is sent again after this time. */
  readonly resendDelayMs: number;
  /** How long a resolved alert is sent again. */
  readonly resolvedRetentionMs: number;
}

/** An alert in the form in which it is sent. */
export interface GrafanaAlert {
  readonly instance: GrafanaInstance;
  readonly labels: LabelSet;
  readonly startsAt: WallMs;
  /** When the alert was resolved, or how long it is valid without another message. */
  readonly endsAt: WallMs;
  readonly isResolved: boolean;
}

export interface GrafanaTransition {
  readonly fingerprint: Fingerprint;
  /** Undefined for a new instance. */
  readonly before: GrafanaInstance | undefined;
  readonly after: GrafanaInstance;
  /** The instance is removed after this change. */
  readonly isGone: boolean;
}

export interface GrafanaEvaluation {
  readonly instances: GrafanaInstances;
  readonly due: readonly GrafanaAlert[];
  /** All instances from before and after, including unchanged ones. */
  readonly transitions: readonly GrafanaTransition[];
}

/** The part of an instance that depends on the table `MOVES`. */
type Phase = Pick<GrafanaInstance, 'state' | 'startsAt' | 'endsAt'>;
interface Moment {
  readonly now: WallMs;
  /** How long an alert that is sent now is valid. */
  readonly validUntil: WallMs;
  /** The pending period that applies to the result. */
  readonly forMs: number;
  readonly keepFiringForMs: number;
}
type Move = (phase: Phase, moment: Moment) => Phase;

const stay: Move = (phase) => phase;
const renew: Move = (phase, { validUntil }) => ({ ...phase, endsAt: validUntil });
const becomeNormal: Move = (_, { now }) => ({ state: 'Normal', startsAt: now, endsAt: now });
const enter =
  (state: GrafanaState): Move =>
  (_, { now, validUntil }) => ({ state, startsAt: now, endsAt: validUntil });
/** Enters the state by way of Pending. Time that was already spent in Pending counts, whatever the reason was. */
const enterWhenDue =
  (state: GrafanaState): Move =>
  (phase, moment) => {
    if (phase.state !== 'Pending') return enter(moment.forMs > 0 ? 'Pending' : state)(phase, moment);
    if (moment.now - phase.startsAt >= moment.forMs) return enter(state)(phase, moment);
    return state === 'Alerting' ? phase : renew(phase, moment);
  };
const startRecovering: Move = (phase, moment) =>
  (moment.keepFiringForMs > 0 ? enter('Recovering') : becomeNormal)(phase, moment);
const finishRecovering: Move = (phase, moment) =>
  (moment.now - phase.startsAt >= moment.keepFiringForMs ? becomeNormal : renew)(phase, moment);

const WHEN_DUE = {
  Alerting: enterWhenDue('Alerting'),
  NoData: enterWhenDue('NoData'),
  Error: enterWhenDue('Error'),
};
const AT_ONCE = { Alerting: enter('Alerting'), NoData: enter('NoData'), Error: enter('Error') };

/**
 * The next state for each state and result. The type makes sure that the table is complete. An instance in
 * Alerting has already waited for NoData and Error; see `outlastsFailure`.
 */
const MOVES: Readonly<Record<GrafanaState, Readonly<Record<ResultState, Move>>>> = {
  Normal: { ...WHEN_DUE, Normal: stay },
  Pending: { ...WHEN_DUE, Normal: becomeNormal },
  Alerting: { ...AT_ONCE, Normal: startRecovering, Alerting: renew },
  Recovering: { ...AT_ONCE, Normal: finishRecovering },
  NoData: { ...WHEN_DUE, Normal: becomeNormal, NoData: renew },
  Error: { ...WHEN_DUE, Normal: becomeNormal, Error: renew },
};

/** How the options of a rule treat NoData and Error. `KeepLast` depends on the current state. */
const OPTIONS: Readonly<Record<Exclude<NoDataOption | ErrorOption, 'KeepLast'>, ResultState>> = {
  NoData: 'NoData',
  Error: 'Error',
  Alerting: 'Alerting',
  OK: 'Normal',
};
const KEEP_LAST: Readonly<Record<GrafanaState, ResultState>> = {
  Normal: 'Normal',
  Pending: 'Alerting',
  Alerting: 'Alerting',
  Recovering: 'Normal',
  NoData: 'Normal',
  Error: 'Normal',
};

/** States in which the alertmanagers have an open alert. */
const IS_OPEN: Readonly<Record<GrafanaState, boolean>> = {
  Normal: false,
  Pending: false,
  Alerting: true,
  Recovering: true,
  NoData: true,
  Error: true,
};

/** Names of the special alerts in each state. Empty where the alert has the name of the rule. */
const ALERTS: Readonly<Record<GrafanaState, string>> = {
  Normal: '',
  Pending: '',
  Alerting: '',
  Recovering: '',
  NoData: 'DatasourceNoData',
  Error: 'DatasourceError',
};

/** A message is valid for this many intervals or resend delays, whichever is longer. */
const VALIDITY_FACTOR = 4;

const validityOf = ({ intervalMs, resendDelayMs }: GrafanaTiming): number =>
  VALIDITY_FACTOR * Math.max(intervalMs, resendDelayMs);

/**
 * Evaluates a rule at `now`. `traceparent` belongs to this evaluation.
 *
 * `keptWith` is set while the data source has lost its series. Firing alerts for which no result says whether the
 * condition is met then stay as they are, and get these annotations to explain why.
 */
export function evaluateGrafanaRule(
  before: GrafanaInstances,
  results: readonly GrafanaResult[],
  timing: GrafanaTiming,
  now: WallMs,
  traceparent = '',
  keptWith?: LabelSet,
): GrafanaEvaluation {
  const resultOf = sharedResult(before, results, timing) ?? ownResults(results);
  const instances = new Map<Fingerprint, GrafanaInstance>();
  const due: GrafanaAlert[] = [];
  const transitions: GrafanaTransition[] = [];
  for (const fingerprint of new Set([...before.keys(), ...resultOf.keys()])) {
    const known = before.get(fingerprint);
    const result = resultOf.get(fingerprint);
    const hasVerdict = result?.state === 'Normal' || result?.state === 'Alerting';
    const isKept = keptWith !== undefined && isFiring(known) && !hasVerdict;
    const isGone = result === undefined && !isKept && isStale(known, timing, now);
    const isSkipped = result === undefined || isKept || outlastsFailure(known, result, timing, now);
    const stepped = isSkipped ? miss(known, isGone, timing, now) : apply(known, result, timing, now);
    if (stepped === undefined) continue;
    let after = hasChanged(known, stepped) ? { ...stepped, traceparent } : stepped;
    if (known?.sentLabels !== undefined && isAnotherAlert(known, after)) {
      due.push(resolvedAlert(known, known.sentLabels, now));
      after = { ...after, sentLabels: undefined };
    }
    if (isKept) after = { ...after, annotations: after.annotations.merge(keptWith) };
    if (isDueAt(after, timing, now)) {
      const sentLabels = IS_OPEN[after.state] ? alertLabels(after) : after.sentLabels;
      after = { ...after, lastSentAt: now, sentLabels };
      const alert = sentAlert(after, timing);
      if (alert !== undefined) due.push(alert);
    }
    transitions.push({ fingerprint, before: known, after, isGone });
    if (!isGone) instances.set(fingerprint, after);
  }
  return { instances, due, transitions };
}

const isFiring = (instance: GrafanaInstance | undefined): boolean =>
  instance?.state === 'Alerting' || instance?.state === 'Recovering';

const isFailure = (state: string): boolean => state === 'NoData' || state === 'Error';

/**
 * True while the NoData or Error that would replace a firing alert is still pending. The failures began one interval
 * after the last result that was applied.
 */
function outlastsFailure(
  known: GrafanaInstance | undefined,
  result: GrafanaResult,
  timing: GrafanaTiming,
  now: WallMs,
): boolean {
  if (known?.state !== 'Alerting' || !isFailure(judge(known.state, result.state, timing).countsAs))
    return false;
  return Math.max(0, now - known.lastEvaluatedAt - timing.intervalMs) < timing.failureForMs;
}

/**
 * True when an alert ends or starts to recover without a result that says so. Its data source may have lost the
 * series. An alert whose series has no labels also ends when NoData or Error takes its place.
 */
export const endsUnseen = ({ after, before }: GrafanaTransition): boolean =>
  isFiring(before) && after.state !== 'Alerting' && (after.reason !== '' || ALERTS[after.state] !== '');

/**
 * If all results are NoData or all are errors, and the rule treats them as something else, they apply to all known
 * instances.
 */
function sharedResult(
  before: GrafanaInstances,
  results: readonly GrafanaResult[],
  { execErrState, noDataState }: GrafanaTiming,
): ReadonlyMap<Fingerprint, GrafanaResult> | undefined {
  if (before.size === 0) return undefined;
  const isNoData = noDataState !== 'NoData' && results.every(({ state }) => state === 'NoData');
  const isError =
    execErrState !== 'Error' && results.length > 0 && results.every(({ state }) => state === 'Error');
  if (!isNoData && !isError) return undefined;
  const origin = LabelSet.of(
    ['datasource_uid', 'ref_id'].flatMap((name) => {
      const found = results.flatMap((result) => result.origin.get(name) ?? []);
      return found.length === 0 ? [] : [[name, [...new Set(found)].join(',')] as const];
    }),
  );
  const [{ error } = { error: '' }] = results;
  return new Map(
    [...before].map(([fingerprint, { annotations, labels, resultFingerprint, values }]) => [
      fingerprint,
      { labels, annotations, resultFingerprint, values, state: isNoData ? 'NoData' : 'Error', error, origin },
    ]),
  );
}

function ownResults(results: readonly GrafanaResult[]): ReadonlyMap<Fingerprint, GrafanaResult> {
  const byFingerprint = new Map<Fingerprint, GrafanaResult>();
  for (const result of results) {
    const { fingerprint } = result.labels;
    // The labels of the rule can turn two results into the same instance. The one that fires then wins.
    if (byFingerprint.get(fingerprint)?.state !== 'Alerting') byFingerprint.set(fingerprint, result);
  }
  return byFingerprint;
}

function apply(
  known: GrafanaInstance | undefined,
  result: GrafanaResult,
  timing: GrafanaTiming,
  now: WallMs,
): GrafanaInstance {
  const { annotations, error, origin, resultFingerprint, values } = result;
  const before = known ?? newInstance(result, now);
  const { countsAs, reason } = judge(before.state, result.state, timing);
  const moment: Moment = {
    now,
    validUntil: now + validityOf(timing),
    forMs: isFailure(countsAs) ? timing.failureForMs : timing.forMs,
    keepFiringForMs: timing.keepFiringForMs,
  };
  const phase = MOVES[before.state][countsAs](before, moment);
  const wasOpen = IS_OPEN[before.state];
  const isOpen = IS_OPEN[phase.state];
  const isSameAlert = wasOpen && ALERTS[before.state] === ALERTS[phase.state];
  return {
    ...before,
    state: phase.state,
    startsAt: phase.startsAt,
    endsAt: phase.endsAt,
    annotations,
    resultFingerprint,
    values,
    error,
    origin,
    reason: phase.state === 'Pending' && isFailure(countsAs) ? countsAs : reason,
    firedAt: isOpen && !isSameAlert ? now : before.firedAt,
    resolvedAt: isOpen ? undefined : wasOpen && phase.state === 'Normal' ? now : before.resolvedAt,
    lastEvaluatedAt: now,
  };
}

function newInstance(result: GrafanaResult, now: WallMs): GrafanaInstance {
  return {
    ...result,
    state: 'Normal',
    reason: '',
    startsAt: now,
    endsAt: now,
    firedAt: 0,
    resolvedAt: undefined,
    lastSentAt: undefined,
    sentLabels: undefined,
    lastEvaluatedAt: now,
    traceparent: '',
  };
}

function judge(
  state: GrafanaState,
  result: ResultState,
  { execErrState, noDataState }: GrafanaTiming,
): { readonly countsAs: ResultState; readonly reason: string } {
  if (result === 'Normal' || result === 'Alerting') return { countsAs: result, reason: '' };
  const option = result === 'NoData' ? noDataState : execErrState;
  if (option === 'KeepLast') return { countsAs: KEEP_LAST[state], reason: `${result}, KeepLast` };
  return { countsAs: OPTIONS[option], reason: option === result ? '' : result };
}

function isStale(known: GrafanaInstance | undefined, timing: GrafanaTiming, now: WallMs): boolean {
  if (known === undefined) return false;
  const cause = known.state === 'Pending' ? known.reason : known.state;
  const evaluations = isFailure(cause) ? 1 : timing.missingSeriesEvalsToResolve;
  return now - known.lastEvaluatedAt >= evaluations * timing.intervalMs;
}

/** Handles an instance without a result. */
function miss(
  known: GrafanaInstance | undefined,
  isGone: boolean,
  timing: GrafanaTiming,
  now: WallMs,
): GrafanaInstance | undefined {
  if (known === undefined) return undefined;
  if (isGone) {
    const resolvedAt = IS_OPEN[known.state] ? now : known.resolvedAt;
    return { ...known, state: 'Normal', reason: 'MissingSeries', endsAt: now, resolvedAt };
  }
  return known.state === 'Alerting' ? { ...known, endsAt: now + validityOf(timing) } : known;
}

function isDueAt(instance: GrafanaInstance, timing: GrafanaTiming, now: WallMs): boolean {
  const { lastSentAt, resolvedAt, state } = instance;
  if (state === 'Pending') return false;
  if (resolvedAt !== undefined && (lastSentAt === undefined || resolvedAt > lastSentAt)) return true;
  if (state === 'Normal' && (resolvedAt === undefined || now - resolvedAt > timing.resolvedRetentionMs))
    return false;
  return lastSentAt === undefined || lastSentAt + timing.resendDelayMs <= now;
}

/** NoData and Error are separate alerts, with the name of the rule in `rulename`. */
function alertLabels({ labels, origin, state }: GrafanaInstance): LabelSet {
  const alertname = ALERTS[state];
  if (alertname === '') return labels;
  const own = LabelSet.fromObject({ alertname, rulename: labels.get('alertname') ?? '' });
  return labels.merge(origin).merge(own);
}

/**
 * True when the instance continues as another alert, or as none yet. The old alert must then be resolved, since
 * nothing else would do that.
 */
const isAnotherAlert = (known: GrafanaInstance, after: GrafanaInstance): boolean =>
  IS_OPEN[known.state] &&
  after.state !== 'Normal' &&
  !(IS_OPEN[after.state] && known.sentLabels?.equals(alertLabels(after)) === true);

const resolvedAlert = (instance: GrafanaInstance, labels: LabelSet, at: WallMs): GrafanaAlert => ({
  instance,
  labels,
  startsAt: instance.firedAt,
  endsAt: at,
  isResolved: true,
});

/**
 * Repeats the last message about an instance, for an alertmanager that was just added. Undefined if there was
 * none.
 */
export function sentAlert(instance: GrafanaInstance, timing: GrafanaTiming): GrafanaAlert | undefined {
  const { firedAt, lastSentAt, resolvedAt, sentLabels } = instance;
  if (sentLabels === undefined || lastSentAt === undefined) return undefined;
  if (resolvedAt !== undefined) return resolvedAlert(instance, sentLabels, resolvedAt);
  const endsAt = lastSentAt + validityOf(timing);
  return { instance, labels: sentLabels, startsAt: firedAt, endsAt, isResolved: false };
}

/** Ends all instances, because the rule was changed, paused or deleted. Open alerts are resolved. */
export function resetGrafanaRule(
  before: GrafanaInstances,
  reason: ResetReason,
  now: WallMs,
): GrafanaEvaluation {
  const due: GrafanaAlert[] = [];
  const transitions = [...before].map(([fingerprint, known]): GrafanaTransition => {
    const isOpen = IS_OPEN[known.state];
    const after: GrafanaInstance = {
      ...known,
      state: 'Normal',
      reason,
      startsAt: known.state === 'Normal' ? known.startsAt : now,
      endsAt: now,
      resolvedAt: isOpen ? now : known.resolvedAt,
      lastSentAt: isOpen ? now : known.lastSentAt,
    };
    if (isOpen && known.sentLabels !== undefined) due.push(resolvedAlert(after, known.sentLabels, now));
    return { fingerprint, before: known, after, isGone: true };
  });
  return { instances: new Map(), due, transitions };
}

/** Fingerprints of the results that count as active for a recovery threshold. */
export function loadedResults(instances: GrafanaInstances): ReadonlySet<Fingerprint> {
  const loaded = new Set<Fingerprint>();
  for (const { reason, resultFingerprint, state } of instances.values())
    if (reason === '' && (state === 'Alerting' || state === 'Pending')) loaded.add(resultFingerprint);
  return loaded;
}

/** True when the state or its reason has changed. */
export const hasChanged = (before: GrafanaInstance | undefined, after: GrafanaInstance): boolean =>
  after.state !== before?.state || after.reason !== before.reason;

/** The state as people see it: `Alerting` or `Normal (Error, KeepLast)`. */
export const stateText = ({ reason, state }: Pick<GrafanaInstance, 'state' | 'reason'>): string =>
  reason === '' ? state : `${state} (${reason})`;
