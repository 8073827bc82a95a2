/**
 * @module kernel/group-commit
 *
 * Group commit without an artificial delay. The first row is written at once, and all rows that arrive during
 * that write go into the next one. So a single notification waits for one write, and a thousand simultaneous
 * ones wait for two. Only rows that nobody waits for are collected for a second, because each write has a fixed cost.
 *
 * This is separate from the stores, because it works the same for all of them.
 *
 * Invariants
 *  - `write` resolves only after the store has acknowledged this version of the row or a newer one.
 *  - At most one merge per kind runs at a time. Kinds do not wait for each other.
 *  - Within a kind, rows are stored in the order in which their keys were first queued.
 *  - Each key is queued only once. A newer version replaces the older one and keeps its place.
 */
import { backOffMs, withJitter } from './back-off.ts';
import { AppError, InvariantError, assert, messageOf } from './errors.ts';
import type { Meter } from './metrics.ts';
import type { Cancel, Logger, Random, Timers } from './seams.ts';
import type { StateKind, StateRow, StateStore } from './state-store.ts';

export const groupCommitMetrics = {
  rows: {
    name: 'tocsin_state_commit_rows_total',
    help: 'What causes the writes to the disk or the database? Rows that the state store has written.',
    type: 'counter',
    labels: ['kind'],
  },
  failures: {
    name: 'tocsin_state_commit_failures_total',
    help: 'Do writes to the disk or the database fail? Batches of rows that the state store failed to write. They are retried.',
    type: 'counter',
    labels: ['kind'],
  },
  queueLength: {
    name: 'tocsin_state_commit_queue_rows',
    help: 'Does the state store keep up? Rows that are waiting for the state store, including those being written.',
    type: 'gauge',
    labels: ['kind'],
  },
  limitReached: {
    name: 'tocsin_state_commit_limit_reached_total',
    help: 'Will state be missing after a restart? Rows that were refused because too many were waiting for the state store.',
    type: 'counter',
    labels: ['kind'],
  },
} as const;

export interface GroupCommitLimits {
  /** The maximum number of waiting rows of one kind. More are rejected with AppError `limit`. */
  readonly queuedRowsMax: number;
  /** The maximum number of rows in one merge. */
  readonly batchRowsMax: number;
  /** The pause after the first failed merge. It doubles with each further failure. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
}

export const groupCommitLimits: GroupCommitLimits = {
  queuedRowsMax: 100_000,
  batchRowsMax: 4_000,
  retryMinMs: 100,
  retryMaxMs: 10_000,
};

const COLLECT_MS = 1_000;

export interface GroupCommitDeps {
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** Gets the result of a write. Many rows may share one, and it is called once for each. It must not throw. */
export interface RowWaiter {
  readonly resolve?: (() => void) | undefined;
  readonly reject: (cause: unknown, row: StateRow) => void;
}

interface Queued {
  row: StateRow;
  readonly waiters: RowWaiter[];
}

export class GroupCommitter {
  readonly #store: Pick<StateStore, 'merge'>;
  readonly #deps: GroupCommitDeps;
  readonly #limits: GroupCommitLimits;
  readonly #queues = new Map<StateKind, KindQueue>();
  #closing: Promise<void> | undefined;

  constructor(
    store: Pick<StateStore, 'merge'>,
    deps: GroupCommitDeps,
    given: Partial<GroupCommitLimits> = {},
  ) {
    const limits = { ...groupCommitLimits, ...given };
    assert(
      limits.batchRowsMax >= 1 && limits.queuedRowsMax >= 1,
      'group commit needs capacity for at least one row',
    );
    this.#store = store;
    this.#deps = deps;
    this.#limits = limits;
    deps.meter.declare({ ...groupCommitMetrics });
    deps.meter.onCollect(() => {
      for (const [kind, { length }] of this.#queues) {
        deps.meter.set(groupCommitMetrics.queueLength, length, { kind });
      }
    });
  }

  /**
   * Resolves when this version of the row, or a newer one of the same key, is durable. While the store is
   * unreachable this waits without a limit, so callers that cannot wait need their own timeout. Rejects with
   * AppError `limit` (queue full), `invalid` (the store rejects this row) or `unavailable` (closed before the
   * row was stored).
   */
  write(kind: StateKind, row: StateRow): Promise<void> {
    return new Promise((resolve, reject) => this.enqueue(kind, row, { resolve, reject }));
  }

  /**
   * Like `write`, but without a promise for each row, which costs more than storing it. A row that is written `later` may
   * wait a second for others. A crash in that time loses it.
   */
  enqueue(kind: StateKind, row: StateRow, waiter: RowWaiter, when: 'now' | 'later' = 'now'): void {
    if (this.#closing !== undefined)
      return waiter.reject(new AppError('unavailable', `state row "${kind}": the committer is closed`), row);
    let queue = this.#queues.get(kind);
    if (queue === undefined) {
      queue = new KindQueue(kind, this.#store, this.#deps, this.#limits);
      this.#queues.set(kind, queue);
    }
    queue.add(row, waiter, when === 'later');
  }

  /** The number of rows that are not yet acknowledged. */
  get queuedRows(): number {
    let rows = 0;
    for (const queue of this.#queues.values()) rows += queue.length;
    return rows;
  }

  /** Resolves when all rows that are queued now have been acknowledged or rejected. Never rejects. */
  async flush(): Promise<void> {
    await Promise.all([...this.#queues.values()].map((queue) => queue.settled()));
  }

  /** Rejects new rows, tries to store the queued ones for at most `budgetMs`, and then rejects the rest. */
  close(budgetMs: number): Promise<void> {
    return (this.#closing ??= this.#close(budgetMs));
  }

  async #close(budgetMs: number): Promise<void> {
    let cancel: Cancel = nothing;
    const expiry = new Promise<void>((late) => {
      cancel = this.#deps.timers.after(budgetMs, late);
    });
    for (const queue of this.#queues.values()) queue.retryNow();
    await Promise.race([this.flush(), expiry]);
    cancel();
    for (const queue of this.#queues.values()) queue.abandon();
  }
}

/** The queue for rows of one kind. */
class KindQueue {
  readonly #kind: StateKind;
  readonly #store: Pick<StateStore, 'merge'>;
  readonly #deps: GroupCommitDeps;
  readonly #limits: GroupCommitLimits;
  /** Waiting rows, in the order in which their keys arrived. */
  #queue: Queued[] = [];
  /** The same rows by tenant and key. */
  readonly #byKey = new Map<string, Map<string, Queued>>();
  /** Rows that were taken from the queue but are not yet acknowledged or rejected, which happens in this order. */
  #inFlight: readonly Queued[] = [];
  #isRunning = false;
  /** Whether the queue has rows that must not wait any longer. */
  #isDue = false;
  #cancelCollecting: Cancel | undefined;
  #isAbandoned = false;
  #failuresInARow = 0;
  #wake: (() => void) | undefined;

  constructor(
    kind: StateKind,
    store: Pick<StateStore, 'merge'>,
    deps: GroupCommitDeps,
    limits: GroupCommitLimits,
  ) {
    this.#kind = kind;
    this.#store = store;
    this.#deps = deps;
    this.#limits = limits;
  }

  get length(): number {
    return this.#queue.length + this.#inFlight.length;
  }

  add(row: StateRow, waiter: RowWaiter, mayWait: boolean): void {
    let ofTenant = this.#byKey.get(row.tenant);
    const known = ofTenant?.get(row.key);
    if (known === undefined) {
      if (this.length >= this.#limits.queuedRowsMax) return waiter.reject(this.#refusal(), row);
      if (ofTenant === undefined) this.#byKey.set(row.tenant, (ofTenant = new Map()));
      const queued = { row, waiters: [waiter] };
      ofTenant.set(row.key, queued);
      this.#queue.push(queued);
    } else {
      if (isNewer(row, known.row)) known.row = row;
      known.waiters.push(waiter);
    }
    if (!mayWait || this.#queue.length >= this.#limits.batchRowsMax) this.#start();
    else this.#cancelCollecting ??= this.#deps.timers.after(COLLECT_MS, () => this.#start());
  }

  settled(): Promise<void> {
    if (this.#queue.length > 0) this.#start();
    const last = [...this.#inFlight, ...this.#queue];
    return new Promise((resolve) => {
      let left = last.length;
      if (left === 0) resolve();
      const one = (): void => {
        if (--left === 0) resolve();
      };
      for (const each of last) each.waiters.push({ resolve: one, reject: one });
    });
  }

  retryNow(): void {
    this.#wake?.();
  }

  /**
   * Rejects all remaining rows. A running merge may still succeed, but its callers have already been
   * informed.
   */
  abandon(): void {
    this.#isAbandoned = true;
    const left = [...this.#inFlight, ...this.#queue];
    this.#inFlight = [];
    this.#queue = [];
    this.#byKey.clear();
    this.#wake?.();
    if (left.length === 0) return;
    this.#deps.logger.warn(
      'Could not store all state before the shutdown; peers or senders must send it again',
      {
        kind: this.#kind,
        rows: left.length,
      },
    );
    const cause = new AppError('unavailable', `state row "${this.#kind}": closed before it was stored`);
    for (const { row, waiters } of left) for (const waiter of waiters.splice(0)) waiter.reject(cause, row);
  }

  #refusal(): AppError {
    this.#deps.meter.add(groupCommitMetrics.limitReached, 1, { kind: this.#kind });
    const { queuedRowsMax } = this.#limits;
    return new AppError('limit', `state rows "${this.#kind}": the queue is full with ${queuedRowsMax} rows`, {
      facts: { kind: this.#kind, queuedRowsMax },
    });
  }

  #start(): void {
    this.#cancelCollecting?.();
    this.#cancelCollecting = undefined;
    this.#isDue = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    // Waits for one microtask, so that rows written at the same time share the first batch.
    void Promise.resolve().then(() => this.#run());
  }

  async #run(): Promise<void> {
    while (this.#isDue && this.#queue.length > 0) await this.#commit(this.#take());
    this.#isRunning = false;
  }

  #take(): readonly Queued[] {
    const batch = (this.#inFlight = this.#queue.splice(0, this.#limits.batchRowsMax));
    if (this.#queue.length === 0) this.#byKey.clear();
    else for (const { row } of batch) this.#byKey.get(row.tenant)?.delete(row.key);
    this.#isDue = this.#queue.length > 0;
    return batch;
  }

  /** Retries until the store accepts the batch or rejects rows of it, or the queue is abandoned. */
  async #commit(batch: readonly Queued[]): Promise<void> {
    while (!this.#isAbandoned) {
      try {
        await this.#store.merge(
          this.#kind,
          batch.map(({ row }) => row),
        );
        return this.#acknowledge(batch);
      } catch (cause) {
        // No caller awaits this promise, so the error ends the process, as a bug should.
        if (cause instanceof InvariantError) throw cause;
        if (cause instanceof AppError && cause.code === 'invalid') return this.#refuse(batch, cause);
        await this.#pause(batch.length, cause);
      }
    }
  }

  #acknowledge(batch: readonly Queued[]): void {
    const { logger, meter } = this.#deps;
    if (this.#failuresInARow > 0) {
      logger.info('The state store is working again', { kind: this.#kind, failures: this.#failuresInARow });
    }
    this.#failuresInARow = 0;
    meter.add(groupCommitMetrics.rows, batch.length, { kind: this.#kind });
    this.#inFlight = this.#inFlight.slice(batch.length);
    for (const { waiters } of batch) for (const waiter of waiters) waiter.resolve?.();
  }

  /** Splits the batch in half until the invalid row is alone, so that all others are stored. */
  async #refuse(batch: readonly Queued[], cause: AppError): Promise<void> {
    const [first] = batch;
    if (first !== undefined && batch.length === 1) {
      this.#deps.meter.add(groupCommitMetrics.failures, 1, { kind: this.#kind });
      this.#inFlight = this.#inFlight.slice(1);
      for (const waiter of first.waiters) waiter.reject(cause, first.row);
      return;
    }
    const middle = Math.ceil(batch.length / 2);
    await this.#commit(batch.slice(0, middle));
    await this.#commit(batch.slice(middle));
  }

  #pause(rows: number, cause: unknown): Promise<void> {
    const { logger, meter, random, timers } = this.#deps;
    meter.add(groupCommitMetrics.failures, 1, { kind: this.#kind });
    const { retryMinMs, retryMaxMs } = this.#limits;
    const delayMs = withJitter(backOffMs(this.#failuresInARow++, retryMinMs, retryMaxMs), random);
    logger.warn(
      'Cannot write to the state store; keeping the rows and trying again. Check the database or disk',
      {
        kind: this.#kind,
        rows,
        queued_rows: this.length,
        retry_ms: Math.round(delayMs),
        err: messageOf(cause),
      },
    );
    return new Promise((resolve) => {
      const cancel = timers.after(delayMs, () => this.#wake?.());
      this.#wake = () => {
        this.#wake = undefined;
        cancel();
        resolve();
      };
    });
  }
}

const nothing = (): void => undefined;

const isNewer = (row: StateRow, than: StateRow): boolean =>
  row.seconds > than.seconds || (row.seconds === than.seconds && row.nanos > than.nanos);
