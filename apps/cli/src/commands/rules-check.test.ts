import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const rule = (name: string, more = ''): string =>
  `groups: [{name: g, rules: [{alert: ${name}, expr: up == 0${more}}, {alert: ${name}, expr: up == 1}]}]`;

describe('rules check', () => {
  it('reports file, line and field of each error, and warns about doubtful rules', async () => {
    const { code, printed } = await ran(['rules', 'check', 'good.yml', 'bad.yml'], {
      files: {
        'good.yml': rule('Down', ', labels: {now: "{{ $value }}"}'),
        'bad.yml': 'groups:\n  - name: g\n    rules:\n      - {alert: A, expr: "up ==", for: 5}\n',
      },
    });
    expect(printed).toEqual([
      "Checking 'good.yml'  SUCCESS: 2 rules",
      '  warning: good.yml: line 1: group "g": alert Down: label now contains the value, so every new value starts a new alert; move it to an annotation',
      "Checking 'bad.yml'  FAILED",
      '  bad.yml: line 4, column 26: groups[0].rules[0].expr: could not parse expression: character 6: parse error: unexpected end of input after an operator',
      '  bad.yml: line 4, column 40: groups[0].rules[0].for: not a valid duration string: "5"',
    ]);
    expect(code).toBe(1);
  });

  it('exits with 1 for warnings with --lint-fatal', async () => {
    const files = { 'r.yml': rule('Down') };
    const { code, printed } = await ran(['rules', 'check', 'r.yml'], { files });
    expect([code, printed[1]]).toEqual([
      0,
      '  warning: r.yml: line 1: group "g": alert Down: has the same name and labels as r.yml: line 1: group "g": alert Down; their alerts may be indistinguishable',
    ]);
    expect((await ran(['rules', 'check', '--lint-fatal', 'r.yml'], { files })).code).toBe(1);
  });

  it('warns about recording rules only if they certainly record the same series', async () => {
    const { printed } = await ran(['rules', 'check', 'r.yml'], {
      files: {
        'r.yml': `groups:
  - name: g
    rules:
      - {record: kept, expr: 'label_replace(sum(mysql_up), "exporter", "mysql", "", "")'}
      - {record: kept, expr: 'label_replace(sum(pg_up), "exporter", "postgres", "", "")'}
      - {record: grouped, expr: 'sum by (le) (rate(a[5m]))'}
      - {record: grouped, expr: 'sum(rate(b[5m])) by (le)'}
      - {record: total, expr: 'sum(rate(a[5m]))'}
      - {record: total, expr: 'sum(rate(b[5m]))'}
      - {record: slo, expr: 0.1}
      - {record: slo, expr: vector(0.2)}
      - {record: same, expr: up}
      - {record: same, expr: up}
  - name: of another tenant
    source_tenants: [b]
    rules:
      - {record: same, expr: up}
`,
      },
    });
    const warning = (name: string, line: number): string =>
      `  warning: r.yml: line ${line + 1}: group "g": record ${name}: records the same series as r.yml: line ${line}: group "g": record ${name}; change the name or a label of one of them`;
    expect(printed.slice(1)).toEqual([warning('total', 8), warning('slo', 10), warning('same', 12)]);
  });

  it('accepts files of vmalert and mimirtool, and checks the other files if one is missing', async () => {
    const { code, printed } = await ran(['rules', 'check', 'gone.yml', 'vm.yml', 'mimir.yml'], {
      files: {
        'vm.yml':
          'groups: [{name: g, concurrency: 2, params: {nocache: ["1"]}, rules: [{alert: A, expr: up == 0, annotations: {s: "{{ $expr | queryEscape }}"}}]}]',
        'mimir.yml':
          'namespace: n\ngroups: [{name: g, source_tenants: [a, b], rules: [{record: a, expr: up}]}]',
      },
    });
    expect(printed).toEqual([
      "Checking 'gone.yml'  FAILED",
      '  gone.yml: no such file',
      "Checking 'vm.yml'  SUCCESS: 1 rules",
      "Checking 'mimir.yml'  SUCCESS: 1 rules",
    ]);
    expect(code).toBe(1);
  });

  it('warns about metrics that your Prometheus does not have', async () => {
    // As Prometheus answers to GET /api/v1/label/__name__/values.
    const server = createServer((_, response) => response.end('{"status":"success","data":["up"]}'));
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    const { port } = server.address() as AddressInfo;
    const { printed } = await ran(['rules', 'check', `--prometheus.url=http://127.0.0.1:${port}`, 'r.yml'], {
      files: {
        'r.yml': `groups:
  - name: g
    rules:
      - {record: job:up:sum, expr: sum by (job) (up)}
      - {alert: A, expr: 'job:up:sum + on (job) uptime > 1'}
      - {alert: B, expr: 'absent(never_scraped)'}
`,
      },
    });
    server.close();
    expect(printed.slice(1)).toEqual([
      '  warning: r.yml: group "g": A: there is no metric uptime, so this part of the expression finds nothing; check its name and whether it is scraped',
    ]);
  });
});
