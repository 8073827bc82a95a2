/** Receivers that are unreachable for a while, and real replicas with notifications for them. */
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { untilFiring, firing, postAlertsToReachable } from '../support/alerts.ts';
import { peerTimeout, planCluster, startReplica, untilReady } from '../support/cluster.ts';
import { untilAllDecided } from '../support/decisions.ts';
import { metricOf } from '../support/metrics.ts';
import { freePort, HOST, stageOfTest, until, type Stage } from '../support/processes.ts';
import { startReceivers } from '../support/services.ts';
import { startSink, type SinkProcess } from '../support/sink.ts';

const ALERTS = 60;

/** A webhook, and the configuration that sends each alert to it by itself. */
async function startWebhook(
  stage: Stage,
  groupInterval: string,
): Promise<{ readonly sink: SinkProcess; readonly file: string }> {
  const sink = await startSink(stage);
  const file = stage.file(
    'alertmanager.yml',
    `route: {receiver: hook, group_by: [alertname], group_wait: 1s, group_interval: ${groupInterval}}
receivers:
- name: hook
  webhook_configs: [{url: '${sink.url}/hook'}]
`,
  );
  return { sink, file };
}

it('sends a few digests with all alerts when a chat is reachable again', async (context) => {
  const stage = stageOfTest(context);
  const port = await freePort();
  const file = stage.file(
    'alertmanager.yml',
    `route: {receiver: ops, group_by: [alertname], group_wait: 1s, group_interval: 20s}
receivers:
- name: ops
  slack_configs: [{api_url: 'http://${HOST}:${port}/hook', channel: '#ops', send_resolved: true}]
`,
  );
  const plans = await planCluster(['tocsin', 'tocsin'], [peerTimeout]);
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, file)));
  await untilReady(replicas);
  const names = Array.from({ length: ALERTS }, (_, at) => `Disk${at}Full`);
  await postAlertsToReachable(
    replicas,
    names.map((name) => firing(name)),
  );
  // A replica that has not seen the outage would send its notifications one by one.
  for (const { name, url } of replicas)
    await until(`all notifications of ${name} wait for the chat`, async () => {
      const isUnreachable = (await metricOf(url, 'tocsin_destination_away')) === 1;
      return (
        (isUnreachable && (await metricOf(url, 'tocsin_destination_waiting_notifications')) >= ALERTS - 1) ||
        undefined
      );
    });

  const messages: string[] = [];
  const chat = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      messages.push(body);
      response.end('ok');
    });
  });
  await new Promise<void>((listening) => chat.listen(port, HOST, listening));
  stage.onEnd(() => new Promise((closed) => chat.close(() => closed())));
  const timesNotified = (): readonly number[] =>
    names.map((name) => messages.filter((message) => message.includes(name)).length);
  await until('all notifications arrive', () =>
    timesNotified().every((times) => times > 0) ? true : undefined,
  );
  await untilAllDecided(replicas);
  expect(timesNotified()).toEqual(names.map(() => 1));
  expect(messages.length).toBeLessThan(ALERTS / 3);
});

it('keeps notifying a webhook that refused one notification for good', async (context) => {
  const stage = stageOfTest(context);
  const { sink, file } = await startWebhook(stage, '10s');
  const plans = await planCluster(['tocsin', 'tocsin', 'tocsin'], [peerTimeout]);
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, file)));
  await untilReady(replicas);
  await sink.setBehaviour({ fail: 400 });
  await postAlertsToReachable(replicas, [firing('Refused')]);
  await until('every replica to be refused', () =>
    replicas.every(({ process }) => process.log().includes('Notify for alerts failed')) ? true : undefined,
  );
  await sink.setBehaviour({ fail: 0 });
  await postAlertsToReachable(replicas, [firing('Next')]);
  const notified = async (): Promise<readonly string[]> =>
    (await sink.seen()).flatMap(({ firing: names }) => names).toSorted();
  await until('both notifications arrive', async () => ((await notified()).length >= 2 ? true : undefined));
  await untilAllDecided(replicas);
  expect(await notified()).toEqual([expect.stringContaining('Next'), expect.stringContaining('Refused')]);
});

it('a receivers replica that hangs neither delays notifications nor repeats them later', async (context) => {
  const stage = stageOfTest(context);
  const { sink, file } = await startWebhook(stage, '5m');
  const [hanging, well] = [
    await startReceivers(stage, 'receivers-0'),
    await startReceivers(stage, 'receivers-1'),
  ];
  const [plan] = await planCluster(['tocsin']);
  if (plan === undefined) throw new Error('a plan was made');
  const flags = [hanging, well].map(({ address }) => `--receivers.address=${address}`);
  const replica = await startReplica(stage, { ...plan, gossip: 0 }, [], file, flags);
  const names = Array.from({ length: 20 }, (_, at) => `Disk${at}Full`);
  const postAll = (round: string): Promise<unknown> =>
    postAlertsToReachable(
      [replica],
      names.map((name) => firing(`${round}${name}`)),
    );
  const notified = (count: number): Promise<true> =>
    until(`${count} notifications arrive`, async () =>
      (await sink.seen()).length >= count ? true : undefined,
    );
  await postAll('A');
  await notified(names.length);
  // An outcome that is still on its way is lost with the replica, and nobody else knows it.
  await until('all outcomes have arrived', async () => {
    const { events } = (await replica.api('tocsin/events?type=delivered')) as { events: readonly unknown[] };
    return events.length === names.length || undefined;
  });
  hanging.process.signal('SIGSTOP');
  await postAll('B');
  await notified(2 * names.length);
  hanging.process.signal('SIGCONT');
  // Once the replica delivers something new, it has read the requests that waited for it.
  await well.process.stop();
  await postAlertsToReachable([replica], [firing('Afterwards')]);
  await untilFiring(sink, ['Afterwards']);
  expect((await sink.seen()).filter(({ isDuplicate }) => isDuplicate)).toEqual([]);
  expect(await sink.seen()).toHaveLength(2 * names.length + 1);
});
