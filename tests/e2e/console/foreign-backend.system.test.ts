/** A real Prometheus Alertmanager among the backends of the gateway. A relay records every byte that it gets. */
import { randomBytes } from 'node:crypto';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { startConsoleOf } from '../support/cells.ts';
import { planCluster, replicaAt, startReplica, webhookConfig } from '../support/cluster.ts';
import { has, HOST, stageOfTest, until } from '../support/processes.ts';

const CREDENTIALS = { authorization: `Basic ${btoa('alice:secret')}`, cookie: 'tocsin_session=secret' };

it.skipIf(!has('alertmanager'))(
  'sends only health checks without credentials to a Prometheus Alertmanager, also where Tocsin was before',
  async (context) => {
    const stage = stageOfTest(context);
    const secret = `--cluster.secret-file=${stage.file('secret', randomBytes(32).toString('base64'))}`;
    const config = stage.file('alertmanager.yml', webhookConfig(`http://${HOST}:1`));
    const plans = await planCluster(['tocsin', 'real']);
    const replicas = await Promise.all(
      plans.map((plan) =>
        startReplica(stage, { ...plan, gossip: 0 }, [], config, plan.kind === 'tocsin' ? [secret] : []),
      ),
    );
    const [tocsin, real] = [replicaAt(replicas, 0), replicaAt(replicas, 1)];
    await until('both are ready', async () => {
      const answers = await Promise.all(replicas.map(({ url }) => fetch(`${url}/-/ready`)));
      return answers.every(({ ok }) => ok) || undefined;
    });

    let behindRelay = real;
    let received = '';
    const sockets = new Set<Socket>();
    const relay = createServer((socket) => {
      const onward = connect(Number(new URL(behindRelay.url).port), HOST);
      if (behindRelay === real) socket.on('data', (bytes) => (received += bytes.toString()));
      for (const each of [socket, onward]) sockets.add(each.on('error', () => each.destroy()));
      socket.pipe(onward).pipe(socket);
    });
    const leadTo = (replica: typeof real): void => {
      behindRelay = replica;
      for (const socket of sockets) socket.destroy();
    };
    await new Promise<void>((listening) => relay.listen(0, HOST, listening));
    stage.onEnd(() => leadTo(real));
    stage.onEnd(() => void relay.close());
    const relayUrl = `http://${HOST}:${(relay.address() as AddressInfo).port}`;
    const front = await startConsoleOf(
      stage,
      [{ ...real, url: relayUrl }, tocsin],
      [],
      [secret, `--alertmanager.url=alone=${relayUrl}`],
    );
    const ask = async (path: string, body?: unknown): Promise<string> => {
      const response = await fetch(front.url + path, {
        headers: { 'content-type': 'application/json', ...CREDENTIALS },
        ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
      });
      return `${response.status} ${await response.text()}`;
    };
    const alerts = [{ labels: { alertname: 'NodeDown' } }];
    const silence = {
      matchers: [{ name: 'job', value: 'batch', isRegex: false }],
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: 'alice',
      comment: 'deploy',
    };
    const askAll = async (root: string): Promise<readonly string[]> => [
      await ask(`${root}/api/v2/silences`, silence),
      await ask(`${root}/api/v2/alerts`, alerts),
      await ask(`${root}/api/v2/alerts`),
      await ask(`${root}/api/v2/tocsin/problems`),
    ];
    const all = (pattern: RegExp): unknown[] => Array<unknown>(4).fill(expect.stringMatching(pattern));

    expect(await askAll('')).toEqual(all(/^200 /));
    expect(await askAll('/clusters/alone')).toEqual(all(/^503 .*this server is not Tocsin/));
    expect(front.process.log()).toContain('Backend is not Tocsin');

    leadTo(tocsin);
    await until(
      'Tocsin answers behind the relay',
      async () => (await ask('/clusters/alone/api/v2/alerts')).includes('NodeDown') || undefined,
    );
    leadTo(real);
    expect(await askAll('/clusters/alone')).toEqual(all(/^503 .*this server is not Tocsin/));

    const lines = received.split('\r\n').filter((line) => line !== '');
    expect(new Set(lines.map((line) => line.replace(/:.*/, '').toLowerCase()))).toEqual(
      new Set(['get /-/ready?state=1 http/1.1', 'tocsin-report', 'host', 'connection']),
    );
    expect([await real.api('alerts'), await real.api('silences')]).toEqual([[], []]);
  },
);
