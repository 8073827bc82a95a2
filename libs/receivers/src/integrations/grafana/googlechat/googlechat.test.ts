/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith } from '../../../testing/fixtures.ts';
import { googlechat } from './googlechat.ts';

const settings = { url: 'http://chat/key', title: 'T', message: 'M' };

it('sends a card with text, button and version to Google Chat', async () => {
  const { sent } = await exchangeWith(googlechat, settings);
  expect(sent[0]?.headers).toMatchObject({ 'Content-Type': 'application/json; charset=UTF-8' });
  expect(sent[0]?.body).toBe(
    '{"previewText":"T","fallbackText":"T","cards":[{"header":{"title":"T"},"sections":[{"widgets":[' +
      '{"textParagraph":{"text":"M"}},{"buttons":[{"textButton":{"text":"OPEN IN GRAFANA",' +
      '"onClick":{"openLink":{"url":"http://am/alerting/list"}}}}]},' +
      '{"textParagraph":{"text":"Grafana v12.1.0 | 22 Nov 26 00:47 UTC"}}]}]}]}',
  );
});

it('leaves out the button and the version if configured', async () => {
  const { sent } = await exchangeWith(googlechat, {
    ...settings,
    hide_open_button: true,
    hide_version_info: 'true',
  });
  expect(sent[0]?.body).toContain('"sections":[{"widgets":[{"textParagraph":{"text":"M"}}]}]');
});
