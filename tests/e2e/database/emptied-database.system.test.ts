/**
 * Goal: a database that is emptied or replaced under firing alerts costs nobody anything.
 * Method: the schema is dropped, and later the whole database made anew. Each time everything has to be in it
 * again by itself. Then all processes are killed and start without their folders: only the database knows what
 * fires, what is silenced and what was notified.
 */
import { rmSync } from 'node:fs';
import { newDatabase, sql } from '@tocsin/storage/testing';
import { expect, it } from 'vitest';
import { countsOf, firing, postAlerts, silence, untilFiring, untilSilence } from '../support/alerts.ts';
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
import { stageOfTest, until } from '../support/processes.ts';
import { brokenRules, planScheduler, startBrokenSource, startScheduler } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

it.skipIf(!hasPostgres()).concurrent(
  'restores all state after the schema is dropped or the database replaced, while alerts fire',
  async (context) => {
    const stage = stageOfTest(context);
    const [sink, server, source] = await Promise.all([
      startSink(stage),
      startDatabase(stage),
      startBrokenSource(stage),
    ]);
    const url = await newDatabase(server.url);
    const name = new URL(url).pathname.slice(1);
    const plans = await planCluster(['tocsin', 'tocsin'], [peerTimeout, `--database.url=${url}`]);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const startAlertmanagers = async (): Promise<readonly Replica[]> => {
      const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
      await untilReady(replicas);
      return replicas;
    };
    const replicas = await startAlertmanagers();
    const plan = await planScheduler(stage, 'scheduler', {
      ...brokenRules(stage, source, ['Rule']),
      alertmanagers: replicas.map(({ grpc }) => grpc),
      databaseUrl: url,
    });
    const scheduler = await startScheduler(stage, plan);
    const id = await silence(replicaAt(replicas, 0), 'Silenced');
    await untilSilence(replicas, id, 'active');
    const posted = ['Posted', 'Silenced'].map((each) => firing(each));
    await postAlerts(replicas, posted);
    await untilFiring(sink, ['Posted', 'Rule']);
    await untilAllDecided(replicas);

    const kinds = async (): Promise<string> => {
      const rows = await sql(
        url,
        'SELECT kind, count(*)::int AS rows FROM tocsin_state GROUP BY kind ORDER BY kind',
      );
      return rows
        .filter(({ kind }) => kind !== 'replica' && kind !== 'group')
        .map(({ kind, rows: count }) => `${String(kind)} ${String(count)}`)
        .join(', ');
    };
    const before = 'alert 3, nflog 2, rule-instance 2, silence 1';
    await until('everything is in the database', async () => (await kinds()) === before || undefined);
    const lose = [
      () => sql(url, 'DROP SCHEMA public CASCADE'),
      async () => {
        await sql(server.url, `DROP DATABASE ${name} WITH (FORCE)`);
        await sql(server.url, `CREATE DATABASE ${name}`);
      },
    ];
    for (const each of lose) {
      await each();
      // A scheduler notices when it next writes the state of its alerts, which it does once a minute.
      await until(
        'everything is in the database again',
        async () => (await kinds()) === before || undefined,
        100_000,
      );
    }

    await Promise.all([scheduler, ...replicas].map(({ process }) => process.kill()));
    for (const folder of ['scheduler', ...plans.map((each) => each.name)])
      rmSync(`${stage.dir}/${folder}`, { recursive: true, force: true });
    const restarted = await startAlertmanagers();
    const again = await startScheduler(stage, plan);
    await postAlerts(restarted, posted);
    await untilSilence(restarted, id, 'active');
    await until('the rule fires', async () =>
      (await again.alerts()).some(({ state }) => state === 'firing') ? true : undefined,
    );
    for (const replica of restarted)
      await until(
        `${replica.name} has the alert of the rule`,
        async () => ((await replica.api('alerts?filter=alertname=Rule')) as readonly unknown[])[0],
      );
    await untilAllDecided(restarted);
    expect(countsOf(await sink.seen(), ['Posted', 'Rule', 'Silenced'])).toEqual({
      Posted: '1 firing, 0 resolved',
      Rule: '1 firing, 0 resolved',
      Silenced: '0 firing, 0 resolved',
    });
  },
);

it.skipIf(!hasPostgres()).concurrent(
  'a scheduler that restarts while the database refuses its password continues with its firing alerts',
  async (context) => {
    const stage = stageOfTest(context);
    const [database, source] = await Promise.all([startDatabase(stage), startBrokenSource(stage)]);
    const password = stage.file('database-url', database.url);
    const plan = await planScheduler(stage, 'scheduler', {
      ...brokenRules(stage, source, ['Rule']),
      alertmanagers: [],
    });
    const start = (): ReturnType<typeof startScheduler> =>
      startScheduler(stage, plan, { TOCSIN_DATABASE_URL__FILE: password });
    const firingSince = (scheduler: Awaited<ReturnType<typeof start>>): Promise<string> =>
      until('the rule fires', async () => {
        const [alert] = await scheduler.alerts();
        return alert?.state === 'firing' ? alert.activeAt : undefined;
      });
    const first = await start();
    const since = await firingSince(first);
    await first.process.stop();

    stage.file('database-url', Object.assign(new URL(database.url), { password: 'wrong' }).href);
    const second = await start();
    expect(await firingSince(second)).toBe(since);
    const unreachable = async (): Promise<string | undefined> =>
      /^tocsin_database_unreachable (\d)/m.exec(await (await fetch(`${second.url}/metrics`)).text())?.[1];
    expect(await unreachable()).toBe('1');
    // A secret that is corrected needs no restart.
    stage.file('database-url', database.url);
    await until('the database is used again', async () => ((await unreachable()) === '0' ? true : undefined));
  },
);
