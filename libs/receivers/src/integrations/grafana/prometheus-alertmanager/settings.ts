import { settingMap, checkHttpUrl } from '@tocsin/config-files';
import { AppError } from '@tocsin/kernel';
import type { IntegrationSchema } from '../../../settings/setting-rows.ts';
import { httpConfigOf } from '../../../settings/grafana/http-settings.ts';

const prometheusAlertmanagerSettings = {
  url: {
    type: 'text',
    isRequired: true,
    doc: 'Addresses, separated by commas. The alerts are sent to all of them, and retried for those that did not accept them.',
  },
  basicAuthUser: { type: 'text', doc: 'Credentials for basic authentication.' },
  basicAuthPassword: { type: 'text', isSecret: true, doc: 'Credentials for basic authentication.' },
} as const;

export const prometheusAlertmanager: IntegrationSchema<typeof prometheusAlertmanagerSettings> = {
  name: 'prometheus-alertmanager',
  title: 'Alertmanager',
  dialect: 'grafana',
  doc: 'Sends the alerts to other Alertmanagers. There they expire after a day unless they are sent again or resolved.',
  example: { url: 'http://alertmanager:9093' },
  destination: { endpoint: ['url'], recipients: [] },
  sendResolved: true,
  settings: prometheusAlertmanagerSettings,
  httpConfig: (settings) =>
    httpConfigOf(
      settingMap([
        ['username', settings.get('basicAuthUser')],
        ['password', settings.get('basicAuthPassword')],
      ]),
    ),
  check(settings, owner) {
    const list = settings.get('url');
    for (const url of typeof list === 'string' ? alertmanagerUrls(list) : [])
      try {
        checkHttpUrl(url);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        owner.fail(`url: ${error.message}`);
      }
  },
};

export const alertmanagerUrls = (list: string): readonly string[] =>
  list
    .split(',')
    .map((url) => url.trim().replace(/\/+$/, ''))
    .filter((url) => url !== '');
