/**
 * @module kernel/virtual-world
 *
 * Virtual time, for the simulator and for replays. The same seed always gives the same run. As in Node.js, microtasks
 * run before the next event.
 */
import { seededRandom } from './random.ts';
import type { Cancel, Clock, MonoMs, Random, Timers, WallMs } from './seams.ts';

interface WorldOptions {
  readonly seed: number | string;
  /** Runs all pending microtasks: one turn of `setImmediate`. */
  turn(): Promise<void>;
  /**
   * Calls `step` until it returns false, and runs all pending microtasks before each call. This saves most of
   * the cost of an event if it can be done without a turn of the real event loop.
   */
  repeat?(step: () => boolean): Promise<void>;
  readonly wallStart?: WallMs;
}

interface WorldEvent {
  readonly at: MonoMs;
  readonly order: number;
  readonly run: () => void;
  isCancelled: boolean;
}

const WALL_START = 1_795_300_000_000;

export class VirtualWorld {
  readonly random: Random;
  /** The time of the world, which continues while threads are paused. */
  readonly clock: Clock;
  readonly timers: Timers = { after: (delayMs, run) => this.at(this.#now + Math.max(0, delayMs), run) };
  readonly #repeat: (step: () => boolean) => Promise<void>;
  readonly #events = new EventHeap();
  #now: MonoMs = 0;
  #order = 0;

  constructor(options: WorldOptions) {
    const wallStart = options.wallStart ?? WALL_START;
    this.random = seededRandom(options.seed);
    this.#repeat =
      options.repeat ??
      (async (step): Promise<void> => {
        do await options.turn();
        while (step());
      });
    this.clock = { mono: () => this.#now, wall: () => wallStart + this.#now };
  }

  get now(): MonoMs {
    return this.#now;
  }

  /** With `isFirst`, the event runs before the others of that time. */
  at(time: MonoMs, run: () => void, isFirst = false): Cancel {
    const event = { at: time, order: isFirst ? -1 : this.#order++, run, isCancelled: false };
    this.#events.push(event);
    return () => {
      event.isCancelled = true;
    };
  }

  /** Runs all events of the next `forMs` milliseconds. */
  async run(forMs: number): Promise<void> {
    await this.runUntil(() => false, forMs);
  }

  /**
   * Runs until `isDone` returns true, which is checked after every event. Resolves with false after `forMs`.
   */
  async runUntil(isDone: () => boolean, forMs: number): Promise<boolean> {
    const end = this.#now + forMs;
    let isFound = false;
    await this.#repeat(() => {
      isFound = isDone();
      return !isFound && this.#runNext(end);
    });
    return isFound;
  }

  /** Returns false if there is no event before `end`. */
  #runNext(end: MonoMs): boolean {
    for (let next = this.#events.peek(); next !== undefined && next.at <= end; next = this.#events.peek()) {
      this.#events.pop();
      if (next.isCancelled) continue;
      this.#now = Math.max(this.#now, next.at);
      next.run();
      return true;
    }
    this.#now = end;
    return false;
  }
}

/** A binary heap, sorted by time and then by creation. */
class EventHeap {
  readonly #events: WorldEvent[] = [];

  peek(): WorldEvent | undefined {
    return this.#events[0];
  }

  push(event: WorldEvent): void {
    const events = this.#events;
    let at = events.length;
    events.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = events[parent];
      if (above === undefined || !isBefore(event, above)) break;
      events[at] = above;
      at = parent;
    }
    events[at] = event;
  }

  pop(): void {
    const events = this.#events;
    const last = events.pop();
    if (last === undefined || events.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= events.length) break;
      let smaller = events[child] as WorldEvent;
      const right = child + 1 < events.length ? events[child + 1] : undefined;
      if (right !== undefined && isBefore(right, smaller)) {
        smaller = right;
        child++;
      }
      if (!isBefore(smaller, last)) break;
      events[at] = smaller;
      at = child;
    }
    events[at] = last;
  }
}

const isBefore = (left: WorldEvent, right: WorldEvent): boolean =>
  left.at === right.at ? left.order < right.order : left.at < right.at;
