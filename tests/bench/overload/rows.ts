/** The rows of the table: what happens to the replicas, what is counted, and the goal. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { encodeNflogBlob, encodeNflogEntry } from '@tocsin/contracts';
import { instantOf } from '@tocsin/model';
import {
  planCluster,
  replicaAt,
  startReplica,
  webhookConfig,
  type Replica,
} from '../../e2e/support/cluster.ts';
import { metricOf } from '../../e2e/support/metrics.ts';
import { HOST, pace, until } from '../../e2e/support/processes.ts';
import { send, untilIdle } from '../bench-stage.ts';
import { LARGE, install, instancesOf, watchConsole } from '../sizing.ts';
import type { LimitedStage } from './limited-stage.ts';
import {
  busiestOver,
  crashesOf,
  endedOf,
  finalDuplicates,
  groupsOf,
  happensBy,
  peakOf,
  sendAlerts,
  startReplicas,
  type Program,
} from './replicas.ts';
import { Tally, type Labels } from './tally.ts';
import type { Figure, Result } from './verdict.ts';

export interface Row {
  readonly name: string;
  readonly title: string;
  readonly goal: string;
  /** The programs run one after the other, because no CPU limit keeps them from disturbing each other. */
  readonly isUnlimited?: boolean;
  /** All stages from `newStage` are ended afterwards. */
  run(program: Program, newStage: () => LimitedStage): Promise<Result>;
}

const MINUTE_MS = 60_000;

const seconds = (what: string, ms: number): Figure => ({ what, value: ms / 1_000, unit: 's' });
const falseResolvedOf = (tally: Tally): Figure => ({
  what: 'false "resolved"',
  value: tally.falseResolved,
  max: 0,
});
const missingOf = (tally: Tally, groups: readonly (readonly Labels[])[]): Figure => ({
  what: `missing of ${groups.length.toLocaleString('en-US')} groups`,
  value: tally.missing(groups),
  max: 0,
});

const pauses: Row = {
  name: 'pauses',
  title: 'each paused for 1.2 s and running for 0.4 s, out of step; alerts are ended after 20 s',
  goal: 'all, within 10 s; at most one duplicate',
  run: async (program, newStage) => {
    // The alerts start at different points of the rhythm.
    const [pausedMs, runningMs, everyMs, lifeMs] = [1_200, 400, 1_450, 20_000];
    const [stage, groups] = [newStage(), groupsOf(10, 1)];
    const startsOf = new Map<string, number>();
    const tally = new Tally(({ instance }, atMs) => atMs < (startsOf.get(instance) ?? 0) + lifeMs);
    const replicas = await startReplicas(stage, program, 3, tally);
    const keepPausing = async ({ process }: Replica, index: number): Promise<void> => {
      await pace((index * (pausedMs + runningMs)) / replicas.length);
      for (; !stage.isOver; await pace(runningMs)) await stage.pause(process, pausedMs);
    };
    void Promise.all(replicas.map(keepPausing));
    const [alerts, startMs] = [groups.flat(), Date.now() + 4_000];
    for (const [index, { instance }] of alerts.entries()) startsOf.set(instance, startMs + index * everyMs);
    const sending = sendAlerts(stage, replicas, { alerts, perRequest: 1, everyMs, startMs, lifeMs });
    const wait = { sending, idleMillicores: Infinity, deadlineMs: startMs + 2 * MINUTE_MS, max: Infinity };
    // By then, every replica has had its turn, and all alerts have ended.
    const duplicates = await finalDuplicates(stage, replicas, tally, wait);
    const delays = alerts.map((alert) => tally.notifiedAtMs([alert]) - (startsOf.get(alert.instance) ?? 0));
    return [
      missingOf(tally, groups),
      { ...seconds('slowest', Math.max(...delays)), max: 10 },
      { what: 'duplicates', value: duplicates, max: 1 },
      falseResolvedOf(tally),
      crashesOf(replicas),
    ];
  },
};

/** Returns a file `nflog` in the format of Alertmanager. An entry has ten alerts and about 165 bytes. */
function notificationLog(entries: number): Uint8Array {
  const entryOf = (index: number): Uint8Array =>
    encodeNflogEntry({
      groupKey: `{}:{alertname="Rule${index}"}`,
      receiver: { groupName: 'sink', integration: 'webhook', index: 0 },
      at: instantOf(Date.now()),
      firing: Array.from({ length: 10 }, () => randomBytes(8).toString('hex')),
      resolved: [],
      expiresAt: instantOf(Date.now() + 60 * MINUTE_MS),
      receiverData: new Map(),
    });
  return encodeNflogBlob(Array.from({ length: entries }, (_, index) => ({ bytes: entryOf(index) })));
}

/** Pauses one of three idle replicas for 2 seconds, and then measures their CPU in periods of 20 seconds. */
async function afterOnePause(
  stage: LimitedStage,
  program: Program,
  shape: { readonly entries: number; readonly millicores: number; readonly periods: number },
): Promise<{ readonly cpu: readonly number[]; readonly peak: Figure; readonly health: readonly Figure[] }> {
  const log = notificationLog(shape.entries);
  for (const name of ['am-0', 'am-1', 'am-2']) {
    mkdirSync(join(stage.dir, name));
    stage.file(join(name, 'nflog'), log);
  }
  const replicas = await startReplicas(stage, program, 3, new Tally());
  // A replica without the log would have nothing to do. Alertmanager does not say how many entries it has read.
  const restored = new RegExp(`msg="State restored".* nflog=${shape.entries}\\b`);
  if (program === 'tocsin' && !replicas.every(({ process }) => restored.test(process.log())))
    throw new Error(`a replica has not restored all ${shape.entries} log entries`);
  // The work of the start is no part of this row.
  await Promise.race([Promise.all(replicas.map(untilIdle)), pace(30_000)]);
  stage.limitCpu(shape.millicores);
  await stage.pause(replicaAt(replicas, 0).process, 2_000);
  const cpu: number[] = [];
  while (cpu.length < shape.periods) cpu.push(await busiestOver(stage, replicas, 20_000));
  const [peak, crashes] = [peakOf(stage, replicas), crashesOf(replicas)];
  stage.limitCpu(Infinity);
  const running = replicas.filter(({ process }) => process.isRunning());
  const counts = await Promise.all(
    running.map(({ url }) => metricOf(url, 'alertmanager_cluster_peers_left_total')),
  );
  const dead = counts.reduce((sum, count) => sum + count, 0);
  return { cpu, peak, health: [{ what: 'members declared dead', value: dead, max: 0 }, crashes] };
}

const smallLog: Row = {
  name: 'small-log',
  title: 'no alerts, a log of 0.8 MiB, 100m each, one pause of 2 s',
  goal: 'below 20m after 20 s',
  run: async (program, newStage) => {
    const { cpu, health } = await afterOnePause(newStage(), program, {
      entries: 5_000,
      millicores: 100,
      periods: 2,
    });
    return [
      { what: 'CPU in the first 20 s', value: cpu[0] ?? NaN, unit: 'm' },
      { what: 'CPU in the next 20 s', value: cpu[1] ?? NaN, unit: 'm', max: 20 },
      ...health,
    ];
  },
};

const largeLog: Row = {
  name: 'large-log',
  title: 'the same with a log of 10 MiB and 330m',
  goal: 'no worse than the real one',
  run: async (program, newStage) => {
    // Three periods contain the exchange of the whole state that Alertmanager makes once a minute.
    const shape = { entries: 63_000, millicores: 330, periods: 3 };
    const { cpu, peak, health } = await afterOnePause(newStage(), program, shape);
    // The recorded figures are those of Alertmanager 0.33.1.
    return [
      {
        what: 'CPU in the busiest 20 s',
        value: Math.max(...cpu),
        unit: 'm',
        max: 84,
        isComparedWithReal: true,
      },
      { ...peak, max: 0.7 * 1_024, isComparedWithReal: true },
      ...health,
    ];
  },
};

const storm: Row = {
  name: 'storm',
  title: 'five replicas with 50m each, 2,000 new groups',
  goal: 'all, in at most 1.3 times the time of one of our replicas alone; at most 5 % duplicates',
  run: async (program, newStage) => {
    const [groups, millicores, slowdownMax] = [groupsOf(2_000, 1), 50, 1.3];
    const alerts = groups.flat();
    const start = async (count: number) => {
      const [stage, tally] = [newStage(), new Tally()];
      return { stage, tally, replicas: await startReplicas(stage, program, count, tally) };
    };
    const [cluster, alone] = await Promise.all([start(5), program === 'tocsin' ? start(1) : undefined]);
    const startMs = Date.now();
    const deadlineMs = startMs + 6 * MINUTE_MS;
    const strike = ({ stage, replicas }: typeof cluster): Promise<void> => {
      stage.limitCpu(millicores);
      return sendAlerts(stage, replicas, { alerts, perRequest: 100, everyMs: 500, startMs });
    };
    const sending = strike(cluster);
    if (alone !== undefined) void strike(alone);
    const { stage, replicas, tally } = cluster;
    const aloneMs = (): number => (alone?.tally.notifiedAtMs(alerts) ?? Infinity) - startMs;
    const isTooLate = (): boolean => Date.now() - startMs > slowdownMax * aloneMs();
    await happensBy(deadlineMs, () => tally.missing(groups) === 0 || isTooLate());
    const max = 0.05 * groups.length;
    const wait = {
      sending,
      idleMillicores: 0.7 * millicores,
      deadlineMs,
      max: program === 'real' ? Infinity : max,
    };
    const duplicates =
      tally.missing(groups) > 0 ? tally.duplicates : await finalDuplicates(stage, replicas, tally, wait);
    await happensBy(deadlineMs, () => alone === undefined || aloneMs() < Infinity);
    return [
      missingOf(tally, groups),
      {
        ...seconds('all after', tally.notifiedAtMs(alerts) - startMs),
        max: (slowdownMax * aloneMs()) / 1_000,
      },
      // Without the time of the single replica, the goal of the cluster is unknown.
      ...(alone === undefined ? [] : [{ ...seconds('one replica alone', aloneMs()), max: 6 * 60 }]),
      { what: 'duplicates', value: duplicates, max },
      falseResolvedOf(tally),
      crashesOf(replicas),
      seconds('watched for', Date.now() - startMs),
    ];
  },
};

const installation: Row = {
  name: 'installation',
  title: 'the "large" installation of sizing.md with 550m in total, without the database',
  goal: 'late, but complete, and no false "resolved"',
  run: async (program, newStage) => {
    if (program === 'real') return '–';
    const stage = newStage();
    stage.limits = { isShared: true };
    const firingAt = (rule: number, atMs: number): readonly string[] =>
      instancesOf(LARGE, rule, atMs / MINUTE_MS);
    const tally = new Tally(({ alertname, instance }, atMs) =>
      firingAt(Number(alertname.slice('Rule'.length)), atMs).includes(instance),
    );
    const installed = await install(stage, LARGE, await tally.listen(stage));
    stage.limitCpu(550);
    const [startMs, limitMs] = [Date.now(), 12 * MINUTE_MS];
    // Alerts are replaced now and then, so only those are expected that fire for the whole time.
    const groups = Array.from({ length: LARGE.rules }, (_, rule) =>
      firingAt(rule, startMs)
        .filter((instance) => firingAt(rule, startMs + limitMs).includes(instance))
        .map((instance) => ({ alertname: `Rule${rule}`, instance })),
    ).filter((alerts) => alerts.length > 0);
    const processes = Object.values(installed.services).flatMap((all) => all.map((process) => ({ process })));
    void watchConsole(installed, limitMs);
    // An alert times out after 4 minutes without a repeat, and its group is flushed within another minute.
    const isComplete = (): boolean => Date.now() > startMs + 7 * MINUTE_MS && tally.missing(groups) === 0;
    await happensBy(
      startMs + limitMs,
      () => tally.falseResolved > 0 || endedOf(processes) > 0 || isComplete(),
    );
    return [
      missingOf(tally, groups),
      seconds('all after', tally.notifiedAtMs(groups.flat()) - startMs),
      { what: 'duplicates', value: tally.duplicates },
      falseResolvedOf(tally),
      crashesOf(processes),
      peakOf(stage, processes),
      seconds('watched for', Date.now() - startMs),
    ];
  },
};

const smallContainers: Row = {
  name: 'kube-prometheus',
  title: '2,000 alerts in 200 groups, with 100m and 100 MiB each',
  goal: 'all notified once, nothing killed',
  run: async (program, newStage) => {
    const [stage, tally, groups] = [newStage(), new Tally(), groupsOf(200, 10)];
    stage.limits = { millicores: 100, memoryMiB: 100 };
    const kills = (): Figure => ({
      what: 'killed at the memory limit',
      value: stage.oomKills() ?? 'not enforced',
      max: 0,
    });
    // With the `group_wait` of kube-prometheus, each group is complete before its first notification.
    const replicas = await startReplicas(stage, program, 3, tally, '30s').catch((error: unknown) => {
      if ((stage.oomKills() ?? 0) === 0) throw error;
    });
    if (replicas === undefined) return [missingOf(tally, groups), kills()];
    const [alerts, startMs] = [groups.flat(), Date.now()];
    const deadlineMs = startMs + 3 * MINUTE_MS;
    const sending = sendAlerts(stage, replicas, { alerts, perRequest: 100, everyMs: 0, startMs });
    await happensBy(deadlineMs, () => tally.missing(groups) === 0 || endedOf(replicas) === replicas.length);
    const wait = { sending, idleMillicores: 50, deadlineMs, max: program === 'real' ? Infinity : 0 };
    const duplicates =
      endedOf(replicas) > 0 ? tally.duplicates : await finalDuplicates(stage, replicas, tally, wait);
    return [
      missingOf(tally, groups),
      seconds('all after', tally.notifiedAtMs(alerts) - startMs),
      { what: 'duplicates', value: duplicates, max: 0 },
      falseResolvedOf(tally),
      kills(),
      crashesOf(replicas),
      peakOf(stage, replicas),
    ];
  },
};

/** A replica opens its port only after it has restored its state. Until then, only a timer inside it sees a block. */
const BLOCK_REPORTER = `let last = performance.now();
if (require('node:worker_threads').isMainThread) setInterval(() => {
  const now = performance.now();
  if (now - last > 50) console.error('main thread blocked for ' + Math.round(now - last) + ' ms');
  last = now;
}, 10).unref();`;

/** Asks until `isOver` says so, and returns the times of the answers. */
async function answersOf(url: string, isOver: () => boolean): Promise<readonly number[]> {
  const times: number[] = [];
  for (; !isOver(); await pace(20)) {
    const answer = await send(url, 'GET').catch(() => undefined);
    if (answer?.status === 200) times.push(Date.now());
  }
  return times;
}

const restart: Row = {
  name: 'restart',
  title: 'restart of one replica with 300,000 alerts, without limits',
  goal: 'never blocked for more than 0.5 s; no more memory than running',
  isUnlimited: true,
  run: async (program, newStage) => {
    const [stage, alerts] = [newStage(), groupsOf(3_000, 100).flat()];
    const config = stage.file('alertmanager.yml', webhookConfig(`http://${HOST}:1`, { wait: '3h' }));
    const [plan] = await planCluster([program]);
    if (plan === undefined) throw new Error('no replica was planned');
    const first = await startReplica(stage, plan, [], config);
    const kept = (): Promise<number> => metricOf(first.url, 'alertmanager_alerts');
    await sendAlerts(stage, [first], { alerts, perRequest: 500, everyMs: 0, startMs: Date.now() });
    await untilIdle(first);
    const running = peakOf(stage, [first]);
    await first.process.stop();

    let isSettled = false;
    const startMs = Date.now();
    const asking = answersOf(`http://${HOST}:${plan.web}/-/healthy`, () => isSettled || stage.isOver);
    const preload = `--require=${stage.file('block-reporter.cjs', BLOCK_REPORTER)}`;
    const env = { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}` };
    const second = await startReplica(stage, plan, [], config, [], env);
    await until('the replica is ready', async () => (await second.status()).status === 'ready' || undefined);
    await untilIdle(second);
    isSettled = true;
    const answers = [...(await asking), Date.now()];
    const gaps = answers.map((atMs, index) => atMs - (answers[index - 1] ?? atMs));
    const blocks = [...second.process.log().matchAll(/main thread blocked for (\d+) ms/g)].map(([, ms]) =>
      Number(ms),
    );
    // The peak is read first, because counting the alerts takes memory, too.
    const restarted = peakOf(stage, [second]);
    return [
      { what: 'alerts lost', value: alerts.length - (await kept()), max: 0 },
      seconds('first answer after', (answers[0] ?? Infinity) - startMs),
      { ...seconds('longest block', Math.max(...gaps, ...blocks)), max: 0.5 },
      { ...running, what: 'peak memory before' },
      { ...restarted, what: 'peak memory after', max: Number(running.value) },
    ];
  },
};

export const ROWS: readonly Row[] = [
  pauses,
  smallLog,
  largeLog,
  storm,
  installation,
  smallContainers,
  restart,
];
