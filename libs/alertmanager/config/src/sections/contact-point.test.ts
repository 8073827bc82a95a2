import { readYaml } from '@tocsin/runtime';
import { documentOf, type JsonValue } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import type { Configuration } from '../configuration.ts';
import { maskedSettings } from '../grafana/edited-contact-points.ts';
import { loadConfiguration } from '../load.ts';

const load = (receiver: Readonly<Record<string, JsonValue>>): Configuration =>
  loadConfiguration(documentOf({ route: { receiver: 'r' }, receivers: [{ name: 'r', ...receiver }] }), '', {
    mode: 'fallback',
  });
const contactPoint = (...integrations: readonly JsonValue[]): Configuration =>
  load({ grafana_managed_receiver_configs: integrations });
const webhook = (settings: JsonValue, more: Readonly<Record<string, JsonValue>> = {}): JsonValue => ({
  uid: 'u',
  name: 'r',
  type: 'webhook',
  settings,
  ...more,
});

describe('a contact point of Grafana', () => {
  it('has the type of Grafana in the log, its number among integrations of this type, and its own code', () => {
    const url = { url: 'http://hook' };
    const oncall = { type: 'oncall', settings: url };
    expect(
      contactPoint(webhook(url), oncall, webhook(url, { disableResolveMessage: true })).receivers[0]
        ?.integrations,
    ).toMatchObject([
      { type: 'grafana/webhook', integration: 'webhook', index: 0, sendResolved: true },
      { type: 'grafana/oncall', integration: 'oncall', index: 0 },
      { type: 'grafana/webhook', integration: 'webhook', index: 1, sendResolved: false },
    ]);
  });

  it('says how a misspelt key is written', () => {
    const secret = { type: 'slack', settings: {}, secure_settings: { url: 'http://slack' } };
    expect(() => contactPoint(secret)).toThrow('field "secure_settings" is ignored; write secureSettings');
    const { warnings } = contactPoint(webhook({ url: 'http://hook' }, { disable_resolve_message: true }));
    expect(warnings).toEqual([
      expect.stringContaining('"disable_resolve_message" is ignored; write disableResolveMessage'),
    ]);
  });

  it('reports uploadImage of Pushover only if it asks for images', () => {
    const warningsWith = (uploadImage: boolean): readonly string[] =>
      contactPoint({ type: 'pushover', settings: { userKey: 'a', apiToken: 'b', uploadImage } }).warnings;
    expect(warningsWith(false)).toEqual([]);
    expect(warningsWith(true)).toEqual([expect.stringContaining('"uploadImage"')]);
  });

  it('refuses secrets that an export has masked, unless a secure setting replaces them', () => {
    const settings = { url: 'http://hook', hmacConfig: { secret: '[REDACTED]' } };
    expect(() => contactPoint(webhook(settings))).toThrow(/hmacConfig\.secret.*\[REDACTED\].*decrypt=true/);
    expect(() =>
      contactPoint(webhook(settings, { secureSettings: { 'hmacConfig.secret': 'key' } })),
    ).not.toThrow();
  });

  it('accepts numbers and booleans as strings, and prefers secure settings to plain ones', () => {
    const settings = {
      url: 'http://hook',
      maxAlerts: '5',
      password: 'old',
      tlsConfig: { insecureSkipVerify: 'true' },
    };
    const secureSettings = { password: 'new', 'tlsConfig.caCertificate': 'PEM', 'hmacConfig.secret': 'key' };
    expect(
      contactPoint(webhook({ ...settings, username: 'me' }, { secureSettings })).receivers[0]?.integrations,
    ).toMatchObject([
      {
        settings: {
          maxAlerts: 5,
          password: 'new',
          tlsConfig: { insecureSkipVerify: true, caCertificate: 'PEM' },
          hmacConfig: { secret: 'key', header: 'X-Grafana-Alerting-Signature' },
        },
      },
    ]);
  });

  it('finds its type and settings in upper and lower case, and prefers the exact name', () => {
    const settings = {
      URL: 'http://other',
      url: 'http://hook',
      MaxAlerts: 5,
      TLSConfig: { InsecureSkipVerify: true },
    };
    const { receivers, warnings } = contactPoint({ type: 'WebHook', settings });
    expect(warnings).toEqual([expect.stringContaining('setting "URL" has no effect, because url is set')]);
    expect(receivers[0]?.integrations).toMatchObject([
      {
        type: 'grafana/webhook',
        settings: { url: 'http://hook', maxAlerts: 5, tlsConfig: { insecureSkipVerify: true } },
      },
    ]);
    const point = {
      uid: 'u',
      name: 'r',
      type: 'WebHook',
      disableResolveMessage: false,
      settings: { Password: 'x' },
    };
    expect(maskedSettings(point)).toEqual({ Password: '[REDACTED]' });
  });

  it.each<readonly [string, JsonValue, object]>([
    ['telegram', { bottoken: 't', chatid: 1, parse_mode: 'html' }, { parse_mode: 'HTML' }],
    ['webex', { api_url: 'http://incoming' }, { api_url: 'http://incoming' }],
    ['webhook', { url: 'http://hook', username: 'me', authorization_credentials: 't' }, { username: 'me' }],
    [
      'jira',
      { api_url: 'http://jira', api_token: 't', project: 'P', issue_type: 'Bug', fields: { a: { id: 1 } } },
      { fields: { a: '{"id":1}' } },
    ],
  ])('accepts what Grafana accepts: %s %j', (type, settings, expected) => {
    const { receivers } = contactPoint({ type, settings, disableResolveMessage: 'true' });
    expect(receivers[0]?.integrations).toMatchObject([{ sendResolved: false, settings: expected }]);
  });

  it('cannot name files, but uses the file with the mail password from the global section', () => {
    const settings = { addresses: 'a@x.test', auth_secret_file: '/etc/shadow' };
    const document = {
      global: { smtp_smarthost: 'mail:25', smtp_auth_password_file: '/run/smtp' },
      route: { receiver: 'r' },
      receivers: [{ name: 'r', grafana_managed_receiver_configs: [{ type: 'email', settings }] }],
    };
    const { receivers } = loadConfiguration(documentOf(document), '', { mode: 'fallback' });
    expect(receivers[0]?.integrations[0]?.files).toEqual([
      { path: ['auth_password_file'], file: '/run/smtp' },
    ]);
  });

  it('ignores unknown settings with a warning', () => {
    const { receivers, warnings } = contactPoint(
      webhook({ url: 'http://hook', colour: 'red', constructor: '' }),
    );
    expect(receivers[0]?.integrations[0]?.settings).not.toHaveProperty('colour');
    expect(warnings).toEqual([
      'receivers[0].grafana_managed_receiver_configs[0].settings: setting "colour" is unknown and has no effect',
    ]);
  });

  it('is rendered as written with masked secrets, and can be loaded again', () => {
    const { rendered } = contactPoint(
      webhook({ url: 'http://hook', username: 'me' }, { secureSettings: { password: 'x' } }),
    );
    expect(rendered).toContain(`  grafana_managed_receiver_configs:
  - uid: u
    name: r
    type: webhook
    disableResolveMessage: false
    settings:
      url: <secret>
      username: me
      password: <secret>
`);
    expect(loadConfiguration(readYaml(rendered), '', { mode: 'fallback' }).rendered).toBe(rendered);
  });

  it('is an integration of Alertmanager when it has a version like v0mimir1', () => {
    const settings = { url: 'http://hook', max_alerts: 2 };
    expect(
      contactPoint(
        webhook(settings, {
          version: 'v0mimir1',
          secureSettings: { 'http_config.basic_auth.password': 'x' },
        }),
      ).receivers[0]?.integrations,
    ).toMatchObject([
      { type: 'webhook', settings: { max_alerts: 2, http_config: { basic_auth: { password: 'x' } } } },
    ]);
  });

  it.each([
    [webhook({}), 'settings: missing url'],
    [
      webhook({ url: 'http://h', maxAlerts: 'many' }),
      'settings.maxAlerts: expected a whole number, found "many"',
    ],
    [webhook({ url: 'http://h', headers: { 'Proxy-Foo': 'x' } }), 'header "Proxy-Foo" is not allowed'],
    [{ type: 'fax', settings: {} }, `type "fax" is not supported; expected one of`],
    [{ type: 'webhook' }, 'missing settings'],
  ])('is rejected with the name of the wrong field: %j', (integration, message) => {
    expect(() => contactPoint(integration)).toThrow(message);
  });

  it('cannot be combined with the lists of Alertmanager in one receiver', () => {
    expect(() =>
      load({
        webhook_configs: [{ url: 'http://hook' }],
        grafana_managed_receiver_configs: [webhook({ url: 'http://hook' })],
      }),
    ).toThrow('cannot be combined with webhook_configs in one receiver');
  });
});
