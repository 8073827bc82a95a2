import { ReceiversMethods, type NotifyOutcome, type NotifyRequest } from '@tocsin/contracts';
import { AppError, loopback, outdatedError, type RpcLink, type RpcStream, type Timers } from '@tocsin/kernel';
import { captureTracer } from '@tocsin/kernel/testing';
import { describe, expect, it } from 'vitest';
import { CONFIGURATIONS_MAX } from './configurations.ts';
import { OUTCOMES_MAX } from './outcomes.ts';
import { NOTIFY_WINDOW, startReceivers, type Receivers, type ReceiversParts } from './receivers.ts';
import { FakeHttp, HandClock, loggerInto, partsWith, requestWith, type Logged } from './testing/fixtures.ts';

const SETTINGS = '{"url":"http://h/x"}';
const HASH = `hash of webhook\n${SETTINGS}`;
const deadline = { deadlineMs: 1000 };

interface World {
  readonly http: FakeHttp;
  readonly clock: HandClock;
  readonly receivers: Receivers;
  readonly link: RpcLink;
  notify(more?: Partial<NotifyRequest>): Promise<NotifyOutcome>;
}

async function start(more: Partial<ReceiversParts> = {}): Promise<World> {
  const http = new FakeHttp();
  const clock = new HandClock();
  const receivers = startReceivers(partsWith({ http, clock, ...more }));
  const link = loopback(receivers.handlers);
  await configure(link, SETTINGS, HASH);
  const notify = (given: Partial<NotifyRequest> = {}): Promise<NotifyOutcome> =>
    link.call(ReceiversMethods.notify, requestWith({ configurationHash: HASH, ...given }), deadline);
  return { http, clock, receivers, link, notify };
}

const configure = (link: RpcLink, settingsJson: string, configurationHash: string, integration = 'webhook') =>
  link.call(
    ReceiversMethods.configure,
    { tenant: '', integration, settingsJson, configurationHash },
    deadline,
  );

/** Delays the answer until the test releases it. */
function delayed(http: FakeHttp): { release: (status: number) => void } {
  const waiting: ((answer: { status: number }) => void)[] = [];
  http.answer = () => new Promise((settle) => waiting.push(settle));
  return { release: (status) => waiting.splice(0).forEach((settle) => settle({ status })) };
}
const realTimers: Timers = {
  after: (delayMs, run) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};
const turn = (): Promise<void> => new Promise((later) => setImmediate(later));
/** Waits until messages of a stream have been processed. */
const turns = async (): Promise<void> => {
  for (let count = 0; count < 4; count++) await turn();
};

describe('Configure', () => {
  it('makes a configuration known by its hash', async () => {
    const { notify } = await start();
    expect((await notify({ configurationHash: 'other' })).status).toBe('configuration-unknown');
    expect((await notify()).status).toBe('delivered');
  });

  it('rejects settings whose hash does not match', async () => {
    const { link } = await start();
    await expect(configure(link, SETTINGS, 'wrong')).rejects.toThrow(
      'configuration_hash "wrong" is not the SHA-256 of integration, a line feed and settings_json, hash of',
    );
  });

  it('rejects an unknown integration and lists the known ones', async () => {
    const { link } = await start();
    await expect(configure(link, SETTINGS, HASH, 'fax')).rejects.toThrow(
      'integration "fax" is not supported: expected one of ',
    );
  });

  it('rejects settings that are too large', async () => {
    const { link } = await start();
    const huge = JSON.stringify({ url: `http://h/${'x'.repeat(1024 * 1024)}` });
    await expect(configure(link, huge, `hash of ${huge}`)).rejects.toThrow('at most 1048576 are allowed');
  });

  it('deletes the least recently used configuration if there are too many', async () => {
    const { link, notify } = await start();
    for (let count = 0; count < CONFIGURATIONS_MAX; count++) {
      const settings = `{"url":"http://h/${count}"}`;
      if (count === CONFIGURATIONS_MAX - 1) await notify({ notificationId: 'keeps it in use' });
      await configure(link, settings, `hash of webhook\n${settings}`);
    }
    expect((await notify({ configurationHash: HASH, notificationId: 'a' })).status).toBe('delivered');
    const gone = 'hash of webhook\n{"url":"http://h/0"}';
    expect((await notify({ configurationHash: gone, notificationId: 'b' })).status).toBe(
      'configuration-unknown',
    );
  });
});

describe('Notify', () => {
  it('sends only once for an ID that was delivered, and answers repeated requests with their own attempt number', async () => {
    const { http, notify } = await start();
    expect(await notify({ attempt: 1 })).toMatchObject({ status: 'delivered', attempt: 1, statusCode: 200 });
    expect(await notify({ attempt: 2 })).toMatchObject({ status: 'delivered', attempt: 2, statusCode: 200 });
    expect(http.sent).toHaveLength(1);
  });

  it('sends again for an ID that failed', async () => {
    const { http, notify } = await start();
    http.answer = () => ({ status: 500 });
    expect((await notify()).status).toBe('retry');
    http.answer = () => ({ status: 200 });
    expect((await notify({ attempt: 2 })).status).toBe('delivered');
  });

  it('sends only once for simultaneous requests with the same ID', async () => {
    const { http, notify } = await start();
    const { release } = delayed(http);
    const both = [notify({ attempt: 1 }), notify({ attempt: 2 })];
    await turn();
    release(503);
    expect((await Promise.all(both)).map(({ status, attempt }) => [status, attempt])).toEqual([
      ['retry', 1],
      ['retry', 2],
    ]);
    expect(http.sent).toHaveLength(1);
  });

  it('does not send after a pause of this process if another replica may have sent the notification', async () => {
    const world = await start({ timers: realTimers });
    const connected = Array.from({ length: 2 }, () => {
      let connect = (): void => undefined;
      return { when: new Promise<void>((done) => (connect = done)), connect: () => connect() };
    });
    world.http.answer = async ({ maySend }) => {
      await connected[world.http.sent.length - 1]?.when;
      world.clock.now++;
      if (maySend?.() === false) throw outdatedError();
      return { status: 200 };
    };
    const early = world.notify({ mustBeCurrent: true });
    await turn();
    world.clock.now += 1_500;
    connected[0]?.connect();
    expect((await early).status).toBe('outdated');
    const last = world.notify({ attempt: 2 });
    await turn();
    world.clock.now += 1_500;
    connected[1]?.connect();
    expect((await last).status).toBe('delivered');
    // A pause before the request says nothing about it.
    world.clock.now += 1_500;
    expect((await world.notify({ notificationId: 'n-2', mustBeCurrent: true })).status).toBe('delivered');
  });

  it('treats requests without an ID as different notifications', async () => {
    const { http, notify } = await start();
    await Promise.all([notify({ notificationId: '' }), notify({ notificationId: '' })]);
    expect(http.sent).toHaveLength(2);
  });

  it('passes the remaining time to the integration, ten seconds by default', async () => {
    const { http, notify } = await start();
    await notify({ timeoutMs: 2_500 });
    await notify({ timeoutMs: 0, notificationId: 'n-2' });
    expect(http.sent.map(({ timeoutMs }) => timeoutMs)).toEqual([2_500, 10_000]);
  });

  it('answers retry after a network error, and logs unexpected errors', async () => {
    const lines: Logged[] = [];
    const { http, notify } = await start({ logger: loggerInto(lines) });
    http.answer = () => Promise.reject(new AppError('unavailable', 'Post "<redacted>": EOF'));
    expect(await notify()).toMatchObject({
      status: 'retry',
      reason: 'other',
      error: 'Post "<redacted>": EOF',
    });
    http.answer = () => Promise.reject(new TypeError('x is not a function'));
    const outcome = await notify();
    expect(outcome).toMatchObject({ status: 'failed', reason: 'other' });
    expect(outcome.error).not.toContain('x is not a function');
    expect(JSON.stringify(lines)).toContain('x is not a function');
  });

  it('names the deadline as the reason if it was exceeded', async () => {
    const { http, notify } = await start();
    http.answer = () => Promise.reject(new AppError('deadline', 'late'));
    expect(await notify()).toMatchObject({ status: 'retry', reason: 'contextDeadlineExceeded' });
  });

  it('rejects a request without a receiver or with a long ID', async () => {
    const { notify } = await start();
    expect((await notify({ receiver: undefined })).error).toContain('receiver is missing');
    expect((await notify({ notificationId: 'x'.repeat(257) })).error).toContain('longer than 256');
  });

  it("sends the trace context of its own span, which is a child of the caller's", async () => {
    const tracer = captureTracer();
    const { http, notify } = await start({ tracer });
    await notify({ traceparent: '00-parent' });
    expect(tracer.spans).toMatchObject([{ name: 'deliver', parent: '00-parent', isEnded: true }]);
    expect(http.sent[0]?.headers['traceparent']).toBe(tracer.spans[0]?.traceparent);
  });
});

describe('Outcome', () => {
  const outcomes = async ({ link }: World, ...notificationIds: string[]): Promise<readonly string[]> =>
    (await link.call(ReceiversMethods.outcome, { notificationIds, tenant: '' }, deadline)).outcomes.map(
      (outcome) => `${outcome.notificationId} ${outcome.status}`,
    );

  it('returns known outcomes only', async () => {
    const world = await start();
    await world.notify({ notificationId: 'a' });
    world.http.answer = () => ({ status: 400 });
    await world.notify({ notificationId: 'b' });
    expect(await outcomes(world, 'a', 'b', 'c')).toEqual(['a delivered', 'b failed']);
  });

  it('returns outcomes only to the same tenant', async () => {
    const world = await start();
    await world.notify({ notificationId: 'a', tenant: 'payments' });
    expect(await outcomes(world, 'a')).toEqual([]);
    await world.notify({ notificationId: 'a' });
    expect(world.http.sent).toHaveLength(2);
  });

  it('never returns outcomes of callers without a certificate to an alertmanager', async () => {
    const { http, receivers } = await start();
    const [alertmanager, stranger] = [
      loopback(receivers.handlers, '', 'alertmanager'),
      loopback(receivers.handlers),
    ];
    const request = requestWith({ configurationHash: HASH, notificationId: 'a' });
    for (const link of [stranger, alertmanager, alertmanager])
      expect((await link.call(ReceiversMethods.notify, request, deadline)).status).toBe('delivered');
    expect(http.sent).toHaveLength(2);
  });

  it('returns the time of the delivered request to anyone who asks', async () => {
    const world = await start();
    await world.notify({ notificationId: 'a', askedAtMs: 1_000 });
    expect(await world.notify({ notificationId: 'a', askedAtMs: 6_000 })).toMatchObject({ askedAtMs: 1_000 });
  });

  it('returns the outcome of a digest for each notification that it replaced', async () => {
    const world = await start();
    await world.notify({ notificationId: 'digest', standsFor: ['a', 'b'] });
    await world.notify({ notificationId: 'a' });
    expect(world.http.sent).toHaveLength(1);
    expect(await outcomes(world, 'b')).toEqual(['b delivered']);
  });

  it('does not return the message ID of a digest, so that no later notification edits it', async () => {
    const { http, link, notify } = await start();
    const settings = '{"app_token":"xoxb-1","channel":"#ops","update_message":true}';
    const configurationHash = `hash of slack\n${settings}`;
    await configure(link, settings, configurationHash, 'slack');
    const headers = { 'content-type': 'application/json' };
    http.answer = () => ({ status: 200, headers, body: '{"ok":true,"ts":"1.2","channel":"C9"}' });
    const receiver = { groupName: 'chat', integration: 'slack', index: 0 };
    const given = { receiver, configurationHash };
    const digest = await notify({ ...given, notificationId: 'digest', standsFor: ['a'] });
    expect(digest.receiverData.get('threadTs')).toBe('1.2');
    expect((await notify({ ...given, notificationId: 'a' })).receiverData.size).toBe(0);
    expect(http.sent).toHaveLength(1);
  });

  it('forgets outcomes after ten minutes, and then sends again', async () => {
    const world = await start();
    await world.notify();
    world.clock.now += 600_000 - 1;
    expect(await outcomes(world, 'n-1')).toEqual(['n-1 delivered']);
    world.clock.now += 1;
    expect(await outcomes(world, 'n-1')).toEqual([]);
    await world.notify();
    expect(world.http.sent).toHaveLength(2);
  });

  it('counts the ten minutes from the last outcome of an ID', async () => {
    const world = await start();
    world.http.answer = () => ({ status: 500 });
    await world.notify({ notificationId: 'a' });
    await world.notify({ notificationId: 'b' });
    world.http.answer = () => ({ status: 200 });
    world.clock.now += 540_000;
    await world.notify({ notificationId: 'a' });
    world.clock.now += 120_000;
    expect(await outcomes(world, 'a', 'b')).toEqual(['a delivered']);
  });

  it('does not replace a delivery with a later failure', async () => {
    const world = await start();
    await world.notify();
    world.http.answer = () => ({ status: 500 });
    await world.notify({ attempt: 2 });
    expect(await outcomes(world, 'n-1')).toEqual(['n-1 delivered']);
  });

  it('keeps the newest 100,000 outcomes', async () => {
    const world = await start();
    for (let count = 0; count <= OUTCOMES_MAX; count++) await world.notify({ notificationId: `n-${count}` });
    expect(await outcomes(world, 'n-0', 'n-1', `n-${OUTCOMES_MAX}`)).toEqual([
      'n-1 delivered',
      `n-${OUTCOMES_MAX} delivered`,
    ]);
  });

  it('returns up to a thousand outcomes at once', async () => {
    const world = await start();
    await expect(outcomes(world, ...Array.from({ length: 1001 }, String))).rejects.toThrow('at most 1000');
  });
});

describe('NotifyStream', () => {
  function open({ link }: World): {
    stream: RpcStream<NotifyRequest>;
    answers: NotifyOutcome[];
    ended: (AppError | undefined)[];
  } {
    const answers: NotifyOutcome[] = [];
    const ended: (AppError | undefined)[] = [];
    const stream = link.openStream(ReceiversMethods.notifyStream, {
      onMessage: (outcome) => answers.push(outcome),
      onEnd: (error) => ended.push(error),
    });
    return { stream, answers, ended };
  }
  const numbered = (count: number): NotifyRequest =>
    requestWith({ configurationHash: HASH, notificationId: `n-${count}` });

  it('accepts 256 simultaneous requests and rejects further ones with retry', async () => {
    const world = await start();
    const { release } = delayed(world.http);
    const { stream, answers } = open(world);
    for (let count = 0; count <= NOTIFY_WINDOW; count++) stream.send(numbered(count));
    await turns();
    expect(answers).toHaveLength(1);
    expect(answers[0]).toMatchObject({
      notificationId: `n-${NOTIFY_WINDOW}`,
      status: 'retry',
      error: 'more than 256 unanswered requests on this stream',
    });
    release(200);
    await expect.poll(() => answers.length).toBe(NOTIFY_WINDOW + 1);
    stream.send(numbered(999));
    await turns();
    release(200);
    await expect.poll(() => answers.at(-1)?.status).toBe('delivered');
  });

  it('ends the stream after the last answer when the caller ends it', async () => {
    const world = await start();
    const { release } = delayed(world.http);
    const { stream, answers, ended } = open(world);
    stream.send(numbered(1));
    stream.end();
    await turns();
    expect(ended).toEqual([]);
    release(200);
    await expect.poll(() => ended).toEqual([undefined]);
    expect(answers).toHaveLength(1);
  });

  it('finishes requests in progress when the service stops, rejects new ones, and ends the stream', async () => {
    const world = await start();
    const { release } = delayed(world.http);
    const { stream, answers, ended } = open(world);
    stream.send(numbered(1));
    await turns();
    const stopped = world.receivers.stop();
    stream.send(numbered(2));
    await turns();
    expect(answers.map(({ notificationId, error }) => [notificationId, error])).toEqual([
      ['n-2', 'this receivers replica is stopping'],
    ]);
    release(200);
    await stopped;
    await expect.poll(() => ended).toEqual([undefined]);
    expect(answers.map(({ status }) => status)).toEqual(['retry', 'delivered']);
  });

  it('delays only one request after a clock was changed', async () => {
    const waits: number[] = [];
    const timers: Timers = {
      after: (delayMs, run) => {
        waits.push(delayMs);
        void Promise.resolve().then(run);
        return () => undefined;
      },
    };
    const world = await start({ timers });
    const { stream, answers } = open(world);
    const askedAtMs = world.clock.wall();
    for (const [count, laterMs] of [0, 60_000, 60_000, 60_000].entries()) {
      world.clock.now = askedAtMs + laterMs;
      stream.send({ ...numbered(count), askedAtMs });
      await expect.poll(() => answers.length).toBe(count + 1);
    }
    expect(waits).toHaveLength(1);
  });

  it('answers outdated after a pause, so that the alertmanager decides again', async () => {
    const world = await start({ timers: realTimers });
    const { stream, answers } = open(world);
    const askedAtMs = world.clock.wall();
    for (const [count, secondsAgo] of [0, 2].entries())
      stream.send({ ...numbered(count), mustBeCurrent: true, askedAtMs: askedAtMs - secondsAgo * 1000 });
    await expect.poll(() => answers.map(({ status }) => status)).toEqual(['delivered', 'outdated']);
  });

  it('does not send a request that waited during a pause if its caller has disconnected', async () => {
    const world = await start();
    const { stream, answers } = open(world);
    const asked = (count: number, secondsAgo: number): NotifyRequest => ({
      ...numbered(count),
      askedAtMs: world.clock.wall() - secondsAgo * 1000,
    });
    stream.send(asked(1, 0));
    stream.send(asked(2, 20));
    await expect.poll(() => answers.length).toBe(2);
    stream.send(asked(3, 20));
    stream.cancel();
    await turns();
    expect(world.http.sent).toHaveLength(2);
  });
});

describe('Test and Describe', () => {
  it('sends a test message without keeping the settings', async () => {
    const { http, link } = await start();
    const request = {
      integration: 'webhook',
      settingsJson: '{"url":"http://test/"}',
      notification: undefined,
    };
    const outcome = await link.call(ReceiversMethods.test, request, deadline);
    expect(outcome.status).toBe('delivered');
    expect(http.sent[0]?.url).toBe('http://test/');
    expect(String(http.sent[0]?.body)).toContain('"alertname":"TestAlert"');
  });

  it('rejects invalid settings', async () => {
    const { link } = await start();
    const request = { integration: 'webhook', settingsJson: '{}', notification: undefined };
    await expect(link.call(ReceiversMethods.test, request, deadline)).rejects.toThrow(
      'one of url or url_file',
    );
  });

  it.each([
    [{ url_file: '/etc/shadow' }, 'url_file'],
    [{ bearer_token_file: '/etc/shadow' }, 'http_config.authorization.credentials_file'],
    [{ basic_auth: { username_file: '/etc/shadow' } }, 'http_config.basic_auth.username_file'],
    [{ tls_config: { ca_file: '/etc/shadow' } }, 'http_config.tls_config.ca_file'],
    [
      { oauth2: { client_id: 'c', token_url: 'http://idp/', client_secret_file: '/etc/shadow' } },
      'http_config.oauth2.client_secret_file',
    ],
    [{ http_headers: { 'X-Key': { files: ['/etc/shadow'] } } }, 'http_config.http_headers.X-Key.files'],
  ])('reject settings that name a file: %j', async (settings, setting) => {
    const { link } = await start();
    const isHttp = !('url_file' in settings);
    const settingsJson = JSON.stringify(isHttp ? { url: 'http://test/', http_config: settings } : settings);
    const request = { integration: 'webhook', settingsJson, notification: undefined };
    const refusal = `${setting}: receivers do not read files named in settings`;
    await expect(link.call(ReceiversMethods.test, request, deadline)).rejects.toThrow(refusal);
    const configured = { ...request, tenant: '', configurationHash: 'any' };
    await expect(link.call(ReceiversMethods.configure, configured, deadline)).rejects.toThrow(refusal);
  });

  it('lists the integrations and the version', async () => {
    const { link } = await start();
    expect(await link.call(ReceiversMethods.describe, {}, deadline)).toEqual({
      integrations: expect.arrayContaining(['webhook', 'grafana/webhook']) as unknown,
      version: '1.2.3',
      descriptionsJson: expect.stringContaining('"name":"max_alerts"') as unknown,
    });
  });
});
