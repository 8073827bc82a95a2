/**
 * Writes records into a store in batches, without anybody waiting for it. While one batch is being written, further
 * records are collected for the next. If the store is unreachable, they wait, up to a limit.
 */
import { AppError, messageOf } from './errors.ts';
import type { Cancel, Logger, Timers } from './seams.ts';
import { Shares, type Claim } from './shares.ts';
import { withTimeout } from './within.ts';

export interface BackgroundWriterOptions<T> {
  /** Where the records go, such as `the state history`. Used in log messages. */
  readonly target: string;
  /** Resolves when the batch is stored. AppErrors that are retryable make the writer try again. */
  readonly append: (batch: readonly T[]) => Promise<void>;
  /** Maximum number of records that wait, or their total size if there is `shared`. Further ones are lost. */
  readonly waitingMax: number;
  /** If a shared queue is full, the tenant that holds most of it loses its oldest records to make space for others. */
  readonly shared?: { readonly tenantOf: (record: T) => string; readonly sizeOf: (record: T) => number };
  /** Maximum number of records in a batch. Creating them blocks everything else. */
  readonly batchMax: number;
  /**
   * The pause after a write, in which the next batch is collected. A write costs much more than a record. The pause
   * ends early when the batch is full or somebody calls `settled`. By default there is none.
   */
  readonly collectMs?: number;
  readonly onLost: (records: number) => void;
}

const RETRY_MS = 5_000;

export class BackgroundWriter<T> {
  readonly #options: BackgroundWriterOptions<T>;
  readonly #timers: Timers;
  readonly #logger: Logger;
  readonly #waiting: T[] = [];
  /** In a shared queue, each waiting record has a claim at the same index. */
  readonly #claims: Claim[] = [];
  readonly #shares: Shares;
  /** This many records at the head of the queue are being written. */
  #inFlight = 0;
  #writing: Promise<void> | undefined;
  #isStopped = false;
  #isFull = false;
  #isFailing = false;
  #retryNow: () => void = () => undefined;
  /** Set during the pause after a write. */
  #cancelCollecting: Cancel | undefined;
  #readers = 0;

  constructor({ logger, timers }: { timers: Timers; logger: Logger }, options: BackgroundWriterOptions<T>) {
    this.#options = options;
    this.#timers = timers;
    this.#logger = logger;
    this.#shares = new Shares(options.waitingMax);
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  add(record: T): void {
    if (this.#isStopped || !this.#claimSpace(record)) return this.#lose();
    this.#waiting.push(record);
    if (this.#cancelCollecting === undefined || this.#isDue) this.#writeNow();
  }

  /** Resolves when everything that was added is stored, or after `limitMs`. */
  async settled(limitMs: number): Promise<void> {
    const { target } = this.#options;
    this.#readers++;
    this.#writeNow();
    await withTimeout(this.#timers, limitMs, target, this.#writing ?? Promise.resolve()).catch(
      () => undefined,
    );
    this.#readers--;
  }

  /** Writes what is waiting for at most `budgetMs`. Never rejects. */
  async stop(budgetMs: number): Promise<void> {
    this.#isStopped = true;
    this.#retryNow();
    await this.settled(budgetMs);
    const { length } = this.#waiting;
    if (length > 0)
      this.#logger.warn(`Could not write the last records to ${this.#options.target}`, { records: length });
  }

  get #isDue(): boolean {
    const { batchMax, collectMs } = this.#options;
    return collectMs === undefined || this.#readers > 0 || this.#waiting.length >= batchMax;
  }

  #writeNow(): void {
    this.#cancelCollecting?.();
    this.#cancelCollecting = undefined;
    if (this.#waiting.length > 0) this.#writing ??= this.#write();
  }

  async #write(): Promise<void> {
    // Waits for one microtask, so that records of the same moment share a batch.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.slice(0, this.#options.batchMax);
      this.#inFlight = batch.length;
      const isDone = await this.#append(batch);
      this.#inFlight = 0;
      if (isDone) this.#remove(0, batch.length);
      else if (this.#isStopped) break;
      else await this.#pause();
      if (!this.#isDue) break;
    }
    this.#isFull = false;
    this.#writing = undefined;
    const { collectMs } = this.#options;
    if (collectMs !== undefined && !this.#isStopped)
      this.#cancelCollecting = this.#timers.after(collectMs, () => this.#writeNow());
  }

  #claimSpace(record: T): boolean {
    const { shared, waitingMax } = this.#options;
    if (shared === undefined) return this.#waiting.length < waitingMax;
    const tenant = shared.tenantOf(record);
    const size = Math.min(shared.sizeOf(record), waitingMax);
    if (!this.#shares.isEntitled(tenant, size)) return false;
    const giveWay = (holdsMore: boolean): boolean => holdsMore && claim !== undefined && this.#drop(claim);
    const claim = this.#shares.take(tenant, size, giveWay);
    if (claim !== undefined) this.#claims.push(claim);
    return claim !== undefined;
  }

  #remove(index: number, count: number): void {
    this.#waiting.splice(index, count);
    for (const claim of this.#claims.splice(index, count)) claim.release();
  }

  /** Returns false if the record is being written. */
  #drop(claim: Claim): boolean {
    const index = this.#claims.indexOf(claim);
    if (index < this.#inFlight) return false;
    this.#remove(index, 1);
    this.#lose();
    return true;
  }

  /** Returns false if the batch has to be written again. */
  async #append(batch: readonly T[]): Promise<boolean> {
    const { append, onLost, target } = this.#options;
    try {
      await append(batch);
      if (this.#isFailing) this.#logger.info(`Records can be written to ${target} again`);
      this.#isFailing = false;
      return true;
    } catch (cause) {
      const isPassing = cause instanceof AppError && cause.isRetryable;
      if (!isPassing) onLost(batch.length);
      if (!this.#isFailing) {
        this.#logger.warn(`Cannot write to ${target}; alerts are not affected. Check the database or disk`, {
          records: batch.length,
          err: messageOf(cause),
        });
      }
      this.#isFailing = true;
      return !isPassing;
    }
  }

  #pause(): Promise<void> {
    return new Promise((resume) => {
      const cancel = this.#timers.after(RETRY_MS, resume);
      this.#retryNow = () => {
        cancel();
        resume();
      };
    });
  }

  #lose(): void {
    const { onLost, target } = this.#options;
    onLost(1);
    if (this.#isFull || this.#isStopped) return;
    this.#isFull = true;
    this.#logger.error(`Too many records are waiting for ${target}; dropping further ones`, {
      records: this.#waiting.length,
    });
  }
}
