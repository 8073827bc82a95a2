import { AppError } from '@tocsin/kernel';
import { documentOf } from '@tocsin/settings';
import { describe, expect, it } from 'vitest';
import { loadConfiguration, type LoadOptions } from './load.ts';

const VARIABLES: Readonly<Record<string, string>> = {
  TOKEN: 'hunter2',
  HOST: 'mail',
  MAX: '5',
  NOTHING: 'null',
  AGAIN: '${TOKEN}',
};
const environment = (name: string): string | undefined => VARIABLES[name];

function load(integrations: object, global: object = {}, options: Partial<LoadOptions> = { environment }) {
  const written = { global, route: { receiver: 'r' }, receivers: [{ name: 'r', ...integrations }] };
  return loadConfiguration(documentOf(written), '', { mode: 'fallback', ...options });
}
const settingsOf = (...given: Parameters<typeof load>): unknown =>
  load(...given).receivers[0]?.integrations[0]?.settings;

describe('${NAME}', () => {
  it('is replaced in secrets, addresses, file names and all other settings that are not templates', () => {
    const http_config = { basic_auth: { username: '${HOST}', password: '${NOTHING}' } };
    const webhook = { url: 'https://${HOST}/${TOKEN}', max_alerts: 0, http_config };
    expect(settingsOf({ webhook_configs: [webhook] })).toMatchObject({
      url: 'https://mail/hunter2',
      http_config: { basic_auth: { username: 'mail', password: 'null' } },
    });
    expect(settingsOf({ webhook_configs: [{ url_file: '/run/${HOST}/url' }] })).toMatchObject({
      url_file: '/run/mail/url',
    });
    const { rendered } = load({}, { smtp_smarthost: '${HOST}:25', smtp_auth_password: '${TOKEN}' });
    expect(rendered).toContain('smtp_smarthost: mail:25');
    expect(rendered).not.toContain('hunter2');
  });

  it('is not replaced in message texts, as in Alertmanager', () => {
    const slack = {
      api_url: 'https://slack/${TOKEN}',
      title: 'kubectl logs ${POD}',
      text: '$${POD} ${{ .Status }}',
    };
    expect(settingsOf({ slack_configs: [slack] })).toMatchObject({
      api_url: 'https://slack/hunter2',
      title: 'kubectl logs ${POD}',
      text: '$${POD} ${{ .Status }}',
    });
  });

  it.each([
    ['$${TOKEN}', '${TOKEN}'],
    ['${AGAIN}', '${TOKEN}'],
    ['$TOKEN ${1} ${} ${a-b} $$ 100$', '$TOKEN ${1} ${} ${a-b} $$ 100$'],
  ])('%s as a password is %s', (written, password) => {
    const webhook = { url: 'http://a/', http_config: { basic_auth: { username: 'u', password: written } } };
    expect(settingsOf({ webhook_configs: [webhook] })).toMatchObject({
      http_config: { basic_auth: { password } },
    });
  });

  it('is refused if the variable is not set, and the error explains how to write the literal text', () => {
    const loading = (): unknown => load({ webhook_configs: [{ url: 'http://a/${MISSING}' }] });
    expect(loading).toThrow(AppError);
    expect(loading).toThrow(
      /^line 1, column 1: the environment variable MISSING is not set; write \$\$\{MISSING\} for the literal text$/,
    );
  });

  it('is accepted as a secret when the configuration is checked on another machine', () => {
    expect(settingsOf({ webhook_configs: [{ url: '${URL}' }] }, {}, {})).toMatchObject({ url: '<secret>' });
  });

  it('is not replaced in contact points of Grafana, which people can edit remotely', () => {
    const point = { type: 'webhook', settings: { url: 'http://a/${TOKEN}' } };
    expect(settingsOf({ grafana_managed_receiver_configs: [point] })).toMatchObject({
      url: 'http://a/${TOKEN}',
    });
  });
});
