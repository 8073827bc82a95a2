/**
 * Goal: when one of three schedulers that share their groups is killed, and another one is stopped,
 * the last goes on with their groups and alerts as if nothing had happened.
 * Method: real processes without a common store, over a data source that notes what it is asked for
 * and when; kill -9 of the one that evaluates a pending alert.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { HOST, freePort, stageOfTest, until, type Stage } from '../support/processes.ts';
import { planScheduler, startScheduler, type SchedulerProcess } from '../support/services.ts';

const INTERVAL = 2_000;
const GROUPS = Array.from({ length: 6 }, (_, index) => `group-${index}`);
const rules = {
  groups: GROUPS.map((name) => ({
    name,
    interval: `${INTERVAL}ms`,
    rules: [{ alert: name, expr: `broken{group="${name}"}`, for: `${2 * INTERVAL}ms` }],
  })),
};

interface Asked {
  readonly group: string;
  /** Time stamp of the evaluation, and when it was asked for. */
  readonly slot: number;
  readonly at: number;
}

/** A Prometheus in which every series asked for is there. */
async function startSource(stage: Stage): Promise<{ readonly url: string; readonly asked: Asked[] }> {
  const asked: Asked[] = [];
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      const form = new URLSearchParams(body);
      const group = /group="([^"]+)"/.exec(form.get('query') ?? '')?.[1] ?? '';
      const slot = Math.round(Number(form.get('time')) * 1000);
      asked.push({ group, slot, at: Date.now() });
      const result = [{ metric: { __name__: 'broken', group }, value: [slot / 1000, '1'] }];
      response.setHeader('Content-Type', 'application/json');
      response.end(JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  stage.onEnd(() => void server.close());
  return { url: `http://${HOST}:${(server.address() as AddressInfo).port}`, asked };
}

interface Ownership {
  readonly replicas: readonly { readonly name: string; readonly state: string }[];
  readonly groups: readonly { readonly name: string; readonly evaluatedBy: readonly string[] }[];
}

async function ownershipOf({ url }: SchedulerProcess): Promise<Ownership> {
  const answer = await fetch(`${url}/api/v1/tocsin/ownership`);
  return ((await answer.json()) as { readonly data: Ownership }).data;
}

const untilShared = (schedulers: readonly SchedulerProcess[]): Promise<unknown> =>
  Promise.all(
    schedulers.map((scheduler) =>
      until('the schedulers share the groups', async () => {
        const { replicas } = await ownershipOf(scheduler);
        const evaluating = replicas.filter(({ state }) => state === 'evaluating');
        return evaluating.length === schedulers.length || undefined;
      }),
    ),
  );

it('takes over the groups and alerts of schedulers that were killed or stopped', async (context) => {
  const stage = stageOfTest(context);
  const source = await startSource(stage);
  const dataSources = stage.file(
    'datasources.yml',
    JSON.stringify({ datasources: [{ name: 'main', type: 'prometheus', url: source.url }] }),
  );
  const file = stage.file('rules.yml', JSON.stringify(rules));
  const gossip = await Promise.all(['a', 'b', 'c'].map(() => freePort()));
  const schedulers = await Promise.all(
    gossip.map(async (port, index) => {
      const plan = await planScheduler(stage, `scheduler-${index}`, {
        dataSources,
        rules: [file],
        alertmanagers: [],
      });
      const args = [
        ...plan.args,
        '--evaluation.replication-factor=1',
        `--grpc.listen-address=${HOST}:${await freePort()}`,
        `--cluster.listen-address=${HOST}:${port}`,
        ...gossip.filter((other) => other !== port).map((other) => `--cluster.peer=${HOST}:${other}`),
      ];
      return startScheduler(stage, { ...plan, args });
    }),
  );
  await untilShared(schedulers);
  const [first] = schedulers;
  // What only the victim knows when it is killed is lost without a common store.
  const before = await until('all schedulers know that all alerts are pending', async () => {
    const seen = await Promise.all(schedulers.map((scheduler) => scheduler.alerts()));
    const startsOf = (alerts: (typeof seen)[number]): string => alerts.map((each) => each.activeAt).join();
    const [alerts = []] = seen;
    const isKnown = alerts.length === GROUPS.length && new Set(seen.map(startsOf)).size === 1;
    return isKnown ? alerts : undefined;
  });

  const groups = (first && (await ownershipOf(first)))?.groups ?? [];
  const owner = groups[0]?.evaluatedBy[0];
  const [victim, ...others] = schedulers.toSorted(
    (a, b) => Number(b.process.name === owner) - Number(a.process.name === owner),
  );
  expect(victim?.process.name).toBe(owner);
  await victim?.process.kill();
  await untilShared(others);

  const expectAllFiring = async (scheduler: SchedulerProcess | undefined): Promise<void> => {
    const after = await until('all alerts fire', async () => {
      const alerts = await scheduler?.alerts();
      const isFiring = alerts?.length === GROUPS.length && alerts.every(({ state }) => state === 'firing');
      return isFiring ? alerts : undefined;
    });
    expect(after.map(({ activeAt }) => activeAt)).toEqual(before.map(({ activeAt }) => activeAt));
  };
  for (const scheduler of others) await expectAllFiring(scheduler);
  const [leaving, last] = others;
  await leaving?.process.stop();
  const stoppedAt = Date.now();
  await until('every group is evaluated by the last one', () => {
    const recent = source.asked.filter(({ at }) => at > stoppedAt);
    // Every 15 seconds the scheduler also checks the data source, with a query that belongs to no group.
    return GROUPS.every((name) => recent.some(({ group }) => group === name)) || undefined;
  });
  await expectAllFiring(last);

  let longest = 0;
  for (const group of GROUPS) {
    const asked = source.asked.filter((each) => each.group === group);
    const slots = [...new Set(asked.map(({ slot }) => slot))].sort((a, b) => a - b);
    expect(slots).toEqual(slots.map((_, index) => (slots[0] ?? 0) + index * INTERVAL));
    for (const [index, { at }] of asked.slice(1).entries())
      longest = Math.max(longest, at - (asked[index]?.at ?? at));
  }
  console.info(`longest time between two evaluations of a group: ${longest} ms, interval ${INTERVAL} ms`);
}, 90_000);
