/**
 * @module scheduler-service/rules/recording-rule-runner
 *
 * Evaluates a Prometheus or Grafana recording rule, and writes the results to a data source that accepts
 * samples. Without such a data source, the rule is not evaluated and has an error.
 */
import { AppError } from '@tocsin/kernel';
import type { WallMs } from '@tocsin/kernel';
import type { Fingerprint, LabelSet } from '@tocsin/model';
import type { GrafanaRecordingRule, RecordingRule, Sample } from '@tocsin/scheduler-evaluation';
import { EvaluationLog } from './evaluation-log.ts';
import type { RuleFacts } from './evaluation-log.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import { notEvaluated } from './rule-runner.ts';
import type {
  RuleSnapshot,
  RuleRunner,
  RuleState,
  RuleStatus,
  RunnerDeps,
  ShownAlert,
} from './rule-runner.ts';
import type { RuleKey } from './instance-store.ts';
import type { LoadedSource } from './rule-set.ts';
import type { QueryOptions } from '../sources/data-source.ts';
import type { WrittenSample } from '../sources/remote-write.ts';

/** The differences between Prometheus and Grafana rules. */
export interface Recording {
  readonly facts: RuleFacts;
  /** Undefined if the rule names no known data source. */
  readonly target: LoadedSource | undefined;
  /** Timestamp of the samples of a slot. */
  readonly timeOf: (slot: WallMs) => WallMs;
  /** Returns samples with their final labels, including `__name__`. Rejects with AppError. */
  readonly samples: (slot: WallMs, options: QueryOptions) => Promise<readonly Sample[]>;
}

const NO_TARGET: RuleStatus = {
  ...notEvaluated,
  health: 'err',
  lastError:
    'recording rules are not evaluated: no data source accepts their samples; set its remote_write_path, or let the data source evaluate this rule',
};

export class RecordingRuleRunner implements RuleRunner {
  readonly rule: RecordingRule | GrafanaRecordingRule;
  readonly key: RuleKey;
  readonly state: RuleState = 'inactive';
  readonly #recording: Recording;
  readonly #deps: RunnerDeps;
  readonly #log: EvaluationLog;
  /** The series of the last evaluation. Those that are missing now get a stale marker. */
  #written: ReadonlyMap<Fingerprint, LabelSet> = new Map();

  constructor(
    rule: RecordingRule | GrafanaRecordingRule,
    key: RuleKey,
    recording: Recording,
    groupKey: string,
    deps: RunnerDeps,
  ) {
    this.rule = rule;
    this.key = key;
    this.#recording = recording;
    this.#deps = deps;
    this.#log = new EvaluationLog(recording.facts, groupKey, deps);
  }

  get status(): RuleStatus {
    return this.#recording.target?.query.write === undefined ? NO_TARGET : this.#log.status;
  }

  evaluate(slot: WallMs): Promise<number> {
    const { samples: find, target, timeOf } = this.#recording;
    const isPaused = this.rule.isPaused === true;
    if (target?.query.write === undefined || isPaused) return Promise.resolve(0);
    const { write } = target.query;
    return this.#log.watch(async ({ traceparent }) => {
      const timeoutMs = target.config.timeoutMs || this.#deps.settings.queryTimeoutMs;
      const options = { timeoutMs, traceparent, turn: this.#deps.guard.turnOf(target, slot) };
      const samples = await find(slot, options);
      const found = new Map(samples.map(({ labels }) => [labels.fingerprint, labels]));
      if (found.size < samples.length)
        throw AppError.invalid('vector contains metrics with the same labelset after applying rule labels');
      const ended = [...this.#written].flatMap(([fingerprint, labels]): readonly WrittenSample[] =>
        found.has(fingerprint) ? [] : [{ labels, value: 'stale' }],
      );
      if (this.#log.isStopped) return samples.length;
      await write([...samples, ...ended], timeOf(slot), options);
      this.#written = found;
      return samples.length;
    });
  }

  alerts(): readonly ShownAlert[] {
    return [];
  }
  currentAlerts(): readonly OutgoingAlert[] {
    return [];
  }
  restore(): void {}
  stop(): RuleSnapshot {
    this.#log.stop();
    return { kind: 'stored', rows: [] };
  }
  forget(): void {}
}
