/** The two ways in which the problems of a story become alerts: a data source for rules, and a Prometheus server. */
import type { Fault } from '../faults.ts';
import type { Universe } from '../world/universe.ts';
import type { WebServer } from '../world/virtual-http.ts';
import { contains } from './spans.ts';
import { nameOf, teamOf, type Problem, type Story } from './story.ts';

const SERIES = 100;
const RESOLVED_REPEATED_FOR_MS = 15 * 60_000;

/** Answers the queries of the rules, `vector(1)` and the count of its series. */
export function dataSource(
  { world }: Universe,
  { problems, sourceOutages }: Pick<Story, 'problems' | 'sourceOutages'>,
): WebServer {
  const wallStart = world.clock.wall() - world.now;
  return ({ body }) => {
    const outage = sourceOutages.find((each) => contains(each, world.now))?.kind;
    if (outage === 'hangs') return 'hang';
    if (outage === 'refuses') return 'reset';
    const form = new URLSearchParams(body);
    const [query, time] = [form.get('query') ?? '', Number(form.get('time'))];
    const sample = (metric: object, value: number): object => ({ metric, value: [time, String(value)] });
    const samples = (): readonly object[] => {
      if (query === 'vector(1)') return [sample({}, 1)];
      if (outage === 'empty') return [];
      if (!query.startsWith('problem')) return [sample({}, SERIES)];
      return problems
        .filter(({ group }) => query.includes(`"${group}"`))
        .filter(({ episodes }) => episodes.some((each) => contains(each, time * 1000 - wallStart)))
        .map(({ instance }) => sample({ instance }, 1));
    };
    const data = { resultType: 'vector', result: samples() };
    return { status: 200, body: JSON.stringify({ status: 'success', data }) };
  };
}

/** This decides which replicas a request reaches. See `Script`. */
interface Paths {
  readonly faults: readonly Fault[];
  readonly isBalanced: boolean;
  readonly isSenderCutOff: boolean;
}

/**
 * Sends each change at once, and everything again after `resendMs`. Behind a load balancer, each request reaches
 * only one replica. Returns `Story.reports`, which fills while the world runs.
 */
export function startPrometheus(
  { alertmanagers, world }: Universe,
  story: Pick<Story, 'lengthMs' | 'problems' | 'senderOutages' | 'senderSkewMs' | 'timers'>,
  { faults, isBalanced, isSenderCutOff }: Paths,
): Story['reports'] {
  const { lengthMs, senderOutages, senderSkewMs, timers } = story;
  const problems = story.problems.filter(({ sender }) => sender === 'prometheus');
  const reports = new Map(problems.map((problem) => [nameOf(problem), [] as number[]]));
  const random = world.random.fork('load balancer');
  const time = (at: number): Date => new Date(world.clock.wall() - world.now + senderSkewMs + at);
  const partitions = faults.filter(({ kind }) => kind === 'partition');
  const stops = faults.filter(({ kind }) => kind === 'crash' || kind === 'restart');
  const send = (due: readonly Problem[]): void => {
    const { now } = world;
    const cutOff = partitions.find(({ at, until }) => isSenderCutOff && at <= now && now < until)?.nodes;
    const up = alertmanagers.filter(({ name, state }) => state === 'up' && cutOff?.includes(name) !== true);
    if (up.length === 0 || senderOutages.some((each) => contains(each, now))) return;
    const targets = isBalanced ? up.splice(random.below(up.length), 1) : up;
    // Peers ask for a repeat only when their own copy times out, so its replica must still be connected then (ADR 70).
    const staysConnected = ({ name }: { readonly name: string }): boolean =>
      !stops.some(({ nodes, at }) => nodes.includes(name) && now <= at && at < now + timers.validMs);
    const keepers = targets.filter(staysConnected);
    const isOnEachSide = partitions
      .filter(({ at, until }) => at < now + timers.validMs && now < until)
      .every(({ nodes }) => new Set(keepers.map(({ name }) => nodes.includes(name))).size === 2);
    const isKept = alertmanagers.length === 1 || (keepers.length > 0 && isOnEachSide);
    const alerts = due.flatMap((problem) => {
      const episode = problem.episodes.findLast(({ from }) => from <= now);
      if (episode === undefined || now > episode.until + RESOLVED_REPEATED_FOR_MS) return [];
      const isFiring = now < episode.until;
      if (isFiring && isKept) reports.get(nameOf(problem))?.push(now);
      const labels = { alertname: problem.group, instance: problem.instance, team: teamOf(problem.group) };
      return {
        labels,
        startsAt: time(episode.from),
        endsAt: time(isFiring ? now + timers.validMs : episode.until),
      };
    });
    if (alerts.length > 0) for (const replica of targets) void replica.post('/api/v2/alerts', alerts);
  };
  for (const problem of problems)
    for (const { from, until } of problem.episodes)
      for (const at of [from, until]) world.at(at, () => send([problem]));
  for (let at = timers.resendMs; at < lengthMs; at += timers.resendMs) world.at(at, () => send(problems));
  return reports;
}
