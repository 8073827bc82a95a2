import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { rocketchat } from './rocketchat.ts';

const settings = { token: 'secret-1', token_id: 'id-1', channel: '#ops' };

it('posts buttons and fields to Rocket.Chat', async () => {
  const { sent } = await exchangeWith(rocketchat, {
    ...settings,
    short_fields: true,
    fields: [{ title: 'a', value: '{{ .Status }}' }],
    actions: [{ text: 'Run', url: 'http://rb/', msginchatwindow: true }],
  });
  expect(sent[0]?.url).toBe('https://open.rocket.chat/api/v1/chat.postMessage');
  expect(sent[0]?.body).toContain(
    '"fields":[{"short":true,"title":"a","value":"firing"}],' +
      '"actions":[{"type":"button","text":"Run","url":"http://rb/","is_webview":false,"msg_in_chat_window":true}]',
  );
});

it('reports errors of Rocket.Chat without the token', async () => {
  const answer = (): { status: number; body: string } => ({
    status: 200,
    body: '{"success":false,"error":"no secret-1"}',
  });
  const { delivery } = await exchangeWith(rocketchat, settings, { answer });
  expect(delivery).toMatchObject({
    status: 'failed',
    error: 'channel "#ops": error response from Rocket.Chat: no <redacted>',
  });
});

it('rejects settings without a token', async () => {
  await expect(exchangeWith(rocketchat, { token_id: 'x' })).rejects.toThrow(
    'no global Rocketchat Token set either inline or in a file',
  );
});
