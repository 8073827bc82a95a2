/** The settings of the scheduler. The app sets all of them, so none is optional. */
import type { AdminApiPolicy } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { Tenant } from '@tocsin/model';
import type { Ticks } from '@tocsin/scheduler-evaluation';
import type { AlertmanagersChoice } from './alertmanagers/alertmanager-link.ts';
import type { Attempts } from './rules/grafana-queries.ts';

export interface SchedulerSettings {
  readonly tenant: Tenant;
  /** Whether the process serves other tenants, too, so that links must name this one. */
  readonly isOneOfMany?: boolean;
  /** Name of this replica in events and in the batches that it sends. */
  readonly replica: string;
  /**
   * Added to alerts that do not have these labels. They must be the same on all replicas, because alerts with
   * different labels are different alerts. A reload may replace them.
   */
  readonly externalLabels: LabelSet;
  /** `$externalURL` in templates. Does not end with a slash. */
  readonly externalUrl: string;
  /** Where people reach Grafana, without a slash at the end. Empty if it is unknown. */
  readonly grafanaUrl: string;
  /** The Grafana organisation whose provisioned rules are evaluated. */
  readonly orgId: number;
  /** Whether the data source evaluates the Prometheus rule files, too, so that their recording rules are left out. */
  readonly isAlertingOnly: boolean;
  /** Maximum number of rules in a group that is written through Grafana's APIs; 0 for no limit. */
  readonly groupRulesMax: number;
  /** The release of this program. */
  readonly version?: string;
  /** Default for groups without `interval`. */
  readonly evaluationIntervalMs: number;
  /** Default for groups without `query_offset`. */
  readonly queryOffsetMs: number;
  /** Determines when Grafana rules are evaluated. */
  readonly ticks: Ticks;
  /** If false, rules are loaded and shown, but not evaluated. */
  readonly isEvaluating: boolean;
  /** Alerts are sent again at this interval: firing ones always, resolved ones for 15 minutes. */
  readonly resendDelayMs: number;
  /** Timeout of a query. Data sources can have their own. */
  readonly queryTimeoutMs: number;
  /** Retries of queries within one evaluation of a Grafana rule. */
  readonly attempts: Attempts;
  /** Maximum number of results of a Grafana rule. With more, the evaluation fails. 0 or less for no limit. */
  readonly resultsPerRuleMax: number;
  /** Whether `DatasourceNoData` and `DatasourceError` fire without waiting for the `for` of their rule. */
  readonly isPendingIgnoredForNoDataAndError: boolean;
  /** If the scheduler was down for no longer than this, every `for` continues where it was. */
  readonly outageToleranceMs: number;
  /** How long state changes are kept; 0 switches the history off. */
  readonly historyRetentionMs: number;
  /**
   * How long alerts keep firing if their data source answers, but has lost all its series. Held alerts also stop
   * inhibiting others this long after the start of an outage. With 0, data sources are not watched at all.
   */
  readonly sourceOutageHoldMs: number;
  /** Maximum number of alerts that wait for one alertmanager. Beyond that, the oldest are dropped. */
  readonly queueCapacity: number;
  readonly alertmanagersChoice: AlertmanagersChoice;
  /** Whether callers without a login may change and test rules over the network. */
  readonly isRuleApiEnabled: boolean;
  /** Further names under which callers without a login may run queries. */
  readonly allowedHosts?: readonly string[];
}

/** Adds the external labels that a file has at the time of their use. Those of `settings` take precedence. */
export function withExternalLabels(settings: SchedulerSettings, ofFile: () => LabelSet): SchedulerSettings {
  let known: { readonly ofFile: LabelSet; readonly all: LabelSet } | undefined;
  return {
    ...settings,
    get externalLabels(): LabelSet {
      if (known?.ofFile !== ofFile()) {
        const all = ofFile()
          .merge(settings.externalLabels)
          .filter((_, value) => value !== '');
        known = { ofFile: ofFile(), all };
      }
      return known.all;
    },
  };
}

export const ruleApiPolicy = ({
  allowedHosts,
  externalUrl,
  isRuleApiEnabled,
}: SchedulerSettings): AdminApiPolicy => ({
  isEnabled: isRuleApiEnabled,
  flag: '--web.enable-rule-api',
  externalUrl,
  hosts: allowedHosts,
});

export const schedulerDefaults: SchedulerSettings = {
  tenant: '',
  replica: 'scheduler',
  externalLabels: LabelSet.empty,
  externalUrl: '',
  grafanaUrl: '',
  orgId: 1,
  isAlertingOnly: false,
  groupRulesMax: 100,
  evaluationIntervalMs: 60_000,
  queryOffsetMs: 0,
  ticks: { baseIntervalMs: 10_000, minIntervalMs: 10_000, jitter: 'group' },
  isEvaluating: true,
  resendDelayMs: 60_000,
  queryTimeoutMs: 30_000,
  attempts: { max: 3, firstRetryMs: 1_000, longestRetryMs: 4_000, spread: 0.1 },
  resultsPerRuleMax: 0,
  isPendingIgnoredForNoDataAndError: false,
  outageToleranceMs: 3_600_000,
  historyRetentionMs: 30 * 24 * 3_600_000,
  sourceOutageHoldMs: 900_000,
  queueCapacity: 100_000,
  alertmanagersChoice: 'all',
  isRuleApiEnabled: false,
};

/** Returns what the query of a link to this scheduler must end with. */
export const tenantParameter = ({ isOneOfMany, tenant }: SchedulerSettings): string =>
  isOneOfMany === true ? `&tenant=${tenant}` : '';
