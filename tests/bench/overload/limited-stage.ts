/**
 * A stage whose processes can be short of CPU and memory.
 *
 * Each process starts in a cgroup. Where the benchmark may not create cgroups, it imitates their CPU limit: it reads
 * the CPU time of the processes, stops them when they have used more than their share, and continues them when
 * enough time has passed. A memory limit cannot be imitated.
 */
import { Stage, pace, type Running } from '../../e2e/support/processes.ts';
import { cpuSeconds, peakMemoryMiB } from '../bench-stage.ts';
import { Cgroup } from './cgroup.ts';

export interface Machine {
  readonly canLimitCpu: boolean;
  readonly canLimitMemory: boolean;
  /** The folder `dist/apps` of another build. */
  readonly dist: string | undefined;
}

/** The processes that share a limit. */
interface Container {
  readonly cgroup: Cgroup | undefined;
  readonly processes: Running[];
  millicores: number;
  /** The CPU time that the processes may have used by now, if signals limit them. */
  allowedSeconds: number;
}

const SIGNAL_INTERVAL_MS = 10;
const SAMPLE_INTERVAL_MS = 250;
/** Unused CPU time is kept for this long, as in a cgroup. */
const PERIOD_SECONDS = 0.1;

export class LimitedStage extends Stage {
  /** The limits with which the next processes start. With `isShared`, they hold for all of them together. */
  limits: { readonly millicores?: number; readonly memoryMiB?: number; readonly isShared?: boolean } = {};
  readonly #machine: Machine;
  readonly #containers: Container[] = [];
  readonly #usage = new Map<Running, { readonly cpuSeconds: number; readonly peakMiB: number }>();
  readonly #paused = new Set<Running>();
  readonly #timer: NodeJS.Timeout;
  #tickedAtMs = performance.now();
  #ending: Promise<void> | undefined;

  constructor(machine: Machine) {
    super();
    this.#machine = machine;
    this.#timer = setInterval(
      () => this.#tick(),
      machine.canLimitCpu ? SAMPLE_INTERVAL_MS : SIGNAL_INTERVAL_MS,
    );
  }

  get isOver(): boolean {
    return this.#ending !== undefined;
  }

  override app(...[name, ...rest]: Parameters<Stage['app']>): Promise<Running> {
    if (this.#machine.dist !== undefined) this.releases.set(name, this.#machine.dist);
    return super.app(name, ...rest);
  }

  override async run(...[name, command, args, ...rest]: Parameters<Stage['run']>): Promise<Running> {
    if (this.isOver) throw new Error(`Cannot start ${name}; the benchmark has ended`);
    const { cgroup, processes } = this.#nextContainer();
    const running = await (cgroup === undefined
      ? super.run(name, command, args, ...rest)
      : super.run(name, '/bin/sh', cgroup.shellArgs([command, ...args]), ...rest));
    processes.push(running);
    return running;
  }

  /** Changes the CPU limit of all processes that were started. `Infinity` lifts it. */
  limitCpu(millicores: number): void {
    for (const container of this.#containers) {
      container.cgroup?.limitCpu(millicores);
      container.millicores = millicores;
    }
  }

  async pause(running: Running, durationMs: number): Promise<void> {
    this.#paused.add(running);
    running.signal('SIGSTOP');
    await pace(durationMs);
    running.signal('SIGCONT');
    this.#paused.delete(running);
  }

  /** Returns what the kernel has counted for a process. After its end, these are the last known figures. */
  usageOf(running: Running): { readonly cpuSeconds: number; readonly peakMiB: number } {
    const last = this.#usage.get(running) ?? { cpuSeconds: 0, peakMiB: 0 };
    if (!running.isRunning()) return last;
    try {
      const peakMiB = Math.max(last.peakMiB, peakMemoryMiB(running.pid));
      const usage = { cpuSeconds: cpuSeconds(running.pid), peakMiB };
      this.#usage.set(running, usage);
      return usage;
    } catch {
      // The process has just ended.
      return last;
    }
  }

  /** Counts the processes that the kernel has killed at their memory limit. It is undefined without such a limit. */
  oomKills(): number | undefined {
    if (!this.#machine.canLimitMemory || this.limits.memoryMiB === undefined) return undefined;
    return this.#containers.reduce((sum, { cgroup }) => sum + (cgroup?.oomKills() ?? 0), 0);
  }

  /** May be called more than once. */
  override end(): Promise<void> {
    if (this.#ending !== undefined) return this.#ending;
    clearInterval(this.#timer);
    // A killed process needs CPU time to end.
    this.limitCpu(Infinity);
    return (this.#ending = super.end());
  }

  #nextContainer(): Container {
    const { millicores = Infinity, memoryMiB, isShared = false } = this.limits;
    const [first] = this.#containers;
    if (isShared && first !== undefined) return first;
    const { canLimitCpu, canLimitMemory } = this.#machine;
    const cgroup = canLimitCpu ? new Cgroup(canLimitMemory ? memoryMiB : undefined) : undefined;
    this.onEnd(() => cgroup?.remove());
    cgroup?.limitCpu(millicores);
    const container = { cgroup, processes: [], millicores, allowedSeconds: Infinity };
    this.#containers.push(container);
    return container;
  }

  #tick(): void {
    const now = performance.now();
    const seconds = (now - this.#tickedAtMs) / 1_000;
    this.#tickedAtMs = now;
    for (const container of this.#containers) {
      const used = container.processes.reduce((sum, each) => sum + this.usageOf(each).cpuSeconds, 0);
      if (container.cgroup !== undefined) continue;
      const cores = container.millicores / 1_000;
      container.allowedSeconds = Math.min(
        container.allowedSeconds + cores * seconds,
        used + cores * PERIOD_SECONDS,
      );
      for (const each of container.processes)
        if (!this.#paused.has(each)) each.signal(used > container.allowedSeconds ? 'SIGSTOP' : 'SIGCONT');
    }
  }
}
