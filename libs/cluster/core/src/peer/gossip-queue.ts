/**
 * Updates that wait to be gossiped. They also fill the free space of packets that are sent anyway
 * (tests/conformance/spec/gossip.md 3.5). The queue is limited; push/pull delivers updates that were dropped.
 */
import { BroadcastQueue } from '../memberlist/broadcast-queue.ts';
import { clusterMetrics } from '../metrics.ts';
import type { WorkerMeter } from '../worker/worker-meter.ts';

interface GossipQueueDeps {
  readonly meter: WorkerMeter;
  /** An update is sent this many times the logarithm of the cluster size. */
  readonly retransmitMultiplier: number;
  memberCount(): number;
  /** A new update was added. */
  onQueued(): void;
}

const MAX_QUEUED = 16_384;
/** The limit of Alertmanager, which is also applied only every 15 minutes. */
const PRUNED_QUEUE = 4096;

export class GossipQueue {
  readonly #deps: GossipQueueDeps;
  readonly #queue: BroadcastQueue;

  constructor(deps: GossipQueueDeps) {
    this.#deps = deps;
    this.#queue = new BroadcastQueue({
      retransmitMultiplier: deps.retransmitMultiplier,
      maxQueued: MAX_QUEUED,
    });
  }

  get size(): number {
    return this.#queue.size;
  }

  add(part: Uint8Array): void {
    // There is nobody to send to. New members get the whole state.
    if (this.#deps.memberCount() < 2) return;
    const pruned = this.#queue.add(part);
    this.#deps.onQueued();
    if (pruned > 0) this.#deps.meter.add(clusterMetrics.messagesPruned, pruned, {});
  }

  take(overhead: number, limit: number): readonly Uint8Array[] {
    const taken = this.#queue.take(overhead, limit, this.#deps.memberCount());
    if (taken.length > 0) this.#deps.meter.countMessages('Sent', 'update', taken);
    return taken;
  }

  prune(): void {
    this.#deps.meter.add(clusterMetrics.messagesPruned, this.#queue.prune(PRUNED_QUEUE), {});
  }
}
