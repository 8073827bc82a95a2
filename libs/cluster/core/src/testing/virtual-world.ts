/**
 * @module cluster-core/testing/virtual-world
 *
 * Virtual time for processes with several threads, each of which can be paused or killed. The same seed
 * always gives the same run.
 *
 * The order of events follows Node.js. Microtasks run before the next event. After a pause, a thread first
 * runs the timers that are due, then handles what arrived on its sockets and ports.
 */
import { assert, VirtualWorld } from '@tocsin/kernel';
import type { Cancel, Clock, MonoMs, Random, Timers } from '@tocsin/kernel';

export { VirtualWorld };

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
