/** A tenant moves from cell a to cell b. The scenarios `move*` do that with random faults. */
import { AuditTrail, type Grant, type HttpResponse } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import type { Placement } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { run } from './run.ts';
import { scenarios } from './scenarios/scenarios.ts';
import { timings } from './timings.ts';
import type { AlertmanagerProcess } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import type { Sabotage } from './world/sabotage.ts';
import { TestCells, withCells } from './world/test-cells.ts';

const TENANTS = ['t1', 't2'];
/** This one lives in cell a. */
const TENANT = 't2';
const PAIR = { alertmanagers: 2 };
const COPYING = { cell: 'a', move: { from: 'a', to: 'b', step: 'copying' } } as const;
const LEADING = { cell: 'b', move: { from: 'a', to: 'b', step: 'leading' } } as const;

interface Answer {
  readonly isDone?: boolean;
  readonly leader?: string;
  readonly follower?: string;
  readonly waitingFor?: readonly string[];
  readonly detail?: string;
  readonly edit?: string;
}

const step = async (world: TestCells, body: object, at = 0): Promise<Answer> =>
  (await world.answer(
    world.at(at).post('/api/v2/tocsin/cells/tenants/move', { tenant: TENANT, ...body }),
  )) as Answer;

/** Asks for a step as an admin of these tenants. */
const postAs = async (
  world: TestCells,
  tenants: Grant['tenants'],
  wish: object,
  trail?: AuditTrail,
): Promise<HttpResponse> =>
  world.at(0).running.http({
    method: 'POST',
    path: '/api/v2/tocsin/cells/tenants/move',
    query: [],
    headers: { 'content-type': 'application/json' },
    body: encodeUtf8(JSON.stringify({ tenant: TENANT, ...wish })),
    identity: {
      name: 'nina',
      groups: [],
      method: 'token',
      grants: [{ role: 'admin', tenants, matchers: [] }],
    },
    ...(trail && { trail }),
  });

/** Returns the last answer, when the move is done or after half a minute. */
async function move(world: TestCells, body: object, at = 0): Promise<Answer> {
  for (let left = 15; ; left--) {
    const answer = await step(world, body, at);
    if (answer.isDone === true || left === 0) return answer;
    await world.run(2_000);
  }
}

/** Changes the table without any evidence. */
const place = (world: TestCells, placement: Omit<Placement, 'version'>, at = 0): Promise<unknown> =>
  world.settled(world.at(at).cells.changePlacement(TENANT, 'test', () => placement));

function fire(
  world: TestCells,
  to: AlertmanagerProcess,
  alertname: string,
  forMs = 3_600_000,
  instance = 'one',
): void {
  void to.post(
    '/api/v2/alerts',
    [{ labels: { alertname, instance }, endsAt: new Date(world.now + forMs) }],
    TENANT,
  );
}

const owners = ({ universe }: TestCells): readonly string[] =>
  universe.alertmanagers
    .filter((each) => each.state === 'up' && each.running.tenants.find(TENANT)?.role === 'owner')
    .map(({ name }) => name);

const messages = ({ universe }: TestCells): readonly string[] =>
  universe.sink.arrivals.map(({ by, firing }) => `${by} ${firing.length > 0 ? 'firing' : 'resolved'}`);

describe('the steps', () => {
  it('wait for every replica of the new cell, and keep the timers of groups', () =>
    withCells(TENANTS, async (world) => {
      fire(world, world.at(0), 'Old');
      // Idle flushes are not stored, so the timer in the database is outdated.
      await world.run(140_000);
      expect(await step(world, { to: 'b' })).toMatchObject({ leader: 'a', follower: 'b' });
      world.at(3).crash();
      const blocked = await move(world, { to: 'b' });
      expect(blocked).toMatchObject({ isDone: false, leader: 'a', follower: 'b' });
      expect(blocked.waitingFor?.join()).toMatch(/^cell b: no answer from 10.0.0.4/);
      world.at(3).start();
      const timerOf = (at: number): number =>
        (world.at(at).running.tenantOf(TENANT).dispatcher.groups[0]?.nextFlushAt ?? NaN) % 60_000;
      const timer = timerOf(0);
      await world.run(10_000);
      expect(await move(world, { to: 'b' })).toMatchObject({ isDone: true, leader: 'b' });
      expect(owners(world)).toEqual(['am-2', 'am-3']);
      for (const at of [2, 3]) expect(Math.abs(timerOf(at) - timer)).toBeLessThan(1_000);
      await world.run(60_000);
      expect(messages(world)).toEqual(['am-0 firing']);
    }));

  it('refuse what is unknown, the admin of some tenants, and a new cell that cannot hold all alerts', () =>
    withCells(
      TENANTS,
      async (world) => {
        expect((await step(world, { to: 'c' })).detail).toMatch(/cell "c" is unknown: expected one of a, b/);
        expect((await step(world, { tenant: 't9', to: 'b' })).detail).toMatch(/tenant "t9" is unknown/);
        expect((await step(world, { undo: true })).detail).toMatch(/no move to undo/);
        expect(await world.answer(postAs(world, [TENANT, ''], { to: 'b' }))).toMatchObject({ status: 403 });
        await step(world, { to: 'b' });
        await world.run(2_000);
        const copy = world.at(1).running.tenantOf(TENANT);
        copy.limits = { ...copy.limits, alerts: 1 };
        for (const name of ['One', 'Two']) fire(world, world.at(0), name);
        await world.run(3_000);
        expect((await move(world, { to: 'b' })).waitingFor?.join()).toMatch(/am-1 lacks 1 alerts or entries/);
        expect(await step(world, { undo: true })).toMatchObject({ to: 'a', leader: 'a' });
        expect(await move(world, { to: 'a' })).toMatchObject({ isDone: true });
        expect(owners(world)).toEqual(['am-0']);
        expect(messages(world)).toEqual(['am-0 firing', 'am-0 firing']);
      },
      PAIR,
    ));

  it('do not begin for a tenant with an invalid configuration, and can be undone for it', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(TENANTS, PAIR);
      world.universe.start();
      await world.run(30_000);
      world.files.set(TENANT, 'route: {receiver: missing}');
      for (const replica of world.universe.alertmanagers) replica.crash();
      world.universe.start();
      await world.run(30_000);
      expect
        .soft((await step(world, { to: 'b' })).detail)
        .toEqual(expect.stringContaining('no replica of cell a has loaded'));
      for (const placement of [COPYING, LEADING]) {
        await place(world, placement);
        expect(await move(world, { to: 'a' })).toMatchObject({ isDone: true, leader: 'a' });
      }
    }));

  it('leave a dead cell only by force, while the follower notifies', () =>
    withCells(
      TENANTS,
      async (world) => {
        await place(world, COPYING);
        await world.run(5_000);
        world.at(0).crash();
        fire(world, world.at(1), 'New');
        expect(await move(world, { to: 'b' }, 1)).toMatchObject({ isDone: false, leader: 'a' });
        expect(messages(world)).toEqual(['am-1 firing']);
        expect(await move(world, { to: 'b', force: true }, 1)).toMatchObject({ isDone: true });
      },
      PAIR,
    ));

  it.each([
    ['restarts', 'crash', 'start'],
    ['wakes up', 'pause', 'resume'],
  ] as const)('reach a cell that was left by force and %s while the database is down', (_, stop, start) =>
    withCells(
      TENANTS,
      async (world) => {
        const keepFiring = async (at: number, minutes: number): Promise<void> => {
          for (let count = 0; count < minutes; count++) {
            fire(world, world.at(at), 'Old', 240_000);
            await world.run(60_000);
          }
        };
        await keepFiring(0, 2);
        world.at(0)[stop]();
        expect(await move(world, { to: 'b', force: true }, 1)).toMatchObject({ isDone: true });
        await keepFiring(1, 6);
        world.universe.database.mode = 'refuses';
        world.at(0)[start]();
        await keepFiring(1, 20);
        expect(messages(world)).not.toContain('am-0 resolved');
        expect(owners(world)).toEqual(['am-1']);
      },
      PAIR,
    ),
  );

  it('send the ends that only a stand-in has seen, when the tenant leaves its dead cell', () =>
    withCells(
      TENANTS,
      async (world) => {
        const startsAt = new Date(world.now);
        const post = (at: number, alertname: string, endsAt?: Date): void =>
          void world.at(at).post('/api/v2/alerts', [{ labels: { alertname }, startsAt, endsAt }], TENANT);
        post(0, 'Before');
        await world.run(20_000);
        world.at(0).crash();
        post(1, 'After');
        await world.run(20_000);
        for (const name of ['Before', 'After']) post(1, name, new Date(world.now));
        await world.run(70_000);
        expect(messages(world)).toEqual(['am-0 firing', 'am-1 firing']);
        expect(await move(world, { to: 'b', force: true }, 1)).toMatchObject({ isDone: true });
        await world.run(70_000);
        expect(messages(world).slice(2)).toEqual(['am-1 resolved', 'am-1 resolved']);
      },
      PAIR,
    ));
});

describe('a step', () => {
  it('is audited with the caller, the tenant, the placements and the use of force', () =>
    withCells(
      TENANTS,
      async (world) => {
        const { clock, random, timers } = world.universe.world;
        const trail = new AuditTrail({ replica: 'am-0', clock, random, timers, logger: captureLogger() });
        await world.answer(postAs(world, 'all', { to: 'b', force: true }, trail));
        const query = { tenant: TENANT, limit: 10 } as Parameters<AuditTrail['query']>[0];
        const { records } = await trail.query(query);
        expect(records).toMatchObject([
          { action: 'tenant.move', result: 'done', object: 'cell b, by force', tenant: TENANT },
        ]);
        expect(JSON.stringify(records)).toMatch(/"nina"/);
        expect(JSON.stringify(records)).toMatch(/before.*"version\\?":1.*after.*copying/);
      },
      PAIR,
    ));
});

it('never lowers the version of a file, and revives no ended alert when the tenant returns without a database', () =>
  withoutRealWorld(async () => {
    const world = new TestCells(TENANTS, { ...PAIR, isStoreShared: false });
    const cells = { a: [world.at(0).address], b: [world.at(1).address] };
    const file = { version: 5, cells, tenants: { t1: 'b' } as object };
    const table = { path: 'cells.yml', read: () => Promise.resolve(JSON.stringify(file)) };
    for (const each of world.universe.alertmanagers) each.setUp = { ...each.setUp, cell: { table } };
    world.universe.start();
    await world.run(10_000);
    expect((await step(world, { to: 'b' })).edit).toContain('"version: 6"');
    fire(world, world.at(0), 'Disk');
    const edit = async (...placements: readonly (string | object)[]): Promise<void> => {
      for (const placement of placements) {
        Object.assign(file, { version: file.version + 1, tenants: { [TENANT]: placement } });
        await world.run(20_000);
      }
    };
    await edit('a', COPYING.move, 'b');
    fire(world, world.at(1), 'Disk', 0);
    await world.run(310_000);
    await world.settled(world.at(1).running.tenantOf(TENANT).collectGarbage());
    expect(world.at(1).running.tenantOf(TENANT).alerts.size).toBe(0);
    await edit({ from: 'b', to: 'a', step: 'copying' }, 'a', 'a');
    expect([owners(world), messages(world)]).toEqual([['am-0'], ['am-0 firing', 'am-1 resolved']]);
  }));

describe('the bridge', () => {
  it.each([
    [undefined, false],
    ['bridge-without-leases', true],
  ] as const)(
    'sends once while the leader changes and requests are slow (sabotage: %s)',
    (sabotage, isTwice) =>
      withCells(
        TENANTS,
        async (world) => {
          world.universe.sabotage = sabotage;
          world.universe.sink.answerMs = 700;
          await place(world, COPYING);
          await world.run(5_000);
          for (let count = 0; count < 60; count++) {
            fire(world, world.at(0), `Alert${count}`);
            // The cell that writes the table knows first. So there are two leaders, and then two followers.
            if (count % 5 === 0)
              await place(world, count % 10 === 0 ? LEADING : COPYING, count % 20 < 10 ? 0 : 1);
            await world.run(300);
          }
          await world.run(30_000);
          const { arrivals } = world.universe.sink;
          expect(new Set(arrivals.map(({ groupKey }) => groupKey)).size).toBe(60);
          expect(arrivals.length > 60).toBe(isTwice);
        },
        PAIR,
      ),
  );

  it('lets no alert time out while the other cell is unreachable, even after 15 minutes', () =>
    withCells(
      TENANTS,
      async (world) => {
        await place(world, COPYING);
        await world.run(5_000);
        fire(world, world.at(0), 'Lasting', 180_000);
        await world.run(10_000);
        world.separate('a', 'b');
        for (let minute = 0; minute < 20; minute++) {
          fire(world, world.at(1), 'Lasting', 180_000);
          await world.run(60_000);
        }
        world.heal();
        await world.run(100_000);
        expect(messages(world).filter((each) => each.endsWith('resolved'))).toEqual([]);
        await world.run(120_000);
        expect(messages(world).filter((each) => each.endsWith('resolved'))).toEqual(['am-0 resolved']);
      },
      PAIR,
    ));

  it('does not close an incident while the other cell may have a further alert of it', () =>
    withCells(
      TENANTS,
      async (world) => {
        await place(world, COPYING);
        await world.run(5_000);
        fire(world, world.at(0), 'Disk', 3_600_000, 'one');
        await world.run(50_000);
        world.separate('a', 'b');
        fire(world, world.at(1), 'Disk', 300_000, 'two');
        // The next flush of the leader comes before its comparison has timed out.
        const group = world.at(0).running.tenantOf(TENANT).dispatcher.groups[0];
        fire(world, world.at(0), 'Disk', 0, 'one');
        await world.run(100);
        if (group) world.at(0).running.tenantOf(TENANT).dispatcher.tickIn(group, 0);
        await world.run(150_000);
        expect(messages(world)).toEqual(['am-0 firing', 'am-1 firing']);
        world.heal();
        await world.run(100_000);
        expect(messages(world).slice(2)).toEqual(['am-0 firing']);
        await world.run(120_000);
        expect(messages(world).slice(3)).toEqual(['am-0 resolved']);
      },
      PAIR,
    ));

  it('reports the "resolved" that waits for a dead cell, and sends it when the move is ended by force', () =>
    withCells(
      TENANTS,
      async (world) => {
        await place(world, COPYING);
        fire(world, world.at(0), 'Disk');
        await world.run(20_000);
        world.at(1).crash();
        fire(world, world.at(0), 'Disk', 0);
        // The log entry would have expired and been collected by then.
        await world.run(2 * timings.repeatIntervalMs + 20 * 60_000);
        expect(messages(world)).toEqual(['am-0 firing']);
        const why = world.at(0).get('/api/v2/tocsin/explain?filter=alertname=Disk', [], TENANT);
        expect(JSON.stringify(await world.answer(why))).toMatch(
          /until cell b answers.*not send.*unless cell b/,
        );
        expect(JSON.stringify(await world.answer(world.at(0).get('/api/v2/tocsin/cluster')))).toMatch(
          /"check":"cell-unreachable"[^}]*tenant t2 waits for cell b/,
        );
        expect(await move(world, { to: 'a', force: true })).toMatchObject({ isDone: true });
        await world.run(timings.groupIntervalMs + 5_000);
        expect(messages(world)).toEqual(['am-0 firing', 'am-0 resolved']);
        expect(JSON.stringify(await world.answer(world.at(0).get('/api/v2/tocsin/cluster')))).toContain(
          '"cutOff":[]',
        );
      },
      PAIR,
    ));

  it('lets go only after the new cell has the last silence and the notification in flight', () =>
    withCells(
      TENANTS,
      async (world) => {
        await place(world, COPYING);
        await world.run(5_000);
        world.universe.sink.answerMs = 12_000;
        fire(world, world.at(0), 'Slow');
        await world.run(6_000);
        await place(world, { cell: 'b' });
        await world.run(8_000);
        expect(owners(world)).toEqual(['am-0', 'am-1']);
        await world.run(70_000);
        expect([owners(world), messages(world)]).toEqual([['am-1'], ['am-0 firing']]);

        await place(world, LEADING);
        await world.run(5_000);
        world.separate('a', 'b');
        await world.run(20_000);
        const matchers = [{ name: 'alertname', value: 'Slow', isRegex: false }];
        const [startsAt, endsAt] = [new Date(world.now), new Date(world.now + 3_600_000)];
        const silence = { matchers, startsAt, endsAt, createdBy: 'nina', comment: 'planned' };
        await world.answer(world.at(0).post('/api/v2/silences', silence, TENANT));
        await place(world, { cell: 'b' });
        await world.run(30_000);
        expect(owners(world)).toEqual(['am-0', 'am-1']);
        world.heal();
        await world.run(20_000);
        expect([owners(world), world.at(1).running.tenantOf(TENANT).log.silences.size]).toEqual([
          ['am-1'],
          1,
        ]);
      },
      PAIR,
    ));
});

describe('the model of the person', () => {
  const claimsOf = async (name: string, seed: number, sabotage?: Sabotage): Promise<readonly string[]> => {
    const scenario = scenarios.find((each) => each.name === name);
    if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
    const { notifications, violations } = await run(scenario, seed, sabotage && { sabotage });
    expect(notifications).toBeGreaterThan(0);
    return [...new Set(violations.map(({ claim }) => claim))];
  };

  it.each([
    ['move', 6],
    ['move-crash', 1],
    ['move-partition', 2],
    ['move-split', 4],
    ['stand-in', 14],
  ] as const)('is not misled in %s seed %i', async (name, seed) => {
    expect(await claimsOf(name, seed)).toEqual([]);
  });

  it.each([
    ['bridge-without-entries', 'C21', 'move', 6],
    ['bridge-without-patience', 'C15', 'move-split', 4],
  ] as const)('finds the planted bug %s as %s', async (sabotage, claim, name, seed) => {
    expect(await claimsOf(name, seed, sabotage)).toContain(claim);
  });
});
