/** Creates cgroups of version 1 or 2, in which the kernel limits CPU and memory as it does for a container. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { until } from '../../e2e/support/processes.ts';

const ROOT = '/sys/fs/cgroup';
const IS_V2 = existsSync(join(ROOT, 'cgroup.controllers'));
/** Kubernetes uses the same period. */
const PERIOD_MICROSECONDS = 100_000;
/** A cgroup has this many times the usual weight, so that it gets its whole quota on a busy machine, too. */
const WEIGHT = 50;

type Controller = 'cpu' | 'memory';

/** Returns the folder of the cgroup that this process is in. */
function currentFolder(controller: Controller): string {
  const line = new RegExp(IS_V2 ? '^0::(.*)$' : `^\\d+:(?:.*,)?${controller}(?:,[^:]*)?:(.*)$`, 'm');
  const [, path = '/'] = line.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
  const root = IS_V2 ? ROOT : join(ROOT, controller);
  // A container may see its own cgroup as the root.
  return existsSync(join(root, path)) ? join(root, path) : root;
}

const ORIGIN = { cpu: currentFolder('cpu'), memory: currentFolder('memory') } as const;

/** In version 2, only the root may have both processes and limited children, so new cgroups are siblings there. */
const parentOf = (controller: Controller): string =>
  IS_V2 && ORIGIN[controller] !== `${ROOT}/` ? dirname(ORIGIN[controller]) : ORIGIN[controller];

/** The flag `r+` fails if the kernel does not offer the file. */
const write = (folder: string, file: string, value: number | string): void =>
  writeFileSync(join(folder, file), String(value), { flag: 'r+' });

let created = 0;

export class Cgroup {
  static readonly version: 1 | 2 = IS_V2 ? 2 : 1;
  readonly #cpu: string;
  readonly #memory: string;
  readonly #folders: readonly string[];

  /** Throws the error of the file system if this process may not create the cgroup, and then leaves nothing behind. */
  constructor(memoryMiB?: number) {
    const name = `tocsin-bench-${process.pid}-${created++}`;
    this.#cpu = join(parentOf('cpu'), name);
    this.#memory = join(parentOf('memory'), name);
    this.#folders = memoryMiB === undefined || IS_V2 ? [this.#cpu] : [this.#cpu, this.#memory];
    try {
      for (const folder of this.#folders) mkdirSync(folder);
      write(this.#cpu, IS_V2 ? 'cpu.weight' : 'cpu.shares', WEIGHT * (IS_V2 ? 100 : 1_024));
      this.limitCpu(Infinity);
      if (memoryMiB !== undefined) this.#limitMemory(memoryMiB * 2 ** 20);
    } catch (error) {
      this.#removeFolders();
      throw error;
    }
  }

  /** Returns the arguments of `sh` that start a program in this cgroup, so that it sees its limits from the start. */
  shellArgs(command: readonly string[]): readonly string[] {
    const enter = this.#folders.map((folder) => `echo $$ > '${folder}/cgroup.procs'`);
    return ['-c', [...enter, 'exec "$@"'].join(' && '), 'sh', ...command];
  }

  /** Moves this process into the cgroup, and returns a function that moves it back. */
  enter(): () => void {
    write(this.#cpu, 'cgroup.procs', process.pid);
    return () => write(ORIGIN.cpu, 'cgroup.procs', process.pid);
  }

  /** `Infinity` lifts the limit. */
  limitCpu(millicores: number): void {
    const quota = millicores === Infinity ? undefined : (millicores * PERIOD_MICROSECONDS) / 1_000;
    if (IS_V2) write(this.#cpu, 'cpu.max', `${quota ?? 'max'} ${PERIOD_MICROSECONDS}`);
    else write(this.#cpu, 'cpu.cfs_quota_us', quota ?? -1);
  }

  /** Counts the processes that the kernel has killed at the memory limit. Throws if the cgroup has no such limit. */
  oomKills(): number {
    const text = readFileSync(join(this.#memory, IS_V2 ? 'memory.events' : 'memory.oom_control'), 'utf8');
    return Number(/^oom_kill (\d+)$/m.exec(text)?.[1]);
  }

  /** Waits until its processes are gone, for at most 10 seconds. */
  async remove(): Promise<void> {
    await until(`the cgroup ${this.#cpu} is empty`, () => this.#removeFolders(), 10_000);
  }

  #limitMemory(bytes: number): void {
    write(this.#memory, IS_V2 ? 'memory.max' : 'memory.limit_in_bytes', bytes);
    // Swap would let a process use more than its limit.
    const swap = IS_V2 ? 'memory.swap.max' : 'memory.memsw.limit_in_bytes';
    if (existsSync(join(this.#memory, swap))) write(this.#memory, swap, IS_V2 ? 0 : bytes);
  }

  #removeFolders(): true {
    for (const folder of this.#folders) if (existsSync(folder)) rmdirSync(folder);
    return true;
  }
}
