/**
 * Remembers across restarts which integrations of one tenant fail. The attempts would show it, too, but finding the
 * last one of a receiver that is seldom used means reading all of them.
 */
import { settingsOf, type Destination } from '@tocsin/alertmanager-core';
import type { LedgerAttempt, WallMs } from '@tocsin/kernel';
import type { IntegrationConfig } from '@tocsin/receivers';
import { Topic, type TopicDeps } from './topic.ts';

/** An attempt that ends like the one before is stored only after this time. */
const UNCHANGED_MS = 3_600_000;

type Result = Pick<LedgerAttempt, 'at' | 'status' | 'statusCode' | 'error'> & { readonly key: string };
type PastHealth = Pick<Destination, 'lastDeliveryAt' | 'failure'>;

/** A failure is forgotten when the settings change. The hash is too short to reveal a secret in them. */
const keyOf = (receiver: string, config: IntegrationConfig): string =>
  `${receiver}/${config.integration}/${config.index}/${settingsOf(config).hash.slice(-4)}`;

export class ReceiverHistory {
  readonly #topic: Topic<Result>;
  readonly #written = new WeakMap<IntegrationConfig, Result>();
  #read: Promise<ReadonlyMap<string, PastHealth>> | undefined;

  constructor(deps: TopicDeps) {
    this.#topic = new Topic(deps, 'receivers');
  }

  attempted(
    config: IntegrationConfig,
    { at, error, failure, receiver, status, statusCode }: LedgerAttempt,
  ): void {
    // An attempt that a shutdown interrupted says nothing about the receiver.
    if (failure === 'contextCanceled') return;
    const last = this.#written.get(config);
    if (last?.status === status && last.statusCode === statusCode && at - last.at < UNCHANGED_MS) return;
    const result = { key: keyOf(receiver, config), at, status, statusCode, error };
    this.#written.set(config, result);
    this.#topic.add(result);
  }

  write(): void {
    this.#topic.write();
  }

  /** The store is only read once, because later attempts are known in memory. Rejects with AppError `unavailable`. */
  async read(): Promise<(receiver: string, config: IntegrationConfig) => PastHealth | undefined> {
    const known = await (this.#read ??= this.#search().catch((cause: unknown) => {
      this.#read = undefined;
      throw cause;
    }));
    return (receiver, config) => known.get(keyOf(receiver, config));
  }

  async #search(): Promise<ReadonlyMap<string, PastHealth>> {
    const known = new Map<string, PastHealth>();
    await this.#topic.search(0, [''], ({ at, error, key, status, statusCode }) => {
      const health = known.get(key) ?? { lastDeliveryAt: NEVER, failure: undefined };
      known.set(key, health);
      if (health.lastDeliveryAt !== NEVER) return true;
      if (status === 'delivered') health.lastDeliveryAt = at;
      else
        health.failure = {
          at,
          error,
          statusCode,
          isRefusal: status === 'failed',
          ...health.failure,
          since: at,
        };
      return true;
    });
    return known;
  }
}

const NEVER: WallMs = 0;
