import { expect, it } from 'vitest';
import { exchangeWith } from '../../testing/fixtures.ts';
import { mattermost } from './mattermost.ts';

const bodyWith = async (settings: object): Promise<Record<string, unknown>> => {
  const { sent } = await exchangeWith(mattermost, { webhook_url: 'http://m/', ...settings });
  return JSON.parse(String(sent[0]?.body)) as Record<string, unknown>;
};

it.each([
  [{ priority: 'high', requested_ack: true }, { priority: 'standard' }],
  [
    { priority: 'Important', requested_ack: true, persistent_notifications: true },
    { priority: 'important', requested_ack: true },
  ],
])('sends the priority %j as %j', async (priority, sent) => {
  expect((await bodyWith({ priority }))['priority']).toEqual(sent);
});

it('puts the text above the attachments, and truncates it', async () => {
  const { text, attachments } = await bodyWith({
    text: 'x'.repeat(20_000),
    attachments: [{ title: 'a', fields: [{ title: 'b', value: 'c' }] }],
  });
  expect(text).toMatch(/^x{16200,16316}…\n\nThis message is shortened/);
  expect(attachments).toEqual([{ title: 'a', fields: [{ title: 'b', value: 'c' }] }]);
});
