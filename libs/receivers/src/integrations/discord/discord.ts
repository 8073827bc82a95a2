/**
 * @module receivers/integrations/discord
 *
 * Posts an embed to a Discord channel through its webhook.
 */
import { discord as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { omitEmpty } from '../../go-json.ts';
import { postJson } from '../../http/post-json.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { codePoints, textWithin } from '../../message-size.ts';

const CONTENT_CODE_POINTS_MAX = 2000;
const TITLE_CODE_POINTS_MAX = 256;
const DESCRIPTION_CODE_POINTS_MAX = 4096;
const RED = 0x992d22;
const GREEN = 0x2ecc71;

export const discord: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, notification, context } = job;
  const answer = await postJson(job, settings.webhook_url, {
    content: truncateCodePoints(settings.content, CONTENT_CODE_POINTS_MAX),
    embeds: [
      {
        title: truncateCodePoints(settings.title, TITLE_CODE_POINTS_MAX),
        description: textWithin(job, codePoints(DESCRIPTION_CODE_POINTS_MAX), settings.message),
        color: notification.status === 'firing' ? RED : GREEN,
      },
    ],
    username: omitEmpty(settings.username),
    avatar_url: omitEmpty(settings.avatar_url),
  });
  return deliveryOf(answer, context.clock.wall());
});
