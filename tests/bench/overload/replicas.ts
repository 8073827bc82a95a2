/** Starts the replicas of a row, sends them alerts, and watches what they use. */
import { planCluster, startReplica, webhookConfig, type Replica } from '../../e2e/support/cluster.ts';
import { pace, until, type Running } from '../../e2e/support/processes.ts';
import { send } from '../bench-stage.ts';
import type { LimitedStage } from './limited-stage.ts';
import type { Labels, Tally } from './tally.ts';
import type { Figure } from './verdict.ts';

export type Program = 'real' | 'tocsin';

/** The default of `--cluster.peer-timeout` in both programs. */
const PEER_TIMEOUT_MS = 15_000;
/** The timings of a Prometheus with its default settings. */
const VALID_MS = 4 * 60_000;
const REPEAT_MS = 2 * 60_000;
const RETRY_MS = 1_000;
const POLL_MS = 250;
const QUIET_MS = 5_000;

/** Returns when all replicas know each other and may notify. */
export async function startReplicas(
  stage: LimitedStage,
  program: Program,
  count: number,
  tally: Tally,
  groupWait = '1s',
): Promise<readonly Replica[]> {
  const config = stage.file(
    'alertmanager.yml',
    webhookConfig(await tally.listen(stage), { wait: groupWait, interval: '5m' }),
  );
  const plans = await planCluster(Array<Program>(count).fill(program));
  const replicas = await Promise.all(plans.map((plan) => startReplica(stage, plan, plans, config)));
  for (const replica of replicas) {
    const isReady = async (): Promise<true | undefined> => {
      // The row reports a replica that has ended.
      if (endedOf(replicas) > 0) return true;
      const { status, peers } = await replica.status();
      return (status === 'ready' && peers.length === count) || undefined;
    };
    // Frequent requests would use up the CPU of a limited replica.
    await until(`${replica.name} is ready with ${count} members`, isReady, 120_000, RETRY_MS);
  }
  return replicas;
}

/** Returns the labels of the alerts in each group. */
export const groupsOf = (count: number, size: number): readonly (readonly Labels[])[] =>
  Array.from({ length: count }, (_unused, group) =>
    Array.from({ length: size }, (_, index) => ({
      alertname: `Rule${group}`,
      instance: `web-${group * size + index}:9100`,
    })),
  );

interface Load {
  readonly alerts: readonly Labels[];
  readonly perRequest: number;
  /** The time between the starts of two batches of alerts. */
  readonly everyMs: number;
  readonly startMs: number;
  /** After this time, the sender ends an alert. Without it, alerts are repeated until the stage ends. */
  readonly lifeMs?: number;
}

/**
 * Sends to each replica at its own pace and retries failed requests, like Prometheus. Resolves when each replica has
 * accepted all alerts, and their ends if they have any.
 */
export async function sendAlerts(
  stage: LimitedStage,
  replicas: readonly Replica[],
  load: Load,
): Promise<void> {
  const { alerts, perRequest, everyMs, startMs, lifeMs = Infinity } = load;
  const sendTo = async ({ url, process }: Replica, ageMs: number): Promise<void> => {
    for (let first = 0; first < alerts.length; first += perRequest) {
      const startsAtMs = startMs + (first / perRequest) * everyMs;
      const dueMs = startsAtMs + ageMs;
      await pace(Math.max(0, dueMs - Date.now()));
      const body = JSON.stringify(
        alerts.slice(first, first + perRequest).map((labels) => ({
          labels: { cluster: 'eu-west-1', namespace: 'shop', job: 'node', severity: 'page', ...labels },
          annotations: { summary: `${labels.instance} has been unreachable for five minutes` },
          startsAt: new Date(startsAtMs),
          endsAt: new Date(ageMs < lifeMs ? dueMs + VALID_MS : dueMs),
          generatorURL: 'http://prometheus:9090/graph?g0.expr=up+%3D%3D+0',
        })),
      );
      for (; ; await pace(RETRY_MS)) {
        if (stage.isOver || !process.isRunning()) return;
        const answer = await send(`${url}/api/v2/alerts`, 'POST', body).catch(() => undefined);
        if (answer?.status === 200) break;
      }
    }
  };
  const keepSending = async (replica: Replica): Promise<void> => {
    for (let ageMs = 0; ageMs < lifeMs && !stage.isOver && replica.process.isRunning();) {
      ageMs = Math.min(ageMs + REPEAT_MS, lifeMs);
      await sendTo(replica, ageMs);
    }
  };
  await Promise.all(
    replicas.map(async (replica) => {
      await sendTo(replica, 0);
      const rest = keepSending(replica);
      if (lifeMs < Infinity) await rest;
    }),
  );
}

/** Waits for a condition, and says whether it came in time. Unlike in a test, the end of the time is a result. */
export async function happensBy(deadlineMs: number, condition: () => boolean): Promise<boolean> {
  for (; !condition(); await pace(POLL_MS)) if (Date.now() > deadlineMs) return false;
  return true;
}

/** Measures the CPU of the busiest replica for a time, in millicores. */
export async function busiestOver(
  stage: LimitedStage,
  replicas: readonly Replica[],
  durationMs: number,
): Promise<number> {
  const read = (): number[] => replicas.map(({ process }) => stage.usageOf(process).cpuSeconds);
  const [before, startMs] = [read(), performance.now()];
  await pace(durationMs);
  const seconds = Math.max(...read().map((after, index) => after - (before[index] ?? 0)));
  return (seconds * 1e6) / (performance.now() - startMs);
}

/**
 * Counts the duplicates when no more can come: all replicas have accepted all alerts (`sending`), the last one has had
 * its turn, nothing arrives, and no replica is still working off a backlog with more than `idleMillicores`. It returns
 * earlier if there are already more than `max`, and returns a text if the replicas are still busy at the deadline.
 */
export async function finalDuplicates(
  stage: LimitedStage,
  replicas: readonly Replica[],
  tally: Tally,
  wait: {
    readonly sending: Promise<void>;
    readonly idleMillicores: number;
    readonly deadlineMs: number;
    readonly max: number;
  },
): Promise<number | string> {
  // The last replica waits one peer timeout less than this. The rest is for its catching up.
  let lastTurnMs = Infinity;
  void wait.sending.then(() => (lastTurnMs = Date.now() + replicas.length * PEER_TIMEOUT_MS));
  while (Date.now() < wait.deadlineMs && tally.duplicates <= wait.max) {
    const isIdle = (await busiestOver(stage, replicas, QUIET_MS)) <= wait.idleMillicores;
    if (isIdle && Date.now() > Math.max(lastTurnMs, tally.lastArrivalMs + QUIET_MS)) return tally.duplicates;
  }
  return tally.duplicates > wait.max ? tally.duplicates : `${tally.duplicates} so far, but still busy`;
}

export const endedOf = (replicas: readonly { readonly process: Running }[]): number =>
  replicas.filter(({ process }) => !process.isRunning()).length;

/** No row stops a process, so each one that has ended has crashed or was killed. */
export const crashesOf = (replicas: readonly { readonly process: Running }[]): Figure => ({
  what: 'crashed or killed',
  value: endedOf(replicas),
  max: 0,
});

/**
 * Returns the peak of the resident memory of the largest process. It includes the code of the program, which a cgroup
 * does not count if another process has read it first. So it can be higher than a memory limit that was kept.
 */
export const peakOf = (stage: LimitedStage, replicas: readonly { readonly process: Running }[]): Figure => ({
  what: 'peak memory',
  value: Math.max(...replicas.map(({ process }) => stage.usageOf(process).peakMiB)),
  unit: 'MiB',
});
