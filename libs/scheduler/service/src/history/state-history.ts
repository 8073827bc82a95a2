/**
 * @module scheduler-service/history/state-history
 *
 * The port through which rule runners report the result of an evaluation for each instance.
 */
import type { WallMs } from '@tocsin/kernel';
import type { LabelSet } from '@tocsin/model';

/** The description of a rule in the history. Each runner creates it once, and all transitions share it. */
export interface HistoryRule {
  /** Prometheus rules have no UID; their key is used instead. */
  readonly uid: string;
  readonly title: string;
  readonly group: string;
  readonly folderUid: string;
  /** Full path of the folder, or the rule file. */
  readonly folder: string;
  /** The refId whose value decides whether the alert fires; `query` for Prometheus rules. */
  readonly condition: string;
  /** '' if there is none. */
  readonly dashboardUid: string;
  /** 0 if there is none. */
  readonly panelId: number;
}

/** The state of an instance before and after one evaluation. Both may be equal. */
export interface Transition {
  readonly labels: LabelSet;
  /**
   * Grafana's name of the state, with its reason: `Normal`, `Alerting (NoData)`, `Normal (Error, KeepLast)`.
   */
  readonly previous: string;
  readonly current: string;
  /** By refId. */
  readonly values: Readonly<Record<string, number>>;
  /** '' if there is none. */
  readonly error: string;
}

export interface StateHistory {
  /**
   * Records all instances of the evaluation at `at`, changed or not. State changes go to the history, and the
   * last evaluations of each instance can be queried. Never waits and never throws.
   */
  record(rule: HistoryRule, at: WallMs, transitions: readonly Transition[]): void;
}
