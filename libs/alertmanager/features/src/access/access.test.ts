import { setImmediate } from 'node:timers/promises';
import {
  AppError,
  RuleTable,
  unnamed,
  type AuditPage,
  type AuditRecord,
  type AppendOnlyStore,
  type Identity,
  type Role,
} from '@tocsin/kernel';
import { annWith, grantOf } from '@tocsin/kernel/testing';
import { readYaml, secretBox } from '@tocsin/runtime';
import { beforeEach, describe, expect, it } from 'vitest';
import { callersOf, type Ask } from '../testing/callers.ts';
import { configurationOf } from '../testing/configuration.ts';
import { HOUR, MINUTE, TestAlertmanager } from '../testing/test-alertmanager.ts';

const box = secretBox('phrase');
const admin = annWith({ ...grantOf('admin'), tenants: 'all' });
const annIn = (role: Role, ...tenants: readonly string[]): Identity => annWith({ ...grantOf(role), tenants });
const ALERT = [{ labels: { alertname: 'Down', team: 'db' } }];
const POINTS = '/api/v1/provisioning/contact-points';
const POINT = {
  uid: 'a',
  name: 'a',
  type: 'webhook',
  settings: { url: 'http://hook.test/hunter2', password: 'hunter2' },
};

let alertmanager: TestAlertmanager;
let ask: Ask;
beforeEach(async () => {
  const read = (): Promise<string> => Promise.resolve(JSON.stringify(configurationOf()));
  alertmanager = new TestAlertmanager({
    turn: () => setImmediate(),
    configuration: configurationOf(),
    routing: { store: new RuleTable(), box, isApiOwned: (tenant) => tenant === '' },
    readDocument: readYaml,
    tenants: {
      folder: '',
      list: () => Promise.resolve(['bank', 'shop'].map((tenant) => ({ tenant, path: tenant, read }))),
      readTemplates: () => Promise.resolve([]),
    },
  });
  await alertmanager.start();
  ask = callersOf(alertmanager);
});

const get = async <T>(identity: Identity, path: string): Promise<T> =>
  JSON.parse((await ask(identity, `GET /api/v2/${path}`)).text) as T;
const silence = (identity: Identity, headers = {}): ReturnType<Ask> =>
  ask(
    identity,
    'POST /api/v2/silences',
    {
      matchers: [{ name: 'team', value: 'web', isRegex: false }],
      createdBy: 'bob',
      comment: 'why',
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(HOUR),
    },
    headers,
  );

describe('grants', () => {
  it('need no header for the only tenant, and refuse all others whether they exist or not', async () => {
    const sender = annIn('sender', 'shop');
    expect((await ask(sender, 'POST /api/v2/alerts', ALERT)).status).toBe(200);
    expect(await get(admin, 'alerts?tenant=shop')).toHaveLength(1);
    expect(await get(admin, 'alerts')).toEqual([]);
    for (const tenant of ['bank', 'unknown'])
      expect((await ask(sender, 'POST /api/v2/alerts', ALERT, { 'x-scope-orgid': tenant })).status).toBe(403);
    expect(await get(annIn('viewer', 'bank', 'shop'), 'alerts')).toContain(
      'X-Scope-OrgID selects the tenant',
    );
  });

  it('keep their own limits when they are combined', async () => {
    const ann = annWith(grantOf('viewer'), grantOf('responder', { team: 'db' }), {
      ...grantOf('admin'),
      tenants: ['shop'],
    });
    expect((await silence(ann)).status).toBe(403);
    expect((await silence(ann, { 'x-scope-orgid': 'shop' })).status).toBe(200);
    expect(await get(ann, 'tocsin/me')).toEqual({
      name: 'ann',
      method: 'oidc',
      groups: [],
      isOpen: false,
      canSignIn: false,
      tenant: '',
      tenants: ['', 'shop'],
      rights: { view: [[]], respond: [[{ name: 'team', type: '=', value: 'db' }]] },
    });
  });

  it('let only an admin of all tenants reload them', async () => {
    for (const tenant of ['shop', ''])
      expect(await ask(annIn('admin', tenant), 'POST /-/reload')).toMatchObject({
        status: 403,
        text: expect.stringContaining("tenants: ['*']") as unknown,
      });
    expect((await ask(admin, 'POST /-/reload')).status).toBe(200);
  });

  it('show credentials in the addresses of contact points only to editors, and record that', async () => {
    const kafka = { kafkaRestProxy: 'http://ann:hunter2@kafka.test', kafkaTopic: 'a' };
    const mqtt = { brokerUrl: 'tcp://ann:hunter2@mqtt.test:1883', topic: 'a' };
    for (const point of [
      POINT,
      { ...POINT, uid: 'b', type: 'oncall' },
      { ...POINT, uid: 'c', type: 'kafka', settings: kafka },
      { ...POINT, uid: 'd', type: 'mqtt', settings: mqtt },
    ])
      expect((await ask(admin, `POST ${POINTS}`, point)).status).toBe(202);
    await alertmanager.run(MINUTE);
    const paths = [POINTS, `${POINTS}/a`, `${POINTS}/export`, '/api/v2/status', '/api/v2/tocsin/routing'];
    for (const caller of [
      annIn('editor', ''),
      annWith(grantOf('admin', { team: 'db' })),
      unnamed('anonymous'),
    ])
      for (const path of paths) {
        const { status, text } = await ask(caller, `GET ${path}`);
        expect([status, /.{0,30}hunter2/.exec(text)?.[0]], path).toEqual([200, undefined]);
      }
    const reads = async (): Promise<unknown> =>
      (await get<AuditPage>(admin, 'tocsin/audit?action=contact-point.read')).records;
    expect(await reads()).toEqual([]);
    expect((await ask(admin, `GET ${POINTS}`)).text.match(/hunter2/g)).toHaveLength(4);
    expect(await reads()).toMatchObject([{ caller: 'ann', object: 'a, b, c, d' }]);
    expect(
      (await ask(unnamed('loopback'), `GET ${POINTS}`, undefined, { host: 'evil.example' })).status,
    ).toBe(403);
  });

  it('end answers to other origins', async () => {
    const headersFor = async (identity: Identity): Promise<object> =>
      (await ask(identity, 'GET /api/v2/alerts', undefined, { origin: 'https://other.example' })).headers;
    expect(await headersFor(unnamed('anonymous'))).toHaveProperty('Access-Control-Allow-Origin');
    expect(await headersFor(admin)).not.toHaveProperty('Access-Control-Allow-Origin');
  });

  it('are not needed without a security file, but only a laptop is not reported as open', async () => {
    expect(await get(unnamed('loopback'), 'tocsin/me')).toMatchObject({
      isOpen: false,
      rights: { edit: [[]] },
    });
    expect(await get(unnamed('anonymous'), 'tocsin/me')).toMatchObject({ isOpen: true, tenants: [''] });
    expect(await get(unnamed('anonymous'), 'tocsin/audit')).toMatchObject({ status: 403 });
  });
});

describe('the audit trail', () => {
  const records = async (identity = admin, query = ''): Promise<readonly AuditRecord[]> =>
    (await get<AuditPage>(identity, `tocsin/audit?${query}`)).records;

  it('has one record for a change, and none for alerts and reading', async () => {
    await ask(admin, 'POST /api/v2/alerts', ALERT);
    await silence(admin, { traceparent: `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01` });
    const [{ id }] = await get<[{ id: string }]>(admin, 'silences');
    expect(await records()).toMatchObject([
      {
        caller: 'ann',
        method: 'oidc',
        address: '10.0.0.1',
        action: 'silence.save',
        object: id,
        after: { createdBy: 'ann' },
        result: 'done',
        traceId: 'a'.repeat(32),
      },
    ]);
    expect(await get(admin, 'tocsin/silences')).toMatchObject({
      silences: [{ createdBy: 'ann', annotations: { onBehalfOf: 'bob' } }],
    });
  });

  it('is read in pages, and by the admin of a tenant only for that tenant', async () => {
    for (const tenant of ['bank', 'shop']) await silence(annIn('responder', tenant));
    expect(await records(annIn('admin', 'bank'))).toMatchObject([{ tenant: 'bank' }]);
    const page = await get<AuditPage>(admin, 'tocsin/audit?limit=1');
    expect(page).toMatchObject({ records: [{ tenant: 'shop' }], isComplete: false });
    expect(await records(admin, `before=${page.next ?? ''}`)).toMatchObject([{ tenant: 'bank' }]);
  });

  it('says which settings of a contact point have changed, without their values', async () => {
    await ask(admin, `POST ${POINTS}`, POINT);
    await ask(admin, `PUT ${POINTS}/a`, { ...POINT, settings: { ...POINT.settings, password: 'hunter3' } });
    expect((await records())[0]?.after).toMatchObject({
      settings: { url: { isChanged: false }, password: { isChanged: true } },
    });
    expect(JSON.stringify(alertmanager.logger.lines)).not.toContain('hunter');
  });

  it('counts repeated refusals in one record a minute', async () => {
    for (const times of [30, 10, 0, 1]) {
      for (let count = 0; count < times; count++) await silence(annIn('viewer', ''));
      await alertmanager.run(MINUTE);
    }
    expect((await records()).map(({ count = 1 }) => count).toReversed()).toEqual([1, 1, 1, 1, 1, 25, 10, 1]);
  });

  it('stops changes of contact points while its store is unreachable, but neither alerts nor silences', async () => {
    const stored: AuditRecord[] = [];
    const fail = (): Promise<never> => Promise.reject(new AppError('unavailable', 'no database'));
    const store: AppendOnlyStore<'audit'> = {
      append: fail,
      search: () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }),
      trim: fail,
    };
    ask = callersOf(alertmanager, store);
    expect((await ask(admin, 'POST /api/v2/alerts', ALERT)).status).toBe(200);
    expect((await silence(admin)).status).toBe(200);
    expect((await ask(admin, `POST ${POINTS}`, POINT)).status).toBe(503);
    expect((await ask(admin, `GET ${POINTS}`)).text).toBe('[]\n');
    expect(await records(admin, 'result=done')).toHaveLength(1);
    store.append = (_kind, batch) => Promise.resolve(void stored.push(...batch));
    await alertmanager.run(MINUTE);
    expect(stored).toMatchObject([
      { action: 'silence.save', result: 'done' },
      { action: 'contact-point.save', result: 'failed' },
    ]);
  });
});
