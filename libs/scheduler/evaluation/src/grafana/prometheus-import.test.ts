import { LabelSet } from '@tocsin/model';
import { readYaml } from '@tocsin/runtime';
import { documentOf } from '@tocsin/settings';
import type { DocNode } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { Pipeline } from '../expressions/pipeline.ts';
import { decodeRuleFile } from '../rule-file.ts';
import { exportPrometheusGroup, importPrometheusGroup } from './prometheus-import.ts';
import type { PrometheusImport } from './prometheus-import.ts';
import type { GrafanaGroup } from './rule.ts';

const text = `groups:
- name: web
  interval: 30s
  query_offset: 1m
  limit: 10
  labels: {team: web, version: 1.10}
  rules:
  - alert: Down
    expr: |
      up{job="web"}
        == 0
    for: 5m
    labels: {severity: page, zero: 007}
    annotations: {summary: "{{ $labels.job }} is down"}
  - record: job:up:sum
    expr: sum(up)
  - alert: Named
    expr: 1
    labels: {__grafana_alert_rule_uid__: my-uid}
`;
const options: PrometheusImport = {
  orgId: 1,
  folder: 'Infra',
  folderUid: 'infra',
  dataSourceUid: 'prom',
  targetDataSourceUid: 'store',
  areAlertRulesPaused: false,
  areRecordingRulesPaused: true,
  extraLabels: LabelSet.of([
    ['source', 'import'],
    ['team', 'nobody'],
  ]),
  notificationSettings: undefined,
};

function imported(yaml: string): GrafanaGroup {
  const root = readYaml(yaml);
  const { groups, errors } = decodeRuleFile(root, {
    file: 'f',
    intervalMs: 60_000,
    queryOffsetMs: 0,
    checkExpression: () => undefined,
  });
  expect(errors).toEqual([]);
  const [group] = groups;
  const list = root.kind === 'map' ? root.entries[0]?.value : undefined;
  const document: DocNode | undefined = list?.kind === 'list' ? list.items[0] : undefined;
  if (group === undefined || document === undefined) throw new Error('no group');
  return importPrometheusGroup(group, document, options);
}

describe('a Prometheus group that was converted to Grafana', () => {
  it('queries with the same offset, fires for any value, and resolves as soon as in Prometheus', () => {
    const { intervalMs, rules } = imported(text);
    expect(intervalMs).toBe(30_000);
    const [alert, record, named] = rules;
    expect(alert).toMatchObject({
      kind: 'grafana-alerting',
      name: 'Down',
      condition: 'threshold',
      noDataState: 'OK',
      execErrState: 'OK',
      missingSeriesEvalsToResolve: 1,
      forMs: 300_000,
    });
    expect(alert?.data[0]?.range).toEqual({ fromMs: 660_000, toMs: 60_000 });
    expect(alert?.labels.json).toBe(
      '{"severity":"page","source":"import","team":"web","version":"1.10","zero":"007"}',
    );
    expect(() => new Pipeline(alert?.data ?? [], 'threshold')).not.toThrow();
    expect(record).toMatchObject({
      kind: 'grafana-recording',
      metric: 'job:up:sum',
      from: 'query',
      isPaused: true,
    });
    // The UUID (RFC 4122, version 5) of `1|infra|web|0`.
    expect(alert?.uid).toBe('e941ada4-6121-5b20-a2cb-76923f6602db');
    expect(named?.uid).toBe('my-uid');
  });

  it('is exported exactly as it was written', () => {
    const back = exportPrometheusGroup(imported(text), readYaml);
    expect({ groups: [back] }).toEqual({
      groups: [
        {
          name: 'web',
          interval: '30s',
          query_offset: '1m',
          limit: 10,
          labels: { team: 'web', version: '1.10' },
          rules: [
            {
              alert: 'Down',
              expr: 'up{job="web"}\n  == 0\n',
              for: '5m',
              labels: { severity: 'page', zero: '007' },
              annotations: { summary: '{{ $labels.job }} is down' },
            },
            { record: 'job:up:sum', expr: 'sum(up)' },
            { alert: 'Named', expr: 1, labels: { __grafana_alert_rule_uid__: 'my-uid' } },
          ],
        },
      ],
    });
  });

  it('can be exported only if all rules were imported from Prometheus', () => {
    const group = imported(text);
    const [rule] = group.rules;
    if (rule === undefined) throw new Error('no rule');
    const original = 'alert: Down\nexpr: up == 0\n';
    expect(exportPrometheusGroup({ ...group, rules: [{ ...rule, original }] }, readYaml)).toEqual({
      name: 'web',
      interval: '30s',
      rules: [{ alert: 'Down', expr: 'up == 0' }],
    });
    expect(() => exportPrometheusGroup({ ...group, rules: [{ ...rule, original: '' }] }, documentOf)).toThrow(
      'group "web", rule "Down": expected a rule that was imported from Prometheus',
    );
  });
});
