/**
 * @module receivers/integrations/grafana/webhook
 *
 * Sends Grafana's webhook, which differs from Alertmanager's: it has another body, a configurable method and
 * a signature.
 */
import { hmacSha256 } from '@tocsin/wire';
import { webhook as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { deliveryOf } from '../../../delivery.ts';
import { grafanaBody } from './body.ts';

export const webhook: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, request, context } = job;
  if (settings.url === 'grafana://noop') return { status: 'delivered', statusCode: 0 };
  const now = context.clock.wall();
  const body = settings.payload?.template || grafanaBody(job, settings);
  const answer = await job.send({
    method: settings.httpMethod,
    url: settings.url,
    headers: {
      'Content-Type': 'application/json',
      ...(request.notificationId === '' ? {} : { 'Idempotency-Key': request.notificationId }),
      ...(context.traceparent === '' ? {} : { traceparent: context.traceparent }),
      ...signature(settings.hmacConfig, body, Math.floor(now / 1000)),
    },
    body,
  });
  return deliveryOf(answer, now);
});

interface HmacConfig {
  readonly secret: string;
  readonly header: string;
  readonly timestampHeader: string;
}

function signature(
  config: HmacConfig | undefined,
  body: string,
  unixSeconds: number,
): Readonly<Record<string, string>> {
  if (config === undefined) return {};
  const { secret, header, timestampHeader } = config;
  if (timestampHeader === '') return { [header]: hmacSha256(secret, body) };
  return { [header]: hmacSha256(secret, `${unixSeconds}:${body}`), [timestampHeader]: String(unixSeconds) };
}
