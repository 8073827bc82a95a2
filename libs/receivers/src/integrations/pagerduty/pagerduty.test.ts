import { describe, expect, it } from 'vitest';
import { bodiesOf, exchangeWith, resolvedRequest } from '../../testing/fixtures.ts';
import { pagerduty } from './pagerduty.ts';

const V2 = { routing_key: 'r-key', url: 'https://events.example.com/v2' };

describe('PagerDuty events', () => {
  it('contain the configured optional fields, but no images or links without a URL', async () => {
    const { sent } = await exchangeWith(pagerduty, {
      ...V2,
      client: 'us',
      class: 'ping failure',
      component: 'db',
      group: '{{ .Status }}',
      severity: '{{ if eq .Status "firing" }}critical{{ else }}info{{ end }}',
      images: [{ src: 'https://i/{{ .Status }}', alt: 'a' }, { src: '{{ .CommonLabels.nope }}' }],
      links: [
        { href: '', text: 'x' },
        { href: 'https://l', text: 'runbook' },
      ],
    });
    expect(bodiesOf(sent)[0]).toMatchObject({
      payload: {
        source: 'us',
        severity: 'critical',
        class: 'ping failure',
        component: 'db',
        group: 'firing',
      },
      images: [{ src: 'https://i/firing', alt: 'a', href: '' }],
      links: [{ href: 'https://l', text: 'runbook' }],
    });
  });

  it.each([
    ['{{ .CommonLabels.severity }}', 'error'],
    ['page', 'error'],
    ['Warning', 'warning'],
  ])('only contain severities that PagerDuty accepts: %s becomes %s', async (severity, expected) => {
    const { sent } = await exchangeWith(pagerduty, { ...V2, severity });
    expect(bodiesOf(sent)[0]).toMatchObject({ payload: { severity: expected } });
  });

  it('contain nested custom details, which can also replace the default ones', async () => {
    const details = { num_firing: 'many', nested: { status: '{{ .Status }}', count: '{{ len .Alerts }}' } };
    const { sent } = await exchangeWith(pagerduty, { ...V2, details });
    expect(bodiesOf(sent)[0]).toMatchObject({
      payload: {
        custom_details: {
          num_firing: 'many',
          num_resolved: 0,
          resolved: [],
          nested: { status: 'firing', count: 1 },
        },
      },
    });
  });

  it("are truncated to PagerDuty's limits: long summaries, and details above 512 KB", async () => {
    const { sent } = await exchangeWith(pagerduty, {
      ...V2,
      description: 'x'.repeat(2000),
      details: { large: 'é'.repeat(256_000) },
    });
    expect(bodiesOf(sent)[0]).toMatchObject({
      payload: {
        summary: expect.stringMatching(/^x{950,957}…\n\nThis message is shortened/) as string,
        custom_details: {
          firing: [{ labels: { instance: 'a' } }],
          num_firing: 1,
          large: expect.stringMatching(/^é+…$/) as string,
          shortened: 'This message is shortened; alerts in total: 1 firing, 0 resolved',
        },
      },
    });
  });

  it('are sent without a detail whose template fails, and say so', async () => {
    const { sent, delivery } = await exchangeWith(pagerduty, { ...V2, description: '{{ .Nope }}' });
    expect(delivery).toMatchObject({ status: 'delivered', templateFailures: [expect.any(String)] });
    expect(bodiesOf(sent)[0]).toMatchObject({
      payload: {
        summary: expect.stringMatching(/^\[FIRING:1\] Down[^]*can't evaluate field Nope/) as string,
      },
    });
  });
});

describe('PagerDuty keys', () => {
  it('must not be empty after templating', async () => {
    const settings = { ...V2, routing_key: '{{ .CommonLabels.team_key }}' };
    await expect(exchangeWith(pagerduty, settings)).rejects.toThrow('routing_key is empty after templating');
  });

  it('are masked in errors', async () => {
    const answer = {
      status: 400,
      body: '{"message":"Event object is invalid","errors":["no such key r-key"]}',
    };
    const { delivery } = await exchangeWith(pagerduty, V2, { answer: () => answer });
    expect(delivery).toMatchObject({
      status: 'failed',
      error: 'unexpected status code 400: Event object is invalid: no such key <redacted>',
    });
  });

  it.each([
    [{}, 'missing service or routing key in PagerDuty config'],
    [
      { routing_key: 'a', routing_key_file: '/b' },
      'at most one of routing_key & routing_key_file must be configured',
    ],
  ])('are required exactly once: %j', (settings, message) => {
    expect(() => pagerduty.read(JSON.stringify(settings), {})).toThrow(message);
  });
});

it('names the client in version 1 events only while alerts are firing', async () => {
  const settings = { service_key: 's' };
  const { sent } = await exchangeWith(pagerduty, settings, { request: resolvedRequest() });
  expect(sent[0]?.url).toBe('https://events.pagerduty.com/generic/2010-04-15/create_event.json');
  expect(bodiesOf(sent)[0]).toMatchObject({ event_type: 'resolve', service_key: 's' });
  expect(bodiesOf(sent)[0]).not.toHaveProperty('client');
});
