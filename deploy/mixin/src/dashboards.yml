# The source of the Grafana dashboards. Run `npm run gen` after a change. alerts.yml explains the $names.
#
# Each row is divided evenly among its panels. A panel is a graph unless it has `type: stat`, and a stat is red from
# `redFrom` on. `queries` maps legends to expressions.

notifications:
  title: Tocsin / Notifications
  description: Are people notified, once and in time?
  rows:
    Now:
      - title: Active alerts
        type: stat
        description: Alerts that fire and are neither silenced nor inhibited.
        queries:
          alerts: max(sum by (instance) (alertmanager_alerts{$alertmanagers, state="active"}))
      - title: Unreachable destinations
        type: stat
        redFrom: 1
        description: Integrations that keep failing while notifications wait for them.
        queries:
          destinations: >-
            sum(max by (namespace, tenant, receiver, integration, index) (tocsin_destination_away{$alertmanagers}
            * (tocsin_destination_waiting_notifications{$alertmanagers} > bool 0)))
      - title: Dead letters
        type: stat
        redFrom: 1
        description: Notifications that were given up in the selected period. Each replica that tried counts them.
        queries:
          letters: round(sum(increase(tocsin_dead_letters_total{$alertmanagers}[$__range])))
      - title: Duplicates
        type: stat
        redFrom: 1
        description: Notifications that two replicas sent in the selected period.
        queries:
          duplicates: >-
            round(sum(increase(tocsin_cluster_duplicate_notifications_total{$alertmanagers}[$__range])) / 2)
            or 0 * count(up{$alertmanagers})
    Delivery:
      - title: Notifications per minute
        description: Notifications that a replica began to send, including those that failed.
        queries:
          '{{integration}}': 60 * sum by (integration) (rate(alertmanager_notifications_total{$alertmanagers}[$__rate_interval])) > 0
      - title: Failed notifications per minute
        description: Notifications that were refused, or not delivered by the end of their flush.
        queries:
          '{{integration}} {{reason}}': 60 * sum by (integration, reason) (rate(alertmanager_notifications_failed_total{$alertmanagers}[$__rate_interval])) > 0
      - title: Duration of requests
        unit: s
        description: 99 % of the requests to destinations were faster than this.
        queries:
          '{{integration}}': histogram_quantile(0.99, sum by (integration, le) (rate(alertmanager_notification_latency_seconds_bucket{$alertmanagers}[$__rate_interval]))) > 0
    Destinations:
      - title: Waiting notifications
        description: Notifications that are due, but whose destination is unreachable, busy or rate limited.
        queries:
          '{{tenant}} {{receiver}} {{integration}}': max by (tenant, receiver, integration) (tocsin_destination_waiting_notifications{$alertmanagers}) > 0
      - title: Age of the last canary
        unit: s
        description: Only receivers with `canary` appear. A line ends when its canary is missing for twice the interval.
        queries:
          '{{tenant}} {{receiver}} {{integration}}': time() - (max by (tenant, receiver, integration, index) (tocsin_canary_last_delivered_timestamp_seconds{$alertmanagers}) > 0)
      - title: Receivers service, requests per minute
        description: Empty if the alertmanagers send notifications themselves.
        queries:
          '{{status}}': 60 * sum by (status) (rate(tocsin_receivers_requests_total{$receivers}[$__rate_interval]))
          no replica reachable: 60 * sum(rate(tocsin_receivers_unavailable_total{$alertmanagers}[$__rate_interval])) > 0
    Alerts:
      - title: Alerts
        description: The highest number that any replica holds.
        queries:
          '{{state}}': max by (state) (sum by (instance, state) (alertmanager_alerts{$alertmanagers}))
      - title: Received alerts per minute
        description: All replicas should receive about the same number.
        queries:
          '{{instance}}': 60 * sum by (instance) (rate(alertmanager_alerts_received_total{$alertmanagers}[$__rate_interval]))
          invalid: 60 * max(rate(alertmanager_alerts_invalid_total{$alertmanagers}[$__rate_interval]))
      - title: Silences
        description: The highest number that any replica holds.
        queries:
          '{{state}}': max by (state) (alertmanager_silences{$alertmanagers, state!="expired"})

services:
  title: Tocsin / Services
  description: Are the replicas, their cluster and the evaluation of rules healthy?
  rows:
    Now:
      - title: Replicas down
        type: stat
        redFrom: 1
        description: Replicas that Prometheus cannot scrape.
        queries:
          replicas: sum(1 - up{$services})
      - title: Failing cluster checks
        type: stat
        redFrom: 1
        description: Run `tocsin doctor` for details.
        queries:
          checks: sum(max by (check) (tocsin_cluster_findings{$alertmanagers, check!~"$notices"}) > bool 0)
      - title: Replicas without their database
        type: stat
        redFrom: 1
        description: Replicas whose database does not accept data.
        queries:
          replicas: sum(tocsin_database_unreachable{$services}) or 0 * count(up{$services})
      - title: Replicas with invalid files
        type: stat
        redFrom: 1
        description: Replicas that could not load their configuration or rules.
        queries:
          replicas: sum(1 - (alertmanager_config_last_reload_successful{$alertmanagers} or prometheus_config_last_reload_successful{$schedulers}))
    Cluster:
      - title: Members
        description: Every alertmanager should see all of them.
        queries:
          '{{instance}}': alertmanager_cluster_members{$alertmanagers}
      - title: Findings
        description: Problems by check. Run `tocsin doctor` for details.
        queries:
          '{{check}}': max by (check) (tocsin_cluster_findings{$alertmanagers}) > 0
      - title: Propagation delay
        unit: s
        description: 99 % of the entries reached a peer in this time. It should be far below the peer timeout.
        queries:
          '{{instance}}': histogram_quantile(0.99, sum by (instance, le) (rate(tocsin_cluster_propagation_seconds_bucket{$alertmanagers}[$__rate_interval]))) > 0
      - title: Clock skew
        unit: s
        description: The largest difference to the clock of a peer. It should be below one second.
        queries:
          '{{instance}}': max by (instance) (abs(tocsin_cluster_clock_skew_seconds{$alertmanagers}))
    Rules:
      - title: Evaluations per minute
        description: The sum of all schedulers.
        queries:
          all: 60 * sum(rate(prometheus_rule_evaluations_total{$schedulers}[$__rate_interval]))
          'failed: {{rule_group}}': 60 * sum by (rule_group) (rate(prometheus_rule_evaluation_failures_total{$schedulers}[$__rate_interval])) > 0
      - title: Slowest Prometheus rule groups
        unit: percentunit
        description: The duration as a share of the interval. Above 100 %, evaluations are missed.
        queries:
          '{{rule_group}}': topk(5, max by (rule_group) (prometheus_rule_group_last_duration_seconds{$schedulers} / prometheus_rule_group_interval_seconds{$schedulers}))
      - title: Alerts waiting for an alertmanager
        description: A queue that does not empty means that a scheduler cannot reach this alertmanager.
        queries:
          '{{alertmanager}}': max by (alertmanager) (prometheus_notifications_queue_length{$schedulers})
    Database and gateway:
      - title: Rows waiting to be stored
        description: This grows while the database or the disk is too slow.
        queries:
          '{{instance}}': sum by (instance) (tocsin_state_commit_queue_rows{$services})
      - title: Healthy backends
        description: The lowest number that any gateway sees.
        queries:
          '{{kind}}': min by (kind) (sum by (instance, kind) (tocsin_gateway_backend_up{$gateways}))
    Processes:
      - title: Replicas by version
        description: More than one version of a service means that an upgrade is not finished.
        queries:
          '{{job}} {{version}}': count by (job, version) (tocsin_build_info{$services})
      - title: CPU cores
        description: A replica does most of its work in one thread, so it is overloaded near 1.
        queries:
          '{{job}} {{instance}}': rate(process_cpu_seconds_total{$services}[$__rate_interval])
      - title: Memory
        unit: bytes
        description: Resident memory.
        queries:
          '{{job}} {{instance}}': process_resident_memory_bytes{$services}
