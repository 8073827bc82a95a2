/**
 * @module receivers/integrations/webex
 *
 * Posts to a Webex space as a bot.
 */
import { webex as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { omitEmpty } from '../../go-json.ts';
import { postJson } from '../../http/post-json.ts';
import { bytes, textWithin } from '../../message-size.ts';

const MESSAGE_BYTES_MAX = 7439;

export const webex: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  const answer = await postJson(job, settings.api_url, {
    markdown: textWithin(job, bytes(MESSAGE_BYTES_MAX), settings.message),
    roomId: omitEmpty(settings.room_id),
  });
  return deliveryOf(answer, context.clock.wall());
});
