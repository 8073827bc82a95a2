import { LabelSet } from '@tocsin/model';
import { documentOf, Field, DocumentErrors } from '@tocsin/settings';
import type { VariableLookup } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { decodeProvisioningFile, encodeProvisioningFile } from './provisioning-file.ts';
import type { ProvisionedRules } from './provisioning-file.ts';
import { decodeGrafanaGroup, folderUidOf } from './rule-decoder.ts';
import type { RuleDecoding } from './rule-decoder.ts';
import { encodeGrafanaGroup } from './rule-encoder.ts';
import type { GrafanaAlertRule, GrafanaGroup } from './rule.ts';
import type { RuleFormat } from './rule-formats.ts';

const query = {
  refId: 'A',
  relativeTimeRange: { from: 600, to: 0 },
  datasourceUid: 'prom',
  model: { expr: 'rate(errors[5m])', instant: true, legendFormat: '$keep' },
};
const threshold = {
  refId: 'B',
  datasourceUid: '-100',
  model: { type: 'threshold', expression: 'A', conditions: [{ evaluator: { type: 'gt', params: [0] } }] },
};
const aRule = (more: object = {}): object => ({
  uid: 'high-errors',
  title: 'High errors',
  condition: 'B',
  data: [query, threshold],
  ...more,
});
const fileWith = (...rules: readonly object[]): object => ({
  apiVersion: 1,
  groups: [{ name: 'web', folder: 'Infra/Web shop', interval: '30s', rules }],
});

const variables: VariableLookup = {
  env: (name) => (name === 'TEAM' ? 'db' : undefined),
  file: () => 'hidden\n',
};
const decodeFile = (file: unknown): ProvisionedRules => decodeProvisioningFile(documentOf(file), variables);
const errorsOf = (file: unknown): readonly string[] =>
  decodeFile(file).errors.map(({ message, path }) => `${path}: ${message}`);

function decode(format: RuleFormat, group: unknown, more: Partial<RuleDecoding> = {}): GrafanaGroup {
  const errors = new DocumentErrors();
  const field = Field.root(documentOf(group), errors);
  const decoded = decodeGrafanaGroup(field, 'Infra', { format, folderUid: 'Infra', ...more });
  expect(errors.list).toEqual([]);
  if (decoded === undefined) throw new Error('no group');
  return decoded;
}

const whole: GrafanaAlertRule = {
  kind: 'grafana-alerting',
  uid: 'u-1',
  name: 'Everything',
  folderUid: 'Infra',
  condition: 'B',
  data: [
    {
      refId: 'A',
      queryType: 'range',
      range: { fromMs: 900_000, toMs: 60_000 },
      dataSourceUid: 'prom',
      model: {
        expr: 'up',
        nested: { list: [1, 'x', null, true] },
        intervalMs: 5,
        maxDataPoints: 7,
        refId: 'A',
      },
    },
    {
      refId: 'B',
      queryType: '',
      range: { fromMs: 0, toMs: 0 },
      dataSourceUid: '__expr__',
      model: { type: 'math', expression: '$A > 1', intervalMs: 1000, maxDataPoints: 43_200, refId: 'B' },
    },
  ],
  isPaused: true,
  noDataState: 'KeepLast',
  execErrState: 'OK',
  forMs: 330_000,
  keepFiringForMs: 60_000,
  missingSeriesEvalsToResolve: 5,
  labels: LabelSet.of([['severity', '{{ $labels.x }}']]),
  annotations: LabelSet.of([
    ['summary', 'costs $5'],
    ['__dashboardUid__', 'dash'],
    ['__panelId__', '12'],
  ]),
  dashboardUid: 'dash',
  panelId: 12,
  notificationSettings: {
    receiver: 'pager',
    groupBy: ['alertname', 'grafana_folder', 'x'],
    groupWaitMs: 1_000,
    groupIntervalMs: 60_000,
    repeatIntervalMs: 3_600_000,
    muteTimeIntervals: ['nights'],
    activeTimeIntervals: ['days'],
  },
  original: 'alert: Everything\nexpr: up\n',
};
const { labels, uid, name, folderUid, data, isPaused } = whole;
const group: GrafanaGroup = {
  folder: 'Infra',
  folderUid: 'Infra',
  name: 'g',
  intervalMs: 90_000,
  rules: [
    whole,
    {
      kind: 'grafana-recording',
      uid: `${uid}-r`,
      name: `${name} recorded`,
      folderUid,
      data,
      isPaused,
      labels,
      original: '',
      metric: 'job:up:sum',
      from: 'A',
      targetDataSourceUid: 'store',
    },
  ],
};

const plain = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_, each: unknown) => (each instanceof LabelSet ? each.json : each)),
  ) as unknown;

describe('Grafana rules', () => {
  it.each(['file', 'provisioning', 'ruler'] as const)(
    'are the same after encoding and decoding in the format "%s"',
    (format) => {
      const written: unknown = JSON.parse(JSON.stringify(encodeGrafanaGroup(group, format)));
      expect(plain(decode(format, written))).toEqual(plain(group));
    },
  );

  it('are the same after writing and reading a provisioning file, even if they contain a `$`', () => {
    const file: unknown = JSON.parse(JSON.stringify(encodeProvisioningFile([group])));
    expect(plain(decodeFile(file).groups)).toEqual([{ ...(plain(group) as object), orgId: 1 }]);
  });

  it('keep the policy tree that they choose', () => {
    const file = fileWith(aRule({ notification_settings: { policy: 'quiet' } }));
    const { groups, errors } = decodeFile(file);
    expect(errors).toEqual([]);
    expect(JSON.parse(JSON.stringify(encodeProvisioningFile(groups)))).toMatchObject({
      groups: [{ rules: [{ notification_settings: { policy: 'quiet' } }] }],
    });
  });

  it('get the defaults of Grafana for missing fields in a file', () => {
    const { groups, errors, warnings } = decodeFile(fileWith(aRule()));
    expect([...errors, ...warnings]).toEqual([]);
    expect(groups[0]).toMatchObject({ orgId: 1, folder: 'Infra/Web shop', name: 'web', intervalMs: 30_000 });
    expect(groups[0]?.rules[0]).toMatchObject({
      kind: 'grafana-alerting',
      noDataState: 'NoData',
      execErrState: 'Alerting',
      forMs: 0,
      missingSeriesEvalsToResolve: 2,
      isPaused: false,
      data: [
        {
          range: { fromMs: 600_000, toMs: 0 },
          model: { intervalMs: 1000, maxDataPoints: 43_200 },
        },
        { dataSourceUid: '__expr__' },
      ],
    });
  });

  it('keep fields that are missing in an update through the ruler API, but lose missing labels', () => {
    const before = (): GrafanaAlertRule => whole;
    const changed = decode(
      'ruler',
      { name: 'g', rules: [{ for: '-1', grafana_alert: { uid: 'u-1', title: 'New name' } }] },
      { before },
    ).rules[0];
    expect(changed).toMatchObject({ name: 'New name', forMs: 330_000, condition: 'B', isPaused: true });
    expect(changed?.labels.size).toBe(0);
  });

  it('use variables from the environment and from files, except in annotations and queries', () => {
    const file = fileWith(
      aRule({
        labels: { team: '$TEAM ${TEAM} $__env{TEAM} $__file{/run/secret} $NOPE$$TEAM', model: '$TEAM $1' },
        annotations: { cost: '$TEAM' },
      }),
    );
    expect(errorsOf(fileWith(aRule({ for: '$__vault{x}' })))[0]).toContain('$__vault{…} is not known');
    const rule = decodeFile(file).groups[0]?.rules[0];
    expect(rule?.labels.get('team')).toBe('db db db hidden $TEAM');
    expect(rule?.labels.get('model')).toBe('db ');
    expect(rule).toMatchObject({ data: [{ model: { legendFormat: '$keep' } }, {}] });
    expect(rule?.kind === 'grafana-alerting' && rule.annotations.get('cost')).toBe('$TEAM');
  });

  it('report each error with group, rule, field, value and what was expected', () => {
    const web = 'group "web", rule 1 "High errors"';
    const cases: readonly (readonly [more: object, complaint: string])[] = [
      [{ uid: '' }, `${web}.uid: expected 1 to 40 letters, digits, - and _, found ""`],
      [{ uid: 'a b' }, `${web}.uid: expected 1 to 40 letters, digits, - and _, found "a b"`],
      [
        { data: [query, { ...threshold, model: { ...threshold.model, expression: 'X' } }] },
        `${web}.data: B: unknown refId "X" (known: A, B)`,
      ],
      [
        {
          record: { metric: 'a', from: 'B' },
          data: [query, { ...threshold, model: { ...threshold.model, expression: 'X' } }],
        },
        `${web}.data: B: unknown refId "X" (known: A, B)`,
      ],
      [{ condition: 'C' }, `${web}.condition: expected a refId of the data (A, B), found "C"`],
      [{ for: '-5m' }, `${web}.for: not a valid duration string: "-5m"`],
      [{ keepFiringFor: '1x' }, `${web}.keepFiringFor: unknown unit "x" in duration "1x"`],
      [
        { noDataState: 'Maybe' },
        `${web}.noDataState: expected one of NoData, Alerting, OK, KeepLast, found "Maybe"`,
      ],
      [
        { missing_series_evals_to_resolve: -3 },
        `${web}.missing_series_evals_to_resolve: expected a number of evaluations above 0, found -3`,
      ],
      [{ isPaused: 'maybe' }, `${web}.isPaused: expected true or false, found "maybe"`],
      [{ panelId: 5 }, `${web}: annotations: __panelId__ is set and __dashboardUid__ is not`],
      [
        { labels: { __grafana_receiver__: 'x' } },
        `${web}.labels.__grafana_receiver__: label "__grafana_receiver__" is reserved`,
      ],
      [
        { data: [query, { ...threshold, refId: 'A' }], condition: 'A' },
        `${web}.data[1]: refId "A" is repeated`,
      ],
      [
        { data: [{ ...query, relativeTimeRange: { from: 0, to: 60 } }, threshold] },
        `${web}.data[0].relativeTimeRange: expected a relativeTimeRange with from > to in seconds, found from 0 to 60`,
      ],
      [
        { notification_settings: { group_by: ['...'] } },
        `${web}.notification_settings: expected a receiver that is not empty`,
      ],
      [
        { record: { metric: 'a b', from: 'A' } },
        `${web}.record.metric: expected a metric name of letters, digits, _ and :, found "a b"`,
      ],
      [
        { record: { metric: 'a', from: 'X' } },
        `${web}.record.from: expected a refId of the data (A, B), found "X"`,
      ],
    ];
    for (const [more, complaint] of cases) expect(errorsOf(fileWith(aRule(more)))).toEqual([complaint]);
    expect(errorsOf(fileWith(aRule({ data: [] })))).toContain(`${web}.data: expected at least one query`);
    expect(errorsOf(fileWith(aRule({ title: '' })))).toEqual([
      'group "web", rule 1 "".title: expected a title that is not empty',
    ]);
    expect(errorsOf(fileWith(aRule(), aRule()))).toHaveLength(1);
    expect(errorsOf({ groups: [{ name: 'g', interval: '15s', rules: [] }] })).toEqual([
      'groups[0]: expected a folder that is not empty',
      'groups[0].interval: expected a multiple of 10s, found "15s"',
    ]);
  });

  it('cause warnings for unknown fields, but not for those of the alertmanager', () => {
    const { errors, warnings } = decodeFile({
      ...fileWith(aRule({ keepFiringfor: '5m' })),
      contactPoints: [{ orgId: 1 }],
      policys: [{ receiver: 'a' }],
    });
    expect(errors).toEqual([]);
    expect(warnings.map(({ message }) => message)).toEqual([
      'field "policys" is ignored',
      'field "keepFiringfor" is ignored; write keepFiringFor',
    ]);
  });

  it('are deleted and stored by organisation', () => {
    const { deleted, groups } = decodeFile({
      groups: [{ orgId: 3, name: 'g', folder: 'F', rules: [] }],
      deleteRules: [
        { orgId: 0, uid: 'a' },
        { orgId: 2, uid: 'b' },
      ],
    });
    expect(groups.map(({ orgId }) => orgId)).toEqual([3]);
    expect(deleted).toEqual([
      { orgId: 1, uid: 'a' },
      { orgId: 2, uid: 'b' },
    ]);
  });

  it('belong to a folder whose UID is its path or a hash of it', () => {
    expect(folderUidOf('Infra')).toBe('Infra');
    expect(folderUidOf('Infra/Web shop')).toMatch(/^f[0-9a-f]{16}$/);
  });
});
