/** What leaves otherwise than by HTTP, from the program as it is installed: libraries behave differently in a bundle. */
import type { AddressInfo } from 'node:net';
import { SMTPServer } from 'smtp-server';
import { expect, it } from 'vitest';
import { planCluster, startReplica, untilReady } from '../support/cluster.ts';
import { freePort, has, HOST, programs, stageOfTest, until } from '../support/processes.ts';

it.runIf(has('mosquitto'))('sends e-mails and MQTT messages', async (context) => {
  const stage = stageOfTest(context);
  const subjects: string[] = [];
  const smtp = new SMTPServer({
    authOptional: true,
    hideSTARTTLS: true,
    onData: (stream, _, done) => {
      let text = '';
      stream.on('data', (chunk: Buffer) => (text += chunk.toString()));
      stream.on('end', () => {
        subjects.push(/^Subject: (.*)/m.exec(text)?.[1]?.trim() ?? '');
        done();
      });
    },
  });
  await new Promise<void>((listening) => smtp.listen(0, HOST, listening));
  stage.onEnd(() => new Promise<void>((closed) => smtp.close(closed)));
  const smarthost = `${HOST}:${(smtp.server.address() as AddressInfo).port}`;
  const mqttPort = await freePort();
  const broker = await stage.run('broker', programs.mosquitto, ['-v', '-p', `${mqttPort}`], 'running');

  const file = stage.file(
    'alertmanager.yml',
    `route: {receiver: alertmanagers}
receivers:
- name: alertmanagers
  email_configs: [{to: a@x.test, from: b@x.test, smarthost: '${smarthost}', require_tls: false}]
- name: grafanas
  grafana_managed_receiver_configs:
  - {type: email, settings: {addresses: a@x.test, subject: From Grafana}}
  - {type: mqtt, settings: {brokerUrl: 'tcp://${HOST}:${mqttPort}', topic: alerts/web}}
`,
  );
  const plans = await planCluster(['tocsin']);
  const [plan] = plans;
  if (plan === undefined) throw new Error('one replica');
  const own = { GF_SMTP_ENABLED: 'true', GF_SMTP_HOST: smarthost };
  const replica = await startReplica(stage, plan, plans, file, [], own);
  await untilReady([replica]);
  for (const receiver of ['alertmanagers', 'grafanas'])
    await replica.post('tocsin/receivers/test', { receiver });
  await until('both mails', () => (subjects.length === 2 ? true : undefined));
  expect(subjects).toEqual([expect.stringContaining('[FIRING:1]'), 'From Grafana']);
  await until('the message', () => (broker.log().includes("'alerts/web'") ? true : undefined));
});
