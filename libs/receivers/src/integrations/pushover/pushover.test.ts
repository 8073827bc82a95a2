import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { pushover } from './pushover.ts';

const KEYS = { user_key: 'user-key', token: 'app-token' };

it("truncates messages to Pushover's limits, and escapes values in HTML", async () => {
  const { sent } = await exchangeWith(pushover, {
    ...KEYS,
    html: true,
    message: '<b>{{ "a<b" }}</b>',
    title: 't'.repeat(300),
    url: 'u'.repeat(600),
    retry: '0.5m',
    expire: '2h',
    ttl: '1d',
  });
  const query = new URLSearchParams(sent[0]?.url.split('?')[1]);
  expect(Object.fromEntries(query)).toMatchObject({
    html: '1',
    message: '<b>a&lt;b</b>',
    title: `${'t'.repeat(249)}…`,
    url: `${'u'.repeat(511)}…`,
    retry: '30',
    expire: '7200',
    ttl: '86400',
  });
});

it('does not reveal the keys in errors, although the URL contains them', async () => {
  const answer = { status: 400, body: '{"user":"invalid","errors":["user-key is no user of app-token"]}' };
  const { delivery } = await exchangeWith(pushover, KEYS, { answer: () => answer });
  expect(delivery).toMatchObject({
    error: expect.stringContaining('<redacted> is no user of <redacted>') as string,
  });
});

it.each([
  [{ token: 'x' }, 'one of user_key or user_key_file must be configured'],
  [{ ...KEYS, token_file: '/x' }, 'at most one of token & token_file must be configured'],
  [{ ...KEYS, html: true, monospace: true }, 'either monospace or html can be enabled but not both'],
])('rejects the settings %j', (settings, message) => {
  expect(() => pushover.read(JSON.stringify(settings), {})).toThrow(message);
});
