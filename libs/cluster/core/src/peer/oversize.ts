/**
 * @module cluster-core/peer/oversize
 *
 * Sends updates that are too large for gossip to all other members over TCP. It sends one update at a time,
 * to all members at once (tests/conformance/spec/gossip.md 3.5). If a member hangs, further updates wait in a queue. When
 * the queue is full, they are dropped and later delivered by push/pull.
 */
import { AppError } from '@tocsin/kernel';
import type { Clock } from '@tocsin/kernel';
import { clusterMetrics } from '../metrics.ts';
import type { ChannelName } from '../port.ts';
import type { WorkerMeter } from '../worker/worker-meter.ts';

const MAX_OVERSIZE_QUEUE = 200;

interface OversizeDeps<Target> {
  readonly clock: Clock;
  readonly meter: WorkerMeter;
  targets(): readonly Target[];
  send(target: Target, payload: Uint8Array): Promise<void>;
}

export class OversizeSender<Target> {
  readonly #deps: OversizeDeps<Target>;
  readonly #queue: { readonly channel: ChannelName; readonly payload: Uint8Array }[] = [];
  #isSending = false;

  constructor(deps: OversizeDeps<Target>) {
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return !this.#isSending && this.#queue.length === 0;
  }

  add(channel: ChannelName, payload: Uint8Array): void {
    if (this.#queue.length >= MAX_OVERSIZE_QUEUE)
      return this.#deps.meter.add(clusterMetrics.oversizedDropped, 1, { key: channel });
    this.#queue.push({ channel, payload });
    if (!this.#isSending) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isSending = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      const { channel, payload } = next;
      await Promise.all(this.#deps.targets().map((target) => this.#sendTo(target, channel, payload)));
    }
    this.#isSending = false;
  }

  async #sendTo(target: Target, channel: ChannelName, payload: Uint8Array): Promise<void> {
    const { clock, meter } = this.#deps;
    const startedAt = clock.mono();
    try {
      await this.#deps.send(target, payload);
      meter.add(clusterMetrics.oversizedSent, 1, { key: channel });
      meter.observe(clusterMetrics.oversizeDuration, (clock.mono() - startedAt) / 1000, { key: channel });
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      meter.add(clusterMetrics.oversizedFailed, 1, { key: channel });
    }
  }
}
