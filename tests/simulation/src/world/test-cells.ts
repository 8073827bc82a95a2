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
  /** By the name of a cell, the tenants whose configuration is invalid there. */
  readonly invalid: Map<string | undefined, readonly Tenant[]> = new Map();

  constructor(tenants: readonly Tenant[], topology: Partial<Topology> = {}, seed = 1) {
    // A receivers replica would hide duplicates.
    const usual = {
      alertmanagers: 4,
      cells: ['a', 'b'],
      isStoreShared: true,
      receivers: 0,
      withCodecs: true,
    };
    super({ ...usual, ...topology }, seed);
    this.files = new Map(tenants.map((tenant) => [tenant, this.universe.configuration]));
    for (const replica of this.universe.alertmanagers) replica.setUp = { tenants: this.#sourceOf(replica) };
  }

  #sourceOf(replica: AlertmanagerProcess): TenantSource {
    const isInvalid = (tenant: Tenant): boolean => this.invalid.get(replica.cell)?.includes(tenant) === true;
    return {
      folder: '',
      list: () =>
        Promise.resolve(
          [...this.files].map(([tenant, text]) => ({
            tenant,
            path: `${tenant}.yml`,
            read: () => Promise.resolve(isInvalid(tenant) ? 'route: {receiver: missing}' : text),
          })),
        ),
      readTemplates: () => Promise.resolve([]),
    };
  }

  replicasOf(cell: string): readonly AlertmanagerProcess[] {
    return this.universe.alertmanagers.filter((each) => each.cell === cell);
  }

  /** Starts cell `a` first and adds the tenants last, so that they live in the cells in turns, from the default one on. */
  async startInTurns(replicas: readonly AlertmanagerProcess[] = this.universe.alertmanagers): Promise<void> {
    const files = [...this.files];
    this.files.clear();
    for (const replica of this.replicasOf('a')) replica.start();
    await this.run(5_000);
    for (const replica of replicas) replica.start();
    await this.run(25_000);
    for (const [tenant, text] of files) this.files.set(tenant, text);
    await this.reload();
    await this.run(5_000);
  }

  async reload(): Promise<void> {
    const up = this.universe.alertmanagers.filter(({ state }) => state === 'up');
    await this.settled(Promise.allSettled(up.map(({ running }) => running.reload())));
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
    await cells.startInTurns();
    await test(cells);
  });
