/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith, requestWithImage } from '../../../testing/fixtures.ts';
import { webex } from './webex.ts';

it('sends a message with one image to Webex', async () => {
  const settings = { room_id: 'room', bot_token: 'token', message: 'M'.repeat(5000) };
  const { sent } = await exchangeWith(webex, settings, { request: requestWithImage() });
  expect(sent[0]).toMatchObject({
    url: 'https://webexapis.com/v1/messages',
    headers: { Authorization: 'Bearer token' },
    body: expect.stringMatching(
      /^{"roomId":"room","markdown":"M+…[^"]+","files":\["http:\/\/image"]}$/,
    ) as string,
  });
});

it('sends neither room nor token to an incoming webhook of Webex', async () => {
  const { sent } = await exchangeWith(webex, { api_url: 'http://incoming', message: 'M' });
  expect(sent[0]?.body).toBe('{"markdown":"M"}');
  expect(sent[0]?.headers).not.toHaveProperty('Authorization');
});
