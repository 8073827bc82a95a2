/**
 * @module receivers/integrations/msteamsv2
 *
 * Posts an adaptive card to Microsoft Teams through a workflow of Power Automate.
 */
import { msteamsv2 as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { postJson } from '../../http/post-json.ts';
import { teamsMessage, teamsTitle } from '../msteams/teams-message.ts';

export const msteamsv2: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, notification, context } = job;
  const title = {
    type: 'TextBlock',
    text: teamsTitle(settings.title),
    weight: 'Bolder',
    size: 'Medium',
    wrap: true,
    style: 'heading',
    color: notification.status === 'firing' ? 'Attention' : 'Good',
  };
  const message = teamsMessage(job, settings.text, (text) => ({
    type: 'message',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        contentUrl: null,
        content: {
          $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
          type: 'AdaptiveCard',
          version: '1.2',
          body: [title, { type: 'TextBlock', text, wrap: true }],
          msteams: { width: 'full' },
        },
      },
    ],
  }));
  return deliveryOf(await postJson(job, settings.webhook_url, message), context.clock.wall());
});
