# The graphs of the dashboard, three in a row.
- title: Notifications
  unit: ops
  expr: sum by (integration) (rate(alertmanager_notifications_total{SELECTOR}[$__rate_interval])) > 0
- title: Failed notifications
  unit: ops
  expr: sum by (integration) (rate(alertmanager_notifications_failed_total{SELECTOR}[$__rate_interval])) > 0
- title: Waiting notifications
  unit: short
  expr: max by (receiver) (tocsin_destination_waiting_notifications{SELECTOR})
- title: Alerts
  unit: short
  expr: max by (state) (alertmanager_alerts{SELECTOR})
- title: Failed rule evaluations
  unit: ops
  expr: sum by (pod) (rate(prometheus_rule_evaluation_failures_total{SELECTOR}[$__rate_interval]))
- title: Failing cluster checks
  unit: short
  expr: max by (check) (tocsin_cluster_findings{SELECTOR}) > 0
- title: Replicas
  unit: short
  expr: sum by (job) (up{SELECTOR})
- title: CPU cores
  unit: short
  expr: sum by (pod) (rate(process_cpu_seconds_total{SELECTOR}[$__rate_interval]))
- title: Memory
  unit: bytes
  expr: sum by (pod) (process_resident_memory_bytes{SELECTOR})
