/**
 * Grafana rules after decoding (tests/conformance/spec/rules.md 1.1 to 1.4): defaults are filled in and durations are in
 * milliseconds. They do not depend on the format of files and APIs.
 */
import type { NotificationSettings } from '@tocsin/config-files';
import type { LabelSet } from '@tocsin/model';

/** The JSON of a query, unchanged. Only the data source or the expression knows its content. */
export type QueryModel = Readonly<Record<string, unknown>>;

/** The data source of server-side expressions. */
export const EXPRESSION_SOURCE = '__expr__';
export const OLD_EXPRESSION_SOURCE = '-100';

export interface GrafanaQuery {
  /** Unique within the rule. */
  readonly refId: string;
  readonly queryType: string;
  /** Milliseconds before the evaluation time. `fromMs` > `toMs`. Expressions ignore it, and may have any. */
  readonly range: { readonly fromMs: number; readonly toMs: number };
  /** `EXPRESSION_SOURCE` for expressions. */
  readonly dataSourceUid: string;
  /** Set if an expression was written with `OLD_EXPRESSION_SOURCE`, so that the APIs can return that. */
  readonly hasOldSource?: true;
  readonly model: QueryModel;
}

export type NoDataOption = 'NoData' | 'Alerting' | 'OK' | 'KeepLast';
export type ErrorOption = 'Error' | 'Alerting' | 'OK' | 'KeepLast';

/** Replaces an empty name of a label or annotation, because alertmanagers refuse alerts that have one. */
export const EMPTY_NAME = '__empty_label_key__';

interface GrafanaRuleBase {
  /** Unique within the tenant. It has 1 to 40 letters, digits, `-` and `_`. */
  readonly uid: string;
  /** The title, which becomes the label `alertname`. */
  readonly name: string;
  readonly folderUid: string;
  /** Not empty, unless the rule has a `skipReason`. */
  readonly data: readonly GrafanaQuery[];
  readonly isPaused: boolean;
  /** Templates. */
  readonly labels: LabelSet;
  /** YAML of the Prometheus rule from which this one was imported. Empty if there is none. */
  readonly original: string;
  /** Why a stored rule is not evaluated. It has no queries then. */
  readonly skipReason?: string;
}

export interface GrafanaAlertRule extends GrafanaRuleBase {
  readonly kind: 'grafana-alerting';
  /** The refId whose result decides whether the alert fires. */
  readonly condition: string;
  readonly noDataState: NoDataOption;
  readonly execErrState: ErrorOption;
  /** With 0 the alert fires at once. */
  readonly forMs: number;
  /** How long an alert stays in the state `Recovering`. */
  readonly keepFiringForMs: number;
  /** After this many evaluations without a series its instance ends. At least 1. The default of Grafana is 2. */
  readonly missingSeriesEvalsToResolve: number;
  /** Set if the rule was written with the default of that field, so that the APIs can return it. */
  readonly namesDefaultMissingEvals?: true;
  /** Templates. */
  readonly annotations: LabelSet;
  /** Empty if there is none. */
  readonly dashboardUid: string;
  /** 0 if there is none. */
  readonly panelId: number;
  readonly notificationSettings: NotificationSettings | undefined;
  /** The durations in these settings that are not spelt as we do, such as `24h`. Terraform compares them as texts. */
  readonly writtenTimings?: Readonly<Record<string, string>>;
}

export interface GrafanaRecordingRule extends GrafanaRuleBase {
  readonly kind: 'grafana-recording';
  readonly metric: string;
  /** The refId whose result is recorded. */
  readonly from: string;
  /** Empty for the default data source. */
  readonly targetDataSourceUid: string;
  /** They have no effect, but the APIs return them. */
  readonly annotations?: LabelSet;
}

export type GrafanaRule = GrafanaAlertRule | GrafanaRecordingRule;

/** Rules in one folder that are evaluated with the same interval. */
export interface GrafanaGroup {
  /** The full path of the folder, such as `A/B`. */
  readonly folder: string;
  readonly folderUid: string;
  /** Unique within the folder. */
  readonly name: string;
  /** A multiple of 10 seconds. */
  readonly intervalMs: number;
  readonly rules: readonly GrafanaRule[];
}
