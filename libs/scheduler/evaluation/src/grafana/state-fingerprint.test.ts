import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import type { GrafanaAlertRule } from './rule.ts';
import { stateFingerprint } from './state-fingerprint.ts';

const rule: GrafanaAlertRule = {
  kind: 'grafana-alerting',
  uid: 'cpu',
  name: 'CPU',
  folderUid: 'infra',
  data: [
    {
      refId: 'A',
      queryType: '',
      range: { fromMs: 600_000, toMs: 0 },
      dataSourceUid: 'prom',
      model: { expr: 'cpu', instant: true },
    },
  ],
  isPaused: false,
  labels: LabelSet.fromObject({ team: 'infra' }),
  original: '',
  condition: 'A',
  noDataState: 'NoData',
  execErrState: 'Error',
  forMs: 60_000,
  keepFiringForMs: 0,
  missingSeriesEvalsToResolve: 2,
  annotations: LabelSet.empty,
  dashboardUid: '',
  panelId: 0,
  notificationSettings: undefined,
};
const [query] = rule.data;

describe('an edit of a Grafana rule', () => {
  it.each([
    ['annotations', { annotations: LabelSet.fromObject({ summary: 'new' }) }],
    ['dashboard and panel', { dashboardUid: 'd', panelId: 3 }],
    ['the time that it keeps firing', { keepFiringForMs: 60_000 }],
    ['the order of fields in a query', { data: [{ ...query, model: { instant: true, expr: 'cpu' } }] }],
  ] as readonly (readonly [string, Partial<GrafanaAlertRule>])[])(
    'keeps the state when it changes %s',
    (_what, edit) => {
      expect(stateFingerprint({ ...rule, ...edit }, 'Infra')).toBe(stateFingerprint(rule, 'Infra'));
    },
  );

  it('keeps the state when it changes what only the APIs return', () => {
    const math = { refId: 'B', queryType: '', dataSourceUid: '__expr__', model: { type: 'math' } };
    const before = { ...math, range: { fromMs: 0, toMs: 0 }, model: { type: 'math', refId: 'B' } };
    const after = { ...math, range: { fromMs: 600_000, toMs: 0 }, hasOldSource: true } as const;
    expect(stateFingerprint({ ...rule, data: [after] }, 'Infra')).toBe(
      stateFingerprint({ ...rule, data: [before] }, 'Infra'),
    );
  });

  it.each([
    ['the title', { name: 'CPU load' }],
    ['labels', { labels: LabelSet.fromObject({ team: 'db' }) }],
    ['a query', { data: [{ ...query, model: { expr: 'load', instant: true } }] }],
    ['`for`', { forMs: 0 }],
    ['the meaning of errors', { execErrState: 'OK' }],
  ] as readonly (readonly [string, Partial<GrafanaAlertRule>])[])(
    'starts over when it changes %s',
    (_what, edit) => {
      expect(stateFingerprint({ ...rule, ...edit }, 'Infra')).not.toBe(stateFingerprint(rule, 'Infra'));
    },
  );
});
