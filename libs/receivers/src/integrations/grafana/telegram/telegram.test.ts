/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { exchangeWith, requestWithImage, type Answer, type Sent } from '../../../testing/fixtures.ts';
import { telegram } from './telegram.ts';

const settings = { bottoken: '1:A', chatid: -5, message: '<b>M</b>', protect_content: true };
const ok: Answer = { status: 200, body: '{"ok":true}' };
const fieldsOf = (sent: Sent | undefined): Record<string, string> =>
  Object.fromEntries(
    [...String(sent?.body).matchAll(/name="(\w+)"\r\n\r\n([^]*?)\r\n--/g)].map(
      ([, name = '', value = '']) => [name, value],
    ),
  );

it('sends a Telegram message as a form, and the images after it', async () => {
  const { sent } = await exchangeWith(telegram, settings, { request: requestWithImage(), answer: () => ok });
  expect(sent.map(({ url }) => url)).toEqual([
    'https://api.telegram.org/bot1:A/sendMessage',
    'https://api.telegram.org/bot1:A/sendPhoto',
  ]);
  const place = { chat_id: '-5', protect_content: 'true' };
  expect(fieldsOf(sent[0])).toEqual({ ...place, text: '<b>M</b>', parse_mode: 'HTML' });
  expect(fieldsOf(sent[1])).toEqual({ ...place, photo: 'http://image', caption: 'Down' });
});

it('counts a Telegram message as delivered even if its image fails', async () => {
  const answer = ({ url }: Sent): Answer | Promise<Answer> =>
    url.endsWith('/sendPhoto') ? Promise.reject(new AppError('unavailable', 'EOF')) : ok;
  const { delivery } = await exchangeWith(telegram, settings, { request: requestWithImage(), answer });
  expect(delivery).toMatchObject({
    status: 'delivered',
    templateFailures: ['an image was not sent: EOF'],
  });
});
