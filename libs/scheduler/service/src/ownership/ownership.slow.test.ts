/**
 * Goal: schedulers that share groups never leave one out, even if some of them die, stop, pause or are
 * disconnected. Alerts do not change when another scheduler takes over.
 *
 * Method: several complete schedulers in virtual time, and a log of all their queries.
 */
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { WireAlert } from '@tocsin/contracts';
import { SharedWorld } from '../testing/shared-world.ts';
import { get, World } from '../testing/world.ts';
import { ownersOf } from './owners.ts';
import type { ReplicationFactor } from './owners.ts';

const SECOND = 1_000;
const INTERVAL = 30 * SECOND;
const NAMES = ['a', 'b', 'c'];
/** How long a failover may take in addition to the interval. */
const TAKEOVER = 2 * SECOND;

const groupOf = (index: number, rule: object = {}): object => ({
  name: `group-${index}`,
  interval: '30s',
  rules: [{ alert: `Alert${index}`, expr: `up{n="${index}"} == 0`, for: '2m', ...rule }],
});
const exprOf = (index: number): string => `up{n="${index}"} == 0`;

interface Options {
  readonly groups?: readonly object[];
  readonly factor?: ReplicationFactor;
  readonly isStoreShared?: boolean;
}

function sharedWorld({ factor = 1, groups, isStoreShared = true }: Options = {}): SharedWorld {
  const world = new World(groups ?? Array.from({ length: 12 }, (_, index) => groupOf(index)));
  const shared = new SharedWorld(world, NAMES, factor, { isStoreShared });
  onTestFinished(() => shared.endAll());
  return shared;
}

async function sharing(options?: Options): Promise<SharedWorld> {
  const shared = sharedWorld(options);
  await shared.startAll();
  return shared;
}

/** Returns the longest time between two evaluations of a rule, and the slots that no scheduler evaluated. */
function gaps(shared: SharedWorld, rules = 12): { readonly longest: number; readonly missed: number } {
  let longest = 0;
  let missed = 0;
  for (let index = 0; index < rules; index++) {
    const evaluations = shared.evaluations.filter(({ expr }) => expr === exprOf(index));
    expect(evaluations).not.toHaveLength(0);
    const times = [...evaluations.map(({ at }) => at), shared.world.time.wall()];
    for (const [before, at] of times.slice(1).entries())
      longest = Math.max(longest, at - (times[before] ?? 0));
    const slots = [...new Set(evaluations.map(({ slot }) => slot))].sort((x, y) => x - y);
    for (const [before, slot] of slots.slice(1).entries())
      missed += Math.round((slot - (slots[before] ?? 0)) / INTERVAL) - 1;
  }
  return { longest, missed };
}

/** The scheduler that evaluated the rule last. */
const ownerOf = (shared: SharedWorld, index: number): string =>
  shared.evaluations.findLast(({ expr }) => expr === exprOf(index))?.by ?? '';

const secondsOf = (time: WireAlert['startsAt']): number => (time?.seconds ?? 0) + (time?.nanos ?? 0) / 1e9;

describe('schedulers that share groups', () => {
  it('evaluate each group exactly once', async () => {
    const shared = await sharing();
    await shared.world.time.pass(10 * INTERVAL);
    const settled = shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - 8 * INTERVAL);
    expect(new Set(settled.map(({ expr, slot }) => `${expr} ${slot}`)).size).toBe(settled.length);
    expect(new Set(settled.map(({ by }) => by))).toEqual(new Set(NAMES));
    expect(gaps(shared)).toEqual({ longest: INTERVAL, missed: 0 });
  });

  it.each([true, false])(
    'continue without a gap if an owner dies (shared store: %s)',
    async (isStoreShared) => {
      const shared = await sharing({ isStoreShared });
      await shared.world.time.pass(5 * INTERVAL + 7 * SECOND);
      await shared.replica(ownerOf(shared, 0)).kill();
      await shared.world.time.pass(3 * INTERVAL);
      const { longest, missed } = gaps(shared);
      expect(missed).toBe(0);
      expect(longest).toBeLessThanOrEqual(INTERVAL + TAKEOVER);
    },
  );

  it('take over from a paused scheduler whose connections stay open', async () => {
    const shared = await sharing();
    await shared.world.time.pass(5 * INTERVAL + 7 * SECOND);
    shared.replica('b').pause();
    await shared.world.time.pass(5 * INTERVAL);
    const { longest, missed } = gaps(shared);
    expect(missed).toBe(0);
    expect(longest).toBeLessThanOrEqual(INTERVAL + TAKEOVER);
  });

  it('always evaluate each group often enough during a rolling restart', async () => {
    const shared = await sharing({ factor: 2, isStoreShared: false });
    await shared.world.time.pass(4 * INTERVAL);
    for (const name of NAMES) {
      await shared.replica(name).stop();
      await shared.world.time.pass(INTERVAL + 11 * SECOND);
      await shared.replica(name).start();
      await shared.world.time.pass(INTERVAL + 5 * SECOND);
    }
    const start = shared.evaluations[0]?.at ?? 0;
    const last = shared.world.time.wall() - INTERVAL;
    const counts = new Map<string, Set<string>>();
    for (const { at, by, expr, slot } of shared.evaluations) {
      if (at < start + 2 * INTERVAL || slot > last) continue;
      const key = `${expr} ${slot}`;
      counts.set(key, (counts.get(key) ?? new Set()).add(by));
    }
    expect([...counts.values()].filter((by) => by.size < 2)).toEqual([]);
    expect(gaps(shared).missed).toBe(0);
  });

  it('evaluate all groups on each side of a network partition, and share them again afterwards', async () => {
    const shared = await sharing();
    await shared.world.time.pass(3 * INTERVAL);
    shared.cut('a', 'b');
    shared.cut('a', 'c');
    await shared.world.time.pass(4 * INTERVAL);
    const split = shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - 2 * INTERVAL);
    expect(new Set(split.filter(({ by }) => by === 'a').map(({ expr }) => expr)).size).toBe(12);
    expect(new Set(split.filter(({ by }) => by !== 'a').map(({ expr }) => expr)).size).toBe(12);
    shared.heal();
    await shared.world.time.pass(4 * INTERVAL);
    const healed = shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - 2 * INTERVAL);
    expect(healed).toHaveLength(24);
    expect(gaps(shared).missed).toBe(0);
  });

  it('evaluate all of their own rules as long as these differ', async () => {
    const shared = await sharing();
    shared.world.setGroups(...Array.from({ length: 13 }, (_, index) => groupOf(index)));
    await shared.replica('a').scheduler.reload();
    await shared.world.time.pass(4 * INTERVAL);
    const recent = shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - INTERVAL);
    expect(new Set(recent.filter(({ by }) => by === 'a').map(({ expr }) => expr)).size).toBe(13);
    expect(gaps(shared, 13).missed).toBe(0);
    await shared.replica('b').scheduler.reload();
    await shared.replica('c').scheduler.reload();
    await shared.world.time.pass(4 * INTERVAL);
    expect(shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - INTERVAL)).toHaveLength(13);
  });

  it('respect the label replication_factor', async () => {
    const groups = [groupOf(0), groupOf(1, { labels: { replication_factor: 'all' } })];
    const shared = await sharing({ groups });
    await shared.world.time.pass(5 * INTERVAL);
    const recent = shared.evaluations.filter(({ at }) => at > shared.world.time.wall() - INTERVAL);
    expect(recent.map(({ expr }) => expr).sort()).toEqual([exprOf(0), exprOf(1), exprOf(1), exprOf(1)]);
  });
});

/** Random failures of a scheduler, or of a connection between two. */
const mishaps = ['kill', 'stop', 'start', 'pause', 'resume', 'cut', 'heal'] as const;

async function strike(shared: SharedWorld, mishap: (typeof mishaps)[number], name: string): Promise<void> {
  const replica = shared.replica(name);
  if (mishap === 'kill') return replica.kill();
  if (mishap === 'stop' && replica.isHealthy) return replica.stop();
  if (mishap === 'start' && !replica.isUp) return replica.start();
  if (mishap === 'pause' && replica.isUp) return replica.pause();
  if (mishap === 'resume' && replica.isUp) return replica.resume();
  if (mishap === 'cut') return shared.cut(name, NAMES.find((other) => other !== name) ?? '');
  if (mishap === 'heal') return shared.heal();
}

describe('during random failures', () => {
  const steps = fc.array(
    fc.record({
      mishap: fc.constantFrom(...mishaps),
      name: fc.constantFrom(...NAMES.slice(1)),
      seconds: fc.integer({ min: 1, max: 40 }),
    }),
    { minLength: 5, maxLength: 15 },
  );
  it('one running scheduler is enough to evaluate every slot and keep an alert firing', async () => {
    await fc.assert(
      fc.asyncProperty(steps, fc.boolean(), async (happening, isStoreShared) => {
        const groups = [groupOf(0), groupOf(1), groupOf(2)];
        const shared = sharedWorld({ groups, isStoreShared });
        const alertmanager = shared.world.alertmanager('am');
        for (const index of groups.keys()) shared.world.sources.set(exprOf(index), { labels: { n: 'x' } });
        await shared.startAll();
        await shared.world.time.pass(5 * INTERVAL);
        const fired = alertmanager.alerts.length;
        for (const { mishap, name, seconds } of happening) {
          await strike(shared, mishap, name);
          await shared.world.time.pass(seconds * SECOND);
        }
        await shared.world.time.pass(INTERVAL);
        const { longest, missed } = gaps(shared, groups.length);
        expect(missed).toBe(0);
        expect(longest).toBeLessThanOrEqual(INTERVAL + TAKEOVER);
        expect(fired).toBeGreaterThan(0);
        const starts = alertmanager.alerts.map(
          (alert) => `${JSON.stringify(alert.labels)} ${secondsOf(alert.startsAt)}`,
        );
        expect(new Set(starts).size).toBe(groups.length);
        await shared.endAll();
      }),
      { numRuns: 5 },
    );
  });
});

describe('an alert whose owner changes', () => {
  it.each([true, false])(
    'keeps its start and its pending period, and is not resolved (shared store: %s)',
    async (isStoreShared) => {
      const shared = await sharing({ isStoreShared });
      const { time, sources } = shared.world;
      const alertmanager = shared.world.alertmanager('am');
      await time.pass(2 * INTERVAL);
      sources.set(exprOf(0), { labels: { n: '0' } });
      const since = time.wall();
      await time.pass(INTERVAL + 10 * SECOND);
      await shared.replica(ownerOf(shared, 0)).kill();
      await time.pass(2 * INTERVAL);
      await shared.replica(ownerOf(shared, 0)).kill();
      expect(alertmanager.alerts).toHaveLength(0);
      await time.pass(2 * INTERVAL);
      const [first] = alertmanager.alerts;
      const firedAfter = secondsOf(first?.startsAt) * SECOND - since;
      expect(firedAfter).toBeGreaterThanOrEqual(4 * INTERVAL);
      expect(firedAfter).toBeLessThanOrEqual(5 * INTERVAL);
      for (const name of NAMES) if (!shared.replica(name).isUp) await shared.replica(name).start();
      await time.pass(10 * INTERVAL);
      expect(new Set(alertmanager.alerts.map(({ startsAt }) => secondsOf(startsAt))).size).toBe(1);
      const ends = alertmanager.alerts.map(({ endsAt }) => secondsOf(endsAt) * SECOND);
      expect(Math.min(...ends)).toBeGreaterThan(since + 5 * INTERVAL);
      expect(ends.at(-1)).toBeGreaterThan(time.wall());
    },
  );

  it('is known to any replica that restarts alone after all have died, even without a shared store', async () => {
    const shared = await sharing({ isStoreShared: false });
    const { time, sources } = shared.world;
    sources.set(exprOf(0), { labels: { n: '0' } });
    await time.pass(2 * INTERVAL);
    const owner = ownerOf(shared, 0);
    const { text: before } = await get(shared.replica(owner).scheduler, '/api/v1/alerts');
    for (const name of NAMES) await shared.replica(name).kill();
    await time.pass(INTERVAL);
    const other = shared.replica(NAMES.find((name) => name !== owner) ?? '');
    await other.start();
    await time.pass(INTERVAL);
    expect((await get(other.scheduler, '/api/v1/alerts')).text).toBe(before);
    expect(before).toContain('"state":"pending"');
  });

  it('is not forgotten if a replica that only shows it unloads the rule', async () => {
    const shared = await sharing();
    const { time, sources } = shared.world;
    const alertmanager = shared.world.alertmanager('am');
    sources.set(exprOf(0), { labels: { n: '0' } });
    await time.pass(6 * INTERVAL);
    const owner = ownerOf(shared, 0);
    const [passive = '', heir = ''] = NAMES.filter((name) => name !== owner);
    expect((await get(shared.replica(passive).scheduler, '/api/v1/alerts')).text).toContain('firing');
    shared.world.setGroups(groupOf(1));
    await shared.replica(passive).scheduler.reload();
    await time.pass(2 * INTERVAL);
    await shared.replica(owner).kill();
    await time.pass(2 * INTERVAL);
    expect(ownerOf(shared, 0)).toBe(heir);
    expect((await get(shared.replica(heir).scheduler, '/api/v1/alerts')).text).toContain('firing');
    expect(new Set(alertmanager.alerts.map(({ startsAt }) => secondsOf(startsAt))).size).toBe(1);
  });

  it('is not forgotten if the old owner detects it after the new one has started', async () => {
    const shared = sharedWorld({ groups: [groupOf(0)] });
    const { time, sources } = shared.world;
    sources.set(exprOf(0), { labels: { n: '0' } });
    shared.queryMs = 4.5 * SECOND;
    const [owner = '', old = ''] = ownersOf('rules.yml;group-0', NAMES, 2);
    await shared.replica(old).start();
    while (shared.evaluations.length === 0) await time.pass(100);
    await shared.replica(owner).start();
    await time.pass(2 * INTERVAL);
    expect(ownerOf(shared, 0)).toBe(owner);
    const { text } = await get(shared.replica(owner).scheduler, '/api/v1/alerts');
    expect(text).toContain(`"activeAt":"${new Date(shared.evaluations[0]?.slot ?? 0).toISOString()}"`);
  });

  it('does not fire early when its old owner continues after a pause', async () => {
    const shared = await sharing();
    const { time, sources } = shared.world;
    const alertmanager = shared.world.alertmanager('am');
    await time.pass(2 * INTERVAL);
    sources.set(exprOf(0), { labels: { n: '0' } });
    await time.pass(INTERVAL + 10 * SECOND);
    const paused = shared.replica(ownerOf(shared, 0));
    paused.pause();
    sources.set(exprOf(0));
    await time.pass(3 * INTERVAL);
    sources.set(exprOf(0), { labels: { n: '0' } });
    const since = time.wall();
    await time.pass(INTERVAL);
    await paused.resume();
    await time.pass(2 * INTERVAL);
    expect(ownerOf(shared, 0)).toBe(paused.name);
    expect(alertmanager.alerts).toHaveLength(0);
    await time.pass(3 * INTERVAL);
    expect(secondsOf(alertmanager.alerts[0]?.startsAt) * SECOND).toBeGreaterThanOrEqual(since + 4 * INTERVAL);
  });

  it('is shown by every replica, together with the scheduler that evaluates it', async () => {
    const shared = await sharing({ isStoreShared: false });
    const { time, sources } = shared.world;
    sources.set(exprOf(3), { labels: { n: '3' } });
    await time.pass(7 * INTERVAL);
    const answers = await Promise.all(
      NAMES.map(async (name) => (await get(shared.replica(name).scheduler, '/api/v1/rules')).text),
    );
    expect(answers[0]).toContain('"state":"firing"');
    expect(answers[0]).not.toContain('"health":"unknown"');
    expect(answers[1]).toBe(answers[0]);
    expect(answers[2]).toBe(answers[0]);
    const owners = JSON.parse(
      (await get(shared.replica('a').scheduler, '/api/v1/tocsin/ownership')).text,
    ) as {
      readonly data: {
        readonly replicas: unknown;
        readonly groups: readonly { readonly evaluatedBy: readonly string[] }[];
      };
    };
    expect(owners.data.replicas).toEqual(NAMES.map((name) => ({ name, state: 'evaluating' })));
    expect(owners.data.groups.map(({ evaluatedBy }) => evaluatedBy)).toEqual(
      Array.from({ length: 12 }, (_, index) => [ownerOf(shared, index)]),
    );
  });
});
