/**
 * Goal: people are not notified that an alert is resolved only because an alertmanager or a scheduler is short of CPU.
 *
 * Method: complete services in the virtual world. Processes are paused, and queries and batches are slow.
 */
import { VirtualThread } from '@tocsin/cluster-core/testing';
import { AlertmanagerMethods } from '@tocsin/contracts';
import { instantOf, LabelSet } from '@tocsin/model';
import { expect, it } from 'vitest';
import { prometheusFor, type Trouble } from './workload.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { withCluster, type TestCluster } from './world/test-cluster.ts';
import { configurationWith, Universe } from './world/universe.ts';

const MINUTE = 60_000;
const ALONE = { alertmanagers: 1 };

/** Posts an alert that started with the world, as Prometheus does. */
async function post(cluster: TestCluster, to: readonly number[], alertname: string, endsInMs: number) {
  const startsAt = new Date(cluster.now - cluster.universe.world.now).toISOString();
  const alert = { labels: { alertname }, startsAt, endsAt: new Date(cluster.now + endsInMs).toISOString() };
  for (const index of to) await cluster.answer(cluster.at(index).post('/api/v2/alerts', [alert]));
}

async function pause(cluster: TestCluster, index: number, forMs: number): Promise<void> {
  cluster.at(index).pause();
  await cluster.run(forMs);
  cluster.at(index).resume();
  await cluster.run(0);
}

/** What people were notified of, without the repeats of a firing alert. */
const notified = ({ sink }: Universe, alertname = 'DiskFull'): readonly string[] =>
  sink.arrivals
    .filter(({ groupKey, reason }) => groupKey.includes(alertname) && reason !== 'repeat interval elapsed')
    .map(({ firing }) => (firing.length > 0 ? 'firing' : 'resolved'));

/** Runs the test when the alerts were notified, and have then timed out during a pause of the only replica. */
const afterPause = (names: readonly string[], test: (cluster: TestCluster) => Promise<void>): Promise<void> =>
  withCluster(ALONE, async (cluster) => {
    const watchdogs = `watchdogs: [{matchers: ['alertname="Pulse"'], for: 1h}]\n`;
    void cluster.at(0).reload(configurationWith('') + watchdogs);
    await cluster.run(1_000);
    for (const name of names) await post(cluster, [0], name, 80_000);
    await cluster.run(10_000);
    await pause(cluster, 0, 150_000);
    await test(cluster);
  });

it('waits for the repeat of an alert that timed out during a pause, and ends one that is not repeated', () =>
  afterPause(['DiskFull', 'Abandoned'], async (cluster) => {
    await cluster.run(MINUTE);
    await post(cluster, [0], 'DiskFull', 10 * MINUTE);
    expect(notified(cluster.universe, 'Abandoned')).toEqual(['firing']);
    await cluster.run(6 * MINUTE);
    expect(notified(cluster.universe)).toEqual(['firing']);
    expect(notified(cluster.universe, 'Abandoned')).toEqual(['firing', 'resolved']);
  }));

it('does not take the end that a peer knows for a stated one if it is close to the last repeat', () =>
  withCluster(ALONE, async (cluster) => {
    await post(cluster, [0], 'DiskFull', 6_000);
    const { alerts } = cluster.at(0).tenant;
    for (const alert of alerts.alerts()) alerts.peers.moveEnd(alert.labels.fingerprint, 4_000);
    await cluster.run(1_000);
    await pause(cluster, 0, 30_000);
    await cluster.run(90_000);
    expect(notified(cluster.universe)).toEqual(['firing']);
  }));

it('delays neither heartbeats nor ends that a sender states after a pause', () =>
  afterPause(['Watchdog', 'Pulse', 'EndsNow', 'EndedInPause'], async (cluster) => {
    await post(cluster, [0], 'EndedInPause', -140_000);
    await cluster.run(11_000);
    await post(cluster, [0], 'EndsNow', 0);
    await cluster.run(MINUTE + 1_000);
    for (const name of ['Watchdog', 'Pulse', 'EndsNow', 'EndedInPause'])
      expect(notified(cluster.universe, name), name).toEqual(['firing', 'resolved']);
  }));

it('postpones a timeout for at most 15 minutes', () =>
  afterPause(['DiskFull'], async (cluster) => {
    const { arrivals } = cluster.universe.sink;
    const endedAt = cluster.universe.world.now - 80_000;
    while (cluster.universe.world.now < endedAt + 17 * MINUTE) {
      await pause(cluster, 0, 10_000);
      await cluster.run(3_000);
    }
    expect(notified(cluster.universe)).toEqual(['firing', 'resolved']);
    expect(arrivals.at(-1)?.at).toBeGreaterThanOrEqual(endedAt + 15 * MINUTE);
  }));

it('does not notify again of an alert whose timeout a peer has notified during the pause', () =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    await post(cluster, [0, 1], 'DiskFull', 80_000);
    await cluster.run(20_000);
    await pause(cluster, 0, 150_000);
    await cluster.run(7 * MINUTE);
    expect(notified(cluster.universe)).toEqual(['firing', 'resolved']);
  }));

it('does not pass a postponed end on to its peers', () =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    await post(cluster, [0, 1], 'DiskFull', 80_000);
    await cluster.run(20_000);
    cluster.at(1).pause();
    await pause(cluster, 0, 100_000);
    cluster.at(1).resume();
    await cluster.run(7 * MINUTE);
    expect(notified(cluster.universe)).toEqual(['firing', 'resolved']);
  }));

it('gives a joining replica the alerts whose timeout is postponed', () =>
  withCluster({ alertmanagers: 2 }, async (cluster) => {
    await post(cluster, [0, 1], 'DiskFull', 80_000);
    await cluster.run(20_000);
    cluster.at(0).crash();
    cluster.at(0).disk.replace();
    await pause(cluster, 1, 150_000);
    cluster.at(0).start();
    await cluster.run(30_000);
    // Another alert of the group comes and goes.
    const other = { labels: { alertname: 'DiskFull', instance: 'other' } };
    await cluster.answer(cluster.at(0).post('/api/v2/alerts', [other]));
    await cluster.run(MINUTE);
    const endsAt = new Date(cluster.now).toISOString();
    await cluster.answer(cluster.at(0).post('/api/v2/alerts', [{ endsAt, ...other }]));
    await cluster.run(2 * MINUTE);
    expect(notified(cluster.universe)).not.toContain('resolved');
    await cluster.run(4 * MINUTE);
    expect(notified(cluster.universe).at(-1)).toBe('resolved');
  }));

it.each([-30_000, 2_000])(
  'does not take a firing alert of a scheduler for resolved if it arrives with %d ms left',
  (leftMs) =>
    withCluster({ alertmanagers: 2, withCodecs: true }, async (cluster) => {
      const { rpc, world } = cluster.universe;
      await post(cluster, [0, 1], 'DiskFull', 4 * MINUTE);
      await cluster.run(20_000);
      const from = { address: '10.0.2.1:9097', thread: new VirtualThread(world, 'slow scheduler') };
      const alert = {
        labels: [{ name: 'alertname', value: 'DiskFull' }],
        annotations: [],
        startsAt: instantOf(cluster.now - world.now),
        endsAt: instantOf(cluster.now + leftMs),
        generatorUrl: '',
        traceparent: '',
      };
      const sentAt = instantOf(cluster.now - 40_000);
      const batch = { number: 1, tenant: '', alerts: [alert], sender: 'slow', traceparent: '', sentAt };
      void rpc
        .link(from, cluster.at(0).address)
        .call(AlertmanagerMethods.postAlerts, batch, { deadlineMs: 1_000 });
      await cluster.run(2 * MINUTE);
      expect(notified(cluster.universe)).toEqual(['firing']);
    }),
);

const labels = { alertname: 'DiskFull', instance: 'host-0', kind: 'DiskFull', severity: 'note' } as const;
const { fingerprint } = LabelSet.of(Object.entries(labels));
const trouble: Trouble = { fingerprint, from: 15_000, until: Infinity, ...labels };

/** `answerAfter` sets how long the query of the rule takes from then on. */
const withScheduler = (
  test: (universe: Universe, answerAfter: (ms: number) => void) => Promise<void>,
  queryTimeout = '30s',
): Promise<void> =>
  withoutRealWorld(async () => {
    const topology = { receivers: 1, schedulers: 1, isStoreShared: false, withCodecs: true, ...ALONE };
    const universe = new Universe({ seed: 1, troubles: [trouble], topology });
    const source = `{name: main, type: prometheus, url: "http://prometheus", timeout: ${queryTimeout}}`;
    Object.assign(universe.rules.dataSources ?? {}, { text: `datasources: [${source}]\n` });
    const prometheus = prometheusFor([trouble], universe.world.clock.wall());
    let afterMs = 0;
    universe.web.serve('prometheus', (request) => {
      const answer = prometheus(request);
      return typeof answer === 'string' || !request.body.includes('DiskFull')
        ? answer
        : { afterMs, ...answer };
    });
    universe.start();
    await test(universe, (ms) => (afterMs = ms));
  });

it('keeps an alert firing while its query times out, for at most 15 minutes', () =>
  withScheduler(async (universe, answerAfter) => {
    await universe.world.run(MINUTE);
    answerAfter(40_000);
    await universe.world.run(17 * MINUTE);
    expect(notified(universe)).toEqual(['firing']);
    await universe.world.run(4 * MINUTE);
    expect(notified(universe)).toEqual(['firing', 'resolved']);
  }));

it('notifies of an alert whose evaluations take longer than it is valid, and never calls it resolved', () =>
  withScheduler(async (universe, answerAfter) => {
    answerAfter(270_000);
    await universe.world.run(16 * MINUTE);
    expect(notified(universe)).toEqual(['firing']);
  }, '5m'));
