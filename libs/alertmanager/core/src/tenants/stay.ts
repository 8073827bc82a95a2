/**
 * @module alertmanager-core/tenants/stay
 *
 * The time for which a tenant runs in this cluster, if there are several. A restart sends what is almost ready, such as
 * the digest of a storm. A tenant that has left must not, because another cluster may be sending the same.
 */
import { AppError } from '@tocsin/kernel';
import type { Hosting } from './hosting.ts';

export class Stay {
  readonly #hosting: Hosting | undefined;
  readonly #work = new Set<Promise<unknown>>();
  #isOver: boolean;

  /** Without `hosting`, the stay never ends. */
  constructor(hosting: Hosting | undefined, isHosted: boolean) {
    this.#hosting = hosting;
    this.#isOver = !isHosted;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** See `Hosting.whenConfirmed`. */
  whenConfirmed(): Promise<void> | undefined {
    return this.#hosting?.whenConfirmed();
  }

  throwIfOver(code: 'cancelled' | 'unavailable'): void {
    if (this.#isOver) throw new AppError(code, 'the tenant does not run in this cell');
  }

  /** Makes `end` wait for work that may still write rows. */
  track<T>(work: Promise<T>): Promise<T> {
    if (this.#hosting === undefined) return work;
    const forget = (): void => void this.#work.delete(work);
    this.#work.add(work);
    work.then(forget, forget);
    return work;
  }

  /** Takes effect at once. Resolves when the tracked work has ended. Never rejects. */
  async end(): Promise<void> {
    this.#isOver = this.#hosting !== undefined;
    await Promise.allSettled(this.#work);
  }
}
