/** All faults that a scenario can cause, each with a start and an end. */
import { nflogEntryFor } from '@tocsin/alertmanager-core';
import { uuidV4, type Random } from '@tocsin/kernel';
import type { DiskMode } from './world/disk.ts';
import { QUICK_MS, type SinkMode } from './world/sink.ts';
import type { AlertmanagerProcess } from './world/alertmanager-process.ts';
import { configurationWith, type Universe } from './world/universe.ts';

export type FaultKind =
  | 'far'
  | 'crash'
  | 'restart'
  | 'pause'
  /** Only the worker thread pauses. */
  | 'stall'
  /** One pause of a process that gets too little CPU. */
  | 'starvation'
  /** A limit of the CPU, or work that uses it up. */
  | 'load'
  | 'partition'
  | 'clock'
  | 'loss'
  | 'clog'
  /** The destination is slow. */
  | 'sink'
  /** The destination is unreachable. */
  | 'unreachable'
  /** The destination does not answer one replica. */
  | 'hang'
  | 'disk'
  | 'database'
  | 'answers'
  | 'bus'
  | 'reload'
  | 'source';

export interface Fault {
  readonly kind: FaultKind;
  readonly at: number;
  /** The planned end. */
  readonly until: number;
  /** Affected processes. */
  readonly nodes: readonly string[];
  /** The other side of a partition. */
  readonly others?: readonly string[];
  readonly losesDisk?: boolean;
  /** How long a slow destination takes. */
  readonly answerMs?: number;
  /** A destination that works again is tried within this time. If it is missing, that may take until the next flush. */
  readonly recoveryMs?: number;
  readonly text: string;
  readonly begin: (universe: Universe) => void;
  readonly end: (universe: Universe) => void;
}

const nothing = (): void => undefined;

export const crash = (node: string, at: number, downMs: number): Fault => ({
  kind: 'crash',
  at,
  until: at + downMs,
  nodes: [node],
  text: `kill -9 of ${node} for ${downMs} ms`,
  begin: (universe) => universe.named(node).crash(),
  end: (universe) => universe.named(node).start(),
});

/** Like a pod that is replaced by one with the same name: its disk is empty. */
export const replace = (node: string, at: number, downMs: number): Fault => ({
  ...crash(node, at, downMs),
  losesDisk: true,
  text: `kill -9 of ${node} for ${downMs} ms, and its disk is lost`,
  begin: (universe) => {
    universe.named(node).crash();
    universe.named(node).disk.replace();
  },
});

/** Like a rolling update: the process stops gracefully, and its successor only has the same name. */
export const succeed = (node: string, at: number, downMs: number): Fault => ({
  ...restart(node, at, downMs),
  losesDisk: true,
  text: `${node} is stopped, and an empty one starts ${downMs} ms later`,
  begin: (universe) => {
    const process = universe.named(node);
    process.stop(() => {
      process.disk.replace();
      universe.world.timers.after(downMs, () => process.start());
    });
  },
});

/** Each replica loads a configuration with other routes, up to a second after the others. */
export const reload = (
  nodes: readonly string[],
  routes: readonly string[],
  at: number,
  afterMs: readonly number[],
): Fault => ({
  kind: 'reload',
  at,
  until: at + 1_000,
  nodes,
  text: `reload with routes for ${routes.join(', ') || 'nothing else'}`,
  begin: (universe) => {
    const added = routes.map((name) => `\n    - matchers: ['alertname="${name}"']`).join('');
    for (const [index, node] of nodes.entries()) {
      const replica = universe.named(node) as AlertmanagerProcess;
      universe.world.timers.after(afterMs[index] ?? 0, () => void replica.reload(configurationWith(added)));
    }
  },
  end: nothing,
});

/** Rules cannot be evaluated. */
export const sourceOutage = (at: number, forMs: number): Fault => ({
  kind: 'source',
  at,
  until: at + forMs,
  nodes: [],
  text: `the data source is unreachable for ${forMs} ms`,
  begin: (universe) => void (universe.isSourceUnreachable = true),
  end: (universe) => void (universe.isSourceUnreachable = false),
});

export const restart = (node: string, at: number, downMs: number): Fault => ({
  kind: 'restart',
  at,
  until: at + downMs + 20_000,
  nodes: [node],
  text: `restart of ${node}, ${downMs} ms down`,
  begin: (universe) => {
    const process = universe.named(node);
    process.stop(() => universe.world.timers.after(downMs, () => process.start()));
  },
  end: nothing,
});

export const pause = (node: string, at: number, forMs: number): Fault => ({
  kind: 'pause',
  at,
  until: at + forMs,
  nodes: [node],
  text: `SIGSTOP of ${node} for ${forMs} ms`,
  begin: (universe) => universe.named(node).pause(),
  end: (universe) => universe.named(node).resume(),
});

export const stall = (node: string, thread: 'main' | 'worker', at: number, forMs: number): Fault => ({
  kind: thread === 'main' ? 'pause' : 'stall',
  at,
  until: at + forMs,
  nodes: [node],
  text: `stall of ${node}'s ${thread} for ${forMs} ms`,
  begin: (universe) => (universe.named(node) as AlertmanagerProcess).stall(thread, forMs),
  end: nothing,
});

/** Threads of a starved process continue at different times, so each has its own pause. */
export const starve = (node: string, at: number, mainMs: number, workerMs: number): Fault => ({
  kind: 'starvation',
  at,
  until: at + Math.max(mainMs, workerMs),
  nodes: [node],
  text: `no CPU for ${node}: main thread ${mainMs} ms, worker ${workerMs} ms`,
  begin: (universe) => {
    const process = universe.named(node) as AlertmanagerProcess;
    if (mainMs > 0) process.stall('main', mainMs);
    if (workerMs > 0) process.stall('worker', workerMs);
  },
  end: nothing,
});

export const starveReceivers = (node: string, at: number, forMs: number): Fault => ({
  ...pause(node, at, forMs),
  kind: 'starvation',
  text: `no CPU for ${node} for ${forMs} ms`,
});

/** Limits the process to a share of a core, from `at` until the end of the run. */
export const cpuLimit = (node: string, cores: number, at: number): Fault => ({
  kind: 'load',
  at,
  until: at,
  nodes: [node],
  text: `${node} is limited to ${cores} cores`,
  begin: (universe) => void (universe.named(node).cpu.share = cores),
  end: nothing,
});

/** Fills the notification log with entries of groups that no longer exist. */
export const longLog = (node: string, entries: number, at: number): Fault => ({
  kind: 'load',
  at,
  until: at,
  nodes: [node],
  text: `${node} logs ${entries} old notifications`,
  begin: ({ alertmanagers, world }) => {
    const random = world.random.fork('long log');
    const hash = (): string => uuidV4(random).replaceAll('-', '').slice(-16);
    const log = alertmanagers.find(({ name }) => name === node)?.tenant.log;
    for (let index = 0; index < entries; index++)
      log?.record(
        nflogEntryFor({
          groupKey: `{}:{alertname="Old", instance="${uuidV4(random)}"}`,
          receiver: { groupName: 'notes', integration: 'webhook', index: 0 },
          now: world.clock.wall(),
          firing: Array.from({ length: 10 }, hash),
          resolved: [],
          receiverData: new Map(),
          retentionMs: 3_600_000,
          repeatIntervalMs: 3_600_000,
          replaces: undefined,
        }),
      );
  },
  end: nothing,
});

/** Blocks both directions, or only from left to right. */
export const partition = (
  left: readonly string[],
  right: readonly string[],
  at: number,
  forMs: number,
  isOneWay = false,
): Fault => ({
  kind: 'partition',
  at,
  until: at + forMs,
  nodes: left,
  others: right,
  text: `${isOneWay ? 'one-way cut' : 'partition'} ${left.join(',')} | ${right.join(',')} for ${forMs} ms`,
  begin: (universe) => {
    const address = (name: string): string => universe.named(name).address;
    for (const from of left) {
      for (const to of right) {
        universe.network.cut(address(from), address(to));
        if (!isOneWay) universe.network.cut(address(to), address(from));
      }
    }
  },
  end: (universe) => universe.network.heal(),
});

/** The wall clock jumps by `byMs`, and back after `forMs`. Timers and the monotonic clock are not affected. */
export const clockJump = (node: string, byMs: number, at: number, forMs: number): Fault => ({
  kind: 'clock',
  at,
  until: at + forMs,
  nodes: [node],
  text: `the clock of ${node} jumps by ${byMs} ms for ${forMs} ms`,
  begin: (universe) => void (universe.named(node).skewMs += byMs),
  end: (universe) => void (universe.named(node).skewMs -= byMs),
});

export const loss = (probability: number, duplication: number, at: number, forMs: number): Fault => ({
  kind: 'loss',
  at,
  until: at + forMs,
  nodes: [],
  text: `${Math.round(probability * 100)} % of packets lost, ${Math.round(duplication * 100)} % doubled`,
  begin: (universe) => {
    universe.network.loss = probability;
    universe.duplication = duplication;
  },
  end: (universe) => {
    universe.network.loss = 0;
    universe.duplication = 0;
  },
});

/** Delays each packet and each write to a connection by this time, during the whole run. */
export const farApart = (delayMs: number): Fault => ({
  kind: 'far',
  at: 0,
  until: 0,
  nodes: [],
  text: `${delayMs} ms from anybody to anybody`,
  begin: (universe) => void (universe.network.delayMs = () => delayMs),
  end: nothing,
});

/** Only UDP packets are lost. TCP works. */
export const noUdp = (at: number, forMs: number): Fault => ({
  ...loss(1, 0, at, forMs),
  text: `UDP blocked for ${forMs} ms`,
});

/** Holds back packets of some replicas and releases them all at once. */
export const clog = (nodes: readonly string[], at: number, forMs: number): Fault => ({
  kind: 'clog',
  at,
  until: at + forMs,
  nodes,
  text: `clog of ${nodes.join(',')} for ${forMs} ms`,
  begin: (universe) => {
    for (const node of nodes) universe.clogged.add(universe.named(node).address);
  },
  end: (universe) => universe.unclog(),
});

export const sinkFault = (mode: SinkMode, at: number, forMs: number): Fault => ({
  kind: 'unreachable',
  at,
  until: at + forMs,
  nodes: [],
  text: `the webhook ${mode} for ${forMs} ms`,
  begin: (universe) => void (universe.sink.mode = mode),
  end: (universe) => void (universe.sink.mode = 'works'),
});

/** Only the requests of this replica hang, so it needs its receivers in its own process. */
export const hang = (node: string, at: number, forMs: number): Fault => ({
  kind: 'hang',
  at,
  until: at + forMs,
  nodes: [node],
  text: `the requests of ${node} hang for ${forMs} ms`,
  begin: (universe) => void universe.sink.hangsFor.add(universe.named(node).address),
  end: (universe) => void universe.sink.hangsFor.delete(universe.named(node).address),
});

/** `away` refuses connections and loses the heartbeats. `hangs` never answers. */
export const busFault = (state: 'away' | 'hangs', at: number, forMs: number): Fault => ({
  kind: 'bus',
  at,
  until: at + forMs,
  nodes: [],
  text: `the bus ${state === 'away' ? 'is unreachable' : 'hangs'} for ${forMs} ms`,
  begin: (universe) => {
    universe.bus?.become(state);
    if (state === 'away') universe.bus?.beats.clear();
  },
  end: (universe) => universe.bus?.become('up'),
});

/** The webhook answers after `answerMs`. */
export const slowSink = (answerMs: number, at: number, forMs: number): Fault => ({
  kind: 'sink',
  at,
  until: at + forMs,
  nodes: [],
  answerMs,
  text: `the webhook answers after ${answerMs} ms for ${forMs} ms`,
  begin: (universe) => void (universe.sink.answerMs = answerMs),
  end: (universe) => void (universe.sink.answerMs = QUICK_MS),
});

/** Rejects every request and sends a `Retry-After`. */
export const limitingSink = (retryAfterSeconds: number, at: number, forMs: number): Fault => ({
  ...sinkFault('limits', at, forMs),
  text: `the webhook asks for ${retryAfterSeconds} s without it, for ${forMs} ms`,
  begin: (universe) => {
    universe.sink.mode = 'limits';
    universe.sink.retryAfterSeconds = retryAfterSeconds;
  },
});

export const diskFault = (node: string, mode: DiskMode, at: number, forMs: number): Fault => ({
  kind: 'disk',
  at,
  until: at + forMs,
  nodes: [node],
  text: `the disk of ${node} ${mode} for ${forMs} ms`,
  begin: (universe) => void (universe.named(node).disk.mode = mode),
  end: (universe) => void (universe.named(node).disk.mode = 'works'),
});

export const slowDisk = (node: string, delayMs: number): Fault => ({
  kind: 'disk',
  at: 0,
  until: 0,
  nodes: [node],
  text: `the disk of ${node} takes ${delayMs} ms`,
  begin: (universe) => void (universe.named(node).disk.delayMs = delayMs),
  end: nothing,
});

export const databaseOutage = (at: number, forMs: number): Fault => ({
  kind: 'database',
  at,
  until: at + forMs,
  nodes: [],
  text: `the database is unreachable for ${forMs} ms`,
  begin: (universe) => void (universe.database.mode = 'refuses'),
  end: (universe) => void (universe.database.mode = 'works'),
});

export const lostAnswers = (probability: number, at: number, forMs: number): Fault => ({
  kind: 'answers',
  at,
  until: at + forMs,
  nodes: [],
  text: `${Math.round(probability * 100)} % of RPC answers lost after the handler ran`,
  begin: (universe) => void (universe.rpc.answerLoss = probability),
  end: (universe) => void (universe.rpc.answerLoss = 0),
});

export function schedule(universe: Universe, faults: readonly Fault[]): void {
  for (const fault of faults) {
    universe.world.at(fault.at, () => {
      universe.trace.add('', `FAULT ${fault.text}`);
      fault.begin(universe);
    });
    universe.world.at(fault.until, () => fault.end(universe));
  }
}

export const pick = <T>(random: Random, items: readonly T[]): T => {
  const item = items[random.below(items.length)];
  if (item === undefined) throw new Error('nothing to pick from');
  return item;
};
/** Returns whole milliseconds in [from, to). */
export const between = (random: Random, from: number, to: number): number => from + random.below(to - from);
