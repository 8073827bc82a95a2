/**
 * Debian's Prometheus scrapes real replicas and evaluates the alerts and dashboards of `deploy/mixin`. Only the
 * waiting times are removed; `tools/deploy/mixin.test.ts` tests those.
 */
import { deepEqual } from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { firing, postAlerts, untilFiring } from '../support/alerts.ts';
import {
  peerTimeout,
  planCluster,
  replicaAt,
  startReplica,
  untilReady,
  webhookConfig,
  type Replica,
} from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { HOST, freePort, has, stageOfTest, until, type Stage } from '../support/processes.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { planScheduler, startReceivers, startScheduler } from '../support/services.ts';
import { startSink } from '../support/sink.ts';

type Labels = Readonly<Record<string, string>>;

const shipped = (name: string): string =>
  readFileSync(new URL(`../../../deploy/mixin/${name}`, import.meta.url), 'utf8');
/** Windows of minutes become seconds, except that for restarts, which take a while. */
const quickRules = shipped('alerts.gen.yaml')
  .replaceAll(/^ +for: .*\n/gm, '')
  .replaceAll(/(?<!process_start_time_seconds\{[^}]*\})\[\d+m\]/g, '[6s]');
const panelQueries = ['notifications', 'services'].flatMap((name) => {
  const text = shipped(`${name}.gen.json`)
    .replaceAll('$namespace', '.*')
    .replaceAll(/\$__rate_interval|\$__range/g, '1m');
  const { panels } = JSON.parse(text) as { panels: { targets?: { expr: string; legendFormat: string }[] }[] };
  return panels.flatMap(({ targets = [] }) => targets);
});
const reload = ({ url }: { readonly url: string }): Promise<Response> =>
  fetch(`${url}/-/reload`, { method: 'POST' });
const rulesOf = (expr: string): string =>
  JSON.stringify({ groups: [{ name: 'shop', interval: '1s', rules: [{ alert: 'Always', expr }] }] });

/** A Prometheus with the alerts of the mixin. */
class Monitor {
  readonly url: string;

  constructor(url: string) {
    this.url = url;
  }

  static async start(stage: Stage, jobs: Readonly<Record<string, readonly string[]>>): Promise<Monitor> {
    return new Monitor((await startPrometheus(stage, { jobs, rules: quickRules })).url);
  }

  async api<T>(path: string, parameters: Labels = {}): Promise<T> {
    const answer = await fetch(`${this.url}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`);
    const { data, error } = (await answer.json()) as { data: T; error?: string };
    if (error !== undefined) throw new Error(`${JSON.stringify(parameters)}: ${error}`);
    return data;
  }

  /** Waits until the query has had a result within the last 10 minutes. */
  async untilResult(expression: string): Promise<void> {
    const query = `last_over_time((${expression})[10m:1s])`;
    await until(
      `a result of ${expression}`,
      async () => (await this.api<{ result: object[] }>('query', { query })).result[0],
    );
  }

  /** Waits until these alerts fire and no others, and returns their descriptions. */
  async untilFiring(...names: readonly string[]): Promise<string> {
    return until('the expected alerts', async () => {
      const { alerts } = await this.api<{ alerts: { labels: Labels; annotations: Labels }[] }>('alerts');
      deepEqual(new Set(alerts.map(({ labels }) => labels['alertname'])), new Set(names));
      return alerts.map(({ annotations }) => annotations['description']).join('\n');
    });
  }

  /** Returns the metrics of an expression that nothing exports, and the labels that none of its metrics has. */
  async unknownNames(expression: string, legend = ''): Promise<readonly string[]> {
    const missing: string[] = [];
    // Kubernetes adds `namespace`, and Prometheus adds the labels of ALERTS.
    const labels = new Set(['namespace', 'alertname', 'alertstate']);
    for (const [, metric, job] of expression.matchAll(/\b(?!ALERTS)(\w+)\{[^}]*?(job=~?"[^"]+")/g)) {
      const found = await this.api<string[]>('labels', { 'match[]': `${metric}{${job}}` });
      if (found.length === 0) missing.push(`${metric}{${job}}`);
      for (const label of found) labels.add(label);
    }
    const used = `${expression} ${legend}`.matchAll(/\b(?:by|on) \(([^)]*)\)|(\w+)[=!]~?=?"|\{\{(\w+)\}\}/g);
    const names = [...used].flatMap(([, list, matched, shown]) =>
      (list ?? matched ?? shown ?? '').split(', '),
    );
    return [...missing, ...names.filter((name) => !labels.has(name))];
  }
}

/** Returns the folder of a provisioned Grafana rule. These rules have metrics of their own. */
function grafanaRule(stage: Stage): string {
  mkdirSync(`${stage.dir}/alerting`);
  const data = [{ refId: 'A', datasourceUid: '__expr__', model: { type: 'math', expression: '0' } }];
  const rules = [{ uid: 'quiet', title: 'Quiet', condition: 'A', data }];
  const groups = [{ name: 'grafana', folder: 'test', interval: '10s', rules }];
  stage.file('alerting/rules.json', JSON.stringify({ apiVersion: 1, groups }));
  return `${stage.dir}/alerting`;
}

describe.skipIf(!has('prometheus') || !hasPostgres())('the mixin', () => {
  it.concurrent('reports each fault of the alertmanagers with one alert', async (context) => {
    const stage = stageOfTest(context);
    const sink = await startSink(stage);
    const plans = await planCluster(['tocsin', 'tocsin'], [peerTimeout]);
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    const start = (isSplit = false): Promise<Replica[]> =>
      Promise.all(
        plans.map((plan) =>
          startReplica(stage, plan, plans, config, isSplit ? [`--cluster.label=${plan.name}`] : []),
        ),
      );
    let replicas = await start();
    const killAll = (): Promise<unknown> => Promise.all(replicas.map((replica) => replica.process.kill()));
    const monitor = await Monitor.start(stage, {
      'tocsin-alertmanager': plans.map(({ web }) => `${HOST}:${web}`),
    });
    await untilReady(replicas);
    await monitor.untilResult('count(alertmanager_cluster_members == 2) == 2');
    await monitor.untilFiring();

    appendFileSync(config, '# another text, the same meaning\n');
    await reload(replicaAt(replicas, 0));
    await monitor.untilFiring('AlertmanagerConfigInconsistent');
    writeFileSync(config, 'route: {receiver: nobody}\n');
    await reload(replicaAt(replicas, 1));
    await monitor.untilFiring('AlertmanagerFailedReload');
    writeFileSync(config, webhookConfig(sink.url));

    await killAll();
    replicas = await start(true);
    await monitor.untilFiring('AlertmanagerMembersInconsistent');

    for (let restarts = 2; restarts <= 5; restarts++) {
      await killAll();
      replicas = await start();
      await monitor.untilResult(
        `min(changes(process_start_time_seconds{job="tocsin-alertmanager"}[10m])) >= ${restarts}`,
      );
    }
    await monitor.untilFiring('AlertmanagerClusterCrashlooping');
    await killAll();
    await monitor.untilFiring('AlertmanagerClusterDown');
  });

  it.concurrent('is silent about a healthy installation, and all its queries work', async (context) => {
    const stage = stageOfTest(context);
    const [sink, receivers, database, plans] = await Promise.all([
      startSink(stage),
      startReceivers(stage, 'receivers'),
      startDatabase(stage),
      planCluster(['tocsin', 'tocsin'], [peerTimeout]),
    ]);
    const dataSources = `${stage.dir}/datasources.yml`;
    const rules = stage.file('rules.yml', rulesOf('vector(1)'));
    const plan = await planScheduler(stage, 'scheduler', {
      dataSources,
      rules: [rules],
      alertmanagers: plans.map(({ grpc }) => `${HOST}:${grpc}`),
      databaseUrl: database.url,
    });
    const gatewayPort = await freePort();
    const monitor = await Monitor.start(stage, {
      'tocsin-alertmanager': plans.map(({ web }) => `${HOST}:${web}`),
      'tocsin-receivers': [receivers.http],
      'tocsin-scheduler': [`${HOST}:${plan.http}`],
      'tocsin-gateway': [`${HOST}:${gatewayPort}`],
    });
    const config = stage.file('alertmanager.yml', webhookConfig(sink.url));
    mkdirSync(`${stage.dir}/tenants`);
    const tenant = stage.file('tenants/shop.yml', `${webhookConfig(sink.url)}  canary: 1h\n`);
    const flags = [
      `--receivers.address=${receivers.address}`,
      `--database.url=${database.url}`,
      `--tenants.path=${stage.dir}/tenants`,
    ];
    const replicas = await Promise.all(plans.map((each) => startReplica(stage, each, plans, config, flags)));
    const source = { name: 'main', type: 'prometheus', url: monitor.url };
    writeFileSync(dataSources, JSON.stringify({ datasources: [source] }));
    const [scheduler] = await Promise.all([
      startScheduler(stage, { ...plan, args: [...plan.args, `--provisioning.path=${grafanaRule(stage)}`] }),
      stage.app('gateway', 'gateway', [
        `--web.listen-address=${HOST}:${gatewayPort}`,
        `--scheduler.url=http://${HOST}:${plan.http}`,
        ...replicas.map(({ url }) => `--alertmanager.url=${url}`),
      ]),
    ]);

    // Findings are reported after the second check of the cluster.
    await monitor.untilResult('time() - max(process_start_time_seconds{job="tocsin-alertmanager"}) > 25');
    // A rate needs a change between two scrapes, and the notifications of the start may all precede the first one.
    for (const name of ['First', 'Second', 'Third']) {
      await postAlerts(replicas, [firing(name)]);
      await untilFiring(sink, [name]);
      await monitor.untilResult(`min(timestamp(up{job="tocsin-alertmanager"})) > ${Date.now() / 1000}`);
    }
    await monitor.untilFiring();

    // An end within the tolerance for clocks, 10 seconds, would count as resolved by the sender.
    const endsAt = new Date(Date.now() + 15_000).toISOString();
    const heartbeat = { ...firing('Watchdog'), endsAt, generatorURL: 'http://prometheus:9090/graph' };
    const headers = { 'Content-Type': 'application/json', 'X-Scope-OrgID': 'shop' };
    for (const { url } of replicas)
      await fetch(`${url}/api/v2/alerts`, { method: 'POST', headers, body: JSON.stringify([heartbeat]) });
    await database.stop();
    // This join has many matches, so the rule fails. It stays in use when its file becomes invalid.
    writeFileSync(rules, rulesOf('vector(1) + on () {__name__=~"go_.+"}'));
    await reload(scheduler);
    writeFileSync(rules, 'groups: 1');
    writeFileSync(tenant, 'route: 1');
    await Promise.all([scheduler, ...replicas].map(reload));
    const lasting = [
      'TocsinDatabaseUnreachable',
      'TocsinEvaluationsFailing',
      'TocsinRuleFilesInvalid',
      'TocsinSenderSilent',
      'TocsinTenantReloadFailed',
    ];
    await monitor.untilFiring(...lasting);

    await sink.setBehaviour({ fail: 400 });
    await postAlerts(replicas, [firing('Refused')]);
    lasting.push('TocsinDeadLetters');
    await monitor.untilFiring(...lasting, 'AlertmanagerClusterFailedToSendAlerts');

    await sink.setBehaviour({ fail: 503 });
    expect(await monitor.untilFiring(...lasting, 'TocsinDestinationFailing')).toContain(
      'No replica can deliver to webhook of the receiver sink.',
    );

    await receivers.process.kill();
    await monitor.untilResult('tocsin_receivers_unavailable_total > 0');
    await monitor.untilFiring(...lasting, 'TocsinServiceDown');

    const { groups } = await monitor.api<{ groups: { rules: { query: string; health: string }[] }[] }>(
      'rules',
    );
    for (const { query, health } of groups.flatMap((group) => group.rules))
      expect([health, ...(await monitor.unknownNames(query))], query).toEqual(['ok']);
    for (const { expr, legendFormat } of panelQueries) {
      expect(await monitor.unknownNames(expr, legendFormat), expr).toEqual([]);
      await monitor.untilResult(expr);
    }
  });
});
