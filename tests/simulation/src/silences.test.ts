/**
 * Goal: people are notified exactly if no silence is active, even after replicas were unreachable.
 *
 * Method: complete alertmanagers in the virtual world, with one special condition in each case.
 */
import type { HttpResponse } from '@tocsin/kernel';
import { describe, expect, it } from 'vitest';
import type { AlertmanagerProcess } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { Universe, type Topology } from './world/universe.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

const usual: Topology = {
  alertmanagers: 3,
  receivers: 1,
  schedulers: 0,
  isStoreShared: false,
  withCodecs: false,
};

const bodyOf = (answer: HttpResponse | undefined): unknown =>
  JSON.parse(typeof answer?.body === 'string' ? answer.body : 'null');

class Cluster {
  readonly #universe: Universe;
  #silence = '';

  constructor(topology: Partial<Topology> = {}) {
    this.#universe = new Universe({ seed: 1, topology: { ...usual, ...topology }, troubles: [] });
  }

  at(index: number): AlertmanagerProcess {
    const found = this.#universe.alertmanagers[index];
    if (found === undefined) throw new Error(`there is no alertmanager ${index}`);
    return found;
  }

  start(): Promise<void> {
    this.#universe.start();
    return this.run(30_000);
  }

  run(ms: number): Promise<void> {
    return this.#universe.world.run(ms);
  }

  /** Silences the alert for a day. */
  async silence(by: number): Promise<void> {
    const answer = await this.#settled(
      this.at(by).post('/api/v2/silences', {
        matchers: [{ name: 'alertname', value: 'DiskFull', isRegex: false }],
        startsAt: this.#time(),
        endsAt: this.#time(DAY_MS),
        createdBy: 'ann',
        comment: 'maintenance',
      }),
    );
    this.#silence = (bodyOf(answer) as { silenceID: string }).silenceID;
    await this.run(10_000);
  }

  async deleteSilence(by: number): Promise<void> {
    await this.#settled(this.at(by).delete(`/api/v2/silence/${this.#silence}`));
    await this.run(10_000);
  }

  /** The state of the silence on each running replica. */
  async states(): Promise<readonly string[]> {
    const states: string[] = [];
    for (const replica of this.#universe.alertmanagers) {
      const answer = await this.#settled(replica.get(`/api/v2/silence/${this.#silence}`));
      if (answer?.status === 200) states.push((bodyOf(answer) as { status: { state: string } }).status.state);
      else if (answer !== undefined) states.push('unknown');
    }
    return states;
  }

  /** Posts the alert to all replicas, and counts the notifications within a minute. */
  async notificationsOfAlert(): Promise<number> {
    const alert = { labels: { alertname: 'DiskFull' }, endsAt: this.#time(2 * DAY_MS) };
    for (const replica of this.#universe.alertmanagers)
      await this.#settled(replica.post('/api/v2/alerts', [alert]));
    await this.run(60_000);
    return this.#universe.sink.arrivals.length;
  }

  #time(fromNowMs = 0): string {
    return new Date(this.#universe.world.clock.wall() + fromNowMs).toISOString();
  }

  async #settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void promise.finally(() => (isSettled = true));
    await this.#universe.world.runUntil(() => isSettled, 10_000);
    return promise;
  }
}

describe('a deleted silence does not come back with a replica that was down for longer than the retention', () => {
  const retentionMs = 120_000;
  it.each<readonly [string, Partial<Topology>]>([
    ['with its own files', {}],
    ['with a database and local files', { isStoreShared: true }],
    ['with the gossip protocol of Alertmanager only', { foreign: [2] }],
  ])('%s', (_, topology) =>
    withoutRealWorld(async () => {
      const cluster = new Cluster(topology);
      for (const index of [0, 1, 2]) cluster.at(index).setUp = { retentionMs };
      await cluster.start();
      await cluster.silence(0);
      expect(await cluster.states()).toEqual(['active', 'active', 'active']);
      cluster.at(2).crash();
      await cluster.deleteSilence(0);
      // After that, the silence has been deleted everywhere, because garbage collection runs every two
      // minutes.
      await cluster.run(retentionMs + 240_000);
      expect(await cluster.states()).toEqual(['unknown', 'unknown']);
      cluster.at(2).start();
      await cluster.run(60_000);
      expect(await cluster.notificationsOfAlert()).toBe(1);
    }),
  );
});
