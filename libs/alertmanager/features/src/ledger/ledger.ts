/**
 * @module alertmanager-features/ledger/ledger
 *
 * Remembers every attempt to notify people, so that they can look up later what was sent, when and by which replica.
 * It also holds the history of each tenant: decisions, episodes of alerts, and which receivers fail.
 * Notifications never wait for it. Each replica records only its own attempts.
 */
import { TenantStates, type AlertmanagerParts, type Attempt } from '@tocsin/alertmanager-core';
import {
  AppError,
  BackgroundWriter,
  findEntries,
  runInOrder,
  SLICE_COST,
  traceIdOf,
  trimHourly,
  type AppendOnlyStore,
  type Cancel,
  type EntryQuery,
  type FoundEntry,
  type LedgerKind,
  type LedgerMessage,
  type Seams,
} from '@tocsin/kernel';
import { LazyEvent, type DecisionEvent, type Tenant } from '@tocsin/model';
import { DecisionHistory } from './decision-history.ts';
import { EpisodeHistory } from './episode-history.ts';
import { ledgerMetrics as metrics } from './ledger-metrics.ts';
import { ReceiverHistory } from './receiver-history.ts';
import type { TopicLines } from './topic.ts';

const DAY_MS = 24 * 3_600_000;
export const EPISODES_KEPT_MS: number = 30 * DAY_MS;
const RETENTIONS = [
  ['attempts', 30 * DAY_MS],
  ['messages', 7 * DAY_MS],
  ['decisions', 7 * DAY_MS],
  ['episodes', EPISODES_KEPT_MS],
  ['receivers', 30 * DAY_MS],
] as const;
const FINGERPRINTS_MAX = 1_000;
/**
 * Somebody who looks for a notification that was just sent must find it, unless the store is slow. Other replicas wait
 * only a second for the whole answer.
 */
const SETTLE_MS = 300;
/** Messages take up to 16 KiB each. If more of them wait for the store, further attempts are recorded without theirs. */
const MESSAGES_WAITING_MAX = 4_000;
/** The message of a digest is stored with each of its notifications, of which there may be a thousand. */
const DIGEST_CHARS_MAX = 1_000;
const HISTORY_WAITING_CHARS_MIN = 4_000_000;
const HISTORY_WAITING_CHARS_MAX = 64 * 1024 * 1024;
/** A waiting batch needs about this much memory in addition to its lines. */
const BATCH_OVERHEAD_CHARS = 300;

interface Deps extends Seams {
  readonly store: AppendOnlyStore<LedgerKind> | undefined;
  readonly replica: string;
}

export interface TenantHistory {
  readonly decisions: DecisionHistory;
  readonly episodes: EpisodeHistory;
  readonly receivers: ReceiverHistory;
}

export const histories: TenantStates<TenantHistory | undefined> = new TenantStates();

/** People who read this during an incident must not conclude that nobody is being notified. */
function explainOutage(cause: unknown): never {
  if (!(cause instanceof AppError) || !cause.isRetryable) throw cause;
  const message = `the record of notifications is unavailable, but notifications are still sent (${cause.message})`;
  throw new AppError(cause.code, message, { cause });
}

export class Ledger {
  readonly #deps: Deps;
  readonly #writer: BackgroundWriter<LedgerMessage>;
  readonly #lineWriter: BackgroundWriter<TopicLines>;
  readonly #histories = new Map<Tenant, TenantHistory>();
  #cancelCleanUp: Cancel = () => undefined;

  /** Without a store, nothing is recorded. */
  constructor(parts: AlertmanagerParts, store: Deps['store']) {
    const deps = { ...parts, store, replica: parts.settings.replica };
    this.#deps = deps;
    deps.meter.declare({ ...metrics });
    this.#writer = new BackgroundWriter(deps, {
      target: 'the list of sent notifications',
      append: (batch) => this.#append(batch),
      waitingMax: 10_000,
      shared: { tenantOf: ({ tenant }) => tenant, sizeOf: () => 1 },
      batchMax: 500,
      collectMs: 500,
      onLost: (attempts) => deps.meter.add(metrics.lost, attempts, { kind: 'attempt' }),
    });
    this.#lineWriter = new BackgroundWriter(deps, {
      target: 'the history of alerts',
      append: async (batches) => {
        for (const batch of batches) await deps.store?.append(batch.topic, [batch]);
      },
      // The episodes of all alerts must fit, because they may end together. The number of batches has no limit of its
      // own, because each tenant has its own batches, however small they are.
      waitingMax: Math.min(
        HISTORY_WAITING_CHARS_MAX,
        Math.max(HISTORY_WAITING_CHARS_MIN, (parts.alertMemory?.limitBytes ?? Infinity) / 4),
      ),
      shared: {
        sizeOf: ({ lines }) => lines.reduce((chars, line) => chars + line.length, BATCH_OVERHEAD_CHARS),
        tenantOf: ({ tenant }) => tenant,
      },
      batchMax: 1,
      onLost: (batches) => deps.meter.add(metrics.lost, batches, { kind: 'history_batch' }),
    });
  }

  /** Starts to delete old entries regularly. */
  start(): void {
    const { store } = this.#deps;
    if (store === undefined) return;
    this.#cancelCleanUp = trimHourly(this.#deps, store, RETENTIONS, {
      onHour: (now) => this.#histories.forEach(({ decisions }) => decisions.write(now)),
    });
  }

  /** Returns undefined if there is no store. */
  historyOf(tenant: Tenant): TenantHistory | undefined {
    const { clock, replica, store, timers } = this.#deps;
    const known = this.#histories.get(tenant);
    if (known !== undefined || store === undefined) return known;
    const deps = { clock, replica, store, tenant, timers, writer: this.#lineWriter };
    const history = {
      decisions: new DecisionHistory(deps),
      episodes: new EpisodeHistory(deps),
      receivers: new ReceiverHistory(deps),
    };
    this.#histories.set(tenant, history);
    return history;
  }

  /** Lazy events are too costly to read. `DecisionHistory` gets their facts from the reports of the tenant. */
  decided(event: DecisionEvent): void {
    if (event instanceof LazyEvent) return;
    const { at, decision, tenant } = event;
    const history = this.historyOf(tenant);
    history?.decisions.decided(event);
    if (decision.type === 'acknowledgement-changed' && decision.change === 'created')
      history?.episodes.acknowledged(decision.alerts, at);
  }

  record(tenant: Tenant, facts: Attempt): void {
    const { alerts, firing, groupKey, groupLabels, id, integration, reason, receiver } = facts;
    const { attempt, digestOf, latencyMs, outcome, span } = facts;
    const { clock, replica, store } = this.#deps;
    if (store === undefined) return;
    const chars =
      this.#writer.waiting >= MESSAGES_WAITING_MAX ? 0 : digestOf === undefined ? Infinity : DIGEST_CHARS_MAX;
    const recorded: LedgerMessage = {
      tenant,
      text: outcome.message?.slice(0, chars) ?? '',
      at: Math.round(clock.wall()),
      notificationId: id,
      replica,
      attempt,
      receiver: receiver.groupName,
      integration: receiver.integration,
      index: receiver.index,
      groupKey,
      groupLabels: groupLabels.toObject(),
      reason,
      status: outcome.status === 'delivered' ? 'delivered' : outcome.status === 'retry' ? 'retry' : 'failed',
      statusCode: outcome.statusCode,
      latencyMs: Math.round(latencyMs),
      failure: outcome.reason,
      error: outcome.error,
      traceId: traceIdOf(span?.traceparent ?? ''),
      firing,
      resolved: alerts.length - firing,
      fingerprints: alerts.slice(0, FINGERPRINTS_MAX).map(({ fingerprint }) => fingerprint),
      ...(digestOf === undefined ? {} : { digestOf }),
      ...(outcome.isRepeat === true ? { isRepeat: true } : {}),
    };
    this.historyOf(tenant)?.receivers.attempted(integration, recorded);
    this.#writer.add(recorded);
  }

  /** Returns matching entries, newest first. Rejects with AppError `unavailable`. */
  async search<K extends 'attempts' | 'messages'>(
    kind: K,
    query: EntryQuery<K>,
  ): Promise<readonly FoundEntry<K>[]> {
    const { store } = this.#deps;
    await this.#writer.settled(SETTLE_MS);
    return store === undefined ? [] : findEntries(store, kind, query).catch(explainOutage);
  }

  async stop(budgetMs: number): Promise<void> {
    this.#cancelCleanUp();
    for (const { decisions, episodes, receivers } of this.#histories.values()) {
      receivers.write();
      episodes.write();
      decisions.write(Infinity);
    }
    await Promise.all([this.#writer.stop(budgetMs), this.#lineWriter.stop(budgetMs)]);
    await this.#deps.store?.close?.();
  }

  async #append(batch: readonly LedgerMessage[]): Promise<void> {
    await new Promise<void>((resume) => runInOrder(this.#deps.timers, 'history', SLICE_COST, resume));
    const messages = batch.filter(({ text }) => text !== '');
    // Messages come first, because an attempt without its message looks complete. The opposite is harmless.
    await this.#deps.store?.append('messages', messages);
    await this.#deps.store?.append('attempts', batch);
  }
}
