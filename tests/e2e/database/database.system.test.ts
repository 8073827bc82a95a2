/** The database goes away under load and comes back. */
import { expect, it } from 'vitest';
import {
  countsOf,
  firing,
  postAlerts,
  postAlertsToReachable,
  sameCounts,
  silence,
  untilFiring,
  untilSilence,
} from '../support/alerts.ts';
import { peerTimeout, planCluster, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { pace, stageOfTest } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const AWAY_MS = 3_000;
const NEW_ALERT_MS = 250;

it.skipIf(!hasPostgres()).concurrent(
  'a restart of PostgreSQL under load neither loses nor repeats notifications, and silences created meanwhile are kept',
  async (context) => {
    const stage = stageOfTest(context);
    const [sink, database] = await Promise.all([startSink(stage), startDatabase(stage)]);
    const plans = await planCluster(
      ['tocsin', 'tocsin', 'tocsin'],
      [peerTimeout, `--database.url=${database.url}`],
    );
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const start = (): ReturnType<typeof startReplica>[] =>
      plans.map((plan) => startReplica(stage, plan, plans, config));
    let replicas = await Promise.all(start());
    await untilReady(replicas);

    const names: string[] = [];
    let isOver = false;
    const load = (async (): Promise<void> => {
      while (!isOver) {
        names.push(`Alert${names.length}`);
        await postAlerts(
          replicas,
          names.map((name) => firing(name)),
        );
        await pace(NEW_ALERT_MS);
      }
    })();
    await untilFiring(sink, ['Alert0', 'Alert5']);
    const [first, second] = replicas;
    if (first === undefined || second === undefined) throw new Error('three replicas');
    await database.stop();
    const [id] = await Promise.all([silence(second, 'MadeWhileAway'), pace(AWAY_MS)]);
    await untilSilence(replicas, id, 'active');
    await database.start();
    const after = await silence(first, 'MadeAfterwards');
    await untilFiring(sink, [names.at(-1) ?? '']);
    isOver = true;
    await load;
    await untilFiring(sink, names);
    await untilAllDecided(replicas);
    const notified = sameCounts(names, '1 firing, 0 resolved');
    expect(countsOf(await sink.seen(), names)).toEqual(notified);
    for (const { process } of replicas)
      expect(process.log()).toContain('The database is reachable again and has all rows');

    // The rows contain what was written before the outage, during it and after it.
    await Promise.all(replicas.map(({ process }) => process.kill()));
    replicas = await Promise.all(start());
    await untilReady(replicas);
    for (const each of [id, after]) await untilSilence(replicas, each, 'active');
    await postAlertsToReachable(
      replicas,
      names.map((name) => firing(name)),
    );
    await untilAllDecided(replicas);
    expect(countsOf(await sink.seen(), names)).toEqual(notified);
  },
);
