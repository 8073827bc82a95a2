/** Grafana's requests were not recorded; the expected ones follow its specification. */
import { expect, it } from 'vitest';
import { exchangeWith, requestWith } from '../../../testing/fixtures.ts';
import { pushover } from './pushover.ts';

const settings = {
  userKey: 'user',
  apiToken: 'token',
  priority: '2',
  sound: 'siren',
  okSound: 'default',
  title: 'T',
  message: 'M',
};
const fieldsOf = (body: unknown): readonly (readonly string[])[] =>
  [...String(body).matchAll(/name="(\w+)"\r\n\r\n(.*)\r\n/g)].map(([, name = '', value = '']) => [
    name,
    value,
  ]);

it('sends a form to Pushover, and repeats firing alerts with priority 2 until they are acknowledged', async () => {
  const { sent } = await exchangeWith(pushover, settings);
  expect(sent[0]?.headers).toMatchObject({
    'Content-Type': expect.stringMatching(/^multipart\/form-data; boundary=\w{60}$/) as unknown,
  });
  expect(fieldsOf(sent[0]?.body)).toEqual([
    ['user', 'user'],
    ['token', 'token'],
    ['priority', '2'],
    ['retry', '60'],
    ['expire', '3600'],
    ['title', 'T'],
    ['url', 'http://am/alerting/list'],
    ['url_title', 'Show alert rule'],
    ['message', 'M'],
    ['sound', 'siren'],
    ['html', '1'],
  ]);
});

it('uses separate settings for priority and sound when all alerts are resolved', async () => {
  const endsAt = { seconds: 1_795_308_100, nanos: 0 };
  const alerts = requestWith().alerts.map((alert) => ({ ...alert, endsAt }));
  const { sent } = await exchangeWith(pushover, settings, { request: requestWith({ alerts }) });
  const names = fieldsOf(sent[0]?.body).map(([name]) => name);
  expect(names).toEqual(['user', 'token', 'priority', 'title', 'url', 'url_title', 'message', 'html']);
});
