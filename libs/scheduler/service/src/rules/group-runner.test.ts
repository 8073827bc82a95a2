import { describe, expect, it } from 'vitest';
import { SOURCE_URL, World } from '../testing/world.ts';

const INTERVAL_MS = 10_000;
const SLOW_URL = 'http://slow.example:9090';
const NOTHING = JSON.stringify({ status: 'success', data: { resultType: 'vector', result: [] } });

/** Adds a second data source, `slow`, that answers after `takesMs`. */
function worldWithSlowSource(takesMs: number): { readonly world: World; readonly underWayMax: () => number } {
  const world = new World(
    [],
    [
      { name: 'main', type: 'prometheus', url: SOURCE_URL },
      { name: 'slow', type: 'prometheus', url: SLOW_URL, outage_probe: 'vector(1)' },
    ],
  );
  let underWay = 0;
  let highest = 0;
  world.sources.overrides.set(`${SLOW_URL}/api/v1/query`, async () => {
    highest = Math.max(highest, ++underWay);
    await new Promise<void>((resolve) => void world.time.after(takesMs, resolve));
    underWay--;
    return { status: 200, body: NOTHING };
  });
  return { world, underWayMax: () => highest };
}

const groupOf = (name: string, exprs: readonly string[]): object => ({
  name,
  interval: '10s',
  rules: exprs.map((expr) => ({ alert: expr, expr })),
});
const ruleFile = (file: string, dataSource: string, groups: readonly object[]) => ({
  file,
  dataSource,
  text: JSON.stringify({ groups }),
});
const grafanaRule = (uid: string, datasourceUid: string): object => ({
  uid,
  title: uid,
  condition: 'A',
  data: [
    {
      refId: 'A',
      datasourceUid,
      relativeTimeRange: { from: 600, to: 0 },
      model: { expr: uid, instant: true },
    },
  ],
});

/** The times of its queries. */
const asked = (world: World, expr: string): readonly number[] =>
  world.sources.requests.flatMap(({ body }) => {
    const form = new URLSearchParams(body);
    return form.get('query') === expr ? [Number(form.get('time'))] : [];
  });

describe('Grafana rules', () => {
  it('are evaluated at ticks of ten seconds, and a slow one does not delay the others', async () => {
    const { world } = worldWithSlowSource(25_000);
    const rules = [grafanaRule('quick', 'main'), grafanaRule('heavy', 'slow')];
    const groups = [{ orgId: 1, name: 'g', folder: 'F', interval: '10s', rules }];
    world.files = {
      ...world.files,
      provisioning: [{ file: 'f.yml', text: JSON.stringify({ apiVersion: 1, groups }) }],
    };
    const { meter } = await world.start();
    await world.time.pass(12 * INTERVAL_MS + 100);
    const quick = asked(world, 'quick');
    expect(quick).toEqual(quick.map((_, index) => (quick[0] ?? 0) + index * 10));
    expect([quick.length, (quick[0] ?? 1) % 10]).toEqual([12, 0]);
    const missed = (name: string): number =>
      meter.value('grafana_alerting_schedule_rule_evaluations_missed_total', { org: '1', name });
    expect(missed('quick')).toBe(0);
    expect(asked(world, 'heavy').length + missed('heavy')).toBeGreaterThanOrEqual(10);
    expect(missed('heavy')).toBeGreaterThanOrEqual(5);
    expect(world.log.at('warn').filter((line) => line.startsWith('Skipped evaluations'))).toHaveLength(1);
  });
});

it('has the metrics that people know from Grafana', async () => {
  const world = new World([]);
  world.sources.set('up', { labels: { host: 'a' } }, { labels: { host: 'b' }, value: '0' });
  const rules = [grafanaRule('up', 'main'), { ...grafanaRule('broken', 'nowhere'), execErrState: 'Error' }];
  const groups = [{ orgId: 1, name: 'g', folder: 'F', interval: '10s', rules }];
  world.files = {
    ...world.files,
    provisioning: [{ file: 'f.yml', text: JSON.stringify({ apiVersion: 1, groups }) }],
  };
  const { meter } = await world.start();
  await world.time.pass(3 * INTERVAL_MS + 100);
  const value = (name: string, labels = {}): number => meter.value(`grafana_alerting_${name}`, labels);
  const states = ['normal', 'pending', 'alerting', 'recovering', 'nodata', 'error'];
  expect(states.map((state) => value('alerts', { state }))).toEqual([1, 0, 1, 0, 0, 1]);
  expect(value('schedule_query_alert_rules_duration_seconds')).toBe(1);
  expect(value('schedule_periodic_duration_seconds')).toBe(6);
  expect(value('scheduler_behind_seconds')).toBe(0);
  const counts = ['evaluations_total', 'evaluation_failures_total', 'evaluation_duration_seconds'];
  expect(counts.map((name) => value(`rule_${name}`, { org: '1' }))).toEqual([6, 3, 6]);
});

describe('a Prometheus group', () => {
  it.each([
    [{}, 4],
    [{ concurrency: 2 }, 2],
    [{ concurrency: 10 }, 10],
  ])('with %j has at most %i simultaneous queries', async (more, expected) => {
    const { underWayMax, world } = worldWithSlowSource(1_000);
    const exprs = Array.from({ length: 20 }, (_, index) => `m${index}`);
    world.setRules(ruleFile('a.yml', 'slow', [{ ...groupOf('g', exprs), ...more }]));
    const { meter } = await world.start({ sourceOutageHoldMs: 0 });
    await world.time.pass(4 * INTERVAL_MS);
    expect(underWayMax()).toBe(expected);
    expect(meter.value('prometheus_rule_group_iterations_missed_total', { rule_group: 'a.yml;g' })).toBe(0);
  });

  it('is evaluated on time while another data source is overloaded', async () => {
    const { world } = worldWithSlowSource(10_000);
    const groups = Array.from({ length: 40 }, (_, group) =>
      groupOf(
        `g${group}`,
        Array.from({ length: 50 }, (_each, rule) => `m${group}_${rule}`),
      ),
    );
    world.setRules(
      ruleFile('slow.yml', 'slow', groups),
      ruleFile('main.yml', 'main', [groupOf('g', ['up'])]),
    );
    const { meter } = await world.start({ sourceOutageHoldMs: 0, queryTimeoutMs: 10_001 });
    await world.time.pass(6 * INTERVAL_MS);
    expect(asked(world, 'up')).toHaveLength(6);
    const iterations = (what: string, group: string): number =>
      meter.value(`prometheus_rule_group_iterations_${what}`, { rule_group: group });
    expect(iterations('missed_total', 'main.yml;g')).toBe(0);
    expect(iterations('total', 'slow.yml;g0')).toBeGreaterThan(0);
  });
});
