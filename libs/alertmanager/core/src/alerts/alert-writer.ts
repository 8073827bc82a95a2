/** Writes the changes of alerts to the state store in batches, normally within a second. */
import {
  type Cancel,
  groupCommitLimits,
  type GroupCommitter,
  messageOf,
  type MonoMs,
  type RowWaiter,
  type Seams,
  type WallMs,
} from '@tocsin/kernel';
import { isResolvedAt, type Tenant } from '@tocsin/model';
import { afterEndedRow, afterFiringRow, AlertRow, worthStoring } from './alert-state.ts';
import { isPostponed, statedOf } from './postponed-timeouts.ts';
import type { Kept } from './kept-alert.ts';

/** Changes are collected for this long and written together. */
const WRITE_DELAY_MS = 250;
/**
 * New end times are less urgent, but alerts that are sent together change all of theirs at once. They are
 * written at a steady rate: at least this many per second, and all of them within this many seconds.
 */
const ENDS_A_SECOND_MIN = 500;
const ENDS_SPREAD_SECONDS = 90;
/** When a change waits for longer than this, senders have to wait, too. See `capacity`. */
const UNWRITTEN_MAX_MS = 500;
/** Senders wait no longer than this for a slow store. */
const CAPACITY_WAIT_MS = 3_000;
/** After this time, senders no longer wait for a write. A busy process may need a few seconds for one. */
const STUCK_MS = 10_000;
/** Number of alerts written at the same time: one batch of the committer. */
const WRITE_PIECE = groupCommitLimits.batchRowsMax;
/** A batch of large alerts ends earlier, because writing copies its bytes several times. */
const WRITE_PIECE_BYTES = 8 * 1024 * 1024;
/** If the store fails, it usually fails for all alerts, so only one of them is logged in this time. */
const WARNING_INTERVAL_MS = 60_000;

interface Deps extends Seams {
  readonly tenant: Tenant;
  readonly committer: GroupCommitter;
  readonly isReplay?: boolean;
}

export class AlertWriter {
  readonly #deps: Deps;
  /** Alerts with changes that must be written, oldest first, with the time of the change. */
  readonly #dirty = new Map<Kept, MonoMs>();
  /** Alerts of which only a new end time must be written. */
  readonly #lagging = new Set<Kept>();
  #laggingPace = ENDS_A_SECOND_MIN;
  #cancelLagging: Cancel | undefined;
  #cancelWrite: Cancel | undefined;
  #writing: Promise<void> | undefined;
  /** The batch that is being written. */
  #piece: { readonly since: MonoMs; readonly done: Promise<unknown> } | undefined;
  /**
   * A sender has waited for the current batch without success. Until it is written, no other sender waits.
   */
  #isStoreStuck = false;
  #nextWarningAt: MonoMs = -Infinity;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** To be called after each change of an alert. */
  storeIfWorth(kept: Kept, now: WallMs): void {
    if (this.#dirty.has(kept) || this.#deps.isReplay === true) return;
    const worth =
      isPostponed(kept.alert) && kept.stored !== undefined
        ? undefined
        : worthStoring(kept.stored, kept.isStoredOver, kept.alert, now);
    if (worth === 'soon') this.#storeSoon(kept);
    if (worth !== 'sometime') return;
    this.#lagging.add(kept);
    this.#cancelLagging ??= this.#deps.timers.after(1_000, () => this.#writeLagging());
  }

  /** To be called when an alert is deleted. */
  forget(kept: Kept): void {
    this.#dirty.delete(kept);
    this.#lagging.delete(kept);
  }

  #writeLagging(): void {
    this.#laggingPace = Math.max(this.#laggingPace, this.#lagging.size / ENDS_SPREAD_SECONDS);
    let left = this.#laggingPace;
    for (const kept of this.#lagging) {
      if (left-- <= 0) break;
      this.#storeSoon(kept);
    }
    const isDone = this.#lagging.size === 0;
    if (isDone) this.#laggingPace = ENDS_A_SECOND_MIN;
    this.#cancelLagging = isDone ? undefined : this.#deps.timers.after(1_000, () => this.#writeLagging());
  }

  #storeSoon(kept: Kept): void {
    if (this.#dirty.has(kept)) return;
    this.#lagging.delete(kept);
    this.#dirty.set(kept, this.#deps.clock.mono());
    if (this.#writing === undefined) this.#writeLater();
  }

  #writeLater(): void {
    this.#cancelWrite ??= this.#deps.timers.after(WRITE_DELAY_MS, () => void this.#flush());
  }

  /** Resolves when all changes so far are stored, or were refused. */
  async #flush(): Promise<void> {
    // The current write may have started before the last change.
    await this.#writing;
    this.#cancelWrite?.();
    this.#cancelWrite = undefined;
    await (this.#writing ??= this.#writeDirty().finally(() => {
      this.#writing = undefined;
      if (this.#dirty.size > 0) this.#writeLater();
    }));
  }

  /** Writes all changes before the process ends. */
  async close(): Promise<void> {
    this.#cancelLagging?.();
    this.#lagging.clear();
    await this.#flush();
  }

  // Writes in batches, one after the other, so that not all of 100,000 new alerts are in progress at once.
  // Changes that arrive meanwhile wait for their delay. Otherwise single alerts would each need a write of
  // their own.
  async #writeDirty(): Promise<void> {
    const { clock } = this.#deps;
    const begunAt = clock.mono();
    for (let [oldest] = this.#dirty; oldest !== undefined; [oldest] = this.#dirty) {
      if (oldest[1] > begunAt && clock.mono() - oldest[1] < WRITE_DELAY_MS) break;
      this.#piece = { since: oldest[1], done: this.#write(this.#takePiece()) };
      await this.#piece.done;
      this.#piece = undefined;
      this.#isStoreStuck = false;
    }
  }

  #takePiece(): readonly Kept[] {
    const piece: Kept[] = [];
    let bytes = 0;
    for (const kept of this.#dirty.keys()) {
      if (piece.length === WRITE_PIECE || bytes > WRITE_PIECE_BYTES) break;
      bytes += kept.bytes;
      this.#dirty.delete(kept);
      piece.push(kept);
    }
    return piece;
  }

  /** Resolves when each alert is stored or was refused. */
  #write(piece: readonly Kept[]): Promise<void> {
    const { clock, committer, tenant } = this.#deps;
    const now = clock.wall();
    return new Promise((done) => {
      let left = piece.length;
      let byKey: ReadonlyMap<string, Kept> | undefined;
      const resolve = (): void => {
        if (--left === 0) done();
      };
      const waiter: RowWaiter = {
        resolve,
        reject: (error, { key }) => {
          byKey ??= new Map(piece.map((kept) => [kept.alert.labels.fingerprint, kept]));
          this.#onRefused(byKey.get(key) as Kept, error);
          resolve();
        },
      };
      for (const kept of piece) {
        const isOver = isResolvedAt(kept.alert, now);
        const stated = statedOf(kept.alert);
        if (kept.stored === undefined || kept.isStoredOver === isOver) kept.stored = stated;
        else kept.stored = (isOver ? afterFiringRow : afterEndedRow)(kept.stored, stated);
        kept.isStoredOver = isOver;
        committer.enqueue(
          'alert',
          new AlertRow(tenant, kept.stored, kept.resendMs, isOver, kept.changedAt),
          waiter,
        );
      }
    });
  }

  #onRefused(kept: Kept, error: unknown): void {
    kept.stored = undefined;
    const { clock, logger } = this.#deps;
    if (clock.mono() < this.#nextWarningAt) return;
    this.#nextWarningAt = clock.mono() + WARNING_INTERVAL_MS;
    logger.warn('Cannot store alert; trying again with its next change', {
      alert: kept.alert.labels.toString(),
      err: messageOf(error),
    });
  }

  /** Age of the oldest change that is not stored yet, in milliseconds; 0 if there is none. */
  get unwrittenForMs(): number {
    const [oldest] = this.#dirty.values();
    const since = this.#piece?.since ?? oldest;
    return since === undefined ? 0 : this.#deps.clock.mono() - since;
  }

  /**
   * To be called before answering a sender. Returns undefined if the store keeps up. Otherwise the promise
   * resolves when the store has made progress. This slows senders down to the speed of the store, so that
   * accepted alerts are soon written. If the store is unreachable or hangs, a sender waits for at most three
   * seconds, and after ten seconds none waits at all.
   */
  capacity(): Promise<void> | undefined {
    const piece = this.#piece;
    if (piece === undefined || this.#isStoreStuck || this.unwrittenForMs <= UNWRITTEN_MAX_MS)
      return undefined;
    return new Promise((resolve) => {
      const cancel = this.#deps.timers.after(CAPACITY_WAIT_MS, () => {
        if (this.#piece === piece && this.unwrittenForMs > STUCK_MS) this.#isStoreStuck = true;
        resolve();
      });
      void piece.done.then(() => {
        cancel();
        resolve();
      });
    });
  }
}
