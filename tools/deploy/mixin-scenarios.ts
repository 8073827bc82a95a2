/** Each scenario breaks a healthy cluster and lists every alert of the mixin that may fire, until long after the repair. */

/** Returns the sample of a minute. `broken` is the number of minutes that the fault has lasted so far. */
type Samples = (isBroken: boolean, broken: number, minute: number) => number | '_' | 'stale';
/** A key is a metric, the replicas that have it, and its other labels: `up a0,a1` or `metric s0 name="value"`. */
export type Series = Readonly<Record<string, Samples>>;

interface Scenario {
  readonly series: Series;
  /** The alerts with all their labels except `job`, `namespace` and `severity`. */
  readonly fires: readonly string[];
  /** The alerts if the fault lasts only one minute. Default: none. */
  readonly firesAtOnce?: readonly string[];
}

const always =
  (value: number): Samples =>
  () =>
    value;
const gauge =
  (healthy: number, faulty: number | '_'): Samples =>
  (isBroken) =>
    isBroken ? faulty : healthy;
const growsWhileBroken: Samples = (_, broken) => broken;
const growsWhileHealthy: Samples = (_, broken, minute) => minute - broken;
const grows: Samples = (_isBroken, _broken, minute) => minute;
const down = gauge(1, 0);
const raised = gauge(0, 1);

const slack = 'receiver="team",integration="slack",index="0"';
const sent = (replicas: string): string => `alertmanager_notifications_total ${replicas} integration="slack"`;
const failed = (replicas: string, reason = 'other'): string =>
  `alertmanager_notifications_failed_total ${replicas} integration="slack",reason="${reason}"`;
const finding = (check: string): Series => ({ [`tocsin_cluster_findings a0 check="${check}"`]: raised });
const backendDown = { 'tocsin_gateway_backend_up c0,c1 backend="b"': down };
const lateCanary = { [`tocsin_canary_last_delivered_timestamp_seconds a0,a1,a2 ${slack}`]: down };
const stuckQueue = (replicas: string): Series => ({
  [`prometheus_notifications_queue_length ${replicas} alertmanager="a0"`]: raised,
  [`prometheus_notifications_sent_total ${replicas} alertmanager="a0"`]: growsWhileHealthy,
});

export const healthy: Series = {
  'up a0,a1,a2,r0,r1,s0,s1,c0,c1': always(1),
  'process_start_time_seconds a0,a1,a2,r0,r1,s0,s1,c0,c1': always(1),
  'alertmanager_cluster_members a0,a1,a2': always(3),
  'alertmanager_config_hash a0,a1,a2': always(7),
  [sent('a0')]: grows,
  [sent('a1,a2')]: always(0),
  [failed('a0,a1,a2')]: always(0),
  [`tocsin_destination_last_delivery_timestamp_seconds a0 ${slack}`]: grows,
  'prometheus_notifications_alertmanagers_discovered s0,s1': always(3),
};

/** Failures are counted at the end of a flush, so a short outage causes none. */
const failsAtEachFlush: Samples = (_, broken) => Math.floor(broken / 5);
const outage: Series = {
  [`tocsin_destination_away a0 ${slack}`]: raised,
  [`tocsin_destination_waiting_notifications a0 ${slack}`]: raised,
  [`tocsin_destination_last_delivery_timestamp_seconds a0 ${slack}`]: growsWhileHealthy,
  [failed('a0')]: failsAtEachFlush,
  ...lateCanary,
};
const withoutReceivers: Series = {
  ...outage,
  ...finding('service-links'),
  'tocsin_receivers_unavailable_total a0': growsWhileBroken,
};
const missed = { 'prometheus_rule_group_iterations_missed_total s0,s1 rule_group="g"': growsWhileBroken };

export const scenarios: Readonly<Record<string, Scenario>> = {
  'nothing is wrong': { series: {}, fires: [] },
  'one alertmanager is down': {
    series: {
      'up a2': down,
      'alertmanager_cluster_members a0,a1': gauge(3, 2),
      'alertmanager_cluster_members a2': gauge(3, '_'),
      'prometheus_notifications_queue_length s0 alertmanager="a2"': raised,
      'prometheus_notifications_sent_total s0 alertmanager="a0"': grows,
      ...finding('peer-unreachable'),
      ...backendDown,
    },
    fires: ['TocsinReplicaDown{instance="a2"}'],
  },
  'one scheduler keeps restarting': {
    series: { 'process_start_time_seconds s0': growsWhileBroken },
    fires: ['TocsinReplicaDown{instance="s0"}'],
  },
  'two alertmanagers are down and keep restarting': {
    series: { 'up a1,a2': down, 'process_start_time_seconds a1,a2': (_, broken) => Math.max(0, broken - 2) },
    fires: ['AlertmanagerClusterDown'],
  },
  'all alertmanagers are down': {
    series: { 'up a0,a1,a2': down, ...stuckQueue('s0,s1'), ...backendDown },
    fires: ['AlertmanagerClusterDown'],
  },
  'the alertmanagers vanish from service discovery': {
    series: { 'up a0,a1,a2': gauge(1, '_') },
    fires: ['AlertmanagerClusterDown'],
  },
  'the alertmanagers keep restarting': {
    series: { 'process_start_time_seconds a0,a1,a2': growsWhileBroken },
    fires: ['AlertmanagerClusterCrashlooping'],
  },
  'all schedulers are down': { series: { 'up s0,s1': down, ...backendDown }, fires: ['TocsinServiceDown'] },
  'the schedulers vanish from service discovery': {
    series: { 'up s0,s1': gauge(1, '_') },
    fires: ['TocsinServiceDown'],
  },
  'only alertmanagers are installed': { series: { 'up r0,r1,s0,s1,c0,c1': () => '_' }, fires: [] },
  'the cluster is split': {
    series: {
      'alertmanager_cluster_members a0,a1': gauge(3, 2),
      'alertmanager_cluster_members a2': gauge(3, 1),
      // The replicas learn about their duplicates when they meet again.
      'tocsin_cluster_duplicate_notifications_total a0,a2 peer="p"': (isBroken, broken) =>
        isBroken ? 0 : broken,
      ...finding('peer-unreachable'),
    },
    fires: ['AlertmanagerMembersInconsistent'],
  },
  'the database is unreachable': {
    series: { 'tocsin_database_unreachable a0,a1,a2': raised, ...finding('database') },
    fires: ['TocsinDatabaseUnreachable'],
  },
  'the gateway cannot reach a running replica': {
    series: backendDown,
    fires: ['TocsinGatewayBackendUnreachable{backend="b"}'],
  },
  'a reload fails on one replica': {
    series: {
      'alertmanager_config_last_reload_successful a0': down,
      'alertmanager_config_hash a1,a2': gauge(7, 8),
      'tocsin_tenant_config_last_reload_successful a0': down,
      ...finding('configuration'),
    },
    fires: ['AlertmanagerFailedReload'],
  },
  'one replica was not reloaded': {
    series: { 'alertmanager_config_hash a1,a2': gauge(7, 8), ...finding('configuration') },
    fires: ['AlertmanagerConfigInconsistent'],
  },
  'the file of a tenant is invalid': {
    series: { 'tocsin_tenant_config_last_reload_successful a0,a1,a2 tenant="t"': down },
    fires: ['TocsinTenantReloadFailed{tenant="t"}'],
  },
  'a tenant has too many alerts and silences': {
    series: {
      'tocsin_tenant_limit_reached_total a0,a1 tenant="t",limit="alerts"': growsWhileBroken,
      'tocsin_tenant_limit_reached_total a0 tenant="t",limit="silences"': growsWhileBroken,
    },
    fires: ['TocsinLimitReached{tenant="t",limit="alerts"}'],
    firesAtOnce: ['TocsinLimitReached{tenant="t",limit="alerts"}'],
  },
  'the alerts of a tenant do not fit into memory': {
    series: {
      'tocsin_tenant_memory_full a0,a1 tenant="t"': raised,
      'tocsin_tenant_limit_reached_total a0,a1 tenant="t",limit="memory"': growsWhileBroken,
    },
    fires: ['TocsinMemoryFull{tenant="t"}'],
  },
  'all receivers replicas are down': {
    series: { ...withoutReceivers, 'up r0,r1': down },
    fires: ['TocsinServiceDown'],
  },
  'the receivers replicas run but are unreachable': {
    series: withoutReceivers,
    fires: ['TocsinReceiversUnreachable'],
  },
  'Slack is unreachable': {
    series: outage,
    fires: ['TocsinDestinationFailing{receiver="team",integration="slack"}'],
  },
  'Slack was unreachable, and nothing is left to send': {
    series: {
      [`tocsin_destination_away a0 ${slack}`]: raised,
      [`tocsin_destination_waiting_notifications a0 ${slack}`]: always(0),
      [`tocsin_destination_last_delivery_timestamp_seconds a0 ${slack}`]: growsWhileHealthy,
    },
    fires: [],
  },
  'only one replica cannot reach Slack': {
    series: {
      ...outage,
      [sent('a1')]: growsWhileBroken,
      [`tocsin_destination_last_delivery_timestamp_seconds a1 ${slack}`]: growsWhileBroken,
      [`tocsin_canary_last_delivered_timestamp_seconds a0,a1,a2 ${slack}`]: grows,
    },
    fires: ['AlertmanagerFailedToSendAlerts{instance="a0",integration="slack"}'],
  },
  'Slack refuses the token': {
    series: {
      [failed('a0', 'authError')]: growsWhileBroken,
      'tocsin_dead_letters_total a0 why="refused"': growsWhileBroken,
      ...lateCanary,
    },
    fires: ['AlertmanagerClusterFailedToSendAlerts{integration="slack"}', 'TocsinDeadLetters'],
    firesAtOnce: ['AlertmanagerClusterFailedToSendAlerts{integration="slack"}', 'TocsinDeadLetters'],
  },
  'reloads cancel notifications': {
    series: { [failed('a0', 'contextCanceled')]: growsWhileBroken },
    fires: [],
  },
  'a canary does not arrive': { series: lateCanary, fires: [`TocsinCanaryLate{${slack}}`] },
  'two replicas send the same notifications': {
    series: { 'tocsin_cluster_duplicate_notifications_total a0,a1 peer="p"': growsWhileBroken },
    fires: ['TocsinDuplicateNotifications'],
  },
  'a scheduler cannot reach the running alertmanagers': {
    series: stuckQueue('s0'),
    fires: ['TocsinSchedulerCannotSendAlerts'],
  },
  'a scheduler finds no alertmanager': {
    series: { 'prometheus_notifications_alertmanagers_discovered s0': gauge(3, 0) },
    fires: ['TocsinSchedulerCannotSendAlerts'],
  },
  'a rule file is invalid': {
    series: { 'prometheus_config_last_reload_successful s0,s1': down },
    fires: ['TocsinRuleFilesInvalid'],
  },
  'queries time out': {
    series: { ...missed, 'prometheus_rule_evaluation_failures_total s0,s1 rule_group="g"': growsWhileBroken },
    fires: ['TocsinEvaluationsFailing'],
  },
  'Prometheus rules are too slow': { series: missed, fires: ['TocsinEvaluationsMissed'] },
  'Grafana rules are too slow': {
    series: { 'grafana_alerting_schedule_rule_evaluations_missed_total s0 name="r"': growsWhileBroken },
    fires: ['TocsinEvaluationsMissed'],
  },
  'escalations fail because of a bug': {
    series: {
      'tocsin_feature_errors_total a0,a1 feature="escalation"': growsWhileBroken,
    },
    fires: ['TocsinFeatureFailing{feature="escalation"}'],
    firesAtOnce: ['TocsinFeatureFailing{feature="escalation"}'],
  },
  'a sender is silent': {
    series: {
      ...finding('heartbeat'),
      'tocsin_sender_silent_since_timestamp_seconds a0,a1 sender="http://prometheus:9090"': (isBroken) =>
        isBroken ? 1 : 'stale',
    },
    fires: ['TocsinSenderSilent{sender="http://prometheus:9090"}'],
  },
  'a check that these rules do not know fails beside a notice': {
    series: { ...finding('new'), ...finding('foreign-member') },
    fires: ['TocsinClusterCheckFailing{check="new"}'],
  },
  'a check fails while a rule file is invalid': {
    series: { ...finding('clock-skew'), 'prometheus_config_last_reload_successful s0': down },
    fires: ['TocsinClusterCheckFailing{check="clock-skew"}', 'TocsinRuleFilesInvalid'],
  },
};
export const RULES = 'deploy/mixin/alerts.gen.yaml';
