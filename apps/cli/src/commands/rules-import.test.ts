import { describe, expect, it } from 'vitest';
import { ran } from '../testing/run-command.ts';

const rules = `groups:
- name: web
  interval: 30s
  limit: 10
  labels:
    team: web
  rules:
  - alert: Down
    expr: "up == 0"
    for: 5m
    labels:
      instance: "{{ $labels.instance }}"
    annotations:
      summary: "costs $5"
  - record: job:up:sum
    expr: "sum(up)"
`;

describe('rules import', () => {
  it('writes a provisioning file that rules export converts back to the same rule file', async () => {
    const imported = await ran(['rules', 'import', '--datasource-uid=prom', 'rules/web.yml'], {
      files: { 'rules/web.yml': rules },
    });
    expect(imported.code).toBe(0);
    expect(imported.written).toMatch(/^apiVersion: 1\ngroups:\n- orgId: 1\n {2}name: web\n {2}folder: web\n/);
    expect(
      (await ran(['rules', 'check', 'g.yml'], { files: { 'g.yml': imported.written } })).printed,
    ).toEqual(["Checking 'g.yml'  SUCCESS: 2 rules"]);
    const exported = await ran(['rules', 'export', 'g.yml'], { files: { 'g.yml': imported.written } });
    expect(exported.written).toBe(rules);
  });

  it('names each setting that converted rules cannot have', async () => {
    const file = `groups:
- {name: g, interval: 15s, limit: 5, concurrency: 2, eval_offset: 5s, params: {a: [b]}, source_tenants: [shop],
   rules: [{alert: A, expr: up, annotations: {tocsin_hold_down: 5m}}]}
- {name: plain, query_offset: 1m, labels: {a: b}, rules: [{alert: A, expr: up, keep_firing_for: 1m}]}`;
    const { code, errors } = await ran(['rules', 'import', '--datasource-uid=prom', 'a.yml'], {
      files: { 'a.yml': file },
    });
    expect([code, ...errors.map((line) => line.replace('warning: a.yml: group "g": ', ''))]).toEqual([
      0,
      'limit has no effect on converted rules',
      'concurrency has no effect on converted rules',
      'the offset or alignment of evaluations has no effect on converted rules',
      expect.stringMatching(/^params, headers, source_tenants and partial_response_strategy have no effect/),
      'interval 15s is rounded to 20s',
      'rule "A": tocsin_hold_down has no effect on converted rules',
    ]);
  });

  it('is followed by an export that names what was changed in the provisioning file', async () => {
    const { written } = await ran(['rules', 'import', '--datasource-uid=prom', 'web.yml'], {
      files: { 'web.yml': rules },
    });
    const warningsAfter = async (from: string, to: string): Promise<readonly string[]> =>
      (await ran(['rules', 'export', 'g.yml'], { files: { 'g.yml': written.replace(from, to) } })).errors;
    expect(await warningsAfter('', '')).toEqual([]);
    expect(await warningsAfter('for: 5m', 'for: 9m')).toEqual([
      'warning: g.yml: group "web": rule "Down" is exported as it was imported, without its own for',
    ]);
    expect(await warningsAfter('isPaused: false', 'isPaused: true')).toEqual([
      expect.stringContaining('without its own isPaused'),
    ]);
    expect(await warningsAfter('interval: 30s', 'interval: 2m')).toEqual([
      'warning: g.yml: group "web": is exported as it was imported, without the interval 2m',
    ]);
    expect(await warningsAfter('isPaused: false', 'isPaused: false\n    colour: red')).toEqual([
      expect.stringContaining('colour'),
    ]);
  });

  it('refuses invalid files, and names groups that do not fit into a rule file', async () => {
    const bad = await ran(['rules', 'import', '--datasource-uid=prom', 'a.yml'], {
      files: { 'a.yml': 'groups: [{name: g, rules: [{alert: A}]}]' },
    });
    expect([bad.code, bad.written]).toEqual([1, '']);
    expect(bad.errors.join('\n')).toContain(
      "a.yml: line 1, column 28: groups[0].rules[0]: field 'expr' must be set",
    );
    const grafana = `groups: [{name: g, folder: F, rules: [{uid: a, title: A, condition: A,
      data: [{refId: A, datasourceUid: p, relativeTimeRange: {from: 60, to: 0}, model: {}}]}]}]`;
    const own = await ran(['rules', 'export', 'g.yml'], { files: { 'g.yml': grafana } });
    expect(own.errors.join('\n')).toContain('rule "A": expected a rule that was imported from Prometheus');
  });

  it('fails instead of printing a file without rules, or without the later YAML documents', async () => {
    const files = { 'none.yml': 'groups: []', 'two.yml': `${rules}---\n${rules}` };
    const outcomes = await Promise.all([
      ran(['rules', 'import', '--datasource-uid=prom', 'none.yml'], { files }),
      ran(['rules', 'import', '--datasource-uid=prom', 'two.yml'], { files }),
      ran(['rules', 'export', '--folder=typo', 'none.yml'], { files }),
    ]);
    expect(outcomes.map(({ code, errors, written }) => [code, written, ...errors])).toEqual([
      [1, '', 'tocsin rules import: the files have no rule groups'],
      [1, '', expect.stringContaining('two.yml: expected one YAML document')],
      [1, '', 'tocsin rules export: the files have no rule groups in the folder "typo"'],
    ]);
  });

  it('warns about a group that is left out, and keeps the right text for the next one', async () => {
    const text = rules.replace('\n', '\n- {name: old, type: graphite, rules: [{alert: Old, expr: a.b}]}\n');
    const imported = await ran(['rules', 'import', '--datasource-uid=prom', 'r.yml'], {
      files: { 'r.yml': text },
    });
    expect(imported.errors).toEqual([
      expect.stringMatching(/^warning: r\.yml: line 2.*type graphite/),
      expect.stringContaining('limit'),
    ]);
    const exported = await ran(['rules', 'export', 'g.yml'], { files: { 'g.yml': imported.written } });
    expect(exported.written).toBe(rules);
  });
});
