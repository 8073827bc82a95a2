import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { webex } from './webex.ts';

const http_config = { authorization: { credentials: 'x' } };

it.each([
  [{ http_config }, 'missing room_id on webex_config'],
  [{ room_id: 'R' }, 'missing webex_configs.http_config.authorization'],
])('rejects the settings %j', async (settings, message) => {
  await expect(exchangeWith(webex, settings)).rejects.toThrow(message);
});

it('posts to webexapis.com by default', async () => {
  const { sent } = await exchangeWith(webex, { room_id: 'R', http_config, message: 'é'.repeat(5000) });
  expect(sent[0]?.url).toBe('https://webexapis.com/v1/messages');
  const { markdown } = JSON.parse(String(sent[0]?.body)) as { markdown: string };
  expect(markdown).toMatch(/^é{3660,3685}…\n\nThis message is shortened/);
});
