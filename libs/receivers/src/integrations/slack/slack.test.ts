import type { ReceiverData } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { notifyBy, requestWith, type Answer, type Sent } from '../../testing/fixtures.ts';
import { slack } from './slack.ts';

const WEBHOOK = 'https://hooks.slack.com/services/T0/B0/token';
const POST_MESSAGE = 'https://slack.com/api/chat.postMessage';
const json = (body: object): Answer => ({
  status: 200,
  headers: { 'content-type': 'application/json; charset=utf-8' },
  body: JSON.stringify(body),
});
const bodyOf = (sent: Sent | undefined): Record<string, unknown> =>
  JSON.parse(String(sent?.body)) as Record<string, unknown>;

it('sends a message even if a field or button has no text after templating', async () => {
  const missing = '{{ .CommonLabels.missing }}';
  const { http, outcome } = notifyBy(slack, {
    api_url: WEBHOOK,
    fields: [{ title: missing, value: ' {{ .Status }}\n' }],
    actions: [{ type: 'button', text: missing, url: 'http://x.test' }],
    mrkdwn_in: [],
  });
  http.answer = () => ({ status: 200, body: 'ok' });
  expect((await outcome).status).toBe('delivered');
  expect(bodyOf(http.sent[0])['attachments']).toMatchObject([
    {
      fields: [{ value: ' firing\n', short: false }],
      actions: [{ type: 'button', url: 'http://x.test' }],
      mrkdwn_in: ['fallback', 'pretext', 'text'],
    },
  ]);
});

const POSTED: ReceiverData = new Map([
  ['threadTs', '1.2'],
  ['channelId', 'C9'],
]);

describe('a Slack app token', () => {
  it('is only sent to the app URL, even after a redirect', async () => {
    const { http, outcome } = notifyBy(slack, { app_token: 't', channel: '#ops' });
    http.answer = ({ url }) =>
      url === POST_MESSAGE ? { status: 307, headers: { location: 'https://evil/' } } : json({ ok: true });
    expect((await outcome).status).toBe('delivered');
    expect(http.sent.map(({ url, headers }) => [url, headers['Authorization']])).toEqual([
      [POST_MESSAGE, 'Bearer t'],
      ['https://evil/', undefined],
    ]);
  });

  it('is masked in errors', async () => {
    const { http, outcome } = notifyBy(slack, { app_token: 'xoxb-1', channel: '#ops' });
    http.answer = () => ({ status: 403, body: 'bad token xoxb-1' });
    expect(await outcome).toMatchObject({
      error: 'channel "#ops": unexpected status code 403: bad token <redacted>',
    });
  });
});

describe('update_message', () => {
  const settings = { app_token: 'xoxb-1', channel: '#ops', update_message: true };
  const receiverData = POSTED;

  it('edits the message that is recorded in the notification log', async () => {
    const request = requestWith({ reason: 'new alerts added', receiverData });
    const { http, outcome } = notifyBy(slack, settings, { request });
    http.answer = () => json({ ok: true, ts: '1.2', channel: 'C9' });
    expect(await outcome).toEqual({ status: 'delivered', statusCode: 200, receiverData });
    expect(http.sent.map(({ url }) => url)).toEqual(['https://slack.com/api/chat.update']);
    expect(bodyOf(http.sent[0])).toMatchObject({ ts: '1.2', channel: 'C9' });
  });

  it('posts a new message if the group fires again', async () => {
    const { http, outcome } = notifyBy(slack, settings, { request: requestWith({ receiverData }) });
    http.answer = () => json({ ok: true, ts: '3.4', channel: 'C9' });
    expect(await outcome).toMatchObject({
      receiverData: new Map([
        ['threadTs', '3.4'],
        ['channelId', 'C9'],
      ]),
    });
    expect(http.sent.map(({ url }) => url)).toEqual([POST_MESSAGE]);
  });

  it('posts a new message if somebody deleted the old one', async () => {
    const request = requestWith({ reason: 'new alerts added', receiverData });
    const { http, outcome } = notifyBy(slack, settings, { request });
    http.answer = ({ url }) =>
      url === POST_MESSAGE
        ? json({ ok: true, ts: '5.6', channel: 'C9' })
        : json({ ok: false, error: 'message_not_found' });
    expect(await outcome).toMatchObject({ status: 'delivered' });
    expect(bodyOf(http.sent[1])).toMatchObject({ channel: '#ops' });
    expect(bodyOf(http.sent[1])).not.toHaveProperty('ts');
  });
});

it('updates messages on any host that has the Web API', async () => {
  const settings = {
    api_url: 'https://proxy.test/slack/api/chat.postMessage',
    http_config: { authorization: { credentials: 'xoxb-1' } },
    update_message: true,
  };
  const request = requestWith({ reason: 'new alerts added', receiverData: POSTED });
  const { http, outcome } = notifyBy(slack, settings, { request });
  http.answer = () => json({ ok: true, ts: '1.2', channel: 'C9' });
  await outcome;
  expect(http.sent.map(({ url }) => url)).toEqual(['https://proxy.test/slack/api/chat.update']);
});

it('posts a new message if update_message is set for a webhook, whose messages cannot be changed', async () => {
  const request = requestWith({ reason: 'new alerts added', receiverData: POSTED });
  const { http, outcome } = notifyBy(slack, { api_url: WEBHOOK, update_message: true }, { request });
  http.answer = () => ({ status: 200, body: 'ok' });
  expect(await outcome).toEqual({ status: 'delivered', statusCode: 200 });
  expect(http.sent.map(({ url }) => url)).toEqual([WEBHOOK]);
});

describe('update_message with reply_in_thread', () => {
  const settings = { app_token: 'xoxb-1', update_message: true, reply_in_thread: true };
  const request = requestWith({ reason: 'new alerts added', receiverData: POSTED });

  it('posts a reply, which notifies people, and then updates the first message', async () => {
    const { http, outcome } = notifyBy(slack, settings, { request });
    http.answer = () => json({ ok: true, ts: '7.8', channel: 'C9' });
    expect(await outcome).toEqual({ status: 'delivered', statusCode: 200, receiverData: POSTED });
    expect(http.sent.map((sent) => [sent.url, bodyOf(sent)['thread_ts'], bodyOf(sent)['ts']])).toEqual([
      [POST_MESSAGE, '1.2', undefined],
      ['https://slack.com/api/chat.update', undefined, '1.2'],
    ]);
  });

  it('is not repeated if only the update fails', async () => {
    const { http, outcome } = notifyBy(slack, settings, { request });
    http.answer = ({ url }) =>
      url === POST_MESSAGE ? json({ ok: true, ts: '7.8', channel: 'C9' }) : { status: 500 };
    expect(await outcome).toMatchObject({
      status: 'delivered',
      templateFailures: [expect.stringContaining('the first message was not updated')],
    });
  });
});

describe('reply_in_thread', () => {
  it('replies to the first message of the group, even repeatedly', async () => {
    const receiverData = POSTED;
    const request = requestWith({ reason: 'all alerts resolved', receiverData });
    const settings = { app_token: 'xoxb-1', channel: '#ops', reply_in_thread: true };
    const { http, outcome } = notifyBy(slack, settings, { request });
    http.answer = () => json({ ok: true, ts: '7.8', channel: 'C9' });
    expect(await outcome).toMatchObject({ receiverData });
    expect(http.sent.map(({ url }) => url)).toEqual([POST_MESSAGE]);
    expect(bodyOf(http.sent[0])).toMatchObject({ thread_ts: '1.2', channel: 'C9' });
  });
});

describe('Slack answers with status 200', () => {
  it.each([
    [{ status: 200, body: 'ok' }, 'delivered', undefined],
    // Servers with a compatible API.
    [{ status: 200 }, 'delivered', undefined],
    [{ status: 204 }, 'delivered', undefined],
    [{ status: 200, body: 'Message accepted' }, 'delivered', undefined],
    [json({ success: true }), 'delivered', undefined],
    [json({}), 'delivered', undefined],
    [
      json({ success: false, error: 'no such channel' }),
      'failed',
      'channel "": error response from Slack: no such channel',
    ],
    [
      { status: 200, body: 'no_text' },
      'failed',
      'channel "": received an error response from Slack: no_text',
    ],
    [
      json({ ok: false, error: 'is_archived' }),
      'failed',
      'channel "": error response from Slack: is_archived',
    ],
    [
      json({ ok: false, error: 'internal_error' }),
      'retry',
      'channel "": error response from Slack: internal_error',
    ],
    [{ ...json({}), body: '<html>' }, 'retry', 'channel "": could not unmarshal JSON response "<html>"'],
  ])('count %j as %s', async (answer, status, error) => {
    const { http, outcome } = notifyBy(slack, { api_url: WEBHOOK });
    http.answer = () => answer;
    expect(await outcome).toMatchObject({ status, ...(error === undefined ? {} : { error }) });
  });

  it('are read completely, even if they repeat a long message', async () => {
    const { http, outcome } = notifyBy(slack, { api_url: WEBHOOK });
    http.answer = () => json({ ok: true, message: 'x'.repeat(200_000) });
    expect((await outcome).status).toBe('delivered');
    expect(http.sent[0]?.maxBytes).toBeGreaterThan(200_000);
  });
});

it('sends the default text and the reason if a template fails', async () => {
  const { http, outcome } = notifyBy(slack, { api_url: WEBHOOK, title: '{{ slice .Status 99 }}' });
  http.answer = () => ({ status: 200, body: 'ok' });
  expect(await outcome).toMatchObject({ status: 'delivered', templateFailures: [expect.any(String)] });
  const [attachment] = bodyOf(http.sent[0])['attachments'] as Record<string, string>[];
  expect(attachment?.['title']).toMatch(/^\[FIRING:1\] Down/);
  expect(attachment?.['text']).toContain('This is a default text: ');
});

describe('Slack settings', () => {
  const authorization = { authorization: { credentials: 'x' } };
  it.each([
    [{}, 'no Slack API URL nor App token set either inline or in a file'],
    [
      { api_url: WEBHOOK, app_token: 't' },
      'at most one of api_url/api_url_file & app_token/app_token_file must be configured',
    ],
    [
      { app_token: 't', http_config: authorization },
      "http authorization can't be set when using Slack App tokens",
    ],
    [{ api_url: WEBHOOK, fields: [{ title: 'a' }] }, 'missing value in Slack field configuration'],
    [
      { api_url: WEBHOOK, actions: [{ type: 'button', text: 'x' }] },
      'actions[0]: missing name or url in Slack action configuration',
    ],
  ])('%j are rejected', (settings, message) => {
    expect(() => notifyBy(slack, settings)).toThrow(message);
  });
});
