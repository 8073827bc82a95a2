/**
 * Unreachable peers, which are redialled until they return or their time is up. They are identified by
 * address, as in Alertmanager, so that a peer that restarts with a new name replaces its old entry.
 */
import { setNewest, type HostPort, type MonoMs } from '@tocsin/kernel';

/** If there are more, the one that would be redialled next is dropped. */
export const MAX_FAILED_PEERS = 1024;

export class FailedPeers {
  /** Sorted by when they will be redialled. */
  readonly #failedAt = new Map<HostPort, MonoMs>();

  get size(): number {
    return this.#failedAt.size;
  }

  addresses(): readonly HostPort[] {
    return [...this.#failedAt.keys()];
  }

  add(address: HostPort, now: MonoMs): void {
    setNewest(this.#failedAt, address, now, MAX_FAILED_PEERS);
  }

  remove(address: HostPort): void {
    this.#failedAt.delete(address);
  }

  /**
   * Moves a peer that still does not answer behind the others. It keeps the time since when it is
   * unreachable.
   */
  postpone(address: HostPort): void {
    const failedAt = this.#failedAt.get(address);
    if (failedAt !== undefined) this.add(address, failedAt);
  }

  /** Removes and returns the peers that have been unreachable for longer than `timeoutMs`. */
  expire(timeoutMs: number, now: MonoMs): readonly HostPort[] {
    const gone = [...this.#failedAt]
      .filter(([, failedAt]) => now - failedAt > timeoutMs)
      .map(([address]) => address);
    for (const address of gone) this.#failedAt.delete(address);
    return gone;
  }
}
