/** A deleted silence stays deleted, also for members that were down for longer than --data.retention. */
import { expect, it } from 'vitest';
import { firing, postAlerts, silence, untilFiring, untilSilence } from '../support/alerts.ts';
import {
  peerTimeout,
  planCluster,
  replicaAt,
  startReplica,
  untilReady,
  webhookConfig,
  type Replica,
} from '../support/cluster.ts';
import { has, stageOfTest, until } from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

const RETENTION_MS = 8_000;
const flags = [
  peerTimeout,
  `--data.retention=${RETENTION_MS}ms`,
  '--data.maintenance-interval=1s',
  '--cluster.pushpull-interval=3s',
];

it.skipIf(!has('alertmanager')).for(['real', 'tocsin'] as const)(
  'a deleted silence does not come back with a member that was down when it was deleted (%s)',
  async (kind, context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const plans = await planCluster(['tocsin', 'real', kind], flags);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const start = (index: number): Promise<Replica> => {
      const plan = plans[index];
      if (plan === undefined) throw new Error(`no replica ${index}`);
      return startReplica(stage, plan, plans, config);
    };
    const replicas = await Promise.all([start(0), start(1), start(2)]);
    await untilReady(replicas);
    const id = await silence(replicaAt(replicas, 0), 'DiskFull');
    await untilSilence(replicas, id, 'active');
    await replicaAt(replicas, 2).process.stop();

    const there = replicas.slice(0, 2);
    await replicaAt(replicas, 1).api(`silence/${id}`, { method: 'DELETE' });
    await untilSilence(there, id, 'expired');
    await until('the silence is in our list no more', async () => {
      const listed = (await replicaAt(replicas, 0).api('silences')) as readonly unknown[];
      return listed.length === 0 ? true : undefined;
    });
    // The real one remembers it, too, because the entry says how long it is kept.
    await untilSilence(there.slice(1), id, 'expired');

    replicas[2] = await start(2);
    await untilReady(replicas);
    await postAlerts(replicas, [firing('DiskFull')]);
    await untilFiring(sink, ['DiskFull']);
    const alerts = (await replicaAt(replicas, 2).api('alerts')) as readonly { status: { state: string } }[];
    expect(alerts.map(({ status }) => status.state)).toEqual(['active']);

    // An Alertmanager that continues with our files finds it, too.
    const [plan] = plans;
    if (plan === undefined) throw new Error('nothing was planned');
    await replicaAt(replicas, 0).process.stop();
    const successor = await startReplica(stage, { ...plan, kind: 'real', gossip: 0 }, [], config);
    await untilSilence([successor], id, 'expired');
  },
);
