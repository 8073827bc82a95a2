/**
 * @module transport/web/web-config
 *
 * Validates `--web.config.file`, which has the format of Prometheus' exporter-toolkit
 * (tests/conformance/spec/alertmanager.md 7.6). It works on document nodes, so that every error is reported with its
 * line. It does not read other files: a certificate is a path or a text, and `web-tls.ts` loads it.
 *
 * Unknown fields are errors, because each field protects something and a typo must not be ignored. Error
 * messages never contain a key or a hash.
 */
import { AppError, tlsVersions, type TlsVersion } from '@tocsin/kernel';
import { Field, DocumentErrors, parseGoDurationMs, type DocNode } from '@tocsin/settings';
import { clientAuths, cipherSuites, curves, type ClientAuth } from './tls-names.ts';

/**
 * A certificate or key: either the PEM text itself or the path of its file. `field` is its place in the
 * configuration.
 */
export interface Pem {
  readonly field: Field;
  readonly isFile: boolean;
  readonly text: string;
}

export interface WebTls {
  readonly certificate: Pem;
  readonly key: Pem;
  /** If missing, public certificate authorities are trusted. */
  readonly clientCa: Pem | undefined;
  readonly clientAuth: ClientAuth;
  /** If not empty, the certificate of a client must contain one of these names. */
  readonly allowedSans: readonly string[];
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Names as in OpenSSL. If empty, its defaults are used. */
  readonly cipherSuites: readonly string[];
  readonly isServerOrderPreferred: boolean;
  readonly curves: readonly string[];
}

export interface RateLimit {
  /** The time between two requests after the burst is used up. */
  readonly intervalMs: number;
  readonly burst: number;
}

export interface WebConfig {
  /** Undefined for unencrypted HTTP. */
  readonly tls: WebTls | undefined;
  readonly isHttp2: boolean;
  /** Headers for every response. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The bcrypt hash of each user. If empty, no login is required. */
  readonly users: ReadonlyMap<string, string>;
  readonly rateLimit: RateLimit | undefined;
}

const WEB_USERS_MAX = 10_000;
const LIST_MAX = 1_000;

/**
 * Throws AppError `invalid` with all errors, one per line: `line 2, column 3: tls_server_config.cert_file:
 * …`.
 */
export function readWebConfig(document: DocNode): WebConfig {
  const errors = new DocumentErrors();
  const root = Field.root(document, errors).object([
    'tls_server_config',
    'http_server_config',
    'basic_auth_users',
    'rate_limit',
  ]);
  const http = root?.http_server_config?.object(['http2', 'headers']);
  const config: WebConfig = {
    tls: root?.tls_server_config === undefined ? undefined : readServerTls(root.tls_server_config),
    isHttp2: http?.http2?.boolean() ?? true,
    headers: http?.headers === undefined ? [] : readHeaders(http.headers),
    users: root?.basic_auth_users === undefined ? new Map() : readUsers(root.basic_auth_users),
    rateLimit: root?.rate_limit === undefined ? undefined : readRateLimit(root.rate_limit),
  };
  errors.throwIfAny();
  return config;
}

/** Returns undefined when the section contains no certificate, or after an error. */
export function readServerTls(field: Field): WebTls | undefined {
  const given = field.object([
    'cert',
    'cert_file',
    'key',
    'key_file',
    'client_auth_type',
    'client_ca',
    'client_ca_file',
    'client_allowed_sans',
    'min_version',
    'max_version',
    'cipher_suites',
    'prefer_server_cipher_suites',
    'curve_preferences',
  ]);
  if (given === undefined) return undefined;
  const certificate = pem('cert', given.cert, given.cert_file);
  const key = pem('key', given.key, given.key_file);
  const clientCa = pem('client_ca', given.client_ca, given.client_ca_file);
  const clientAuth = named(given.client_auth_type, clientAuths) ?? NO_CLIENT_AUTH;
  const minVersion = named(given.min_version, tlsVersions) ?? 'TLSv1.2';
  const maxVersion = named(given.max_version, tlsVersions) ?? 'TLSv1.3';
  if (minVersion > maxVersion) given.min_version?.fail('is above max_version');
  const tls = {
    clientCa,
    clientAuth,
    allowedSans: strings(given.client_allowed_sans),
    minVersion,
    maxVersion,
    cipherSuites: eachNamed(given.cipher_suites, cipherSuites),
    isServerOrderPreferred: given.prefer_server_cipher_suites?.boolean() ?? true,
    curves: eachNamed(given.curve_preferences, curves),
  };
  // As in Prometheus, a section without a certificate means unencrypted HTTP.
  if (
    certificate === undefined &&
    key === undefined &&
    clientCa === undefined &&
    given.client_auth_type === undefined
  )
    return undefined;
  if (clientCa !== undefined && !clientAuth.isAsked)
    clientCa.field.fail(
      'has no effect without client_auth_type, which requires clients to send a certificate',
    );
  if (certificate === undefined) return field.fail('cert_file or cert is missing');
  if (key === undefined) return field.fail('key_file or key is missing');
  return { certificate, key, ...tls };
}

export const NO_CLIENT_AUTH: ClientAuth = { isAsked: false, isRequired: false, isVerified: false };

export function pem(name: string, inline: Field | undefined, file: Field | undefined): Pem | undefined {
  const [text, path] = [inline?.string() ?? '', file?.string() ?? ''];
  if (text !== '' && path !== '') return file?.fail(`and ${name} are both set; remove one`);
  if (path !== '' && file !== undefined) return { field: file, isFile: true, text: path };
  if (text !== '' && inline !== undefined) return { field: inline, isFile: false, text };
  return undefined;
}

/** Returns the value for a name. An empty or missing field means the default. */
export function named<T>(field: Field | undefined, names: ReadonlyMap<string, T>): T | undefined {
  const name = field?.string() ?? '';
  const found = names.get(name);
  if (found !== undefined || name === '') return found;
  const all = [...names.keys()].filter((each) => each !== '').join(', ');
  return field?.fail(`unknown name ${JSON.stringify(name)}; expected one of ${all}`);
}

const eachNamed = (field: Field | undefined, names: ReadonlyMap<string, string>): readonly string[] =>
  items(field).flatMap((item) => named(item, names) ?? []);

const strings = (field: Field | undefined): readonly string[] =>
  items(field).flatMap((item) => item.string() ?? []);

function items(field: Field | undefined): readonly Field[] {
  const found = field?.items() ?? [];
  if (found.length > LIST_MAX) field?.fail(`expected at most ${LIST_MAX} items, found ${found.length}`);
  return found.slice(0, LIST_MAX);
}

/** The headers that can be configured, with their allowed values. An empty list allows any value. */
const HEADERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['Strict-Transport-Security', []],
  ['X-Content-Type-Options', ['nosniff']],
  ['X-Frame-Options', ['deny', 'sameorigin']],
  ['X-XSS-Protection', []],
  ['Content-Security-Policy', []],
]);

function readHeaders(field: Field): WebConfig['headers'] {
  const found: [string, string][] = [];
  for (const [name, value] of field.entries() ?? []) {
    const allowed = HEADERS.get(name);
    const text = value.string();
    if (allowed === undefined)
      value.fail(
        `HTTP header ${JSON.stringify(name)} cannot be configured; expected one of ${[...HEADERS.keys()].join(', ')}`,
      );
    else if (text === undefined) continue;
    else if (allowed.length > 0 && !allowed.includes(text))
      value.fail(`expected one of ${allowed.join(', ')}, found ${JSON.stringify(text)}`);
    else if (!/^[\t\x20-\x7e]*$/.test(text))
      value.fail('expected printable ASCII, because HTTP headers cannot contain anything else');
    else found.push([name, text]);
  }
  return found;
}

/** A cost from 4 to 31, then 22 characters of salt and 31 characters of hash. */
const BCRYPT = /^\$2[aby]\$(?:0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/;

function readUsers(field: Field): ReadonlyMap<string, string> {
  const entries = field.entries() ?? [];
  if (entries.length > WEB_USERS_MAX)
    field.fail(`expected at most ${WEB_USERS_MAX} users, found ${entries.length}`);
  const users = new Map<string, string>();
  for (const [user, value] of entries.slice(0, WEB_USERS_MAX)) {
    const hash = value.string();
    if (hash === undefined) continue;
    if (BCRYPT.test(hash)) users.set(user, hash);
    else value.fail('expected a bcrypt hash, which begins with $2a$, $2b$ or $2y$ and has 60 characters');
  }
  return users;
}

function readRateLimit(field: Field): RateLimit | undefined {
  const given = field.object(['interval', 'burst']);
  const intervalMs = given?.interval?.parsed(goDuration) ?? 0;
  const burst = given?.burst?.integer() ?? 0;
  // As in Prometheus, there is no limit without an interval.
  if (intervalMs === 0) return undefined;
  if (burst < 1)
    return (given?.burst ?? field).fail(
      'burst of at least 1 is needed, because otherwise every request is rejected',
    );
  return { intervalMs, burst };
}

function goDuration(text: string): number {
  const ms = parseGoDurationMs(text);
  if (ms === undefined || ms < 0)
    throw AppError.invalid(`expected a duration like 100ms or 1s, found ${JSON.stringify(text)}`);
  return ms;
}
