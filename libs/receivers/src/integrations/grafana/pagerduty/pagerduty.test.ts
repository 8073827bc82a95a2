/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { bodiesOf, exchangeWith, requestWith } from '../../../testing/fixtures.ts';
import { pagerduty } from './pagerduty.ts';

const request = requestWith({
  externalUrl: 'https://grafana.example.com:3000/',
  alerts: requestWith().alerts.map((alert) => ({
    ...alert,
    annotations: [{ name: '__alert_image_url__', value: 'https://i/1.png' }],
  })),
});

it('opens a PagerDuty incident with the images and texts of the alerts', async () => {
  const settings = {
    integrationKey: 'key',
    severity: 'Warning',
    details: { team: '{{ .Status }}', num_firing: 'n' },
  };
  const { sent } = await exchangeWith(pagerduty, settings, { request });
  expect(sent[0]?.url).toBe('https://events.pagerduty.com/v2/enqueue');
  expect(bodiesOf(sent)[0]).toEqual({
    routing_key: 'key',
    dedup_key: 'af94c9e8f6a3043625e36c6f472fe6be85ac23a9117184ee4cb7b4ad7401a47e',
    event_action: 'trigger',
    payload: {
      summary: '[FIRING:1] Down (a)',
      source: 'grafana.example.com',
      severity: 'warning',
      class: 'default',
      component: 'Grafana',
      group: 'default',
      custom_details: {
        firing: expect.stringContaining(' - instance = a\n') as string,
        resolved: '',
        num_firing: 'n',
        num_resolved: '0',
        team: 'firing',
      },
    },
    client: 'Grafana',
    client_url: 'https://grafana.example.com:3000/',
    images: [{ src: 'https://i/1.png' }],
    links: [{ href: 'https://grafana.example.com:3000/', text: 'External URL' }],
  });
});

it('replaces a severity that PagerDuty does not know with critical', async () => {
  const { sent } = await exchangeWith(pagerduty, { integrationKey: 'key', severity: 'page' });
  expect(bodiesOf(sent)[0]).toMatchObject({ payload: { severity: 'critical' } });
});
