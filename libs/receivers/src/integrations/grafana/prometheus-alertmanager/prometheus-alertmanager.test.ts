/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { AppError } from '@tocsin/kernel';
import { expect, it } from 'vitest';
import { exchangeWith, requestWith, type Answer, type Sent } from '../../../testing/fixtures.ts';
import { prometheusAlertmanager } from './prometheus-alertmanager.ts';

const settings = { url: 'http://one/, http://two/am', basicAuthUser: 'me', basicAuthPassword: 'x' };
const [alert] = requestWith().alerts;

it('sends the alerts to all Alertmanagers, with an end one day later if they are firing', async () => {
  const ended = {
    ...alert,
    labels: [{ name: 'a', value: 'b' }],
    endsAt: { seconds: 1_795_308_060, nanos: 0 },
  };
  const request = requestWith({ alerts: [...requestWith().alerts, ended as never] });
  const { sent } = await exchangeWith(prometheusAlertmanager, settings, { request });
  expect(sent.map(({ url }) => url)).toEqual(['http://one/api/v2/alerts', 'http://two/am/api/v2/alerts']);
  expect(sent[1]?.headers).toMatchObject({ Authorization: 'Basic bWU6eA==' });
  expect(sent[0]?.body).toBe(
    '[{"labels":{"alertname":"Down","instance":"a"},"annotations":{"summary":"a is down"},' +
      '"startsAt":"2026-11-22T00:40:00.5Z","endsAt":"2026-11-23T00:47:10Z","generatorURL":"http://prom/graph"},' +
      '{"labels":{"a":"b"},"annotations":{"summary":"a is down"},' +
      '"startsAt":"2026-11-22T00:40:00.5Z","endsAt":"2026-11-22T00:41:00Z","generatorURL":"http://prom/graph"}]',
  );
});

it('retries only for the Alertmanagers that did not accept the alerts', async () => {
  const answer = ({ url }: Sent): Answer => ({ status: url.startsWith('http://one/') ? 500 : 200 });
  const { delivery } = await exchangeWith(prometheusAlertmanager, settings, { answer });
  expect(delivery).toMatchObject({
    status: 'retry',
    error: 'delivered only in part: unexpected status code 500',
  });
  const request = requestWith({ reached: 'reached' in delivery ? delivery.reached : [] });
  const again = await exchangeWith(prometheusAlertmanager, settings, { request });
  expect(again.sent.map(({ url }) => url)).toEqual(['http://one/api/v2/alerts']);
  expect(again.delivery.status).toBe('delivered');
});

const away = new AppError('unavailable', 'connection refused');
it.each([
  [[200, 400], 'failed'],
  [[away, 200], 'retry'],
  [[400, 503], 'retry'],
  [[away, 400], 'retry'],
  [[400, 401], 'failed'],
] as const)('treats the answers %j as %s', async (answers, expected) => {
  const left = [...answers];
  const answer = (): Answer | Promise<Answer> => {
    const next = left.shift() ?? 200;
    return typeof next === 'number' ? { status: next } : Promise.reject(next);
  };
  expect((await exchangeWith(prometheusAlertmanager, settings, { answer })).delivery.status).toBe(expected);
});
