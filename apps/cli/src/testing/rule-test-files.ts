/** Rules and their unit tests, for the tests of `tocsin rules test`. */

const RULES = `groups:
  - name: g
    rules:
      - record: job:up:sum
        expr: sum by (job) (up)
      - alert: JobDown
        expr: job:up:sum == 0
        for: 2m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.job }} is down"}
`;
export const PLAIN_RULES = `groups:
  - name: g
    rules:
      - alert: Down
        expr: up == 0 unless maintenance
        for: 2m
        labels: {severity: page}
`;
export const TESTS = `rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: a job goes down
    input_series:
      - {series: 'up{job="api", instance="a"}', values: '1 0x200'}
      - {series: 'up{job="db", instance="b"}', values: '1x200'}
    alert_rule_test:
      - {eval_time: 2m, alertname: JobDown}
      - eval_time: 3h
        alertname: JobDown
        exp_alerts:
          - exp_labels: {job: api, severity: page}
            exp_annotations: {summary: api is down}
    promql_expr_test:
      - {expr: 'job:up:sum', eval_time: 1m, exp_samples: [{labels: 'job:up:sum{job="db"}', value: 1}, {labels: 'job:up:sum{job="api"}', value: 0}]}
      - {expr: 'time()', eval_time: 1m, exp_samples: [{value: 60}]}
`;
const ALERTMANAGER = `route:
  receiver: default
  group_by: [alertname]
  group_wait: 30s
  group_interval: 5m
  routes:
    - {matchers: [severity="page"], receiver: pager, mute_time_intervals: [night]}
time_intervals:
  - {name: night, time_intervals: [{times: [{start_time: '02:00', end_time: '03:00'}]}]}
inhibit_rules:
  - {source_matchers: [alertname="Outage"], target_matchers: [severity="page"], equal: [job]}
receivers:
  - {name: default}
  - {name: pager, slack_configs: [{api_url_file: /none, channel: x, send_resolved: true}]}
`;

export const files: Readonly<Record<string, string>> = {
  'rules.yml': RULES,
  'plain.yml': PLAIN_RULES,
  'alertmanager.yml': ALERTMANAGER,
};
