/**
 * Reads `http_config` (tests/conformance/spec/integrations.md 3), which says how to send HTTP requests. http-sender.ts applies it.
 */
import { AppError } from '@tocsin/kernel';
import type { JsonSettings } from '@tocsin/settings';
import type { Sigv4Settings } from './aws/credentials.ts';
import { parseHttpUrl } from './http-url.ts';
import type { HttpConfigDeps } from './context.ts';
import { readProxy, type Proxy } from './proxy.ts';
import { secretOf, type SecretSource } from './secret-source.ts';
import { readTlsConfig, type TlsConfig } from './tls-config.ts';

export interface ConnectionConfig {
  readonly tls: TlsConfig | undefined;
  readonly proxy: Proxy | undefined;
}

export interface Oauth2Config {
  readonly clientId: string;
  readonly clientSecret: SecretSource | undefined;
  readonly tokenUrl: string;
  readonly scopes: readonly string[];
  /** Additional fields of the token request. */
  readonly endpointParams: readonly (readonly [name: string, value: string])[];
  readonly connection: ConnectionConfig;
}

export interface Sigv4Config extends Sigv4Settings, HttpConfigDeps {
  readonly region: string;
  readonly service: string;
}

export type Authorization =
  | {
      readonly kind: 'basic';
      readonly username: SecretSource | undefined;
      readonly password: SecretSource | undefined;
    }
  | { readonly kind: 'token'; readonly type: string; readonly credentials: SecretSource | undefined }
  | { readonly kind: 'oauth2'; readonly oauth2: Oauth2Config }
  | { readonly kind: 'sigv4'; readonly sigv4: Sigv4Config };

export interface HttpConfig {
  readonly authorization: Authorization | undefined;
  readonly headers: readonly (readonly [name: string, values: readonly SecretSource[]])[];
  readonly followRedirects: boolean;
  readonly connection: ConnectionConfig;
}

const DEFAULTS: HttpConfig = {
  authorization: undefined,
  headers: [],
  followRedirects: true,
  connection: { tls: undefined, proxy: undefined },
};

/** Returns the defaults if there are no settings. Throws AppError `invalid`, which names the field. */
export function readHttpConfig(settings: JsonSettings | undefined, deps: HttpConfigDeps): HttpConfig {
  if (settings === undefined) return DEFAULTS;
  // Accepted but ignored: we always use HTTP/1.1 (docs/design/decisions/24-connections-behave-like-go.md).
  settings.boolean('enable_http2', true);
  const config: HttpConfig = {
    authorization: readAuthorization(settings, deps),
    headers: readHeaders(settings.object('http_headers')),
    followRedirects: settings.boolean('follow_redirects', true),
    connection: readConnection(settings, deps),
  };
  settings.refuseUnread();
  return config;
}

const readConnection = (settings: JsonSettings, deps: HttpConfigDeps): ConnectionConfig => ({
  tls: readTlsConfig(settings.object('tls_config')),
  proxy: readProxy(settings, deps),
});

function readAuthorization(settings: JsonSettings, deps: HttpConfigDeps): Authorization | undefined {
  const keys = ['basic_auth', 'authorization', 'oauth2', 'sigv4'];
  const [basic, token, oauth2, sigv4] = keys.map((key) => settings.object(key));
  if ([basic, token, oauth2, sigv4].filter((each) => each !== undefined).length > 1) {
    const names = keys.map((key) => settings.at(key)).join(', ');
    throw AppError.invalid(`at most one of ${names} must be configured`);
  }
  if (basic !== undefined) return readBasic(basic);
  if (token !== undefined) return readToken(token);
  if (sigv4 !== undefined) return { kind: 'sigv4', sigv4: readSigv4(sigv4, deps) };
  return oauth2 === undefined ? undefined : { kind: 'oauth2', oauth2: readOauth2(oauth2, deps) };
}

function readBasic(settings: JsonSettings): Authorization {
  const username = secretOf(settings, 'username', 'username_file');
  const password = secretOf(settings, 'password', 'password_file');
  settings.refuseUnread();
  return { kind: 'basic', username, password };
}

function readToken(settings: JsonSettings): Authorization {
  const type = settings.string('type') ?? 'Bearer';
  const credentials = secretOf(settings, 'credentials', 'credentials_file');
  settings.refuseUnread();
  return { kind: 'token', type, credentials };
}

function readOauth2(settings: JsonSettings, deps: HttpConfigDeps): Oauth2Config {
  const [clientId, tokenUrl] = [settings.string('client_id'), settings.string('token_url')];
  if (clientId === undefined) throw AppError.invalid(`${settings.at('client_id')} must be configured`);
  if (tokenUrl === undefined) throw AppError.invalid(`${settings.at('token_url')} must be configured`);
  parseHttpUrl(tokenUrl);
  const params = settings.object('endpoint_params');
  const config: Oauth2Config = {
    clientId,
    tokenUrl,
    clientSecret: secretOf(settings, 'client_secret', 'client_secret_file'),
    scopes: settings.strings('scopes'),
    endpointParams: params?.keys.map((name) => [name, params.string(name) ?? ''] as const) ?? [],
    connection: readConnection(settings, deps),
  };
  settings.refuseUnread();
  return config;
}

/** The names are those of Prometheus. */
function readSigv4(settings: JsonSettings, { environment }: HttpConfigDeps): Sigv4Config {
  const text = (key: string): string => settings.string(key) ?? '';
  const config: Sigv4Config = {
    region: text('region'),
    access_key: text('access_key'),
    secret_key: text('secret_key'),
    profile: text('profile'),
    role_arn: text('role_arn'),
    external_id: text('external_id'),
    service: text('service_name') || 'aps',
    environment,
  };
  settings.refuseUnread();
  if ((config.access_key === '') !== (config.secret_key === ''))
    throw AppError.invalid(`${settings.path}: access_key and secret_key must be configured together`);
  return config;
}

function readHeaders(settings: JsonSettings | undefined): HttpConfig['headers'] {
  if (settings === undefined) return [];
  return settings.keys.map((name) => {
    const header = settings.object(name);
    if (header === undefined) return [name, []] as const;
    const values: readonly SecretSource[] = [
      ...header.strings('values').map((text) => ({ text })),
      ...header.strings('secrets').map((text) => ({ text })),
      ...header.strings('files').map((file) => ({ file })),
    ];
    header.refuseUnread();
    return [name, values] as const;
  });
}
