/** Grafana's messages were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith, requestWithImage } from '../../../testing/fixtures.ts';
import { teams } from './teams.ts';

it('posts a card with images and a button to Microsoft Teams', async () => {
  const settings = { url: 'http://teams/key', title: 'T', message: 'M' };
  const { sent } = await exchangeWith(teams, settings, { request: requestWithImage() });
  expect(JSON.parse(String(sent[0]?.body))).toEqual({
    type: 'message',
    summary: 'T',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        content: {
          $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
          type: 'AdaptiveCard',
          version: '1.4',
          msTeams: { width: 'Full' },
          body: [
            { type: 'TextBlock', text: 'T', color: 'attention', size: 'large', weight: 'bolder', wrap: true },
            { type: 'TextBlock', text: 'M', wrap: true },
            { type: 'ImageSet', images: [{ type: 'Image', url: 'http://image' }] },
            {
              type: 'ActionSet',
              actions: [{ type: 'Action.OpenUrl', title: 'View URL', url: 'http://am/alerting/list' }],
            },
          ],
        },
      },
    ],
  });
});

it.each([
  ['1', 'delivered'],
  ['Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429', 'retry'],
  ['Bad payload received by generic incoming webhook.', 'failed'],
])('treats the answer 200 with the body %s of a Teams connector as %s', async (body, status) => {
  const settings = { url: 'https://example.webhook.office.com/webhookb2/key' };
  const { delivery } = await exchangeWith(teams, settings, { answer: () => ({ status: 200, body }) });
  expect(delivery.status).toBe(status);
});
