/** Several cells on one database: the table, and what each replica loads. */
import { CellMethods } from '@tocsin/contracts';
import { AppError, loopback, type StateKind } from '@tocsin/kernel';
import { describe, expect, it, vi } from 'vitest';
import type { AlertmanagerProcess } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCells, withCells } from './world/test-cells.ts';

const TENANTS = ['t1', 't2', 't3'];

const runBy = ({ running }: AlertmanagerProcess): readonly string[] =>
  [...running.tenants.all()].filter(({ isHosted }) => isHosted).map(({ tenant }) => tenant);
const kept = (world: TestCells): readonly string[] =>
  world.universe.alertmanagers.map((each) => runBy(each).join());
const sizesOf = (world: TestCells): readonly number[] =>
  world.universe.alertmanagers.map(({ running }) => running.parts.cluster.view().members.length);

async function fire(world: TestCells, to: readonly AlertmanagerProcess[], tenant: string): Promise<void> {
  const alert = {
    labels: { alertname: `Of_${tenant}` },
    endsAt: new Date(world.now + 3_600_000).toISOString(),
  };
  for (const replica of to) void replica.post('/api/v2/alerts', [alert], tenant);
  await world.run(30_000);
}

const tenantsIn = async (
  world: TestCells,
  disk: AlertmanagerProcess['disk'],
  kind: StateKind,
): Promise<readonly string[]> =>
  [...new Set((await disk.rows.load(kind, world.now)).map(({ tenant }) => tenant))].toSorted();

const withoutPeers = (world: TestCells): void => {
  for (const replica of world.universe.alertmanagers)
    replica.setUp = { ...replica.setUp, cluster: { peers: [] } };
};

describe('the table', () => {
  it('spreads the tenants of a new installation, even if one cell starts long before the other', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(TENANTS);
      withoutPeers(world);
      for (const replica of world.replicasOf('b')) replica.start();
      await world.run(20_000);
      for (const replica of world.replicasOf('a')) replica.start();
      await world.run(40_000);
      expect(world.universe.alertmanagers.map((each) => runBy(each).length)).toEqual([2, 2, 2, 2]);
      expect(sizesOf(world)).toEqual([2, 2, 2, 2]);
    }));

  it('gives a new tenant the cell with the least load, and tells senders', () =>
    withCells(['t1', 't2'], async (world) => {
      const link = loopback(world.at(0).running.rpc);
      const ask = (knownRevision: number) =>
        link.call(CellMethods.getCellTable, { knownRevision }, { deadlineMs: 1 });
      const { revision } = await ask(0);
      expect(await ask(revision)).toMatchObject({ cell: 'a', isUnchanged: true, tenants: [] });
      world.files.set('t3', world.universe.configuration);
      await world.reload();
      await world.run(2_000);
      expect(kept(world)).toEqual([',t2', ',t2', 't1,t3', 't1,t3']);
      expect((await ask(revision)).tenants).toContainEqual({ tenant: 't3', cell: 'b' });
    }));

  it('places no new tenant in a dead cell', () =>
    withCells(['t1', 't2'], async (world) => {
      for (const replica of world.replicasOf('b')) replica.crash();
      await world.run(21_000);
      world.files.set('t3', world.universe.configuration);
      await world.settled(world.at(0).running.reload());
      expect(world.at(0).cells.table.tenants.get('t3')).toMatchObject({ cell: 'a', epoch: 1 });
    }));

  it('keeps all tenants in a cluster whose replicas get their cell one by one, and then spreads them', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(['t1']);
      withoutPeers(world);
      const old = world.replicasOf('a');
      for (const replica of old) {
        replica.cell = undefined;
        replica.start();
      }
      await world.run(20_000);
      for (const tenant of ['', 't1']) await fire(world, old, tenant);
      for (const replica of world.replicasOf('b')) replica.start();
      for (const replica of old) {
        await world.run(40_000);
        expect(kept(world)).toEqual([',t1', ',t1', '', '']);
        await world.settled(new Promise<void>((resolve) => replica.stop(resolve)));
        replica.cell = 'a';
        replica.start();
      }
      await world.run(120_000);
      expect(world.universe.alertmanagers.map((each) => runBy(each).length)).toEqual([1, 1, 1, 1]);
      expect(sizesOf(world)).toEqual([2, 2, 2, 2]);
      expect(
        world.universe.alertmanagers.map(
          ({ running }) => [...running.tenants.all()].find(({ isHosted }) => isHosted)?.alerts.size,
        ),
      ).toEqual([1, 1, 1, 1]);
      expect(world.universe.sink.arrivals).toHaveLength(2);
    }));

  it('moves no tenant while the database renews leases, but accepts no rows', () =>
    withCells(['t1'], async (world) => {
      const { rows } = world.universe.database;
      const refuse = (): Promise<never> => Promise.reject(new AppError('unavailable', 'it is busy'));
      const spies = (['merge', 'collectGarbage'] as const).map((name) =>
        vi.spyOn(rows, name).mockImplementation(refuse),
      );
      await fire(world, world.replicasOf('a'), '');
      await world.settled(world.at(0).post('/api/v2/tocsin/cells/tenants/move', { tenant: 't1', to: 'a' }));
      await world.run(60_000);
      expect(kept(world)).toEqual(['', '', 't1', 't1']);
      for (const spy of spies) spy.mockRestore();
      await world.run(30_000);
      expect(world.at(0).cells.placementOf('t1')?.cell).toBe('a');
    }));

  it('starts from the local copy without the database, and places a new tenant when that is back', () =>
    withCells(['t1', 't2'], async (world) => {
      world.universe.database.mode = 'refuses';
      world.files.set('t3', world.universe.configuration);
      for (const replica of world.universe.alertmanagers) replica.crash();
      world.universe.start();
      await world.run(60_000);
      expect(kept(world)).toEqual([',t2', ',t2', 't1', 't1']);
      expect((await world.settled(world.at(0).post('/api/v2/alerts', [], 't3')))?.status).toBe(503);
      await fire(world, world.replicasOf('b'), 't1');
      expect(world.universe.sink.arrivals).toHaveLength(1);
      world.universe.database.mode = 'works';
      await world.run(30_000);
      expect(kept(world)).toEqual([',t2', ',t2', 't1,t3', 't1,t3']);
    }));
});

describe('a replica', () => {
  it('copies only the rows of its own tenants', () =>
    withCells(TENANTS, async (world) => {
      await fire(world, world.replicasOf('a'), 't2');
      await fire(world, world.replicasOf('b'), 't1');
      world.at(0).crash();
      world.at(0).start();
      await world.run(20_000);
      for (const kind of ['alert', 'nflog', 'group'] as const) {
        expect(await tenantsIn(world, world.universe.database, kind)).toEqual(['t1', 't2']);
        expect(await tenantsIn(world, world.at(0).disk, kind)).toEqual(['t2']);
      }
    }));

  it.each(['', 't2'])(
    'lets go of tenant "%s" without deleting its rows, and the new cell continues',
    (tenant) =>
      withCells(TENANTS, async (world) => {
        await fire(world, world.replicasOf('a'), tenant);
        await world.answer(world.at(0).post('/api/v2/tocsin/cells/tenants/move', { tenant, to: 'b' }));
        await world.run(70_000);
        const alertsOf = ({ running }: AlertmanagerProcess): number =>
          running.tenants.find(tenant)?.alerts.size ?? 0;
        expect(world.universe.alertmanagers.map(alertsOf)).toEqual([0, 0, 1, 1]);
        expect(await tenantsIn(world, world.universe.database, 'alert')).toEqual([tenant]);
        expect(await tenantsIn(world, world.at(0).disk, 'alert')).toEqual([]);
        expect(world.universe.sink.arrivals).toHaveLength(1);
      }),
  );

  it('retries a tenant that cannot start with a back-off, and a drain waits until it has started', () =>
    withCells(['t1'], async (world) => {
      const drain = (): Promise<unknown> =>
        world.answer(world.at(0).post('/api/v2/tocsin/cells/b/drain', {}));
      const claim = vi
        .spyOn(world.universe.database.rows, 'claim')
        .mockRejectedValue(new AppError('unavailable', 'it is busy'));
      await drain();
      await world.run(60_000);
      expect(claim.mock.calls.length).toBeLessThan(25);
      expect(await drain()).toEqual({ waitingFor: ['cell a has not started tenant t1 yet'] });
      claim.mockRestore();
      await world.run(15_000);
      expect(kept(world)).toEqual([',t1', ',t1', '', '']);
      expect(await drain()).toEqual({ waitingFor: [] });
    }));

  it('names a tenant that it lacks in its lease only while another cell has it', () =>
    withCells(['t1'], async (world) => {
      const unableAfterReload = async (cell: string): Promise<unknown> => {
        await world.settled(Promise.all(world.replicasOf(cell).map(({ running }) => running.reload())));
        await world.run(5_000);
        return world.at(0).cells.overview.cells.get('a')?.replicas[0]?.unable;
      };
      world.files.delete('t1');
      expect(await unableAfterReload('a')).toEqual(['t1']);
      expect(await unableAfterReload('b')).toEqual([]);
    }));

  it('does not report the missing members of another cell', () =>
    withCells(TENANTS, async (world) => {
      world.at(1).crash();
      world.at(3).crash();
      await world.run(60_000);
      for (const index of [0, 2]) {
        world.at(index).crash();
        world.at(index).start();
      }
      await world.run(20_000);
      const missingOf = (index: number): readonly string[] =>
        [
          ...world
            .at(index)
            .running.records.table('missing-member', (value): value is object => value !== null)
            .entries(),
        ].map(([name]) => name);
      expect([missingOf(0), missingOf(2)]).toEqual([['am-1'], ['am-3']]);
    }));
});
