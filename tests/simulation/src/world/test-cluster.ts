/** Three simulated alertmanagers for tests that cause each fault themselves. */
import type { ClusterReport } from '@tocsin/doctor';
import type { HttpResponse, WallMs } from '@tocsin/kernel';
import type { AlertmanagerProcess } from './alertmanager-process.ts';
import { withoutRealWorld } from './real-world.ts';
import { Universe, type Topology } from './universe.ts';

const USUAL: Topology = {
  alertmanagers: 3,
  receivers: 1,
  schedulers: 0,
  isStoreShared: false,
  withCodecs: false,
};

export class TestCluster {
  readonly universe: Universe;

  constructor(topology: Partial<Topology>, seed = 1) {
    this.universe = new Universe({ seed, topology: { ...USUAL, ...topology }, troubles: [] });
  }

  get now(): WallMs {
    return this.universe.world.clock.wall();
  }

  at(index: number): AlertmanagerProcess {
    const found = this.universe.alertmanagers[index];
    if (found === undefined) throw new Error(`there is no alertmanager ${index}`);
    return found;
  }

  run(ms: number): Promise<void> {
    return this.universe.world.run(ms);
  }

  /** Cuts the gossip between this alertmanager and the others. */
  isolate(index: number): void {
    const others = this.universe.alertmanagers.filter((each) => each !== this.at(index));
    this.universe.network.partition(
      [this.at(index).address],
      others.map(({ address }) => address),
    );
  }

  heal(): void {
    this.universe.network.heal();
  }

  /** Returns what each alertmanager reports about the cluster. */
  async reports(): Promise<readonly ClusterReport[]> {
    const reports: ClusterReport[] = [];
    for (const replica of this.universe.alertmanagers)
      reports.push((await this.answer(replica.get('/api/v2/tocsin/cluster'))) as ClusterReport);
    return reports;
  }

  /** Posts an alert to all alertmanagers, and counts its notifications when each has had its turn. */
  async notificationsOfNewAlert(): Promise<number> {
    const alertname = `New${this.now}`;
    for (const replica of this.universe.alertmanagers)
      void replica.post('/api/v2/alerts', [{ labels: { alertname } }]);
    await this.run(30_000);
    return this.universe.sink.arrivals.filter(({ groupKey }) => groupKey.includes(alertname)).length;
  }

  /** Lets time pass until the request is answered. Returns the JSON body, or null if there is none. */
  async answer(request: Promise<HttpResponse | undefined>): Promise<unknown> {
    let isSettled = false;
    void request.finally(() => (isSettled = true));
    await this.universe.world.runUntil(() => isSettled, 10_000);
    const body = (await request)?.body;
    return typeof body === 'string' && body !== '' ? JSON.parse(body) : null;
  }
}

/** Runs the test when the cluster has formed. */
export const withCluster = (
  topology: Partial<Topology>,
  test: (cluster: TestCluster) => Promise<void>,
): Promise<void> =>
  withoutRealWorld(async () => {
    const cluster = new TestCluster(topology);
    cluster.universe.start();
    await cluster.run(30_000);
    await test(cluster);
  });
