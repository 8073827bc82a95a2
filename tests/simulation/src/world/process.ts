/**
 * @module simulation/world/process
 *
 * A process in the virtual world, with threads that faults can pause, a share of a CPU, a clock that may be wrong, an address,
 * and a disk that survives it. It runs the real service with virtual ports.
 */
import { VirtualThread } from '@tocsin/cluster-core/testing';
import type { Clock, HostPort, Logger, Random, Timers } from '@tocsin/kernel';
import { captureMeter, type CaptureMeter } from '@tocsin/kernel/testing';
import type { DecisionEvent, EventSink } from '@tocsin/model';
import { costs, Cpu } from './cpu.ts';
import { Disk } from './disk.ts';
import { summaryOf } from './summary.ts';
import type { Surroundings } from './surroundings.ts';

type ProcessState = 'up' | 'starting' | 'stopping' | 'down';

export abstract class Process<Around extends Surroundings = Surroundings> {
  readonly name: string;
  readonly address: HostPort;
  readonly universe: Around;
  readonly disk: Disk;
  readonly cpu: Cpu;
  /** `at` is the time of the world. */
  readonly events: { readonly at: number; readonly incarnation: number; readonly event: DecisionEvent }[] =
    [];
  /** The metrics since the last start. */
  meter: CaptureMeter = captureMeter();
  /** Error of the clock. */
  skewMs = 0;
  /** Time that has passed for both clocks of the service, but not for timers and gossip. */
  skippedMs = 0;
  state: ProcessState = 'down';
  incarnation = 0;
  protected main: VirtualThread;
  /** Differs after each start, because monotonic times must not be compared between processes. */
  protected monoStart = 0;

  constructor(
    universe: Around,
    name: string,
    address: HostPort,
    disk: Disk = new Disk(universe.world, name),
  ) {
    this.universe = universe;
    this.name = name;
    this.address = address;
    this.disk = disk;
    this.cpu = new Cpu(universe.world, () => this.threads);
    this.main = new VirtualThread(universe.world, `${name} before its start`);
    this.main.kill();
  }

  get isPaused(): boolean {
    return this.main.isPaused;
  }

  protected get threads(): readonly VirtualThread[] {
    return [this.main];
  }

  protected abstract run(): Promise<void>;
  protected abstract finish(): Promise<void>;
  /** Releases the sockets and ports of a dead process. */
  protected abstract release(): void;

  start(): void {
    if (this.state !== 'down') return;
    this.incarnation++;
    this.state = 'starting';
    this.meter = captureMeter();
    const { world } = this.universe;
    const label = `${this.name} #${this.incarnation}`;
    this.monoStart = world.random.fork(`clock of ${label}`).below(1e9);
    this.main = new VirtualThread(world, label, this.monoStart);
    this.record('start');
    const { incarnation } = this;
    void this.run().then(
      () => {
        if (this.incarnation === incarnation && this.state === 'starting') this.state = 'up';
      },
      (error: unknown) => {
        if (this.incarnation !== incarnation || this.state === 'down') return;
        this.record(`FAILED to start: ${String(error)}`);
        this.#gone();
        // A supervisor restarts the process.
        this.universe.world.timers.after(2_000, () => this.start());
      },
    );
  }

  /** Like kill -9. */
  crash(): void {
    if (this.state === 'down') return;
    this.record('CRASH');
    this.#gone();
  }

  /** Like SIGTERM. Calls `then` when the process has ended. */
  stop(then: () => void = (): void => undefined): void {
    if (this.state !== 'up') return then();
    this.state = 'stopping';
    this.record('stop');
    const { incarnation } = this;
    void this.finish().then(() => {
      if (this.incarnation !== incarnation || this.state === 'down') return;
      this.record('ended');
      this.#gone();
      then();
    });
  }

  pause(): void {
    if (this.state === 'down' || this.isPaused) return;
    this.record('PAUSE');
    for (const thread of this.threads) thread.pause();
  }

  resume(): void {
    if (!this.isPaused) return;
    this.record('resume');
    for (const thread of this.threads) thread.resume();
  }

  #gone(): void {
    this.state = 'down';
    for (const thread of this.threads) thread.kill();
    this.release();
  }

  // ---- parts ----------------------------------------------------------------------------------------

  protected get clock(): Clock {
    const { clock } = this.main;
    return {
      mono: () => clock.mono() + this.skippedMs,
      wall: () => clock.wall() + this.skippedMs + this.skewMs,
    };
  }
  protected get timers(): Timers {
    return this.main.timers;
  }
  protected get random(): Random {
    return this.main.random;
  }
  protected get logger(): Logger {
    return this.universe.trace.logger(this.name);
  }

  protected sink(): EventSink {
    const { incarnation } = this;
    return {
      emit: (event) => {
        this.cpu.spend(costs.decision);
        this.events.push({ at: this.universe.world.now, incarnation, event });
        this.record(summaryOf(event.decision));
      },
    };
  }

  protected record(text: string): void {
    this.universe.trace.add(this.name, text);
  }
}
