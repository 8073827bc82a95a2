import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';
import { TESTS, files } from '../testing/rule-test-files.ts';

describe('rules test', () => {
  it('evaluates recording and alerting rules with a real Prometheus, over hours', async () => {
    const { code, errors, printed } = await ran(['rules', 'test', 't.yml'], {
      hasPrometheus: true,
      files: { ...files, 't.yml': TESTS },
    });
    expect(printed).toEqual(['t.yml', '  ok      a job goes down (4 checks)', '1 tests, 0 failed']);
    expect([code, errors]).toEqual([0, []]);
  }, 30_000);

  it('prints expected and actual alerts', async () => {
    const wrong = TESTS.replace('severity: page}', 'severity: warn}').replace('value: 60', 'value: 61');
    const { code, printed } = await ran(['rules', 'test', 't.yml'], {
      hasPrometheus: true,
      files: { ...files, 't.yml': wrong },
    });
    expect(printed.slice(1)).toEqual([
      '  FAILED  a job goes down (4 checks)',
      '    alert JobDown at 3h',
      '      - expected  {alertname="JobDown", job="api", severity="warn"} annotations {summary="api is down"}',
      '      + found     {alertname="JobDown", job="api", severity="page"} annotations {summary="api is down"}',
      '    time() at 1m',
      '      - expected  {} 61',
      '      + found     {} 60',
      '1 tests, 1 failed',
    ]);
    expect(code).toBe(1);
  }, 30_000);

  it('shows each rule what was recorded when it is evaluated, whatever the order of the rules', async () => {
    const { printed } = await ran(['rules', 'test', 't.yml'], {
      hasPrometheus: true,
      files: {
        'r.yml': `groups:
  - name: g
    rules:
      - {record: before, expr: recorded}
      - {record: recorded, expr: a}
      - {record: after, expr: recorded}
      - {record: counter, expr: 'counter + 1 or a * 0'}
`,
        't.yml': `rule_files: [r.yml]
tests:
  - input_series: [{series: a, values: '1+1x9'}]
    promql_expr_test:
      - {expr: before, eval_time: 5m, exp_samples: [{labels: before, value: 5}]}
      - {expr: after, eval_time: 5m, exp_samples: [{labels: after, value: 6}]}
      - {expr: counter, eval_time: 5m, exp_samples: [{labels: counter, value: 5}]}
      - {expr: a offset -2m, eval_time: 5m, exp_samples: [{labels: a, value: 6}]}
`,
      },
    });
    expect(printed).toEqual(['t.yml', '  ok      test 1 (4 checks)', '1 tests, 0 failed']);
  }, 30_000);

  it('runs the tests of vmalert-tool, and names what only VictoriaMetrics can evaluate', async () => {
    const { code, printed } = await ran(['rules', 'test', 't.yml'], {
      hasPrometheus: true,
      files: {
        'r.yml': `groups:
  - name: g
    concurrency: 2
    rules:
      - {record: slow, expr: 'median_over_time(latency[5m])'}
      - {alert: Slow, expr: 'median_over_time(latency[5m]) > 1'}
      - {alert: Down, expr: 'up == 0', labels: {since: '{{ $activeAt.Unix }}'}, annotations: {query: '{{ $expr }}'}}
`,
        't.yml': `rule_files: [r.yml]
tests:
  - input_series: [{series: 'up{job="a"}', values: '1 0x9'}, {series: latency, values: '2x9'}]
    alert_rule_test:
      - {eval_time: 5m, groupname: g, alertname: Slow, exp_alerts: [{}]}
      - eval_time: 5m
        groupname: g
        alertname: Down
        exp_alerts: [{exp_labels: {job: a, alertgroup: g, since: '60'}, exp_annotations: {query: up == 0}}]
    metricsql_expr_test:
      - {expr: 'sum(up) default 5', eval_time: 5m, exp_samples: [{value: 0}]}
      - {expr: 'sum(up)', eval_time: 5m, exp_samples: [{value: 0}]}
`,
      },
    });
    expect(printed).toEqual([
      't.yml',
      '  INCOMPLETE  test 1 (2 checks)',
      '    not checked: alert Slow at 5m: its rule is MetricsQL, which Prometheus cannot evaluate',
      '    not checked: whatever depends on the rule slow: it is MetricsQL, which Prometheus cannot evaluate',
      '    not checked: sum(up) default 5 at 5m: this is MetricsQL, which Prometheus cannot evaluate',
      '1 tests, 0 failed, 1 incomplete',
    ]);
    expect(code).toBe(1);
  }, 30_000);
});
