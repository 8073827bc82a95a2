import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';
import { PLAIN_RULES, TESTS, files } from '../testing/rule-test-files.ts';

const GRAFANA_RULES = `apiVersion: 1
groups:
  - name: web
    folder: Infra
    interval: 1m
    rules:
      - uid: cpu
        title: CPU
        condition: C
        for: 2m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.host }} is at {{ $values.A }}"}
        data:
          - {refId: A, datasourceUid: any, relativeTimeRange: {from: 60, to: 0}, model: {expr: cpu, instant: true}}
          - refId: C
            datasourceUid: __expr__
            model: {type: threshold, expression: A, conditions: [{evaluator: {type: gt, params: [80]}}]}
`;
const GRAFANA_TESTS = `rule_files: [cpu.yml]
tests:
  - input_series: [{series: 'cpu{host="a"}', values: '50 90x10'}]
    alert_rule_test:
      - {eval_time: 2m, alertname: CPU}
      - eval_time: 4m
        alertname: CPU
        exp_alerts:
          - exp_labels: {host: a, severity: page, grafana_folder: Infra}
            exp_annotations: {summary: a is at 90}
`;
const notifications = (start: string, more: string, expected: string): string => `rule_files: [plain.yml]
alertmanager_config: alertmanager.yml
tests:
  - start_timestamp: ${start}
    input_series:
      - {series: 'up{job="api"}', values: '1 0x10 1x20'}
${more}
    notification_test:
      - {eval_time: 5m, exp_notifications: ${expected}}
`;
const PAGED = '[{receiver: pager, firing: [{alertname: Down, job: api}]}]';

describe('rules test', () => {
  it("tests rules in Grafana's provisioning files", async () => {
    const { code, printed } = await ran(['rules', 'test', 't.yml'], {
      files: { 'cpu.yml': GRAFANA_RULES, 't.yml': GRAFANA_TESTS },
    });
    expect(printed).toEqual(['t.yml', '  ok      test 1 (2 checks)', '1 tests, 0 failed']);
    expect(code).toBe(0);
  });

  it('names expressions that need Prometheus if it is not installed', async () => {
    const { code, printed } = await ran(['rules', 'test', 't.yml'], { files: { ...files, 't.yml': TESTS } });
    expect(printed[2]).toMatch(/"sum by \(job\) \(up\)" needs a Prometheus: character 1: sum is not known/);
    expect(code).toBe(1);
  });

  it.each([
    ['the route leads to the pager', '2026-11-22T10:00:00Z', '', PAGED],
    ['the time interval mutes', '2026-11-22T02:10:00Z', '', '[]'],
    [
      'a silence mutes',
      '2026-11-22T10:00:00Z',
      `    silences: [{matchers: ['job=~"a.*"'], from: 0m, to: 1h}]`,
      '[]',
    ],
    [
      'the set expression keeps it down',
      '2026-11-22T10:00:00Z',
      `      - {series: 'maintenance{job="api"}', values: '1x30'}`,
      '[]',
    ],
  ])('follows an alert to its receiver: %s', async (_, start, more, expected) => {
    const { code, printed } = await ran(['rules', 'test', 't.yml'], {
      files: { ...files, 't.yml': notifications(start, more, expected) },
    });
    expect(printed).toEqual(['t.yml', '  ok      test 1 (1 check)', '1 tests, 0 failed']);
    expect(code).toBe(0);
  });

  it('expects escalations, reminders and ends, with one message for each receiver', async () => {
    const hook = "{url: 'http://sink.test/'}";
    const configuration = `route: {receiver: pager, group_wait: 10s, group_interval: 1m, repeat_interval: 6m}
receivers:
  - name: pager
    fallback: lead
    escalate_after: 1m
    webhook_configs: [{url: 'http://chat.test/', send_resolved: false}, ${hook}]
  - {name: lead, webhook_configs: [{url: 'http://lead.test/', send_resolved: false}]}`;
    const sent = (receiver: string, state = 'firing'): string =>
      `{receiver: ${receiver}, ${state}: [{job: api}]}`;
    const test = `${notifications('2026-11-22T10:00:00Z', '', `[${sent('pager')}, ${sent('lead')}]`)}\
      - {eval_time: 11m, exp_notifications: [${sent('pager')}]}
      - {eval_time: 20m, exp_notifications: [${sent('pager', 'resolved')}]}`;
    const { printed } = await ran(['rules', 'test', 't.yml'], {
      files: { ...files, 'alertmanager.yml': configuration, 't.yml': test },
    });
    expect(printed).toEqual(['t.yml', '  ok      test 1 (3 checks)', '1 tests, 0 failed']);
  });

  it('lets alerts use recorded series, even without Prometheus', async () => {
    const recorded = {
      'r.yml': 'groups: [{name: g, rules: [{record: down, expr: up == 0}, {alert: Down, expr: down}]}]',
      't.yml': `rule_files: [r.yml]
tests:
  - input_series: [{series: 'up{job="a"}', values: '1 0 0 0 1'}]
    alert_rule_test:
      - {eval_time: 3m, alertname: Down, exp_alerts: [{exp_labels: {job: a}}]}
      - {eval_time: 4m, alertname: Down}
`,
    };
    const { printed } = await ran(['rules', 'test', 't.yml'], { files: recorded });
    expect(printed).toEqual(['t.yml', '  ok      test 1 (2 checks)', '1 tests, 0 failed']);
  });

  it('reports unexpected notifications', async () => {
    const text = notifications('2026-11-22T10:00:00Z', '', '[{receiver: default, firing: [{}]}]');
    const { printed } = await ran(['rules', 'test', 't.yml'], { files: { ...files, 't.yml': text } });
    expect(printed.slice(2, 5)).toEqual([
      '    notifications until 5m',
      '      - expected  to default firing {}',
      '      + found     3m30s: to pager firing {alertname="Down", job="api", severity="page"}',
    ]);
  });

  it('reports every error in a test file, and runs the other files', async () => {
    const { code, printed } = await ran(['rules', 'test', 'bad.yml', 'gone.yml', 't.yml'], {
      files: {
        ...files,
        'bad.yml': "tests:\n  - input_series: [{series: 'up{', values: '1 x'}]\n    alert_test: []\n",
        't.yml': notifications('2026-11-22T10:00:00Z', '', PAGED),
      },
    });
    expect(printed.join('\n')).toContain(
      'bad.yml:2:29: tests[0].input_series[0].series: expected a series such as up{job="api"}',
    );
    expect(printed.join('\n')).toContain('unknown field "alert_test"');
    expect(printed.slice(-4)).toEqual([
      '    gone.yml: no such file',
      't.yml',
      '  ok      test 1 (1 check)',
      '3 tests, 2 failed',
    ]);
    expect(code).toBe(1);
  });

  it('finds rule files by absolute path, and uses the last one of two equal series', async () => {
    const { printed } = await ran(['rules', 'test', 'folder/t.yml'], {
      files: {
        '/etc/plain.yml': PLAIN_RULES,
        'folder/t.yml': `rule_files: [/etc/plain.yml]
tests:
  - input_series: [{series: 'up{job="a"}', values: '1x9'}, {series: 'up{job="a"}', values: '0x9'}, {series: 'up{job="b"}'}]
    alert_rule_test: [{eval_time: 5m, alertname: Down, exp_alerts: [{exp_labels: {job: a, severity: page}}]}]
`,
      },
    });
    expect(printed).toEqual(['folder/t.yml', '  ok      test 1 (1 check)', '1 tests, 0 failed']);
  });

  it.each([
    [
      'no rule has the name of the alert',
      'rule_files: [plain.yml]\ntests: [{alert_rule_test: [{eval_time: 5m, alertname: Dwon}]}]',
      'alert Dwon at 5m: there is no such rule',
    ],
    [
      'no file matches a pattern',
      'rule_files: [plain.yml, "*.rules"]\ntests: [{alert_rule_test: [{eval_time: 5m, alertname: Down}]}]',
      'the rules in *.rules: no file matches',
    ],
    ['a test expects nothing', 'rule_files: [plain.yml]\ntests: [{name: a}]', 'the test has no expectations'],
    ['a file has no tests', 'rule_files: [plain.yml]', 'the file has no tests'],
  ])('reports an incomplete test and exits with 1 if %s', async (_, text, reason) => {
    const good = 'rule_files: [plain.yml]\ntests: [{alert_rule_test: [{eval_time: 5m, alertname: Down}]}]';
    const world = { files: { ...files, 't.yml': text, 'good.yml': good } };
    const { code, printed } = await ran(['rules', 'test', 't.yml', 'good.yml'], world);
    expect([code, printed[1], printed[2], printed.at(-1)]).toEqual([
      1,
      expect.stringMatching(/^ {2}INCOMPLETE /),
      `    not checked: ${reason}`,
      '2 tests, 0 failed, 1 incomplete',
    ]);
    expect((await ran(['rules', 'test', '--allow-incomplete', 't.yml', 'good.yml'], world)).code).toBe(0);
  });

  it('exits with 1 if nothing was checked, even with --allow-incomplete', async () => {
    const world = { files: { ...files, 't.yml': 'tests: [{name: a}]', 'empty.yml': 'tests: []' } };
    const none = await ran(['rules', 'test', '--run=typo', 't.yml'], world);
    expect([none.code, ...none.errors]).toEqual([1, 'tocsin rules test: no test has "typo" in its name']);
    const empty = await ran(['rules', 'test', '--allow-incomplete', 'empty.yml'], world);
    expect([empty.code, ...empty.errors]).toEqual([1, 'tocsin rules test: nothing was checked']);
  });
});
