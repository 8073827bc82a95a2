/**
 * @module receivers/integrations/victorops
 *
 * Opens one incident for each alert group in Splunk On-Call, formerly VictorOps.
 */
import { escapePath, withSlash } from '@tocsin/http-client';
import { victorops as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { postJson } from '../../http/post-json.ts';
import { codePoints, textWithin } from '../../message-size.ts';

const STATE_MESSAGE_CODE_POINTS_MAX = 20_480;

export const victorops: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, notification, dedupKey, context } = job;
  const incident = new Map([
    ...settings.custom_fields,
    ['message_type', notification.status === 'firing' ? settings.message_type : 'RECOVERY'],
    ['entity_id', dedupKey()],
    ['entity_display_name', settings.entity_display_name],
    ['state_message', textWithin(job, codePoints(STATE_MESSAGE_CODE_POINTS_MAX), settings.state_message)],
    ['monitoring_tool', settings.monitoring_tool],
  ]);
  const url = `${withSlash(settings.api_url)}${escapePath(`${settings.api_key}/${settings.routing_key}`)}`;
  const answer = await postJson(job, url, incident);
  return deliveryOf(answer, context.clock.wall());
});
