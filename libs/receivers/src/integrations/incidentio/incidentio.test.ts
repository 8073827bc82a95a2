import { expect, it } from 'vitest';
import { bodiesOf, exchangeWith, requestWith } from '../../testing/fixtures.ts';
import { incidentio } from './incidentio.ts';

const SETTINGS = {
  url: 'https://api.incident.io/v2/alert_events/alertmanager/x',
  alert_source_token: 'io-token',
};

it('sends only as many alerts as incident.io accepts, and counts the others', async () => {
  const [alert] = requestWith().alerts;
  const alerts = Array.from({ length: 8 }, (_, index) => ({
    ...(alert ?? expect.unreachable()),
    labels: [
      { name: 'alertname', value: 'Down' },
      { name: 'text', value: `${index}${'é'.repeat(60_000)}` },
    ],
  }));
  const { sent, delivery } = await exchangeWith(incidentio, SETTINGS, { request: requestWith({ alerts }) });
  expect(delivery.status).toBe('delivered');
  const [body] = bodiesOf(sent);
  expect(body?.['alerts']).toHaveLength(4);
  expect(body).toMatchObject({ version: '1', truncatedAlerts: 4, commonLabels: { alertname: 'Down' } });
});

it('requires a token, either in its own setting or in http_config', async () => {
  const http_config = { authorization: { credentials: 'other' } };
  const { sent } = await exchangeWith(incidentio, { url: SETTINGS.url, http_config });
  expect(sent[0]?.headers['Authorization']).toBe('Bearer other');
  expect(() => incidentio.read(JSON.stringify({ url: SETTINGS.url }), {})).toThrow(
    'at least one of alert_source_token, alert_source_token_file or http_config.authorization must be configured',
  );
});
