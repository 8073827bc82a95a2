import { AppError } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import { describe, expect, it } from 'vitest';
import {
  failedWith,
  notifyBy,
  requestWith,
  type Notified,
  type NotifyOptions,
} from '../../testing/fixtures.ts';
import { webhook } from './webhook.ts';

const URL = 'https://hooks.example.com/T0/B0/secret-token?k=v';

const notify = (settings: object, options?: NotifyOptions): Notified => notifyBy(webhook, settings, options);

describe('webhook requests', () => {
  it('contain the notification ID and the trace context', async () => {
    const { http, outcome } = notify({ url: URL }, { traceparent: '00-a-b-01' });
    expect(await outcome).toEqual({ status: 'delivered', statusCode: 200 });
    expect(http.sent).toHaveLength(1);
    expect(http.sent[0]).toMatchObject({
      method: 'POST',
      url: URL,
      headers: {
        'User-Agent': 'Alertmanager/0.34.0 (Tocsin)',
        'Content-Type': 'application/json',
        'Idempotency-Key': 'n-1',
        traceparent: '00-a-b-01',
      },
      timeoutMs: 10_000,
    });
  });

  it('have the same body as in Alertmanager 0.34: compact JSON with a final newline', async () => {
    const { http, outcome } = notify({ url: URL });
    await outcome;
    expect(http.sent[0]?.body).toBe(
      '{"receiver":"team","status":"firing","alerts":[{"status":"firing","labels":{"alertname":"Down","instance":"a"},' +
        '"annotations":{"summary":"a is down"},"startsAt":"2026-11-22T00:40:00.5Z","endsAt":"0001-01-01T00:00:00Z",' +
        '"generatorURL":"http://prom/graph","fingerprint":"b095cbba435360b4"}],"notification_reason":"first notification",' +
        '"groupLabels":{"alertname":"Down"},"commonLabels":{"alertname":"Down","instance":"a"},' +
        '"commonAnnotations":{"summary":"a is down"},"routeLabels":{},"externalURL":"http://am","version":"4",' +
        '"groupKey":"{}:{alertname=\\"Down\\"}","truncatedAlerts":0}\n',
    );
  });

  it('contain a notice if the message is special, such as a test', async () => {
    const { http, outcome } = notify({ url: URL }, { request: requestWith({ notice: 'This is a test.' }) });
    await outcome;
    expect(JSON.parse(String(http.sent[0]?.body))).toMatchObject({ notice: 'This is a test.' });
  });

  it('quote the receiver name like a regular expression', async () => {
    const { http, outcome } = notify(
      { url: URL },
      { request: requestWith({ receiver: { groupName: 'a.b (c)', integration: 'webhook', index: 0 } }) },
    );
    await outcome;
    expect(JSON.parse(String(http.sent[0]?.body))).toMatchObject({ receiver: 'a\\.b \\(c\\)' });
  });

  it('contain the first max_alerts alerts and their common labels, and count the others', async () => {
    const [first] = requestWith().alerts;
    if (first === undefined) throw new Error('the fixture has an alert');
    const other = { ...first, labels: [{ name: 'alertname', value: 'Other' }] };
    const { http, outcome } = notify(
      { url: URL, max_alerts: 1 },
      { request: requestWith({ alerts: [first, other, other] }) },
    );
    await outcome;
    const body = JSON.parse(String(http.sent[0]?.body)) as { alerts: unknown[]; truncatedAlerts: number };
    expect(body).toMatchObject({ truncatedAlerts: 2, commonLabels: { alertname: 'Down', instance: 'a' } });
    expect(body.alerts).toHaveLength(1);
  });
});

describe('a webhook payload template', () => {
  it('replaces the body and turns rendered strings into values', async () => {
    const payload = {
      'b {{ .Status }}': '{{ len .Alerts }}',
      a: ['{{ .CommonLabels | toJson }}', 'true', '', 7, null, true, '<{{ .Status }}>'],
    };
    const { http, outcome } = notify({ url: URL, payload });
    await outcome;
    expect(http.sent[0]?.body).toBe(
      '{"a":[{"alertname":"Down","instance":"a"},true,null,7,null,true,"\\u003cfiring\\u003e"],"b firing":1}\n',
    );
  });

  it.each([
    ['{"text": "{{ .Status }}", "n": 1}', '{"n":1,"text":"firing"}'],
    ['{{ .Status }}', '"firing"'],
    [['{{ .Status }}', 1], '["firing",1]'],
  ])('can be the text or list %j', async (payload, body) => {
    const { http, outcome } = notify({ url: URL, payload }, { readDocument: readYaml });
    await outcome;
    expect(http.sent[0]?.body).toBe(`${body}\n`);
  });

  it('is rejected if it is invalid', () => {
    expect(() => notify({ url: URL, payload: { a: '{{ nope }}' } })).toThrow('failed to template payload');
  });

  const bodyWith = async (value: string, payload: unknown): Promise<unknown> => {
    const annotations = [{ name: 'value', value }];
    const alerts = requestWith().alerts.map((alert) => ({ ...alert, annotations }));
    const { http, outcome } = notify(
      { url: URL, payload },
      { request: requestWith({ alerts }), readDocument: readYaml },
    );
    expect((await outcome).status).toBe('delivered');
    return JSON.parse(String(http.sent[0]?.body));
  };

  it.each([
    '12e4567',
    '007',
    '1.50',
    '0x1F',
    '1_000',
    '12345678901234567890',
    'yes',
    'off',
    '~',
    '.inf',
    'db-1: disk full',
    '[FIRING:1] disk full',
    '{host: db-1}',
    '- disk',
    '# 5',
    '"quoted"',
  ])('keeps the alert data %j as text', async (text) => {
    expect(await bodyWith(text, { a: '{{ .CommonAnnotations.value }}' })).toEqual({ a: text });
  });

  it.each([
    ['2', 2],
    ['-1.5\n', -1.5],
    ['true', true],
    ['null', null],
    ['[1, "a"]', [1, 'a']],
    [
      '{"sha": 12e4567, "id": 12345678901234567890, "n": 1e3}',
      { sha: '12e4567', id: '12345678901234567890', n: 1000 },
    ],
  ])('turns %j into a value, because all of it is JSON', async (text, value) => {
    expect(await bodyWith(text, { a: '{{ .CommonAnnotations.value }}' })).toEqual({ a: value });
  });

  it('reads constant texts as YAML, like Alertmanager', async () => {
    expect(await bodyWith('', { a: 'yes', b: '{c: 0x1F}', d: '12e4567' })).toEqual({
      a: true,
      b: { c: 31 },
      d: '12e4567',
    });
  });

  it.each([
    ['{{ .Nope }}', "can't evaluate field Nope"],
    ['.inf', 'json: unsupported value: +Inf'],
  ])('keeps all other values if one (%s) fails, and says why', async (text, why) => {
    const { http, outcome } = notify(
      { url: URL, payload: { a: [text, '{{ .Status }}'], [text]: 1 } },
      { readDocument: readYaml },
    );
    expect(await outcome).toMatchObject({
      status: 'delivered',
      templateFailures: expect.arrayContaining([expect.stringContaining(why)]) as unknown,
    });
    expect(JSON.parse(String(http.sent[0]?.body))).toEqual({
      a: [expect.stringMatching(/^\[FIRING:1\] Down/), 'firing'],
      [text]: 1,
    });
    expect(String(http.sent[0]?.body)).toContain(why);
  });
});

describe('a webhook URL', () => {
  it('can be a template', async () => {
    const { http, outcome } = notify({
      url: 'http://h/{{ .CommonLabels.alertname | toLower }}/{{ .Status }}',
    });
    await outcome;
    expect(http.sent[0]?.url).toBe('http://h/down/firing');
  });

  it('can use the templates that are sent with the settings', async () => {
    const templates = [{ name: 'a.tmpl', text: '{{ define "where" }}there{{ end }}' }];
    const { http, outcome } = notify({ url: 'http://h/{{ template "where" . }}', templates });
    await outcome;
    expect(http.sent[0]?.url).toBe('http://h/there');
  });

  it('causes a permanent failure if it is empty after templating', async () => {
    const { outcome } = notify({ url: '{{ .CommonLabels.missing }}' });
    expect(await failedWith(outcome)).toBe('invalid: url is empty after templating');
  });

  it('with user and password is sent as an Authorization header', async () => {
    const { http, outcome } = notify({ url: 'http://bob:s%33cret@h/x' });
    await outcome;
    expect(http.sent[0]?.url).toBe('http://h/x');
    expect(http.sent[0]?.headers['Authorization']).toBe('Basic Ym9iOnMzY3JldA==');
  });
});

describe('http_config', () => {
  it('adds credentials and headers, and repeats headers with several values', async () => {
    const { http, outcome } = notify({
      url: URL,
      http_config: {
        basic_auth: { username: 'bob', password: 'p' },
        http_headers: { 'X-Team': { values: ['a'], secrets: ['b'] } },
        follow_redirects: true,
        enable_http2: true,
      },
    });
    await outcome;
    expect(http.sent[0]?.headers).toMatchObject({
      Authorization: 'Basic Ym9iOnA=',
      'X-Team': ['a', 'b'],
    });
  });

  it('adds a bearer token', async () => {
    const { http, outcome } = notify({ url: URL, http_config: { authorization: { credentials: 'tok' } } });
    await outcome;
    expect(http.sent[0]?.headers['Authorization']).toBe('Bearer tok');
  });

  it('is rejected if a setting would have no effect', () => {
    const http_config = { proxy_from_environment: true };
    expect(() => notify({ url: URL, http_config })).toThrow(
      'http_config.proxy_from_environment is not supported by this receivers service',
    );
    expect(() => notify({ url: URL, http_config: { proxy: 'x' } })).toThrow(
      'http_config: unknown field "proxy"',
    );
  });
});

describe('redirects', () => {
  const redirecting = (status: number, location: string) => {
    const run = notify({ url: 'http://h/a/b', http_config: { authorization: { credentials: 'tok' } } });
    let isFirst = true;
    run.http.answer = () => {
      if (!isFirst) return { status: 200 };
      isFirst = false;
      return { status, headers: { location } };
    };
    return run;
  };

  it.each([301, 302, 303])(
    'with status %i are followed with GET and a Referer, without the body',
    async (status) => {
      const { http, outcome } = redirecting(status, '../c?d=e');
      expect(await outcome).toMatchObject({
        status: 'delivered',
        reason: 'unconfirmed',
        error: expect.stringContaining(`redirected the POST (${status}) to http://h,`) as string,
      });
      expect(await outcome).toMatchObject({ error: expect.stringContaining('curl -i -X POST') as string });
      expect(http.sent[1]).toMatchObject({
        method: 'GET',
        url: 'http://h/c?d=e',
        headers: { Referer: 'http://h/a/b' },
      });
      expect(http.sent[1]?.headers).not.toHaveProperty('Content-Type');
      expect(http.sent[1]?.body).toBeUndefined();
    },
  );

  it.each([307, 308])('with status %i are followed with the same method and body', async (status) => {
    const { http, outcome } = redirecting(status, '/c');
    expect(await outcome).toEqual({ status: 'delivered', statusCode: 200 });
    expect(http.sent[1]).toMatchObject({ method: 'POST', url: 'http://h/c', body: http.sent[0]?.body });
    expect(http.sent[1]?.headers['Authorization']).toBe('Bearer tok');
  });

  it('to another host are followed without credentials', async () => {
    const { http, outcome } = redirecting(307, 'http://evil/c');
    await outcome;
    expect(http.sent[1]?.url).toBe('http://evil/c');
    expect(http.sent[1]?.headers).not.toHaveProperty('Authorization');
  });

  it('are not followed if follow_redirects is off', async () => {
    const { http, outcome } = notify({ url: URL, http_config: { follow_redirects: false } });
    http.answer = () => ({ status: 302, headers: { location: '/x' } });
    expect(await outcome).toMatchObject({
      status: 'failed',
      reason: 'other',
      error: 'unexpected status code 302',
    });
    expect(http.sent).toHaveLength(1);
  });

  it('stop after ten hops', async () => {
    const { http, outcome } = notify({ url: URL });
    http.answer = () => ({ status: 307, headers: { location: '/x' } });
    expect(await failedWith(outcome)).toBe('invalid: Post "<redacted>": stopped after 10 redirects');
    expect(http.sent).toHaveLength(11);
  });
});

describe('the outcome of a webhook', () => {
  it.each([
    [204, 'delivered', undefined],
    [304, 'failed', 'other'],
    [401, 'failed', 'authError'],
    [403, 'failed', 'authError'],
    [404, 'failed', 'clientError'],
    [429, 'retry', 'rateLimited'],
    [500, 'retry', 'serverError'],
    [503, 'retry', 'serverError'],
  ])('with status %i is %s, %s', async (status, expected, reason) => {
    const { http, outcome } = notify({ url: URL });
    http.answer = () => ({ status });
    const delivery = await outcome;
    expect(delivery.status).toBe(expected);
    expect(delivery.statusCode).toBe(status);
    if (delivery.status !== 'delivered') expect(delivery.reason).toBe(reason);
  });

  it.each([
    ['7', 7_000],
    ['Sun, 22 Nov 2026 00:47:40 GMT', 30_000],
    ['Sun, 22 Nov 2026 00:00:00 GMT', 0],
    ['99999999', 3_600_000],
    ['soon', 0],
  ])('contains the delay of Retry-After %s', async (value, retryAfterMs) => {
    const { http, outcome } = notify({ url: URL });
    http.answer = () => ({ status: 429, headers: { 'retry-after': value } });
    expect(await outcome).toMatchObject({ retryAfterMs });
  });

  it('quotes the first KiB of the answer', async () => {
    const { http, outcome } = notify({ url: URL });
    http.answer = () => ({ status: 400, body: 'x'.repeat(5000) });
    expect(await outcome).toMatchObject({ error: `unexpected status code 400: ${'x'.repeat(1024)}` });
  });

  it('masks secrets that the answer repeats', async () => {
    const { http, outcome } = notify({
      url: URL,
      http_config: {
        basic_auth: { username: 'bob', password: 'hunter2' },
        http_headers: { 'X-K': { secrets: ['k-secret'] } },
      },
    });
    http.answer = () => ({
      status: 404,
      body: 'Cannot POST /T0/B0/secret-token for hunter2 with Ym9iOmh1bnRlcjI= and k-secret',
    });
    expect(await outcome).toMatchObject({
      error:
        'unexpected status code 404: Cannot POST <redacted> for <redacted> with <redacted> and <redacted>',
    });
  });

  it('is a retry if there was no answer', async () => {
    const { http, outcome } = notify({ url: URL });
    http.answer = () => Promise.reject(new AppError('unavailable', 'Post "<redacted>": EOF'));
    expect(await failedWith(outcome)).toBe('unavailable: Post "<redacted>": EOF');
  });

  it('names the configured timeout if that was exceeded', async () => {
    const { http, outcome } = notify({ url: URL, timeout: '5s' });
    http.answer = () => Promise.reject(new AppError('deadline', 'too late'));
    expect(await outcome).toMatchObject({
      status: 'retry',
      reason: 'other',
      error: 'Post "<redacted>": context deadline exceeded: configured webhook timeout reached (5s)',
    });
    expect(http.sent[0]?.timeoutMs).toBe(5_000);
  });

  it('is a deadline error if the notification deadline has passed', async () => {
    const { http, outcome } = notify({ url: URL, timeout: '1m' });
    http.answer = () => Promise.reject(new AppError('deadline', 'too late'));
    expect(await failedWith(outcome)).toBe('deadline: Post "<redacted>": context deadline exceeded');
  });
});

describe('webhook settings', () => {
  it.each([
    [{}, 'one of url or url_file must be configured'],
    [{ url: URL, url_file: '/x' }, 'at most one of url & url_file must be configured'],
    [{ url: 'ftp://secret' }, 'url: unsupported scheme "ftp" for URL'],
    [{ url: '{{ nope }}' }, 'failed to template url: template: :1: function "nope" not defined'],
    [{ url: [] }, 'url: expected a string, found a list'],
    [{ url: URL, max_alerts: -1 }, 'max_alerts: expected a whole number from 0'],
    [{ url: URL, timeout: 'soon' }, 'timeout: not a valid duration string'],
    [{ url: URL, http_config: [] }, 'http_config: expected a map, found a list'],
    [
      { url: URL, http_config: { basic_auth: { username: 'x', usernam: 'y' } } },
      'http_config.basic_auth: unknown field "usernam"',
    ],
    [{ url: URL, urll: 'x' }, 'unknown field "urll"'],
    [
      { url: URL, payload: { a: 1 } },
      'payload is not supported by this receivers service: it cannot read YAML',
    ],
  ])('%j are rejected with an error that names the field but no secret value', (settings, message) => {
    expect(() => webhook.read(JSON.stringify(settings), {})).toThrow(message);
  });
});
