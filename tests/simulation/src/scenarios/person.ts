/** Invents worlds in which people work. Each scenario adds one kind of trouble to everyday life. */
import type { Random } from '@tocsin/kernel';
import {
  between,
  clockJump,
  crash,
  partition,
  pause,
  pick,
  replace,
  restart,
  sinkFault,
  type Fault,
} from '../faults.ts';
import type { Script } from '../person/play.ts';
import { VALID_MS } from '../guarantee/expectations.ts';
import type { Span } from '../guarantee/story.ts';
import { CAUSE, CRITICAL, type Trouble } from '../person/story.ts';
import type { PersonScenario } from '../run.ts';
import { timings } from '../timings.ts';

const MINUTE_MS = 60_000;
/** The cluster has formed by then. */
const FIRST_MS = 40_000;
const LENGTH_MS = 15 * MINUTE_MS;
const GROUPS = ['DiskFull', 'HighLatency'];
const INSTANCES = ['host-0', 'host-1', 'host-2'];

const isOneIn = (random: Random, count: number): boolean => random.below(count) === 0;

/** Returns spans that follow each other. Their lengths and gaps are each below one of the given limits. */
function spans(
  random: Random,
  endMs: number,
  lengthsMs: readonly number[],
  gapsMs: readonly number[],
): Span[] {
  const upTo = (limits: readonly number[]): number => between(random, 1_000, pick(random, limits));
  const result: Span[] = [];
  for (let from = FIRST_MS + random.below(5 * MINUTE_MS); from < endMs;) {
    const until = from + upTo(lengthsMs);
    result.push({ from, until });
    from = until + upTo(gapsMs);
  }
  return result;
}

/** Alerts fire, flap and end. People silence and acknowledge them, and nothing fails. */
function everyday(random: Random, lengthMs: number = LENGTH_MS): Script {
  // In a restless world, the next change soon corrects a missing message, so some worlds must be calm.
  const isRestless = isOneIn(random, 2);
  const trouble = (group: string, instance: string): Trouble => ({
    group,
    instance,
    sender: 'prometheus',
    timesOut: isOneIn(random.fork(`${group} ${instance}`), 8),
    episodes: isRestless
      ? spans(random, lengthMs, [60_000, 300_000, lengthMs], [4_000, 60_000, 400_000])
      : spans(random, lengthMs, [300_000, 300_000, 2 * lengthMs], [500_000]),
  });
  const troubles = GROUPS.flatMap((group) =>
    INSTANCES.slice(0, 1 + random.below(INSTANCES.length)).map((instance) => trouble(group, instance)),
  );
  if (isOneIn(random, 2)) troubles.push(trouble(CAUSE, pick(random, INSTANCES)));
  const silences = INSTANCES.filter(() => isOneIn(random, isRestless ? 2 : 6)).flatMap((of) =>
    spans(random, lengthMs, [60_000, 400_000], [600_000]).map((span) => ({
      ...span,
      kind: 'silence' as const,
      of,
      isExpired: isOneIn(random, 2),
    })),
  );
  const untilResolved = troubles.flatMap(({ instance, episodes }) =>
    episodes
      .filter(({ from, until }) => until - from > MINUTE_MS && isOneIn(random, isRestless ? 6 : 2))
      .map(({ from, until }) => ({
        kind: 'silence' as const,
        of: instance,
        from: between(random, from, until),
        until: until + random.below(4 * MINUTE_MS),
        isExpired: true,
      })),
  );
  const muteTimings = GROUPS.filter(() => isOneIn(random, 3)).map((of) => {
    const from = between(random, MINUTE_MS, lengthMs / 2);
    return { kind: 'timing' as const, of, from, until: from + random.below(5 * MINUTE_MS), isExpired: false };
  });
  const acknowledgements = troubles.flatMap(({ group, episodes }) =>
    episodes
      .filter(() => isOneIn(random, 2))
      .map((episode) => {
        const from = episode.from + between(random, 1_000, 90_000);
        return { group, from, until: from + pick(random, [2, 60, 60]) * MINUTE_MS };
      }),
  );
  const alertmanagers = 1 + random.below(3);
  return {
    lengthMs,
    topology: {
      alertmanagers,
      receivers: random.below(2),
      schedulers: 0,
      isStoreShared: isOneIn(random, 4),
      withCodecs: false,
    },
    timers: {
      ...timings,
      groupIntervalMs: pick(random, [30_000, 60_000, 120_000]),
      repeatIntervalMs: pick(random, [5, 240, 240]) * MINUTE_MS,
      escalateAfterMs: isOneIn(random, 3) ? undefined : pick(random, [100_000, 200_000]),
      notifiesAfterMute: isOneIn(random, 2),
    },
    isBalanced: isOneIn(random, 4),
    troubles,
    mutes: [...silences, ...untilResolved, ...muteTimings],
    acknowledgements,
    faults: [],
    isSenderCutOff: false,
    skewsMs: [],
    hasHeartbeat: isOneIn(random.fork('heartbeat'), 2),
    sourceOutages: [],
    senderOutages: [],
    resends: [],
  };
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index}`);

/** One process is down at a time. A disk is only lost if a peer has the same state. */
function restarts(random: Random, { lengthMs, topology }: Script): readonly Fault[] {
  const nodes = [...names('am', topology.alertmanagers), ...names('sch', topology.schedulers)];
  const faults: Fault[] = [];
  for (let at = between(random, FIRST_MS, 300_000); at < lengthMs; at += between(random, 120_000, 500_000)) {
    const node = pick(random, nodes);
    const canLoseDisk = node.startsWith('am') && topology.alertmanagers > 1;
    const fault = pick(random, canLoseDisk ? [crash, restart, replace] : [crash, restart]);
    faults.push(fault(node, at, between(random, 500, 30_000)));
  }
  return faults;
}

function withRestarts(random: Random): Script {
  const script = everyday(random);
  const senderOutages = isOneIn(random, 3) ? spans(random, script.lengthMs, [200_000], [900_000]) : [];
  return { ...script, faults: restarts(random, script), senderOutages };
}

function withFailingSource(random: Random): Script {
  const usual = everyday(random, 26 * MINUTE_MS);
  const kind = pick(random, ['refuses', 'refuses', 'hangs', 'empty'] as const);
  const from = kind !== 'empty' && isOneIn(random, 5) ? 0 : between(random, 2 * MINUTE_MS, 5 * MINUTE_MS);
  // Series that stay away for 15 minutes count as removed on purpose.
  const isLong = kind !== 'empty' && !isOneIn(random, 3);
  const until =
    from + (isLong ? between(random, 18, 30) * MINUTE_MS : between(random, 10_000, 10 * MINUTE_MS));
  const script: Script = {
    ...usual,
    topology: { ...usual.topology, schedulers: 1 + random.below(2) },
    // One group keeps its own sender, so that an alert that is held can inhibit one that is not.
    troubles: usual.troubles.map((each) => (each.group === GROUPS[0] ? each : { ...each, sender: 'rule' })),
    sourceOutages: [{ kind, from, until }],
  };
  return isOneIn(random, 3) ? { ...script, faults: restarts(random, script) } : script;
}

function withWrongReplicaClock(random: Random): Script {
  const script = everyday(random);
  const [wrong, skewMs] = [random.below(3), pick(random, [6, 6, 2, -2, -6]) * MINUTE_MS];
  return {
    ...script,
    topology: { ...script.topology, alertmanagers: 3 },
    skewsMs: [0, 1, 2].map((index) => (index === wrong ? skewMs : 0)),
  };
}

function withPeers(random: Random): Script {
  const script = everyday(random);
  return { ...script, topology: { ...script.topology, alertmanagers: 2 + random.below(2) } };
}

/** One replica at a time is cut off from the others, in one direction or in both. */
function partitions(random: Random, { lengthMs, topology }: Script): readonly Fault[] {
  const replicas = names('am', topology.alertmanagers);
  return spans(random, lengthMs, [20_000, 120_000, 400_000], [60_000, 400_000]).map(({ from, until }) => {
    const one = [pick(random, replicas)];
    const others = replicas.filter((name) => !one.includes(name));
    const [left, right] = isOneIn(random, 2) ? [one, others] : [others, one];
    return partition(left, right, from, until - from, isOneIn(random, 4));
  });
}

function withPartitions(random: Random): Script {
  const script = withPeers(random);
  return { ...script, faults: partitions(random, script), isSenderCutOff: isOneIn(random, 3) };
}

/** One clock is wrong at a time, because a majority of wrong clocks misleads the others. */
function jumps(random: Random, { lengthMs, topology }: Script): readonly Fault[] {
  return spans(random, lengthMs, [20_000, 300_000, lengthMs], [60_000, 400_000]).map(({ from, until }) => {
    const byMs = pick(random, [1, -1]) * pick(random, [0.5, 2, 6, 300]) * MINUTE_MS;
    return clockJump(pick(random, names('am', topology.alertmanagers)), byMs, from, until - from);
  });
}

function withClockJumps(random: Random): Script {
  const script = withPeers(random);
  const faults = jumps(random, script);
  const cuts = isOneIn(random, 3) ? partitions(random, script) : [];
  // Without a majority, replicas whose clocks differ exchange no alerts, so each needs its own repeats.
  const isBalanced = script.isBalanced && script.topology.alertmanagers > 2 && cuts.length === 0;
  return { ...script, isBalanced, faults: [...faults, ...cuts] };
}

/** No sender states an end, and all replicas pause when an alert times out. */
function withPausesAtTimeouts(random: Random): Script {
  const script = everyday(random, 20 * MINUTE_MS);
  const troubles = script.troubles.map((each) => ({ ...each, timesOut: true }));
  let calmAt = 0;
  const faults = troubles
    .flatMap(({ episodes }) => episodes)
    // The last repeat is a whole number of minutes after the start.
    .map(({ from, until }) => until - ((until - from) % (pick(random, [1, 2]) * MINUTE_MS)) + VALID_MS)
    .toSorted((left, right) => left - right)
    .flatMap((timeoutAt) => {
      const [at, forMs] = [timeoutAt - between(random, 3_000, 20_000), between(random, 30_000, MINUTE_MS)];
      if (at < calmAt) return [];
      calmAt = at + forMs + between(random, MINUTE_MS, 8 * MINUTE_MS);
      return names('am', script.topology.alertmanagers).map((name) => pause(name, at, forMs));
    });
  return { ...script, troubles, faults, hasHeartbeat: false, mutes: [] };
}

/** Prometheus sends nothing for minutes or for good. Sometimes the replicas pause again and again meanwhile. */
function withSilentSender(random: Random): Script {
  const usual = everyday(random);
  const from = between(random, 3 * MINUTE_MS, 6 * MINUTE_MS);
  const isForGood = isOneIn(random, 2);
  const lengthMs = (isForGood ? 78 : 35) * MINUTE_MS;
  const alertmanagers = isForGood ? 1 : 1 + random.below(2);
  const faults: Fault[] = [];
  if (isOneIn(random, 2))
    for (let at = from; at < lengthMs; at += between(random, MINUTE_MS, 2 * MINUTE_MS))
      faults.push(
        ...names('am', alertmanagers).map((name) => pause(name, at, between(random, 30_000, 50_000))),
      );
  return {
    ...usual,
    lengthMs,
    topology: { ...usual.topology, alertmanagers },
    senderOutages: [
      { from, until: isForGood ? lengthMs : from + between(random, MINUTE_MS, 10 * MINUTE_MS) },
    ],
    hasHeartbeat: !isOneIn(random, 4),
    faults,
  };
}

function withResend(random: Random): Script {
  const script = everyday(random);
  const outage = sinkFault('refuses', between(random, FIRST_MS, 200_000), between(random, 120_000, 400_000));
  const at = outage.until + between(random, 100, 20_000);
  return {
    ...script,
    // A fallback would be refused, too. A reminder after a mute would look like a duplicate.
    timers: { ...script.timers, escalateAfterMs: undefined, notifiesAfterMute: false },
    faults: [outage],
    resends: isOneIn(random, 2) ? [at] : [at, at + random.below(20)],
  };
}

/** The gaps between episodes are shorter and longer than `resolve_delay`, and log entries may expire within it. */
function withDamping(random: Random): Script {
  const usual = everyday(random, 25 * MINUTE_MS);
  const resolveDelayMs = pick(random, [0.5, 2, 5]) * MINUTE_MS;
  const script: Script = {
    ...usual,
    timers: { ...usual.timers, resolveDelayMs },
    troubles: usual.troubles.map((trouble) => ({
      ...trouble,
      episodes: spans(random, usual.lengthMs, [20_000, 200_000], [resolveDelayMs, resolveDelayMs, 1_200_000]),
    })),
    // Mutes excuse a missing end, so most worlds have none.
    mutes: isOneIn(random, 3) ? usual.mutes : [],
  };
  const acknowledgements = script.troubles.flatMap(({ group, episodes }) =>
    episodes
      .filter(() => isOneIn(random, 4))
      .map(({ from, until }) => ({
        group,
        from: between(random, from, until),
        until: until + 60 * MINUTE_MS,
      })),
  );
  const faultsOf = script.topology.alertmanagers > 1 && isOneIn(random, 2) ? partitions : restarts;
  return { ...script, acknowledgements, faults: isOneIn(random, 5) ? [] : faultsOf(random, script) };
}

/** Many groups change together, and the chat of the team gets digests. */
function withStorms(random: Random): Script {
  const script = everyday(random);
  const waves = spans(random, script.lengthMs, [20_000, 60_000, 300_000], [60_000, 200_000]);
  const troubles = names('Storm', 12).flatMap((name) =>
    INSTANCES.filter((instance) => isOneIn(random, instance === CRITICAL ? 4 : 2)).map(
      (instance): Trouble => ({
        group: name.replace('-', ''),
        instance,
        sender: 'prometheus',
        // Critical alerts also join groups that are waiting, or whose end is.
        episodes:
          instance === CRITICAL
            ? spans(random, script.lengthMs, [20_000, 120_000], [200_000])
            : waves.map(({ from, until }) => ({ from: from + random.below(1_000), until })),
      }),
    ),
  );
  return {
    ...script,
    timers: { ...script.timers, stormPerMinute: 1 + random.below(4) },
    troubles: [...script.troubles, ...troubles],
  };
}

function withStormsAndFaults(random: Random): Script {
  const script = withStorms(random);
  const canBeCut = script.topology.alertmanagers > 1 && isOneIn(random, 2);
  return { ...script, faults: (canBeCut ? partitions : restarts)(random, script) };
}

/** An alert that is suppressed while it waits for a digest is left out on purpose, so this world suppresses nothing. */
export function withRemedies(random: Random): Script {
  const script = withStorms(random);
  return {
    ...script,
    lengthMs: 10 * MINUTE_MS,
    timers: { ...script.timers, resolveDelayMs: pick(random, [0.5, 2, 2, 5]) * MINUTE_MS },
    troubles: script.troubles.filter(({ group }) => group !== CAUSE),
    mutes: [],
  };
}

/** Most restarts hit a digest that is waiting. */
function withRemediesAndRestarts(random: Random): Script {
  const script = withRemedies(random);
  const { troubles, timers, topology } = script;
  const wave = troubles.find(({ group, instance }) => !GROUPS.includes(group) && instance !== CRITICAL);
  let calmAt = 0;
  const faults = (wave?.episodes ?? []).flatMap(({ from }) => {
    const at = from + timers.groupWaitMs + random.below(15_000);
    if (at < calmAt) return [];
    const node = isOneIn(random, 3) ? pick(random, names('am', topology.alertmanagers)) : 'am-0';
    const fault = pick(random, [crash, crash, restart])(node, at, between(random, 500, 60_000));
    calmAt = fault.until + MINUTE_MS;
    return [fault];
  });
  return { ...script, faults };
}

const scenario = (name: string, about: string, script: (random: Random) => Script): PersonScenario => ({
  name,
  about,
  script,
  isOnlyNightly: false,
});

export const personScenarios: readonly PersonScenario[] = [
  scenario('person', 'alerts flap, and are silenced, inhibited, muted and acknowledged', everyday),
  scenario('person-restart', 'replicas restart and the sender pauses while people work', withRestarts),
  scenario('person-source', 'the data source fails, also for longer than 15 minutes', withFailingSource),
  scenario('person-clock', 'the clock of one of three replicas is wrong by minutes', withWrongReplicaClock),
  scenario('person-jump', 'the clock of a replica jumps, also while it is cut off', withClockJumps),
  scenario('person-partition', 'replicas are cut off from each other and from the sender', withPartitions),
  scenario('timeouts', 'all replicas pause when alerts time out', withPausesAtTimeouts),
  scenario('silent-sender', 'Prometheus sends nothing for minutes, or for over an hour', withSilentSender),
  scenario(
    'person-storm',
    'the chat gets digests while replicas restart or are cut off',
    withStormsAndFaults,
  ),
  scenario('person-resend', 'people resend all dead letters after a receiver was repaired', withResend),
  scenario('person-damping', 'ends are delayed while replicas restart or are cut off', withDamping),
  { ...scenario('remedies', 'ends are delayed and the chat gets digests', withRemedies), isCompared: true },
  {
    ...scenario('remedies-restart', 'replicas restart while ends and digests wait', withRemediesAndRestarts),
    isCompared: true,
  },
];
