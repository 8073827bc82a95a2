/**
 * @module cluster-core/memberlist/prober
 *
 * Checks one member after another (tests/conformance/spec/gossip.md 2.8). It sends a ping. If the ack is late, it asks
 * other members to ping the target and pings it over TCP. If there is no answer at the end of the interval,
 * it suspects the target.
 *
 * A timer that fires much too late shows that this thread has stalled, so the result is ignored. Memberlist
 * is less careful: after a pause, it suspects the member that it was probing.
 */
import type { Cancel, HostPort, MonoMs, Seams } from '@tocsin/kernel';
import type { AwaitedReplies } from './awaited-replies.ts';
import { nextHealthScore } from './formulas.ts';
import type { NodeRecord } from './node-table.ts';

/** A timer that is later than this shows that the thread has stalled. */
export const LATE_MS = 500;
const INDIRECT_CHECKS = 3;
const NACK_PROTOCOL = 4;
const TCP_PING_PROTOCOL = 3;

/** Says how a ping over a lasting connection has fared so far. `pending`: an answer may still be on its way. */
export type ConnectionPing = () => 'answered' | 'pending' | 'silent';

interface ProberDeps extends Pick<Seams, 'clock' | 'timers'> {
  readonly replies: AwaitedReplies;
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  nextTarget(): NodeRecord | undefined;
  /** Members that can ping the target on our behalf. */
  helpers(target: NodeRecord, count: number): readonly NodeRecord[];
  ping(target: NodeRecord, seqNo: number): void;
  pingThrough(helper: NodeRecord, target: NodeRecord, seqNo: number, wantsNack: boolean): void;
  /** Whether the target answered over TCP. Never rejects. */
  pingByStream(target: NodeRecord, seqNo: number, timeoutMs: number): Promise<boolean>;
  /** Returns undefined if there is no lasting connection to the target. */
  pingByConnection(target: NodeRecord): ConnectionPing | undefined;
  onRoundTrip(target: NodeRecord, rttMs: number): void;
  onOnlyTcp(target: NodeRecord, address: HostPort): void;
  onFailed(target: NodeRecord): void;
}

export class Prober {
  readonly #deps: ProberDeps;
  #score = 0;
  #current: Probe | undefined;

  constructor(deps: ProberDeps) {
    this.#deps = deps;
  }

  /** Lifeguard's health score. 0 is healthy; higher values lengthen the probe interval. */
  get healthScore(): number {
    return this.#score;
  }

  adjustHealth(delta: number): void {
    this.#score = nextHealthScore(this.#score, delta);
  }

  /** To be called once in each probe interval. Does nothing while a probe is in progress. */
  tick(): void {
    if (this.#current !== undefined) return;
    const target = this.#deps.nextTarget();
    if (target === undefined) return;
    const probe = new Probe(this.#deps, target, this.#deps.probeIntervalMs * (this.#score + 1), (outcome) => {
      this.#current = undefined;
      this.adjustHealth(outcome);
    });
    this.#current = probe;
    probe.start();
  }

  stop(): void {
    this.#current?.cancel();
    this.#current = undefined;
  }
}

class Probe {
  readonly #deps: ProberDeps;
  readonly #target: NodeRecord;
  readonly #intervalMs: number;
  readonly #onDone: (healthDelta: number) => void;
  #seqNo: number | undefined;
  #sentAt: MonoMs = 0;
  #expectedNacks = 0;
  #nacks = 0;
  #isReachedByTcp = false;
  #connectionPing: ConnectionPing | undefined;
  #isIndirect = false;
  #cancelIndirect: Cancel = () => undefined;

  constructor(
    deps: ProberDeps,
    target: NodeRecord,
    intervalMs: number,
    onDone: (healthDelta: number) => void,
  ) {
    this.#deps = deps;
    this.#target = target;
    this.#intervalMs = intervalMs;
    this.#onDone = onDone;
  }

  start(): void {
    const { clock, timers, replies, probeTimeoutMs } = this.#deps;
    this.#sentAt = clock.mono();
    this.#seqNo = replies.await(this.#intervalMs, {
      onAck: () => this.#onAck(),
      onNack: () => void this.#nacks++,
      onTimeout: () => this.#onTimeout(),
    });
    if (this.#seqNo === undefined) return this.#onDone(0);
    this.#deps.ping(this.#target, this.#seqNo);
    if (probeTimeoutMs < this.#intervalMs)
      this.#cancelIndirect = timers.after(probeTimeoutMs, () => this.#askOthers());
  }

  cancel(): void {
    this.#cancelIndirect();
    if (this.#seqNo !== undefined) this.#deps.replies.forget(this.#seqNo);
  }

  #onAck(): void {
    this.#cancelIndirect();
    if (!this.#isIndirect) this.#deps.onRoundTrip(this.#target, this.#deps.clock.mono() - this.#sentAt);
    this.#onDone(-1);
  }

  #askOthers(): void {
    if (this.#isLate(this.#deps.probeTimeoutMs) || this.#seqNo === undefined) return;
    this.#isIndirect = true;
    const seqNo = this.#seqNo;
    for (const helper of this.#deps.helpers(this.#target, INDIRECT_CHECKS)) {
      const wantsNack = helper.protocolMax >= NACK_PROTOCOL;
      if (wantsNack) this.#expectedNacks++;
      this.#deps.pingThrough(helper, this.#target, seqNo, wantsNack);
    }
    this.#connectionPing = this.#deps.pingByConnection(this.#target);
    if (this.#connectionPing !== undefined || this.#target.protocolMax < TCP_PING_PROTOCOL) return;
    const timeoutMs = this.#intervalMs - this.#deps.probeTimeoutMs;
    void this.#deps.pingByStream(this.#target, seqNo, timeoutMs).then((isReached) => {
      this.#isReachedByTcp = isReached;
    });
  }

  #onTimeout(): void {
    this.#cancelIndirect();
    const overConnection = this.#connectionPing?.();
    if (this.#isLate(this.#intervalMs) || overConnection === 'pending') return this.#onDone(0);
    if (this.#isReachedByTcp || overConnection === 'answered') {
      this.#deps.onOnlyTcp(this.#target, this.#target.hostPort);
      return this.#onDone(-1);
    }
    // Helpers that support it answer "no" if the target is silent. If they do not, the problem is probably on
    // our side.
    this.#onDone(this.#expectedNacks > 0 ? Math.max(0, this.#expectedNacks - this.#nacks) : 1);
    this.#deps.onFailed(this.#target);
  }

  #isLate(dueAfterMs: number): boolean {
    return this.#deps.clock.mono() - this.#sentAt > dueAfterMs + LATE_MS;
  }
}
