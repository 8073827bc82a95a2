import { unnamed, type Identity } from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { encodeUtf8 } from '@tocsin/wire';
import { expect, it, onTestFinished } from 'vitest';
import { PROMETHEUS_CONDITION } from '../history/prometheus-transitions.ts';
import type { SchedulerParts } from '../scheduler.ts';
import { get, World, type Running } from '../testing/world.ts';

const LONG = `${'a+'.repeat(20_000)}a`;
const GROUPS = '/prometheus/config/v1/rules/shop';
const RULES = '/api/v1/provisioning/alert-rules';

const groupOf = (name: string, more: object = {}): object => ({
  name,
  rules: [{ alert: 'A', expr: 'up', labels: { team: 'db' } }],
  ...more,
});
const grafanaRule = (uid: string, expr: string, from = 600): object => ({
  uid,
  title: uid,
  folderUID: 'shop',
  ruleGroup: 'g',
  condition: 'A',
  data: [
    { refId: 'A', relativeTimeRange: { from, to: 0 }, datasourceUid: 'main', model: { expr, instant: true } },
  ],
});

/** Returns the status and the text of the answer. */
async function ask({ http }: Running, line: string, sent = {}, identity: Identity = unnamed('loopback')) {
  const [method = '', path = ''] = line.split(' ');
  const headers = { 'content-type': 'application/json', host: 'localhost' };
  const body = encodeUtf8(JSON.stringify(sent));
  const answer = await http({ method, path, query: [], headers, identity, body });
  return `${answer.status} ${answer.body as string}`;
}

async function started(world: World, parts: Partial<SchedulerParts> = {}): Promise<Running> {
  const scheduler = await world.start({}, parts);
  onTestFinished(() => scheduler.stop(0));
  return scheduler;
}

/** Starts a scheduler with definitions that a release without limits has stored. */
async function withStored(definitions: Readonly<Record<string, object>>): Promise<[Running, World]> {
  const world = new World([]);
  world.sources.set('up', { labels: {}, value: '1' });
  const changes = Object.entries(definitions).map(([key, each]) => ({ key, text: JSON.stringify(each) }));
  await world.ruleStore.write({ tenant: '', basedOn: 0, at: 0, by: 'ann', changes });
  const scheduler = await started(world);
  await world.time.pass(130_000);
  return [scheduler, world];
}

/** Returns a line like `A: ok` for each rule. */
async function healthOf(scheduler: Running): Promise<readonly string[]> {
  const { data } = JSON.parse((await get(scheduler, '/api/v1/rules')).text) as {
    data: { groups: { rules: { name: string; health: string; lastError?: string }[] }[] };
  };
  const rules = data.groups.flatMap((group) => group.rules);
  return rules.map(
    ({ health, lastError, name }) => `${name}: ${lastError?.split('delete it: ')[1] ?? health}`,
  );
}

const storedGroup = (group: object): object => ({ kind: 'prometheus', namespace: 'shop', name: 'g', group });
const storedRule = (uid: string, expr: string, position: number): object => ({
  ...{ kind: 'grafana', folder: 'shop', folderUid: 'shop', group: 'g', intervalMs: 60_000, provenance: '' },
  position,
  rule: grafanaRule(uid, expr),
});

it('skips and reports a stored rule above a limit, runs the rest of its group, and lets people correct it', async () => {
  const rules = [
    { alert: 'Long', expr: LONG },
    { alert: 'Short', expr: 'up' },
  ];
  const [scheduler, world] = await withStored({ 'prometheus/shop/g': storedGroup({ name: 'g', rules }) });
  const why = 'expr: expected at most 32768 characters, found 40001';
  expect(await healthOf(scheduler)).toEqual([`Long: ${why}`, 'Short: ok']);
  expect((await scheduler.status(false)).failingRules).toEqual([expect.stringContaining(why)]);
  expect(JSON.stringify(world.log.lines)).toContain(why);
  expect(JSON.stringify(world.sources.requests)).not.toContain('a%2Ba');

  const summaries = await get(scheduler, '/api/v1/tocsin/rules', [['only', 'failing']]);
  const [, id] = /"(?:id|uid)":"([^"]+)"/.exec(summaries.text) ?? [];
  for (const page of ['', '/chart', '/versions'])
    expect(await ask(scheduler, `GET /api/v1/tocsin/rules/${id}${page}`)).toMatch(/^[24]/);
  expect(
    await ask(scheduler, `PATCH /api/v1/tocsin/rules/${id}`, { steps: { [PROMETHEUS_CONDITION]: 'up' } }),
  ).toMatch(/^200/);
  await world.time.pass(130_000);
  expect(await healthOf(scheduler)).toEqual(['Long: ok', 'Short: ok']);
});

it('keeps a skipped Grafana rule as it was stored while its group changes, until it is corrected or deleted', async () => {
  const [scheduler, world] = await withStored({
    'grafana/one': storedRule('one', LONG, 3),
    'grafana/two': storedRule('two', LONG, 4),
  });
  expect(await ask(scheduler, `POST ${RULES}`, grafanaRule('short', 'up'))).toMatch(/^201/);
  await world.time.pass(130_000);
  const why = 'data.0.model.expr: expected at most 32768 characters, found 40001';
  expect(await healthOf(scheduler)).toEqual([`one: ${why}`, `two: ${why}`, 'short: ok']);
  expect(await ask(scheduler, `GET ${RULES}/one`)).toContain(LONG);
  for (const page of ['', '/chart'])
    expect(await ask(scheduler, `GET /api/v1/tocsin/rules/one${page}`)).toMatch(/^[24]/);
  expect(await ask(scheduler, `PUT ${RULES}/one`, grafanaRule('one', 'up'))).toMatch(/^200/);
  expect(await ask(scheduler, `DELETE ${RULES}/two`)).toMatch(/^204/);
  expect(await ask(scheduler, 'POST /api/v1/tocsin/rules/two/restore')).toContain(why);
  await world.time.pass(130_000);
  expect(await healthOf(scheduler)).toEqual(['one: ok', 'short: ok']);
});

it('skips a stored group whose interval is too short, and lets people delete it', async () => {
  const [scheduler] = await withStored({
    'prometheus/shop/g': storedGroup(groupOf('g', { interval: '999ms' })),
  });
  expect(await healthOf(scheduler)).toEqual(['A: group: interval: expected at least 1s, found "999ms"']);
  expect(await ask(scheduler, `DELETE ${GROUPS}/g`)).toMatch(/^202/);
  expect(await healthOf(scheduler)).toEqual([]);
});

it.each([
  [GROUPS, groupOf('g', { interval: '1ms' }), 'interval: expected at least 1s'],
  [GROUPS, groupOf('g', { interval: '2y' }), 'interval: expected at most 1y'],
  [GROUPS, groupOf('g'.repeat(1_001)), 'name: expected at most 1000 characters'],
  [RULES, grafanaRule('a', 'up', 1e15), 'from: expected at most 292y'],
  [
    GROUPS,
    groupOf('g', { rules: Array.from({ length: 100 }, () => ({ alert: 'A', expr: LONG.slice(-30_001) })) }),
    'body: expected at most 2000000 characters',
  ],
  [
    GROUPS,
    groupOf('g', {
      labels: { a: LONG.slice(-30_000) },
      rules: Array.from({ length: 100 }, () => ({ alert: 'A', expr: 'a' })),
    }),
    'labels of groups, once for each rule: expected at most 2000000 characters',
  ],
])('refuses a rule or group above a limit (%#)', async (path, body, error) => {
  expect(await ask(await started(new World([])), `POST ${path}`, body)).toMatch(
    new RegExp(`^400 .*${error}`),
  );
});

it.each([
  ['memory', { editedBytesMax: 40_000 }],
  ['number of groups', { ruleLimits: () => ({ ruler_max_rule_groups_per_tenant: 10 }) }],
])('limits the %s of a tenant, and leaves half of it when a limited editor is refused', async (_, parts) => {
  const scheduler = await started(new World([]), parts);
  const fill = async (identity: Identity): Promise<number> => {
    for (let count = 0; count < 20; count++) {
      const answer = await ask(scheduler, `POST ${GROUPS}`, groupOf(identity.name + String(count)), identity);
      if (answer.startsWith('403')) return count;
    }
    return Infinity;
  };
  expect(await fill(annWith(grantOf('editor', { team: 'db' })))).toBe(5);
  expect(await fill({ ...annWith(grantOf('editor')), name: 'bob' })).toBe(5);
  expect(await ask(scheduler, `DELETE ${GROUPS}/bob0`)).toMatch(/^202/);
});
