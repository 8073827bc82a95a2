/**
 * @module cluster/testing/virtual-world
 *
 * Virtual time for processes with several threads, each of which can be paused or killed. The same seed
 * always gives the same run.
 *
 * The order of events follows Node.js. Microtasks run before the next event. After a pause, a thread first
 * runs the timers that are due, then handles what arrived on its sockets and ports.
 */
import { assert, seededRandom } from '@tocsin/kernel';
import type { Cancel, Clock, MonoMs, Random, Timers, WallMs } from '@tocsin/kernel';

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

  at(time: MonoMs, run: () => void): Cancel {
    const event = { at: time, order: this.#order++, run, isCancelled: false };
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

/** One thread. Its timers and messages are handled only while it runs. */
export class VirtualThread {
  readonly clock: Clock;
  readonly timers: Timers;
  /** For messages from outside. After a pause they are handled later than timers that are due. */
  readonly arrivals: Timers;
  readonly random: Random;
  readonly #world: VirtualWorld;
  #state: 'runs' | 'paused' | 'killed' = 'runs';
  #throttledUntil: MonoMs = 0;
  #dueTimers: (() => void)[] = [];
  #inbox: (() => void)[] = [];
  /** What is left of the current pass of the event loop, in reverse order. */
  #pass: (() => void)[] = [];
  #isCatchingUp = false;

  /** `monoStart` is the value of the process's monotonic clock when the world starts. */
  constructor(world: VirtualWorld, label: string, monoStart: MonoMs = 0) {
    this.#world = world;
    this.clock = { mono: () => monoStart + world.now, wall: world.clock.wall };
    this.random = world.random.fork(label);
    this.timers = { after: (delayMs, run) => this.#after(delayMs, run) };
    this.arrivals = { after: (delayMs, run) => world.timers.after(delayMs, () => this.deliver(run)) };
  }

  get isKilled(): boolean {
    return this.#state === 'killed';
  }

  get isPaused(): boolean {
    return this.#state === 'paused';
  }

  /** Like SIGSTOP, or a busy event loop. */
  pause(): void {
    if (this.#state === 'runs') this.#state = 'paused';
  }

  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'runs';
    this.#catchUp();
  }

  /** The thread gets no CPU until this time of the world, whether it is paused or not. */
  throttleUntil(time: MonoMs): void {
    this.#throttledUntil = Math.max(this.#throttledUntil, time);
    this.#catchUp();
  }

  kill(): void {
    this.#state = 'killed';
    this.#dueTimers = [];
    this.#inbox = [];
    this.#pass = [];
  }

  /** Handles something from outside at once, or when the thread runs again. */
  deliver(run: () => void): void {
    this.#runOrQueue(run, this.#inbox);
  }

  #after(delayMs: number, run: () => void): Cancel {
    // The real timers end the process in this case.
    if (!(delayMs >= 0)) assert(false, `a timer of ${delayMs} ms`);
    let isCancelled = false;
    const cancel = this.#world.timers.after(delayMs, () =>
      this.#runOrQueue(() => (isCancelled ? undefined : run()), this.#dueTimers),
    );
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  #runOrQueue(run: () => void, queue: (() => void)[]): void {
    if (this.#state === 'runs' && !this.#isCatchingUp) run();
    else if (this.#state !== 'killed') queue.push(run);
  }

  /** Handles what has waited, each in an event of its own, so that microtasks run in between. */
  #catchUp(): void {
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    this.#world.at(Math.max(this.#world.now, this.#throttledUntil), () => {
      this.#isCatchingUp = false;
      if (this.#state !== 'runs') return;
      if (this.#throttledUntil > this.#world.now) return this.#catchUp();
      if (this.#pass.length === 0)
        this.#pass = [...this.#dueTimers.splice(0), ...this.#inbox.splice(0)].toReversed();
      const next = this.#pass.pop();
      if (next === undefined) return;
      this.#catchUp();
      next();
    });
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
      const [left, right] = [events[child], events[child + 1]];
      if (left === undefined) break;
      let smaller = left;
      if (right !== undefined && isBefore(right, left)) {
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
