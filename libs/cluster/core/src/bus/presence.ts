/**
 * @module cluster-core/bus/presence
 *
 * Decides who is a member from the heartbeats that a bus stores (tests/conformance/spec/gossip.md 6.2). Pure.
 *
 * Grafana trusts whatever it reads. But a server that was restarted, or failed over to an outdated copy, has
 * forgotten members that are alive. Positions would change, and two replicas would send the same
 * notification. So no member is removed shortly after such an event. When nothing could be read for a minute,
 * each replica considers itself alone and sends.
 */
import type { MonoMs, WallMs } from '@tocsin/kernel';
import type { Beats } from './bus.ts';

export const BEAT_INTERVAL_MS = 5000;
/** A member whose heartbeat is older than this is gone. */
const MAX_HEARTBEAT_AGE_SECONDS = 60;
/** How long the result of the last successful read is used. */
const MAX_READ_AGE_MS = 60_000;
/** Every living member sends another heartbeat within this time, even if one fails. */
const KEEP_ALL_MS = 3 * BEAT_INTERVAL_MS;
const MAX_MEMBERS = 1024;

export class Presence {
  #self: string;
  #names: readonly string[];
  #readAt: MonoMs | undefined;
  #hasStoredHeartbeat = false;
  #keepAllUntil: MonoMs = -Infinity;
  #healthScore = 0;

  constructor(self: string) {
    this.#self = self;
    this.#names = [self];
  }

  /** Includes this replica; in no particular order. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** Number of heartbeats found that belong to no living member. */
  get healthScore(): number {
    return this.#healthScore;
  }

  get hasRead(): boolean {
    return this.#readAt !== undefined;
  }

  /** The server has stored a heartbeat of this replica. */
  onHeartbeatStored(): void {
    this.#hasStoredHeartbeat = true;
  }

  /** The server may have forgotten members, so none is removed for a while. */
  onServerReturned(now: MonoMs): void {
    this.#keepAllUntil = now + KEEP_ALL_MS;
  }

  onRead({ found, seconds }: Beats, wall: WallMs, now: MonoMs): void {
    this.#readAt = now;
    if (this.#hasStoredHeartbeat && !seconds.has(this.#self)) this.onServerReturned(now);
    const oldest = Math.floor(wall / 1000) - MAX_HEARTBEAT_AGE_SECONDS;
    const alive = [...seconds].filter(([, beat]) => beat >= oldest).map(([name]) => name);
    this.#healthScore = Math.max(0, found - alive.length);
    const known = now < this.#keepAllUntil ? this.#names : [this.#self];
    this.#names = [...new Set([this.#self, ...known, ...alive])].slice(0, MAX_MEMBERS);
  }

  /** The old name stays a member, because another process uses it. */
  rename(self: string): void {
    this.#self = self;
    this.#names = [...this.#names, self];
  }

  onGoodbye(name: string): void {
    this.#names = this.#names.filter((each) => each !== name || each === this.#self);
  }

  onFailure(now: MonoMs): void {
    if (this.#readAt !== undefined && now - this.#readAt > MAX_READ_AGE_MS) this.#names = [this.#self];
  }
}
