/**
 * Metric names are public API. If a metric means the same as in Prometheus, it has the same name, so that
 * dashboards keep working (tests/conformance/spec/rules.md 8.2).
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
    help: 'How many alerts do the rules produce? The states are pending and firing for Prometheus rules, and pending, alerting, recovering, nodata and error for Grafana rules.',
    type: 'gauge',
    labels: ['state'],
    initial: [{ state: 'pending' }, { state: 'firing' }],
  },
  flapScore: {
    name: 'tocsin_scheduler_rule_flap_score',
    help: 'Which rules flap? Times that an alert of the rule started or stopped firing within the last hour; the highest value of its alerts. Absent for rules whose alerts do not flap.',
    type: 'gauge',
    labels: ['rule_group', 'alertname'],
  },
} as const;

/** Metrics about Grafana rules, with Grafana's names, types and buckets (tests/conformance/spec/rules.md 8.1). */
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
} as const;

export const sourceMetrics = {
  outage: {
    name: 'tocsin_scheduler_source_outage',
    help: 'Which scheduler sees an outage of a data source? 1 during the outage, while the alerts of its rules keep firing.',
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
    help: 'Does an alertmanager refuse alerts of this scheduler? The number of refused alerts.',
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
} as const;

/** Named like in Grafana where it has the same metric (tests/conformance/spec/rules.md 8.1). */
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
} as const;

export const ownershipMetrics = {
  replicas: {
    name: 'tocsin_scheduler_replicas',
    help: 'Do the schedulers find each other? Schedulers that share the evaluation of rules, including this one, by state.',
    type: 'gauge',
    labels: ['state'],
  },
} as const;
