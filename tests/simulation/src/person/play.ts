/**
 * @module simulation/person/play
 *
 * Plays a script with the real services. People use the HTTP API, and a request can fail, for example because
 * the alert that they want to acknowledge has ended. So the story contains what happened, not what was planned.
 */
import { pick, schedule, type Fault } from '../faults.ts';
import { contains } from '../guarantee/spans.ts';
import type { Span, Story } from '../guarantee/story.ts';
import { storyOf } from '../story-of.ts';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import { Universe, type Topology } from '../world/universe.ts';
import { configurationOf, rulesOf } from './configuration.ts';
import { dataSource } from './data-source.ts';
import { inbox } from './inbox.ts';
import {
  HEARTBEAT,
  nameOf,
  type Acknowledgement,
  type Message,
  type Mute,
  type Trouble,
  type SourceOutage,
  type Timers,
} from './story.ts';
import { labelsOf, subjectsOf } from './subjects.ts';

export interface Script {
  readonly lengthMs: number;
  readonly timers: Timers;
  readonly troubles: readonly Trouble[];
  readonly mutes: readonly Mute[];
  readonly sourceOutages: readonly SourceOutage[];
  /** The Prometheus server sends nothing. */
  readonly senderOutages: readonly Span[];
  /** Somebody resends all dead letters at these times. */
  readonly resends: readonly number[];
  readonly topology: Topology;
  readonly isBalanced: boolean;
  /** Whether the Prometheus server sends a heartbeat. Schedulers always do. */
  readonly hasHeartbeat: boolean;
  /** These are restarts and pauses of processes, partitions, jumps of clocks and outages of the receivers. */
  readonly faults: readonly Fault[];
  /** During a partition, the Prometheus server cannot reach the `nodes` of that fault either. */
  readonly isSenderCutOff: boolean;
  /** The clock errors of the replicas, by their index. */
  readonly skewsMs: readonly number[];
  /** Somebody acknowledges all that the group has at `from`. */
  readonly acknowledgements: readonly (Span & { readonly group: string })[];
}

export interface Played {
  readonly script: Script;
  readonly universe: Universe;
  readonly story: Story;
  /** Unlike the story, this includes what a chat got as a message about the past. */
  readonly messages: readonly Message[];
}

const MINUTE_MS = 60_000;
const BEATING: Trouble = {
  group: HEARTBEAT,
  instance: 'prometheus',
  sender: 'prometheus',
  episodes: [{ from: 30_000, until: Infinity }],
};

export async function play(script: Script, seed: number): Promise<Played> {
  const { faults, topology } = script;
  const troubles = script.hasHeartbeat ? [...script.troubles, BEATING] : script.troubles;
  const universe = new Universe({ seed, topology, troubles: [], rules: rulesOf(troubles) });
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
  web.serve('prometheus', dataSource(universe, troubles, script.sourceOutages));
  universe.prometheus.start({
    series: troubles
      .filter(({ sender }) => sender === 'prometheus')
      .map((each) => ({ labels: labelsOf(each), ...each })),
    targets: script.isBalanced ? 'load-balancer' : 'all',
    outages: script.senderOutages,
    cuts: faults
      .filter(({ kind }) => kind === 'partition' && script.isSenderCutOff)
      .map((each) => ({ from: each.at, ...each })),
  });
  const people = new People(universe, script);
  schedule(universe, faults);
  narrate(universe, script, timings);
  universe.start();
  await world.run(script.lengthMs);
  const story = storyOf({
    universe,
    faults,
    timers: script.timers,
    subjects: subjectsOf(
      universe,
      { ...script, troubles },
      [...timings, ...people.silences],
      people.acknowledgements,
    ),
    // A chat message that says that it is about the past changes nobody's belief. An incident changes anyway.
    messages: messages.filter(({ incident, isResent }) => incident !== undefined || !isResent),
  });
  return { script, universe, story, messages };
}

/** Adds the true story to the trace. */
function narrate({ trace, world }: Universe, script: Script, timings: readonly Mute[]): void {
  const { isBalanced, isSenderCutOff, skewsMs, timers } = script;
  trace.add(
    '',
    `STORY ${JSON.stringify({ ...timers, ...script.topology, isBalanced, isSenderCutOff, skewsMs })}`,
  );
  const tell = (what: string, { from, until }: Span): void => {
    world.at(from, () => trace.add('', `STORY ${what} begins`));
    world.at(until, () => trace.add('', `STORY ${what} ends`));
  };
  for (const trouble of script.troubles)
    for (const episode of trouble.episodes) tell(nameOf(trouble), episode);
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
    for (const trouble of this.#script.troubles) {
      if (trouble.group !== group || !trouble.episodes.some((each) => contains(each, from))) continue;
      const answer = await this.#anyReplica()?.post('/api/v2/tocsin/acks', {
        filter: [`alertname=${group}`, `instance=${trouble.instance}`],
        createdBy: 'nina',
        duration: `${until - from}ms`,
      });
      if (answer === undefined || answer.status >= 300) continue;
      this.acknowledgements.push({ from: world.now, until, of: nameOf(trouble) });
      trace.add('', `STORY ${nameOf(trouble)} is acknowledged until ${until} ms`);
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
