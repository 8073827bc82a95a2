/** People are notified while the database is unreachable, and can continue without it. */
import { expect, it } from 'vitest';
import { countsOf, firing, postAlerts, silence, untilFiring, untilSilence } from '../support/alerts.ts';
import { planCluster, startReplica, webhookConfig } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { has, stageOfTest, until } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

it.skipIf(!hasPostgres() || !has('alertmanager')).concurrent(
  'a replica starts without its database and keeps its state, and Alertmanager 0.25 can continue with its folder',
  async (context) => {
    const stage = stageOfTest(context);
    const [sink, database] = await Promise.all([startSink(stage), startDatabase(stage)]);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const [plan] = await planCluster(['tocsin']);
    if (plan === undefined) throw new Error('one replica');
    const alone = { ...plan, gossip: 0 };
    const start = (kind: 'tocsin' | 'real'): ReturnType<typeof startReplica> =>
      startReplica(stage, { ...alone, kind }, [], config, [`--database.url=${database.url}`]);
    const names = ['Before', 'Muted', 'Away'];
    const startsAt = Date.now();
    const post = (replica: Awaited<ReturnType<typeof start>>, ...some: readonly string[]): Promise<unknown> =>
      postAlerts(
        [replica],
        some.map((name) => firing(name, startsAt)),
      );

    const first = await start('tocsin');
    const id = await silence(first, 'Muted');
    await post(first, 'Before', 'Muted');
    await untilFiring(sink, ['Before']);
    await first.process.stop();
    await database.stop();

    const second = await start('tocsin');
    await untilSilence([second], id, 'active');
    const other = await silence(second, 'MadeWhileAway');
    await post(second, ...names);
    await untilFiring(sink, ['Away']);
    const metrics = await (await fetch(`${second.url}/metrics`)).text();
    expect(metrics).toContain('tocsin_database_unreachable 1');
    await database.start();
    await until('the database has everything', () =>
      second.process.log().includes('The database is reachable again and has all rows') ? true : undefined,
    );
    await second.process.stop();

    const real = await start('real');
    for (const each of [id, other]) await untilSilence([real], each, 'active');
    await post(real, ...names);
    await untilAllDecided([real]);
    expect(countsOf(await sink.seen(), names)).toEqual({
      Before: '1 firing, 0 resolved',
      Muted: '0 firing, 0 resolved',
      Away: '1 firing, 0 resolved',
    });
  },
);
