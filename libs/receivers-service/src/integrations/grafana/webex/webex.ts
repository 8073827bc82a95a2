import { grafana } from '@tocsin/alerting';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { deliveryOf } from '../../../delivery.ts';
import { goJson, omitEmpty } from '../../../go-json.ts';
import { grafanaDataOf } from '../../../grafana-message.ts';
import { bytes, textWithin } from '../../../message-size.ts';

const MESSAGE_BYTES_MAX = 4096;

export const webex: IntegrationDefinition = defineIntegration(grafana.webex, async (job) => {
  const { settings, context } = job;
  // A message can contain only one file.
  const image = grafanaDataOf(job).alerts.find(({ imageURL }) => imageURL !== '')?.imageURL;
  const answer = await job.send({
    method: 'POST',
    url: settings.api_url,
    headers: { 'Content-Type': 'application/json' },
    secretHeaders: settings.bot_token === '' ? {} : { Authorization: `Bearer ${settings.bot_token}` },
    body: goJson({
      roomId: omitEmpty(settings.room_id),
      markdown: textWithin(job, bytes(MESSAGE_BYTES_MAX), settings.message),
      files: image === undefined ? undefined : [image],
    }),
  });
  return deliveryOf(answer, context.clock.wall());
});
