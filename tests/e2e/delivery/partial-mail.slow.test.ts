/** Two real replicas and a real mail server that refuses some recipients. */
import type { AddressInfo } from 'node:net';
import { SMTPServer } from 'smtp-server';
import { expect, it } from 'vitest';
import { firing, postAlertsToReachable } from '../support/alerts.ts';
import { peerTimeout, planCluster, startReplica, untilReady } from '../support/cluster.ts';
import { HOST, stageOfTest, until } from '../support/processes.ts';

it('retries a mail only for the recipients that were refused, also from another replica', async (context) => {
  const stage = stageOfTest(context);
  const codes = new Map([
    ['bob@x.test', 450],
    ['eve@x.test', 554],
  ]);
  const refusedFrom = new Set<string>();
  const mails: (readonly string[])[] = [];
  const smtp = new SMTPServer({
    authOptional: true,
    hideSTARTTLS: true,
    disableReverseLookup: true,
    closeTimeout: 100,
    onRcptTo: ({ address }, { hostNameAppearsAs }, done) => {
      const responseCode = codes.get(address);
      if (responseCode === undefined) return done();
      refusedFrom.add(hostNameAppearsAs);
      done(Object.assign(new Error('not now'), { responseCode }));
    },
    onData: (stream, { envelope }, done) =>
      stream.resume().on('end', () => {
        mails.push(envelope.rcptTo.map(({ address }) => address));
        done();
      }),
  });
  // A replica that is killed resets its connection.
  smtp.on('error', () => undefined);
  await new Promise<void>((listening) => smtp.listen(0, HOST, listening));
  stage.onEnd(() => new Promise<void>((closed) => smtp.close(closed)));
  const configuration = (hello: string): string => `
route: {receiver: team, group_wait: 100ms}
receivers:
- name: team
  email_configs:
  - to: ann@x.test, bob@x.test, eve@x.test
    from: am@x.test
    smarthost: '${HOST}:${(smtp.server.address() as AddressInfo).port}'
    hello: ${hello}
    require_tls: false
`;
  const plans = await planCluster(['tocsin', 'tocsin'], [peerTimeout]);
  const replicas = await Promise.all(
    plans.map((plan, at) =>
      startReplica(stage, plan, plans, stage.file(`${at}.yml`, configuration(`am-${at}`))),
    ),
  );
  await untilReady(replicas);
  await postAlertsToReachable(replicas, [firing('Down')]);
  await until('both replicas have tried', () => refusedFrom.size === 2 || undefined);
  await replicas[0]?.process.kill();
  codes.clear();
  await until('the others have the mail', () => mails.flat().includes('eve@x.test') || undefined);
  await until('everybody has the mail', () => mails.flat().includes('bob@x.test') || undefined);
  expect(mails.flat().toSorted()).toEqual(['ann@x.test', 'bob@x.test', 'eve@x.test']);
});
