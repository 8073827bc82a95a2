import { getSchedulerStatus } from '@tocsin/api';
import { REPORT, unnamed, type HttpResponse } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it, onTestFinished } from 'vitest';
import { get, SOURCE_URL, World, type Running } from '../testing/world.ts';

const RULES = '/api/v1/provisioning/alert-rules';
const ruleOf = (uid: string, datasourceUid: string, more: object = {}): object => ({
  uid,
  title: uid,
  folderUID: 'infra',
  ruleGroup: uid,
  condition: 'A',
  data: [{ refId: 'A', relativeTimeRange: { from: 600, to: 0 }, datasourceUid, model: { expr: 'up' } }],
  ...more,
});
const source = (name: string): object => ({ name, type: 'prometheus', url: SOURCE_URL });

const write = async ({ http }: Running, method: string, path: string, body = {}): Promise<HttpResponse> =>
  http({
    method,
    path,
    query: [],
    headers: { 'content-type': 'application/json', 'tocsin-report': '0' },
    identity: unnamed('loopback'),
    body: encodeUtf8(JSON.stringify(body)),
  });

async function started(world: World, { ruleStore } = world): Promise<Running> {
  const scheduler = await world.start({ isEvaluating: false }, { ruleStore });
  onTestFinished(() => scheduler.stop());
  return scheduler;
}

/** The second scheduler has other data sources, and none of them is the default. */
async function pair(): Promise<readonly [Running, Running, World]> {
  const [one, other] = [new World([]), new World([], [source('x'), source('y')])];
  other.setRules();
  return [await started(one), await started(other, one), other];
}

it.each([
  [RULES, ruleOf('a', 'main'), 'the data source \\"main\\" does not exist'],
  [
    '/prometheus/config/v1/rules/a',
    { name: 'g', rules: [{ alert: 'A', expr: 'up' }] },
    'no default data source',
  ],
])('reports and logs a write to %s that it cannot load, until that is repaired', async (path, body, why) => {
  const [writer, other, world] = await pair();
  const { headers, status } = await write(writer, 'POST', path, body);
  await other.edits.catchUp();
  expect(status).toBeLessThan(300);
  expect([writer.notLoaded(), other.notLoaded()]).toEqual([[], [headers[REPORT.edited]]]);
  expect(JSON.stringify(world.log.lines)).toContain(why);
  world.files = { ...world.files, dataSources: new World([]).files.dataSources };
  await other.reload();
  expect(other.notLoaded()).toEqual([]);
});

it('answers 424 only to changes of a rule that it cannot load', async () => {
  const [writer, other] = await pair();
  await write(writer, 'POST', RULES, ruleOf('a', 'main'));
  await other.edits.catchUp();
  expect(await write(other, 'PUT', `${RULES}/a`, ruleOf('a', 'main', { for: '5m' }))).toMatchObject({
    status: 424,
    body: expect.stringMatching(/the change is stored, but .* does not exist/) as string,
  });
  const { headers, status } = await write(other, 'POST', RULES, ruleOf('b', 'x'));
  expect(status).toBe(201);
  expect(other.notLoaded()).not.toContain(headers[REPORT.edited]);
  expect((await write(other, 'DELETE', `${RULES}/a`)).status).toBe(204);
  expect(other.notLoaded()).toEqual([]);
});

it.each([
  ['grafana/a', { kind: 'grafana', rule: { title: 5 } }],
  ['prometheus/a/g', { kind: 'prometheus', namespace: 'a', name: 'g', group: { name: 'g', later: true } }],
])('reports %s if a later release has stored it in a form that it cannot read', async (key, definition) => {
  const world = new World([]);
  const scheduler = await started(world);
  const changes = [{ key, text: JSON.stringify(definition) }];
  await world.ruleStore.write({ tenant: '', basedOn: 0, at: 0, by: '', changes });
  await scheduler.edits.catchUp();
  expect(scheduler.notLoaded()).toHaveLength(1);
});

it('refuses a rule on a data source of an unsupported type, and names the type', async () => {
  const world = new World([]);
  const datasources = [source('main'), { ...source('Tempo'), type: 'tempo', uid: 'traces' }];
  const text = JSON.stringify({ apiVersion: 1, datasources });
  world.files = { ...world.files, dataSources: { file: 'datasources.yml', text } };
  expect(await write(await started(world), 'POST', RULES, ruleOf('a', 'traces'))).toMatchObject({
    status: 400,
    body: expect.stringContaining('has the type tempo, which is not supported') as string,
  });
});

const recording = (target: string, more: object = {}): object =>
  ruleOf('a', 'main', { record: { metric: 'a', from: 'A', target_datasource_uid: target }, ...more });

it.each([
  [RULES, recording(''), /"main" accepts no samples.*remote_write_path/],
  [RULES, recording('typo'), /its target "typo" is no supported data source/],
  [RULES, recording('writable'), undefined],
  [RULES, recording('', { isPaused: true }), undefined],
  [
    '/prometheus/config/v1/rules/a',
    { name: 'g', rules: [{ record: 'a', expr: 'up' }] },
    /"main" accepts no samples/,
  ],
])('warns if a saved recording rule cannot write its samples: %#', async (path, body, warning) => {
  const world = new World(
    [],
    [
      { ...source('main'), is_default: true },
      { ...source('writable'), remote_write_path: '/api/v1/write' },
    ],
  );
  const answer = await write(await started(world), 'POST', path, body);
  expect(answer.status).toBeLessThan(300);
  const { warnings } = JSON.parse(answer.body as string) as { warnings?: unknown };
  expect(warnings).toEqual(warning && [expect.stringMatching(warning)]);
});

it('names in its status the rules whose contact point has disappeared', async () => {
  const world = new World([]);
  let receivers = ['pager'];
  const { asLink } = world.alertmanager('a');
  Object.assign(asLink, {
    listRouting: () => Promise.resolve({ receivers, policies: [], timeIntervals: [], hasTenants: false }),
  });
  const scheduler = await started(world);
  await write(
    scheduler,
    'POST',
    RULES,
    ruleOf('a', 'main', { notification_settings: { receiver: 'pager' } }),
  );
  receivers = [];
  expect(JSON.parse((await get(scheduler, getSchedulerStatus.path)).text)).toMatchObject({
    unknownRouting: ['rule "a": receiver "pager" does not exist'],
  });
});
