/**
 * @module scheduler-service/dry-run
 *
 * Evaluates rules at times in the past or in a test, with the same runners as in production and as fast as
 * the data source answers. The alerts are collected instead of sent.
 */
import { AppError, noMeter, noTracer } from '@tocsin/kernel';
import type { Logger, Random, Timers, WallMs } from '@tocsin/kernel';
import { annotationReserve } from '@tocsin/scheduler-evaluation';
import { InstanceStore } from '../rules/instance-store.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import { isAlerting } from '../rules/rule-runner.ts';
import type { RuleRunner, RunnerDeps, ShownAlert } from '../rules/rule-runner.ts';
import { ruleRunnersOf } from '../rules/rule-runners.ts';
import type { LoadedGroup } from '../rules/rule-set.ts';
import type { SchedulerSettings } from '../settings.ts';
import { noGuard } from '../sources/source-guard.ts';

export interface DryRunDeps {
  /** Real timers, used for queries. */
  readonly timers: Timers;
  readonly random: Random;
  readonly settings: SchedulerSettings;
  /**
   * Whether recording rules write to their data source. If missing, they are skipped, because the data source
   * already has their samples.
   */
  readonly isRecording?: boolean;
}

export interface DryRunRule {
  readonly name: string;
  readonly loaded: LoadedGroup;
  readonly rule: RuleRunner['rule'];
  /** Includes pending alerts. */
  readonly alerts: () => Iterable<ShownAlert>;
  /** Rejects with AppError if the rule fails. */
  readonly evaluate: (at: WallMs) => Promise<void>;
  /** Names the rule in an error. */
  readonly failure: (message: string) => AppError;
}

export class DryRun {
  readonly rules: readonly DryRunRule[];
  /** The alerts that would have been sent, oldest first. */
  readonly sent: { readonly at: WallMs; readonly alerts: readonly OutgoingAlert[] }[] = [];
  readonly #deps: DryRunDeps;
  #now: WallMs = 0;

  /** Recording rules are left out, unless `isRecording` is set. */
  constructor(groups: readonly LoadedGroup[], deps: DryRunDeps) {
    this.#deps = deps;
    const runnerDeps = this.#runnerDeps();
    this.rules = groups.flatMap((loaded) =>
      ruleRunnersOf(loaded, loaded.group.name, runnerDeps)
        .filter(({ rule }) => deps.isRecording === true || isAlerting(rule))
        .map((runner) => {
          const { rule } = runner;
          const failure = (message: string): AppError =>
            AppError.invalid(`rule ${rule.name} of group ${loaded.group.name}: ${message}`);
          return {
            name: rule.name,
            loaded,
            rule,
            alerts: () => runner.alerts(),
            failure,
            evaluate: async (at) => {
              this.#now = at;
              await runner.evaluate(at);
              await runner.written;
              if (runner.status.lastError !== '') throw failure(runner.status.lastError);
            },
          };
        }),
    );
  }

  /** Evaluates all rules in order, regardless of their intervals. Rejects with AppError if a rule fails. */
  async evaluate(at: WallMs): Promise<void> {
    for (const rule of this.rules) await rule.evaluate(at);
  }

  #runnerDeps(): RunnerDeps {
    const { random, settings, timers } = this.#deps;
    const silent: Logger = {
      debug: () => undefined,
      info: () => undefined,
      warn: () => undefined,
      error: () => undefined,
      with: () => silent,
    };
    const store = {
      merge: () => Promise.resolve(),
      load: () => Promise.resolve([]),
      remove: () => Promise.resolve(),
      collectGarbage: () => Promise.resolve(0),
      close: () => Promise.resolve(),
    };
    const shared = { logger: silent, meter: noMeter, timers, random };
    return {
      ...shared,
      clock: { wall: () => this.#now, mono: () => 0 },
      tracer: noTracer,
      settings,
      instances: new InstanceStore(settings.tenant, settings.outageToleranceMs, { ...shared, store }),
      emit: () => undefined,
      templateReserve: annotationReserve(),
      history: { record: () => undefined },
      guard: noGuard,
      deliver: (alerts) => {
        if (alerts.length > 0) this.sent.push({ at: this.#now, alerts });
      },
    };
  }
}
