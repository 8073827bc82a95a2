import { AppError } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import { describe, expect, it } from 'vitest';
import { get, NOON, SOURCE_URL, World } from '../testing/world.ts';
import type { Running } from '../testing/world.ts';
import { historyEntry, isRecorded } from './history-record.ts';
import { HistoryWriter } from './history-writer.ts';
import { RecentEvaluations, recentLimits } from './recent-evaluations.ts';
import type { HistoryRule, Transition } from './state-history.ts';

const MINUTE = 60_000;
const down = { alert: 'Down', expr: 'up == 0', for: '1m', labels: { severity: 'page' } };
const worldOf = (...rules: readonly object[]): World => {
  const world = new World([{ name: 'g', interval: '1m', rules }]);
  world.alertmanager('am1:9095');
  return world;
};
const away = { labels: { instance: 'a' }, value: '0' };

interface Frame {
  readonly schema: { readonly fields: readonly { readonly name: string }[] };
  readonly data: { readonly values: readonly [number[], Record<string, unknown>[], unknown[]] };
}
const historyOf = async (
  scheduler: Running,
  query: Parameters<typeof get>[2] = [],
): Promise<readonly Record<string, unknown>[]> => {
  const { status, text } = await get(scheduler, '/api/v1/rules/history', query);
  expect(status).toBe(200);
  return (JSON.parse(text) as Frame).data.values[1];
};
const statesOf = async (scheduler: Running, query?: Parameters<typeof get>[2]): Promise<readonly string[]> =>
  (await historyOf(scheduler, query)).map(
    ({ current, previous }) => `${String(previous)} → ${String(current)}`,
  );

describe('state history', () => {
  it("returns the state changes of an alert in Grafana's format", async () => {
    const world = worldOf(down);
    const scheduler = await world.start();
    world.sources.set('up == 0', away);
    await world.time.pass(3 * MINUTE);
    world.sources.set('up == 0');
    await world.time.pass(MINUTE);
    expect(await statesOf(scheduler)).toEqual([
      'Alerting → Normal',
      'Pending → Alerting',
      'Normal → Pending',
    ]);
    const { text } = await get(scheduler, '/api/v1/rules/history', [['current', 'Alerting']]);
    const { data, schema } = JSON.parse(text) as Frame;
    expect(schema.fields.map(({ name }) => name)).toEqual(['time', 'line', 'labels']);
    expect(data.values[0]).toHaveLength(1);
    expect(data.values[1]).toMatchObject([
      {
        schemaVersion: 1,
        condition: 'query',
        values: { query: 0 },
        ruleTitle: 'Down',
        labels: { alertname: 'Down', instance: 'a', severity: 'page' },
      },
    ]);
    expect(data.values[2]).toEqual([{ from: 'state-history', orgID: '1', group: 'g', folderUID: '' }]);
  });

  it('can be filtered by rule, label and time', async () => {
    const world = worldOf({ ...down, for: '0s' }, { alert: 'Full', expr: 'disk > 9' });
    const scheduler = await world.start();
    world.sources.set('up == 0', away);
    world.sources.set('disk > 9', { labels: { instance: 'b' }, value: '10' });
    await world.time.pass(MINUTE);
    const [full] = await historyOf(scheduler, [['labels_instance', 'b']]);
    expect(full).toMatchObject({ ruleTitle: 'Full' });
    expect(await historyOf(scheduler, [['ruleUID', String(full?.['ruleUID'])]])).toEqual([full]);
    expect(await historyOf(scheduler, [['limit', '1']])).toHaveLength(1);
    const noon = String(NOON / 1000);
    expect(await historyOf(scheduler, [['to', noon]])).toEqual([]);
    for (const query of [
      ['from', 'yesterday'],
      ['limit', '-1'],
      ['from', '9999999999'],
    ] as const) {
      const refused = await get(scheduler, '/api/v1/rules/history', [query]);
      expect(refused).toMatchObject({ status: 400 });
      expect(refused.text).toContain(`parameter \\"${query[0]}\\"`);
    }
  });

  it('ends when the rule is deleted', async () => {
    const world = worldOf({ ...down, for: '0s' });
    const scheduler = await world.start();
    world.sources.set('up == 0', away);
    await world.time.pass(MINUTE);
    world.setGroups();
    await scheduler.reload();
    await world.time.pass(MINUTE);
    expect(await statesOf(scheduler)).toEqual(['Alerting → Normal (RuleDeleted)', 'Normal → Alerting']);
  });

  it('is the target of the links in alerts', async () => {
    const { status } = await get(await worldOf(down).start(), '/alerting/grafana/some-uid/view');
    expect(status).toBe(302);
  });

  it('contains each change once, even if two schedulers evaluate the rule', async () => {
    const world = worldOf(down);
    const schedulers = [await world.start(), await world.start({ replica: 'second' })] as const;
    world.sources.set('up == 0', away);
    await world.time.pass(3 * MINUTE);
    expect(await statesOf(schedulers[0])).toEqual(['Pending → Alerting', 'Normal → Pending']);
    expect(await statesOf(schedulers[1])).toHaveLength(2);
    expect((await get(schedulers[0], '/api/v1/rules/history')).text).toMatch(
      /"schedulers":\["(scheduler|second)"\]/,
    );
  });

  it('is completed when an unreachable store is back, without delaying evaluations and alerts', async () => {
    const world = worldOf(down);
    const scheduler = await world.start();
    world.sources.set('up == 0', away);
    world.historyRows.isUnreachable = true;
    await world.time.pass(3 * MINUTE);
    expect(world.alertmanagers[0]?.alerts.length).toBeGreaterThan(0);
    expect(scheduler.meter.value('grafana_alerting_state_history_writes_failed_total')).toBeGreaterThan(0);
    expect((await get(scheduler, '/api/v1/rules/history')).status).toBe(503);
    world.historyRows.isUnreachable = false;
    await world.time.pass(MINUTE);
    expect(await statesOf(scheduler)).toEqual(['Pending → Alerting', 'Normal → Pending']);
  });

  it('counts changes that are dropped because too many are waiting', () => {
    const parts = new World([]).parts();
    const writer = new HistoryWriter(parts.settings, parts, { waitingMax: 2, batchMax: 1 });
    writer.record(
      rule,
      NOON,
      ['a', 'b', 'c'].map((host) => ({ ...seen(host), current: 'Alerting' })),
    );
    expect(parts.meter.value('grafana_alerting_state_history_transitions_failed_total')).toBe(1);
    expect(parts.meter.value('grafana_alerting_state_history_transitions_total')).toBe(3);
  });

  it('can be switched off', async () => {
    const scheduler = await worldOf(down).start({ historyRetentionMs: 0 });
    const { status, text } = await get(scheduler, '/api/v1/rules/history');
    expect([status, text]).toEqual([404, expect.stringContaining('--history.retention')]);
  });

  it.each([
    ['Normal', 'Normal', false],
    ['Normal', 'Normal (MissingSeries)', false],
    ['Normal (Paused)', 'Normal', false],
    ['Normal (Updated)', 'Normal', false],
    ['Normal', 'Normal (NoData)', true],
    ['Alerting', 'Normal (MissingSeries)', true],
    ['Alerting', 'Alerting (NoData)', true],
    ['Normal (Paused)', 'Alerting', true],
  ])('records the change %s → %s: %s', (previous, current, expected) => {
    expect(isRecorded({ ...seen(), previous, current })).toBe(expected);
  });

  it('leaves out private labels, and values of states that have none', () => {
    const labels = LabelSet.fromObject({ __alert_rule_uid__: 'u', meta__: 'x', host: 'a' });
    const entry = (current: string): Record<string, unknown> =>
      JSON.parse(
        historyEntry({ orgId: 1, replica: 'first', tenant: '' }, rule, NOON, {
          ...seen(),
          labels,
          current,
          values: { B: Infinity, C: 1 },
        }).line,
      ) as Record<string, unknown>;
    expect(entry('Alerting')).toMatchObject({
      labels: { host: 'a' },
      fingerprint: LabelSet.fromObject({ host: 'a' }).fingerprint,
      values: { B: '+Inf', C: 1 },
    });
    expect(entry('Alerting')).not.toHaveProperty('error');
    expect(entry('Error')['values']).toEqual({});
  });
});

const rule: HistoryRule = {
  uid: 'u',
  title: 'Down',
  group: 'g',
  folderUid: 'f',
  folder: 'F',
  condition: 'B',
  dashboardUid: '',
  panelId: 0,
};
const seen = (host = 'a'): Transition => ({
  labels: LabelSet.fromObject({ host }),
  previous: 'Normal',
  current: 'Normal',
  values: {},
  error: '',
});

describe('the last evaluations of an instance', () => {
  const evaluations = async (scheduler: Running): Promise<unknown> => {
    const { text } = await get(scheduler, '/api/v1/tocsin/evaluations', [['labels_instance', 'a']]);
    return (JSON.parse(text) as { data: { instances: readonly { evaluations: unknown }[] } }).data
      .instances[0]?.evaluations;
  };

  it('contain time, value, state and error', async () => {
    const world = worldOf(down);
    const scheduler = await world.start();
    world.sources.set('up == 0', away);
    await world.time.pass(2 * MINUTE);
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () =>
      Promise.reject(new AppError('unavailable', 'connection refused')),
    );
    await world.time.pass(MINUTE);
    expect(await evaluations(scheduler)).toMatchObject([
      { previous: 'Alerting', state: 'Alerting', error: expect.stringContaining('connection refused') },
      { previous: 'Pending', state: 'Alerting', values: { query: 0 } },
      { previous: 'Normal', state: 'Pending', values: { query: 0 } },
    ]);
  });

  it('are fewer if there are many instances, and are deleted for old rules', () => {
    const recent = new RecentEvaluations();
    const many = Array.from({ length: recentLimits.outcomesMax / 4 }, (_, index) => seen(`${index}`));
    for (let minute = 0; minute < 20; minute++) recent.record(rule, minute * MINUTE, many);
    expect([...recent.rules].map(({ evaluations: each }) => each.length)).toEqual([4]);
    recent.record({ ...rule, uid: 'v' }, recentLimits.keptMs + 20 * MINUTE, [seen()]);
    expect([...recent.rules].map((each) => each.rule.uid)).toEqual(['v']);
  });
});
