/** Measures the gaps between the heartbeats of this replica. They show that it was paused or is short of CPU. */
import type { MonoMs } from '@tocsin/kernel';

/** Peers never wait longer for a heartbeat. */
export const ABSENT_WHEN_SLOW_MS = 10_000;
const MIN_GAP_MS = 1000;
const EXPECTED_FOR_MS = 30_000;
/** Heartbeats are 500 ms apart, so such a gap contains a pause of at least a second. */
const PAUSE_GAP_MS = 1500;
/** Fewer pauses within `KEPT_MS` also happen with enough CPU, for example at the start. */
const REPEATED_PAUSES = 3;
const KEPT_MS = 60_000;

export class HeartbeatGaps {
  #lastAt: MonoMs | undefined;
  #gaps: { readonly ms: number; readonly ageMs: number }[] = [];

  onHeartbeat(now: MonoMs): void {
    const ms = now - (this.#lastAt ?? now);
    this.#lastAt = now;
    this.#gaps = this.#gaps
      .map((gap) => ({ ms: gap.ms, ageMs: gap.ageMs + ms }))
      .filter(({ ageMs }) => ageMs < KEPT_MS);
    if (ms > MIN_GAP_MS) this.#gaps.push({ ms, ageMs: 0 });
  }

  /** The longest gap that peers should expect, or 0. One that nobody would wait for is an outage. */
  get expectedMs(): number {
    const recent = this.#gaps.filter(({ ms, ageMs }) => ageMs < EXPECTED_FOR_MS && ms < ABSENT_WHEN_SLOW_MS);
    return Math.max(0, ...recent.map(({ ms }) => ms));
  }

  /** See `PeerFacts.pausedMs`. */
  get pausedMs(): number | undefined {
    const pauses = this.#gaps.map(({ ms }) => ms).filter((ms) => ms > PAUSE_GAP_MS);
    return pauses.length < REPEATED_PAUSES ? undefined : Math.max(...pauses);
  }
}
