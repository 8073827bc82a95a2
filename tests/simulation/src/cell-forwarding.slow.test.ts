/** Cells forward what belongs to another one. Tenant t1 lives in cell b, the default one in a. */
import { captureLogger } from '@tocsin/kernel/testing';
import type { CellList } from '@tocsin/api';
import { AlertmanagerMethods, CellMethods, type AlertBatchReceipt } from '@tocsin/contracts';
import {
  AuditTrail,
  loopback,
  seededRandom,
  type Grant,
  type HttpRequest,
  type HttpResponse,
  type Identity,
} from '@tocsin/kernel';
import { createMatcher, LabelSet } from '@tocsin/model';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { judge } from './person/person.ts';
import { play } from './person/play.ts';
import { personScenarios } from './scenarios/person.ts';
import type { AlertmanagerProcess } from './world/alertmanager-process.ts';
import { withoutRealWorld } from './world/real-world.ts';
import { TestCells, withCells } from './world/test-cells.ts';

const NAMES = ['Old', 'New'];
const nameOf = (fingerprint: string): string | undefined =>
  NAMES.find((alertname) => LabelSet.of([['alertname', alertname]]).fingerprint === fingerprint);
const PROMETHEUS_TIMEOUT_MS = 10_000;
const PAIR = { alertmanagers: 2 };

/** Returns lines like `b: firing Old`, sorted. */
const messages = ({ universe }: TestCells): readonly string[] =>
  universe.sink.arrivals
    .map(({ by, firing, resolved }) => {
      const cell = universe.alertmanagers.find(({ name }) => name === by)?.cell ?? by;
      return `${cell}: ${firing.length > 0 ? 'firing' : 'resolved'} ${[...firing, ...resolved].map(nameOf).join()}`;
    })
    .toSorted();

/** Resolves with the status of each replica. */
function post(
  world: TestCells,
  cell: string,
  tenant: string,
  alertname: string,
  lastsMs = 3_600_000,
): Promise<unknown[]> {
  const alerts = [
    { labels: { alertname }, startsAt: new Date(world.now), endsAt: new Date(world.now + lastsMs) },
  ];
  const answers = world
    .replicasOf(cell)
    .map(async (each) => (await each.post('/api/v2/alerts', alerts, tenant))?.status);
  return world.settled(Promise.all(answers));
}

const silenceOf = (world: TestCells, alertname: string): object => ({
  matchers: [{ name: 'alertname', value: alertname, isRegex: false }],
  startsAt: new Date(world.now),
  endsAt: new Date(world.now + 3_600_000),
  createdBy: 'somebody',
  comment: 'known',
});

async function ask(
  world: TestCells,
  replica: AlertmanagerProcess,
  line: string,
  { json, ...rest }: Partial<HttpRequest> & { readonly json?: unknown } = {},
): Promise<HttpResponse & { readonly text: () => Promise<string> }> {
  const [method = '', url = ''] = line.split(' ');
  const { pathname: path, searchParams } = new URL(url, 'http://alertmanager');
  const body = encodeUtf8(json === undefined ? '' : JSON.stringify(json));
  const request = {
    method,
    path,
    query: [...searchParams],
    headers: { 'content-type': 'application/json' },
    body,
    ...rest,
  };
  const response = await world.settled(Promise.resolve(replica.running.http(request)));
  const read = async (): Promise<string> => {
    if (typeof response.body === 'string') return response.body;
    let text = '';
    for await (const piece of response.body as AsyncIterable<string>) text += piece;
    return text;
  };
  return { ...response, text: () => world.settled(read()) };
}

const adminOf = (tenants: Grant['tenants']): Identity => ({
  name: 'nina',
  groups: [],
  method: 'token',
  grants: [{ role: 'admin', tenants, matchers: [] }],
});

describe('forwarding', () => {
  it.each([
    [504, 'a paused cell may still make', 'pause', 'unknown whether the change was made'],
    [503, 'was not sent', 'crash', 'lives in cell b, which does not answer'],
  ] as const)('answers %i for a change that %s', (status, _, fault, sentence) =>
    withCells(['t1'], async (world) => {
      for (const replica of world.replicasOf('b')) replica[fault]();
      const json = silenceOf(world, 'Old');
      const answer = await ask(world, world.at(0), 'POST /api/v2/silences?tenant=t1', { json });
      expect([answer.status, await answer.text()]).toEqual([status, expect.stringContaining(sentence)]);
      expect(Object.keys(answer.headers ?? {}).includes('Retry-After')).toBe(status === 503);
    }),
  );

  it('hands alerts from HTTP and gRPC to their cell, also while one of its replicas hangs', () =>
    withCells(['t1'], async (world) => {
      world.at(2).pause();
      expect(await post(world, 'a', 't1', 'Old')).toEqual([200, 200]);
      expect(world.at(3).running.tenantOf('t1').alerts.size).toBe(1);
      const receipts: AlertBatchReceipt[] = [];
      const link = loopback(world.at(0).running.rpc);
      const stream = link.openStream(AlertmanagerMethods.streamAlerts, {
        onMessage: (each) => receipts.push(each),
        onEnd: () => undefined,
      });
      const alert = {
        labels: [{ name: 'alertname', value: 'New' }],
        annotations: [],
        generatorUrl: '',
        traceparent: '',
      };
      stream.send({
        number: 7,
        tenant: 't1',
        alerts: [alert, { ...alert, labels: [] }],
        sender: 's',
        traceparent: '',
      });
      await world.run(40_000);
      expect(receipts).toMatchObject([{ number: 7, rejections: [{ index: 1 }] }]);
      expect(messages(world)).toEqual(['b: firing New', 'b: firing Old']);
      expect(
        (await ask(world, world.at(0), 'POST /api/v2/silences?tenant=t1', { json: silenceOf(world, 'Old') }))
          .status,
      ).toBe(200);
      const routing = await world.settled(
        link.call(AlertmanagerMethods.listRouting, { tenant: 't1' }, { deadlineMs: 1 }),
      );
      expect(routing.receivers).toEqual(['notes', 'pager']);
      expect(await post(world, 'a', 'unknown', 'Old')).toEqual([404, 404]);
    }));

  it('keeps the identity, the rights and the audit trail of the caller', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(['t1'], PAIR);
      const { clock, random, timers } = world.universe.world;
      const logger = captureLogger();
      const trail = new AuditTrail({ replica: 'owner', clock, random, timers, logger });
      world.at(1).setUp = { ...world.at(1).setUp, cell: { trail } };
      await world.startInTurns();
      for (const name of ['Old', 'New']) await post(world, 'a', 't1', name);
      const matchers = [createMatcher('alertname', '=', 'Old')];
      const grant: Grant = { role: 'responder', tenants: ['t1'], matchers };
      const identity: Identity = { name: 'ann', method: 'oidc', groups: [], grants: [grant] };
      const silence = async (name: string): Promise<number> =>
        (await ask(world, world.at(0), 'POST /api/v2/silences', { identity, json: silenceOf(world, name) }))
          .status;
      expect([await silence('Old'), await silence('New')]).toEqual([200, 403]);
      const alerts = await (await ask(world, world.at(0), 'GET /api/v2/alerts', { identity })).text();
      expect(JSON.parse(alerts)).toMatchObject([
        { labels: { alertname: 'Old' }, status: { state: 'suppressed' } },
      ]);
      const { records } = await trail.query({ tenant: 't1', limit: 10 } as Parameters<
        AuditTrail['query']
      >[0]);
      expect(JSON.stringify(records.find(({ result }) => result === 'done'))).toMatch(
        /"ann".*silence|silence.*"ann"/,
      );
      expect((await ask(world, world.at(0), 'GET /api/v2/tocsin/cells', { identity })).status).toBe(403);
    }));

  it('passes on event streams and the links that acknowledge', () =>
    withoutRealWorld(async () => {
      const world = new TestCells([], PAIR);
      world.files.set(
        't1',
        `
route: {receiver: chat, group_wait: 1s}
receivers: [{name: chat, slack_configs: [{api_url: 'http://chat/', text: '<{{ .AckURL }}>'}]}]`,
      );
      let link = '';
      world.universe.web.serve('chat', ({ body }) => {
        link = /\/ack\/[\w.-]+\?tenant=t1/.exec(body)?.[0] ?? '';
        return { status: 200, body: 'ok' };
      });
      await world.startInTurns();
      const { body } = await ask(world, world.at(0), 'GET /api/v2/tocsin/watch?tenant=t1');
      const events = (body as AsyncIterable<string>)[Symbol.asyncIterator]();
      await post(world, 'a', 't1', 'Old');
      expect((await world.settled(events.next())).value).toContain('event: hello\ndata: {"replica":"am-1"');
      expect((await world.settled(events.next())).value).toBe(': heartbeat\n\n');
      await events.return?.();
      await world.run(10_000);
      expect(
        (await ask(world, world.at(0), `POST ${link}`, { body: encodeUtf8('createdBy=ann') })).status,
      ).toBe(303);
      expect(await (await ask(world, world.at(0), 'GET /api/v2/tocsin/acks?tenant=t1')).text()).toContain(
        '"ann"',
      );
    }));

  it('goes on without the database', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.universe.database.mode = 'hangs';
        await world.run(60_000);
        expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
        await world.run(20_000);
        expect(messages(world)).toEqual(['b: firing Old']);
      },
      PAIR,
    ));

  it('refuses alerts from HTTP and gRPC while their cell does not answer, before Prometheus gives up', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.separate('a', 'b');
        const postedAt = world.now;
        expect(await post(world, 'a', 't1', 'Old')).toEqual([503]);
        expect(world.now - postedAt).toBeLessThan(PROMETHEUS_TIMEOUT_MS);
        const alerts = [
          {
            labels: [{ name: 'alertname', value: 'New' }],
            annotations: [],
            generatorUrl: '',
            traceparent: '',
          },
        ];
        const batch = { number: 1, tenant: 't1', alerts, sender: 's', traceparent: '' };
        const call = loopback(world.at(0).running.rpc).call(AlertmanagerMethods.postAlerts, batch, {
          deadlineMs: 60_000,
        });
        await expect(world.settled(call)).rejects.toMatchObject({ code: 'unavailable' });
        await world.run(60_000);
        expect([messages(world), world.at(0).cells.runs('t1')]).toEqual([[], false]);
      },
      PAIR,
    ));

  it.each([3_000, 120_000])('does not forward a post that has waited through a pause of %i ms', (pauseMs) =>
    withCells(['t1'], async (world) => {
      const alert = { labels: { alertname: 'Old' }, startsAt: new Date(world.now) };
      const send = async (at: number, endsAt: number): Promise<number | undefined> =>
        (await world.at(at).post('/api/v2/alerts', [{ ...alert, endsAt: new Date(endsAt) }], 't1'))?.status;
      await world.settled(send(0, world.now + 240_000));
      await world.run(20_000);
      world.at(0).pause();
      const validUntil = world.now + 240_000;
      const waiting = new Promise((resolve) => world.at(0).whenRunning(() => resolve(send(0, validUntil))));
      await world.run(1_000);
      await world.settled(send(1, world.now));
      await world.run(pauseMs);
      world.at(0).resume();
      expect(await world.settled(waiting)).toBe(503);
      await world.run(90_000);
      expect(messages(world)).toEqual(['b: firing Old', 'b: resolved Old']);
    }),
  );

  it('refuses an invalid call of another cell', () =>
    withCells(
      ['t1'],
      async (world) => {
        for (const [method, input, message] of [
          ['request', '{', 'input: expected JSON'],
          ['request', 'null', 'input: expected an object'],
          ['read-body', '7', 'input: expected a string'],
        ] as const) {
          const request = { method, input, body: Uint8Array.of(0xff) };
          const call = loopback(world.at(1).running.rpc).call(CellMethods.callCell, request, {
            deadlineMs: 1_000,
          });
          await expect(world.settled(call), input).rejects.toMatchObject({
            code: 'invalid',
            message: expect.stringContaining(message) as string,
          });
        }
      },
      PAIR,
    ));

  it('misleads nobody when senders and people reach any cell', () =>
    withoutRealWorld(async () => {
      const usual = personScenarios.find(({ name }) => name === 'person')?.script(seededRandom(3));
      if (usual === undefined) throw new Error('there is no such scenario');
      const topology = { ...usual.topology, alertmanagers: 2, cells: ['a', 'b'], isStoreShared: true };
      const played = await play({ ...usual, topology }, 3);
      expect(played.messages).not.toEqual([]);
      expect(judge(played).violations).toEqual([]);
    }));
});

describe('the endpoints', () => {
  const list = async (world: TestCells): Promise<CellList> =>
    (await world.answer(world.at(0).get('/api/v2/tocsin/cells'))) as CellList;

  it('show the load of each cell, and that a cell is down', () =>
    withCells(
      ['t1'],
      async (world) => {
        await post(world, 'b', 't1', 'Old');
        await world.run(5_000);
        expect(await list(world)).toMatchObject({
          isCurrent: true,
          cells: [
            { name: 'a', state: 'up', load: 100 },
            { name: 'b', state: 'up', load: 101, addresses: [world.at(1).address] },
          ],
          tenants: [
            { name: '', cell: 'a', epoch: 1, alerts: 0 },
            { name: 't1', cell: 'b', epoch: 1, alerts: 1 },
          ],
        });
        world.at(1).crash();
        await world.run(30_000);
        expect((await list(world)).cells).toMatchObject([{ load: 201 }, { state: 'down', load: 0 }]);
        world.universe.database.mode = 'refuses';
        await world.run(30_000);
        expect((await list(world)).isCurrent).toBe(false);
      },
      PAIR,
    ));

  it('refuse what is unknown, the admin of some tenants, and a drain of the last cell', () =>
    withCells(
      ['t1'],
      async (world) => {
        const order = async (path: string, json?: object, identity?: Identity): Promise<number> =>
          (
            await ask(world, world.at(0), `POST /api/v2/tocsin/cells/${path}`, {
              json,
              ...(identity && { identity }),
            })
          ).status;
        expect(await order('tenants/move', { tenant: 't1', to: 'x' })).toBe(404);
        expect(await order('tenants/move', { tenant: 't9', to: 'a' })).toBe(404);
        expect(await order('x/drain')).toBe(404);
        expect(await order('tenants/move', { tenant: 't1', to: 'a' }, adminOf(['', 't1']))).toBe(403);
        expect(await order('b/drain', undefined, adminOf(['', 't1']))).toBe(403);
        expect(await order('b/drain', undefined, adminOf('all'))).toBe(200);
        await world.run(10_000);
        expect(await order('a/drain')).toBe(400);
        expect(await order('tenants/move', { tenant: 't1', to: 'b' })).toBe(400);
        expect((await list(world)).tenants).toMatchObject([{ cell: 'a' }, { cell: 'a', epoch: 2 }]);
      },
      PAIR,
    ));

  it('audit a move with the caller and the tenant', () =>
    withCells(
      ['t1'],
      async (world) => {
        const { clock, random, timers } = world.universe.world;
        const trail = new AuditTrail({ replica: 'am-0', clock, random, timers, logger: captureLogger() });
        const json = { tenant: 't1', to: 'a' };
        await ask(world, world.at(0), 'POST /api/v2/tocsin/cells/tenants/move', {
          json,
          identity: adminOf('all'),
          trail,
        });
        const { records } = await trail.query({ tenant: 't1', limit: 10 } as Parameters<
          AuditTrail['query']
        >[0]);
        expect(records).toMatchObject([{ action: 'tenant.move', result: 'done', tenant: 't1' }]);
        expect(JSON.stringify(records)).toContain('"nina"');
      },
      PAIR,
    ));
});
