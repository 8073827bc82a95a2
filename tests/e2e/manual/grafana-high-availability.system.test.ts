/** Follows docs/guides/grafana-high-availability.md, with two alertmanagers for each of its set-ups. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  endServers,
  startRedis,
  startRedisCluster,
  startSecureRedis,
  startSentinels,
} from '@tocsin/transport/testing';
import { afterEach, expect, it } from 'vitest';
import { untilFiring } from '../support/alerts.ts';
import { makeCertificate } from '../support/certificates.ts';
import { planCluster, webhookConfig, type ReplicaPlan } from '../support/cluster.ts';
import { metricOf } from '../support/metrics.ts';
import { freePort, has, HOST, stageOfTest, until, type Stage } from '../support/processes.ts';
import { brokenRules, startBrokenSource } from '../support/services.ts';
import { startSink } from '../support/sink.ts';
import { blocksUnder, replaced, Terminal } from './page.ts';

const PAGE = join(import.meta.dirname, '../../../docs/guides/grafana-high-availability.md');
const METRICS = readFileSync(PAGE, 'utf8').match(/(?<=`)(?:alertmanager|tocsin)_\w+(?=`)/g) ?? [];
const PASSWORD = 'a-password-for-tests';

const block = (heading: string, language: string): string => blocksUnder(PAGE, heading, language).join('');
const command = (heading: string): string =>
  block(heading, 'sh')
    .replace(/^#.*\n/, '')
    .trim();
const at = (port: number | undefined): string => `${HOST}:${port}`;

afterEach(endServers);

/** Returns the addresses of their APIs, once they form one cluster and export every metric of the page. */
async function startPair(
  stage: Stage,
  iniOf: (own: ReplicaPlan, peers: string) => string,
  sinkUrl = 'http://unused.invalid',
): Promise<readonly string[]> {
  Object.assign(stage.env, { REDIS_PASSWORD: PASSWORD, POD_IP: HOST });
  stage.file('alertmanager.yml', webhookConfig(sinkUrl));
  const plans = await planCluster(['tocsin', 'tocsin']);
  const peers = plans.map(({ gossip }) => at(gossip)).join(',');
  const terminal = new Terminal(stage);
  await Promise.all(
    plans.map((plan) => {
      const start = replaced(command('Gossip'), {
        'tocsin.ini': stage.file(`${plan.name}.ini`, iniOf(plan, peers)),
      });
      const own = `--storage.path=${plan.name} --web.listen-address=${at(plan.web)} --grpc.listen-address=${at(plan.grpc)}`;
      return terminal.start(plan.name, `${start} ${own}`);
    }),
  );
  const addresses = plans.map(({ web }) => at(web));
  const values = (name: string): Promise<number[]> =>
    Promise.all(addresses.map((each) => metricOf(`http://${each}`, name)));
  await until(
    'both are members',
    async () => (await values('alertmanager_cluster_members')).every((count) => count === 2) || undefined,
  );
  expect(new Set(await values('alertmanager_peer_position'))).toEqual(new Set([0, 1]));
  expect(METRICS).toContain('alertmanager_cluster_messages_publish_failures_total');
  for (const address of addresses)
    await until(
      'each metric has a series',
      async () => {
        const shown = await terminal.follow(PAGE, 'Verify it', { 'localhost:9093': address });
        expect(METRICS.filter((name) => !new RegExp(`^${name}(?:_count)?[{ ]`, 'm').test(shown))).toEqual([]);
        return true;
      },
      undefined,
      500,
    );
  return addresses;
}

it('forms a cluster with ha_peers, and notifies of the alert of a scheduler that sends over HTTP', async (context) => {
  const stage = stageOfTest(context);
  const sink = await startSink(stage);
  const [first = '', second = ''] = await startPair(
    stage,
    (own, peers) =>
      replaced(block('Gossip', 'ini'), {
        '0.0.0.0:9094': at(own.gossip),
        '10.0.0.5:9094,10.0.0.6:9094': peers,
      }),
    sink.url,
  );
  const external = 'Use an external Alertmanager';
  stage.file(
    'alerting.yml',
    replaced(block(external, 'yaml'), { 'alertmanager-1:9093': first, 'alertmanager-2:9093': second }),
  );
  brokenRules(stage, await startBrokenSource(stage), ['Broken']);
  const terminal = new Terminal(stage);
  const startScheduler = async (name: string, more = ''): Promise<string> => {
    const address = at(await freePort());
    await terminal.start(
      name,
      `${command(external)} --storage.path=${name} --web.listen-address=${address} ${more}`,
    );
    return `http://${address}`;
  };
  const off = stage.file('off.ini', block('Choose who evaluates rules', 'ini'));
  const [idle] = await Promise.all([
    startScheduler('idle', `--settings.file=${off}`),
    startScheduler('busy'),
  ]);
  await untilFiring(sink, ['Broken']);
  const { output } = await stage.tocsin(
    'doctor',
    `--url=http://${first}`,
    `--scheduler.url=${idle}`,
    '--wait=0s',
  );
  expect(output).toContain('evaluation-off');
});

it('forms a cluster with the settings for Kubernetes', async (context) => {
  await startPair(stageOfTest(context), (own, peers) =>
    replaced(block('Kubernetes', 'ini'), {
      ':9094': `:${own.gossip}`,
      'tocsin-alertmanager.monitoring:9094': peers,
    }),
  );
});

it.skipIf(!has('redis')).for(['Redis', 'TLS', 'Redis Cluster', 'Redis Sentinel'])(
  'forms a cluster with the settings under %s',
  async (heading, context) => {
    const stage = stageOfTest(context);
    const secrets = { ...makeCertificate(stage.dir, 'redis'), password: PASSWORD };
    const startServers = async (): Promise<readonly { readonly port: number }[]> => {
      if (heading === 'Redis') return [await startRedis(['--requirepass', PASSWORD])];
      if (heading === 'TLS') return [await startSecureRedis(secrets)];
      return heading === 'Redis Cluster'
        ? startRedisCluster(secrets)
        : [(await startSentinels(secrets)).sentinel];
    };
    const servers = (await startServers()).map(({ port }) => at(port)).join(',');
    const ini =
      block(heading === 'TLS' ? 'Redis' : heading, 'ini') + (heading === 'Redis' ? '' : block('TLS', 'ini'));
    await startPair(stage, () =>
      replaced(ini, {
        'redis:6379': servers,
        'redis-1:6379,redis-2:6379,redis-3:6379': servers,
        'sentinel:26379': servers,
        mymaster: 'tocsin',
        '/etc/tocsin/redis-ca.pem': secrets.certFile,
      }),
    );
  },
);
