/**
 * Goal: an update can be made and undone while alerts fire. Nothing is lost and nothing is sent twice, and
 * what people made with one release is there in the other.
 * Method: the last release, built from its commit, and the present one as real processes with one database.
 * Until a release exists, both are the current build.
 * All three services are updated at the same time, one process after the other, and then rolled back in the
 * same way. In the middle an old alertmanager is restarted among new ones, as a crash or a drained node does.
 */
import { expect, it } from 'vitest';
import {
  countsOf,
  firing,
  postAlertsToReachable,
  sameCounts,
  silence,
  untilFiring,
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
import { hasPostgres, startDatabase } from '../support/database.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { buildLastRelease } from '../support/last-release.ts';
import { HOST, freePort, pace, stageOfTest, type Running, type Stage } from '../support/processes.ts';
import {
  brokenRules,
  planScheduler,
  startBrokenSource,
  startReceivers,
  startScheduler,
} from '../support/services.ts';
import { startSink, type SinkProcess } from '../support/sink.ts';

type Release = 'old' | 'new';

interface World {
  readonly sink: SinkProcess;
  /** Changed in place when one is replaced. */
  readonly alertmanagers: Replica[];
  /** Are sent again and again, as a Prometheus does. */
  readonly alerts: PostedAlert[];
}

/**
 * Each is used once while all processes are old, and once while all are new. What it returns must hold from
 * then on after every step, whichever releases run. A further capability is one more line.
 */
const capabilities: readonly ((world: World, by: Release) => Promise<() => Promise<unknown>>)[] = [
  async ({ alertmanagers, alerts }, by) => {
    const id = await silence(replicaAt(alertmanagers, 0), `SilencedBy-${by}`);
    await untilSilence(alertmanagers, id, 'active');
    alerts.push(firing(`SilencedBy-${by}`));
    return () => untilSilence(alertmanagers, id, 'active');
  },
];
/** Flags that the last release does not know. */
const newFlags: Readonly<Record<'alertmanager' | 'scheduler', readonly string[]>> = {
  alertmanager: [],
  scheduler: [],
};

const RULES = ['RuleA', 'RuleB', 'RuleC'];
const SILENCED = ['SilencedBy-old', 'SilencedBy-new'];
const RESEND_MS = 500;
const NEW_ALERT_MS = 1_000;

it.skipIf(!hasPostgres())(
  'an upgrade and its rollback under load neither lose nor repeat notifications',
  async (context) => {
    const stage = stageOfTest(context);
    const { alertmanagers, receivers, schedulers, world } = await startWorld(stage, buildLastRelease());
    const checks: (() => Promise<unknown>)[] = [];
    const setUp = async (by: Release): Promise<void> => {
      for (const capability of capabilities) checks.push(await capability(world, by));
    };
    /** One after the other, as a rolling update does. */
    const replace = async (processes: readonly Process[], release: Release): Promise<void> => {
      for (const each of processes) {
        expect(await each.running.stop()).toBe(0);
        await each.start(release);
        await untilReady(world.alertmanagers);
        for (const check of checks) await check();
      }
    };
    await setUp('old');
    const load = steadyLoad(world);
    await untilFiring(world.sink, [...RULES, 'Alert0']);

    await Promise.all([
      replace(receivers, 'new'),
      replace(schedulers, 'new'),
      replace(alertmanagers.slice(0, 2), 'new')
        .then(() => replace(alertmanagers.slice(2), 'old'))
        .then(() => replace(alertmanagers.slice(2), 'new')),
    ]);
    await setUp('new');
    await Promise.all([receivers, schedulers, alertmanagers].map((processes) => replace(processes, 'old')));

    await load.stop();
    await untilFiring(world.sink, load.names);
    await untilAllDecided(world.alertmanagers);
    const notified = [...RULES, ...load.names];
    expect(countsOf(await world.sink.seen(), [...notified, ...SILENCED])).toEqual({
      ...sameCounts(notified, '1 firing, 0 resolved'),
      ...sameCounts(SILENCED, '0 firing, 0 resolved'),
    });
  },
);

it('every program reports its version and revision', async (context) => {
  const stage = stageOfTest(context);
  for (const app of ['alertmanager', 'scheduler', 'receivers', 'cli'])
    expect((await stage.start(app, ['--version'])).out).toMatch(
      /, version .+ \(Tocsin, revision (?!unknown)/,
    );
  const { process } = await startReceivers(stage, 'receivers');
  expect(process.log()).toMatch(/Starting Tocsin receivers.* revision=\w+/);
});

interface Process {
  /** The newest one. */
  running: Running;
  start(release: Release): Promise<void>;
}

/** Everything as the last release, whose bundles are in `lastRelease`. */
async function startWorld(
  stage: Stage,
  lastRelease: string,
): Promise<
  { readonly world: World } & Readonly<
    Record<'receivers' | 'alertmanagers' | 'schedulers', readonly Process[]>
  >
> {
  const [sink, database, source] = await Promise.all([
    startSink(stage),
    startDatabase(stage),
    startBrokenSource(stage),
  ]);
  const run = async (name: string, launch: (release: Release) => Promise<Running>): Promise<Process> => {
    const launchAs = (release: Release): Promise<Running> => {
      if (release === 'old') stage.releases.set(name, lastRelease);
      else stage.releases.delete(name);
      return launch(release);
    };
    const each: Process = {
      running: await launchAs('old'),
      start: async (release) => void (each.running = await launchAs(release)),
    };
    return each;
  };

  const ports = [await freePort(), await freePort()];
  const receivers = await Promise.all(
    ports.map((port, index) => {
      const name = `receivers-${index}`;
      return run(name, async () => (await startReceivers(stage, name, {}, port)).process);
    }),
  );
  const plans = await planCluster(Array<'tocsin'>(3).fill('tocsin'), [
    peerTimeout,
    `--database.url=${database.url}`,
    ...ports.map((port) => `--receivers.address=${HOST}:${port}`),
  ]);
  const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
  const replicas: Replica[] = [];
  const alertmanagers = await Promise.all(
    plans.map((plan, index) =>
      run(plan.name, async (release) => {
        const flags = release === 'new' ? newFlags.alertmanager : [];
        const replica = await startReplica(stage, plan, plans, config, flags);
        replicas[index] = replica;
        return replica.process;
      }),
    ),
  );
  await untilReady(replicas);

  const rules = {
    ...brokenRules(stage, source, RULES),
    alertmanagers: replicas.map(({ grpc }) => grpc),
    databaseUrl: database.url,
    // An alert must not time out while the schedulers reconnect, which takes seconds on a slow machine.
    resendDelay: '10s',
  };
  const schedulers = await Promise.all(
    ['scheduler-0', 'scheduler-1'].map(async (name) => {
      const plan = await planScheduler(stage, name, rules);
      return run(name, async (release) => {
        const args = [...plan.args, ...(release === 'new' ? newFlags.scheduler : [])];
        return (await startScheduler(stage, { ...plan, args })).process;
      });
    }),
  );
  return { world: { sink, alertmanagers: replicas, alerts: [] }, receivers, alertmanagers, schedulers };
}

/** A new alert every second. */
function steadyLoad({ alertmanagers, alerts }: World): { readonly names: string[]; stop(): Promise<void> } {
  const names: string[] = [];
  let isOver = false;
  const running = (async () => {
    for (let nextAt = Date.now(); !isOver; await pace(RESEND_MS)) {
      if (Date.now() >= nextAt) {
        const name = `Alert${names.length}`;
        names.push(name);
        alerts.push(firing(name));
        nextAt = Date.now() + NEW_ALERT_MS;
      }
      await postAlertsToReachable(alertmanagers, alerts);
    }
  })();
  return {
    names,
    stop: async () => {
      isOver = true;
      await running;
      await postAlertsToReachable(alertmanagers, alerts);
    },
  };
}
