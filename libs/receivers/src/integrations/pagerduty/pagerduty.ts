/**
 * @module receivers/integrations/pagerduty
 *
 * Opens one incident for each alert group through the Events API v2, or through v1 if a service key is
 * configured.
 */
import { AppError } from '@tocsin/kernel';
import { pagerduty as schema } from '../settings.gen.ts';
import { defineIntegration, type IntegrationDefinition, type SendJobFor } from '../../define-integration.ts';
import { omitEmpty } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';
import { actionOf, postEvent, postIncident } from './event.ts';

const V1_URL = 'https://events.pagerduty.com/generic/2010-04-15/create_event.json';

export const pagerduty: IntegrationDefinition = defineIntegration(schema, (job) => {
  const { settings } = job;
  if (settings.service_key !== '') return postV1(job);
  if (settings.routing_key === '') throw AppError.invalid('routing_key is empty after templating');
  const incident = {
    ...settings,
    routingKey: settings.routing_key,
    summary: settings.description,
    source: settings.source || settings.client,
    clientUrl: settings.client_url,
    images: settings.images.filter(({ src }) => src !== ''),
    links: settings.links.filter(({ href }) => href !== ''),
  };
  return postIncident(job, settings.url, incident, settings.details);
});

function postV1(job: SendJobFor<typeof schema>): Promise<Delivery> {
  const { settings, notification, dedupKey } = job;
  const isFiring = notification.status === 'firing';
  const content = { summary: settings.description, details: settings.details };
  return postEvent(job, V1_URL, 'PagerDuty v1', content, ({ summary, details }) => ({
    service_key: settings.service_key,
    incident_key: dedupKey(),
    event_type: actionOf(job),
    description: summary,
    event_action: '',
    payload: null,
    client: isFiring ? omitEmpty(settings.client) : undefined,
    client_url: isFiring ? omitEmpty(settings.client_url) : undefined,
    details,
  }));
}
