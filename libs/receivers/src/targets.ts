/** Keeps track of an integration with several targets, so that a retry only goes to those that lack the message. */
import type { NotifyRequest } from '@tocsin/contracts';
import { contentHash } from './content-hash.ts';
import type { Delivery, Failure } from './integration.ts';

/** The alertmanagers store and gossip these names, and an address may contain a password. */
const nameOf = (address: string): string => contentHash(address).slice(0, 16);

export class Targets {
  readonly #reached: Set<string>;
  readonly #failures: Failure[] = [];

  constructor({ reached }: Pick<NotifyRequest, 'reached'>) {
    this.#reached = new Set(reached);
  }

  /** Returns the addresses that do not have the message yet. */
  lacking(addresses: readonly string[]): readonly string[] {
    return addresses.filter((address) => !this.#reached.has(nameOf(address)));
  }

  onReached(address: string): void {
    this.#reached.add(nameOf(address));
  }

  onFailed(failure: Failure): void {
    this.#failures.push(failure);
  }

  /** The message is delivered only if no target has failed. It is retried if that may help any of them. */
  delivery(statusCode: number): Delivery {
    const failure = this.#failures.find(({ status }) => status === 'retry') ?? this.#failures[0];
    if (failure === undefined) return { status: 'delivered', statusCode };
    const error = [...new Set(this.#failures.map((each) => each.error))].join('; ');
    if (this.#reached.size === 0) return { ...failure, error };
    return { ...failure, error: `delivered only in part: ${error}`, reached: [...this.#reached] };
  }
}
