/**
 * `POST /api/v2/tocsin/templates/render` executes a template with current alerts, or with one from the request. It
 * can use the templates of the running configuration.
 */
import { matchesAll } from '@tocsin/alertmanager-config';
import { flushSnapshot, dataOf, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { Output, renderTemplate } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { LabelSet, addMs, instantOf, type Alert } from '@tocsin/model';
import { notificationValue, stepsForAlerts, TemplateBudget } from '@tocsin/templates';
import type { Call } from '../http/handle.ts';
import { parseFilter } from '../http/query.ts';

/** Maximum number of alerts that the template gets. */
const ALERTS_MAX = 100;
/** Maximum length of the result. */
const TEXT_LENGTH_MAX = 4 * 1024 * 1024;
const STEPS_MAX = 1_000_000;

export function previewTemplate({
  input,
  tenant,
}: Call<typeof renderTemplate>): Output<typeof renderTemplate> {
  const { template, filter, receiver = tenant.configuration.route.receiver } = input.body;
  const { clock, settings } = tenant.parts;
  const now = clock.wall();
  const alerts = filter === undefined ? [sample(now)] : kept(tenant, filter);
  const shown = flushSnapshot(alerts.slice(0, ALERTS_MAX), now);
  const data = dataOf({ route: { receiver }, labels: LabelSet.empty }, shown, settings.externalUrl);
  const steps = stepsForAlerts(shown.map(({ alert }) => alert));
  const budget = TemplateBudget.of({ steps, stepsMax: STEPS_MAX, text: TEXT_LENGTH_MAX }, undefined, now);
  const text = tenant.configuration.templateSet
    .compile('', template)
    .execute(notificationValue(data), { now, budget });
  return { text, alerts: shown.length };
}

function kept({ alerts, parts }: TenantAlertmanager, filter: readonly string[]): readonly Alert[] {
  const matchers = parseFilter(filter, parts.settings.matcherMode);
  const found = alerts
    .candidates(matchers)
    .flatMap(({ alert }) => (matchesAll(matchers, alert.labels) ? alert : []));
  if (found.length === 0) throw new AppError('not-found', 'no alert in memory matches');
  return found;
}

function sample(now: number): Alert {
  const startsAt = instantOf(now - 300_000);
  return {
    labels: LabelSet.of([
      ['alertname', 'TestAlert'],
      ['instance', 'example:9100'],
      ['severity', 'critical'],
    ]),
    annotations: LabelSet.of([['summary', 'This alert is made up']]),
    startsAt,
    endsAt: addMs(startsAt, 3_600_000),
    updatedAt: startsAt,
    isTimeout: false,
    generatorUrl: 'http://prometheus.example/graph',
    traceparent: '',
  };
}
