/**
 * @module scheduler-service/rules/rule-runner
 *
 * The interface of all kinds of rules: they are evaluated at a slot, show alerts, and pass their state on to
 * their successor.
 *
 * Invariants of every runner:
 * - Nothing is awaited between the answer of the query and the new state. So a reload that takes over the
 *   instances always finds them before or after an evaluation, never in between.
 * - A stopped runner changes nothing any more, even if a late answer arrives.
 */
import type { Random, Seams, Tracer, WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';
import type {
  Flapping,
  GrafanaInstance,
  GrafanaInstances,
  GrafanaRule,
  Instance,
  Instances,
  Rule,
} from '@tocsin/scheduler-evaluation';
import type { TemplateReserve } from '@tocsin/templates';
import type { Emit } from '../emitter.ts';
import type { StateHistory } from '../history/state-history.ts';
import type { InstanceRows } from './instance-rows.ts';
import type { InstanceStore, RuleKey, StoredInstance } from './instance-store.ts';
import type { OutgoingAlert } from '../outgoing-alert.ts';
import type { SchedulerSettings } from '../settings.ts';
import type { SourceGuard } from '../sources/source-guard.ts';

export interface RunnerDeps extends Seams {
  readonly random: Random;
  readonly tracer: Tracer;
  readonly emit: Emit;
  readonly settings: SchedulerSettings;
  readonly instances: InstanceStore;
  readonly history: StateHistory;
  readonly guard: SourceGuard;
  /** The annotations of all rules share it. */
  readonly templateReserve: TemplateReserve;
  /** Adds alerts to the queues of all alertmanagers. Never waits. */
  readonly deliver: (alerts: readonly OutgoingAlert[]) => void;
  /**
   * Delay between a tick and the evaluation of a Grafana rule, so that not all rules query at the same time.
   */
  readonly startDelayMs?: (key: RuleKey) => number;
}

export interface RuleRunner {
  readonly rule: Rule | GrafanaRule;
  readonly key: RuleKey;
  readonly status: RuleStatus;
  /** The most severe state of its alerts. */
  readonly state: RuleState;
  /** The alerts for the APIs, without inactive ones. */
  alerts(): Iterable<ShownAlert>;
  /** The number of alerts in the state Normal. Only Grafana rules keep them. */
  readonly normalAlerts?: number;
  /** Evaluates the rule at this timestamp. Resolves to the number of samples and never rejects. */
  evaluate(slot: WallMs): Promise<number>;
  /**
   * Resolves when the series `ALERTS` of the last evaluation are written, or could not be written. Missing for rules
   * without these series. Never rejects.
   */
  readonly written?: Promise<void>;
  /** All alerts that were sent before and still matter. A new alertmanager must get them. */
  currentAlerts(): readonly OutgoingAlert[];
  /** Restores the state from the previous runner or from the store. Call this before the first evaluation. */
  restore(snapshot: RuleSnapshot): void;
  /** From now on, evaluations of this runner have no effect. */
  stop(): RuleSnapshot;
  /** Deletes the rows of the rule. Call this when the rule was deleted. */
  forget(at: WallMs): void;
}

/** A rule as the APIs show it. */
export type ShownRule = Pick<RuleRunner, 'rule' | 'key' | 'status' | 'state' | 'alerts'>;

export type RuleState = 'inactive' | 'pending' | 'firing' | 'recovering';

export interface ShownAlert {
  readonly labels: LabelSet;
  readonly annotations: LabelSet;
  /** In the terms of the kind of rule. */
  readonly state: string;
  readonly activeAt: WallMs;
  /** Since this time, the condition is not met, but the alert keeps firing. */
  readonly keepFiringSince: WallMs | undefined;
  readonly value: number;
  /** How often it recently started or stopped firing. */
  readonly flapScore?: number;
}

/** The state of a rule: rows of the store, or the state of the runner before a reload. */
export type RuleSnapshot =
  | { readonly kind: 'stored'; readonly rows: readonly StoredInstance[] }
  | {
      readonly kind: 'prometheus';
      readonly instances: Instances;
      readonly rows: InstanceRows<Instance>;
      readonly flapping: Flapping;
    }
  | {
      readonly kind: 'grafana';
      readonly instances: GrafanaInstances;
      readonly rows: InstanceRows<GrafanaInstance>;
      readonly flapping: Flapping;
      /** If it differs, the instances belong to another version of the rule. */
      readonly stateFingerprint: string;
    };

/** `nodata` means that a query of a Grafana rule found nothing. */
type RuleHealth = 'unknown' | 'ok' | 'nodata' | 'err';

export interface RuleStatus {
  readonly health: RuleHealth;
  /** '' if the last evaluation succeeded. */
  readonly lastError: string;
  /** Why the last evaluation failed, if that is known. */
  readonly cause?: 'timeout' | 'login-refused' | 'no-source' | undefined;
  readonly evaluationSeconds: number;
  /** Start of the last evaluation; undefined before the first. */
  readonly lastEvaluation: WallMs | undefined;
}

export const notEvaluated: RuleStatus = {
  health: 'unknown',
  lastError: '',
  evaluationSeconds: 0,
  lastEvaluation: undefined,
};

export const isAlerting = ({ kind }: Rule | GrafanaRule): boolean =>
  kind === 'alerting' || kind === 'grafana-alerting';
