/**
 * @module receivers/integrations/pushover
 *
 * Sends a message to phones through Pushover. Like Alertmanager, it puts all fields into the query.
 */
import { formatForm } from '@tocsin/http-client';
import { pushover as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition } from '../../define-integration.ts';
import { deliveryOf } from '../../delivery.ts';
import { truncateCodePoints } from '../../truncate.ts';
import { PUSHOVER_URL, repetitionOf, withinLimits } from './message.ts';

export const pushover: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const { settings, send, context } = job;
  const { title, message, url } = withinLimits(job, settings);
  const { retry, expire } = repetitionOf(settings.retry / 1000, settings.expire / 1000);
  const query = formatForm([
    ['token', settings.token],
    ['user', settings.user_key],
    ['title', title],
    ['message', message],
    ['url', url],
    ['url_title', truncateCodePoints(settings.url_title, 100)],
    ['device', settings.device],
    ['sound', settings.sound],
    ['priority', settings.priority],
    ['retry', retry],
    ['expire', expire],
    ...(settings.ttl === 0 ? [] : [['ttl', String(Math.floor(settings.ttl / 1000))] as const]),
    ...(settings.html ? [['html', '1'] as const] : []),
    ...(settings.monospace ? [['monospace', '1'] as const] : []),
  ]);
  const answer = await send({
    method: 'POST',
    url: `${PUSHOVER_URL}?${query}`,
    headers: { 'Content-Type': 'text/plain' },
    body: undefined,
  });
  return deliveryOf(answer, context.clock.wall());
});
