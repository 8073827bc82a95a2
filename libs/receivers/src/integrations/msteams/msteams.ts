/**
 * @module receivers/integrations/msteams
 *
 * Posts a card to Microsoft Teams through an Office 365 connector, which Microsoft has replaced by workflows.
 */
import { msteams as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { postJson } from '../../http/post-json.ts';
import { teamsDelivery, teamsMessage, teamsTitle } from './teams-message.ts';

export const msteams: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, notification, context } = job;
  const message = teamsMessage(job, settings.text, (text) => ({
    '@context': 'http://schema.org/extensions',
    type: 'MessageCard',
    title: teamsTitle(settings.title),
    summary: teamsTitle(settings.summary),
    text,
    themeColor: notification.status === 'firing' ? '8C1A1A' : '2DC72D',
  }));
  const answer = await postJson(job, settings.webhook_url, message);
  return teamsDelivery(answer, settings.webhook_url, context.clock.wall());
});
