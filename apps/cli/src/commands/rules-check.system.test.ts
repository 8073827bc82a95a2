import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

describe('rules check', () => {
  it('names expressions in MetricsQL and LogQL instead of rejecting them', async () => {
    const { code, printed } = await ran(['rules', 'check', 'r.yml'], {
      hasPrometheus: true,
      files: {
        'r.yml': `groups:
  - name: g
    rules:
      - {alert: A, expr: 'median_over_time(latency[5m]) > 1'}
      - {alert: B, expr: 'sum(rate({app="a"} |= "error" [5m])) > 1'}
`,
      },
    });
    expect(printed).toEqual([
      "Checking 'r.yml'  SUCCESS: 2 rules",
      '  warning: r.yml: group "g": A: expr is MetricsQL, which Prometheus cannot evaluate; the data source of this file must be VictoriaMetrics',
      '  warning: r.yml: group "g": B: expr is LogQL, which Prometheus cannot evaluate; the data source of this file must be Loki',
    ]);
    expect(code).toBe(0);
  }, 30_000);

  it('lets an installed Prometheus check the expressions', async () => {
    const { code, printed } = await ran(['rules', 'check', 'r.yml'], {
      hasPrometheus: true,
      files: { 'r.yml': 'groups: [{name: g, rules: [{alert: A, expr: summ(up)}]}]' },
    });
    expect(printed[1]).toMatch(
      /^ {2}r.yml: group "g": A: expr: bad_data: .*unknown function with name "summ"/,
    );
    expect(code).toBe(1);
  }, 30_000);
});
