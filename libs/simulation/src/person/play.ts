/**
 * @module simulation/person/play
 *
 * Plays a script with the real services. People use the HTTP API, and a request can fail, for example because
 * the alert that they want to acknowledge has ended. So the story contains what happened, not what was planned.
 */
import { pick, schedule, type Fault, type FaultKind } from '../faults.ts';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import type { Sabotage } from '../world/sabotage.ts';
import { Universe, type Topology } from '../world/universe.ts';
import { configurationOf, rulesOf } from './configuration.ts';
import { inbox } from './inbox.ts';
import { dataSource, startPrometheus } from './senders.ts';
import { contains } from './spans.ts';
import { nameOf, type Acknowledgement, type Message, type Mute, type Span, type Story } from './story.ts';

export interface Script extends Pick<
  Story,
  | 'lengthMs'
  | 'timers'
  | 'mutes'
  | 'problems'
  | 'sourceOutages'
  | 'senderOutages'
  | 'senderSkewMs'
  | 'resends'
> {
  readonly topology: Topology;
  readonly isBalanced: boolean;
  /** These are restarts of processes, partitions, jumps of clocks and outages of the receivers. */
  readonly faults: readonly Fault[];
  /** During a partition, the Prometheus server cannot reach the `nodes` of that fault either. */
  readonly isSenderCutOff: boolean;
  /** The clock errors of the replicas, by their index. */
  readonly skewsMs: readonly number[];
  /** Somebody acknowledges all that the group has at `from`. */
  readonly acknowledgements: readonly (Span & { readonly group: string })[];
}

export interface Played {
  readonly universe: Universe;
  readonly story: Story;
  readonly messages: readonly Message[];
}

const MINUTE_MS = 60_000;

export async function play(script: Script, seed: number, sabotage?: Sabotage): Promise<Played> {
  const { faults, problems, topology } = script;
  const universe = new Universe({ seed, topology, troubles: [], sabotage, rules: rulesOf(problems) });
  const { alertmanagers, web, world } = universe;
  const wallStart = world.clock.wall();
  const wholeMinute = (at: number): number => at - ((wallStart + at) % MINUTE_MS);
  const timings = script.mutes
    .filter(({ kind }) => kind === 'timing')
    .map((mute) => ({ ...mute, from: wholeMinute(mute.from), until: wholeMinute(mute.until + MINUTE_MS) }));
  for (const [index, replica] of alertmanagers.entries()) {
    replica.setUp = { configuration: configurationOf(script.timers, timings, wallStart) };
    replica.skewMs = script.skewsMs[index] ?? 0;
  }
  const messages: Message[] = [];
  web.serve('inbox', inbox(universe, messages));
  web.serve('prometheus', dataSource(universe, script));
  const reports = startPrometheus(universe, script, script);
  const people = new People(universe, script);
  schedule(universe, faults);
  narrate(universe, script, timings);
  universe.start();
  await world.run(script.lengthMs);
  const reachesBothSides = !script.isBalanced && !script.isSenderCutOff;
  const story: Story = {
    ...script,
    replicas: alertmanagers.length,
    mutes: [...timings, ...people.silences],
    acknowledgements: people.acknowledgements,
    restarts: spansOf(faults, 'crash', 'restart'),
    partitions: spansOf(faults, 'partition').map((span) => ({ ...span, reachesBothSides })),
    receiverOutages: spansOf(faults, 'unreachable'),
    reports,
  };
  const all = [...messages, ...clockWarnings(universe)].toSorted((left, right) => left.at - right.at);
  return { universe, story, messages: all };
}

const spansOf = (faults: readonly Fault[], ...kinds: readonly FaultKind[]): readonly Span[] =>
  faults.filter(({ kind }) => kinds.includes(kind)).map(({ at, until }) => ({ from: at, until }));

const clockWarnings = ({ trace }: Universe): readonly Message[] =>
  trace.lines
    .filter(({ text }) => /^WARN.*sender-clock/.test(text))
    .map(({ at, text }) => ({
      at,
      to: 'operator',
      incident: undefined,
      group: '',
      firing: [],
      resolved: [],
      isEscalation: false,
      isReplay: false,
      content: text,
    }));

/** Adds the true story to the trace. */
function narrate({ trace, world }: Universe, script: Script, timings: readonly Mute[]): void {
  const { isBalanced, isSenderCutOff, senderSkewMs, skewsMs, timers } = script;
  trace.add(
    '',
    `STORY ${JSON.stringify({ ...timers, ...script.topology, isBalanced, isSenderCutOff, senderSkewMs, skewsMs })}`,
  );
  const tell = (what: string, { from, until }: Span): void => {
    world.at(from, () => trace.add('', `STORY ${what} begins`));
    world.at(until, () => trace.add('', `STORY ${what} ends`));
  };
  for (const problem of script.problems)
    for (const episode of problem.episodes) tell(nameOf(problem), episode);
  for (const timing of timings) tell(`mute timing of ${timing.of}`, timing);
  for (const outage of script.sourceOutages) tell(`outage of the data source (${outage.kind})`, outage);
  for (const outage of script.senderOutages) tell('outage of Prometheus', outage);
}

/** Silences, acknowledges and resends as the script says, and remembers what has worked. */
class People {
  readonly silences: Mute[] = [];
  readonly acknowledgements: Acknowledgement[] = [];
  readonly #universe: Universe;
  readonly #script: Script;

  constructor(universe: Universe, script: Script) {
    this.#universe = universe;
    this.#script = script;
    const { world } = universe;
    for (const mute of script.mutes)
      if (mute.kind === 'silence') world.at(mute.from, () => void this.#silence(mute));
    for (const each of script.acknowledgements) world.at(each.from, () => void this.#acknowledge(each));
    for (const [index, at] of script.resends.entries()) world.at(at, () => void this.#resendAll(index));
  }

  async #silence({ from, until, of, isExpired }: Mute): Promise<void> {
    const { trace, world } = this.#universe;
    const time = (at: number): Date => new Date(world.clock.wall() - world.now + at);
    // It counts from the request on, because a replica may store it and die before it answers.
    const endsAt = isExpired ? until + 10 * MINUTE_MS : until;
    const silence = { kind: 'silence' as const, of, from, until: endsAt, isExpired: false };
    const replica = this.#anyReplica();
    if (replica === undefined) return;
    this.silences.push(silence);
    trace.add('', `STORY silence of ${of} until ${silence.until} ms`);
    const answer = await replica.post('/api/v2/silences', {
      matchers: [{ name: 'instance', value: of, isRegex: false }],
      startsAt: time(from),
      endsAt: time(silence.until),
      createdBy: 'nina',
      comment: 'planned',
    });
    if (!isExpired || answer?.status !== 200 || typeof answer.body !== 'string') return;
    const { silenceID } = JSON.parse(answer.body) as { silenceID: string };
    const expire = async (): Promise<void> => {
      if ((await this.#anyReplica()?.delete(`/api/v2/silence/${silenceID}`))?.status !== 200) return;
      silence.until = world.now;
      silence.isExpired = true;
      trace.add('', `STORY silence of ${of} is expired`);
    };
    world.at(until, () => void expire());
  }

  async #acknowledge({ from, until, group }: Script['acknowledgements'][number]): Promise<void> {
    const { trace, world } = this.#universe;
    for (const problem of this.#script.problems) {
      if (problem.group !== group || !problem.episodes.some((each) => contains(each, from))) continue;
      const answer = await this.#anyReplica()?.post('/api/v2/tocsin/acks', {
        filter: [`alertname=${group}`, `instance=${problem.instance}`],
        createdBy: 'nina',
        duration: `${until - from}ms`,
      });
      if (answer === undefined || answer.status >= 300) continue;
      this.acknowledgements.push({ from: world.now, until, of: nameOf(problem) });
      trace.add('', `STORY ${nameOf(problem)} is acknowledged until ${until} ms`);
    }
  }

  /** Does what the button in the console does. Each person uses another replica. */
  async #resendAll(person: number): Promise<void> {
    const { alertmanagers, trace } = this.#universe;
    const replica = alertmanagers[person % alertmanagers.length];
    const list = await replica?.get('/api/v2/tocsin/deadletters?replicas=all');
    if (list?.status !== 200 || typeof list.body !== 'string') return;
    const letters = JSON.parse(list.body) as readonly { readonly id: string; readonly status: string }[];
    trace.add('', `STORY resend of ${letters.length} dead letters`);
    for (const { id, status } of letters)
      if (status !== 'waiting') await replica?.post('/api/v2/tocsin/deadletters/resend?replicas=all', { id });
  }

  #anyReplica(): AlertmanagerProcess | undefined {
    const { alertmanagers, world } = this.#universe;
    const usable = alertmanagers.filter(({ isReady }) => isReady);
    return usable.length === 0 ? undefined : pick(world.random.fork(`replica at ${world.now}`), usable);
  }
}
