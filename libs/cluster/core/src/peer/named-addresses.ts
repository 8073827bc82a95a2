/**
 * Remembers what the configured names resolve to now, and which addresses they no longer resolve to. Without
 * this, the old address of a replaced pod would be redialled for hours.
 */
import type { HostPort } from '@tocsin/kernel';

/** If there are more, the oldest ones are forgotten and may be redialled. */
const MAX_GIVEN_UP = 4096;

export class NamedAddresses {
  readonly #current = new Map<string, readonly HostPort[]>();
  readonly #givenUp = new Set<HostPort>();

  /**
   * To be called with the result of a lookup. An empty result changes nothing, because all members behind the
   * name may be starting at the moment.
   */
  update(name: string, addresses: readonly HostPort[]): void {
    if (addresses.length === 0) return;
    const before = this.#current.get(name) ?? [];
    this.#current.set(name, addresses);
    const known = new Set([...this.#current.values()].flat());
    for (const address of before) if (!known.has(address)) this.#givenUp.add(address);
    for (const address of addresses) this.#givenUp.delete(address);
    for (const first of this.#givenUp) {
      if (this.#givenUp.size <= MAX_GIVEN_UP) break;
      this.#givenUp.delete(first);
    }
  }

  /** Whether a name resolved to the address before, and none does now. */
  isGivenUp(address: HostPort): boolean {
    return this.#givenUp.has(address);
  }
}
