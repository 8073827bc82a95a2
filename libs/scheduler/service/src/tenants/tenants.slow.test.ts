import { describe, expect, it } from 'vitest';
import { checkedAnswer, getSchedulerStatus, type ShownScheduler } from '@tocsin/api';
import {
  AppError,
  delay,
  RuleTable,
  type Grant,
  type HttpRequest,
  type OutboundHttp,
  type OutboundSql,
  type Timers,
} from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { nodeTimers } from '@tocsin/runtime';
import { encodeUtf8 } from '@tocsin/wire';
import type { ConfigurationFiles } from '../rules/rule-set.ts';
import { SharedWorld } from '../testing/shared-world.ts';
import { labelsOf, SOURCE_URL, World, type FakeAlertmanager, type Running } from '../testing/world.ts';
import { withSharedRevisions } from './shared-reads.ts';
import { sharedTimers } from './shared-timers.ts';

const group = (name: string, ...exprs: readonly string[]): object => ({
  name,
  interval: '10s',
  rules: exprs.map((expr) => ({ alert: 'Down', expr, labels: { expr } })),
});
const filesOf = (groups: readonly object[], source: object = {}): ConfigurationFiles =>
  new World(groups, [{ name: 'main', type: 'prometheus', url: SOURCE_URL, ...source }]).files;

/** Each tenant has the same file and group, with a firing rule whose expression is its name. */
function worldOf(...tenants: readonly string[]): World {
  const world = new World([]);
  world.tenants = new Map(tenants.map((tenant) => [tenant, filesOf([group('api', tenant)])]));
  for (const tenant of tenants) world.sources.set(tenant, { labels: {} });
  return world;
}

async function ask(
  scheduler: Running,
  tenant: string,
  path: string,
  more: Partial<HttpRequest> = {},
): Promise<{ readonly status: number; readonly text: string }> {
  const headers = { 'x-scope-orgid': tenant, 'content-type': 'application/json' };
  const request = { method: 'GET', path, query: [], headers, body: new Uint8Array(), ...more };
  const { body, status } = await scheduler.http(request);
  let text = '';
  if (typeof body === 'string') text = body;
  else if (!(body instanceof Uint8Array)) for await (const slice of body) text += slice;
  return { status, text };
}

const RULES = '/api/v1/rules';
const NAMESPACE = '/prometheus/config/v1/rules/edited';
const OPEN = { isRuleApiEnabled: true };
const posting = (body: object): Partial<HttpRequest> => ({
  method: 'POST',
  body: encodeUtf8(JSON.stringify(body)),
});
const sent = ({ batches }: FakeAlertmanager): ReadonlySet<string> =>
  new Set(
    batches.flatMap(({ alerts, tenant }) => alerts.map((each) => `${tenant}: ${labelsOf(each)['expr']}`)),
  );

describe('the status of a scheduler with tenants', () => {
  const statusOf = async (
    scheduler: Running,
    tenant = '',
    grant: Grant = { ...grantOf('viewer'), tenants: 'all' },
  ): Promise<ShownScheduler> => {
    const { text } = await ask(scheduler, tenant, getSchedulerStatus.path, { identity: annWith(grant) });
    return checkedAnswer(getSchedulerStatus, JSON.parse(text));
  };
  const addFailing = (world: World): void => {
    world.tenants?.set('faulty', filesOf([group('api', 'x', 'y', 'z')]));
    // Two series with the same labels make a rule fail.
    for (const expr of ['x', 'y', 'z']) world.sources.set(expr, { labels: {} }, { labels: {} });
  };

  it('names the problems of each tenant, but only to a viewer of all tenants', async () => {
    const world = worldOf('red', 'green');
    addFailing(world);
    world.tenants?.set('broken', filesOf([], { type: 'none' }));
    world.alertmanager('a').unknownTenant = 'green';
    const scheduler = await world.start();
    await world.time.pass(25_000);
    expect((await statusOf(scheduler)).tenants).toMatchObject([
      { name: 'red', rules: 1, invalidFiles: [], failingRules: [], alertmanagers: [{ address: 'a' }] },
      { name: 'green', alertmanagers: [{ error: 'tenant "green" is not configured' }] },
      { name: 'faulty', failingRules: [expect.stringMatching(/^api.Down: .*and 2 more/s)] },
      { name: 'broken', invalidFiles: [expect.stringContaining('datasources.yml')] },
    ]);
    const limited = await statusOf(scheduler, '', { ...grantOf('admin'), tenants: ['', 'red'] });
    expect(limited.omittedTenants).toBe('rights');
    expect(JSON.stringify(limited)).not.toMatch(/green|faulty|broken/);
    expect((await statusOf(scheduler, 'red')).omittedTenants).toBe('selection');
  });

  it('finds a failing rule among 1,000 tenants in time while an alertmanager hangs', async () => {
    const world = worldOf(...Array.from({ length: 999 }, (_, index) => `t${index}`));
    addFailing(world);
    const { link } = world.alertmanager('a');
    const scheduler = await world.start();
    await world.time.pass(11_000);
    expect(JSON.stringify(await statusOf(scheduler))).not.toContain('isUnprobed');
    link.call = () =>
      delay(world.time, 2_000).then(() => Promise.reject(new AppError('unavailable', 'no answer')));
    const [{ tenants }] = await Promise.all([statusOf(scheduler), world.time.pass(9_000)]);
    expect(tenants?.[999]).toMatchObject({ failingRules: [expect.any(String)], isUnprobed: true });
  }, 60_000);
});

describe('a scheduler with tenants', () => {
  it('keeps the rules, alerts, history and metrics of tenants apart', async () => {
    const world = worldOf('red', 'blue');
    const alertmanager = world.alertmanager('a');
    const scheduler = await world.start(OPEN);
    expect((await ask(scheduler, 'red', NAMESPACE, posting(group('own', 'edited_by_red')))).status).toBe(202);
    await world.time.pass(25_000);
    expect(sent(alertmanager)).toEqual(new Set(['red: red', 'blue: blue']));
    for (const path of [RULES, '/api/v1/alerts', '/api/v1/rules/history']) {
      const { text } = await ask(scheduler, 'blue', path);
      expect(text).toContain('blue');
      expect(text).not.toMatch(/\bred\b|by_red/);
    }
    for (const more of [{ headers: { 'x-grafana-org-id': 'red' } }, { query: [['tenant', 'red']] as const }])
      expect((await ask(scheduler, '', RULES, more)).text).toContain('edited_by_red');
    for (const name of ['', 'anonymous'])
      expect((await ask(scheduler, name, RULES)).text).not.toContain('Down');
    expect(scheduler.meter.value('tocsin_scheduler_alerts', { state: 'firing' })).toBe(2);
    expect(scheduler.meter.value('prometheus_rule_group_rules', { rule_group: 'red/rules.yml;api' })).toBe(1);
  });

  it('logs once that the alertmanager does not know a tenant, and delays no alert of another', async () => {
    const run = async (unknownTenant?: string) => {
      const world = worldOf('green', 'red');
      const alertmanager = world.alertmanager('a');
      alertmanager.unknownTenant = unknownTenant;
      await world.start();
      await world.time.pass(300_000);
      return {
        sentAt: alertmanager.batches.filter(({ tenant }) => tenant === 'red').map(({ sentAt }) => sentAt),
        warnings: world.log.at('warn'),
      };
    };
    const { sentAt, warnings } = await run('green');
    expect(sentAt.length).toBeGreaterThan(3);
    expect(sentAt).toEqual((await run()).sentAt);
    expect(warnings).toEqual([expect.stringContaining('does not know the tenant')]);
  });

  it('checks rights in the tenant of the request, and refuses unknown tenants', async () => {
    const scheduler = await worldOf('red', 'blue').start();
    const ofRed = { identity: annWith({ ...grantOf('admin'), tenants: ['red'] }) };
    const statuses = [];
    for (const tenant of ['red', 'blue', 'green'])
      statuses.push((await ask(scheduler, tenant, RULES, ofRed)).status);
    for (const tenant of ['green', '../red']) statuses.push((await ask(scheduler, tenant, RULES)).status);
    expect(statuses).toEqual([200, 403, 403, 404, 400]);
    expect((await ask(scheduler, '', RULES, ofRed)).text).toContain('"red"');
  });

  it('adds and removes tenants at a reload, and a broken one affects no other', async () => {
    const world = worldOf('red', 'blue');
    const alertmanager = world.alertmanager('a');
    const scheduler = await world.start(OPEN);
    world.tenants?.delete('blue');
    world.tenants?.set('broken', filesOf([], { type: 'none' })).set('green', filesOf([group('api', 'red')]));
    expect((await ask(scheduler, 'red', '/-/reload', { method: 'POST' })).status).toBe(200);
    expect((await ask(scheduler, 'green', RULES)).status).toBe(404);
    const { status, text } = await ask(scheduler, '', '/-/reload', { method: 'POST' });
    expect([status, text]).toEqual([500, expect.stringContaining('tenant broken: datasources.yml')]);
    await world.time.pass(25_000);
    expect(sent(alertmanager)).toEqual(new Set(['red: red', 'green: red']));
    expect((await ask(scheduler, 'broken', RULES)).status).toBe(503);
    expect(scheduler.meter.value('prometheus_config_last_reload_successful')).toBe(0);
    const forDoctor = async (): Promise<string> => (await ask(scheduler, '', '/api/v1/tocsin/status')).text;
    expect(await forDoctor()).toContain('the files of 1 tenant are invalid');
    world.tenants?.delete('broken');
    await scheduler.reload();
    expect(await forDoctor()).not.toContain('are invalid');
    expect(scheduler.meter.value('prometheus_config_last_reload_successful')).toBe(1);
    await Promise.all([scheduler.stop(), world.time.pass(11_000)]);
    expect(world.time.armed).toBe(0);
  });

  it('continues with the alerts and edited rules of a scheduler with --tenant', async () => {
    const world = new World([group('api', 'red')]);
    world.sources.set('red', { labels: {} });
    const single = await world.start({ ...OPEN, tenant: 'red' });
    await ask(single, 'red', NAMESPACE, posting(group('own', 'edited_by_red')));
    await world.time.pass(25_000);
    const activeAt = /"activeAt":"[^"]+"/.exec((await ask(single, 'red', '/api/v1/alerts')).text)?.[0];
    await Promise.all([single.stop(), world.time.pass(11_000)]);
    world.tenants = new Map([['red', world.files]]);
    world.setGroups();
    const scheduler = await world.start();
    await world.time.pass(25_000);
    const { text } = await ask(scheduler, 'red', RULES);
    expect(text).toContain(activeAt);
    expect(text).toContain('edited_by_red');
  });

  it('lets no editor replace the parameters that limit a data source to a tenant', async () => {
    const world = worldOf();
    world.tenants?.set('shop', filesOf([], { query_parameters: 'namespace=shop&extra_filters=a' }));
    const scheduler = await world.start(OPEN);
    const query = [
      ['query', 'up'],
      ['namespace', 'bank'],
      ['extra_filters[]', 'bank'],
    ] as const;
    const body = encodeUtf8('query=a+%2B+b&n%61mespace=bank');
    await ask(scheduler, 'shop', '/prometheus/api/v1/query', { query });
    await ask(scheduler, 'shop', '/prometheus/api/v1/query', { method: 'POST', body });
    expect(world.sources.requests.map((each) => `${each.url.split('?')[1]} ${each.body}`)).toEqual([
      'query=up&namespace=shop&extra_filters=a ',
      'namespace=shop&extra_filters=a query=a+%2B+b',
    ]);
  });

  it('refuses edits above the limits of a tenant, but lets it shrink', async () => {
    const world = worldOf('red', 'blue');
    world.limits = {
      limits: { ruler_max_rule_groups_per_tenant: 1, alertmanager_max_alerts_count: 5 },
      overrides: { blue: { ruler_max_rule_groups_per_tenant: 0 } },
    };
    const scheduler = await world.start(OPEN);
    const write = async (tenant: string, ...given: Parameters<typeof group>): Promise<number> =>
      (await ask(scheduler, tenant, NAMESPACE, posting(group(...given)))).status;
    expect([await write('red', 'one', 'a', 'b', 'c'), await write('red', 'two', 'a')]).toEqual([202, 403]);
    expect([await write('blue', 'one', 'a'), await write('blue', 'two', 'a')]).toEqual([202, 202]);
    world.limits = { limits: { ruler_max_rules_per_rule_group: 1 } };
    await scheduler.reload();
    expect([await write('red', 'one', 'a', 'b'), await write('red', 'two', 'a', 'b')]).toEqual([202, 403]);
  });

  it('skips no evaluation of a tenant while slow queries of others could take all connections', async () => {
    const world = worldOf('quiet');
    const groups = Array.from({ length: 150 }, (_, index) => group(`g${index}`, 'slow'));
    for (const tenant of ['one', 'two']) world.tenants?.set(tenant, filesOf(groups, { max_concurrent: 500 }));
    let open = 0;
    let mostOpen = 0;
    let answered = 0;
    const http: OutboundHttp = {
      async send(request) {
        mostOpen = Math.max(mostOpen, ++open);
        if (String(request.body).includes('slow'))
          await new Promise<void>((resume) => void world.time.after(request.timeoutMs, resume));
        else answered++;
        open--;
        return world.sources.send(request);
      },
    };
    await world.start({}, { http });
    await world.time.pass(40_000);
    expect(answered).toBe(4);
    expect(mostOpen).toBeLessThan(128);
  });

  it('skips no evaluation of a tenant while another has slow queries for the same SQL database', async () => {
    const source = { type: 'postgres', url: 'db:5432', database: 'shop', user: 'reader' };
    const groups = Array.from({ length: 150 }, (_, index) => group(`g${index}`, 'SELECT slow'));
    const world = worldOf();
    world.tenants?.set('slow', filesOf(groups, source));
    world.tenants?.set('quiet', filesOf([group('api', 'SELECT quick')], source));
    let [open, answered] = [0, 0];
    const sql: OutboundSql = {
      async read(_server, statement, { timeoutMs }) {
        // This is the default of `max_connections`.
        if (open === 100) throw new AppError('unavailable', 'too many clients');
        open++;
        if (statement.includes('slow'))
          await new Promise<void>((resume) => void world.time.after(timeoutMs, resume));
        else answered++;
        open--;
        return [];
      },
    };
    await world.start({}, { sql });
    await world.time.pass(40_000);
    expect(answered).toBe(4);
  });

  it('lets other tenants work while one evaluates 10,000 rules that wait for nothing', async () => {
    const world = worldOf();
    const rules = Array.from({ length: 10_000 }, (_, index) => ({
      alert: `R${index}`,
      expr: `up > ${index}`,
    }));
    world.tenants?.set('busy', filesOf([{ name: 'all', interval: '10s', rules }]));
    let [all, inPass, mostInPass] = [0, 0, 0];
    let onDone = (): void => undefined;
    const done = new Promise<void>((resolve) => (onDone = resolve));
    const http: OutboundHttp = {
      send(request) {
        // Timers and answers of other tenants only get their turn in the next pass of the event loop.
        if (inPass === 0) setImmediate(() => (inPass = 0));
        mostInPass = Math.max(mostInPass, ++inPass);
        if (++all === rules.length) onDone();
        return world.sources.send(request);
      },
    };
    const timers: Timers = { after: (ms, run) => (ms === 0 ? nodeTimers() : world.time).after(ms, run) };
    await (
      await world.start({}, { http, timers })
    ).ready;
    await world.time.pass(10_000);
    await done;
    expect(mostInPass).toBeLessThanOrEqual(100);
  });

  it('probes equal data sources once, and lets each tenant probe its own if that fails', async () => {
    const world = worldOf('red', 'blue', 'green');
    world.tenants?.set('green', filesOf([group('api', 'green')], { headers: { 'X-Scope-OrgID': 'green' } }));
    let probes = 0;
    let failing = 0;
    const http: OutboundHttp = {
      async send(request) {
        const fails = String(request.body).includes('count') && ++probes === failing;
        await new Promise<void>((resume) => void world.time.after(10, resume));
        if (fails) throw new AppError('unavailable', 'too many queries');
        return world.sources.send(request);
      },
    };
    world.sources.set('count(up)', { labels: {}, value: '7' });
    const { meter } = await world.start({ sourceOutageHoldMs: 900_000 }, { http });
    const outages = (): unknown =>
      ['red', 'blue', 'green'].map((tenant) =>
        meter.value('tocsin_scheduler_source_outage', { datasource: `${tenant}/main` }),
      );
    await world.time.pass(16_000);
    expect([probes, outages()]).toEqual([2, [0, 0, 0]]);
    failing = 3;
    await world.time.pass(15_000);
    expect([probes, outages()]).toEqual([5, [1, 0, 0]]);
  });

  it('has one timer for the regular checks of all tenants that are due in the same second', async () => {
    const { time } = new World([]);
    const timers = sharedTimers({ clock: time, timers: time });
    const ran: number[] = [];
    const cancels = [4_600, 5_000, 5_400, 9_000].map((ms) => timers.after(ms, () => void ran.push(ms)));
    for (const index of [1, 3]) cancels[index]?.();
    expect(time.armed).toBe(1);
    await time.pass(5_000);
    expect([ran, time.armed]).toEqual([[4_600, 5_400], 0]);
  });

  it('opens no further streams to repeat alerts', async () => {
    const world = worldOf('red', 'blue');
    const alertmanager = world.alertmanager('a');
    const open = alertmanager.link.openStream;
    let opened = 0;
    alertmanager.link.openStream = (method, handlers) => (opened++, open(method, handlers));
    await world.start({ resendDelayMs: 10_000 });
    await world.time.pass(25_000);
    [opened, alertmanager.batches.length] = [0, 0];
    await world.time.pass(60_000);
    expect([opened, sent(alertmanager)]).toEqual([0, new Set(['red: red', 'blue: blue'])]);
  });

  it('delivers the alerts of a tenant while the alertmanager refuses another, and again after its restart', async () => {
    const world = worldOf('red', 'unknown');
    const alertmanager = world.alertmanager('a');
    const open = alertmanager.link.openStream;
    alertmanager.link.openStream = (method, handlers) => {
      const stream = open(method, handlers);
      const refuse = (): boolean => {
        void Promise.resolve().then(() => handlers.onEnd(new AppError('cancelled', 'unknown tenant')));
        return true;
      };
      const send: typeof stream.send = (batch) =>
        (batch as { readonly tenant: string }).tenant === 'unknown' ? refuse() : stream.send(batch);
      return { ...stream, send };
    };
    await world.start({ resendDelayMs: 3_600_000 });
    await world.time.pass(25_000);
    expect(sent(alertmanager)).toEqual(new Set(['red: red']));
    alertmanager.batches.length = 0;
    alertmanager.cut();
    await world.time.pass(5_000);
    expect(sent(alertmanager)).toEqual(new Set(['red: red']));
  });

  it('shares the groups of all tenants among schedulers, which take over from one that dies', async () => {
    const tenants = Array.from({ length: 8 }, (_, index) => `team${index}`);
    const world = worldOf(...tenants);
    const shared = new SharedWorld(world, ['a', 'b'], 1, { isStoreShared: false });
    const evaluatedIn = async (ms: number): Promise<typeof shared.evaluations> => {
      shared.evaluations.length = 0;
      await world.time.pass(ms);
      return shared.evaluations;
    };
    const alertsOn = async (name: string): Promise<readonly unknown[]> =>
      Promise.all(
        tenants.map(async (tenant) => {
          const { text } = await ask(shared.replica(name).scheduler, tenant, '/api/v1/alerts');
          return text.match(/"(?:activeAt|expr)":"[^"]+"/g);
        }),
      );
    await shared.startAll();
    await world.time.pass(10_000);
    const together = await evaluatedIn(10_000);
    expect(together.map(({ expr }) => expr).toSorted()).toEqual(tenants);
    expect(new Set(together.map(({ by }) => by))).toEqual(new Set(['a', 'b']));
    await world.time.pass(1_000);
    const alerts = await alertsOn('a');
    expect(alerts).not.toContain(null);
    await shared.replica('a').kill();
    expect((await evaluatedIn(10_000)).map(({ expr }) => expr).toSorted()).toEqual(tenants);
    expect(await alertsOn('b')).toEqual(alerts);
    await shared.endAll();
  });

  it('asks a database once for the revisions of all tenants', async () => {
    const { time } = new World([]);
    let reads = 0;
    const revisions = (): Promise<Map<string, number>> => Promise.resolve(new Map([['red', ++reads]]));
    const store = withSharedRevisions(Object.assign(new RuleTable(), { revisions }), time);
    for (const revision of [1, 2]) {
      const [answers] = await Promise.all([
        Promise.all(['red', 'blue'].map((name) => store.revision(name))),
        time.pass(100),
      ]);
      expect(answers).toEqual([revision, 0]);
    }
  });
});
