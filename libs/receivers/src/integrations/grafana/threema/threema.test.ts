/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { threema } from './threema.ts';

const settings = {
  gateway_id: '*GATEWAY',
  recipient_id: 'PERSON01',
  api_secret: 's',
  title: 'T',
  description: 'M',
};

it('sends a text with a link to Threema', async () => {
  const { sent } = await exchangeWith(threema, settings);
  expect(sent[0]?.url).toBe('https://msgapi.threema.ch/send_simple');
  expect(Object.fromEntries(new URLSearchParams(String(sent[0]?.body)))).toEqual({
    from: '*GATEWAY',
    to: 'PERSON01',
    secret: 's',
    text: '⚠️ T\n\n*Message:*\nM\n*URL:* http://am/alerting/list\n',
  });
});

it('rejects a Threema ID with the wrong length', () => {
  expect(() => threema.read(JSON.stringify({ ...settings, recipient_id: 'X' }), {})).toThrow(
    'recipient_id: expected 8 characters',
  );
});
