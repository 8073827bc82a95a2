/**
 * @module receivers/integrations/webhook
 *
 * Posts the notification as JSON to one URL.
 */
import { SLICE_LENGTH } from '@tocsin/kernel';
import { webhook as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { goJson } from '../../go-json.ts';
import { mapInSlices } from '../../notification.ts';
import { alertJson, webhookPayload } from './payload.ts';

export const webhook: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, request, context } = job;
  const { alerts } = job.notification;
  const isLarge = settings.payload === undefined && alerts.length > SLICE_LENGTH;
  const printed = isLarge ? await mapInSlices(alerts, context.timers, alertJson) : undefined;
  const answer = await job.send({
    method: 'POST',
    url: settings.url,
    headers: {
      'Content-Type': 'application/json',
      ...(request.notificationId === '' ? {} : { 'Idempotency-Key': request.notificationId }),
      ...(context.traceparent === '' ? {} : { traceparent: context.traceparent }),
    },
    body: `${settings.payload === undefined ? webhookPayload(job, '4', printed) : goJson(settings.payload)}\n`,
  });
  return deliveryOf(answer, context.clock.wall());
});
