import { describe, expect, it } from 'vitest';
import { delay, type OutboundHttp, type OutboundSql } from '@tocsin/kernel';
import { labelsOf, SOURCE_URL, World } from '../testing/world.ts';

const MINUTE = 60_000;
const WATCHING = { sourceOutageHoldMs: 15 * MINUTE };
const PROMETHEUS = { name: 'main', type: 'prometheus', url: SOURCE_URL };
const POSTGRES = { name: 'main', type: 'postgres', url: 'db:5432', database: 'shop', user: 'reader' };

/** Every rule fires. The first group has `first` rules, and each of the others has one. */
function worldOf(groups: number, source: object, first = 1): World {
  const ruleOf = (name: string): object => ({ alert: name, expr: `${name} > 0` });
  const rulesOf = (group: number): readonly string[] =>
    Array.from({ length: group === 0 ? first : 1 }, (_, rule) => `r${group}_${rule}`);
  const names = Array.from({ length: groups }, (_, group) => rulesOf(group));
  const world = new World(
    names.map((rules, group) => ({ name: `g${group}`, interval: '10s', rules: rules.map(ruleOf) })),
    [source],
  );
  for (const name of names.flat()) world.sources.set(`${name} > 0`, { labels: {} });
  world.sources.set('count(up)', { labels: {}, value: '5' });
  world.alertmanager('am');
  return world;
}

/** A healthy data source whose answers the scheduler reads one after the other, in `cpu.ms` each. */
function shortOfCpu(world: World, cpu: { readonly ms: number }): { http: OutboundHttp; sql: OutboundSql } {
  let last = Promise.resolve();
  const work = (): Promise<void> => (last = last.then(() => delay(world.time, cpu.ms)));
  return {
    http: { send: (request) => work().then(() => world.sources.send(request)) },
    sql: { read: () => work().then(() => [{ name: 'value', kind: 'number', values: [1] }]) },
  };
}

/** The names of the alerts that are firing now, as the alertmanager sees them. */
function firingIn({ alertmanagers, time }: World): readonly string[] {
  const last = new Map(alertmanagers[0]?.alerts.map((each) => [labelsOf(each)['alertname'] ?? '', each]));
  return [...last].flatMap(([name, { endsAt }]) => ((endsAt?.seconds ?? 0) * 1000 > time.wall() ? name : []));
}
const isOfRule = (name: string): boolean => /^r\d/.test(name);
const ownAlertsIn = (world: World): readonly string[] => firingIn(world).filter((name) => !isOfRule(name));

describe('a scheduler with more queries than it can handle', () => {
  it.each([PROMETHEUS, POSTGRES])(
    'evaluates every group, and reports that it is behind instead of an outage: $type',
    async (source) => {
      const world = worldOf(100, source);
      await world.start(WATCHING, shortOfCpu(world, { ms: 600 }));
      await world.time.pass(4 * MINUTE);
      expect(world.decisions('rule-evaluation-failed').slice(0, 1)).toEqual([]);
      expect(world.decisions('source-outage')).toEqual([]);
      expect(firingIn(world).filter(isOfRule)).toHaveLength(100);
      expect(ownAlertsIn(world)).toEqual(['SchedulerBehind']);
    },
  );

  it('completes a large group as soon as the small ones that were due with it', async () => {
    const world = worldOf(30, { ...PROMETHEUS, max_concurrent: 4 }, 20);
    await world.start(WATCHING, shortOfCpu(world, { ms: 1_500 }));
    await world.time.pass(2 * MINUTE);
    expect(firingIn(world).filter(isOfRule)).toHaveLength(49);
  });

  it('resolves its alert when it has caught up', async () => {
    const world = worldOf(10, { ...PROMETHEUS, max_concurrent: 1 });
    const cpu = { ms: 4_500 };
    await world.start(WATCHING, shortOfCpu(world, cpu));
    await world.time.pass(5 * MINUTE);
    expect(ownAlertsIn(world)).toEqual(['SchedulerBehind']);
    cpu.ms = 10;
    await world.time.pass(6 * MINUTE);
    expect(ownAlertsIn(world)).toEqual([]);
  });

  it('holds the alerts of all waiting rules if the data source stops answering', async () => {
    const world = worldOf(30, { ...PROMETHEUS, max_concurrent: 1 });
    await world.start(WATCHING);
    await world.time.pass(20_000);
    world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => new Promise(() => undefined));
    await world.time.pass(6 * MINUTE);
    expect(firingIn(world).filter(isOfRule)).toHaveLength(30);
    expect(ownAlertsIn(world)).toEqual(['DataSourceOutage']);
  });

  it('does not count the wait for a connection that tenants share as time of the query', async () => {
    const world = worldOf(250, { ...PROMETHEUS, max_concurrent: 250 });
    world.tenants = new Map();
    await world.start(WATCHING, shortOfCpu(world, { ms: 200 }));
    await world.time.pass(MINUTE);
    expect(world.decisions('rule-evaluation-failed').slice(0, 1)).toEqual([]);
    expect(firingIn(world).filter(isOfRule)).toHaveLength(250);
  });
});

it('reports no outage if one probe times out, as when the scheduler was too busy to read the answer', async () => {
  const world = worldOf(1, PROMETHEUS);
  world.setGroups({ name: 'g', interval: '1h', rules: [{ alert: 'r0_0', expr: 'r0_0 > 0' }] });
  await world.start(WATCHING);
  world.sources.overrides.set(`${SOURCE_URL}/api/v1/query`, () => {
    world.sources.overrides.clear();
    return new Promise(() => undefined);
  });
  await world.time.pass(MINUTE);
  expect(world.decisions('source-outage')).toEqual([]);
});
