/**
 * @module scheduler-service/rules/grafana-rule-runner
 *
 * Evaluates a Grafana alert rule: queries its data sources, runs the expressions, updates its instances, and
 * writes the results to the store, the history, the event log and the alertmanagers.
 */
import { AppError, delay } from '@tocsin/kernel';
import type { Span, WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import {
  alertAnnotations,
  conditionResults,
  decodeGrafanaInstance,
  encodeGrafanaInstance,
  endsUnseen,
  evaluateGrafanaRule,
  Flapping,
  GrafanaExpander,
  hasChanged,
  loadedResults,
  Pipeline,
  resetGrafanaRule,
  RESOLVED_RETENTION_MS,
  sentAlert,
  stateFingerprint,
  stateText,
} from '@tocsin/scheduler-evaluation';
import type {
  ConditionResult,
  GrafanaAlert,
  GrafanaAlertRule,
  GrafanaEvaluation,
  GrafanaGroup,
  GrafanaInstance,
  GrafanaInstances,
  GrafanaResult,
  GrafanaTiming,
  GrafanaTransition,
  ResetReason,
} from '@tocsin/scheduler-evaluation';
import { EvaluationLog } from './evaluation-log.ts';
import { tickMetrics } from '../metrics.ts';
import { answerQueries } from './grafana-queries.ts';
import type { HistoryRule, Transition } from '../history/state-history.ts';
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
import { sourcesQueriedBy } from './rule-set.ts';
import type { LoadedSource } from './rule-set.ts';
import { textIn } from '../sources/query-window.ts';
import { canBeHeld, isOutage, noGuard } from '../sources/source-guard.ts';
import type { SourceGuard } from '../sources/source-guard.ts';
import { tenantParameter } from '../settings.ts';

/** The same as in Grafana, where no setting changes it. */
const RESEND_DELAY_MS = 30_000;

const instanceCodec: InstanceCodec<GrafanaInstance> = {
  encode: encodeGrafanaInstance,
  decode: decodeGrafanaInstance,
  // A normal instance only needs a row as long as its resolved alert is sent again.
  endOf: ({ endsAt, resolvedAt, state }) => {
    if (state !== 'Normal') return undefined;
    return resolvedAt === undefined ? endsAt : resolvedAt + RESOLVED_RETENTION_MS;
  },
};

const isStored = (instance: GrafanaInstance | undefined): boolean =>
  instance !== undefined && (instance.state !== 'Normal' || instance.resolvedAt !== undefined);

export class GrafanaRuleRunner implements RuleRunner {
  readonly rule: GrafanaAlertRule;
  readonly key: RuleKey;
  readonly #sources: ReadonlyMap<string, LoadedSource>;
  readonly #deps: RunnerDeps;
  readonly #guard: SourceGuard;
  readonly #pipeline: Pipeline;
  readonly #expander: GrafanaExpander;
  readonly #timing: GrafanaTiming;
  readonly #stateFingerprint: string;
  readonly #historyRule: HistoryRule;
  readonly #log: EvaluationLog;
  readonly #flapping = new Flapping(0);
  #instances: GrafanaInstances = new Map();
  #rows: InstanceRows<GrafanaInstance>;
  /** Whether the instances come from the store and their series were not queried since. */
  #isRestored = false;
  /** Whether the last evaluation returned no data. */
  #hasNoData = false;

  /** Throws AppError `invalid` for invalid queries, which are already rejected when rules are read. */
  constructor(
    rule: GrafanaAlertRule,
    key: RuleKey,
    group: GrafanaGroup,
    groupKey: string,
    sources: ReadonlyMap<string, LoadedSource>,
    deps: RunnerDeps,
  ) {
    this.rule = rule;
    this.key = key;
    this.#sources = sources;
    this.#deps = deps;
    this.#pipeline = new Pipeline(rule.data, rule.condition);
    const expressions = this.#pipeline.sources.map((query) => textIn(query, 'expr'));
    this.#guard = canBeHeld(rule, expressions) ? deps.guard : noGuard;
    // Templates of Grafana's rules build links to dashboards and to Explore from `externalURL`.
    const { externalUrl, grafanaUrl } = deps.settings;
    this.#expander = new GrafanaExpander(rule, group.folder, grafanaUrl || externalUrl);
    this.#rows = new InstanceRows(key, instanceCodec, deps.instances);
    this.#stateFingerprint = stateFingerprint(rule, group.folder);
    this.#log = new EvaluationLog({ rule: rule.name, group: group.name, file: group.folder }, groupKey, deps);
    this.#timing = {
      forMs: rule.forMs,
      failureForMs: deps.settings.isPendingIgnoredForNoDataAndError ? 0 : rule.forMs,
      keepFiringForMs: rule.keepFiringForMs,
      noDataState: rule.noDataState,
      execErrState: rule.execErrState,
      missingSeriesEvalsToResolve: rule.missingSeriesEvalsToResolve,
      intervalMs: group.intervalMs,
      resendDelayMs: RESEND_DELAY_MS,
      resolvedRetentionMs: RESOLVED_RETENTION_MS,
    };
    const { condition, dashboardUid, folderUid, name, panelId, uid } = rule;
    const { folder, name: groupName } = group;
    this.#historyRule = {
      uid,
      title: name,
      group: groupName,
      folderUid,
      folder,
      condition,
      dashboardUid,
      panelId,
    };
  }

  get status(): RuleStatus {
    const { status } = this.#log;
    return status.health === 'ok' && this.#hasNoData ? { ...status, health: 'nodata' } : status;
  }

  get state(): RuleState {
    const states = new Set([...this.#instances.values()].map(({ state }) => state));
    if (states.has('Alerting')) return 'firing';
    if (states.has('Recovering')) return 'recovering';
    return states.has('Pending') ? 'pending' : 'inactive';
  }

  *alerts(): Generator<ShownAlert> {
    const now = this.#deps.clock.wall();
    for (const instance of this.#instances.values()) {
      const { labels, startsAt, state, values } = instance;
      if (state === 'Normal') continue;
      yield {
        labels,
        annotations: instance.annotations,
        state: stateText(instance),
        activeAt: startsAt,
        keepFiringSince: state === 'Recovering' ? startsAt : undefined,
        value: values.get(this.rule.condition)?.value ?? Number.NaN,
        flapScore: this.#flapping.score(labels.fingerprint, now),
      };
    }
  }

  get normalAlerts(): number {
    let count = 0;
    for (const { state } of this.#instances.values()) if (state === 'Normal') count++;
    return count;
  }

  restore(snapshot: RuleSnapshot): void {
    if (snapshot.kind === 'stored') {
      this.#instances = this.#rows.read(snapshot.rows);
      this.#isRestored = true;
    } else if (snapshot.kind === 'grafana') {
      this.#instances = snapshot.instances;
      this.#rows = snapshot.rows;
      this.#flapping.copyFrom(snapshot.flapping);
    }
    const isEdited = snapshot.kind === 'grafana' && snapshot.stateFingerprint !== this.#stateFingerprint;
    if (this.rule.isPaused) this.#reset('Paused');
    else if (isEdited) this.#reset('Updated');
  }

  stop(): RuleSnapshot {
    this.#log.stop();
    return {
      kind: 'grafana',
      instances: this.#instances,
      rows: this.#rows,
      flapping: this.#flapping,
      stateFingerprint: this.#stateFingerprint,
    };
  }

  forget(): void {
    this.#reset('RuleDeleted');
    this.#log.flapScore(0);
  }

  async evaluate(slot: WallMs): Promise<number> {
    if (this.rule.isPaused) return 0;
    const samples = await this.#log.watch((span) => this.#evaluate(slot, span));
    const { meter, settings } = this.#deps;
    const { evaluationSeconds, health } = this.#log.status;
    const labels = { org: String(settings.orgId) };
    meter.add(tickMetrics.evaluations, 1, labels);
    meter.add(tickMetrics.evaluationFailures, health === 'err' ? 1 : 0, labels);
    meter.observe(tickMetrics.evaluationDuration, evaluationSeconds, labels);
    return samples;
  }

  /** Even if an error only changes the states of alerts, it is also reported as the error of the rule. */
  async #evaluate(slot: WallMs, span: Span): Promise<number> {
    const found = await this.#query(slot, span);
    const results = await this.#expand(found, slot);
    if (this.#log.isStopped) return found.length;
    this.#hasNoData = found.some(({ state }) => state === 'NoData');
    const { intervalMs } = this.#timing;
    const known = this.#isRestored ? seenAt(this.#instances, slot - intervalMs) : this.#instances;
    const decide = (outageAnnotation?: LabelSet): GrafanaEvaluation =>
      evaluateGrafanaRule(known, results, this.#timing, slot, span.traceparent, outageAnnotation);
    const evaluation = decide();
    const failure = found.find((result) => result.failure !== undefined)?.failure;
    // An alert that keeps firing because of `execErrState` needs the annotations, too, or it would inhibit forever.
    const isInDoubt =
      evaluation.transitions.some(endsUnseen) || (isOutage(failure?.error) && this.state === 'firing');
    const outageAnnotation = isInDoubt
      ? await this.#guard.outageAnnotation(sourcesQueriedBy(this.rule.data, this.#sources), this.key, slot)
      : undefined;
    if (this.#log.isStopped) return found.length;
    this.#apply(
      outageAnnotation === undefined ? evaluation : decide(outageAnnotation),
      slot,
      span.traceparent,
    );
    if (failure !== undefined)
      throw new AppError(failure.error.code, `${failure.refId}: ${failure.error.message}`, {
        facts: failure.error.facts,
      });
    return found.length;
  }

  async #query(slot: WallMs, { traceparent }: Span): Promise<readonly ConditionResult[]> {
    const { guard, random, settings, timers } = this.#deps;
    const answers = await answerQueries(
      this.#pipeline.sources,
      slot,
      traceparent,
      () => this.#log.isStopped,
      {
        timers,
        random,
        guard,
        sources: this.#sources,
        attempts: settings.attempts,
        timeoutMs: settings.queryTimeoutMs,
      },
    );
    for (const { dataSourceUid, refId } of this.#pipeline.sources) {
      const [source, answer] = [this.#sources.get(dataSourceUid), answers.get(refId)];
      if (source !== undefined && answer !== undefined)
        this.#guard.onQuery(source, !('error' in answer && isOutage(answer.error)));
    }
    const results = this.#pipeline.run(answers, slot, loadedResults(this.#instances));
    return conditionResults(this.#pipeline, results, settings.resultsPerRuleMax);
  }

  /**
   * Works in slices, because a rule with 50,000 alerts would otherwise delay all other groups by a second.
   */
  async #expand(found: readonly ConditionResult[], slot: WallMs): Promise<readonly GrafanaResult[]> {
    const slices = this.#expander.expand(found, slot, this.#deps.templateReserve);
    for (;;) {
      const step = slices.next();
      if (step.done === true) {
        this.#log.templateFault(step.value.fault);
        return step.value.results;
      }
      await delay(this.#deps.timers, 0);
      if (this.#log.isStopped) return [];
    }
  }

  #reset(reason: ResetReason): void {
    if (this.#instances.size === 0) return;
    const now = this.#deps.clock.wall();
    this.#apply(resetGrafanaRule(this.#instances, reason, now), now, '');
  }

  #apply({ due, instances, transitions }: GrafanaEvaluation, at: WallMs, traceparent: string): void {
    this.#instances = instances;
    this.#isRestored = false;
    const changed = transitions.filter(({ after, before }) => hasChanged(before, after));
    const stored = changed.filter(({ after, before }) => isStored(before) || isStored(after));
    this.#rows.write(
      instances,
      stored.map(({ fingerprint }) => fingerprint),
      at,
    );
    this.#deps.history.record(this.#historyRule, at, transitions.map(historyTransition));
    for (const transition of changed) {
      const { after, before, fingerprint } = transition;
      const firedAt = before?.state === 'Alerting' ? before.firedAt : undefined;
      this.#flapping.record(fingerprint, firedAt, after.state === 'Alerting', at);
      this.#report(transition, traceparent);
    }
    this.#log.flapScore(this.#flapping.highestScore(at));
    const alerts = due.map((alert) => this.#outgoing(alert, traceparent));
    this.#deps.deliver(extendedIfLate(alerts, this.#deps.clock.wall() - at, this.#timing.intervalMs));
  }

  #report({ after, before, fingerprint }: GrafanaTransition, traceparent: string): void {
    // Series that appear and disappear without an alert are not reported.
    if ((before?.state ?? 'Normal') === 'Normal' && after.state === 'Normal') return;
    const from = before === undefined ? 'Normal' : stateText(before);
    const to = stateText(after);
    const { group, rule } = this.#log.facts;
    const value = String(after.values.get(this.rule.condition)?.value ?? '');
    this.#deps.emit({ type: 'rule-state-changed', rule, group, fingerprint, from, to, value }, traceparent);
  }

  currentAlerts(): readonly OutgoingAlert[] {
    return [...this.#instances.values()].flatMap((instance) => {
      const alert = sentAlert(instance, this.#timing);
      return alert === undefined ? [] : [this.#outgoing(alert)];
    });
  }

  #outgoing({ instance, ...alert }: GrafanaAlert, evaluation = ''): OutgoingAlert {
    const { externalLabels, externalUrl, grafanaUrl, orgId } = this.#deps.settings;
    return outgoingAlert(
      {
        ...alert,
        annotations: alertAnnotations(instance, this.rule, String(orgId), grafanaUrl),
        generatorUrl: `${externalUrl}/alerting/grafana/${this.rule.uid}/view?orgId=${orgId}${tenantParameter(this.#deps.settings)}`,
        traceparent: instance.traceparent,
      },
      externalLabels,
      evaluation,
    );
  }
}

/** Series that were missing while the scheduler was down are only counted as missing from now on. */
const seenAt = (instances: GrafanaInstances, at: WallMs): GrafanaInstances =>
  new Map(
    [...instances].map(([fingerprint, instance]) => [
      fingerprint,
      { ...instance, lastEvaluatedAt: Math.max(instance.lastEvaluatedAt, at) },
    ]),
  );

const historyTransition = ({ after, before }: GrafanaTransition): Transition => ({
  labels: after.labels,
  previous: before === undefined ? 'Normal' : stateText(before),
  current: stateText(after),
  values: Object.fromEntries([...after.values].map(([refId, { value }]) => [refId, value ?? Number.NaN])),
  error: after.error,
});
