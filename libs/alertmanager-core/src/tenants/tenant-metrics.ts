/** Metrics with one series for each tenant except the default one, which has Alertmanager's metrics. */

export const tenantMetrics = {
  reloadSuccessful: {
    name: 'tocsin_tenant_config_last_reload_successful',
    help: 'Whether the configuration of a tenant was valid when it was last read. If it is 0, the previous one stays in use.',
    type: 'gauge',
    labels: ['tenant'],
  },
  alerts: {
    name: 'tocsin_tenant_alerts',
    help: 'Alerts of a tenant, including resolved ones that were not removed yet.',
    type: 'gauge',
    labels: ['tenant'],
  },
  groups: {
    name: 'tocsin_tenant_aggregation_groups',
    help: 'Aggregation groups of a tenant.',
    type: 'gauge',
    labels: ['tenant'],
  },
  silences: {
    name: 'tocsin_tenant_silences',
    help: 'Silences of a tenant, including expired ones.',
    type: 'gauge',
    labels: ['tenant'],
  },
  notifications: {
    name: 'tocsin_tenant_notifications_total',
    help: 'Attempted notifications of a tenant.',
    type: 'counter',
    labels: ['tenant'],
  },
  notificationsFailed: {
    name: 'tocsin_tenant_notifications_failed_total',
    help: 'Notifications of a tenant that failed for good.',
    type: 'counter',
    labels: ['tenant'],
  },
  limitReached: {
    name: 'tocsin_tenant_limit_reached_total',
    help: 'Alerts, aggregation groups, silences and entries of the notification log that were refused because a tenant reached its limit, or for lack of memory. The default tenant is the empty string.',
    type: 'counter',
    labels: ['tenant', 'limit'],
  },
  memoryFull: {
    name: 'tocsin_tenant_memory_full',
    help: 'Whether alerts of a tenant are missing for lack of memory: some were refused in the last 10 minutes, or were not restored. The default tenant is the empty string.',
    type: 'gauge',
    labels: ['tenant'],
  },
} as const;
