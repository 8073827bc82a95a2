/**
 * @module scheduler-service/unsent-resolves
 *
 * Makes sure that every alertmanager gets every resolved alert, even after a restart. By then, its rule may
 * have forgotten the alert or may have been deleted. So resolved alerts that an alertmanager has not
 * acknowledged yet are written to the state store at regular intervals. If they are acknowledged within
 * seconds, they are never written. If the scheduler crashes in those seconds, the rule sends them again.
 *
 * While this process was down, a stored alert may have started firing again, and another scheduler may have
 * sent that. So stored alerts are only sent after every rule was evaluated once.
 */
import { alertBatchCodec } from '@tocsin/contracts';
import { messageOf, withTimeout } from '@tocsin/kernel';
import type { Cancel, Clock, Logger, StateRow, StateStore, Timers, WallMs } from '@tocsin/kernel';
import type { Fingerprint, Tenant } from '@tocsin/model';
import type { Delivery } from './delivery.ts';
import type { OutgoingAlert } from './outgoing-alert.ts';

interface UnsentResolvesDeps {
  readonly delivery: Delivery;
  readonly tenant: Tenant;
  /** Whether every rule was evaluated since the start. */
  readonly isUpToDate: () => boolean;
  readonly store: StateStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

const KIND = 'unsent-resolve';
const SAVE_INTERVAL_MS = 10_000;
/** If an alertmanager was unreachable for longer, the alert has already ended there by itself. */
const RETENTION_MS = 24 * 3_600_000;

interface Stored {
  readonly alert: OutgoingAlert;
  readonly row: StateRow;
}

export class UnsentResolves {
  readonly #deps: UnsentResolvesDeps;
  readonly #stored = new Map<Fingerprint, Stored>();
  #isLoaded = false;
  #isReleased = false;
  #isStopped = false;
  #saving: Promise<void> = Promise.resolve();
  #cancel: Cancel = () => undefined;

  constructor(deps: UnsentResolvesDeps) {
    this.#deps = deps;
  }

  /** Does not block the start. If the store is unreachable, it is read again later. */
  start(): void {
    void this.#load().then(() => this.#scheduleCheck());
  }

  /** Stores the alerts that were not delivered. Call this after the delivery has stopped. */
  async stop(budgetMs: number): Promise<void> {
    this.#isStopped = true;
    this.#cancel();
    await withTimeout(this.#deps.timers, budgetMs, 'state store', this.#save()).catch((cause: unknown) =>
      this.#deps.logger.warn('Could not store resolved alerts that were not delivered yet', {
        err: messageOf(cause),
      }),
    );
  }

  #scheduleCheck(): void {
    if (this.#isStopped) return;
    this.#cancel = this.#deps.timers.after(
      SAVE_INTERVAL_MS,
      () => void this.#check().then(() => this.#scheduleCheck()),
    );
  }

  async #check(): Promise<void> {
    if (!this.#isLoaded) await this.#load();
    if (this.#isLoaded && !this.#isReleased && this.#deps.isUpToDate()) {
      this.#isReleased = true;
      this.#deps.delivery.release();
    }
    await this.#save();
  }

  async #load(): Promise<void> {
    const { clock, delivery, logger, store, tenant } = this.#deps;
    try {
      await store.collectGarbage(KIND, clock.wall());
      for (const row of await store.load(KIND, clock.wall())) {
        const wire = row.tenant === tenant ? alertIn(row) : undefined;
        if (wire === undefined) continue;
        this.#stored.set(row.key, { row, alert: { key: row.key, expiresAt: undefined, wire } });
      }
    } catch (cause) {
      logger.warn('Cannot read resolved alerts that were not delivered before the restart; retrying', {
        err: messageOf(cause),
      });
      return;
    }
    this.#isLoaded = true;
    if (this.#stored.size === 0) return;
    delivery.hold([...this.#stored.values()].map(({ alert }) => alert));
    logger.info('Some resolved alerts were not delivered before the restart; sending them soon', {
      alerts: this.#stored.size,
    });
  }

  /** Saves run one after the other. Never rejects: what could not be stored is tried again the next time. */
  #save(): Promise<void> {
    return (this.#saving = this.#saving.then(async () => {
      const { clock, delivery, logger, store } = this.#deps;
      const waiting = delivery.waitingResolves();
      const gone = [...this.#stored.values()].filter(({ row }) => !waiting.has(row.key));
      const added = [...waiting.values()]
        .filter((alert) => this.#stored.get(alert.key)?.alert !== alert)
        .map((alert) => ({ alert, row: this.#rowOf(alert, clock.wall()) }));
      try {
        if (added.length > 0)
          await store.merge(
            KIND,
            added.map(({ row }) => row),
          );
        for (const each of added) this.#stored.set(each.row.key, each);
        if (gone.length > 0)
          await store.remove(
            KIND,
            gone.map(({ row }) => row),
          );
        for (const { row } of gone) this.#stored.delete(row.key);
      } catch (cause) {
        logger.warn('Cannot store resolved alerts that were not delivered yet; retrying', {
          alerts: added.length,
          err: messageOf(cause),
        });
      }
    }));
  }

  #rowOf({ key, wire }: OutgoingAlert, now: WallMs): StateRow {
    const seconds = Math.floor(now / 1000);
    return {
      tenant: this.#deps.tenant,
      key,
      seconds,
      nanos: Math.round(now - seconds * 1000) * 1_000_000,
      expiresAtMs: now + RETENTION_MS,
      bytes: alertBatchCodec.encode({ number: 0, tenant: '', alerts: [wire], sender: '', traceparent: '' }),
    };
  }
}

/** Returns undefined if another release wrote the row in a different format. It must not block the others. */
function alertIn({ bytes }: StateRow): OutgoingAlert['wire'] | undefined {
  try {
    return alertBatchCodec.decode(bytes).alerts[0];
  } catch {
    return undefined;
  }
}
