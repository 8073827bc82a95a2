/**
 * Goal: `tocsin doctor` says of real processes and sockets what is so.
 * Method: a healthy cluster with a real Alertmanager in it, then beside it what people mistake for a peer.
 * Faults and their repair are in doctor-repairs.system.test.ts, and network faults in tests/simulation.
 */
import { createServer } from 'node:tls';
import type { Diagnosis } from '@tocsin/doctor';
import { expect, it } from 'vitest';
import { makeCertificate } from '../support/certificates.ts';
import { planCluster, startReplica, untilReady, webhookConfig } from '../support/cluster.ts';
import { HOST, freePort, has, stageOfTest, type CommandResult, type Stage } from '../support/processes.ts';

it.skipIf(!has('alertmanager'))(
  'reports no problems of a healthy cluster, and explains ports that belong to something else',
  async (context) => {
    const stage = stageOfTest(context);
    const plans = await planCluster(['tocsin', 'tocsin', 'real'], ['--cluster.settle-timeout=3s']);
    const config = stage.file('alertmanager.yml', webhookConfig('http://127.0.0.1:9'));
    const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
    await untilReady(replicas);
    const urls = replicas.map(({ url }) => `--alertmanager.url=${url}`);

    const healthy = await stage.tocsin('doctor', ...urls);
    expect(healthy.out).toContain(
      'checked 3 alertmanagers and 3 cluster ports: no problem found, but not everything',
    );
    expect(healthy.out).toMatch(/^NOT CHECKED\n {2}- configuration and notifications of \w+: Prometheus/m);
    expect(healthy.out).toMatch(
      /^NOTICE foreign-member\n {2}- \S+ \(127\.0\.0\.1:\d+\) is another Alertmanager$/m,
    );
    expect(healthy.code).toBe(0);

    // Both kinds of members answer the pings.
    const ports = await diagnosis(
      stage,
      replicas.map(({ gossip }) => `--cluster.peer=${gossip}`),
    );
    expect(ports.own?.probes).toHaveLength(3);
    for (const probe of ports.own?.probes ?? [])
      expect(probe).toMatchObject({ tcp: 'answered', packetMs: expect.any(Number) });

    const secure = await startSecure(stage);
    const nobody = `${HOST}:${await freePort()}`;
    const web = replicas[0]?.url.replace('http://', '') ?? '';
    const wrong = await stage.tocsin(
      'doctor',
      '--wait=0s',
      ...urls,
      ...[web, secure, nobody].map((address) => `--cluster.peer=${address}`),
    );
    expect(wrong.out).toContain(
      `ERROR peer-unreachable\n  - this machine: nothing listens on ${nobody}\n  - this machine: a web server answers on ${web}\n`,
    );
    expect(wrong.out).toContain(`ERROR peer-settings\n  - this machine: TLS is required by ${secure}\n`);
    expect(Math.max(...wrong.out.split('\n').map((line) => line.length))).toBeLessThanOrEqual(100);
    expect(wrong.code).toBe(1);
  },
);

async function diagnosis(stage: Stage, args: readonly string[]): Promise<Diagnosis> {
  const { out, code }: CommandResult = await stage.tocsin('doctor', '-ojson', ...args);
  expect(code).toBe(0);
  return JSON.parse(out) as Diagnosis;
}

/** A server that wants TLS, as the cluster port of others may. */
async function startSecure(stage: Stage): Promise<string> {
  const { key, cert } = makeCertificate(stage.dir, 'peer');
  const server = createServer({ key, cert });
  server.on('tlsClientError', () => undefined);
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, HOST, resolve));
  stage.onEnd(() => void server.close());
  return `${HOST}:${port}`;
}
