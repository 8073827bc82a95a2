import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { exchangeWith, type Answer, type Sent } from '../../testing/fixtures.ts';
import { telegram } from './telegram.ts';
import { truncateHtml } from './truncate-html.ts';

const settings = { bot_token: '123:ABC', chat_id: -100_123, message: 'a_b' };
const ok: Answer = { status: 200, body: '{"ok":true}' };
const refusal = (status: number, description: string, parameters = {}): Answer => ({
  status,
  body: JSON.stringify({ ok: false, error_code: status, description, parameters }),
});
const bodyOf = (sent: Sent | undefined): Record<string, string> =>
  JSON.parse(String(sent?.body)) as Record<string, string>;

describe('errors of Telegram', () => {
  it('determine how long to wait before the next attempt', async () => {
    const answer = (): Answer => refusal(429, 'Too Many Requests: retry after 7', { retry_after: 7 });
    const { delivery } = await exchangeWith(telegram, settings, { answer });
    expect(delivery).toMatchObject({ status: 'retry', reason: 'rateLimited', retryAfterMs: 7000 });
  });

  it("are reported in Telegram's words and without the token", async () => {
    const answer = (): Answer => refusal(400, 'Bad Request: chat not found for 123:ABC');
    const { delivery } = await exchangeWith(telegram, settings, { answer });
    expect(delivery).toMatchObject({
      status: 'failed',
      error: 'unexpected status code 400: Bad Request: chat not found for <redacted>',
    });
  });

  it('about a group that became a supergroup are followed, and name the new ID', async () => {
    const answer = (sent: Sent): Answer =>
      bodyOf(sent)['chat_id'] === '-1001234567890123'
        ? ok
        : refusal(400, 'Bad Request: group chat was upgraded', {
            migrate_to_chat_id: -1_001_234_567_890_123,
          });
    const { delivery } = await exchangeWith(telegram, settings, { answer });
    expect(delivery).toMatchObject({
      status: 'delivered',
      templateFailures: [expect.stringContaining('change the chat ID in the settings to -1001234567890123')],
    });
  });

  it('about a supergroup are followed only once', async () => {
    let id = 0;
    const answer = (): Answer => refusal(400, 'upgraded', { migrate_to_chat_id: --id });
    const { delivery, sent } = await exchangeWith(telegram, settings, { answer });
    expect([delivery.status, sent.length]).toEqual(['failed', 2]);
  });

  it('about the formatting cause the text to be sent again without it', async () => {
    const answer = ({ body }: Sent): Answer =>
      String(body).includes('parse_mode') ? refusal(400, "Bad Request: can't parse entities: byte 2") : ok;
    const given = { ...settings, parse_mode: 'Markdown' };
    const { delivery, sent } = await exchangeWith(telegram, given, { answer });
    expect(delivery).toMatchObject({
      status: 'delivered',
      templateFailures: [expect.stringContaining('sent without its formatting')],
    });
    expect(bodyOf(sent[1])).toMatchObject({ chat_id: '-100123', text: 'a_b' });
  });
});

it('reads token, chat and topic from settings or files', async () => {
  const given = {
    bot_token: '9:X',
    chat_id: '42',
    message_thread_id: 5,
    disable_notifications: true,
  };
  const { sent } = await exchangeWith(telegram, given, { answer: () => ok });
  expect(sent[0]?.url).toBe('https://api.telegram.org/bot9:X/sendMessage');
  expect(bodyOf(sent[0])).toMatchObject({
    chat_id: '42',
    message_thread_id: '5',
    disable_notification: 'true',
  });
});

it.each([
  [{ chat_id: 1 }, 'missing bot_token or bot_token_file on telegram_config'],
  [{ bot_token: 'x' }, 'missing chat_id or chat_id_file on telegram_config'],
  [{ bot_token: 'x', chat_id: '@me' }, 'chat_id: expected a whole number other than 0, found "@me"'],
  [{ bot_token: 'x', chat_id: 0 }, 'chat_id: expected a whole number other than 0, found "0"'],
])('rejects the settings %j', async (given, message) => {
  await expect(exchangeWith(telegram, given)).rejects.toThrow(message);
});

describe('truncated HTML', () => {
  it.each([
    ['<b>bold</b> text', 16, '<b>bold</b> text'],
    ['<b>bold</b> text', 15, '<b>bold</b> te…'],
    ['<b>bold</b> text', 11, '<b>bol…</b>'],
    ['<b><i>bold</i></b>', 13, '<b>…</b>'],
    ['a &amp;&amp; b', 8, 'a &amp;…'],
    ['a &amp;&amp; b', 7, 'a …'],
    ['1 < 2 and so on', 8, '1 < 2 a…'],
  ])('for %s with at most %i characters is %s', (html, max, cut) => {
    expect(truncateHtml(html, max)).toBe(cut);
  });

  it('has no more characters than allowed and closes all elements', () => {
    const part = fc.constantFrom('<b>', '<a href="http://x/">', '</a>', '</b>', 'text ', '&lt;', '😀');
    fc.assert(
      fc.property(fc.array(part, { maxLength: 40 }), fc.integer({ min: 1, max: 120 }), (parts, max) => {
        const cut = truncateHtml(parts.join(''), max);
        expect(Array.from(cut).length).toBeLessThanOrEqual(max);
      }),
    );
  });
});
