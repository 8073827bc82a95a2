/** Resolved alerts reach every alertmanager, even after outages and restarts. */
import type { Timers } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import { labelsOf, World } from './testing/world.ts';
import type { FakeAlertmanager, Running } from './testing/world.ts';

const MINUTE = 60_000;
const groupOf = (alert: string): unknown => ({
  name: 'g',
  interval: '1m',
  rules: [{ alert, expr: 'up == 0' }],
});

/** Firing alerts end 4 minutes in the future. Any other end means that the alert is resolved. */
const heard = ({ alerts }: FakeAlertmanager): readonly string[] =>
  alerts.map((alert) => {
    const lastsMs = ((alert.endsAt?.seconds ?? 0) - (alert.startsAt?.seconds ?? 0)) * 1000;
    return `${labelsOf(alert)['alertname'] ?? ''} ${lastsMs >= 4 * MINUTE ? 'firing' : 'resolved'}`;
  });

/** A scheduler that can be killed. Its pending promises never settle after that. */
async function startMortal(world: World): Promise<{ scheduler: Running; kill: () => void }> {
  let isDead = false;
  const timers: Timers = {
    after: (delayMs, run) => world.time.after(delayMs, () => (isDead ? undefined : run())),
  };
  return { scheduler: await world.start({}, { timers }), kill: () => void (isDead = true) };
}

/** `Down` was firing on both alertmanagers, and was resolved after one became unreachable. */
async function resolvedWithout(world: World): Promise<Awaited<ReturnType<typeof startMortal>>> {
  const [away] = [world.alertmanager('away'), world.alertmanager('there')];
  world.sources.set('up == 0', { labels: {} });
  const started = await startMortal(world);
  await world.time.pass(MINUTE);
  away.mode = 'unreachable';
  away.cut();
  world.sources.set('up == 0');
  await world.time.pass(MINUTE);
  return started;
}
const unsent = async (world: World): Promise<number> =>
  (await world.store.load('unsent-resolve', world.time.wall())).length;

describe('a resolved alert that an alertmanager did not acknowledge', () => {
  it.each(['stopped', 'killed'])(
    'is sent after the scheduler was %s, even if its rule is gone and hours have passed',
    async (how) => {
      const world = new World([groupOf('Down')]);
      const { kill, scheduler } = await resolvedWithout(world);
      if (how === 'killed') await world.time.pass(30 * MINUTE);
      else void scheduler.stop();
      await world.time.pass(20_000);
      kill();
      expect(await unsent(world)).toBe(1);
      await world.time.pass(120 * MINUTE);
      const [away, there] = world.alertmanagers;
      if (away === undefined || there === undefined) throw new Error('there are two');
      away.mode = 'accepts';
      const before = heard(there).length;
      world.setGroups(groupOf('Other'));
      await world.start();
      await world.time.pass(2 * MINUTE);
      expect(heard(away)).toEqual(['Down firing', 'Down resolved']);
      expect(heard(there).slice(before)).toEqual(['Down resolved']);
      expect(await unsent(world)).toBe(0);
    },
  );

  it('is sent after a restart even if another release has left an unreadable row', async () => {
    const world = new World([groupOf('Down')]);
    const { kill, scheduler } = await resolvedWithout(world);
    void scheduler.stop();
    await world.time.pass(20_000);
    kill();
    const [stored] = await world.store.load('unsent-resolve', world.time.wall());
    if (stored === undefined) throw new Error('one is stored');
    await world.store.merge('unsent-resolve', [{ ...stored, key: 'other', bytes: Uint8Array.of(255, 255) }]);
    const [away] = world.alertmanagers;
    if (away === undefined) throw new Error('there are two');
    away.mode = 'accepts';
    world.setGroups(groupOf('Other'));
    await world.start();
    await world.time.pass(2 * MINUTE);
    expect(heard(away)).toEqual(['Down firing', 'Down resolved']);
  });

  it('is not sent after a restart if the alert is firing again', async () => {
    const world = new World([groupOf('Down')]);
    const { kill } = await resolvedWithout(world);
    await world.time.pass(MINUTE);
    kill();
    // This is half an interval before the next evaluation.
    await world.time.pass(30 * MINUTE + 30_000);
    const [away] = world.alertmanagers;
    if (away === undefined) throw new Error('there are two');
    away.mode = 'accepts';
    world.sources.set('up == 0', { labels: {} });
    await world.start();
    await world.time.pass(3 * MINUTE);
    expect(new Set(heard(away))).toEqual(new Set(['Down firing']));
  });

  it('arrives whenever the scheduler is killed and restarted', async () => {
    for (let killedAfter = 0; killedAfter <= 2 * MINUTE; killedAfter += 7_000) {
      const world = new World([groupOf('Down')]);
      const { kill } = await resolvedWithout(world);
      await world.time.pass(killedAfter);
      kill();
      await world.start();
      await world.time.pass(killedAfter);
      const [away] = world.alertmanagers;
      if (away === undefined) throw new Error('there are two');
      away.mode = 'accepts';
      await world.time.pass(2 * MINUTE);
      expect(heard(away).at(-1), `killed after ${killedAfter} ms`).toBe('Down resolved');
    }
  });

  it('is not written if it was acknowledged at once, and is read later if the store is unreachable', async () => {
    const world = new World([groupOf('Down')]);
    const { kill } = await resolvedWithout(world);
    await world.time.pass(MINUTE);
    kill();
    const [away] = world.alertmanagers;
    if (away === undefined) throw new Error('there are two');
    away.mode = 'accepts';
    world.store.isUnreachable = true;
    world.setGroups(groupOf('Other'));
    await world.start();
    await world.time.pass(10 * MINUTE);
    expect(heard(away)).toEqual(['Down firing']);
    world.store.isUnreachable = false;
    await world.time.pass(MINUTE);
    expect(heard(away)).toEqual(['Down firing', 'Down resolved']);
  });
});
