/**
 * Metrics about silences, the notification log, and alerts before they reach a group. Names, types and labels
 * are those of Alertmanager. If Tocsin works differently, the help text says what is counted.
 */

export const stateMetrics = {
  silencesGc: {
    name: 'alertmanager_silences_gc_duration_seconds',
    help: 'Duration of the last silence garbage collection cycles.',
    type: 'summary',
    labels: [],
  },
  silencesGcErrors: {
    name: 'alertmanager_silences_gc_errors_total',
    help: 'How many silence garbage collections did not run to their end.',
    type: 'counter',
    labels: [],
  },
  silencesSnapshot: {
    name: 'alertmanager_silences_snapshot_duration_seconds',
    help: 'Duration of writing the silences file.',
    type: 'summary',
    labels: [],
  },
  silencesSnapshotSize: {
    name: 'alertmanager_silences_snapshot_size_bytes',
    help: 'Size of the last silences file in bytes.',
    type: 'gauge',
    labels: [],
  },
  silencesMaintenance: {
    name: 'alertmanager_silences_maintenance_total',
    help: 'How many maintenances were executed for silences.',
    type: 'counter',
    labels: [],
  },
  silencesMaintenanceErrors: {
    name: 'alertmanager_silences_maintenance_errors_total',
    help: 'How many maintenances of silences failed, the writing of their file included.',
    type: 'counter',
    labels: [],
  },
  silencesQueries: {
    name: 'alertmanager_silences_queries_total',
    help: 'How many silence queries were received: lists, and which silences match an alert.',
    type: 'counter',
    labels: [],
  },
  silencesQueryErrors: {
    name: 'alertmanager_silences_query_errors_total',
    help: 'How many silence queries did not succeed.',
    type: 'counter',
    labels: [],
  },
  silencesQueryDuration: {
    name: 'alertmanager_silences_query_duration_seconds',
    help: 'Duration of silence queries. Of those that ask about one alert each 64th is measured.',
    type: 'histogram',
    labels: [],
  },
  silencesScanned: {
    name: 'alertmanager_silences_query_silences_scanned_total',
    help: 'How many silences were looked at in queries.',
    type: 'counter',
    labels: [],
  },
  silencesSkipped: {
    name: 'alertmanager_silences_query_silences_skipped_total',
    help: 'How many silences did not have to be looked at in queries.',
    type: 'counter',
    labels: [],
  },
  silencesCompileErrors: {
    name: 'alertmanager_silences_matcher_compile_errors_total',
    help: 'How many matcher sets of silences could not be compiled; they silence nothing.',
    type: 'counter',
    labels: ['stage'],
    initial: [{ stage: 'index' }, { stage: 'load_snapshot' }],
  },
  silencesStateSize: {
    name: 'alertmanager_silences_state_size',
    help: 'The number of silences in memory, expired ones included.',
    type: 'gauge',
    labels: [],
  },
  silencesMatcherIndexSize: {
    name: 'alertmanager_silences_matcher_index_size',
    help: 'The number of silences whose compiled matchers are in memory.',
    type: 'gauge',
    labels: [],
  },
  silencesVersionIndexSize: {
    name: 'alertmanager_silences_version_index_size',
    help: 'The number of entries in the index of silences by version.',
    type: 'gauge',
    labels: [],
  },
  nflogGc: {
    name: 'alertmanager_nflog_gc_duration_seconds',
    help: 'Duration of the last notification log garbage collection cycles.',
    type: 'summary',
    labels: [],
  },
  nflogSnapshot: {
    name: 'alertmanager_nflog_snapshot_duration_seconds',
    help: 'Duration of writing the notification log file.',
    type: 'summary',
    labels: [],
  },
  nflogSnapshotSize: {
    name: 'alertmanager_nflog_snapshot_size_bytes',
    help: 'Size of the last notification log file in bytes.',
    type: 'gauge',
    labels: [],
  },
  nflogMaintenance: {
    name: 'alertmanager_nflog_maintenance_total',
    help: 'How many maintenances were executed for the notification log.',
    type: 'counter',
    labels: [],
  },
  nflogMaintenanceErrors: {
    name: 'alertmanager_nflog_maintenance_errors_total',
    help: 'How many maintenances of the notification log failed, the writing of its file included.',
    type: 'counter',
    labels: [],
  },
  nflogQueries: {
    name: 'alertmanager_nflog_queries_total',
    help: 'Number of notification log queries were received.',
    type: 'counter',
    labels: [],
  },
  nflogQueryErrors: {
    name: 'alertmanager_nflog_query_errors_total',
    help: 'Number of notification log queries that found no entry, as for a first notification.',
    type: 'counter',
    labels: [],
  },
  nflogQueryDuration: {
    name: 'alertmanager_nflog_query_duration_seconds',
    help: 'Duration of notification log queries.',
    type: 'histogram',
    labels: [],
  },
  alertsPerAlertLimit: {
    name: 'alertmanager_alerts_per_alert_limit',
    help: 'Current limit of alerts per alert name. 0: no limit.',
    type: 'gauge',
    labels: [],
  },
  alertsLimited: {
    name: 'alertmanager_alerts_limited_total',
    help: 'The total number of alerts that were dropped because of --alerts.per-alertname-limit; by alertname with --enable-feature=alert-names-in-metrics.',
    type: 'counter',
    labels: [],
  },
  /** Only Tocsin has this metric. */
  alertsMemory: {
    name: 'tocsin_alerts_memory_bytes',
    help: 'How much memory do alerts take? An estimate for the alerts and groups of all tenants.',
    type: 'gauge',
    labels: [],
  },
  alertsMemoryLimit: {
    name: 'tocsin_alerts_memory_limit_bytes',
    help: 'How much memory may alerts take? Limit for tocsin_alerts_memory_bytes. From 80% of it, new alerts of the largest alert names are refused.',
    type: 'gauge',
    labels: [],
  },
  alertsUnwritten: {
    name: 'tocsin_alerts_unwritten_seconds',
    help: 'How many seconds of alerts would a crash lose? Age of the oldest change of an alert that is not in the state store yet. Below 1 if the store is fast enough.',
    type: 'gauge',
    labels: [],
  },
  subscriberWrites: {
    name: 'alertmanager_alerts_subscriber_channel_writes_total',
    help: 'Number of alerts passed to each component that receives every stored alert.',
    type: 'counter',
    labels: ['subscriber'],
    initial: [{ subscriber: 'dispatcher' }, { subscriber: 'inhibitor' }],
  },
  alertProcessing: {
    name: 'alertmanager_dispatcher_alert_processing_duration_seconds',
    help: 'Summary of latencies for routing an alert and putting it into its groups. Each 16th is timed.',
    type: 'summary',
    labels: [],
  },
  groupCreationRetries: {
    name: 'alertmanager_dispatcher_aggregation_group_creation_retries_total',
    help: 'Number of times the making of an aggregation group had to be tried again. Always 0: nothing races with it here.',
    type: 'counter',
    labels: [],
  },
  groupCreationGivenUp: {
    name: 'alertmanager_dispatcher_aggregation_group_creation_given_up_total',
    help: 'Number of times the making of an aggregation group was given up after retries. Always 0: nothing races with it here.',
    type: 'counter',
    labels: [],
  },
} as const;
