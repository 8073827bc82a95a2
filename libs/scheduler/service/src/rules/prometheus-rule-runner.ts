/**
 * @module scheduler-service/rules/prometheus-rule-runner
 *
 * Evaluates a Prometheus alerting rule: queries its data source, updates its instances, and writes the
 * results to the store, the event log and the alertmanagers.
 */
import { AppError, delay, messageOf } from '@tocsin/kernel';
import type { Span, WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';
import {
  alertSamples,
  alertStateOf,
  decodeInstance,
  encodeInstance,
  endOf,
  evaluateRule,
  Flapping,
  RESOLVED_RETENTION_MS,
  RuleExpander,
  templateSamples,
} from '@tocsin/scheduler-evaluation';
import type {
  ActiveAlert,
  AlertingRule,
  Expanded,
  Instance,
  InstanceChange,
  Instances,
  RuleEvaluation,
  RuleGroup,
  Sample,
} from '@tocsin/scheduler-evaluation';
import type { KnownQueries, TemplateSample } from '@tocsin/templates';
import { EvaluationLog } from './evaluation-log.ts';
import {
  deletedRuleTransitions,
  PROMETHEUS_CONDITION,
  prometheusTransitions,
} from '../history/prometheus-transitions.ts';
import type { HistoryRule } from '../history/state-history.ts';
import { InstanceRows } from './instance-rows.ts';
import type { InstanceCodec } from './instance-rows.ts';
import type { RuleKey } from './instance-store.ts';
import { extendedIfLate, outgoingAlert } from '../outgoing-alert.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import type {
  RuleSnapshot,
  RuleRunner,
  RuleState,
  RuleStatus,
  RunnerDeps,
  ShownAlert,
} from './rule-runner.ts';
import type { LoadedSource } from './rule-set.ts';
import type { QueryResult } from '../sources/data-source.ts';
import { canBeHeld, isOutage, noGuard } from '../sources/source-guard.ts';
import type { SourceGuard } from '../sources/source-guard.ts';

/** Maximum number of queries in the templates of a rule per evaluation. */
const TEMPLATE_QUERIES_MAX = 100;
/** Template queries may depend on the answers of others, up to this depth. */
const TEMPLATE_QUERY_ROUNDS_MAX = 5;

/** Timeout for writing the series of alerts, including the wait for the previous write. */
const SERIES_TIMEOUT_MS = 2_000;

const TOO_MANY_QUERIES = new AppError(
  'invalid',
  `expected at most ${TEMPLATE_QUERIES_MAX} queries in the templates of one evaluation`,
);

/** Whether a firing alert does not meet its condition any more. */
const isEnding = ({ after, before }: InstanceChange): boolean =>
  alertStateOf(before?.state) === 'firing' &&
  (after?.state.kind === 'keeping' || alertStateOf(after?.state) === 'inactive');

const instanceCodec: InstanceCodec<Instance> = {
  encode: encodeInstance,
  decode: decodeInstance,
  endOf: ({ state }) => (state.kind === 'resolved' ? state.resolvedAt + RESOLVED_RETENTION_MS : undefined),
};

export class PrometheusRuleRunner implements RuleRunner {
  readonly rule: AlertingRule;
  readonly key: RuleKey;
  readonly #group: RuleGroup;
  readonly #source: LoadedSource;
  readonly #deps: RunnerDeps;
  readonly #guard: SourceGuard;
  readonly #historyRule: HistoryRule;
  #instances: Instances = new Map();
  #rows: InstanceRows<Instance>;
  /**
   * Created when it is first needed, because most rules never have an alert, and templates take up memory.
   */
  #expander: RuleExpander | undefined;
  readonly #log: EvaluationLog;
  readonly #flapping: Flapping;
  #written: Promise<void> = Promise.resolve();

  constructor(rule: AlertingRule, key: RuleKey, group: RuleGroup, source: LoadedSource, deps: RunnerDeps) {
    this.rule = rule;
    this.key = key;
    this.#group = group;
    this.#source = source;
    this.#deps = deps;
    this.#guard = canBeHeld(rule, [rule.expr]) ? deps.guard : noGuard;
    this.#rows = new InstanceRows(key, instanceCodec, deps.instances);
    this.#flapping = new Flapping(rule.holdDownMs ?? 0);
    const { file, name } = group;
    this.#log = new EvaluationLog({ rule: rule.name, group: name, file }, `${file};${name}`, deps);
    this.#historyRule = {
      uid: key,
      title: rule.name,
      group: group.name,
      folderUid: '',
      folder: group.file,
      condition: PROMETHEUS_CONDITION,
      dashboardUid: '',
      panelId: 0,
    };
  }

  get status(): RuleStatus {
    return this.#log.status;
  }

  get written(): Promise<void> {
    return this.#written;
  }

  get state(): RuleState {
    let highest: RuleState = 'inactive';
    for (const { state } of this.#instances.values()) {
      const each = alertStateOf(state);
      if (each === 'firing') return 'firing';
      if (each === 'pending') highest = 'pending';
    }
    return highest;
  }

  *alerts(): Generator<ShownAlert> {
    const now = this.#deps.clock.wall();
    for (const { annotations, labels, state, value } of this.#instances.values()) {
      if (state.kind === 'resolved') continue;
      yield {
        labels,
        annotations,
        state: alertStateOf(state),
        activeAt: state.activeAt,
        keepFiringSince: state.kind === 'keeping' ? state.since : undefined,
        value,
        flapScore: this.#flapping.score(labels.fingerprint, now),
      };
    }
  }

  restore(snapshot: RuleSnapshot): void {
    if (snapshot.kind === 'stored') {
      this.#instances = this.#rows.read(snapshot.rows);
      for (const [fingerprint, { state }] of this.#instances)
        if (state.kind === 'keeping') this.#flapping.restore(fingerprint, state.since);
    } else if (snapshot.kind === 'prometheus') {
      this.#instances = snapshot.instances;
      this.#rows = snapshot.rows;
      this.#flapping.copyFrom(snapshot.flapping);
    }
  }

  stop(): RuleSnapshot {
    this.#log.stop();
    return {
      kind: 'prometheus',
      instances: this.#instances,
      rows: this.#rows,
      flapping: this.#flapping,
    };
  }

  forget(at: WallMs): void {
    this.#rows.forget(this.#instances.keys(), at);
    // Not recorded at `at`, because the last evaluation may have recorded a change at exactly that time.
    const { clock, history } = this.#deps;
    history.record(this.#historyRule, clock.wall(), deletedRuleTransitions(this.#instances));
  }

  evaluate(slot: WallMs): Promise<number> {
    return this.#log.watch(async (span) => {
      try {
        return await this.#evaluate(slot, span);
      } catch (cause) {
        if (!this.#log.isStopped) this.#record(slot, [], messageOf(cause));
        throw cause;
      }
    });
  }

  async #evaluate(slot: WallMs, span: Span): Promise<number> {
    if (this.rule.isPaused === true) return this.#endAlerts(slot, span);
    const { samples, warnings } = await this.#runQuery(this.rule.expr, slot, span).catch(
      async (cause: unknown) => {
        this.#guard.onQuery(this.#source, !isOutage(cause));
        // While the rule fails, its alerts are not sent again and would end by themselves.
        const outageAnnotation =
          isOutage(cause) && this.state === 'firing' ? await this.#outageAnnotation(slot) : undefined;
        if (outageAnnotation !== undefined && !this.#log.isStopped)
          this.#apply(this.#decide([], slot, span, outageAnnotation), slot, span);
        throw cause;
      },
    );
    this.#guard.onQuery(this.#source, true);
    if (warnings.length > 0)
      this.#deps.logger.debug('The data source answered a query with warnings', {
        ...this.#log.facts,
        warnings,
      });
    // A shortcut for the most common case: no alerts, neither now nor before.
    if (samples.length === 0 && this.#instances.size === 0 && !this.#log.isFlapping) return 0;
    const active = await this.#expand(samples, slot, span);
    const evaluation = this.#decide(active, slot, span);
    const outageAnnotation = evaluation.changes.some(isEnding)
      ? await this.#outageAnnotation(slot)
      : undefined;
    if (this.#log.isStopped) return samples.length;
    const final =
      outageAnnotation === undefined ? evaluation : this.#decide(active, slot, span, outageAnnotation);
    this.#apply(final, slot, span);
    this.#writeSeries(final, slot, span);
    return samples.length;
  }

  /** A paused rule queries nothing, and its alerts end regardless of `keep_firing_for`. */
  #endAlerts(slot: WallMs, span: Span): number {
    if (this.#log.isStopped) return 0;
    const evaluation = this.#decide([], slot, span);
    this.#apply(evaluation, slot, span);
    this.#writeSeries(evaluation, slot, span);
    return 0;
  }

  /**
   * Does not delay the evaluation. Writes follow one another, because the data source only accepts the samples of a
   * series in the order of time. The alerts are already on their way, so a failure is only logged.
   */
  #writeSeries(evaluation: RuleEvaluation, slot: WallMs, { traceparent }: Span): void {
    const { write } = this.#source.query;
    if (write === undefined) return;
    const samples = alertSamples(this.rule, evaluation);
    if (samples.length === 0) return;
    const { clock } = this.#deps;
    const deadline = clock.mono() + SERIES_TIMEOUT_MS;
    this.#written = this.#written
      .then(() => {
        const timeoutMs = Math.max(1, deadline - clock.mono());
        return write(samples, slot - this.#group.queryOffsetMs, { timeoutMs, traceparent });
      })
      .then(() => undefined, messageOf)
      .then((fault) => this.#log.seriesFault(fault));
  }

  /** Returns undefined if alerts whose series are gone may be resolved. */
  #outageAnnotation(slot: WallMs): Promise<LabelSet | undefined> {
    return this.#guard.outageAnnotation([this.#source], this.key, slot);
  }

  /** Calculates the new state without applying it. */
  #decide(
    active: readonly ActiveAlert[],
    slot: WallMs,
    { traceparent }: Span,
    outageAnnotation?: LabelSet,
  ): RuleEvaluation {
    const { isPaused = false } = this.rule;
    const timing = {
      forMs: this.rule.forMs,
      keepFiringForMs: isPaused ? 0 : this.rule.keepFiringForMs,
      dampedMs: (fingerprint: string) => (isPaused ? 0 : this.#flapping.dampedMs(fingerprint, slot)),
      intervalMs: this.#group.intervalMs,
      resendDelayMs: this.#deps.settings.resendDelayMs,
      limit: this.#group.limit,
    };
    return evaluateRule(this.#instances, active, timing, slot, traceparent, outageAnnotation);
  }

  /**
   * Applies the new state synchronously. Throws AppError if the evaluation failed, for example because of too
   * many alerts.
   */
  #apply({ changes, due, error, instances }: RuleEvaluation, slot: WallMs, span: Span): void {
    const { clock, deliver } = this.#deps;
    this.#instances = instances;
    this.#rows.write(
      instances,
      changes.map(({ fingerprint }) => fingerprint),
      slot,
    );
    for (const change of changes) {
      const { after, before, fingerprint } = change;
      const firedAt = before?.state.kind === 'firing' ? before.state.firedAt : undefined;
      this.#flapping.record(fingerprint, firedAt, after?.state.kind === 'firing', slot);
      this.#report(change, span);
    }
    this.#log.flapScore(this.#flapping.highestScore(slot));
    // Errors without changes are recorded together with all other failures.
    if (error === undefined || changes.length > 0) this.#record(slot, changes, error);
    if (due.length > 0)
      deliver(
        extendedIfLate(this.#outgoing(due, span.traceparent), clock.wall() - slot, this.#group.intervalMs),
      );
    if (error !== undefined && changes.length > 0) {
      this.#deps.emit(
        { type: 'dropped-at-limit', limit: 'rule group limit', value: this.#group.limit, what: error },
        span.traceparent,
      );
    }
    if (error !== undefined) throw AppError.invalid(error);
  }

  #runQuery(expr: string, slot: WallMs, { traceparent }: Span): Promise<QueryResult> {
    const { config, query } = this.#source;
    const timeoutMs = config.timeoutMs || this.#deps.settings.queryTimeoutMs;
    const { queryOffsetMs, request } = this.#group;
    const turn = this.#deps.guard.turnOf(this.#source, slot);
    return query.instant(expr, slot - queryOffsetMs, { timeoutMs, traceparent, request, turn });
  }

  /** Expands the templates again until all their queries are answered. */
  async #expand(samples: readonly Sample[], slot: WallMs, span: Span): Promise<readonly ActiveAlert[]> {
    const answers = new Map<string, readonly TemplateSample[] | AppError>();
    for (let round = 0; ; round++) {
      const { alerts, fault, missing } = await this.#expandOnce(samples, slot, answers);
      const isLast = missing.length === 0 || round === TEMPLATE_QUERY_ROUNDS_MAX || this.#log.isStopped;
      if (isLast) {
        this.#log.templateFault(fault);
        return alerts;
      }
      const asked = missing.map(async (expr) => {
        const isTooMany = answers.size >= TEMPLATE_QUERIES_MAX;
        if (!isTooMany) answers.set(expr, []);
        answers.set(expr, isTooMany ? TOO_MANY_QUERIES : await this.#answer(expr, slot, span));
      });
      await Promise.all(asked);
    }
  }

  /**
   * Works in slices, because a rule with 50,000 alerts would otherwise delay all other groups by a second.
   */
  async #expandOnce(samples: readonly Sample[], slot: WallMs, answers: KnownQueries): Promise<Expanded> {
    const expander = (this.#expander ??= new RuleExpander(this.rule, this.#deps.settings, this.#group.name));
    const activeSince = (fingerprint: Fingerprint): WallMs | undefined => {
      const state = this.#instances.get(fingerprint)?.state;
      return state === undefined || state.kind === 'resolved' ? undefined : state.activeAt;
    };
    const slices = expander.expand(samples, slot, answers, activeSince, this.#deps.templateReserve);
    for (;;) {
      const step = slices.next();
      if (step.done === true) return step.value;
      await delay(this.#deps.timers, 0);
      if (this.#log.isStopped) return { alerts: [], missing: [], fault: undefined };
    }
  }

  #answer(expr: string, slot: WallMs, span: Span): Promise<readonly TemplateSample[] | AppError> {
    return this.#runQuery(expr, slot, span).then(
      ({ samples }) => templateSamples(samples),
      (cause: unknown) => new AppError('unavailable', messageOf(cause)),
    );
  }

  #outgoing(instances: Iterable<Instance>, evaluation = ''): readonly OutgoingAlert[] {
    const { externalLabels } = this.#deps.settings;
    const generatorUrl = this.#source.query.link(this.rule.expr);
    return [...instances].flatMap((instance) => {
      const { annotations, labels, state, traceparent } = instance;
      if (state.kind === 'pending') return [];
      const [startsAt, endsAt, isResolved] = [state.firedAt, endOf(instance), state.kind === 'resolved'];
      const alert = { labels, annotations, startsAt, endsAt, isResolved, generatorUrl, traceparent };
      return [outgoingAlert(alert, externalLabels, evaluation)];
    });
  }

  currentAlerts(): readonly OutgoingAlert[] {
    return this.#outgoing([...this.#instances.values()].filter(({ lastSentAt }) => lastSentAt !== undefined));
  }

  #report({ after, before, fingerprint }: InstanceChange, span: Span): void {
    const from = alertStateOf(before?.state);
    const to = alertStateOf(after?.state);
    if (from === to) return;
    const value = String((after ?? before)?.value ?? '');
    this.#deps.emit(
      {
        type: 'rule-state-changed',
        rule: this.rule.name,
        group: this.#group.name,
        fingerprint,
        from,
        to,
        value,
      },
      span.traceparent,
    );
  }

  #record(slot: WallMs, changes: readonly InstanceChange[], error = ''): void {
    const transitions = prometheusTransitions(this.#instances, changes, error);
    this.#deps.history.record(this.#historyRule, slot, transitions);
  }
}
