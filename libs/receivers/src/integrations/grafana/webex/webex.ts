import { webex as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { deliveryOf } from '../../../delivery.ts';
import { goJson, omitEmpty } from '../../../go-json.ts';
import { grafanaDataOf, imageUrlsOf } from '../../../grafana-message.ts';
import { postText } from '../../../http/post-json.ts';
import { bytes, textWithin } from '../../../message-size.ts';

const MESSAGE_BYTES_MAX = 4096;

export const webex: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, context } = job;
  // A message can contain only one file.
  const [image] = imageUrlsOf(grafanaDataOf(job));
  const body = goJson({
    roomId: omitEmpty(settings.room_id),
    markdown: textWithin(job, bytes(MESSAGE_BYTES_MAX), settings.message),
    files: image === undefined ? undefined : [image],
  });
  const answer = await postText(job, settings.api_url, body, {
    secretHeaders: settings.bot_token === '' ? {} : { Authorization: `Bearer ${settings.bot_token}` },
  });
  return deliveryOf(answer, context.clock.wall());
});
