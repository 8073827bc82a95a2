/**
 * @module cluster-core/worker/read-progress
 *
 * How far the worker has read its sockets. A thread that was paused or is short of CPU reads messages long
 * after they have arrived, and runs its timers before it reads. By its clock, a dead peer would then look
 * alive, and a living one silent.
 *
 * Node.js does not say when a packet has arrived. But it reads up to 32 packets in each turn of its event
 * loop, so a turn with fewer has emptied the socket. Whatever is read later has arrived after that turn.
 */
import type { Clock, MonoMs, Timers } from '@tocsin/kernel';

const FEW_READS = 16;
/** A thread that keeps up finds its sockets empty at every tick, which is more often than this. */
const LATE_MS = 400;

export class ReadProgress {
  readonly #clock: Clock;
  readonly #timers: Timers;
  /** Everything that arrived before this moment has been read. */
  #readUntil: MonoMs;
  #listenedMs = 0;
  #reads = 0;
  #isChecking = false;
  #waiting = new Set<() => void>();

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
    this.#readUntil = clock.mono();
  }

  /** To be called for each packet or message from the network. */
  onRead(): void {
    this.#reads++;
  }

  /** A clock in milliseconds that stands still while the thread is paused or behind. Silence is measured by it. */
  listenedMs(): number {
    return this.#listenedMs + Math.min(this.#clock.mono() - this.#readUntil, LATE_MS);
  }

  /** For how long a message that is read now may have waited in a socket; 0 while the thread keeps up. */
  lagMs(): number {
    const lagMs = this.#clock.mono() - this.#readUntil;
    return lagMs > LATE_MS ? lagMs : 0;
  }

  /** Like `afterReading`, but needs no timers while the thread keeps up. To be called every 250 ms. */
  tick(run: () => void): void {
    if (this.#isChecking || this.#reads >= FEW_READS || this.lagMs() > 0) return this.afterReading(run);
    this.#reads = 0;
    this.#advance(this.#clock.mono());
    run();
  }

  /** Calls `run` when everything that has arrived until now has been read. A function waits only once. */
  afterReading(run: () => void): void {
    this.#waiting.add(run);
    if (!this.#isChecking) this.#check();
  }

  /** Two timers in a row ensure that Node.js has read the sockets in between. */
  #check(): void {
    const startedAt = this.#clock.mono();
    const covered = this.#waiting;
    this.#waiting = new Set();
    this.#isChecking = true;
    this.#reads = 0;
    this.#timers.after(0, () =>
      this.#timers.after(0, () => {
        const isEmpty = this.#reads < FEW_READS;
        if (isEmpty) this.#advance(startedAt);
        // If the thread was paused during the check, more has arrived since.
        if (isEmpty && this.lagMs() === 0) for (const run of covered) run();
        else for (const run of covered) this.#waiting.add(run);
        this.#isChecking = false;
        if (this.#waiting.size > 0) this.#check();
      }),
    );
  }

  #advance(until: MonoMs): void {
    this.#listenedMs += Math.min(until - this.#readUntil, LATE_MS);
    this.#readUntil = until;
  }
}
