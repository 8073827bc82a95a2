import { unnamed, type Identity } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { describe, expect, it } from 'vitest';
import { TestAlertmanager } from '../testing/test-alertmanager.ts';
import { configurationOf } from '../testing/configuration.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Requests that the real Alertmanager accepts from anybody, too. */
const UPSTREAM = [
  'POST /api/v2/alerts',
  'POST /api/v2/silences',
  'DELETE /api/v2/silence/{silenceID}',
  // These do what a script can do with the routes above.
  ...['', '/extend', '/expire', '/recurring'].map((path) => `POST /api/v2/tocsin/silences${path}`),
  'DELETE /api/v2/tocsin/silences/recurring',
  // An acknowledgement does less than a silence.
  'POST /api/v2/tocsin/acks',
  'DELETE /api/v2/tocsin/acks/{id}',
  // These affect no notification.
  'POST /api/v2/tocsin/noise',
  'DELETE /api/v2/tocsin/cluster/missing',
];
const describer = new TestAlertmanager({ turn, configuration: configurationOf() });
await describer.start();
const { paths } = (await describer.request('GET', '/api/v2/openapi.json')).body as {
  readonly paths: Readonly<Record<string, object>>;
};
const documented = Object.entries(paths).flatMap(([path, methods]) =>
  Object.keys(methods).map((method) => `${method.toUpperCase()} /api/v2${path}`),
);
const changing = [
  ...documented.filter((each) => !each.startsWith('GET ')),
  'POST /api/alertmanager/grafana/config/api/v1/receivers/test',
  'POST /api/v1/provisioning/contact-points',
  'PUT /api/v1/provisioning/contact-points/a',
  'DELETE /api/v1/provisioning/contact-points/a',
];

async function statusOf(request: string, by: Identity['method'], isAdminApiEnabled = false): Promise<number> {
  const alertmanager = new TestAlertmanager({
    turn,
    configuration: configurationOf(),
    settings: { isAdminApiEnabled },
  });
  await alertmanager.start();
  const [method = '', path = ''] = request.split(' ');
  const headers = { 'content-type': 'application/json' };
  const answer = alertmanager.service.http({
    method,
    path,
    query: [],
    headers,
    body: encodeUtf8('{}'),
    identity: unnamed(by),
  });
  return (await alertmanager.settled(Promise.resolve(answer))).status;
}

describe('anonymous caller from the network', () => {
  it.each(changing.filter((each) => !UPSTREAM.includes(each)))('is refused for %s', async (request) => {
    expect(await statusOf(request, 'anonymous')).toBe(403);
    for (const status of [await statusOf(request, 'password'), await statusOf(request, 'anonymous', true)])
      expect(status).not.toBe(403);
  });

  it.each(UPSTREAM)('is accepted for %s, as upstream', async (request) => {
    expect(documented).toContain(request);
    expect(await statusOf(request, 'anonymous')).not.toBe(403);
  });
});
