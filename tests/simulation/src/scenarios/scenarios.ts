/** All scenarios: which processes take part, and which faults happen when. */
import {
  between,
  busFault,
  clog,
  crash,
  databaseOutage,
  diskFault,
  farApart,
  hang,
  limitingSink,
  loss,
  lostAnswers,
  noUdp,
  partition,
  pause,
  pick,
  reload,
  replace,
  restart,
  sinkFault,
  slowSink,
  sourceOutage,
  stall,
  succeed,
  type Fault,
} from '../faults.ts';
import type { Random } from '@tocsin/kernel';
import type { AnyScenario, Nodes, Plan, Scenario } from '../run.ts';
import { PROBED_MS } from '../story-of.ts';
import { STORM_WAIT_MS, timings } from '../timings.ts';
import { DISCOVERED_AFTER_MS, type Targets } from '../world/prometheus.ts';
import type { Topology } from '../world/universe.ts';
import { cellScenarios } from './cells.ts';
import { personScenarios } from './person.ts';
import { starvation } from './starvation.ts';

const usual = (random: Random): Topology => ({
  alertmanagers: 2 + random.below(3),
  receivers: 2,
  schedulers: 1 + random.below(2),
  isStoreShared: random.below(4) === 0,
  withCodecs: false,
});

/** Faults begin when all processes are running, and end early enough to recover. */
const FIRST_MS = 40_000;
const LAST_MS = 440_000;

/** Creates consecutive faults that never overlap. */
function oneByOne(random: Random, gapMs: readonly [number, number], make: (at: number) => Fault): Fault[] {
  const faults: Fault[] = [];
  let at = between(random, FIRST_MS, FIRST_MS + 60_000);
  while (at < LAST_MS) {
    const fault = make(at);
    faults.push(fault);
    at = fault.until + between(random, ...gapMs);
  }
  return faults;
}

const scenario = (
  name: string,
  about: string,
  plan: (random: Random, nodes: Nodes) => Plan,
  topology: (random: Random) => Topology = usual,
): Scenario => ({ name, about, plan, topology, isOnlyNightly: false });

const onlyNightly = (each: Scenario): Scenario => ({ ...each, isOnlyNightly: true });

const calm: Scenario = scenario('calm', 'nothing goes wrong', (random) => ({
  faults: [],
  portDelayMs: random.below(50),
}));

const embedded: Scenario = scenario(
  'embedded',
  'nothing goes wrong, and every alertmanager has its receivers in its own process',
  (random) => ({ faults: [], portDelayMs: random.below(50) }),
  (random) => ({ ...usual(random), receivers: 0 }),
);

const codecs: Scenario = scenario(
  'codecs',
  'nothing goes wrong, and every call carries real protobuf bytes',
  () => ({ faults: [] }),
  (random) => ({ ...usual(random), withCodecs: true }),
);

const lossy: Scenario = scenario('loss', 'packets are lost, duplicated and reordered', (random) => ({
  faults: [loss(0.05 + random.float() * 0.25, random.float() * 0.3, FIRST_MS, LAST_MS - FIRST_MS)],
  portDelayMs: random.below(50),
}));

export const partitioned: Scenario = scenario(
  'partition',
  'alertmanagers are disconnected from each other, in one or both directions, and reconnect',
  (random, { alertmanagers }) => ({
    isSilenceExpired: true,
    faults: oneByOne(random, [40_000, 80_000], (at) => {
      const cut = 1 + random.below(alertmanagers.length - 1);
      const shuffled = alertmanagers.toSorted(() => random.float() - 0.5);
      const isOneWay = random.below(3) === 0;
      return partition(
        shuffled.slice(0, cut),
        shuffled.slice(cut),
        at,
        between(random, 5_000, 90_000),
        isOneWay,
      );
    }),
  }),
);

const paused: Scenario = scenario(
  'pause',
  'processes or single threads pause, then catch up',
  (random, { alertmanagers, schedulers }) => ({
    faults: oneByOne(random, [15_000, 60_000], (at) => {
      const forMs = between(random, 500, 40_000);
      const node = pick(random, alertmanagers);
      switch (random.below(4)) {
        case 0:
          return stall(node, 'main', at, Math.min(forMs, 25_000));
        case 1:
          return stall(node, 'worker', at, Math.min(forMs, 25_000));
        case 2:
          return pause(pick(random, schedulers), at, forMs);
        default:
          return pause(node, at, forMs);
      }
    }),
  }),
);

const crashed: Scenario = scenario(
  'crash',
  'alertmanagers are killed and restarted',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [30_000, 80_000], (at) =>
      crash(pick(random, alertmanagers), at, between(random, 500, 60_000)),
    ),
    portDelayMs: random.below(20),
  }),
);

const skewed: Scenario = scenario(
  'skew',
  'the wall clocks of the alertmanagers disagree',
  (random, { alertmanagers }) => ({
    faults: [],
    skewMs: new Map(alertmanagers.map((name) => [name, between(random, -5_000, 5_000)])),
    slackMs: 10_000,
  }),
);

const restarted: Scenario = scenario(
  'restart',
  'every alertmanager is restarted gracefully, one after the other',
  (random, { alertmanagers }) => {
    const start = between(random, FIRST_MS, FIRST_MS + 120_000);
    return {
      faults: alertmanagers.map((name, index) =>
        restart(name, start + index * between(random, 40_000, 60_000), between(random, 500, 10_000)),
      ),
    };
  },
);

const receiversCrashed: Scenario = scenario(
  'receivers-crash',
  'receivers replicas are killed, paused or restarted; answers are lost; the webhook is slow or fails',
  (random, { receivers }) => ({
    faults: oneByOne(random, [20_000, 60_000], (at) => {
      const node = pick(random, receivers);
      const forMs = between(random, 1_000, 40_000);
      switch (random.below(6)) {
        case 0:
          return pause(node, at, forMs);
        case 1:
          return restart(node, at, Math.min(forMs, 5_000));
        case 2:
          return pick(random, [
            sinkFault('fails', at, forMs),
            sinkFault('limits', at, forMs),
            slowSink(3_000, at, forMs),
          ]);
        case 3:
          return lostAnswers(0.3, at, forMs);
        default:
          return crash(node, at, forMs);
      }
    }),
    slackMs: 30_000,
  }),
);

const alone: Scenario = scenario(
  'alone',
  'a single alertmanager without peers is killed and restarted, and only has the data on its disk',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [30_000, 200_000], (at) =>
      crash(pick(random, alertmanagers), at, between(random, 500, 30_000)),
    ),
  }),
  (random) => ({ ...usual(random), alertmanagers: 1 }),
);

const swizzled: Scenario = scenario(
  'swizzle',
  'packets of some alertmanagers are held back and released all at once; disks fail',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [20_000, 50_000], (at) => {
      const node = pick(random, alertmanagers);
      const forMs = between(random, 1_000, 20_000);
      return random.below(3) === 0
        ? diskFault(node, 'refuses', at, forMs)
        : clog(alertmanagers.slice(0, 1 + random.below(alertmanagers.length)), at, forMs);
    }),
  }),
);

/** Uses either separate receivers replicas or receivers within each alertmanager. */
const eitherReceivers = (random: Random): Topology => ({
  ...usual(random),
  receivers: random.below(2) === 0 ? 0 : 2,
});

const slow: Scenario = scenario(
  'slow',
  'the webhook is so slow that the next replica has its turn before it answers',
  (random) => {
    const answerMs = between(random, 3_000, 25_000);
    return { faults: [slowSink(answerMs, FIRST_MS, LAST_MS - FIRST_MS)], slackMs: answerMs };
  },
  eitherReceivers,
);

const interrupted: Scenario = scenario(
  'interrupted',
  'alertmanagers are killed or paused while the webhook is slow',
  (random, { alertmanagers }) => {
    const answerMs = between(random, 200, 12_000);
    const faults = oneByOne(random, [20_000, 60_000], (at) => {
      const node = pick(random, alertmanagers);
      return random.below(2) === 0
        ? crash(node, at, between(random, 500, 40_000))
        : pause(node, at, between(random, 3_000, 15_000));
    });
    return { faults: [slowSink(answerMs, 0, LAST_MS), ...faults], slackMs: answerMs };
  },
  eitherReceivers,
);

/** Many groups flush all the time, and turns are as far apart as by default. */
const withLongTurns = (random: Random): Topology => ({
  ...usual(random),
  alertmanagers: 2 + random.below(2),
  receivers: 0,
  schedulers: 1,
  instances: 12,
  groupIntervalMs: 20_000,
  peerTimeoutMs: 15_000,
});

const takeover: Scenario = scenario(
  'takeover',
  'all alertmanagers but the last are killed again and again, also while their requests hang',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [10_000, 20_000], (at) => crash('', at, between(random, 8_000, 15_000))).flatMap(
      ({ at, until }) => {
        const hangMs = pick(random, [0, 8_000]);
        const killed = alertmanagers.slice(0, -1);
        return killed.flatMap((name) => [hang(name, at - hangMs, hangMs), crash(name, at, until - at)]);
      },
    ),
    slackMs: 30_000,
  }),
  withLongTurns,
);

const firstPauses: Scenario = scenario(
  'first-pauses',
  'the first alertmanager pauses again and again, and wakes with flushes that its peers have sent',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [8_000, 15_000], (at) =>
      pause(alertmanagers[0] ?? '', at, between(random, 5_000, 20_000)),
    ),
    slackMs: 30_000,
  }),
  withLongTurns,
);

const firstHangs: Scenario = scenario(
  'first-hangs',
  'the requests of the first alertmanager hang, while the others reach the webhook',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [10_000, 40_000], (at) =>
      hang(alertmanagers[0] ?? '', at, between(random, 30_000, 200_000)),
    ),
    slackMs: 60_000,
  }),
  (random) => ({ ...usual(random), alertmanagers: 2 + random.below(2), receivers: 0, instances: 6 }),
);

const firstUnreached: Scenario = scenario(
  'first-unreached',
  'the schedulers cannot reach the first alertmanager, and replicas exchange no alerts',
  (_, { alertmanagers, schedulers }) => ({
    faults: [partition(schedulers, alertmanagers.slice(0, 1), 0, 2 * LAST_MS)],
  }),
  (random) => ({ ...usual(random), exchangesAlerts: false }),
);

const failing: Scenario = scenario(
  'failing',
  'the webhook rejects everything, hangs or works, each for a while',
  (random) => ({
    faults: oneByOne(random, [0, 60_000], (at) =>
      sinkFault(pick(random, ['fails', 'limits', 'hangs'] as const), at, between(random, 3_000, 50_000)),
    ),
    slackMs: 60_000,
  }),
  eitherReceivers,
);

const destinationUnreachable: Scenario = scenario(
  'away',
  'the webhook is unreachable, hangs, or limits the rate for minutes',
  (random) => {
    const at = between(random, FIRST_MS, 150_000);
    const forMs = between(random, 90_000, 240_000);
    const retryAfterSeconds = between(random, 5, 90);
    if (random.below(3) === 0) {
      const recoveryMs = retryAfterSeconds * 1_000 + PROBED_MS;
      return { faults: [{ recoveryMs, ...limitingSink(retryAfterSeconds, at, forMs) }], slackMs: recoveryMs };
    }
    const mode = pick(random, ['fails', 'hangs'] as const);
    // A hanging attempt only ends with its flush.
    const recoveryMs = PROBED_MS + (mode === 'hangs' ? timings.groupIntervalMs : 0);
    return { faults: [{ recoveryMs, ...sinkFault(mode, at, forMs) }], slackMs: recoveryMs };
  },
  eitherReceivers,
);

const digests: Scenario = scenario(
  'digests',
  'a chat is unreachable while dozens of groups have notifications for it, and a replica dies when it is reachable again',
  (random, { alertmanagers, receivers }) => {
    const at = between(random, FIRST_MS, 120_000);
    const away = sinkFault(
      pick(random, ['fails', 'hangs', 'limits'] as const),
      at,
      between(random, 90_000, 180_000),
    );
    const node = pick(random, [...alertmanagers, ...receivers]);
    const killedAt = away.until + between(random, 0, 6_000);
    const faults =
      random.below(3) === 0 ? [away] : [away, crash(node, killedAt, between(random, 500, 20_000))];
    return { faults, slackMs: 90_000 };
  },
  (random) => ({
    ...eitherReceivers(random),
    alertmanagers: 2 + random.below(2),
    schedulers: 1,
    toChat: true,
    instances: 40,
  }),
);

const storm: Scenario = scenario(
  'storm',
  'a chat gets digests of dozens of groups, while replicas die, pause and are cut off, and the chat fails',
  (random, { alertmanagers }) => {
    const faults = oneByOne(random, [20_000, 90_000], (at) => {
      const forMs = between(random, 500, 30_000);
      const node = pick(random, alertmanagers);
      const others = alertmanagers.filter((name) => name !== node);
      return pick(random, [
        crash(node, at, forMs),
        restart(node, at, forMs / 10),
        pause(node, at, forMs),
        partition([node], others, at, forMs, random.below(3) === 0),
        loss(random.float() / 3, random.float() / 3, at, forMs),
        sinkFault(pick(random, ['fails', 'limits', 'hangs'] as const), at, forMs),
      ]);
    });
    const isFailing = faults.some(({ kind }) => kind === 'unreachable');
    return { faults, slackMs: STORM_WAIT_MS + (isFailing ? 60_000 : 0), portDelayMs: random.below(50) };
  },
  (random) => ({
    ...eitherReceivers(random),
    alertmanagers: 2 + random.below(2),
    schedulers: 1,
    toChat: true,
    hasStormDigest: true,
    instances: 25,
  }),
);

const oneWay: Scenario = scenario(
  'one-way',
  'one alertmanager can only send or only receive messages for a while',
  (random, { alertmanagers }) => ({
    isSilenceExpired: true,
    faults: oneByOne(random, [40_000, 80_000], (at) => {
      const one = pick(random, alertmanagers);
      const others = alertmanagers.filter((name) => name !== one);
      const [from, to] = random.below(2) === 0 ? [[one], others] : [others, [one]];
      return partition(from, to, at, between(random, 5_000, 60_000), true);
    }),
  }),
);

const withoutUdp: Scenario = scenario(
  'no-udp',
  'UDP is blocked from the start or for a while, but TCP works',
  (random) => {
    const at = random.below(2) === 0 ? 0 : between(random, FIRST_MS, 200_000);
    return { faults: [noUdp(at, between(random, 60_000, LAST_MS - at))] };
  },
);

const far: Scenario = scenario(
  'far',
  'the replicas are on different continents, and UDP is blocked after some time',
  (random) => {
    const at = between(random, FIRST_MS, 200_000);
    return {
      faults: [farApart(between(random, 50, 300)), noUdp(at, LAST_MS - at)],
    };
  },
);

const mixed: Scenario = scenario(
  'mixed',
  'some alertmanagers are foreign peers, and any of them is restarted now and then',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [40_000, 90_000], (at) =>
      restart(pick(random, alertmanagers), at, between(random, 500, 10_000)),
    ),
    portDelayMs: random.below(20),
  }),
  (random) => {
    const topology = usual(random);
    const foreign = Array.from({ length: topology.alertmanagers }, (_, index) => index).filter(
      () => random.below(2) === 0,
    );
    return { ...topology, foreign: foreign.length === 0 ? [0] : foreign };
  },
);

const onBus: Scenario = scenario(
  'bus',
  'the alertmanagers use a bus that is sometimes unreachable or hangs, and one of them is killed',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [30_000, 80_000], (at) =>
      random.below(3) === 0
        ? crash(pick(random, alertmanagers), at, between(random, 500, 60_000))
        : busFault(pick(random, ['away', 'hangs'] as const), at, between(random, 200, 90_000)),
    ),
    portDelayMs: random.below(20),
  }),
  (random) => ({ ...usual(random), onBus: true }),
);

const many: Scenario = onlyNightly(
  scenario(
    'many',
    'there are up to 16 alertmanagers; packets are lost, and one is killed or restarted',
    (random, { alertmanagers }) => {
      const node = pick(random, alertmanagers);
      const at = between(random, FIRST_MS, 200_000);
      return {
        faults: [
          loss(random.float() * 0.2, 0, 0, LAST_MS),
          random.below(2) === 0 ? crash(node, at, between(random, 500, 60_000)) : restart(node, at, 2_000),
        ],
      };
    },
    (random) => ({ ...usual(random), alertmanagers: between(random, 5, 17) }),
  ),
);

const databaseLost: Scenario = scenario(
  'database',
  'the database is unreachable for a minute and more, and all alertmanagers are killed meanwhile',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [60_000, 100_000], (at) =>
      databaseOutage(at, between(random, 60_000, 90_000)),
    ).flatMap((away) => {
      const killedAt = away.at + between(random, 15_000, 35_000);
      return [away, ...alertmanagers.map((name) => crash(name, killedAt, between(random, 500, 5_000)))];
    }),
    // Each start waits for the database first.
    slackMs: 20_000,
  }),
  (random) => ({ ...usual(random), isStoreShared: true }),
);

const replaced: Scenario = scenario(
  'replaced',
  'alertmanagers are killed and restarted with an empty disk, and only have the data of their peers',
  (random, { alertmanagers }) => ({
    isSilenceExpired: true,
    faults: oneByOne(random, [40_000, 80_000], (at) =>
      replace(pick(random, alertmanagers), at, between(random, 500, 60_000)),
    ),
    portDelayMs: random.below(20),
  }),
);

const reloaded: Scenario = scenario(
  'reload',
  'the configuration changes again and again while the webhook is slow or fails',
  (random, { alertmanagers }) => {
    const answerMs = between(random, 5, 8_000);
    const faults = oneByOne(random, [3_000, 60_000], (at) =>
      random.below(3) === 0
        ? sinkFault(pick(random, ['fails', 'hangs'] as const), at, between(random, 1_000, 30_000))
        : reload(
            alertmanagers,
            ['Other', 'Another', 'Third'].slice(random.below(4)),
            at,
            alertmanagers.map(() => random.below(1_000)),
          ),
    );
    return { faults: [slowSink(answerMs, 0, LAST_MS), ...faults], slackMs: answerMs + 60_000 };
  },
  eitherReceivers,
);

const schedulersLost: Scenario = scenario(
  'schedulers',
  'one scheduler at a time is killed, restarted, paused or cut off, or the data source is unreachable',
  (random, { schedulers, alertmanagers }) => ({
    faults: oneByOne(random, [40_000, 80_000], (at) => {
      const node = pick(random, schedulers);
      const forMs = between(random, 1_000, 90_000);
      switch (random.below(5)) {
        case 0:
          return pause(node, at, forMs);
        case 1:
          return restart(node, at, Math.min(forMs, 5_000));
        case 2:
          return partition([node], alertmanagers.slice(0, 1 + random.below(alertmanagers.length)), at, forMs);
        case 3:
          return sourceOutage(at, forMs);
        default:
          return crash(node, at, forMs);
      }
    }),
  }),
  (random) => ({ ...usual(random), schedulers: 2 }),
);

/** Only Prometheus servers send alerts, and not every alert reaches every replica. */
const pushedBy =
  (prometheus: Targets) =>
  (random: Random): Topology => ({
    ...usual(random),
    alertmanagers: 3,
    schedulers: 0,
    prometheus,
  });

const balanced: Scenario = scenario(
  'load-balancer',
  'a load balancer sends each request to a random replica',
  (random) => ({ faults: [], portDelayMs: random.below(20) }),
  pushedBy('load-balancer'),
);

const balancedAndCrashed: Scenario = scenario(
  'load-balancer-crash',
  'a load balancer sends each request to a random replica, and replicas are paused or killed',
  (random, { alertmanagers }) => ({
    faults: oneByOne(random, [40_000, 80_000], (at) =>
      pick(random, [crash, replace, pause])(pick(random, alertmanagers), at, between(random, 500, 60_000)),
    ),
  }),
  pushedBy('load-balancer'),
);

const deadPrometheus: Scenario = scenario(
  'dead-prometheus',
  'Prometheus is down for longer than its alerts are valid, and a replica may be killed meanwhile',
  (random, { alertmanagers }) => {
    const from = between(random, FIRST_MS, 130_000);
    const killed = crash(
      pick(random, alertmanagers),
      from + random.below(280_000),
      between(random, 500, 30_000),
    );
    return {
      faults: random.below(2) === 0 ? [] : [killed],
      senderOutages: [{ from, until: from + between(random, 245_000, 310_000) }],
    };
  },
  (random) => pushedBy(pick(random, ['all', 'load-balancer'] as const))(random),
);

const unknownReplica: Scenario = scenario(
  'unknown-replica',
  'another replica starts with the shared database, and the senders find it minutes later',
  (random, { alertmanagers }) => ({
    faults: [crash(alertmanagers.at(-1) ?? '', 0, between(random, FIRST_MS, 200_000))],
  }),
  (random) => ({ ...pushedBy('discovery')(random), alertmanagers: 4, isStoreShared: true }),
);

const rolled: Scenario = scenario(
  'rolling-replacement',
  'each replica is replaced by an empty one, which the senders find minutes later',
  (random, { alertmanagers }) => {
    const start = between(random, FIRST_MS, 100_000);
    // The senders always know at least one of the replicas.
    const gapMs = DISCOVERED_AFTER_MS / 2 + between(random, 40_000, 50_000);
    return {
      faults: alertmanagers.map((name, index) =>
        succeed(name, start + index * gapMs, between(random, 500, 5_000)),
      ),
    };
  },
  (random) => ({ ...pushedBy('discovery')(random), isStoreShared: false }),
);

/** Combines faults that no other scenario combines. */
const anything: Scenario = onlyNightly(
  scenario(
    'anything',
    'all kinds of faults follow each other and affect any process',
    (random, { alertmanagers, receivers, schedulers }) => {
      const answerMs = between(random, 5, pick(random, [50, 6_000, 15_000]));
      const faults = oneByOne(random, [2_000, 40_000], (at) => {
        const forMs = between(random, 500, 50_000);
        const node = pick(random, alertmanagers);
        const others = alertmanagers.filter((name) => name !== node);
        return pick(random, [
          crash(node, at, forMs),
          crash(pick(random, [...receivers, ...schedulers]), at, forMs),
          replace(node, at, forMs),
          restart(node, at, forMs / 10),
          pause(pick(random, [...alertmanagers, ...receivers, ...schedulers]), at, forMs),
          stall(node, pick(random, ['main', 'worker'] as const), at, forMs / 2),
          partition([node], others, at, forMs, random.below(3) === 0),
          loss(random.float() / 3, random.float() / 3, at, forMs),
          clog([node], at, forMs / 2),
          sinkFault(pick(random, ['fails', 'limits', 'hangs'] as const), at, forMs),
          diskFault(node, 'refuses', at, forMs),
          reload(alertmanagers, pick(random, [[], ['Other']]), at, [0, 300, 600]),
          lostAnswers(0.3, at, forMs),
          sourceOutage(at, forMs),
        ]);
      });
      return {
        faults: [slowSink(answerMs, 0, LAST_MS), ...faults],
        slackMs: answerMs + 60_000,
        portDelayMs: random.below(50),
        isSilenceExpired: random.below(2) === 0,
      };
    },
    eitherReceivers,
  ),
);

export const scenarios: readonly AnyScenario[] = [
  calm,
  embedded,
  codecs,
  lossy,
  partitioned,
  paused,
  crashed,
  skewed,
  restarted,
  receiversCrashed,
  swizzled,
  alone,
  slow,
  interrupted,
  takeover,
  firstPauses,
  firstHangs,
  firstUnreached,
  failing,
  destinationUnreachable,
  digests,
  storm,
  oneWay,
  withoutUdp,
  far,
  mixed,
  onBus,
  many,
  databaseLost,
  replaced,
  reloaded,
  schedulersLost,
  ...starvation,
  balanced,
  balancedAndCrashed,
  deadPrometheus,
  unknownReplica,
  rolled,
  anything,
  ...personScenarios,
  ...cellScenarios,
];
