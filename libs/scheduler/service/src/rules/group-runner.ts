/**
 * @module scheduler-service/rules/group-runner
 *
 * Runs the rules of one group in evaluation loops. Groups in Prometheus' model have a single loop, and so do
 * imported rules, because their order matters. Other Grafana rules have a loop each, so that a slow rule does
 * not delay the others. Groups share nothing but the queues of the alertmanagers.
 */
import type { WallMs } from '@tocsin/kernel';
import { evaluationStages, scheduleOf, tickScheduleOf, type Schedule } from '@tocsin/scheduler-evaluation';
import { ruleMetrics, tickMetrics } from '../metrics.ts';
import { EvaluationLoop, type Evaluation } from './evaluation-loop.ts';
import type { RuleKey } from './instance-store.ts';
import type { RuleSnapshot, RuleRunner, RunnerDeps, ShownRule } from './rule-runner.ts';
import { ruleRunnersOf } from './rule-runners.ts';
import { groupKeyOf, type LoadedGroup } from './rule-set.ts';

export interface GroupRunnerDeps extends RunnerDeps {
  readonly waitForTimeSlice?: () => Promise<void> | undefined;
  /** Called before the first evaluation of a group after its start. */
  readonly onFirstEvaluation?: (group: GroupRunner) => void;
  /** Called after each complete evaluation of a group. */
  readonly onEvaluated?: (group: GroupRunner) => void;
}

/**
 * Maximum number of rules that query their data source at the same time, in a group without `concurrency`. The
 * data source also has to answer other groups.
 */
const CONCURRENT_RULES_MAX = 4;

/** Grafana's rules are sent again after this time, whatever the settings say. */
const RESEND_DELAY_MAX_MS = 30_000;
/** Alertmanagers postpone a timeout no longer than this, so a longer report would only delay other alerts. */
const POSTPONED_MAX_MS = 15 * 60_000;

interface GroupSnapshot {
  readonly rules: ReadonlyMap<RuleKey, RuleSnapshot>;
  /** Slot of the last completed evaluation. */
  readonly lastSlot: WallMs | undefined;
}

/** A group as the APIs show it. */
export interface ShownGroup extends Pick<
  GroupRunner,
  'key' | 'file' | 'name' | 'intervalMs' | 'limit' | 'lastEvaluation' | 'evaluationSeconds'
> {
  readonly runners: readonly ShownRule[];
}

export class GroupRunner {
  readonly loaded: LoadedGroup;
  /** Unique among all groups: `file;name`. */
  readonly key: string;
  /** File or folder. */
  readonly file: string;
  /** Unique in `file`. */
  readonly name: string;
  readonly intervalMs: number;
  /** Maximum number of alerts of a rule; 0 for no limit. */
  readonly limit: number;
  readonly runners: readonly RuleRunner[];
  readonly #deps: GroupRunnerDeps;
  readonly #loops: readonly EvaluationLoop[];
  #isStarted = false;
  #isStopped = false;
  /** Rules of the loops that skipped slots before their last evaluation. */
  readonly #lateLoops = new Set<readonly (readonly RuleRunner[])[]>();
  /** The last slot of each rule whose evaluation has ended without a timeout, or else the start. */
  readonly #answeredAt = new Map<RuleRunner, WallMs>();
  #lastEvaluation: WallMs | undefined;
  /** Undefined before the first evaluation is complete. */
  #evaluationSeconds: number | undefined;

  constructor(loaded: LoadedGroup, deps: GroupRunnerDeps) {
    this.loaded = loaded;
    this.key = groupKeyOf(loaded);
    this.file = fileOf(loaded);
    this.name = loaded.group.name;
    this.intervalMs = loaded.group.intervalMs;
    this.limit = loaded.kind === 'prometheus' ? loaded.group.limit : 0;
    this.#deps = deps;
    this.runners = ruleRunnersOf(loaded, this.key, deps);
    this.#loops = this.#loopsOf(loaded);
  }

  /** Stays true after the stop. */
  get isStarted(): boolean {
    return this.#isStarted;
  }

  /** The last slot at which all rules were evaluated. */
  get lastSlot(): WallMs | undefined {
    const slots = this.#loops.map(({ lastSlot }) => lastSlot);
    return slots.reduce(
      (a, b) => (a === undefined || b === undefined ? undefined : Math.min(a, b)),
      slots[0],
    );
  }

  /** Whether this runner has completed an evaluation. Previous runners do not count. */
  get hasEvaluated(): boolean {
    return this.#evaluationSeconds !== undefined;
  }

  /** Start of the last evaluation, which may still be running. */
  get lastEvaluation(): WallMs | undefined {
    return this.#lastEvaluation;
  }

  get evaluationSeconds(): number {
    return this.#evaluationSeconds ?? 0;
  }

  /**
   * Whether alerts may time out because evaluations are late, skipped or run into their timeout. An alert is valid for
   * four periods, and is sent again after two at the latest.
   */
  get isBehind(): boolean {
    const { clock, settings } = this.#deps;
    const now = clock.wall();
    const overdueMs = 2 * Math.max(this.intervalMs, Math.min(settings.resendDelayMs, RESEND_DELAY_MAX_MS));
    const lostMs = 4 * Math.max(this.intervalMs, settings.resendDelayMs) + POSTPONED_MAX_MS;
    for (const [runner, at] of this.#answeredAt) {
      if (now - at <= overdueMs || now - at > lostMs) continue;
      const [alert] = runner.alerts();
      if (alert !== undefined) return true;
    }
    return false;
  }

  /** Restores the state from the previous runner of the group or from the store. */
  restore(snapshot: GroupSnapshot): void {
    for (const runner of this.runners) {
      const known = snapshot.rules.get(runner.key);
      if (known !== undefined) runner.restore(known);
    }
    for (const loop of this.#loops) loop.restore(snapshot.lastSlot);
  }

  start(): void {
    const { clock, meter } = this.#deps;
    this.#isStarted = true;
    for (const runner of this.runners) this.#answeredAt.set(runner, clock.wall());
    if (this.loaded.kind === 'prometheus') {
      meter.set(ruleMetrics.interval, this.intervalMs / 1000, this.#labels);
      meter.set(ruleMetrics.rules, this.runners.length, this.#labels);
      for (const counter of [
        ruleMetrics.evaluations,
        ruleMetrics.evaluationFailures,
        ruleMetrics.iterations,
        ruleMetrics.iterationsMissed,
      ]) {
        meter.add(counter, 0, this.#labels);
      }
    }
    for (const loop of this.#loops) loop.start();
  }

  stop(): GroupSnapshot {
    this.#isStopped = true;
    for (const loop of this.#loops) loop.stop();
    return {
      rules: new Map(this.runners.map((runner) => [runner.key, runner.stop()])),
      lastSlot: this.lastSlot,
    };
  }

  /** Resolves when all rules have written the series of their alerts. Never rejects. */
  async written(): Promise<void> {
    await Promise.all(this.runners.flatMap(({ written = [] }) => written));
  }

  /** Evaluates all rules in addition to their schedule. Never rejects. */
  async evaluateNow(): Promise<void> {
    await Promise.all(this.#loops.map((loop) => loop.evaluateNow()));
  }

  #loopsOf(loaded: LoadedGroup): readonly EvaluationLoop[] {
    if (loaded.kind === 'prometheus') {
      const stages = evaluationStages(
        loaded.group.rules.map(({ expr, kind, name }) => ({
          expression: expr,
          records: kind === 'recording' ? name : undefined,
          recordsAlerts: kind === 'alerting' && loaded.source.query.write !== undefined,
        })),
      );
      const runners = stages.map((stage) => stage.flatMap((index) => this.runners[index] ?? []));
      return [this.#loop(scheduleOf(loaded.group), runners, () => 0)];
    }
    const { group } = loaded;
    const { ticks } = this.#deps.settings;
    const isInOrder = ticks.jitter !== 'rule' && group.rules.some(({ original }) => original !== '');
    const loops = isInOrder ? [this.runners] : this.runners.map((runner) => [runner]);
    return loops.map((runners, index) => {
      const schedule = tickScheduleOf(group, group.rules[index]?.uid ?? '', ticks);
      const stages = runners.map((runner) => [runner]);
      return this.#loop(schedule, stages, () => this.#startDelayMs(runners));
    });
  }

  #startDelayMs([first]: readonly RuleRunner[]): number {
    return first === undefined ? 0 : (this.#deps.startDelayMs?.(first.key) ?? 0);
  }

  #loop(
    schedule: Schedule,
    stages: readonly (readonly RuleRunner[])[],
    delayMs: () => number,
  ): EvaluationLoop {
    return new EvaluationLoop(schedule, {
      ...this.#deps,
      delayMs,
      evaluate: (evaluation) => this.#evaluate(stages, evaluation),
      onEvaluated: () => this.#deps.onEvaluated?.(this),
    });
  }

  async #evaluate(stages: readonly (readonly RuleRunner[])[], { missed, slot }: Evaluation): Promise<void> {
    const { clock } = this.#deps;
    if (this.#lastEvaluation === undefined) this.#deps.onFirstEvaluation?.(this);
    const startedAt = clock.mono();
    this.#lastEvaluation = clock.wall();
    this.#count(stages, missed, slot);
    const own = this.loaded.kind === 'prometheus' ? this.loaded.group.concurrency : undefined;
    const concurrency = own ?? CONCURRENT_RULES_MAX;
    let samples = 0;
    for (const [index, stage] of stages.entries()) {
      // Later stages may read the alerts of earlier ones.
      if (index > 0) await this.written();
      const waiting = stage.values();
      const work = async (): Promise<void> => {
        for (const runner of waiting) {
          const slice = this.#deps.waitForTimeSlice?.();
          if (slice !== undefined) await slice;
          if (this.#isStopped) return;
          const count = await runner.evaluate(slot);
          samples += count;
          if (runner.status.cause !== 'timeout') this.#answeredAt.set(runner, slot);
        }
      };
      await Promise.all(Array.from({ length: Math.min(stage.length, concurrency) }, work));
      if (this.#isStopped) return;
    }
    const seconds = (clock.mono() - startedAt) / 1000;
    this.#evaluationSeconds = seconds;
    if (this.loaded.kind === 'prometheus') this.#measure(this.#lastEvaluation, seconds, samples);
  }

  /** Counts the evaluations that were due: the one that begins now, and those that were skipped before. */
  #count(stages: readonly (readonly RuleRunner[])[], missed: number, slot: WallMs): void {
    const { clock, logger, meter, settings } = this.#deps;
    if (missed > 0 && !this.#lateLoops.has(stages)) {
      logger.warn(
        'Skipped evaluations, because the previous one took longer than the interval; check the data source, or increase the interval',
        { group: this.name, file: this.file, missed },
      );
    }
    if (missed > 0) this.#lateLoops.add(stages);
    else this.#lateLoops.delete(stages);
    if (this.loaded.kind === 'prometheus') {
      meter.add(ruleMetrics.iterations, 1 + missed, this.#labels);
      meter.add(ruleMetrics.iterationsMissed, missed, this.#labels);
      return;
    }
    const org = String(settings.orgId);
    const runners = stages.flat();
    const dueAt = slot + this.#startDelayMs(runners);
    const behind = Math.max(0, clock.wall() - dueAt) / 1000;
    meter.set(tickMetrics.behind, behind, {});
    meter.observe(tickMetrics.periodicDuration, behind, {});
    for (const { rule } of runners) meter.add(tickMetrics.missed, missed, { org, name: rule.name });
  }

  #measure(begunAt: WallMs, seconds: number, samples: number): void {
    const { meter } = this.#deps;
    const sum = this.runners.reduce((total, { status }) => total + status.evaluationSeconds, 0);
    meter.observe(ruleMetrics.groupDuration, seconds, {});
    meter.set(ruleMetrics.lastDuration, seconds, this.#labels);
    meter.set(ruleMetrics.lastRuleDurationSum, sum, this.#labels);
    meter.set(ruleMetrics.lastEvaluation, begunAt / 1000, this.#labels);
    meter.set(ruleMetrics.lastSamples, samples, this.#labels);
  }

  get #labels(): { readonly rule_group: string } {
    return { rule_group: this.key };
  }
}

export const fileOf = (loaded: LoadedGroup): string =>
  loaded.kind === 'prometheus' ? loaded.group.file : loaded.group.folder;
