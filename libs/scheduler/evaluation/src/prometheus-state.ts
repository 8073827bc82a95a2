/**
 * @module scheduler-evaluation/prometheus-state
 *
 * The state machine of alerting rules in Prometheus (tests/conformance/spec/rules.md 4.8). It is a pure function of the
 * previous instances, the alerts that are active now, and the evaluation time.
 *
 *            seen                 seen, `for` over            gone
 *   (none) ───────▶ pending ─────────────────────▶ firing ─────────┬─▶ resolved ─ 15m ─▶ (none)
 *                      │ gone                     seen ▲ │ gone     │       │ seen
 *                      ▼                               │ ▼ (keep_   │       ▼
 *                   (none)                           keeping firing_for) pending
 *
 * Invariants
 *  - All times are evaluation times, so they are the same on every replica.
 *  - An evaluation that fails changes nothing, except that an exceeded limit removes all instances.
 *  - Only alerts that fired are resolved, and pending ones are never sent.
 */
import { assert, unreachable } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';
import type { ActiveAlert } from './expand.ts';

export type InstanceState =
  | { readonly kind: 'pending'; readonly activeAt: WallMs }
  | { readonly kind: 'firing'; readonly activeAt: WallMs; readonly firedAt: WallMs }
  /** Still firing because of `keep_firing_for`, although the condition has not been met since `since`. */
  | { readonly kind: 'keeping'; readonly activeAt: WallMs; readonly firedAt: WallMs; readonly since: WallMs }
  /** Kept for a while so that it can be sent again. */
  | {
      readonly kind: 'resolved';
      readonly activeAt: WallMs;
      readonly firedAt: WallMs;
      readonly resolvedAt: WallMs;
    };

/** One label set of a rule. Immutable. */
export interface Instance {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  readonly value: number;
  readonly state: InstanceState;
  /**
   * Evaluation time of the last message. Undefined if there was none since the alert became pending or since the
   * start.
   */
  readonly lastSentAt: WallMs | undefined;
  /** The end in the last message about the firing alert. 0 before the first one. */
  readonly validUntil: WallMs;
  /** W3C trace context of the evaluation that last changed the state. Empty when tracing is off. */
  readonly traceparent: string;
}

export type Instances = ReadonlyMap<Fingerprint, Instance>;

export interface RuleTiming {
  readonly forMs: number;
  readonly keepFiringForMs: number;
  /** Replaces `keepFiringForMs` for a flapping alert if it is longer. */
  readonly dampedMs?: (fingerprint: Fingerprint) => number;
  readonly intervalMs: number;
  /** A firing alert is sent again after more than this time. */
  readonly resendDelayMs: number;
  /** Maximum number of alerts of the rule, including pending ones. 0 or less means no limit. */
  readonly limit: number;
}

/** How long a resolved alert is kept and sent again. */
export const RESOLVED_RETENTION_MS: number = 15 * 60_000;
/** A message is valid for this many intervals or resend delays, whichever is longer. */
const VALIDITY_FACTOR = 4;

/** The states that people see. `keeping` counts as firing, and `resolved` as inactive. */
type AlertState = 'inactive' | 'pending' | 'firing';

export function alertStateOf(state: InstanceState | undefined): AlertState {
  switch (state?.kind) {
    case undefined:
    case 'resolved':
      return 'inactive';
    case 'pending':
      return 'pending';
    case 'firing':
    case 'keeping':
      return 'firing';
  }
}

export interface InstanceChange {
  readonly fingerprint: Fingerprint;
  readonly before: Instance | undefined;
  /** Undefined when the instance is removed. */
  readonly after: Instance | undefined;
}

export interface RuleEvaluation {
  readonly instances: Instances;
  /** Alerts that must be sent now, firing or resolved. */
  readonly due: readonly Instance[];
  /** Instances with a new state. A new value or annotation is not a change. */
  readonly changes: readonly InstanceChange[];
  /** Set when the evaluation failed. `instances` is then unchanged, or empty if the limit was exceeded. */
  readonly error: string | undefined;
}

/**
 * Evaluates a rule at `now`. `traceparent` belongs to this evaluation.
 *
 * `keptWith` is set while the data source has lost its series. Alerts that are missing then stay as they are, and
 * get these annotations to explain why.
 */
export function evaluateRule(
  before: Instances,
  active: readonly ActiveAlert[],
  timing: RuleTiming,
  now: WallMs,
  traceparent = '',
  keptWith?: LabelSet,
): RuleEvaluation {
  const seen = new Map<Fingerprint, ActiveAlert>();
  for (const alert of active) {
    const { fingerprint } = alert.labels;
    if (seen.has(fingerprint)) return unchanged(before, DUPLICATE_LABELS);
    seen.set(fingerprint, alert);
  }
  const instances = new Map<Fingerprint, Instance>();
  const due: Instance[] = [];
  const changes: InstanceChange[] = [];
  let holding = 0;
  const visit = (
    fingerprint: Fingerprint,
    known: Instance | undefined,
    alert: ActiveAlert | undefined,
  ): void => {
    const isKept = keptWith !== undefined && alert === undefined && known?.state.kind !== 'resolved';
    const dampedMs = alert === undefined ? (timing.dampedMs?.(fingerprint) ?? 0) : 0;
    const keepFiringForMs = Math.max(timing.keepFiringForMs, dampedMs);
    const state = isKept
      ? known?.state
      : stepInstance(known?.state, alert !== undefined, { forMs: timing.forMs, keepFiringForMs }, now);
    const source = isKept && known !== undefined ? marked(known, keptWith) : known;
    const after = state === undefined ? undefined : advance(source, alert, state, timing, now, traceparent);
    if (state !== known?.state) changes.push({ fingerprint, before: known, after });
    if (after === undefined) return;
    instances.set(fingerprint, after);
    if (after.state.kind !== 'resolved') holding++;
    if (after.lastSentAt === now && known?.lastSentAt !== now) due.push(after);
  };
  for (const [fingerprint, known] of before) visit(fingerprint, known, seen.get(fingerprint));
  for (const [fingerprint, alert] of seen) if (!before.has(fingerprint)) visit(fingerprint, undefined, alert);
  if (timing.limit > 0 && holding > timing.limit) {
    return dropAll(before, `exceeded limit of ${timing.limit} with ${holding} alerts`);
  }
  return { instances, due, changes, error: undefined };
}

const marked = (instance: Instance, annotations: LabelSet): Instance => ({
  ...instance,
  annotations: instance.annotations.merge(annotations),
});

const DUPLICATE_LABELS = 'vector contains metrics with the same labelset after applying alert labels';

const unchanged = (instances: Instances, error: string): RuleEvaluation => ({
  instances,
  due: [],
  changes: [],
  error,
});

// As in Prometheus, firing alerts are not resolved, but end at the time in their last message.
const dropAll = (before: Instances, error: string): RuleEvaluation => ({
  instances: new Map(),
  due: [],
  changes: [...before].map(([fingerprint, known]) => ({ fingerprint, before: known, after: undefined })),
  error,
});

/** Returns the same object when nothing changes, or undefined when the instance must be removed. */
export function stepInstance(
  state: InstanceState | undefined,
  isSeen: boolean,
  timing: Pick<RuleTiming, 'forMs' | 'keepFiringForMs'>,
  now: WallMs,
): InstanceState | undefined {
  const next = isSeen ? whenSeen(state, now) : whenGone(state, timing.keepFiringForMs, now);
  switch (next?.kind) {
    case undefined:
    case 'resolved':
      return next;
    case 'pending':
      return now - next.activeAt >= timing.forMs
        ? { kind: 'firing', activeAt: next.activeAt, firedAt: now }
        : next;
    case 'firing':
    case 'keeping':
      // The `for` of the rule was increased.
      return now - next.activeAt < timing.forMs ? { kind: 'pending', activeAt: next.activeAt } : next;
  }
}

function whenSeen(state: InstanceState | undefined, now: WallMs): InstanceState {
  switch (state?.kind) {
    case undefined:
    case 'resolved':
      return { kind: 'pending', activeAt: now };
    case 'pending':
    case 'firing':
      return state;
    case 'keeping':
      return { kind: 'firing', activeAt: state.activeAt, firedAt: state.firedAt };
    default:
      return unreachable(state);
  }
}

function whenGone(
  state: InstanceState | undefined,
  keepFiringForMs: number,
  now: WallMs,
): InstanceState | undefined {
  switch (state?.kind) {
    case undefined:
    case 'pending':
      return undefined;
    case 'resolved':
      return now - state.resolvedAt > RESOLVED_RETENTION_MS ? undefined : state;
    case 'firing':
    case 'keeping': {
      const { activeAt, firedAt } = state;
      const since = state.kind === 'keeping' ? state.since : now;
      if (now - since >= keepFiringForMs) return { kind: 'resolved', activeAt, firedAt, resolvedAt: now };
      return state.kind === 'keeping' ? state : { kind: 'keeping', activeAt, firedAt, since };
    }
    default:
      return unreachable(state);
  }
}

function advance(
  known: Instance | undefined,
  alert: ActiveAlert | undefined,
  state: InstanceState,
  timing: RuleTiming,
  now: WallMs,
  traceparent: string,
): Instance {
  const source = alert ?? known;
  const labels = known?.labels ?? alert?.labels;
  assert(source !== undefined && labels !== undefined, 'an instance comes from an alert or from itself');
  const isChanged = state !== known?.state;
  // A pending alert starts over, so earlier messages do not count.
  const wasSent =
    isChanged && (state.kind === 'pending' || startedOver(known?.state)) ? undefined : known?.lastSentAt;
  const isDue = isDueAt(state, wasSent, timing.resendDelayMs, now);
  // Unchanged alerts keep their object, which saves the garbage collector a lot of work with 100,000 alerts.
  const isAsBefore =
    !isChanged &&
    !isDue &&
    known !== undefined &&
    source.annotations === known.annotations &&
    Object.is(source.value, known.value);
  if (isAsBefore) return known;
  return {
    labels,
    annotations: source.annotations,
    value: source.value,
    state,
    lastSentAt: isDue ? now : wasSent,
    validUntil: isDue
      ? now + VALIDITY_FACTOR * Math.max(timing.intervalMs, timing.resendDelayMs)
      : (known?.validUntil ?? 0),
    traceparent: isChanged ? traceparent : (known?.traceparent ?? ''),
  };
}

// With `for: 0` an alert goes from resolved to firing in a single evaluation.
const startedOver = (before: InstanceState | undefined): boolean =>
  before === undefined || before.kind === 'resolved';

/** Whether the alert must be sent at `now`. */
export function isDueAt(
  state: InstanceState,
  lastSentAt: WallMs | undefined,
  resendDelayMs: number,
  now: WallMs,
): boolean {
  if (state.kind === 'pending') return false;
  if (lastSentAt === undefined) return true;
  if (state.kind === 'resolved' && state.resolvedAt > lastSentAt) return true;
  return lastSentAt + resendDelayMs < now;
}

/** The end of a sent alert: when it was resolved, or how long it is valid without another message. */
export const endOf = (instance: Instance): WallMs =>
  instance.state.kind === 'resolved' ? instance.state.resolvedAt : instance.validUntil;
