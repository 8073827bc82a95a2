/** Posts alerts of the default tenant. Requests to a paused replica wait, as they do in a socket. */
import type { TestCluster } from './test-cluster.ts';

export class Sender {
  readonly #cluster: TestCluster;
  readonly #waiting: (() => void)[] = [];

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  post(to: readonly number[], alertname: string, start: number, end: number): void {
    this.postAll(to, [{ labels: { alertname }, start, end }]);
  }

  postAll(to: readonly number[], alerts: readonly { labels: object; start: number; end: number }[]): void {
    const text = (ms: number): string => new Date(ms).toISOString();
    const body = alerts.map(({ labels, start, end }) => ({
      labels,
      startsAt: text(start),
      endsAt: text(end),
    }));
    for (const replica of to.map((index) => this.#cluster.at(index))) {
      const send = (): void => void replica.post('/api/v2/alerts', body);
      if (replica.isPaused) this.#waiting.push(send);
      else send();
    }
  }

  /** The requests that have waited are read after `readAfterMs`. With `jitterMs`, they can overtake each other. */
  async resume(index: number, readAfterMs = 0, jitterMs = (): number => 0): Promise<void> {
    this.#cluster.at(index).resume();
    const { timers } = this.#cluster.universe.world;
    for (const send of this.#waiting.splice(0)) timers.after(readAfterMs + jitterMs(), send);
    await this.#cluster.run(readAfterMs);
  }

  notified(alertname: string): string {
    return this.#cluster.universe.sink.arrivals
      .filter(({ groupKey }) => groupKey.includes(`"${alertname}"`))
      .map(({ firing }) => (firing.length > 0 ? 'firing' : 'resolved'))
      .join();
  }
}
