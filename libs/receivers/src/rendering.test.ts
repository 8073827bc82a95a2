/** A spent budget costs the template, never the message. */
import { readYaml } from '@tocsin/runtime';
import { TemplateReserve, watchTemplateWork } from '@tocsin/templates';
import { expect, it } from 'vitest';
import { integrations } from './integrations.ts';
import { bodiesOf, exchangeWith, requestWith, type NotifyOptions } from './testing/fixtures.ts';

const ENDLESS = '{{ range $i := 2000000 }}{{ $x := printf "%d" $i }}{{ end }}';

function send(type: string, settings: object, options: NotifyOptions = {}): ReturnType<typeof exchangeWith> {
  const definition = integrations.get(type);
  if (definition === undefined) throw new Error(`no integration ${type}`);
  const templateReserve = new TemplateReserve(0);
  return exchangeWith(definition, settings, { readDocument: readYaml, templateReserve, ...options });
}

it('sends a message with 1,000 endless texts to its templated address, and reports ten of them', async () => {
  const isExcessive = watchTemplateWork(50_000);
  const payload = Array.from({ length: 1000 }, () => ENDLESS);
  const { delivery, sent } = await send('webhook', { url: 'http://sink.test/{{ .Status }}', payload });
  expect(isExcessive()).toBe(false);
  expect(delivery.status).toBe('delivered');
  expect(delivery.templateFailures).toHaveLength(10);
  expect(sent[0]?.url).toBe('http://sink.test/firing');
  expect(bodiesOf(sent)[0]?.['999']).toMatch(/^\[FIRING:1\] Down .*too much work/);
});

it('renders the other texts of a message with one endless text', async () => {
  const { sent } = await send('slack', {
    api_url: 'http://sink.test/',
    title: ENDLESS,
    text: 'Now {{ .Status }}',
    channel: '#{{ .Status }}',
  });
  expect(bodiesOf(sent)[0]).toMatchObject({
    channel: '#firing',
    attachments: [
      {
        title: expect.stringContaining('[FIRING:1] Down'),
        text: expect.stringMatching(/^Now firing\s+This is a default text/),
      },
    ],
  });
});

it('sends to the templated channel although the texts before it have spent their budget', async () => {
  const { sent } = await send('mattermost', {
    webhook_url: 'http://sink.test/',
    fields: Array.from({ length: 50 }, () => ({ title: 'Log', value: ENDLESS })),
    channel: '{{ .Status }}',
  });
  expect(bodiesOf(sent)[0]).toMatchObject({ channel: 'firing' });
});

it('sends the first alerts of a group that is too large even for the default text', async () => {
  const annotations = [{ name: 'summary', value: 'x'.repeat(20_000) }];
  const alerts = Array.from({ length: 600 }, () =>
    requestWith().alerts.map((alert) => ({ ...alert, annotations })),
  ).flat();
  const { delivery, sent } = await send(
    'discord',
    { webhook_url: 'http://sink.test/' },
    { request: requestWith({ alerts }) },
  );
  expect(delivery.status).toBe('delivered');
  expect(delivery.templateFailures).toContain('message shows 100 of 600 alerts');
  expect(String(sent[0]?.body)).toContain('[FIRING:600]');
});
