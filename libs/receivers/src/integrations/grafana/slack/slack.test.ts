/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith, requestWithImage } from '../../../testing/fixtures.ts';
import { slack } from './slack.ts';

const ok = (): { status: number; body: string } => ({ status: 200, body: 'ok' });

it('posts mentions and the first image to Slack', async () => {
  const { sent, delivery } = await exchangeWith(
    slack,
    {
      url: 'https://hooks.slack.com/x',
      title: 'T {{ .Status }}',
      text: 'M',
      mentionChannel: 'here',
      mentionGroups: 'G1',
      mentionUsers: 'U1, U2',
    },
    { request: requestWithImage(), answer: ok },
  );
  expect(delivery.status).toBe('delivered');
  expect(sent[0]?.headers).toMatchObject({ 'Content-Type': 'application/json; charset=utf-8' });
  expect(sent[0]?.body).toBe(
    '{"username":"Grafana","attachments":[{"title":"T firing","title_link":"http://prom/graph","text":"M",' +
      '"fallback":"T firing","image_url":"http://image","footer":"Grafana v12.1.0",' +
      '"footer_icon":"https://grafana.com/static/assets/img/fav32.png","color":"#D63232","ts":1795308430,' +
      '"pretext":"\\u003c!here|here\\u003e \\u003c!subteam^G1\\u003e \\u003c@U1\\u003e \\u003c@U2\\u003e",' +
      '"mrkdwn_in":["pretext"]}]}',
  );
});

it('posts as a Slack app, and names the channel in errors', async () => {
  const answer = (): { status: number; headers: Record<string, string>; body: string } => ({
    status: 200,
    headers: { 'content-type': 'application/json' },
    body: '{"ok":false,"error":"not_in_channel"}',
  });
  const { sent, delivery } = await exchangeWith(slack, { recipient: '#ops', token: 'xoxb-1' }, { answer });
  expect(sent[0]).toMatchObject({
    url: 'https://slack.com/api/chat.postMessage',
    headers: { Authorization: 'Bearer xoxb-1' },
  });
  expect(delivery).toMatchObject({
    status: 'failed',
    error: 'channel "#ops": error response from Slack: not_in_channel',
  });
});

it('requires a webhook URL, or a token and a recipient', async () => {
  await expect(exchangeWith(slack, { token: 'x' })).rejects.toThrow(
    'one of recipient or url must be configured',
  );
  await expect(exchangeWith(slack, { recipient: '#a' })).rejects.toThrow(
    'one of token or url must be configured',
  );
});

it('sends the token of a Slack app also to a URL of its own', async () => {
  const { sent } = await exchangeWith(slack, { url: 'http://proxy', token: 'xoxb-1' }, { answer: ok });
  expect(sent[0]).toMatchObject({ url: 'http://proxy/', headers: { Authorization: 'Bearer xoxb-1' } });
});
