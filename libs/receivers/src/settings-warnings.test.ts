import { readYaml } from '@tocsin/runtime';
import { describe, expect, it } from 'vitest';
import { integrations } from './integrations.ts';
import { settingsWarnings } from './settings-warnings.ts';
import { settingsOfExample } from './testing/example-settings.ts';

const warnings = (type: string, settings: object, sendResolved = true): Promise<readonly string[]> =>
  settingsWarnings({ readDocument: readYaml, environment: () => undefined })(
    type,
    JSON.stringify(settings),
    sendResolved,
  );

const mail = { to: 'a@x.test', from: 'am@x.test', smarthost: 'mail.test:25' };

describe('warnings about settings', () => {
  it.each([
    ['email', { ...mail, to: 'a@x.test; b@x.test' }, 'to: expected a mail address like ops@example.com'],
    ['email', { ...mail, to: 'a@x.test, nobody' }, 'to: "nobody" is not a mail address'],
    ['webhook', { url: 'http://h/{{ template "nope" . }}' }, 'template "nope" not defined'],
    [
      'webhook',
      { url: 'http://h/', payload: { a: ['{{ template "nope" . }}'] } },
      'template "nope" not defined',
    ],
    ['pagerduty', { routing_key: 'k', url: 'http://h/', severity: 'page' }, 'severity cannot be "page"'],
    ['pagerduty', { routing_key: 'k', url: 'http://h/', description: '{{ .Nope }}' }, 'field Nope'],
    ['slack', { api_url: 'http://h/', title: '{{ (index .Alerts 1).Status }}' }, 'out of range'],
    [
      'grafana/telegram',
      { bottoken: 'k', chatid: 1, message: '{{ template "nope" . }}' },
      '"nope" not defined',
    ],
  ])('of %s report what would go wrong with %j', async (type, settings, warning) => {
    expect(await warnings(type, settings)).toEqual([expect.stringContaining(warning)]);
  });

  it.each([
    ['email', { ...mail, to: '{{ .CommonLabels.owner_email }}' }],
    ['webhook', { url: '{{ .CommonLabels.webhook_url }}' }],
    ['pagerduty', { routing_key: 'k', url: 'http://h/', severity: '{{ .CommonLabels.level }}' }],
    ['pagerduty', { routing_key: 'k', url: 'http://h/', description: '{{ .CommonAnnotations.summary }}' }],
  ])('of %s do not mention what depends on the labels of alerts, such as %j', async (type, settings) => {
    expect(await warnings(type, settings)).toEqual([]);
  });

  it('say that mail of a contact point needs a mail server', async () => {
    const judge = settingsWarnings({ readDocument: readYaml, hasMailServer: false });
    const about = (settings: object) => judge('grafana/email', JSON.stringify(settings), true);
    expect(await about({ addresses: 'a@x.test' })).toEqual([
      expect.stringMatching(/^no mail server is configured: .*--settings\.file/),
    ]);
    expect(await about({ addresses: 'a@x.test', from: 'b@x.test', smarthost: 'mail.test:25' })).toEqual([]);
    expect(await warnings('grafana/email', { addresses: 'a@x.test' })).toEqual([]);
  });

  it('only use resolved alerts if the integration gets them', async () => {
    const settings = { api_url: 'http://h/', title: '{{ (index .Alerts.Firing 0).Labels.job }}' };
    expect(await warnings('slack', settings, true)).toHaveLength(1);
    expect(await warnings('slack', settings, false)).toEqual([]);
  });

  it('are remembered for settings with the same templates, but not for others', async () => {
    const judge = settingsWarnings({ readDocument: readYaml });
    const about = (settings: object) => judge('email', JSON.stringify({ ...mail, ...settings }), true);
    expect(await about({ to: 'a@x.test' })).toEqual([]);
    expect(about({ to: 'ops@example.test' })).toBe(about({ to: 'a@x.test' }));
    expect(await about({ to: 'ops@example.test; a@x.test' })).toHaveLength(1);
    expect(await about({ text: '{{ .Nope }}' })).toHaveLength(1);
  });

  it.each([...integrations.keys()])('do not exist for the example of %s', async (type) => {
    expect(await warnings(type, settingsOfExample(type))).toEqual([]);
  });
});
