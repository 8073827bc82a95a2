import { expect, it } from 'vitest';
import { httpPoster } from '@tocsin/http-client';
import { FakeHttp, HandClock } from '@tocsin/http-client/testing';
import { readYaml } from '@tocsin/runtime';
import { readAlertingConfig } from './alerting-config.ts';

it('signs alerts for an alertmanager with sigv4', async () => {
  const file = 'alerting: {alertmanagers: [{sigv4: {region: eu-west-1, access_key: KEY, secret_key: s}}]}';
  const [config] = readAlertingConfig(readYaml(file), '', () => undefined).alertmanagers;
  const http = new FakeHttp();
  const parts = { http, clock: new HandClock(), readSecret: () => Promise.resolve('') };
  const post = httpPoster('https://am/api/v2/alerts', config?.httpConfig ?? '', parts);
  await post({ body: '[]', contentType: 'application/json', timeoutMs: 1_000 });
  expect(http.sent[0]?.headers['Authorization']).toMatch(
    /=KEY\/\d+\/eu-west-1\/aps\/aws4_request, SignedHeaders=content-type;host;x-amz-date,/,
  );
});

it('reports a misspelled field of global, and none that only concerns scraping', () => {
  const file = 'global: {external_label: {a: b}, external_labels: , scrape_interval: 5s, sample_limit: 9}';
  expect(readAlertingConfig(readYaml(file), '', () => undefined).warnings).toEqual([
    'global.external_label: unknown field',
  ]);
});
