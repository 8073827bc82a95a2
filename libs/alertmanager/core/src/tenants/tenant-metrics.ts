/** Metrics with one series for each tenant except the default one, which has Alertmanager's metrics. */

export const tenantMetrics = {
  reloadSuccessful: {
    name: 'tocsin_tenant_config_last_reload_successful',
    help: 'Was the configuration of a tenant valid when it was last read? 1 if it was. If it is 0, the previous one stays in use.',
    type: 'gauge',
    labels: ['tenant'],
  },
  alerts: {
    name: 'tocsin_tenant_alerts',
    help: 'Which tenant has the most alerts, and how close is it to its limit? Resolved alerts count until they are removed.',
    type: 'gauge',
    labels: ['tenant'],
  },
  groups: {
    name: 'tocsin_tenant_aggregation_groups',
    help: 'How close is a tenant to its limit of aggregation groups? The number of its groups.',
    type: 'gauge',
    labels: ['tenant'],
  },
  silences: {
    name: 'tocsin_tenant_silences',
    help: 'How close is a tenant to its limit of silences? The number of its silences, including expired ones.',
    type: 'gauge',
    labels: ['tenant'],
  },
  notifications: {
    name: 'tocsin_tenant_notifications_total',
    help: 'Which tenant sends the most notifications? Attempted notifications, including those that failed.',
    type: 'counter',
    labels: ['tenant'],
  },
  notificationsFailed: {
    name: 'tocsin_tenant_notifications_failed_total',
    help: 'Whose notifications fail? Notifications of a tenant that failed for good.',
    type: 'counter',
    labels: ['tenant'],
  },
  limitReached: {
    name: 'tocsin_tenant_limit_reached_total',
    help: 'Which limit has a tenant reached? Alerts, aggregation groups, silences and entries of the notification log that were refused because of a limit, or for lack of memory. The default tenant is the empty string.',
    type: 'counter',
    labels: ['tenant', 'limit'],
  },
  memoryFull: {
    name: 'tocsin_tenant_memory_full',
    help: 'Are alerts of a tenant missing for lack of memory? 1 if some were refused in the last 10 minutes, or were not restored. The default tenant is the empty string.',
    type: 'gauge',
    labels: ['tenant'],
  },
} as const;
