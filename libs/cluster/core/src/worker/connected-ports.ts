/**
 * Connects the main thread and the worker within one process, for the simulator and tests. As in Node.js,
 * where timers that are due run before waiting messages, a message first arrives (after a delay that the
 * caller chooses) and is delivered in a later turn. `drain` delivers everything that has arrived at once.
 */
import type { Timers } from '@tocsin/kernel';
import type { FromWorker, GossipPort, MainPort, ToWorker } from './messages.ts';

export interface ConnectedPorts {
  readonly gossip: GossipPort;
  readonly main: MainPort;
  /** Stops delivery in both directions, as if the process had been killed. */
  cut(): void;
}

/**
 * Separate timers for threads that can pause. Messages still arrive meanwhile and are delivered afterwards.
 */
interface PortTimers {
  readonly arrival: Timers;
  readonly main: Timers;
  readonly worker: Timers;
}

/**
 * `delayMs` is called when no message is on its way in that direction. Messages never overtake each other.
 */
export function connectedPorts(timers: Timers | PortTimers, delayMs: () => number): ConnectedPorts {
  const { arrival, main, worker } =
    'arrival' in timers ? timers : { arrival: timers, main: timers, worker: timers };
  const toMain = new Pipe<FromWorker>(arrival, main, delayMs);
  const toWorker = new Pipe<ToWorker>(arrival, worker, delayMs);
  return {
    gossip: {
      post: (message) => toMain.post(message),
      onMessage: (handle) => toWorker.onMessage(handle),
    },
    main: {
      post: (message) => toWorker.post(message),
      onMessage: (handle) => toMain.onMessage(handle),
      drain: () => toMain.drain(),
    },
    cut: () => {
      toMain.cut();
      toWorker.cut();
    },
  };
}

class Pipe<Message> {
  readonly #arrival: Timers;
  readonly #delivery: Timers;
  readonly #delayMs: () => number;
  readonly #underway: Message[] = [];
  readonly #arrived: Message[] = [];
  #handle: ((message: Message) => void) | undefined;
  #isArriving = false;
  #isCut = false;

  constructor(arrival: Timers, delivery: Timers, delayMs: () => number) {
    this.#arrival = arrival;
    this.#delivery = delivery;
    this.#delayMs = delayMs;
  }

  post(message: Message): void {
    if (this.#isCut) return;
    this.#underway.push(message);
    if (!this.#isArriving) this.#arriveNext();
  }

  onMessage(handle: (message: Message) => void): void {
    this.#handle = handle;
  }

  /** Takes each message out before handling it, because the handler may call this again. */
  drain(): void {
    for (let next = this.#arrived.shift(); next !== undefined; next = this.#arrived.shift()) {
      if (!this.#isCut) this.#handle?.(next);
    }
  }

  cut(): void {
    this.#isCut = true;
  }

  #arriveNext(): void {
    this.#isArriving = true;
    this.#arrival.after(this.#delayMs(), () => {
      this.#isArriving = false;
      // All messages posted meanwhile arrive together, because the delay is that of the port.
      this.#arrived.push(...this.#underway.splice(0));
      this.#delivery.after(0, () => this.drain());
    });
  }
}
