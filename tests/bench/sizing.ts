/**
 * Measures what each service needs in steady state, for docs/operations/sizing.md.
 *
 * Each size takes about 5 minutes; `SIZE=large` selects one. CPU time is measured and not wall time, but the large
 * installation needs two cores to do all its work. The run fails if it did not get them.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { planCluster, startReplica, untilReady, webhookConfig } from '../e2e/support/cluster.ts';
import { startDatabase } from '../e2e/support/database.ts';
import { HOST, Stage, freePort, pace, type Running } from '../e2e/support/processes.ts';
import { planScheduler, startReceivers, startScheduler } from '../e2e/support/services.ts';
import { cpuSeconds, peakMemoryMiB } from './bench-stage.ts';
import { Destination } from './notify/destination.ts';
import { metricSum } from './rules/evaluators.ts';
import { ruleFile, serve, textOf } from './rules/world.ts';

interface Size {
  readonly name: string;
  readonly rules: number;
  /** The number of rules that fire. The alerts of a rule form one group. */
  readonly groups: number;
}

export const LARGE: Size = { name: 'large', rules: 4_000, groups: 2_000 };
const SIZES: readonly Size[] = [
  { name: 'small', rules: 200, groups: 20 },
  { name: 'medium', rules: 2_000, groups: 500 },
  LARGE,
];
const ALERTS_PER_GROUP = 10;
const RULES_PER_RULE_GROUP = 20;
/** Each group replaces one of its alerts this often. */
const CHANGE_MINUTES = 10;
const MINUTE_MS = 60_000;
const MIB = 2 ** 20;
/** By then, all rules were evaluated and all groups were notified. */
const WARM_UP_MS = 110_000;
/** This is a multiple of the intervals for evaluations, resends and flushes. */
const MEASURED_MS = 3 * MINUTE_MS;
const CONSOLE_POLL_MS = 5_000;

/** The figures of one size by the title of their row. */
type Figures = Map<string, number>;

export async function benchSizing(): Promise<void> {
  const wanted = process.env['SIZE'];
  const sizes = SIZES.filter(({ name }) => wanted === undefined || name === wanted);
  if (sizes.length === 0) throw new Error(`SIZE: expected small, medium or large, found ${wanted}`);
  const columns: Figures[] = [];
  for (const size of sizes) columns.push(await figuresOf(size));
  console.log(`| | ${sizes.map(({ name }) => name).join(' | ')} |\n| --- |${' ---: |'.repeat(sizes.length)}`);
  for (const title of columns[0]?.keys() ?? [])
    console.log(`| ${title} | ${columns.map((figures) => shown(figures.get(title) ?? 0)).join(' | ')} |`);
}

async function figuresOf(size: Size): Promise<Figures> {
  const stage = new Stage();
  try {
    const webhook = await Destination.start(stage);
    const installation = await install(stage, size, webhook.url);
    const figures = await measure(installation, webhook);
    await checkKeptUp(installation);
    return figures;
  } catch (error) {
    console.error(`=== ${size.name}\n${stage.lastLines(5)}`);
    throw error;
  } finally {
    await stage.end();
  }
}

const shown = (value: number): string =>
  value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });

interface Installation {
  readonly size: Size;
  readonly stage: Stage;
  readonly services: Readonly<Record<string, readonly Running[]>>;
  readonly databaseUrl: string;
  readonly alertmanagerUrls: readonly string[];
  readonly schedulerUrls: readonly string[];
  readonly consoleUrl: string;
}

/** Starts as many replicas as the Helm chart does, but only one gateway. */
export async function install(stage: Stage, size: Size, webhookUrl: string): Promise<Installation> {
  const env = { TOCSIN_CLUSTER_SECRET_FILE: stage.file('secret', randomBytes(32).toString('base64')) };
  const [{ url: databaseUrl }, source, receivers, plans] = await Promise.all([
    startDatabase(stage),
    startSource(stage, size),
    Promise.all(['receivers-0', 'receivers-1'].map((name) => startReceivers(stage, name, env))),
    planCluster(['tocsin', 'tocsin', 'tocsin']),
  ]);
  const config = stage.file('alertmanager.yml', webhookConfig(webhookUrl, { wait: '30s', interval: '1m' }));
  const flags = [
    `--database.url=${databaseUrl}`,
    ...receivers.map(({ address }) => `--receivers.address=${address}`),
  ];
  const replicas = await Promise.all(
    plans.map((plan) => startReplica(stage, plan, plans, config, flags, env)),
  );
  await untilReady(replicas);
  const rules = ruleFile(size.rules / RULES_PER_RULE_GROUP, RULES_PER_RULE_GROUP, '30s', (n) => `rule_${n}`);
  const files = {
    dataSources: stage.file('sources.yml', `datasources: [{name: main, type: prometheus, url: '${source}'}]`),
    rules: [stage.file('rules.yml', rules)],
    alertmanagers: replicas.map(({ grpc }) => grpc),
    databaseUrl,
    resendDelay: '1m',
  };
  const schedulers = await Promise.all(
    ['scheduler-0', 'scheduler-1'].map(async (name) =>
      startScheduler(stage, await planScheduler(stage, name, files), env),
    ),
  );
  const address = `${HOST}:${await freePort()}`;
  const backends = [
    ...replicas.map(({ url }) => `--alertmanager.url=${url}`),
    ...schedulers.map(({ url }) => `--scheduler.url=${url}`),
  ];
  const services = {
    alertmanager: replicas.map((each) => each.process),
    scheduler: schedulers.map((each) => each.process),
    receivers: receivers.map((each) => each.process),
    gateway: [await stage.app('gateway', 'gateway', [`--web.listen-address=${address}`, ...backends], env)],
  };
  return {
    size,
    stage,
    services,
    databaseUrl,
    alertmanagerUrls: replicas.map(({ url }) => url),
    schedulerUrls: schedulers.map(({ url }) => url),
    consoleUrl: `http://${address}`,
  };
}

/** Returns the label `instance` of each alert that a rule has at a time, in minutes since 1970. */
export function instancesOf({ groups, rules }: Size, rule: number, minute: number): readonly string[] {
  if (rule % (rules / groups) !== 0) return [];
  const first = Math.floor((minute + rule / (rules / groups)) / CHANGE_MINUTES);
  return Array.from({ length: ALERTS_PER_GROUP }, (_, index) => `web-${first + index}:9100`);
}

/** Answers like Prometheus. The answer depends on the time in the query, so that all schedulers get the same. */
async function startSource(stage: Stage, size: Size): Promise<string> {
  const seriesOf = (rule: number, minute: number): readonly object[] =>
    instancesOf(size, rule, minute).map((instance) => ({
      cluster: 'eu-west-1',
      namespace: `shop-${rule % 50}`,
      job: 'node',
      instance,
    }));
  const address = await serve(stage, (request, response) => {
    void textOf(request).then((body) => {
      const form = new URLSearchParams(body);
      const [, rule] = /^rule_(\d+)$/.exec(form.get('query') ?? '') ?? [];
      // Any other query is the scheduler's check whether the data source has lost its series.
      const series = rule === undefined ? [{}] : seriesOf(Number(rule), Number(form.get('time')) / 60);
      const result = series.map((metric) => ({ metric, value: [0, '1'] }));
      response.setHeader('Content-Type', 'application/json');
      response.end(JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }));
    });
  });
  return `http://${address}`;
}

async function measure(installation: Installation, webhook: Destination): Promise<Figures> {
  const { services, size, stage } = installation;
  const read = async () => ({
    cpu: new Map(Object.values(services).flatMap((all) => all.map(({ pid }) => [pid, cpuSeconds(pid)]))),
    at: performance.now(),
    notifications: webhook.at('/hook').count,
    historyBytes: await tableBytes(installation, `relname <> 'tocsin_state'`),
  });
  await watchConsole(installation, WARM_UP_MS);
  const before = await read();
  await watchConsole(installation, MEASURED_MS);
  const after = await read();
  const seconds = (after.at - before.at) / 1000;
  const notifications = after.notifications - before.notifications;
  const figures: Figures = new Map([
    ['rules', size.rules],
    ['firing alerts', size.groups * ALERTS_PER_GROUP],
    ['groups', size.groups],
    ['notifications per minute', (notifications * 60) / seconds],
  ]);
  for (const [service, replicas] of Object.entries(services)) {
    const used = replicas.map(({ pid }) => (after.cpu.get(pid) ?? 0) - (before.cpu.get(pid) ?? 0));
    figures.set(`${service}: CPU (millicores)`, (Math.max(...used) * 1000) / seconds);
    figures.set(`${service}: peak memory (MiB)`, Math.max(...replicas.map(({ pid }) => peakMemoryMiB(pid))));
  }
  figures.set('alertmanager: files (MiB)', folderBytes(join(stage.dir, 'am-0')) / MIB);
  figures.set('database: state (MiB)', (await tableBytes(installation, `relname = 'tocsin_state'`)) / MIB);
  figures.set('database: history (MiB)', after.historyBytes / MIB);
  figures.set(
    'database: new history per notification (KiB)',
    (after.historyBytes - before.historyBytes) / 1024 / notifications,
  );
  return figures;
}

/** Asks for the list of problems again and again, like a console that somebody has left open. */
export async function watchConsole({ consoleUrl }: Installation, durationMs: number): Promise<void> {
  for (const end = performance.now() + durationMs; performance.now() < end;) {
    // The services do the work even if a busy machine delays the answer, so the measurement goes on.
    await fetch(`${consoleUrl}/api/v2/tocsin/problems`, { signal: AbortSignal.timeout(CONSOLE_POLL_MS) })
      .then((answer) => answer.text())
      .catch(() => undefined);
    await pace(Math.max(0, Math.min(CONSOLE_POLL_MS, end - performance.now())));
  }
}

/** Reports a size at which evaluations were skipped or alerts are missing, because its figures are too low. */
async function checkKeptUp({ alertmanagerUrls, schedulerUrls, size }: Installation): Promise<void> {
  const sums = (urls: readonly string[], metric: string): Promise<number[]> =>
    Promise.all(urls.map((url) => metricSum(url, metric)));
  const missed = Math.max(...(await sums(schedulerUrls, 'prometheus_rule_group_iterations_missed_total')));
  const alerts = Math.min(...(await sums(alertmanagerUrls, 'alertmanager_alerts')));
  if (missed === 0 && alerts >= 0.99 * size.groups * ALERTS_PER_GROUP) return;
  console.error(
    `${size.name}: ${missed} missed evaluations and ${alerts} alerts; repeat on a quieter machine`,
  );
  process.exitCode = 1;
}

/** Returns the size of the tables that meet an SQL condition, with their indexes. */
async function tableBytes({ databaseUrl, stage }: Installation, condition: string): Promise<number> {
  const query = `SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables WHERE ${condition}`;
  const { code, out, output } = await stage.call('psql', ['-Atc', query, databaseUrl]);
  if (code !== 0) throw new Error(`psql failed: ${output}`);
  return Number(out);
}

const folderBytes = (folder: string): number =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
