/**
 * @module scheduler-service/sources/semaphore
 *
 * Limits the number of queries that run at the same time. The timeout of a query only starts when it has its slot.
 *
 * A fixed limit for the wait would fail the same rules in every round if there are more queries than the scheduler or
 * the server can handle. Without any limit, rules would wait for hours behind the queries to a server that hangs, and
 * their alerts would time out. So rules wait as long as the server answers other queries. Each evaluation loop has only
 * a few queries here, and the one that was due first gets the next slot, so every wait ends.
 */
import { AppError } from '@tocsin/kernel';
import type { Cancel, Clock, Timers, WallMs } from '@tocsin/kernel';
import type { QueryOptions } from './data-source.ts';

/** Frees a slot. It must be called exactly once. A query that the server has rejected counts as answered. */
export type Release = (isAnswered: boolean) => void;

/** The slots of a server, and the order in which queries get them. */
interface Slots {
  tryTake(): boolean;
  /** Calls `start` when a slot was taken for the caller. */
  enqueue(start: () => void): Cancel;
  free(): void;
}

export interface Time {
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A server that works answers at least its probe within this time. */
const SILENCE_MIN_MS = 20_000;

/** Lets queries wait for the slots of one server. */
export class SlotWaits {
  readonly #time: Time;
  #answeredAt = -Infinity;

  constructor(time: Time) {
    this.#time = time;
  }

  /** Rejects with AppError `deadline`, whose message begins with `what`. */
  async acquire(slots: Slots, options: QueryOptions, what: string): Promise<Release> {
    const { clock } = this.#time;
    const askedAt = clock.mono();
    if (!slots.tryTake()) await this.#wait(slots, options, what);
    const waitedMs = clock.mono() - askedAt;
    return (isAnswered) => {
      if (isAnswered) this.#answeredAt = clock.mono();
      options.turn?.onDone(waitedMs, isAnswered);
      slots.free();
    };
  }

  #wait(slots: Slots, { isProbe, timeoutMs, turn }: QueryOptions, what: string): Promise<void> {
    const { clock, timers } = this.#time;
    const silenceMs = turn === undefined && isProbe !== true ? 0 : Math.max(timeoutMs, SILENCE_MIN_MS);
    return new Promise((resolve, reject) => {
      const expire = (): void => {
        const leftMs = this.#answeredAt + silenceMs - clock.mono();
        if (leftMs > 0) {
          cancelTimer = timers.after(leftMs, expire);
          return;
        }
        leave();
        reject(new AppError('deadline', `${what}: earlier queries have not ended within ${timeoutMs} ms`));
      };
      let cancelTimer = timers.after(timeoutMs, expire);
      const leave = slots.enqueue(() => {
        cancelTimer();
        resolve();
      });
    });
  }
}

/** A probe must show the state of the server, and not the length of the queue. */
const EXTRA_SLOT: Slots = { tryTake: () => true, enqueue: () => () => undefined, free: () => undefined };

/** The slots of one data source. */
export class Semaphore {
  readonly #clock: Clock;
  readonly #waits: SlotWaits;
  /** Ordered by `dueAt`. */
  readonly #waiting: { readonly dueAt: WallMs; readonly start: () => void }[] = [];
  #free: number;

  constructor(limit: number, time: Time) {
    this.#free = limit;
    this.#clock = time.clock;
    this.#waits = new SlotWaits(time);
  }

  /** Rejects with AppError `deadline`, whose message begins with `what`. */
  acquire(options: QueryOptions, what: string): Promise<Release> {
    const slots: Slots = {
      tryTake: () => this.#free > 0 && this.#free-- > 0,
      enqueue: (start) => this.#enqueue(options.turn?.dueAt ?? this.#clock.wall(), start),
      free: () => {
        const next = this.#waiting.shift();
        if (next === undefined) this.#free++;
        else next.start();
      },
    };
    return this.#waits.acquire(options.isProbe === true ? EXTRA_SLOT : slots, options, what);
  }

  #enqueue(dueAt: WallMs, start: () => void): Cancel {
    const waiting = this.#waiting;
    const entry = { dueAt, start };
    waiting.splice(waiting.findLastIndex((each) => each.dueAt <= dueAt) + 1, 0, entry);
    return () => void waiting.splice(waiting.indexOf(entry), 1);
  }
}
