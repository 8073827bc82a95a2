groups:
  - name: tocsin
    rules:
      - alert: TocsinReplicaDown
        expr: up{SELECTOR} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.pod }} does not answer.'
          description: Look at its events and its log.
      - alert: TocsinAlertmanagersDown
        expr: absent(alertmanager_build_info{SELECTOR})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No alertmanager answers.'
          description: Look at the events and logs of the pods.
      - alert: TocsinNotificationsFailing
        expr: sum by (namespace, job, integration) (increase(alertmanager_notifications_failed_total{SELECTOR}[15m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Notifications through {{ $labels.integration }} fail.'
          description: Run "tocsin notifications list --outcome=failed" to see why.
      - alert: TocsinReceiversUnreachable
        expr: rate(tocsin_receivers_unavailable_total{SELECTOR}[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.pod }} cannot reach any receivers replica.'
          description: Check the receivers pods and run "tocsin doctor".
      - alert: TocsinDatabaseUnreachable
        expr: max by (namespace, job) (tocsin_database_unreachable{SELECTOR}) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} cannot write to the database.'
          description: Alerting continues. The log says what is wrong.
      - alert: TocsinClusterCheckFailing
        expr: max by (namespace, job, check) (tocsin_cluster_findings{SELECTOR,check!~"version|foreign-member|alert-exchange|outside|database"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The cluster check {{ $labels.check }} fails.'
          description: Run "tocsin doctor", which says what to do.
      - alert: TocsinConfigurationInvalid
        expr: min by (namespace, job) (alertmanager_config_last_reload_successful{SELECTOR}) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The configuration is invalid, so a restarted alertmanager may not start.'
          description: The previous one is still in use. The log names the mistake.
      - alert: TocsinRuleFilesInvalid
        expr: max by (namespace, job) (tocsin_scheduler_rule_files_broken{SELECTOR}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} rule files are invalid.'
          description: The log of the schedulers names the mistakes.
      - alert: TocsinEvaluationsMissed
        expr: sum by (namespace, job, rule_group) (rate(prometheus_rule_group_iterations_missed_total{SELECTOR}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Evaluations of {{ $labels.rule_group }} are missed.'
          description: Make its queries faster, or increase its interval.
