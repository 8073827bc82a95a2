import { failureReasons } from '@tocsin/contracts';
import type { LabelsOf } from '@tocsin/kernel';

/** All integration types of Alertmanager. Their series exist from the start with the value 0. */
const integrationTypes = [
  'webhook',
  'email',
  'pagerduty',
  'opsgenie',
  'wechat',
  'slack',
  'victorops',
  'pushover',
  'sns',
  'telegram',
  'discord',
  'webex',
  'msteams',
  'msteamsv2',
  'jira',
  'incidentio',
  'rocketchat',
  'mattermost',
] as const;

const perIntegration = integrationTypes.map((integration) => ({ integration }));
const perFailure = integrationTypes.flatMap((integration) =>
  failureReasons.map((reason) => ({ integration, reason })),
);

/** The names are public, since dashboards and alerts of users depend on them. */
export const alertmanagerMetrics = {
  alerts: {
    name: 'alertmanager_alerts',
    help: 'How many alerts by state.',
    type: 'gauge',
    labels: ['state'],
    initial: [{ state: 'active' }, { state: 'suppressed' }, { state: 'unprocessed' }],
  },
  received: {
    name: 'alertmanager_alerts_received_total',
    help: 'The total number of received alerts.',
    type: 'counter',
    labels: ['status', 'version'],
    initial: [
      { status: 'firing', version: 'v2' },
      { status: 'resolved', version: 'v2' },
    ],
  },
  invalid: {
    name: 'alertmanager_alerts_invalid_total',
    help: 'The total number of received alerts that were invalid.',
    type: 'counter',
    labels: ['version'],
    initial: [{ version: 'v2' }],
  },
  droppedByRelabelling: {
    name: 'tocsin_alerts_dropped_by_relabelling_total',
    help: 'Does relabelling drop alerts? Received alerts that --alerts.relabel-config-file dropped.',
    type: 'counter',
    labels: [],
  },
  groups: {
    name: 'alertmanager_dispatcher_aggregation_groups',
    help: 'Number of active aggregation groups',
    type: 'gauge',
    labels: [],
  },
  groupLimit: {
    name: 'alertmanager_dispatcher_aggregation_group_limit_reached_total',
    help: 'Number of times when dispatcher failed to create new aggregation group due to limit.',
    type: 'counter',
    labels: [],
  },
  notifications: {
    name: 'alertmanager_notifications_total',
    help: 'The total number of attempted notifications.',
    type: 'counter',
    labels: ['integration'],
    initial: perIntegration as readonly LabelsOf<'integration'>[],
  },
  notificationsFailed: {
    name: 'alertmanager_notifications_failed_total',
    help: 'The total number of failed notifications.',
    type: 'counter',
    labels: ['integration', 'reason'],
    initial: perFailure as readonly LabelsOf<'integration' | 'reason'>[],
  },
  notificationsWithWarnings: {
    name: 'tocsin_notifications_with_warnings_total',
    help: 'Do people get other messages than were configured? Notifications that were delivered, but not as configured, for example because a template failed. The log names the reasons.',
    type: 'counter',
    labels: ['integration'],
    initial: perIntegration as readonly LabelsOf<'integration'>[],
  },
  requests: {
    name: 'alertmanager_notification_requests_total',
    help: 'The total number of attempted notification requests.',
    type: 'counter',
    labels: ['integration'],
    initial: perIntegration as readonly LabelsOf<'integration'>[],
  },
  requestsFailed: {
    name: 'alertmanager_notification_requests_failed_total',
    help: 'The total number of failed notification requests.',
    type: 'counter',
    labels: ['integration'],
    initial: perIntegration as readonly LabelsOf<'integration'>[],
  },
  latency: {
    name: 'alertmanager_notification_latency_seconds',
    help: 'The latency of notifications in seconds.',
    type: 'histogram',
    labels: ['integration'],
    buckets: [1, 5, 10, 15, 20],
    initial: perIntegration as readonly LabelsOf<'integration'>[],
  },
  suppressed: {
    name: 'alertmanager_notifications_suppressed_total',
    help: 'The total number of notifications suppressed for being silenced, inhibited, outside of active time intervals or within muted time intervals.',
    type: 'counter',
    labels: ['reason'],
    initial: [
      { reason: 'inhibition' },
      { reason: 'silence' },
      { reason: 'active_time_interval' },
      { reason: 'mute_time_interval' },
    ],
  },
  silences: {
    name: 'alertmanager_silences',
    help: 'How many silences by state.',
    type: 'gauge',
    labels: ['state'],
    initial: [{ state: 'active' }, { state: 'pending' }, { state: 'expired' }],
  },
  nflogPropagated: {
    name: 'alertmanager_nflog_gossip_messages_propagated_total',
    help: 'Number of received gossip messages that have been further gossiped.',
    type: 'counter',
    labels: [],
  },
  silencesPropagated: {
    name: 'alertmanager_silences_gossip_messages_propagated_total',
    help: 'Number of received gossip messages that have been further gossiped.',
    type: 'counter',
    labels: [],
  },
  configurationHash: {
    name: 'alertmanager_config_hash',
    help: 'Hash of the currently loaded alertmanager configuration.',
    type: 'gauge',
    labels: [],
  },
  reloadSuccessful: {
    name: 'alertmanager_config_last_reload_successful',
    help: 'Whether the last configuration reload attempt was successful.',
    type: 'gauge',
    labels: [],
  },
  reloadTimestamp: {
    name: 'alertmanager_config_last_reload_success_timestamp_seconds',
    help: 'Timestamp of the last successful configuration reload.',
    type: 'gauge',
    labels: [],
  },
  receivers: {
    name: 'alertmanager_receivers',
    help: 'Number of configured receivers.',
    type: 'gauge',
    labels: [],
  },
  integrations: {
    name: 'alertmanager_integrations',
    help: 'Number of configured integrations.',
    type: 'gauge',
    labels: [],
  },
  inhibitionRules: {
    name: 'alertmanager_inhibition_rules',
    help: 'Number of configured inhibition rules.',
    type: 'gauge',
    labels: [],
  },
  timeoutsPostponed: {
    name: 'tocsin_alert_timeouts_postponed_total',
    help: 'Why do alerts fire beyond their end? Alerts that were kept firing because this replica or a scheduler was behind, or because the heartbeat of their sender was overdue.',
    type: 'counter',
    labels: [],
  },
  senderSilentSince: {
    name: 'tocsin_sender_silent_since_timestamp_seconds',
    help: 'Which sender of alerts is silent, and since when? Time of the last heartbeat, by the origin of generatorURL. The series only exists while all heartbeats of that sender have timed out, for at most an hour.',
    type: 'gauge',
    labels: ['tenant', 'sender'],
  },
  clusterFindings: {
    name: 'tocsin_cluster_findings',
    help: 'What is wrong with the cluster? Problems by check, reported if they were found twice in a row. 0: none. `tocsin doctor` shows details and says what to do.',
    type: 'gauge',
    labels: ['check'],
  },
  buildInfo: {
    name: 'alertmanager_build_info',
    help: 'A metric with a constant 1 value labeled by version, revision, branch and the runtime it runs on.',
    type: 'gauge',
    labels: ['version', 'revision', 'branch', 'goversion'],
  },
  overdue: {
    name: 'tocsin_notifications_overdue_total',
    help: 'Do replicas answer each other too slowly to prevent duplicates? Notifications that were sent at their latest start, without the consent of all replicas.',
    type: 'counter',
    labels: [],
  },
  receiversUnavailable: {
    name: 'tocsin_receivers_unavailable_total',
    help: 'Can this alertmanager reach the receivers service? Notification requests for which no receivers replica was reachable.',
    type: 'counter',
    labels: [],
  },
  featureErrors: {
    name: 'tocsin_feature_errors_total',
    help: 'Is a feature broken although notifications work? Unexpected errors of a feature, such as acknowledgements or the ledger. Notifications are sent without it.',
    type: 'counter',
    labels: ['feature'],
  },
  digested: {
    name: 'tocsin_digested_notifications_total',
    help: 'How many notifications did people get only as part of a digest? Digests replace notifications during a storm, and after their destination was unreachable.',
    type: 'counter',
    labels: ['integration'],
  },
} as const;
