/**
 * @module receivers/integrations/grafana/prometheus-alertmanager
 *
 * Sends the alerts to other Alertmanagers. A scheduler would repeat them every minute, but a notification is
 * sent only once. Firing alerts therefore get an end far in the future. Otherwise they would count as
 * resolved after five minutes.
 */
import { AppError, onAppError } from '@tocsin/kernel';
import { formatNanos, instantOf, LabelSet } from '@tocsin/model';
import { alertmanagerUrls, prometheusAlertmanager as schema } from './settings.ts';
import { defineIntegration, type IntegrationDefinition } from '../../../define-integration.ts';
import { deliveryOf, failureOf } from '../../../delivery.ts';
import { goJson } from '../../../go-json.ts';
import type { Delivery } from '../../../integration.ts';
import type { ShownAlert } from '../../../notification.ts';
import { Targets } from '../../../targets.ts';

const VALID_MS = 86_400_000;

export const prometheusAlertmanager: IntegrationDefinition = defineIntegration(schema, async (job) => {
  const now = job.context.clock.wall();
  const body = goJson(job.notification.alerts.map((alert) => postable(alert, now)));
  const headers = { 'Content-Type': 'application/json' };
  const post = (url: string): Promise<Delivery> =>
    job
      .send({ method: 'POST', url: `${url}/api/v2/alerts`, headers, body })
      .then((answer) => deliveryOf(answer, now))
      .catch(onAppError(failureOf));
  const urls = alertmanagerUrls(job.settings.url);
  if (urls.length === 0) return failureOf(AppError.invalid('url contains no address'));
  const targets = new Targets(job.request);
  const answers = await Promise.all(
    targets.lacking(urls).map(async (url) => ({ url, delivery: await post(url) })),
  );
  for (const { url, delivery } of answers) {
    if (delivery.status === 'delivered') targets.onReached(url);
    else targets.onFailed(delivery);
  }
  return targets.delivery(answers[0]?.delivery.statusCode ?? 0);
});

const postable = (alert: ShownAlert, now: number): Parameters<typeof goJson>[0] => {
  const image = alert.annotations.get('__alert_image_url__');
  const { annotations, endsAt, generatorURL, labels, startsAt, status } = alert;
  return {
    labels,
    annotations: image === undefined ? annotations : LabelSet.of([...annotations.pairs, ['image', image]]),
    startsAt: formatNanos(startsAt),
    endsAt: formatNanos(status === 'firing' ? { ...instantOf(now + VALID_MS), offsetMinutes: 0 } : endsAt),
    generatorURL,
  };
};
