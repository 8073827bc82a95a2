/** Calls every route of a scheduler as different people. The alerts of the team `web` contain the word "hush". */
import {
  AppError,
  AuditTrail,
  RIGHTS_OF,
  ROLES,
  unnamed,
  type AuditRecord,
  type AppendOnlyStore,
  type Identity,
} from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { encodeUtf8 } from '@tocsin/wire';
import { beforeEach, expect, it } from 'vitest';
import { ruleRoutes } from '../rule-api/rule-api.ts';
import { httpRoutes } from '../scheduler-http.ts';
import { SOURCE_URL, World, type Running } from '../testing/world.ts';

const routes = [...httpRoutes, ...ruleRoutes].map((route) => ({
  ...route,
  line: `${[route.method].flat()[0] ?? ''} ${route.path.replaceAll(/\{.*?\}/g, 'a')}`,
}));
const admin = annWith(grantOf('admin'));
const limited = annWith(grantOf('admin', { team: 'db' }));
const GROUPS = '/prometheus/config/v1/rules/mine';
const groupWith = (labels: object, name = 'g'): object => ({
  name,
  rules: [{ alert: 'A', expr: 'up', labels }],
});

let scheduler: Running;
let store: AppendOnlyStore<'audit'>;
let stored: AuditRecord[];
let trail: AuditTrail;

beforeEach(async () => {
  const world = new World([{ name: 'a', rules: [{ alert: 'Down', expr: 'down' }] }]);
  world.sources.set(
    'down',
    { labels: { team: 'db', host: 'ours' }, value: '1' },
    { labels: { team: 'web', host: 'hush' }, value: '1' },
  );
  scheduler = await world.start();
  await world.time.pass(120_000);
  stored = [];
  store = {
    append: (_kind, batch) => Promise.resolve(void stored.push(...batch)),
    async *search() {},
    trim: () => Promise.resolve(),
  };
  trail = new AuditTrail({ ...world.parts(), replica: 'one', store });
});

/** Returns the status and the text of the answer. */
async function ask(
  identity: Identity,
  line: string,
  content: object = {},
  host = 'localhost',
): Promise<string> {
  const [method = '', path = '', search] = line.split(/[ ?]/);
  const { body, status } = await scheduler.http({
    method,
    path,
    query: [...new URLSearchParams(search)],
    headers: { 'content-type': 'application/json', host },
    body: encodeUtf8(JSON.stringify(content)),
    identity,
    trail,
  });
  let text = `${status} `;
  for await (const slice of typeof body === 'string' ? [body] : body) text += String(slice);
  return text;
}

it('refuses every route without a login, with too low a role, and with a role in another tenant', async () => {
  for (const { line, right, scope } of routes) {
    if (/\/-\/(?:healthy|ready)/.test(line)) continue;
    expect(await ask({ ...unnamed('anonymous'), grants: [] }, line), line).toMatch(/^401/);
    if (right === 'any' || right === 'public') continue;
    for (const role of ROLES.filter((each) => !RIGHTS_OF[each].includes(right)))
      expect(await ask(annWith(grantOf(role)), line), line).toMatch(/^403/);
    expect(await ask(annWith({ ...grantOf('admin'), tenants: ['other'] }), line), line).toMatch(/^403/);
    if (scope === undefined) expect(await ask(limited, line), line).toMatch(/^403/);
  }
});

it('lets a page of another site neither read nor change anything, if there is no login', async () => {
  for (const { line } of routes) {
    const [method = '', path = ''] = line.split(' ');
    const { headers, status } = await scheduler.http({
      method,
      path,
      query: [],
      headers: { host: 'localhost', origin: 'https://evil.example' },
      body: new Uint8Array(),
      identity: unnamed('loopback'),
    });
    expect(Object.keys(headers).join(), line).not.toMatch(/access-control/i);
    if (method !== 'GET') expect(status, line).toBe(403);
  }
});

it('requires an editor and records an action for everything but reading, which limited callers may do', () => {
  const odd = routes.filter(({ action, line, right, scope }) =>
    line.startsWith('GET')
      ? right === 'view' && scope === undefined
      : (action === undefined && !line.startsWith('POST /prometheus/api/v1/')) ||
        !['edit', 'administer'].includes(right),
  );
  expect(odd.map(({ line }) => line)).toEqual([]);
});

it('runs no query without a login for a page that has pointed its name to the scheduler', async () => {
  const refused = [];
  for (const { line } of routes.filter((route) => route.line.startsWith('GET')))
    if ((await ask(unnamed('loopback'), line, {}, 'evil.example')).includes('--web.allowed-host'))
      refused.push(line);
  expect(refused).toMatchInlineSnapshot(`
    [
      "GET /prometheus/api/v1/query",
      "GET /prometheus/api/v1/query_range",
      "GET /prometheus/api/v1/series",
      "GET /prometheus/api/v1/labels",
      "GET /prometheus/api/v1/label/a/values",
      "GET /prometheus/api/v1/metadata",
      "GET /api/v1/tocsin/rules/a/chart",
      "GET /api/v1/tocsin/alert-chart",
      "GET /api/v1/tocsin/new-rule",
    ]
  `);
});

it('shows a limited caller the own alerts wherever others see all, and no others', async () => {
  const revealing = [];
  for (const { line } of routes.filter((route) => route.line.startsWith('GET'))) {
    if (!(await ask(admin, line)).includes('hush')) continue;
    revealing.push(line);
    const text = await ask(limited, line);
    expect([text.includes('ours'), text.includes('hush')], line).toEqual([true, false]);
  }
  expect(revealing.length).toBeGreaterThan(2);
  expect(await ask(annWith(grantOf('viewer', { team: 'calm' })), 'GET /api/v1/rules')).toContain(
    '"state":"inactive"',
  );
});

it('lets a limited editor change only rules whose fixed labels are in the scope', async () => {
  expect(await ask(limited, `POST ${GROUPS}`, groupWith({ team: 'db' }))).toMatch(/^202/);
  for (const labels of [{}, { team: 'web' }, { team: '{{ $labels.team }}' }])
    expect(await ask(limited, `POST ${GROUPS}`, groupWith(labels))).toMatch(/^403 .*expected fixed values/);
  await ask(admin, `POST ${GROUPS}`, groupWith({ team: 'web' }, 'theirs'));
  expect(await ask(limited, `POST ${GROUPS}`, groupWith({ team: 'db' }, 'theirs'))).toMatch(/^403/);
  expect(await ask(limited, `DELETE ${GROUPS}`)).toMatch(/^403/);
  expect(await ask(limited, `DELETE ${GROUPS}/g`)).toMatch(/^202/);
});

it('records a rule before and after its change, and changes nothing without a record', async () => {
  for (const team of ['db', 'web']) await ask(admin, `POST ${GROUPS}`, groupWith({ team }));
  await trail.stop();
  expect(stored.at(-1)).toMatchObject({
    caller: 'ann',
    action: 'rule.save',
    object: 'prometheus/mine/g',
    before: { group: groupWith({ team: 'db' }) },
    after: { group: groupWith({ team: 'web' }) },
  });
  store.append = () => Promise.reject(new AppError('unavailable', 'no database'));
  expect(await ask(admin, `DELETE ${GROUPS}/g`)).toMatch(/^503 .*nothing was changed/);
  expect(await ask(admin, `GET ${GROUPS}/g`)).toMatch(/^200/);
});

it.each([
  ['shop', 200],
  ['bank', 403],
])('answers the editor of shop who tests a rule on data of %s with %i', async (tenant, status) => {
  const world = new World(
    [],
    [{ name: 'main', type: 'prometheus', url: SOURCE_URL, headers: { 'X-Scope-OrgID': tenant } }],
  );
  scheduler = await world.start({ tenant: 'shop' });
  const editor = annWith({ ...grantOf('editor'), tenants: ['shop'] });
  expect(await ask(editor, 'POST /api/v1/rule/test/prometheus', { alert: 'A', expr: 'up' })).toMatch(
    new RegExp(`^${status}`),
  );
  expect(await ask(editor, 'POST /prometheus/api/v1/query', {})).toMatch(
    status === 403 ? /^403/ : /^(?!403)/,
  );
});
