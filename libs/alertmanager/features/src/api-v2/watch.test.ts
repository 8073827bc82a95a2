import type { HttpResponse } from '@tocsin/kernel';
import { encodeUtf8, sha1Hex } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import {
  TestAlertmanager,
  HOUR,
  MINUTE,
  SECOND,
  type TestAlertmanagerOptions,
} from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';
import { heartbeatMs, slowWatcherMs, watchersMax } from './watch.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function started(options: Partial<TestAlertmanagerOptions> = {}): Promise<TestAlertmanager> {
  const alertmanager = new TestAlertmanager({ turn, configuration: configurationOf(), ...options });
  await alertmanager.start();
  return alertmanager;
}

interface ReceivedEvent {
  readonly event: string;
  readonly id: string | undefined;
  readonly data: Readonly<Record<string, unknown>>;
}

/** A client that reads events like the transport does. */
class Client {
  readonly received: ReceivedEvent[] = [];
  text = '';
  isOver = false;
  readonly #body: AsyncIterator<string>;
  readonly status: number;

  constructor(response: HttpResponse) {
    this.status = response.status;
    if (response.headers['Content-Type'] !== 'text/event-stream') throw new Error('no stream');
    this.#body = (response.body as AsyncIterable<string>)[Symbol.asyncIterator]();
  }

  async read(): Promise<void> {
    for (;;) {
      const { done, value } = await this.#body.next();
      if (done === true) break;
      this.text += value;
      for (const block of value.split('\n\n')) {
        const field = (name: string): string | undefined =>
          block
            .split('\n')
            .find((line) => line.startsWith(`${name}: `))
            ?.slice(name.length + 2);
        const event = field('event');
        if (event !== undefined)
          this.received.push({
            event,
            id: field('id'),
            data: JSON.parse(field('data') ?? '') as ReceivedEvent['data'],
          });
      }
    }
    this.isOver = true;
  }

  goAway(): void {
    void this.#body.return?.();
  }

  of(event: string): ReceivedEvent['data'][] {
    return this.received.filter((each) => each.event === event).map(({ data }) => data);
  }

  get lastId(): string {
    return this.received.findLast(({ id }) => id !== undefined)?.id ?? '';
  }
}

async function watchResponse(
  alertmanager: TestAlertmanager,
  query: readonly (readonly [string, string])[] = [],
  headers = {},
): Promise<HttpResponse> {
  return alertmanager.service.http({
    method: 'GET',
    path: '/api/v2/tocsin/watch',
    query,
    headers: { accept: 'text/event-stream', ...headers },
    body: new Uint8Array(),
  });
}

async function watching(
  alertmanager: TestAlertmanager,
  query: readonly (readonly [string, string])[] = [],
  headers = {},
): Promise<Client> {
  const client = new Client(await watchResponse(alertmanager, query, headers));
  void client.read();
  await alertmanager.run(1);
  return client;
}
const down = (
  alertmanager: TestAlertmanager,
  instance: string,
  endsInMs = HOUR,
): { labels: Record<string, string>; endsAt: string } => ({
  labels: { alertname: 'Down', instance },
  endsAt: alertmanager.time(endsInMs),
});

/** Counts the open streams by opening more until one is refused. */
async function open(alertmanager: TestAlertmanager): Promise<number> {
  const added: Client[] = [];
  while (added.length <= watchersMax && (await watchResponse(alertmanager)).status === 200)
    added.push(await watching(alertmanager));
  for (const client of added) client.goAway();
  return watchersMax - added.length;
}

describe('a watcher', () => {
  it('gets all alerts when its filter is too expensive', async () => {
    const alertmanager = await started();
    const filters = Array.from({ length: 50 }, (_, index): readonly [string, string] => [
      'filter',
      `instance=~"[^z]*[0-7][^z]{${20 + (index % 25)}}\\\\b|x${index}|.+"`,
    ]);
    const client = await watching(alertmanager, [...filters, ['filter', 'instance!="none"']]);
    const pods = Array.from({ length: 400 }, (_, index) => sha1Hex(encodeUtf8(String(index))));
    await alertmanager.post(...pods.map((pod) => down(alertmanager, pod)));
    await alertmanager.run(MINUTE);
    expect(client.of('alert')).toHaveLength(pods.length);
    expect(client.isOver).toBe(false);
  });

  it('gets an event when an alert fires, changes or is resolved, with the alert as the list shows it', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager);
    expect(client.of('hello')).toEqual([
      { replica: 'alertmanager-1', kinds: ['alert', 'silence', 'notification', 'configuration'] },
    ]);
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    const [shown] = (await alertmanager.request('GET', '/api/v2/alerts')).body as object[];
    expect(client.of('alert')).toMatchObject([{ change: 'new', alert: shown }]);
    await alertmanager.post({ ...down(alertmanager, 'a'), endsAt: alertmanager.time() });
    await alertmanager.run(SECOND);
    expect(client.of('alert').map(({ change }) => change)).toEqual(['new', 'resolved']);
  });

  it('gets events for silences, notifications and configurations', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager);
    const { body } = await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'x', value: 'y', isRegex: false }],
      startsAt: alertmanager.time(),
      endsAt: alertmanager.time(HOUR),
      createdBy: 'me',
      comment: 'c',
    });
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(MINUTE);
    await alertmanager.request('POST', '/-/reload');
    alertmanager.configuration = {};
    await alertmanager.request('POST', '/-/reload');
    await alertmanager.run(SECOND);
    const { silenceID } = body as { silenceID: string };
    expect(client.of('silence')).toMatchObject([
      { change: 'created', id: silenceID, silence: { id: silenceID, comment: 'c' } },
    ]);
    expect(client.of('notification')).toMatchObject([
      {
        change: 'delivered',
        receiver: 'team',
        integration: 'webhook',
        groupKey: '{}:{alertname="Down"}',
        reason: 'first notification',
      },
    ]);
    expect(client.of('configuration').map(({ change }) => change)).toEqual(['loaded', 'refused']);
  });

  it('gets an unconfirmed message as such, and not as delivered', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager, [['kind', 'notification']]);
    alertmanager.only.answer = () => ({ reason: 'unconfirmed', error: 'the server redirected the POST' });
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(MINUTE);
    expect(client.of('notification')).toMatchObject([{ change: 'unconfirmed' }]);
  });

  it('gets events for alerts and silences that begin or end because time passes', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager, [['kind', 'alert,silence']]);
    await alertmanager.post(down(alertmanager, 'a', 90 * SECOND));
    await alertmanager.request('POST', '/api/v2/silences', {
      matchers: [{ name: 'x', value: 'y', isRegex: false }],
      startsAt: alertmanager.time(MINUTE),
      endsAt: alertmanager.time(2 * MINUTE),
      createdBy: 'me',
      comment: 'c',
    });
    await alertmanager.run(3 * MINUTE);
    expect(client.of('alert').map(({ change }) => change)).toEqual(['new', 'ended']);
    expect(
      client.of('silence').map(({ change, silence }) => [change, (silence as { status: object }).status]),
    ).toEqual([
      ['created', { state: 'pending' }],
      ['started', { state: 'active' }],
      ['ended', { state: 'expired' }],
    ]);
  });

  it('gets only the kinds of events that it asked for', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager, [
      ['filter', 'instance="b"'],
      ['kind', 'alert'],
      ['kind', 'notification'],
    ]);
    await alertmanager.post(down(alertmanager, 'a'), down(alertmanager, 'b'), {
      labels: { alertname: 'Other' },
      endsAt: alertmanager.time(HOUR),
    });
    await alertmanager.request('POST', '/-/reload');
    await alertmanager.run(MINUTE);
    expect(client.of('alert').map(({ alert }) => (alert as { labels: object }).labels)).toEqual([
      { alertname: 'Down', instance: 'b' },
    ]);
    expect(client.of('notification').map(({ groupKey }) => groupKey)).toEqual(['{}:{alertname="Down"}']);
    expect(client.of('configuration')).toEqual([]);
  });

  it('learns at most once a second that problems have changed, and only on request', async () => {
    const alertmanager = await started();
    const [client, other] = [
      await watching(alertmanager, [['kind', 'problem']]),
      await watching(alertmanager),
    ];
    for (const instance of ['a', 'b', 'c']) {
      await alertmanager.post(down(alertmanager, instance));
      await alertmanager.run(100);
    }
    await alertmanager.run(SECOND);
    expect(client.received.map(({ event }) => event)).toEqual(['hello', 'problem']);
    await alertmanager.run(MINUTE);
    expect(client.of('problem')).toHaveLength(2);
    expect(other.of('problem')).toEqual([]);
  });

  it('resumes after the id of its last event without missing or repeating one', async () => {
    const alertmanager = await started();
    const first = await watching(alertmanager, [['kind', 'alert']]);
    await alertmanager.post(down(alertmanager, 'a'));
    await alertmanager.run(SECOND);
    first.goAway();
    await alertmanager.post(down(alertmanager, 'b'), down(alertmanager, 'c'));
    await alertmanager.run(SECOND);
    const second = await watching(alertmanager, [['kind', 'alert']], { 'last-event-id': first.lastId });
    await alertmanager.post(down(alertmanager, 'd'));
    await alertmanager.run(SECOND);
    const instances = (client: Client): unknown[] =>
      client.of('alert').map(({ alert }) => (alert as { labels: Record<string, string> }).labels['instance']);
    expect([instances(first), instances(second), second.of('gap')]).toEqual([['a'], ['b', 'c', 'd'], []]);
    const polyfill = await watching(alertmanager, [
      ['kind', 'alert'],
      ['lastEventId', second.lastId],
    ]);
    expect(polyfill.received).toEqual([]);
  });

  it('gets a gap event when the log has dropped events that it has not seen, and continues from now', async () => {
    const alertmanager = await started();
    await alertmanager.post(down(alertmanager, 'a'));
    const client = await watching(alertmanager, [], { 'last-event-id': 'from another life' });
    await alertmanager.post(down(alertmanager, 'b'));
    await alertmanager.run(SECOND);
    expect(client.received.map(({ event }) => event)).toEqual(['gap', 'alert']);
  });

  it('gets a heartbeat every 15 seconds when nothing happens', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager);
    client.text = '';
    await alertmanager.run(3 * heartbeatMs + SECOND);
    expect(client.text).toBe(': heartbeat\n\n'.repeat(3));
  });

  it('frees its resources immediately when its client disconnects', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager);
    expect(await open(alertmanager)).toBe(1);
    client.goAway();
    expect(await open(alertmanager)).toBe(0);
    await turn();
    expect(client.isOver).toBe(true);
  });
});

describe('watchers', () => {
  it('are refused beyond the limit until one disconnects', async () => {
    const alertmanager = await started();
    const clients: Client[] = [];
    for (let count = 0; count < watchersMax; count++) clients.push(await watching(alertmanager));
    expect((await watchResponse(alertmanager)).status).toBe(503);
    clients[0]?.goAway();
    expect((await watchResponse(alertmanager)).status).toBe(200);
  });

  it('of the caller who has all streams give way to another caller', async () => {
    const alertmanager = await started();
    const clients: Client[] = [];
    for (let count = 0; count < watchersMax; count++) clients.push(await watching(alertmanager));
    const request = {
      method: 'GET',
      path: '/api/v2/tocsin/watch',
      query: [],
      headers: {},
      body: new Uint8Array(),
    };
    const other = new Client(await alertmanager.service.http({ ...request, address: '10.0.0.2' }));
    void other.read();
    await alertmanager.run(1);
    expect([other, ...clients].filter(({ isOver }) => isOver)).toEqual([clients[0]]);
    expect(await open(alertmanager)).toBe(watchersMax);
  });

  it('do not count towards the limit while nobody reads the body', async () => {
    const alertmanager = await started();
    for (let count = 0; count < 2 * watchersMax; count++)
      expect((await watchResponse(alertmanager)).status).toBe(200);
    expect(await open(alertmanager)).toBe(0);
  });

  it('are disconnected after reading nothing for a minute, and delay nobody meanwhile', async () => {
    const alertmanager = await started();
    const slow = (await watchResponse(alertmanager)).body as AsyncIterable<string>;
    const stuck = slow[Symbol.asyncIterator]();
    await stuck.next();
    const quick = await watching(alertmanager);
    for (let minute = 0; minute < 3; minute++) {
      await alertmanager.post(
        ...Array.from({ length: 500 }, (_, index) => down(alertmanager, `${minute}-${index}`)),
      );
      await alertmanager.run(slowWatcherMs / 2);
    }
    expect(quick.of('alert').length).toBe(1_500);
    expect(await open(alertmanager)).toBe(1);
    expect(await stuck.next()).toEqual({ done: true, value: undefined });
  });

  it('end when the alertmanager stops', async () => {
    const alertmanager = await started();
    const client = await watching(alertmanager);
    alertmanager.service.endWatches();
    await turn();
    expect(client.isOver).toBe(true);
    expect((await watchResponse(alertmanager)).status).toBe(503);
  });

  it.each([[['kind', 'x']], [['filter', 'x']]] as const)('are refused for %s', async (query) => {
    expect((await watchResponse(await started(), [query as unknown as [string, string]])).status).toBe(400);
  });
});

it('escapes line breaks in labels, which would end an event', async () => {
  const alertmanager = await started();
  const client = await watching(alertmanager);
  const value = 'a\n\ndata: x\r\nevent: y\u2028';
  await alertmanager.post({ labels: { alertname: 'Odd', value }, endsAt: alertmanager.time(HOUR) });
  await alertmanager.run(SECOND);
  expect(client.of('alert')).toMatchObject([{ alert: { labels: { value } } }]);
});
