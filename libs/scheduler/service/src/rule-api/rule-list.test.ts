import { beforeAll, describe, expect, it } from 'vitest';
import { get, World } from '../testing/world.ts';
import type { Running } from '../testing/world.ts';

const ROOT = '/api/prometheus/grafana/api/v1';
const rule = (uid: string, more: object = {}): object => ({
  uid,
  title: uid,
  condition: 'C',
  data: [
    {
      refId: 'A',
      datasourceUid: 'main',
      relativeTimeRange: { from: 600, to: 0 },
      model: { expr: uid, instant: true },
    },
    {
      refId: 'C',
      datasourceUid: '__expr__',
      model: { type: 'threshold', expression: 'A', conditions: [{ evaluator: { type: 'gt', params: [0] } }] },
    },
  ],
  ...more,
});

interface Listed {
  readonly groups: readonly {
    readonly name: string;
    readonly folderUid: string;
    readonly totals: object;
    readonly rules: readonly {
      readonly name: string;
      readonly totals: object;
      readonly alerts: readonly { readonly labels: Readonly<Record<string, string>> }[];
    }[];
  }[];
  readonly groupNextToken?: string;
  readonly totals?: object;
}

let scheduler: Running;
beforeAll(async () => {
  const world = new World([{ name: 'of Prometheus', rules: [{ alert: 'Other', expr: 'up' }] }]);
  const groups = [
    {
      name: 'g1',
      folder: 'A',
      rules: [
        rule('fires', { annotations: { __dashboardUid__: 'd', __panelId__: '4' } }),
        rule('waits', { for: '1h' }),
      ],
    },
    { name: 'g2', folder: 'B', rules: [rule('quiet'), rule('fails', { execErrState: 'OK' })] },
  ];
  world.files = {
    ...world.files,
    provisioning: [{ file: 'a.yml', text: JSON.stringify({ groups }) }],
  };
  for (const uid of ['fires', 'waits'])
    world.sources.set(uid, { labels: { host: 'a' } }, { labels: { host: 'b' } }, { labels: { host: 'c' } });
  world.sources.set('quiet', { labels: { host: 'a' }, value: '0' });
  scheduler = await world.start();
  await world.time.pass(120_000);
});

async function list(query: string): Promise<Listed> {
  const { status, text } = await get(scheduler, `${ROOT}/rules`, [...new URLSearchParams(query)]);
  expect(status, text).toBe(200);
  return (JSON.parse(text) as { readonly data: Listed }).data;
}
const names = async (query: string): Promise<readonly string[]> =>
  (await list(query)).groups.flatMap(({ rules }) => rules.map(({ name }) => name));

describe("Grafana's list of rules", () => {
  it('contains Grafana rules with folder, UID, data sources and totals', async () => {
    const { groups, totals } = await list('');
    expect(groups.map(({ folderUid, name }) => [folderUid, name])).toEqual([
      ['A', 'g1'],
      ['B', 'g2'],
    ]);
    expect(groups[0]?.rules[0]).toMatchObject({
      uid: 'fires',
      folderUid: 'A',
      state: 'firing',
      provenance: 'file',
      queriedDatasourceUIDs: ['main'],
      isPaused: false,
      totals: { alerting: 3 },
    });
    expect(totals).toEqual({ firing: 1, pending: 1, inactive: 2 });
  });

  it('supports filters for rules', async () => {
    const cases: Readonly<Record<string, readonly string[]>> = {
      'folder_uid=B': ['quiet', 'fails'],
      'rule_group=g1&rule_group=g9': ['fires', 'waits'],
      'rule_name=quiet&rule_name=waits': ['waits', 'quiet'],
      'dashboard_uid=d': ['fires'],
      'dashboard_uid=d&panel_id=5': [],
      'state=firing': ['fires'],
      'state=pending&state=normal': ['waits', 'quiet', 'fails'],
      'receiver_name=x': [],
      'limit_rules=1': ['fires', 'quiet'],
      'group_limit=0': [],
    };
    for (const [query, expected] of Object.entries(cases))
      expect([query, await names(query)]).toEqual([query, expected]);
  });

  it('supports filters and limits for alerts', async () => {
    const matcher = encodeURIComponent(
      JSON.stringify({ name: 'host', value: 'a|b', isRegex: true, isEqual: false }),
    );
    const { groups } = await list(`rule_name=fires&matcher=${matcher}`);
    expect(groups[0]?.rules[0]?.alerts.map(({ labels }) => labels['host'])).toEqual(['c']);
    expect(groups[0]?.rules[0]).toMatchObject({ totals: { alerting: 3 }, totalsFiltered: { alerting: 1 } });
    expect((await list('rule_name=fires&limit_alerts=2')).groups[0]?.rules[0]?.alerts).toHaveLength(2);
  });

  it('supports paging', async () => {
    const first = await list('group_limit=1');
    expect(first.groups.map(({ name }) => name)).toEqual(['g1']);
    expect(first.totals).toBeUndefined();
    const second = await list(
      `group_limit=1&group_next_token=${encodeURIComponent(first.groupNextToken ?? '')}`,
    );
    expect(second.groups.map(({ name }) => name)).toEqual(['g2']);
    expect(second.groupNextToken).toBeUndefined();
  });

  it('names an invalid parameter', async () => {
    for (const query of [
      'state=x',
      'health=x',
      'panel_id=1',
      'matcher=x',
      'limit_rules=x',
      'group_next_token=x',
    ]) {
      const { status, text } = await get(scheduler, `${ROOT}/rules`, [...new URLSearchParams(query)]);
      expect([status, text]).toEqual([400, expect.stringContaining(query.split('=')[0] ?? '')]);
    }
  });
});
