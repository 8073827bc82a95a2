/** Planned stops: one replica after the other, and all at once. */
import { expect, it } from 'vitest';
import {
  countsOf,
  firing,
  postAlertsToReachable,
  resolved,
  silence,
  untilFiring,
  untilResolved,
  untilSilence,
  type PostedAlert,
} from '../support/alerts.ts';
import {
  peerTimeout,
  planCluster,
  replicaAt,
  startReplica,
  untilReady,
  webhookConfig,
  type Replica,
} from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { pace, stageOfTest, type Stage } from '../support/processes.ts';
import type { Storage } from '../support/storage.ts';
import { startSink, type SinkProcess } from '../support/sink.ts';

const REPLICAS = 3;
const RESEND_MS = 300;
/** New alerts come all the time. */
const NEW_ALERT_MS = 400;
const STEADY = ['SteadyA', 'SteadyB', 'SteadyC'];
/** Fire all the time, and are inhibited by the first of those above, or silenced. */
const MUTED = ['Inhibited', 'Silenced'];
const INHIBITION = `inhibit_rules:
- source_matchers: [alertname="SteadyA"]
  target_matchers: [alertname="Inhibited"]
`;
const stopped = 0;
/** A replica that takes over from an absent one sends within this time. */
const TAKE_OVER_MS = 10_000;

interface World {
  readonly sink: SinkProcess;
  /** Changed in place by `restart`. */
  readonly replicas: Replica[];
  /** When a running replica counted as absent, because the machine gave it no CPU time for seconds. */
  absences(): readonly number[];
  stop(index: number): Promise<void>;
  start(index: number): Promise<void>;
}

async function startWorld(stage: Stage, storage: Storage): Promise<World> {
  const sink = await startSink(stage);
  const plans = await planCluster(Array<'tocsin'>(REPLICAS).fill('tocsin'), [
    peerTimeout,
    ...(await storage(stage)),
  ]);
  const config = stage.file('alertmanager.yml', webhookConfig(sink.url) + INHIBITION);
  const started: Replica[] = [];
  const launch = async (index: number): Promise<Replica> => {
    const plan = plans[index];
    if (plan === undefined) throw new Error(`no replica ${index}`);
    const replica = await startReplica(stage, plan, plans, config);
    started.push(replica);
    return replica;
  };
  const replicas = await Promise.all(plans.map((_, index) => launch(index)));
  await untilReady(replicas);
  return {
    sink,
    replicas,
    absences: () =>
      started
        .flatMap(({ process }) => [
          ...process.log().matchAll(/^ts=(\S+) .*"Replica is absent".* refused=false/gm),
        ])
        .map(([, time = '']) => Date.parse(time)),
    stop: async (index) => expect(await replicas[index]?.process.stop()).toBe(stopped),
    start: async (index) => void (replicas[index] = await launch(index)),
  };
}

/** Sends what fires again and again, as a Prometheus does, and a new alert now and then, until `stop`. */
function steadyLoad(world: World): { readonly names: readonly string[]; stop(): Promise<void> } {
  const alerts: PostedAlert[] = [...STEADY, ...MUTED].map((name) => firing(name));
  const names = [...STEADY];
  let isOver = false;
  const resend = async (): Promise<void> => {
    while (!isOver) {
      await postAlertsToReachable(world.replicas, alerts);
      await pace(RESEND_MS);
    }
  };
  const add = async (): Promise<void> => {
    while (!isOver) {
      const name = `New${names.length}`;
      names.push(name);
      alerts.push(firing(name));
      await pace(NEW_ALERT_MS);
    }
  };
  const running = Promise.all([resend(), add()]);
  const stop = async (): Promise<void> => {
    isOver = true;
    await running;
    await postAlertsToReachable(world.replicas, alerts);
  };
  return { names, stop };
}

async function rollingRestart(stage: Stage, storage: Storage): Promise<void> {
  const world = await startWorld(stage, storage);
  const id = await silence(replicaAt(world.replicas, 0), 'Silenced');
  await untilSilence(world.replicas, id, 'active');
  const load = steadyLoad(world);
  await untilFiring(world.sink, STEADY);
  for (let index = 0; index < REPLICAS; index++) {
    await world.stop(index);
    await world.start(index);
    await untilReady(world.replicas);
  }
  await load.stop();
  await untilFiring(world.sink, load.names);
  await untilAllDecided(world.replicas);
  // If the machine stops a replica while it sends, another one sends again (docs/reference/high-availability.md).
  const absences = world.absences();
  const seen = (await world.sink.seen()).filter(
    ({ isDuplicate, atMs }) => !isDuplicate || !absences.some((at) => at <= atMs && atMs < at + TAKE_OVER_MS),
  );
  const wrong = Object.entries(countsOf(seen, [...load.names, ...MUTED])).filter(
    ([name, counts]) => counts !== `${MUTED.includes(name) ? 0 : 1} firing, 0 resolved`,
  );
  expect(wrong).toEqual([]);
}

async function restartOfAll(stage: Stage, storage: Storage): Promise<void> {
  const world = await startWorld(stage, storage);
  const all = [0, 1, 2];
  const startsAt = Date.now();
  await postAlertsToReachable(
    world.replicas,
    ['Stays', 'Ends'].map((name) => firing(name, startsAt)),
  );
  await untilFiring(world.sink, ['Stays', 'Ends']);
  await untilAllDecided(world.replicas);
  // People are notified of its end one group_interval later; the stop comes before that.
  await postAlertsToReachable(world.replicas, [resolved('Ends', startsAt), firing('JustBefore')]);
  await Promise.all(all.map((index) => world.stop(index)));
  await Promise.all(all.map((index) => world.start(index)));
  await untilResolved(world.sink, ['Ends']);
  await untilFiring(world.sink, ['JustBefore']);
  await untilAllDecided(world.replicas);
  const names = ['Stays', 'Ends', 'JustBefore'];
  expect(countsOf(await world.sink.seen(), names)).toEqual({
    Stays: '1 firing, 0 resolved',
    Ends: '1 firing, 1 resolved',
    JustBefore: '1 firing, 0 resolved',
  });
  expect((await world.sink.seen()).filter(({ isDuplicate }) => isDuplicate)).toEqual([]);
}

export function restartTests(storage: Storage): void {
  it.concurrent('a rolling restart neither loses nor repeats notifications, and keeps silences', (context) =>
    rollingRestart(stageOfTest(context), storage),
  );

  it.concurrent(
    'a restart of all replicas repeats nothing, and still notifies that an alert was resolved just before',
    (context) => restartOfAll(stageOfTest(context), storage),
  );
}
