/** Remembers for an hour how long other replicas took to acknowledge the changes of this one. */
import type { PeerFacts } from '@tocsin/cluster-core';
import type { WallMs } from '@tocsin/kernel';

const MINUTE_MS = 60_000;
const KEPT_MS = 60 * MINUTE_MS;

export class PropagationHistory {
  readonly #slowest = new Map<WallMs, number>();
  #previous: readonly PeerFacts[] = [];

  /** The facts keep their last measurement while nothing is sent, so only changed values count. */
  sample(facts: readonly PeerFacts[], now: WallMs): void {
    const minute = Math.floor(now / MINUTE_MS) * MINUTE_MS;
    for (const { name, propagationMs } of facts) {
      const previous = this.#previous.find((each) => each.name === name)?.propagationMs;
      if (propagationMs !== undefined && propagationMs !== previous)
        this.#slowest.set(minute, Math.max(propagationMs, this.#slowest.get(minute) ?? 0));
    }
    this.#previous = facts;
    for (const at of this.#slowest.keys()) if (at <= minute - KEPT_MS) this.#slowest.delete(at);
  }

  /** The longest sampled delay of each minute in which something was sent. */
  get minutes(): readonly { readonly at: WallMs; readonly delayMs: number }[] {
    return [...this.#slowest].map(([at, delayMs]) => ({ at, delayMs }));
  }
}
