/** HTTP settings of contact points in Grafana, and their conversion into an `http_config`. */
import { asMap, settingMap, type Setting, type SettingMap } from '@tocsin/config-files';
import type { Field } from '@tocsin/settings';
import type { ObjectRow } from '../setting-rows.ts';

export const tlsConfig = {
  type: 'object',
  doc: 'Certificates as PEM texts.',
  fields: {
    insecureSkipVerify: { type: 'bool', doc: 'Accept any certificate of the server.' },
    caCertificate: {
      type: 'text',
      isSecret: true,
      doc: 'Certificate of the authority that signed the certificate of the server.',
    },
    clientCertificate: { type: 'text', isSecret: true, doc: 'Client certificate.' },
    clientKey: { type: 'text', isSecret: true, doc: 'Key of the client certificate.' },
  },
} as const;

export const credentials = {
  username: { type: 'text', doc: 'Credentials for basic authentication.' },
  password: { type: 'text', isSecret: true, doc: 'Credentials for basic authentication.' },
  authorization_scheme: { type: 'text', doc: 'Scheme in the header `Authorization`. Default: `Bearer`.' },
  authorization_credentials: {
    type: 'text',
    isSecret: true,
    doc: 'Credentials in the header `Authorization`. Cannot be combined with `username` and `password`.',
  },
} as const;

export function checkCredentials(settings: SettingMap, owner: Field): void {
  if (['username', 'password', 'authorization_credentials'].every((name) => settings.has(name)))
    owner.fail('at most one of username and authorization_credentials must be configured');
}

const oauth2: ObjectRow = {
  type: 'object',
  doc: 'Gets a token with client credentials and uses it until it expires.',
  fields: {
    client_id: { type: 'text', isRequired: true, doc: 'Part of the client credentials.' },
    client_secret: { type: 'text', isRequired: true, isSecret: true, doc: 'Part of the client credentials.' },
    token_url: { type: 'url', isRequired: true, doc: 'URL that issues tokens.' },
    scopes: { type: 'texts', doc: 'Requested scopes.' },
    endpoint_params: { type: 'map', isSecret: true, doc: 'Additional fields in the request for a token.' },
    tls_config: tlsConfig,
    proxy_config: {
      type: 'object',
      doc: 'Settings for the request for a token.',
      fields: {
        proxy_url: { type: 'text', isSecret: true, doc: 'Scheme `http`, `https` or `socks5`.' },
        no_proxy: { type: 'text', doc: 'Hosts for which the proxy is not used, separated by commas.' },
        proxy_from_environment: {
          type: 'bool',
          doc: 'Use the environment variables `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.',
        },
        proxy_connect_header: {
          type: 'map',
          isSecret: true,
          doc: 'Headers that are sent to the proxy when it opens a tunnel.',
        },
      },
    },
  },
};

/** The setting `http_config` of Grafana. */
export const httpConfigRow: ObjectRow = {
  type: 'object',
  doc: 'Settings for HTTP.',
  fields: { oauth2 },
};

/** Creates an `http_config` from the settings defined above and from `headers`. */
export function httpConfigOf(settings: SettingMap): SettingMap {
  const [username, password] = [settings.get('username'), settings.get('password')];
  const token = settings.get('authorization_credentials');
  const tokens = asMap(asMap(settings.get('http_config')).get('oauth2'));
  const headers = [...asMap(settings.get('headers'))].map(
    ([name, value]) => [name, settingMap([['values', [value]]])] as const,
  );
  return settingMap([
    ['basic_auth', username === undefined || token !== undefined ? undefined : settingMap([['username', username], ['password', password]])], // prettier-ignore
    ['authorization', token === undefined ? undefined : settingMap([['type', settings.get('authorization_scheme')], ['credentials', token]])], // prettier-ignore
    ['oauth2', tokens.size === 0 ? undefined : oauth2Of(tokens)],
    ['tls_config', tlsOf(settings.get('tlsConfig'))],
    ['http_headers', headers.length === 0 ? undefined : settingMap(headers)],
  ]);
}

function oauth2Of(settings: SettingMap): SettingMap {
  const { tls_config: tls, proxy_config: _, ...own } = Object.fromEntries(settings);
  const headers = [...asMap(asMap(settings.get('proxy_config')).get('proxy_connect_header'))];
  return settingMap([
    ...Object.entries(own),
    ['tls_config', tlsOf(tls)],
    ...asMap(settings.get('proxy_config')),
    [
      'proxy_connect_header',
      headers.length === 0 ? undefined : settingMap(headers.map(([name, value]) => [name, [value]])),
    ],
  ]);
}

function tlsOf(setting: Setting | undefined): SettingMap | undefined {
  if (!(setting instanceof Map)) return undefined;
  const given = setting as SettingMap;
  return settingMap([
    ['insecure_skip_verify', given.get('insecureSkipVerify')],
    ['ca', given.get('caCertificate')],
    ['cert', given.get('clientCertificate')],
    ['key', given.get('clientKey')],
  ]);
}
