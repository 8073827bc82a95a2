/** The alertmanager shortens large notifications. Messages must still show the numbers of all their alerts. */
import { expect, it } from 'vitest';
import { integrations } from './integrations.ts';
import { settingsOfExample } from './testing/example-settings.ts';
import { bodiesOf, exchangeWith, requestWith, resolvedRequest } from './testing/fixtures.ts';

const omitted = {
  firing: 49_999,
  resolved: 7,
  commonLabels: [{ name: 'alertname', value: 'Down' }],
  commonAnnotations: [],
};

async function bodyOf(type: string, request = requestWith({ omitted }), more = {}): Promise<unknown> {
  const definition = integrations.get(type);
  if (definition === undefined) throw new Error(`no integration ${type}`);
  return bodiesOf(
    (await exchangeWith(definition, { ...settingsOfExample(type), ...more }, { request })).sent,
  )[0];
}

it('counts omitted alerts in the default templates of Alertmanager', async () => {
  expect(await bodyOf('pagerduty')).toMatchObject({
    payload: { summary: '[FIRING:50000] Down ', custom_details: { num_firing: 50_000, num_resolved: 7 } },
  });
});

it('counts omitted alerts in the messages of Grafana', async () => {
  const alerts = [...requestWith().alerts, ...resolvedRequest().alerts];
  expect(await bodyOf('grafana/webhook', requestWith({ alerts, omitted }))).toMatchObject({
    title: '[FIRING:50000, RESOLVED:8] Down ',
    truncatedAlerts: 50_006,
  });
});

it('is firing if only omitted alerts fire', async () => {
  expect(await bodyOf('webhook', { ...resolvedRequest(), omitted })).toMatchObject({ status: 'firing' });
});

it.each([
  ['webhook', { max_alerts: 1 }, { status: 'firing' }],
  ['incidentio', { max_alerts: 1 }, { status: 'firing' }],
  [
    'grafana/webhook',
    { maxAlerts: 1 },
    { status: 'firing', state: 'alerting', title: '[FIRING:1] Down (a)' },
  ],
])('lists a firing alert in %s if only alerts beyond max_alerts fire', async (type, limit, expected) => {
  const request = requestWith({ alerts: [...resolvedRequest().alerts, ...requestWith().alerts] });
  expect(await bodyOf(type, request, limit)).toMatchObject({
    alerts: [{ status: 'firing' }],
    truncatedAlerts: 1,
    ...expected,
  });
});
