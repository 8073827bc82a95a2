/**
 * What happens to each key of Grafana's `[unified_alerting]`. The settings tables of the programs name
 * the keys that they support (`grafana:`). This list repeats them, because one app cannot import another,
 * and a test compares the two.
 */
type GrafanaKey =
  /** Supported: the program reads it from the same file (`--settings.file`). */
  | { readonly kind: 'taken'; readonly default: string; readonly flag: string }
  /** Has no meaning in Tocsin. */
  | { readonly kind: 'needless'; readonly default: string; readonly why: string }
  /** Only the default value works. */
  | { readonly kind: 'unsupported'; readonly default: string; readonly why: string };

const taken = (flag: string, preset: string): GrafanaKey => ({ kind: 'taken', default: preset, flag });
const needless = (why: string, preset = ''): GrafanaKey => ({ kind: 'needless', default: preset, why });
const unsupported = (why: string, preset = ''): GrafanaKey => ({ kind: 'unsupported', default: preset, why });

const history = 'the scheduler keeps it in its own store, for --history.retention';

const alertingKeys = Object.entries({
  ha_listen_address: taken('cluster.listen-address', '0.0.0.0:9094'),
  ha_advertise_address: taken('cluster.advertise-address', ''),
  ha_peers: taken('cluster.peer', ''),
  ha_peer_timeout: taken('cluster.peer-timeout', '15s'),
  ha_gossip_interval: taken('cluster.gossip-interval', '200ms'),
  ha_push_pull_interval: taken('cluster.pushpull-interval', '60s'),
  ha_reconnect_timeout: taken('cluster.reconnect-timeout', '6h'),
  ha_label: taken('cluster.label', ''),
  alertmanager_max_silences_count: taken('silences.max-silences', '0'),
  alertmanager_max_silence_size_bytes: taken('silences.max-silence-size-bytes', '0'),
  ha_redis_address: taken('cluster.redis-address', ''),
  ha_redis_cluster_mode_enabled: taken('cluster.redis-cluster-mode-enabled', 'false'),
  ha_redis_sentinel_mode_enabled: taken('cluster.redis-sentinel-mode-enabled', 'false'),
  ha_redis_sentinel_master_name: taken('cluster.redis-sentinel-master-name', ''),
  ha_redis_sentinel_username: taken('cluster.redis-sentinel-username', ''),
  ha_redis_sentinel_password: taken('cluster.redis-sentinel-password', ''),
  ha_redis_username: taken('cluster.redis-username', ''),
  ha_redis_password: taken('cluster.redis-password', ''),
  ha_redis_db: taken('cluster.redis-db', '0'),
  ha_redis_prefix: taken('cluster.redis-prefix', ''),
  ha_redis_peer_name: taken('cluster.redis-peer-name', ''),
  ha_redis_max_conns: taken('cluster.redis-max-conns', '5'),
  ha_redis_tls_enabled: taken('cluster.redis-tls-enabled', 'false'),
  ha_redis_tls_cert_path: taken('cluster.redis-tls-cert-path', ''),
  ha_redis_tls_key_path: taken('cluster.redis-tls-key-path', ''),
  ha_redis_tls_ca_path: taken('cluster.redis-tls-ca-path', ''),
  ha_redis_tls_server_name: taken('cluster.redis-tls-server-name', ''),
  ha_redis_tls_insecure_skip_verify: taken('cluster.redis-tls-insecure-skip-verify', 'false'),
  ha_redis_tls_cipher_suites: taken('cluster.redis-tls-cipher-suites', ''),
  ha_redis_tls_min_version: taken('cluster.redis-tls-min-version', ''),
  ha_single_node_evaluation: taken('evaluation.single-node', 'false'),
  enabled: needless('this is what Tocsin is for', 'true'),
  execute_alerts: taken('evaluation.execute-alerts', 'true'),
  disabled_orgs: taken('evaluation.disabled-orgs', ''),
  initialization_timeout: needless('a start waits for its store as long as it takes', '30s'),
  evaluation_timeout: taken('query.timeout', '30s'),
  max_attempts: taken('query.max-attempts', '3'),
  initial_retry_delay: taken('query.initial-retry-delay', '1s'),
  max_retry_delay: taken('query.max-retry-delay', '4s'),
  randomization_factor: taken('query.retry-randomization', '0.1'),
  min_interval: taken('evaluation.min-interval', '10s'),
  scheduler_tick_interval: taken('evaluation.tick-interval', '10s'),
  disable_jitter: taken('evaluation.disable-jitter', 'false'),
  admin_config_poll_interval: needless('a configuration is read at the start and at a reload', '60s'),
  alertmanager_config_poll_interval: needless('a configuration is read at the start and at a reload', '60s'),
  max_state_save_concurrency: needless('the state of alerts is saved in batches', '1'),
  state_periodic_save_interval: needless('the state of alerts is saved as it changes', '5m'),
  state_periodic_save_batch_size: needless('the state of alerts is saved in batches', '1'),
  state_periodic_save_jitter_enabled: needless('the state of alerts is saved as it changes', 'false'),
  resolved_alert_retention: unsupported('a resolved alert is sent for 15 minutes, as by Prometheus', '15m'),
  notification_log_retention: unsupported('set --data.retention of the alertmanager', '5d'),
  rule_version_record_limit: unsupported('rules are files: their history is that of the files', '0'),
  'reserved_labels.disabled_labels': unsupported(
    'alerts of rules in the model of Grafana always have their labels',
  ),
  'screenshots.capture': unsupported('notifications have no pictures', 'false'),
  'screenshots.capture_timeout': needless('notifications have no pictures', '10s'),
  'screenshots.max_concurrent_screenshots': needless('notifications have no pictures', '5'),
  'screenshots.upload_external_image_storage': needless('notifications have no pictures', 'false'),
  'state_history.enabled': unsupported(history, 'true'),
  'state_history.backend': unsupported(history, 'annotations'),
  'notification_history.enabled': unsupported('each decision is an event: tocsin events', 'false'),
}).map(([key, what]) => [`unified_alerting.${key}`, what] as const);

/** By `section.key`. */
export const grafanaKeys: ReadonlyMap<string, GrafanaKey> = new Map([
  ...alertingKeys,
  ['smtp.enabled', taken('receivers.smtp.enabled', 'false')],
  ['smtp.host', taken('receivers.smtp.host', 'localhost:25')],
  ['smtp.user', taken('receivers.smtp.user', '')],
  ['smtp.password', taken('receivers.smtp.password', '')],
  ['smtp.cert_file', taken('receivers.smtp.cert-file', '')],
  ['smtp.key_file', taken('receivers.smtp.key-file', '')],
  ['smtp.skip_verify', taken('receivers.smtp.skip-verify', 'false')],
  ['smtp.from_address', taken('receivers.smtp.from-address', 'admin@grafana.localhost')],
  ['smtp.from_name', taken('receivers.smtp.from-name', 'Grafana')],
  ['smtp.ehlo_identity', taken('receivers.smtp.ehlo-identity', '')],
  ['smtp.startTLS_policy', taken('receivers.smtp.starttls-policy', 'OpportunisticStartTLS')],
  ['server.root_url', taken('web.grafana-url', '%(protocol)s://%(domain)s:%(http_port)s/')],
  ['security.secret_key', taken('security.secret-key', '')],
  ['quota.alerting_rule_evaluation_results', taken('rules.results-limit', '-1')],
  ['feature_toggles.jitterAlertRulesWithinGroups', taken('evaluation.jitter-by-rule', 'false')],
  [
    'feature_toggles.alertingIgnorePendingForNoDataAndError',
    taken('evaluation.ignore-pending-for-nodata-and-error', 'false'),
  ],
]);
