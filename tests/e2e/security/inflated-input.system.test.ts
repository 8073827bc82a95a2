/**
 * Goal: nothing that a caller can write stops a process, neither at once nor after a restart.
 * Method: each field of each writing endpoint is made too long, too deep, as long as allowed, tiny and huge. Then the
 * processes are killed and started again with what they have stored.
 */
import { setImmediate } from 'node:timers/promises';
import { TestAlertmanager } from '@tocsin/alertmanager-features/testing';
import { Router, templateOf, type Route } from '@tocsin/kernel';
import { expect, it, vi } from 'vitest';
import { firing, postAlerts, untilFiring } from '../support/alerts.ts';
import { startConsoleOf } from '../support/cells.ts';
import { planCluster, startReplica, webhookConfig } from '../support/cluster.ts';
import { hasPostgres, startDatabase } from '../support/database.ts';
import { HOST, stageOfTest } from '../support/processes.ts';
import { brokenRules, planScheduler, startBrokenSource, startScheduler } from '../support/services.ts';
import { startSink } from '../support/sink.ts';
import { NAME, SAMPLES, WITHOUT_SAMPLE, type Sample } from './writing-samples.ts';

const chain = (length: number): string => `${'a+'.repeat(length / 2 - 1)}aa`;
/** `JSON.stringify` cannot print such a value, so it replaces this text in the result. */
const DEEP = 'too deep';
const DEEP_JSON = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;

interface Inflated {
  readonly field: string;
  readonly how: string;
  readonly value: unknown;
}

/** Yields copies of a value, in each of which one field is changed. Those with `too` in `how` must be refused. */
function* inflated(value: unknown, path: readonly string[] = []): Generator<Inflated> {
  const field = path.join('.');
  const as = (how: string, changed: unknown): Inflated => ({ field, how, value: changed });
  if (typeof value === 'string') {
    yield as('too long', chain(40_000));
    if (/^\d+[smh]$/.test(value)) yield* ['1ms', '292y'].map((each) => as(each, each));
    else yield as('long', chain(32_768));
  } else if (typeof value === 'number') yield* [-1, 1e15, 1e300].map((each) => as(String(each), each));
  else if (Array.isArray(value)) {
    yield as('too many', [...(value as unknown[]), ...Array<number>(10_000).fill(0)]);
    for (const [index, item] of value.entries())
      for (const each of inflated(item, [...path, String(index)]))
        yield { ...each, value: value.with(index, each.value) };
  } else if (value instanceof Object) {
    yield as('too deep', { ...value, deep: DEEP });
    yield as('too long a name', { ...value, ['a'.repeat(2_000)]: 'a' });
    for (const [name, item] of Object.entries(value))
      for (const each of inflated(item, [...path, name]))
        yield { ...each, value: { ...value, [name]: each.value } };
  }
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

async function send(url: string, route: string, { body, query = '' }: Partial<Sample>): Promise<Answer> {
  const [method = '', path = ''] = route.replaceAll(/\{\w+\}/g, NAME).split(' ');
  const answer = await fetch(`${url}${path}?${query}`, {
    method,
    headers: { 'content-type': 'application/json', 'x-grafana-alerting-datasource-uid': 'main' },
    ...(body && { body: JSON.stringify(body).replace(`"${DEEP}"`, DEEP_JSON) }),
  });
  return { status: answer.status, text: (await answer.text()).slice(0, 200) };
}

/** Returns a line for each wrong answer. The gateway gets what must be refused, because it waits after a write. */
async function faultsOf(url: string, frontUrl: string, sample: Sample): Promise<readonly string[]> {
  const { aliases = [], body, long, route } = sample;
  const faults: string[] = [];
  const ask = async (what: string, sent: Sample, isRight: (status: number) => boolean): Promise<void> => {
    const { status, text } = await send(isRight === isRefused ? frontUrl : url, sent.route, sent);
    if (!isRight(status)) faults.push(`${route}: ${what}: ${status} ${text}`);
  };
  const isRefused = (status: number): boolean => [400, 413, 422].includes(status);
  const isAnswered = (status: number): boolean => status < 500 || status === sample.status;
  for (const each of [route, ...aliases])
    await ask(each, { ...sample, route: each }, (status) => status < 300 || status === sample.status);
  for (const { field, how, value } of inflated(body)) {
    const mustFail = how.startsWith('too') && (how !== 'too long' || long?.test(field) !== true);
    await ask(`${field} ${how}`, { ...sample, body: value as object }, mustFail ? isRefused : isAnswered);
  }
  // Random letters cannot be compressed, so they do not fit into an index of the database.
  const name = Buffer.from(crypto.getRandomValues(new Uint8Array(3_000))).toString('hex');
  for (const [parameter] of route.matchAll(/\{\w+\}/g))
    await ask(parameter, { ...sample, route: route.replace(parameter, name) }, isAnswered);
  return faults;
}

const isWriting = (route: string): boolean => /^(?:POST|PUT|PATCH) /.test(route);

async function routesInDocument(url: string): Promise<readonly string[]> {
  const { paths } = (await (await fetch(url)).json()) as { paths: Record<string, object> };
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`),
  );
}

/** Its OpenAPI document lacks the APIs of Grafana and Mimir. Requests for unknown paths pass all its routers. */
async function routesOfAlertmanager(): Promise<readonly string[]> {
  const configuration = { route: { receiver: 'a' }, receivers: [{ name: 'a' }] };
  const alertmanager = new TestAlertmanager({ configuration, turn: () => setImmediate() });
  await alertmanager.start();
  const find = vi.spyOn(Router.prototype, 'find');
  for (const path of ['/api/v2/unknown', '/unknown']) await alertmanager.request('GET', path);
  const routes = (find.mock.contexts as Router<Route>[]).flatMap((router) => router.routes);
  find.mockRestore();
  return routes.flatMap(({ method, path }) => [method].flat().map((each) => `${each} ${templateOf(path)}`));
}

it.skipIf(!hasPostgres())(
  'refuses or survives each inflated field of each writing endpoint, and works after a restart',
  async (context) => {
    const stage = stageOfTest(context);
    const [database, sink] = await Promise.all([startDatabase(stage), startSink(stage)]);
    const secret = `--cluster.secret-file=${stage.file('secret', Buffer.alloc(32, 'test').toString('base64'))}`;
    const [plan] = await planCluster(
      ['tocsin'],
      ['--config.owner=api', `--database.url=${database.url}`, '--security.secret-key=phrase', secret],
    );
    if (plan === undefined) throw new Error('expected one plan');
    const config = webhookConfig(sink.url);
    const schedulerPlan = await planScheduler(stage, 'scheduler', {
      ...brokenRules(stage, await startBrokenSource(stage), []),
      alertmanagers: [`${HOST}:${plan.grpc}`],
      databaseUrl: database.url,
    });
    const start = async () => {
      const [alertmanager, scheduler] = await Promise.all([
        startReplica(stage, { ...plan, gossip: 0 }, [], stage.file('alertmanager.yml', config)),
        startScheduler(stage, { ...schedulerPlan, args: [...schedulerPlan.args, secret] }),
      ]);
      return { alertmanager, scheduler };
    };
    const before = await start();
    const front = await startConsoleOf(stage, [before.alertmanager], [before.scheduler.url], [secret]);

    const sampled = Object.values(SAMPLES).flatMap((samples) =>
      samples.flatMap(({ aliases = [], route }) => [route, ...aliases]),
    );
    const routes = [
      ...(await routesOfAlertmanager()),
      ...(await routesInDocument(`${before.scheduler.url}/api/v1/openapi.json`)),
      ...(await routesInDocument(`${front.url}/api/v2/tocsin/gateway/openapi.json`)),
    ].filter((route) => isWriting(route) && !WITHOUT_SAMPLE.some((each) => each.test(route)));
    expect.soft([...new Set(routes)].sort(), 'add a sample to writing-samples.ts').toEqual(sampled.sort());

    await postAlerts(
      [before.alertmanager],
      [{ ...firing('Open'), labels: { alertname: 'Open', team: 'db' } }],
    );
    await send(before.scheduler.url, 'POST /api/folders', { body: { uid: NAME, title: NAME } });
    const faults = await Promise.all(
      (['scheduler', 'alertmanager'] as const).map(async (service) => {
        const found: string[] = [];
        for (const sample of SAMPLES[service])
          found.push(...(await faultsOf(before[service].url, front.url, sample)));
        return found;
      }),
    );
    expect.soft(faults.flat()).toEqual([]);
    const huge = { name: 'huge', rules: [{ alert: 'Huge', expr: chain(8_000_000) }] };
    expect(await send(front.url, 'POST /prometheus/config/v1/rules/huge', { body: huge })).toMatchObject({
      status: 400,
      text: expect.stringContaining('rules.0.expr: expected at most 32768 characters, found 8000000'),
    });
    const longest = {
      name: 'longest',
      rules: Array.from({ length: 30 }, () => ({ alert: 'Long', expr: chain(32_768) })),
    };
    expect(await send(front.url, 'POST /prometheus/config/v1/rules/huge', { body: longest })).toMatchObject({
      status: 202,
    });

    await Promise.all([before.alertmanager.process.kill(), before.scheduler.process.kill()]);
    const { alertmanager, scheduler } = await start();
    const group = { name: 'after', interval: '1s', rules: [{ alert: 'After', expr: 'broken' }] };
    const answers = [
      await send(alertmanager.url, 'POST /mimir/api/v1/alerts', { body: { alertmanager_config: config } }),
      await send(scheduler.url, 'POST /prometheus/config/v1/rules/after', { body: group }),
    ];
    expect(answers).toMatchObject([{ status: 201 }, { status: 202 }]);
    await untilFiring(sink, ['After']);
    expect(front.process.isRunning()).toBe(true);
  },
  300_000,
);
