/**
 * Metric names are public API. If a metric means the same as in Prometheus, it has the same name, so that
 * dashboards keep working (docs/spec/rules.md 8.2).
 */

/** The label `rule_group` has the format `file;group`. */
export const ruleMetrics = {
  evaluations: {
    name: 'prometheus_rule_evaluations_total',
    help: 'Rule evaluations, failed ones included.',
    type: 'counter',
    labels: ['rule_group'],
  },
  evaluationFailures: {
    name: 'prometheus_rule_evaluation_failures_total',
    help: 'Rule evaluations that failed.',
    type: 'counter',
    labels: ['rule_group'],
  },
  evaluationDuration: {
    name: 'prometheus_rule_evaluation_duration_seconds',
    help: 'Time one rule took, its query included, in seconds.',
    type: 'summary',
    labels: [],
  },
  iterations: {
    name: 'prometheus_rule_group_iterations_total',
    help: 'Evaluations of the group that were due, missed ones included.',
    type: 'counter',
    labels: ['rule_group'],
  },
  iterationsMissed: {
    name: 'prometheus_rule_group_iterations_missed_total',
    help: 'Evaluations of the group that were skipped because the one before took too long.',
    type: 'counter',
    labels: ['rule_group'],
  },
  groupDuration: {
    name: 'prometheus_rule_group_duration_seconds',
    help: 'Time one evaluation of a group took, in seconds.',
    type: 'summary',
    labels: [],
  },
  interval: {
    name: 'prometheus_rule_group_interval_seconds',
    help: 'Interval of the group, in seconds.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  lastDuration: {
    name: 'prometheus_rule_group_last_duration_seconds',
    help: 'Time the last evaluation of the group took, in seconds.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  lastRuleDurationSum: {
    name: 'prometheus_rule_group_last_rule_duration_sum_seconds',
    help: 'Sum of the times that the rules took at the last evaluation of the group, in seconds.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  lastEvaluation: {
    name: 'prometheus_rule_group_last_evaluation_timestamp_seconds',
    help: 'When the group was last evaluated, in seconds since the epoch.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  lastSamples: {
    name: 'prometheus_rule_group_last_evaluation_samples',
    help: 'Samples that the last evaluation of the group saw.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  rules: {
    name: 'prometheus_rule_group_rules',
    help: 'Rules of the group.',
    type: 'gauge',
    labels: ['rule_group'],
  },
  alerts: {
    name: 'tocsin_scheduler_alerts',
    help: 'Alerts by state: pending and firing for Prometheus rules; pending, alerting, recovering, nodata and error for Grafana rules.',
    type: 'gauge',
    labels: ['state'],
    initial: [{ state: 'pending' }, { state: 'firing' }],
  },
  limitDrops: {
    name: 'tocsin_scheduler_rule_limit_drops_total',
    help: 'Evaluations after which a rule lost all its alerts because they exceeded the limit of its group.',
    type: 'counter',
    labels: ['rule_group'],
  },
  flapScore: {
    name: 'tocsin_scheduler_rule_flap_score',
    help: 'How often an alert of the rule started or stopped firing within the last hour; the highest value of its alerts. Absent for rules whose alerts do not flap.',
    type: 'gauge',
    labels: ['rule_group', 'alertname'],
  },
} as const;

/** Metrics about Grafana rules, with Grafana's names, types and buckets (docs/spec/rules.md 8.1). */
export const tickMetrics = {
  alerts: {
    name: 'grafana_alerting_alerts',
    help: 'Alerts of Grafana rules by state: normal, pending, alerting, recovering, nodata and error.',
    type: 'gauge',
    labels: ['state'],
  },
  periodicDuration: {
    name: 'grafana_alerting_schedule_periodic_duration_seconds',
    help: 'Time from the moment when an evaluation was due until it began, in seconds. High values mean that the scheduler is overloaded.',
    type: 'histogram',
    labels: [],
    buckets: [0.1, 0.25, 0.5, 1, 2, 5, 10],
  },
  loadDuration: {
    name: 'grafana_alerting_schedule_query_alert_rules_duration_seconds',
    help: 'Time taken to load the rules at the start, at a reload, or after an edit, in seconds.',
    type: 'histogram',
    labels: [],
    buckets: [0.1, 0.25, 0.5, 1, 2, 5, 10],
  },
  evaluations: {
    name: 'grafana_alerting_rule_evaluations_total',
    help: 'Evaluations of Grafana rules, failed ones included.',
    type: 'counter',
    labels: ['org'],
  },
  evaluationFailures: {
    name: 'grafana_alerting_rule_evaluation_failures_total',
    help: 'Evaluations of Grafana rules that failed.',
    type: 'counter',
    labels: ['org'],
  },
  evaluationDuration: {
    name: 'grafana_alerting_rule_evaluation_duration_seconds',
    help: 'Time that the evaluation of a Grafana rule took, its queries included, in seconds.',
    type: 'histogram',
    labels: ['org'],
    buckets: [0.01, 0.1, 0.5, 1, 5, 10, 15, 30, 60, 120, 180, 240, 300],
  },
  missed: {
    name: 'grafana_alerting_schedule_rule_evaluations_missed_total',
    help: 'Evaluations of a rule that were skipped because the one before took too long.',
    type: 'counter',
    labels: ['org', 'name'],
  },
  behind: {
    name: 'grafana_alerting_scheduler_behind_seconds',
    help: 'How late the last evaluation began, in seconds.',
    type: 'gauge',
    labels: [],
  },
  rules: {
    name: 'grafana_alerting_schedule_alert_rules',
    help: 'Rules that are scheduled.',
    type: 'gauge',
    labels: [],
  },
  groups: {
    name: 'grafana_alerting_rule_groups',
    help: 'Rule groups.',
    type: 'gauge',
    labels: ['org'],
  },
} as const;

export const reloadMetrics = {
  successful: {
    name: 'prometheus_config_last_reload_successful',
    help: 'Whether the last attempt to load rules and data sources succeeded.',
    type: 'gauge',
    labels: [],
  },
  successTimestamp: {
    name: 'prometheus_config_last_reload_success_timestamp_seconds',
    help: 'When rules and data sources were last loaded, in seconds since the epoch.',
    type: 'gauge',
    labels: [],
  },
  brokenFiles: {
    name: 'tocsin_scheduler_rule_files_broken',
    help: 'Rule files with errors. What cannot be read stays in use in its last valid version, if there is one.',
    type: 'gauge',
    labels: [],
  },
} as const;

export const restoreMetrics = {
  instances: {
    name: 'tocsin_scheduler_restored_instances',
    help: 'Alert states that were restored from the state store at the start.',
    type: 'gauge',
    labels: [],
  },
  rowsRefused: {
    name: 'tocsin_scheduler_restore_rows_refused_total',
    help: 'Rows of the state store that could not be read.',
    type: 'counter',
    labels: [],
  },
  restoreFailures: {
    name: 'tocsin_scheduler_restore_failures_total',
    help: 'Failed attempts to read the state store at the start.',
    type: 'counter',
    labels: [],
  },
} as const;

export const sourceMetrics = {
  series: {
    name: 'tocsin_scheduler_source_series',
    help: 'Number of series in the data source at the last check, according to its outage_probe.',
    type: 'gauge',
    labels: ['datasource'],
  },
  outage: {
    name: 'tocsin_scheduler_source_outage',
    help: 'Whether the data source has an outage, so that alerts of its rules keep firing.',
    type: 'gauge',
    labels: ['datasource'],
  },
  heldRules: {
    name: 'tocsin_scheduler_source_held_rules',
    help: 'Rules whose alerts keep firing because their data source has an outage.',
    type: 'gauge',
    labels: ['datasource'],
  },
} as const;

/** All of these count alerts, not batches. */
export const notifierMetrics = {
  sent: {
    name: 'prometheus_notifications_sent_total',
    help: 'Alerts that the alertmanager has acknowledged, rejected ones included.',
    type: 'counter',
    labels: ['alertmanager'],
  },
  errors: {
    name: 'prometheus_notifications_errors_total',
    help: 'Alerts whose sending failed; they are sent again.',
    type: 'counter',
    labels: ['alertmanager'],
  },
  dropped: {
    name: 'prometheus_notifications_dropped_total',
    help: 'Alerts that were dropped: the queue was full, or they ended while they waited.',
    type: 'counter',
    labels: ['alertmanager'],
  },
  rejected: {
    name: 'tocsin_scheduler_notifications_rejected_total',
    help: 'Alerts that the alertmanager refused.',
    type: 'counter',
    labels: ['alertmanager'],
  },
  queueLength: {
    name: 'prometheus_notifications_queue_length',
    help: 'Alerts that wait, those not yet acknowledged included.',
    type: 'gauge',
    labels: ['alertmanager'],
  },
  queueCapacity: {
    name: 'prometheus_notifications_queue_capacity',
    help: 'Alerts that may wait for one alertmanager.',
    type: 'gauge',
    labels: [],
  },
  latency: {
    name: 'prometheus_notifications_latency_seconds',
    help: 'From sending a batch to its receipt, in seconds.',
    type: 'summary',
    labels: ['alertmanager'],
  },
  discovered: {
    name: 'prometheus_notifications_alertmanagers_discovered',
    help: 'Alertmanagers that are known.',
    type: 'gauge',
    labels: [],
  },
  lastReceipt: {
    name: 'tocsin_scheduler_alertmanager_last_ack_timestamp_seconds',
    help: 'When the alertmanager last acknowledged a batch of alerts.',
    type: 'gauge',
    labels: ['alertmanager'],
  },
} as const;

/** Named like in Grafana where it has the same metric (docs/spec/rules.md 8.1). */
export const historyMetrics = {
  transitions: {
    name: 'grafana_alerting_state_history_transitions_total',
    help: 'Changes of alert states that were to be written into the history.',
    type: 'counter',
    labels: [],
  },
  transitionsFailed: {
    name: 'grafana_alerting_state_history_transitions_failed_total',
    help: 'Changes of alert states that are not in the history: too many were waiting, or the store refused them.',
    type: 'counter',
    labels: [],
  },
  writes: {
    name: 'grafana_alerting_state_history_writes_total',
    help: 'Batches that were to be written into the history, repeated ones included.',
    type: 'counter',
    labels: [],
  },
  writesFailed: {
    name: 'grafana_alerting_state_history_writes_failed_total',
    help: 'Batches that the history store failed to write. They are retried while it is unreachable.',
    type: 'counter',
    labels: [],
  },
  waiting: {
    name: 'tocsin_scheduler_state_history_queue_length',
    help: 'State changes of alerts that wait to be written to the history.',
    type: 'gauge',
    labels: [],
  },
} as const;

export const ownershipMetrics = {
  replicas: {
    name: 'tocsin_scheduler_replicas',
    help: 'Schedulers that share the evaluation of rules, including this one, by state.',
    type: 'gauge',
    labels: ['state'],
  },
  groups: {
    name: 'tocsin_scheduler_groups_evaluated',
    help: 'Rule groups that this scheduler evaluates, if schedulers share them.',
    type: 'gauge',
    labels: [],
  },
  copies: {
    name: 'tocsin_scheduler_instance_copies',
    help: 'Alert states of other schedulers that this one could continue with. At most 1000000 are copied.',
    type: 'gauge',
    labels: [],
  },
} as const;
