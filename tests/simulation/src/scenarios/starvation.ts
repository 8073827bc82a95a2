/**
 * @module simulation/scenarios/starvation
 *
 * Simulates an overloaded machine: threads pause again and again for moments or seconds, independently of
 * each other, and a receiver fails for 20 seconds. Pauses that are too short for a replica to be considered
 * absent must not cause duplicates. Longer ones may only duplicate notifications that were in flight.
 */
import type { Random } from '@tocsin/kernel';
import {
  between,
  cpuLimit,
  longLog,
  pause,
  pick,
  sinkFault,
  slowDisk,
  slowSink,
  starve,
  starveReceivers,
  type Fault,
} from '../faults.ts';
import type { Nodes, Plan, Scenario } from '../run.ts';
import type { Topology } from '../world/universe.ts';

const FIRST_MS = 40_000;
const LAST_MS = 440_000;
const OUTAGE_MS = 20_000;
/**
 * The longest pause that cannot make a replica absent: its last heartbeat may be half a second old, and
 * silence is reported after 2 seconds.
 */
const SHORT_MS = 1_400;
const LONG_MS = 6_000;
const IN_A_ROW_MS = 500;

const threeReplicas = (random: Random): Topology => ({
  alertmanagers: 3,
  receivers: pick(random, [0, 0, 2]),
  schedulers: 1,
  isStoreShared: false,
  withCodecs: false,
  instances: 20,
  // 7 seconds is shorter than the turn of the last replica, so that flushes of several replicas overlap.
  groupIntervalMs: pick(random, [7_000, 20_000]),
});

/** Creates single pauses and series of short ones, between which the process hardly runs. */
function pausesOf(
  random: Random,
  longestMs: number,
  create: (at: number, mainMs: number, workerMs: number) => Fault,
): Fault[] {
  const faults: Fault[] = [];
  for (let at = FIRST_MS + random.below(10_000); at < LAST_MS; at += between(random, 500, 15_000)) {
    const row = pick(random, [1, 1, 5, 20]);
    for (let index = 0; index < row; index++) {
      const forMs = between(random, 50, row === 1 ? longestMs : IN_A_ROW_MS);
      const laterMs = random.below(Math.min(forMs, 100));
      const fault = create(
        at,
        ...pick<readonly [number, number]>(random, [
          [forMs, 0],
          [0, forMs],
          [forMs - laterMs, forMs],
          [forMs, forMs - laterMs],
        ]),
      );
      faults.push(fault);
      at = fault.until + between(random, 2, 60);
    }
  }
  return faults;
}

const planWith =
  (longestMs: number) =>
  (random: Random, { alertmanagers, receivers }: Nodes): Plan => {
    const outages: Fault[] = [];
    for (let at = between(random, FIRST_MS, 90_000); at < LAST_MS; at += between(random, 30_000, 90_000)) {
      outages.push(sinkFault(pick(random, ['fails', 'fails', 'hangs'] as const), at, OUTAGE_MS));
      at += OUTAGE_MS;
    }
    return {
      faults: [
        slowSink(pick(random, [5, 300, 1_500]), 0, LAST_MS),
        ...alertmanagers.map((name) => slowDisk(name, pick(random, [0, 100, 1_000]))),
        ...outages,
        ...alertmanagers.flatMap((name) =>
          pausesOf(random, longestMs, (at, mainMs, workerMs) => starve(name, at, mainMs, workerMs)),
        ),
        ...receivers.flatMap((name) =>
          pausesOf(random, longestMs, (at, mainMs, workerMs) =>
            starveReceivers(name, at, Math.max(mainMs, workerMs)),
          ),
        ),
      ],
      slackMs: 20_000,
      portDelayMs: random.below(20),
    };
  };

/** Pauses every replica in the same rhythm, each with its own phase, and sometimes irregularly. */
function inRhythm(random: Random, { alertmanagers }: Nodes): Plan {
  const pauseMs = between(random, 1_000, pick(random, [1_500, 1_500, 8_000]));
  const runMs = between(random, 100, pick(random, [450, 450, 1_500]));
  const jitter = pick(random, [0, 0.5]);
  const vary = (ms: number): number => Math.round(ms * (1 + jitter * random.float()));
  const faults: Fault[] = [];
  for (const name of alertmanagers) {
    for (let at = FIRST_MS + random.below(pauseMs + runMs); at < LAST_MS;) {
      const forMs = vary(pauseMs);
      faults.push(starve(name, at, forMs, forMs));
      at += forMs + vary(runMs);
    }
  }
  return { faults, slackMs: 10 * pauseMs };
}

/** The share is enough for the idle cluster, but not for exchanging the whole log after each pause. */
function throttled(random: Random, { alertmanagers }: Nodes): Plan {
  const cores = pick(random, [0.02, 0.03]);
  return {
    faults: [
      longLog(pick(random, alertmanagers), 800, 6_000),
      ...alertmanagers.map((name) => cpuLimit(name, cores, FIRST_MS)),
      pause(pick(random, alertmanagers), between(random, FIRST_MS, 200_000), between(random, 2_000, 10_000)),
    ],
    slackMs: 10_000,
  };
}

export const starvation: readonly Scenario[] = [
  {
    name: 'busy',
    about:
      'the machine is overloaded: threads pause all the time, too briefly for a replica to count as absent',
    isOnlyNightly: false,
    topology: threeReplicas,
    plan: planWith(SHORT_MS),
  },
  {
    name: 'starved',
    about: 'the machine is overloaded: threads pause all the time, some of them for seconds',
    isOnlyNightly: false,
    topology: threeReplicas,
    plan: planWith(LONG_MS),
  },
  {
    name: 'rhythm',
    about: 'all replicas pause again and again for more than a second, and hardly ever run at the same time',
    isOnlyNightly: false,
    topology: (random) => ({
      ...threeReplicas(random),
      groupIntervalMs: pick(random, [7_000, 20_000, 60_000]),
    }),
    plan: inRhythm,
  },
  {
    name: 'throttled',
    about: 'the replicas have a long notification log and a few percent of a core, and one of them pauses',
    isOnlyNightly: false,
    topology: (random) => ({ ...threeReplicas(random), groupIntervalMs: 60_000 }),
    plan: throttled,
  },
];
