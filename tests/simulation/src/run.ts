/**
 * @module simulation/run
 *
 * Runs one simulation. It depends only on the scenario and the seed, so the same pair always gives the same
 * trace. A seed is therefore a complete bug report.
 */
import { seededRandom, type Random } from '@tocsin/kernel';
import { judgeCells } from './cells/judge.ts';
import { CellStage, type StageOptions } from './cells/stage.ts';
import { bounded } from './checkers/bounded.ts';
import type { Checker, Evidence, PlannedSilence, Violation } from './checkers/checker.ts';
import { converged } from './checkers/converged.ts';
import { counted } from './checkers/counted.ts';
import { inhibited } from './checkers/inhibited.ts';
import { watchTraffic } from './checkers/quiet-again.ts';
import { watchProblems } from './checkers/shown.ts';
import { silenceObeyed } from './checkers/silence-obeyed.ts';
import { stormBound } from './checkers/storm-bound.ts';
import { pick, schedule, type Fault } from './faults.ts';
import { checkGuarantee } from './guarantee/guarantee.ts';
import { mechanismsIn } from './mechanisms.ts';
import { judge } from './person/person.ts';
import { play, type Script } from './person/play.ts';
import { compareWithoutRemedies } from './person/remedies.ts';
import { startTroubles } from './troubles-story.ts';
import { troublesFrom } from './workload.ts';
import type { Sending } from './world/prometheus.ts';
import { withoutRealWorld } from './world/real-world.ts';
import type { TraceLine } from './world/trace.ts';
import { Universe, type Topology } from './world/universe.ts';

interface Named {
  readonly name: string;
  readonly about: string;
  /** Too slow for the normal tests. */
  readonly isOnlyNightly: boolean;
}

/** People silence, acknowledge and resend in such a scenario. Only the guarantee and `person.ts` judge it. */
export interface PersonScenario extends Named {
  script(random: Random): Script;
  /** The world is also compared with one that lacks `resolve_delay` and `storm_digest`. */
  readonly isCompared?: boolean;
}

/** Several cells with many tenants. The scenario causes its faults step by step, and `judgeCells` judges it. */
export interface CellScenario extends Named {
  readonly stage: StageOptions;
  play(stage: CellStage, random: Random): Promise<void>;
}

export type AnyScenario = Scenario | PersonScenario | CellScenario;

export interface Scenario extends Named {
  topology(random: Random): Topology;
  /** `nodes` contains the names of all processes. */
  plan(random: Random, nodes: Nodes): Plan;
}

export interface Nodes {
  readonly alertmanagers: readonly string[];
  readonly receivers: readonly string[];
  readonly schedulers: readonly string[];
}

export interface Plan {
  readonly faults: readonly Fault[];
  /** Clock errors by name of the process. */
  readonly skewMs?: ReadonlyMap<string, number>;
  /** Maximum delay of messages between the threads of an alertmanager. */
  readonly portDelayMs?: number;
  /** A silence may take this much longer to hold. */
  readonly slackMs?: number;
  /** Whether the silence is expired early, through another alertmanager than the one that created it. */
  readonly isSilenceExpired?: boolean;
  /** In these spans, Prometheus sends nothing. */
  readonly senderOutages?: Sending['outages'];
}

export interface RunReport {
  readonly scenario: string;
  readonly seed: number;
  readonly simulatedMs: number;
  readonly violations: readonly Violation[];
  /** Number of notifications that arrived. */
  readonly notifications: number;
  /** Reasons of acceptable duplicates, or what `compareWithoutRemedies` or `judgeCells` excuses. */
  readonly excused: readonly string[];
  /** The names of the mechanisms that have acted. */
  readonly mechanisms: readonly string[];
  readonly hash: string;
  readonly lines: readonly TraceLine[];
  readonly nodes: readonly string[];
  /** Command that replays the run. */
  readonly replay: string;
}

const LENGTH_MS = 8 * 60_000;
/** Time without faults at the end, for two push/pulls and all notifications that are still due. */
const QUIET_MS = 150_000;
const SIMULATED_MS = LENGTH_MS + QUIET_MS;

const checkers: readonly Checker[] = [stormBound, converged, silenceObeyed, bounded, counted, inhibited];

export function run(scenario: AnyScenario, seed: number): Promise<RunReport> {
  return withoutRealWorld(() => {
    if ('stage' in scenario) return runInCells(scenario, seed);
    return 'script' in scenario ? runForPerson(scenario, seed) : runInside(scenario, seed);
  });
}

async function runInCells(scenario: CellScenario, seed: number): Promise<RunReport> {
  const stage = new CellStage(scenario.stage, seed);
  const { universe, history } = stage;
  await stage.open();
  await scenario.play(stage, seededRandom(`${scenario.name} ${seed}`));
  await stage.close();
  const { violations, excused } = judgeCells(history, universe.world.now);
  return {
    ...reportOf(scenario, seed, universe),
    violations: [...stage.violations, ...violations, ...failedFeatures(universe)],
    notifications: history.messages.length,
    excused,
  };
}

async function runForPerson(scenario: PersonScenario, seed: number): Promise<RunReport> {
  const script = scenario.script(seededRandom(`${scenario.name} ${seed}`));
  const played = await play(script, seed);
  const { universe, messages } = played;
  const verdict = judge(played);
  const violations = [...verdict.violations, ...failedFeatures(universe)];
  const compared =
    scenario.isCompared === true ? await compareWithoutRemedies(script, seed, played) : undefined;
  violations.push(...(compared?.violations ?? []));
  const excused = [...verdict.excused, ...(compared?.excused ?? [])];
  return { ...reportOf(scenario, seed, universe), violations, notifications: messages.length, excused };
}

/** No feature throws. The alertmanager contains such errors, so a run would not show them otherwise. */
const failedFeatures = ({ trace }: Universe): Violation[] =>
  trace.lines
    .filter(({ text }) => text.startsWith('ERROR A feature failed'))
    .map(({ at, node, text }) => ({ claim: 'no feature throws', at, what: `${node}: ${text}` }));

const reportOf = (
  { name }: Named,
  seed: number,
  universe: Universe,
): Omit<RunReport, 'violations' | 'notifications' | 'excused'> => ({
  scenario: name,
  seed,
  simulatedMs: universe.world.now,
  mechanisms: mechanismsIn(universe),
  hash: universe.trace.hash,
  lines: universe.trace.lines,
  nodes: universe.processes.map((process) => process.name),
  replay: `npm run sim -- --scenario ${name} --seed ${seed} --trace`,
});

async function runInside(scenario: Scenario, seed: number): Promise<RunReport> {
  const random = seededRandom(`${scenario.name} ${seed}`);
  const topology = scenario.topology(random.fork('topology'));
  const troubles = troublesFrom(random.fork('workload'), LENGTH_MS, topology.instances ?? 3);
  const universe = new Universe({ seed, topology, troubles });
  const names = (processes: readonly { readonly name: string }[]): string[] =>
    processes.map(({ name }) => name);
  const nodes = {
    alertmanagers: names(universe.alertmanagers),
    receivers: names(universe.receivers),
    schedulers: names(universe.schedulers),
  };
  const plan = scenario.plan(random.fork('plan'), nodes);
  apply(universe, plan);
  const silences = plannedSilences(random.fork('silences'), nodes, plan.isSilenceExpired === true);
  for (const silence of silences) universe.world.at(silence.at, () => post(universe, silence));
  const storyOfRun = startTroubles(
    universe,
    topology,
    troubles,
    random.fork('prometheus'),
    plan.senderOutages,
  );
  const shown = watchProblems(universe, SIMULATED_MS);
  const quietAgain = watchTraffic(universe, SIMULATED_MS);
  universe.start();
  await universe.world.run(SIMULATED_MS);
  const evidence: Evidence = {
    universe,
    troubles,
    faults: plan.faults,
    silences,
    slackMs: plan.slackMs ?? 0,
    lengthMs: SIMULATED_MS,
  };
  const verdict = checkGuarantee(storyOfRun(plan, silences));
  const violations = [...verdict.violations, ...failedFeatures(universe)];
  for (const check of [...checkers, shown, quietAgain]) violations.push(...(await check(evidence)));
  return {
    ...reportOf(scenario, seed, universe),
    violations,
    notifications: universe.sink.arrivals.length,
    excused: verdict.excused,
  };
}

function apply(universe: Universe, plan: Plan): void {
  schedule(universe, plan.faults);
  for (const [name, skewMs] of plan.skewMs ?? []) universe.named(name).skewMs = skewMs;
  const { portDelayMs = 0 } = plan;
  const delays = universe.world.random.fork('ports');
  for (const replica of universe.alertmanagers)
    replica.portDelayMs = () => (portDelayMs === 0 ? 0 : delays.below(portDelayMs));
}

function plannedSilences(
  random: Random,
  { alertmanagers }: Nodes,
  isExpired: boolean,
): readonly PlannedSilence[] {
  const at = 60_000 + random.below(120_000);
  const node = pick(random, alertmanagers);
  const planned = { at, until: at + 180_000 + random.below(120_000), node, instance: 'host-2' };
  if (!isExpired) return [planned];
  return [{ ...planned, until: at + 60_000 + random.below(120_000), expiredAt: pick(random, alertmanagers) }];
}

function post(universe: Universe, silence: PlannedSilence): void {
  const { world } = universe;
  const startMs = world.clock.wall();
  const time = (ms: number): string => new Date(ms).toISOString();
  const replica = universe.alertmanagers.find(({ name }) => name === silence.node);
  void replica
    ?.post('/api/v2/silences', {
      matchers: [{ name: 'instance', value: silence.instance, isRegex: false }],
      startsAt: time(startMs - 60_000),
      endsAt: time(startMs + silence.until - silence.at + (silence.expiredAt === undefined ? 0 : 600_000)),
      createdBy: 'simulation',
      comment: 'planned',
    })
    .then((answer) => {
      universe.trace.add(
        '',
        `silence of ${silence.instance} at ${silence.node}: ${answer?.status ?? 'no answer'}`,
      );
      if (answer?.status !== 200) return void world.timers.after(5_000, () => post(universe, silence));
      silence.answeredAt = world.now;
      if (silence.expiredAt === undefined || typeof answer.body !== 'string') return;
      const { silenceID } = JSON.parse(answer.body) as { silenceID: string };
      world.at(silence.until, () => expire(universe, silence, silenceID));
    });
}

function expire(universe: Universe, silence: PlannedSilence, id: string): void {
  const { world, trace } = universe;
  const replica = universe.alertmanagers.find(({ name }) => name === silence.expiredAt);
  void replica?.delete(`/api/v2/silence/${id}`).then((answer) => {
    trace.add('', `silence expired at ${replica.name}: ${answer?.status ?? 'no answer'}`);
    if (answer?.status === 200) silence.endedAt = world.now;
    else world.timers.after(5_000, () => expire(universe, silence, id));
  });
}

/** The same seed gives the same trace. */
export async function runTwice(scenario: AnyScenario, seed: number): Promise<RunReport> {
  const first = await run(scenario, seed);
  const second = await run(scenario, seed);
  if (first.hash === second.hash) return first;
  const at = first.lines.findIndex((line, index) => {
    const other = second.lines[index];
    return (
      other === undefined || other.at !== line.at || other.node !== line.node || other.text !== line.text
    );
  });
  const what = `the same seed gave two traces; they part at line ${at}: ${first.lines[at]?.text ?? 'end'} / ${second.lines[at]?.text ?? 'end'}`;
  return {
    ...first,
    violations: [...first.violations, { claim: 'same seed, same trace', at: first.lines[at]?.at ?? 0, what }],
  };
}
