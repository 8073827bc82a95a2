/** A cluster on its way from Alertmanager to Tocsin: two of ours and one of Debian's. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import {
  countsOf,
  firing,
  firingNotificationsOf,
  postAlertsToReachable,
  postAlerts,
  resolved,
  sameCounts,
  silence,
  untilFiring,
  untilResolved,
  untilSilence,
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
import { metricOf } from '../support/metrics.ts';
import { foreignStage } from '../support/foreign.ts';
import { freePort, has, HOST, until } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

describe.skipIf(!has('alertmanager'))('two of ours and one real Alertmanager in one cluster', () => {
  it('share silences and notify once, even if one of them is killed', async (context) => {
    const stage = await foreignStage(context);
    const sink = await startSink(stage);
    // The name that the real one gives itself begins with 01, so one Tocsin replica comes before it and one after it.
    const kinds = await planCluster(
      ['tocsin', 'tocsin', 'real'],
      [peerTimeout, '--cluster.pushpull-interval=3s'],
    );
    const plans = kinds.map((plan, index) => (index === 0 ? { ...plan, name: '0-am' } : plan));
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const start = (index: number): Promise<Replica> => {
      const plan = plans[index];
      if (plan === undefined) throw new Error(`no replica ${index}`);
      return startReplica(stage, plan, plans, config);
    };
    const replicas = await Promise.all([start(0), start(1), start(2)]);
    await untilReady(replicas);

    const notified = async (name: string, to: readonly Replica[]): Promise<void> => {
      const startsAt = Date.now();
      await postAlertsToReachable(to, [firing(name, startsAt)]);
      await untilFiring(sink, [name]);
      await postAlertsToReachable(to, [resolved(name, startsAt)]);
      await untilResolved(sink, [name]);
      // Until all know it: what is in flight at a kill may repeat, and is counted elsewhere.
      await untilAllDecided(to);
    };

    const silences = await Promise.all(replicas.map((replica) => silence(replica, `Quiet-${replica.name}`)));
    for (const id of silences) await untilSilence(replicas, id, 'active');
    const quiet = replicas.map(({ name }) => `Quiet-${name}`);
    await postAlerts(
      replicas,
      quiet.map((name) => firing(name)),
    );
    // Each is expired on another replica than the one it was made on.
    const expired = await Promise.all(replicas.map((replica) => silence(replica, `Brief-${replica.name}`)));
    for (const id of expired) await untilSilence(replicas, id, 'active');
    await Promise.all(
      expired.map((id, index) =>
        replicaAt(replicas, (index + 1) % 3).api(`silence/${id}`, { method: 'DELETE' }),
      ),
    );
    for (const id of expired) await untilSilence(replicas, id, 'expired');

    await notified('AllThree', replicas);
    for (const index of [0, 1, 2]) {
      const replica = replicaAt(replicas, index);
      await replica.process.kill();
      await notified(`Without-${replica.name}`, replicas);
      if (index === 2) break;
      replicas[index] = await start(index);
      await untilReady(replicas);
    }
    await untilAllDecided(replicas);
    const names = ['AllThree', ...replicas.map(({ name }) => `Without-${name}`)];
    expect(countsOf(await sink.seen(), [...names, ...quiet])).toEqual({
      ...sameCounts(names, '1 firing, 1 resolved'),
      ...sameCounts(quiet, '0 firing, 0 resolved'),
    });
  });
});

describe.skipIf(!has('alertmanager'))('one Tocsin replica and one real Alertmanager in one cluster', () => {
  it('lets the real one notify an alert again that ended during a silence', async (context) => {
    const stage = await foreignStage(context);
    const sink = await startSink(stage);
    const plans = await planCluster(['tocsin', 'real'], [peerTimeout]);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
    const [ours, real] = [replicaAt(replicas, 0), replicaAt(replicas, 1)];
    await untilReady(replicas);
    const startsAt = Date.now();
    await postAlerts(replicas, [firing('Again', startsAt)]);
    await untilFiring(sink, ['Again']);
    const id = await silence(ours, 'Again');
    await untilSilence(replicas, id, 'active');
    await postAlerts(replicas, [resolved('Again', startsAt)]);
    await until('our replica has seen the end', async () =>
      (await metricOf(ours.url, 'alertmanager_dispatcher_aggregation_groups')) === 0 ? true : undefined,
    );
    await ours.api(`silence/${id}`, { method: 'DELETE' });
    await untilSilence(replicas, id, 'expired');
    await ours.process.kill();
    const before = firingNotificationsOf(await sink.seen(), 'Again').length;
    await postAlerts([real], [firing('Again')]);
    await until('the real one has notified the new episode', async () =>
      firingNotificationsOf(await sink.seen(), 'Again').length > before ? true : undefined,
    );
  });

  it('lets the real one read an unconfirmed entry, from gossip and from our file', async (context) => {
    const stage = await foreignStage(context);
    let posts = 0;
    const server = createServer(({ method }, response) => {
      if (method === 'POST') posts++;
      response.writeHead(method === 'POST' ? 302 : 200, { Location: '/result' }).end();
    }).listen(await freePort(), HOST);
    context.onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const config = stage.file('alertmanager.yml', webhookConfig(`http://${HOST}:${port}`));
    const plans = await planCluster(['tocsin', 'real'], [peerTimeout]);
    const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
    const [ours, real] = [replicaAt(replicas, 0), replicaAt(replicas, 1)];
    await untilReady(replicas);
    const alerts = [firing('Redirected')];
    await postAlerts([ours], alerts);
    await until('ours has notified', () => Promise.resolve(posts > 0 || undefined));
    await untilAllDecided([ours]);
    const expectNoMessageFrom = async (replica: Replica): Promise<void> => {
      await postAlerts([replica], alerts);
      await untilAllDecided([replica]);
      expect(await metricOf(replica.url, 'alertmanager_nflog_queries_total')).toBeGreaterThan(0);
      expect(posts).toBe(1);
    };
    await expectNoMessageFrom(real);

    await ours.process.stop();
    await real.process.kill();
    expect(readFileSync(`${stage.dir}/${ours.name}/nflog`, 'latin1')).toContain('tocsinUnconfirmed');
    // It has the name of our replica, and so its folder.
    const [successor] = await planCluster(['real']);
    if (successor === undefined) throw new Error('no plan');
    await expectNoMessageFrom(await startReplica(stage, { ...successor, gossip: 0 }, [], config));
  });
});
