/** Cells forward what belongs to another one, or stand in for it. Tenant t1 lives in cell b, the default one in a. */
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

const NAMES = ['Old', 'New', 'Brief', 'Muted', 'Late'];
const nameOf = (fingerprint: string): string | undefined =>
  NAMES.find((alertname) => LabelSet.of([['alertname', alertname]]).fingerprint === fingerprint);
const PAIR = { alertmanagers: 2 };
const PROMETHEUS_TIMEOUT_MS = 10_000;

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

/** Posts an alert of the group `Old` of tenant t1 to the first replica of a cell. */
function report(world: TestCells, cell: string, instance: string, lastsMs: number): Promise<unknown> {
  const alerts = [{ labels: { alertname: 'Old', instance }, endsAt: new Date(world.now + lastsMs) }];
  return world.settled(
    (world.replicasOf(cell)[0] as AlertmanagerProcess).post('/api/v2/alerts', alerts, 't1'),
  );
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

const standingIn = (world: TestCells): number =>
  world.universe.alertmanagers
    .filter(({ state }) => state === 'up')
    .flatMap(({ running }) => [...running.tenants.all()])
    .filter(({ role }) => role === 'stand-in').length;

describe('forwarding', () => {
  it('answers 504 for a change that a paused cell may still make, and 503 for one that was not sent', () =>
    withCells(['t1'], async (world) => {
      const silence = async (): Promise<unknown> => {
        const answer = await ask(world, world.at(0), 'POST /api/v2/silences?tenant=t1', {
          json: silenceOf(world, 'Muted'),
        });
        return [answer.status, await answer.text()];
      };
      for (const replica of world.replicasOf('b')) replica.pause();
      expect(await silence()).toEqual([504, expect.stringContaining('unknown whether the change was made')]);
      await world.run(15_000);
      expect(await silence()).toEqual([503, expect.stringContaining('cannot be reached')]);
    }));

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
      world.universe.start();
      await world.run(20_000);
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
      world.universe.start();
      await world.run(20_000);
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

  it('lets the newer placement win, in both directions and without the database', () =>
    withCells(
      ['t1'],
      async (world) => {
        await world.settled(world.at(1).cells.changePlacement('t1', 'test', () => ({ cell: 'c' })));
        world.universe.database.mode = 'refuses';
        expect([0, 2].map((index) => world.at(index).cells.placementOf('t1').cell)).toEqual(['b', 'b']);
        expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
        await world.run(40_000);
        expect(messages(world)).toEqual(['c: firing Old']);
      },
      { alertmanagers: 3, cells: ['a', 'b', 'c'] },
    ));

  it.each(['alerts', 'reads'])('forwards %s to a cell that has just started', (kind) =>
    withoutRealWorld(async () => {
      const world = new TestCells(['t1'], PAIR);
      world.at(0).start();
      await world.run(31_000);
      world.at(1).start();
      await world.run(1_000);
      expect(world.at(0).cells.table.cells.has('b')).toBe(false);
      if (kind === 'reads')
        expect((await ask(world, world.at(0), 'GET /api/v2/alerts?tenant=t1')).status).toBe(200);
      expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
      expect(standingIn(world)).toBe(0);
      await world.run(60_000);
      expect(messages(world)).toEqual(['b: firing Old']);
    }),
  );

  it('forwards alerts to a cell that has just appeared in DNS, even if the database hangs', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(['t1'], PAIR);
      const [sender, owner] = [world.at(0), world.at(1)];
      const [ip = '', port = ''] = owner.address.split(':');
      const ips: string[] = [];
      sender.setUp = { ...sender.setUp, cell: { resolve: () => Promise.resolve([...ips]) } };
      owner.setUp = { ...owner.setUp, cell: { addresses: [`dns:///b:${port}`] } };
      world.universe.start();
      await world.run(31_000);
      world.universe.database.mode = 'hangs';
      ips.push(ip);
      expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
      expect(standingIn(world)).toBe(0);
      await world.run(60_000);
      expect(messages(world)).toEqual(['b: firing Old']);
    }));

  it('refuses an invalid call of another cell, and learns no placement from it', () =>
    withCells(
      ['t1'],
      async (world) => {
        const placed = '"tenant": "t1", "placement": {"cell": "b", "version": 1}';
        for (const [method, input, message] of [
          ['bridge', '{', 'input: expected JSON'],
          ['request', 'null', 'input: expected an object'],
          ['read-body', '7', 'input: expected a string'],
          [
            'batch',
            '{"tenant": "t1", "placement": {"cell": "x"}}',
            'input.placement.version: expected a number',
          ],
          ['batch', `{${placed}}`, 'AlertBatch'],
          [
            'posted-alerts',
            `{${placed}, "value": {"method": "POST"}}`,
            'input.value.path: expected a string',
          ],
          ['hand-back', `{${placed}, "value": [{"copy": ""}]}`, 'input.value.0.messages: expected a list'],
          ['bridge', `{${placed}, "cell": "a", "call": "x"}`, 'input.call: expected one of compare'],
          [
            'bridge',
            `{${placed}, "cell": "a", "call": "ends", "input": {}}`,
            'input.input.fingerprints: expected',
          ],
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
        expect(world.at(1).cells.placementOf('t1')).toEqual({ cell: 'b', version: 1 });
      },
      PAIR,
    ));

  it('gives alerts to both cells during a move', () =>
    withCells(
      ['t1'],
      async (world) => {
        const move = { from: 'b', to: 'c', step: 'copying' } as const;
        await world.settled(world.at(1).cells.changePlacement('t1', 'test', () => ({ cell: 'b', move })));
        await post(world, 'a', 't1', 'Old');
        await post(world, 'c', 't1', 'New');
        expect([0, 1, 2].map((index) => world.at(index).running.tenants.find('t1')?.alerts.size)).toEqual([
          undefined,
          2,
          2,
        ]);
      },
      { alertmanagers: 3, cells: ['a', 'b', 'c'] },
    ));

  it('misleads nobody when senders and people reach any cell', () =>
    withoutRealWorld(async () => {
      const usual = personScenarios.find(({ name }) => name === 'person')?.script(seededRandom(3));
      if (usual === undefined) throw new Error('there is no such scenario');
      const topology = { ...usual.topology, alertmanagers: 2, cells: ['a', 'b'], isStoreShared: true };
      const played = await play({ ...usual, topology }, 3);
      expect(played.messages).not.toEqual([]);
      expect(judge({ ...played.story, replicas: 1 }, played.messages)).toEqual([]);
    }));
});

describe('a cell that cannot hand alerts over', () => {
  it.each([
    ['t1', 'a', 'b'],
    ['', 'b', 'a'],
  ])(
    'notifies what is new and not silenced for tenant "%s", and leaves "resolved" to the owner',
    (tenant, other, owner) =>
      withCells(['t1'], async (world) => {
        await post(world, other, tenant, 'Old');
        await ask(world, world.at(0), `POST /api/v2/silences?tenant=${tenant}`, {
          json: silenceOf(world, 'Muted'),
        });
        await world.run(20_000);
        for (const replica of world.replicasOf(owner)) replica.crash();
        const stored = await world.universe.database.rows.load('nflog', world.now);
        const startsAt = new Date(world.now - 20_000);
        for (const each of world.replicasOf(other))
          void each.post(
            '/api/v2/alerts',
            [{ labels: { alertname: 'Old' }, startsAt, endsAt: new Date(world.now + 3_600_000) }],
            tenant,
          );
        for (const name of ['New', 'Brief', 'Muted'])
          expect(await post(world, other, tenant, name)).toEqual([200, 200]);
        await world.run(30_000);
        await post(world, other, tenant, 'Brief', 0);
        await world.run(180_000);
        const meanwhile = [`${other}: firing Brief`, `${other}: firing New`, `${owner}: firing Old`];
        expect(messages(world)).toEqual(meanwhile.toSorted());
        expect(await world.universe.database.rows.load('nflog', world.now)).toEqual(stored);
        const refused = await ask(
          world,
          world.replicasOf(other)[0] as AlertmanagerProcess,
          `POST /api/v2/silences?tenant=${tenant}`,
          { json: silenceOf(world, 'New') },
        );
        expect([refused.status, await refused.text()]).toEqual([
          503,
          expect.stringContaining(`lives in cell ${owner}`),
        ]);

        for (const replica of world.replicasOf(owner)) replica.start();
        await world.run(30_000);
        expect(standingIn(world)).toBe(0);
        await post(world, other, tenant, 'New', 0);
        await world.run(45_000);
        expect(messages(world)).toEqual(
          [...meanwhile, `${owner}: resolved Brief`, `${owner}: resolved New`].toSorted(),
        );
      }),
  );

  it('loses no alert that it has accepted once, if the owner returns before it is notified', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.files.set('t1', world.universe.configuration.replace(/group_wait: \w+/, 'group_wait: 1m'));
        await world.settled(Promise.all(world.universe.alertmanagers.map(({ running }) => running.reload())));
        world.separate('a', 'b');
        await world.run(15_000);
        expect(await post(world, 'a', 't1', 'Late')).toEqual([200]);
        expect(standingIn(world)).toBe(1);
        world.heal();
        await world.run(90_000);
        expect(messages(world)).toEqual(['b: firing Late']);
      },
      PAIR,
    ));

  it('notifies a new episode of an alert that the stored log still lists, and raises no watchdog', () =>
    withCells(
      ['t1'],
      async (world) => {
        await post(world, 'a', 't1', 'Old');
        await world.run(20_000);
        world.at(1).crash();
        world.files.set(
          't1',
          `${world.universe.configuration}watchdogs: [{matchers: ['alertname="Watchdog"'], for: 1m}]`,
        );
        await world.settled(world.at(0).running.reload());
        await world.settled(world.at(0).post('/api/v2/alerts', [{ labels: { alertname: 'Old' } }], 't1'));
        await world.run(100_000);
        expect(messages(world)).toEqual(['a: firing Old', 'b: firing Old']);
      },
      PAIR,
    ));

  it('keeps the owner from resolving a group, or timing out an alert, that still fires here', () =>
    withCells(
      ['t1'],
      async (world) => {
        await report(world, 'a', 'here', 120_000);
        await report(world, 'b', 'there', 3_600_000);
        await world.run(20_000);
        world.separate('a', 'b');
        await report(world, 'b', 'there', 0);
        for (let minute = 0; minute < 5; minute++) {
          await report(world, 'a', 'here', 120_000);
          await world.run(60_000);
        }
        expect(messages(world).filter((each) => each.includes('resolved'))).toEqual([]);
        // A cell that is gone holds nothing back.
        world.at(0).crash();
        await world.run(150_000);
        expect(messages(world).at(-1)).toBe('b: resolved ');
      },
      PAIR,
    ));

  it('keeps an owner that has paused from resolving a group before it has read the database', () =>
    withCells(
      ['t1'],
      async (world) => {
        await report(world, 'b', 'there', 3_600_000);
        await world.run(20_000);
        await report(world, 'b', 'there', 0);
        world.at(1).pause();
        await world.run(15_000);
        await report(world, 'a', 'here', 3_600_000);
        await world.run(90_000);
        world.at(1).resume();
        await world.run(30_000);
        expect(messages(world).filter((each) => each.includes('resolved'))).toEqual([]);
      },
      PAIR,
    ));

  it('keeps an owner that has paused from notifying or restoring an ended alert that waited in its socket', () =>
    withCells(
      ['t1'],
      async (world) => {
        const alert = { labels: { alertname: 'Brief' }, startsAt: new Date(world.now - 60_000) };
        const send = (at: number, lastsMs: number): void =>
          void world
            .at(at)
            .post('/api/v2/alerts', [{ ...alert, endsAt: new Date(world.now + lastsMs) }], 't1');
        world.at(1).pause();
        send(0, 3_600_000);
        await world.run(25_000);
        send(0, 0);
        await world.run(25_000);
        world.universe.database.delayMs = 400;
        world.at(1).resume();
        // The simulated network drops a call after its deadline, but a real socket still delivers it.
        send(1, 3_600_000);
        await world.run(90_000);
        expect(messages(world)).toEqual(['a: firing Brief', 'b: resolved Brief']);
        world.at(1).crash();
        world.at(1).start();
        await world.run(30_000);
        const listed = await ask(world, world.at(1), 'GET /api/v2/alerts', {
          headers: { 'x-scope-orgid': 't1' },
        });
        expect(JSON.parse(await listed.text())).toEqual([]);
      },
      PAIR,
    ));

  it('leaves the owner an alert to resolve although it has restarted since it notified', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.at(1).crash();
        await post(world, 'a', 't1', 'Brief');
        await world.run(30_000);
        world.at(0).crash();
        world.at(0).start();
        await world.run(30_000);
        await post(world, 'a', 't1', 'Brief', 0);
        world.at(1).start();
        await world.run(120_000);
        expect(messages(world)).toEqual(['a: firing Brief', 'b: resolved Brief']);
        expect(await world.universe.database.rows.load('stand-in', 0)).toEqual([]);
      },
      PAIR,
    ));

  it('opens an incident again that the owner has closed while it reached neither cell nor database', () =>
    withoutRealWorld(async () => {
      const world = new TestCells([], PAIR);
      world.files.set(
        't1',
        `
route: {receiver: all, group_wait: 1s, group_interval: 1m}
receivers:
  - name: all
    pagerduty_configs: [{url: 'http://people/pager', routing_key: key}]
    webhook_configs: [{url: 'http://people/chat'}, {url: 'http://people/phone', send_resolved: false}]`,
      );
      const got: Record<string, string[]> = { '/pager': [], '/chat': [], '/phone': [] };
      world.universe.web.serve('people', ({ body, path }) => {
        got[path]?.push(/"(event_action|status)":"resolve/.test(body) ? 'resolved' : 'firing');
        return { status: 200 };
      });
      world.universe.start();
      await world.run(20_000);
      await report(world, 'b', 'there', 90_000);
      world.separate('a', 'b');
      world.universe.database.mode = 'refuses';
      await report(world, 'a', 'here', 3_600_000);
      await world.run(7 * 60_000);
      const closed = ['firing', 'firing', 'resolved'];
      expect(got).toEqual({
        '/pager': [...closed, 'firing'],
        '/chat': closed,
        '/phone': ['firing', 'firing'],
      });
      const warnings = world.universe.trace.lines.filter(({ text }) => /^WARN .* stand-in/.test(text));
      expect(warnings.map(({ node, text }) => `${node} ${text.slice(5, 17).trim()}`).toSorted()).toEqual([
        'am-0 Cannot read',
        'am-0 Cannot store',
        'am-1 Cannot read',
      ]);
      await world.run(10 * 60_000);
      expect([got['/chat'], got['/phone']?.length]).toEqual([[...closed, 'firing'], 2]);
    }));

  it('notifies while both the owner and the database hang', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.at(1).pause();
        world.universe.database.mode = 'hangs';
        const postedAt = world.now;
        expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
        expect(world.now - postedAt).toBeLessThan(PROMETHEUS_TIMEOUT_MS);
        await world.run(20_000);
        expect(messages(world)).toEqual(['a: firing Old']);
      },
      PAIR,
    ));

  it('obeys the silences of the owner although the database is slow', () =>
    withCells(
      ['t1'],
      async (world) => {
        await ask(world, world.at(0), 'POST /api/v2/silences?tenant=t1', { json: silenceOf(world, 'Muted') });
        await world.run(20_000);
        world.at(1).crash();
        world.universe.database.delayMs = 3_500;
        await post(world, 'a', 't1', 'Muted');
        // With a short group_wait, a later read would be too late.
        expect(world.at(0).running.tenantOf('t1').log.silences.size).toBe(1);
        await post(world, 'a', 't1', 'New');
        await world.run(20_000);
        expect(messages(world)).toEqual(['a: firing New']);
      },
      PAIR,
    ));

  it('notifies while the owner has never started and the database hangs', () =>
    withoutRealWorld(async () => {
      const world = new TestCells(['t1'], PAIR);
      world.at(0).start();
      await world.run(30_000);
      world.universe.database.mode = 'hangs';
      const postedAt = world.now;
      expect(await post(world, 'a', 't1', 'Old')).toEqual([200]);
      expect(world.now - postedAt).toBeLessThan(PROMETHEUS_TIMEOUT_MS);
      await world.run(20_000);
      expect(messages(world)).toEqual(['a: firing Old']);
    }));

  it('takes only a part of a flood, and notifies its own tenants on time', () =>
    withCells(
      ['t1'],
      async (world) => {
        world.at(1).pause();
        const flood = Array.from({ length: 10_001 }, (_, index) => ({
          labels: { alertname: 'Flood', index: String(index) },
        }));
        const flooded = world.at(0).post('/api/v2/alerts', flood, 't1');
        const postedAt = world.now;
        await post(world, 'a', '', 'Old');
        expect(world.now - postedAt).toBeLessThan(1_000);
        expect((await world.settled(flooded))?.body).toContain('the limit of 10000 alerts');
      },
      PAIR,
    ));
});

describe('the endpoints', () => {
  it('show the load of each tenant, and refuse to remove a cell that is unknown or in use', () =>
    withCells(
      ['t1'],
      async (world) => {
        await post(world, 'b', 't1', 'Old');
        const list = async (): Promise<CellList> =>
          (await world.answer(world.at(0).get('/api/v2/tocsin/cells'))) as CellList;
        expect((await list()).tenants).toEqual([
          { name: '', cell: 'a', version: 1, load: { alerts: 0, groups: 0, silences: 0 } },
          { name: 't1', cell: 'b', version: 1, load: { alerts: 1, groups: 1, silences: 0 } },
        ]);
        const remove = async (name: string): Promise<string> =>
          (await ask(world, world.at(0), `DELETE /api/v2/tocsin/cells/${name}`)).text();
        expect(await remove('x')).toContain('is unknown: expected one of a, b');
        expect(await remove('b')).toContain('cell b still has tenants: t1.');
        await world.settled(world.at(0).cells.changePlacement('t1', 'test', () => ({ cell: 'a' })));
        expect(await remove('b')).toContain('cell b still receives alerts at 10.0.0.2:9094');
        await world.run(300_000);
        expect(await remove('b')).toBe('');
        await world.run(20_000);
        expect((await list()).cells.map(({ name }) => name)).toEqual(['a']);
      },
      PAIR,
    ));
});

it('follows a table in a file, and keeps the last one if the file becomes invalid', () =>
  withoutRealWorld(async () => {
    const world = new TestCells(['t1', 't2'], { ...PAIR, isStoreShared: false });
    let tenants = '{t1: b}';
    const read = (): Promise<string> =>
      Promise.resolve(`cells: {a: ['10.0.0.1:9094'], b: ['dns:///b:9094']}\ntenants: ${tenants}`);
    for (const replica of world.universe.alertmanagers)
      replica.setUp = {
        ...replica.setUp,
        cell: { table: { path: 'cells.yml', read }, resolve: () => Promise.resolve(['10.0.0.2']) },
      };
    world.universe.start();
    await world.run(20_000);
    await post(world, 'a', 't1', 'Old');
    await post(world, 'b', 't2', 'New');
    await world.run(20_000);
    for (tenants of ['{t1: b, "": b}', '{t1: x}']) await world.run(10_000);
    await post(world, 'a', '', 'Late');
    await world.run(20_000);
    expect(messages(world)).toEqual(['a: firing New', 'b: firing Late', 'b: firing Old']);
    expect(world.universe.trace.lines.map(({ text }) => text).join()).toMatch(
      /cells\.yml.*tenants\.t1: cell .+x.+ is unknown/,
    );
  }));
