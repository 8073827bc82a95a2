/** Grafana's requests were not recorded; the expected ones follow its specification. */
import type { NotifiedAlert } from '@tocsin/contracts';
import { describe, expect, it } from 'vitest';
import { exchangeWith, requestWith } from '../../../testing/fixtures.ts';
import { webhook } from './webhook.ts';

const URL = 'http://hook/x';

describe("Grafana's webhook", () => {
  it('sends the default body of Grafana', async () => {
    const [plain] = requestWith().alerts;
    const annotations = Object.entries({
      summary: 'a is down',
      __values__: '{"A":1.5}',
      __value_string__: 'A=1.5',
      __dashboardUid__: 'dash',
      __panelId__: '2',
      __orgId__: '3',
      __alert_image_url__: 'http://image',
    }).map(([name, value]) => ({ name, value }));
    const labels = [...(plain?.labels ?? []), { name: '__alert_rule_uid__', value: 'rule' }];
    const request = requestWith({
      alerts: [{ ...plain, labels, annotations } as NotifiedAlert],
      grafanaUrl: 'http://grafana',
    });
    const { sent, delivery } = await exchangeWith(
      webhook,
      { url: URL, title: 'T {{ .Status }}', message: 'M {{ (index .Alerts 0).Values.A }}' },
      { request },
    );
    expect(delivery).toEqual({ status: 'delivered', statusCode: 200 });
    expect(sent[0]).toMatchObject({
      method: 'POST',
      url: URL,
      headers: { 'User-Agent': 'Grafana', 'Content-Type': 'application/json', 'Idempotency-Key': 'n-1' },
      timeoutMs: 10_000,
    });
    expect(sent[0]?.body).toBe(
      '{"receiver":"team","status":"firing","alerts":[{"status":"firing","labels":{"alertname":"Down","instance":"a"},' +
        '"annotations":{"summary":"a is down"},"startsAt":"2026-11-22T00:40:00.5Z","endsAt":"0001-01-01T00:00:00Z",' +
        '"generatorURL":"http://prom/graph?orgId=3","fingerprint":"b732b30e7f7c58d4",' +
        '"silenceURL":"http://am/alerting/silence/new?alertmanager=grafana\\u0026matcher=__alert_rule_uid__%3Drule\\u0026matcher=instance%3Da\\u0026orgId=3",' +
        '"dashboardURL":"http://grafana/d/dash?from=1795304400500\\u0026orgId=3\\u0026to=1795308430000",' +
        '"panelURL":"http://grafana/d/dash?from=1795304400500\\u0026orgId=3\\u0026to=1795308430000\\u0026viewPanel=2",' +
        '"ruleUID":"rule","values":{"A":1.5},"valueString":"A=1.5","imageURL":"http://image","orgId":3}],' +
        '"groupLabels":{"alertname":"Down"},"commonLabels":{"alertname":"Down","instance":"a"},' +
        '"commonAnnotations":{"summary":"a is down"},"externalURL":"http://am","appVersion":"12.1.0","version":"1",' +
        '"groupKey":"{}:{alertname=\\"Down\\"}","truncatedAlerts":0,"orgId":3,"title":"T firing","state":"alerting","message":"M 1.5"}',
    );
  });

  it('sends the body of the payload template with its variables', async () => {
    const payload = { template: '{{ .Vars.team }} {{ .Status }}', vars: { team: 'web' } };
    const { sent } = await exchangeWith(webhook, { url: URL, httpMethod: 'PUT', payload });
    expect(sent[0]).toMatchObject({ method: 'PUT', body: 'web firing' });
  });

  it('signs the body, together with the time if a timestamp header is configured', async () => {
    const payload = { template: 'body' };
    const hmacConfig = { secret: 'key' };
    const plain = await exchangeWith(webhook, { url: URL, payload, hmacConfig });
    // printf body | openssl dgst -sha256 -hmac key
    expect(plain.sent[0]?.headers).toMatchObject({
      'X-Grafana-Alerting-Signature': '515aae133b435d4000956731f68ae5cf5eb85d4f0dc6a546d2bfcd3595ec1ae1',
    });
    const timed = await exchangeWith(webhook, {
      url: URL,
      payload,
      hmacConfig: { ...hmacConfig, header: 'X-S', timestampHeader: 'X-T' },
    });
    // printf 1795308430:body | openssl dgst -sha256 -hmac key
    expect(timed.sent[0]?.headers).toMatchObject({
      'X-S': '419439702fcba212a05f22ec9d59a34a85e8db4a1ef12a93ca1e7d381ed97f19',
      'X-T': '1795308430',
    });
  });

  it('supports passwords, tokens, headers and certificates', async () => {
    const basic = await exchangeWith(webhook, {
      url: URL,
      username: 'me',
      password: 'secret',
      headers: { 'X-Team': 'web' },
      tlsConfig: { insecureSkipVerify: true, caCertificate: 'PEM' },
    });
    expect(basic.sent[0]).toMatchObject({
      headers: { Authorization: 'Basic bWU6c2VjcmV0', 'X-Team': ['web'] },
      connection: { tls: { caPem: 'PEM', isUnverified: true } },
    });
    const token = await exchangeWith(webhook, { url: URL, authorization_credentials: 'abc' });
    expect(token.sent[0]?.headers).toMatchObject({ Authorization: 'Bearer abc' });
  });

  it('fetches an OAuth 2.0 token', async () => {
    const oauth2 = { client_id: 'id', client_secret: 's', token_url: 'http://tokens/', scopes: ['a', 'b'] };
    const { sent } = await exchangeWith(
      webhook,
      { url: URL, http_config: { oauth2 } },
      {
        answer: ({ url }) => ({
          status: 200,
          body: url === 'http://tokens/' ? '{"access_token":"t","expires_in":60}' : '',
        }),
      },
    );
    expect(sent.map(({ url }) => url)).toEqual(['http://tokens/', URL]);
    expect(sent[1]?.headers).toMatchObject({ Authorization: 'Bearer t' });
  });

  it('sends nothing to grafana://noop', async () => {
    const { sent, delivery } = await exchangeWith(webhook, { url: 'grafana://noop' });
    expect([sent.length, delivery.status]).toEqual([0, 'delivered']);
  });

  it('waits at most 30 seconds for an answer', async () => {
    const { sent } = await exchangeWith(webhook, { url: URL }, { timeoutMs: 300_000 });
    expect(sent[0]?.timeoutMs).toBe(30_000);
  });
});
