/** Several simulated cells on one database, for tests that cause each fault themselves. */
import type { TenantSource } from '@tocsin/alertmanager-core';
import type { Tenant } from '@tocsin/model';
import type { AlertmanagerProcess } from './alertmanager-process.ts';
import { withoutRealWorld } from './real-world.ts';
import { TestCluster } from './test-cluster.ts';
import type { Topology } from './universe.ts';

/** The cells are `a` and `b`, with two replicas each, unless the topology says otherwise. */
export class TestCells extends TestCluster {
  /** The configurations of the tenants besides the default one. Changes take effect at a start or reload. */
  readonly files: Map<Tenant, string>;

  constructor(tenants: readonly Tenant[], topology: Partial<Topology> = {}) {
    // A receivers replica would hide duplicates.
    super({
      alertmanagers: 4,
      cells: ['a', 'b'],
      isStoreShared: true,
      receivers: 0,
      withCodecs: true,
      ...topology,
    });
    this.files = new Map(tenants.map((tenant) => [tenant, this.universe.configuration]));
    const source: TenantSource = {
      folder: '',
      list: () =>
        Promise.resolve(
          [...this.files].map(([tenant, text]) => ({
            tenant,
            path: `${tenant}.yml`,
            read: () => Promise.resolve(text),
          })),
        ),
      readTemplates: () => Promise.resolve([]),
    };
    for (const replica of this.universe.alertmanagers) replica.setUp = { tenants: source };
  }

  replicasOf(cell: string): readonly AlertmanagerProcess[] {
    return this.universe.alertmanagers.filter((each) => each.cell === cell);
  }

  /** Cuts the network between two cells. Both still reach the database and the receivers. */
  separate(one: string, other: string): void {
    const addressesOf = (cell: string): string[] => this.replicasOf(cell).map(({ address }) => address);
    this.universe.network.partition(addressesOf(one), addressesOf(other));
  }

  /** Lets time pass until the promise has settled. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const onSettled = (): void => void (isSettled = true);
    promise.then(onSettled, onSettled);
    if (!(await this.universe.world.runUntil(() => isSettled, 120_000)))
      throw new Error('the promise is still pending');
    return promise;
  }
}

/** Runs the test when the cells have formed. The tenants, with the default one first, live in `a` and `b` in turns. */
export const withCells = (
  tenants: readonly Tenant[],
  test: (cells: TestCells) => Promise<void>,
  topology: Partial<Topology> = {},
): Promise<void> =>
  withoutRealWorld(async () => {
    const cells = new TestCells(tenants, topology);
    cells.universe.start();
    await cells.run(30_000);
    await test(cells);
  });
