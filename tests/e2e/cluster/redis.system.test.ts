/** Three replicas that meet on a Redis, which is not there at first, and is killed while they notify. */
import { connect } from 'node:net';
import { expect, it } from 'vitest';
import { firing, postAlerts } from '../support/alerts.ts';
import { planCluster, replicaAt, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import {
  HOST,
  freePort,
  has,
  pace,
  programs,
  stageOfTest,
  until,
  type Running,
  type Stage,
} from '../support/processes.ts';
import { startSink } from '../support/sink.ts';

/** Long enough for a Redis to come back before the second replica's turn. */
const PEER_TIMEOUT_MS = 4_000;

it.skipIf(!has('redis'))('notifies once, also while Redis is killed and restarted', async (context) => {
  const stage = stageOfTest(context);
  const port = await freePort();
  const sink = await startSink(stage);
  const plans = await planCluster(
    ['tocsin', 'tocsin', 'tocsin'],
    [
      `--cluster.peer-timeout=${PEER_TIMEOUT_MS}ms`,
      `--cluster.redis-address=${HOST}:${port}`,
      '--cluster.redis-prefix=alerts',
    ],
  );
  const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
  // No peers: they could only find each other on Redis.
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, [], config)));
  const redis = await startRedis(stage, port);
  await untilReady(replicas);

  const untilSeen = (name: string): Promise<true> =>
    until(`the notification of ${name}`, async () =>
      (await sink.seen()).some((seen) => seen.firing.includes(name)) ? true : undefined,
    );
  await postAlerts(replicas, [firing('Before')]);
  await untilSeen('Before');

  await redis.kill();
  await postAlerts(replicas, [firing('Meanwhile')]);
  await untilSeen('Meanwhile');
  await startRedis(stage, port);
  await untilReady(replicas);
  await untilAllDecided(replicas);

  expect((await sink.seen()).map((seen) => seen.firing)).toEqual([['Before'], ['Meanwhile']]);

  // A replica that was paused has heard nothing from Redis, but must not blame it for that.
  const { process } = replicaAt(replicas, 0);
  const logged = process.log().length;
  process.signal('SIGSTOP');
  await pace(6_000);
  process.signal('SIGCONT');
  await until('the pause is logged', () => /got no CPU time/.exec(process.log().slice(logged)) ?? undefined);
  await process.stop();
  expect(process.log().slice(logged)).not.toContain('no message for');
});

const startRedis = (stage: Stage, port: number): Promise<Running> =>
  stage.run(
    'redis',
    programs.redis,
    ['--port', `${port}`, '--bind', HOST, '--save', ''],
    () =>
      new Promise<void>((resolve, reject) => {
        const socket = connect(port, HOST, () => resolve(void socket.destroy()));
        socket.once('error', reject);
      }),
  );
