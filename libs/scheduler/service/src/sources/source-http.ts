/**
 * Sends requests to a data source over HTTP, with credentials, a timeout, a size limit for answers, and a
 * limit for simultaneous queries.
 */
import { formEscape, HttpSender, readHttpConfig, textOf, uriEscape } from '@tocsin/http-client';
import type { HttpConfig } from '@tocsin/http-client';
import { AppError, messageOf, withTimeout } from '@tocsin/kernel';
import type { Clock, OutboundHttp, Timers } from '@tocsin/kernel';
import { JsonSettings } from '@tocsin/settings';
import type { VariableLookup } from '@tocsin/settings';
import { decodeUtf8 } from '@tocsin/wire';
import type { QueryOptions } from './data-source.ts';
import { Semaphore, type Release } from './semaphore.ts';
import type { SettingValues } from './source-settings.ts';

/** For data sources without links. */
export const requestSettings = {
  url: {
    kind: 'url',
    name: 'url',
    default: '',
    isRequired: true,
    doc: 'URL of the data source, http or https.',
  },
  headers: {
    kind: 'headers',
    name: 'headers',
    default: [],
    doc: 'Additional headers, for example `X-Scope-OrgID`.',
  },
  username: {
    kind: 'string',
    name: 'basic_auth.username',
    default: '',
    doc: 'User for basic authentication.',
  },
  password: { kind: 'string', name: 'basic_auth.password', default: '', doc: 'Password.' },
  bearerToken: {
    kind: 'string',
    name: 'bearer_token',
    default: '',
    doc: 'Token for the header `Authorization: Bearer`.',
  },
  oauth2: {
    kind: 'section',
    name: 'oauth2',
    default: null,
    doc: 'Log in with OAuth 2.0, as in Prometheus: `client_id`, `client_secret` or `client_secret_file`, `token_url`, `scopes`, `endpoint_params`, and `tls_config` and `proxy_url` for the token.',
  },
  sigv4: {
    kind: 'section',
    name: 'sigv4',
    default: null,
    doc: '[Sign requests for AWS](../guides/connections.md#query-a-data-source-at-aws).',
  },
  proxyUrl: { kind: 'string', name: 'proxy_url', default: '', doc: 'URL of a proxy: http, https or socks5.' },
  noProxy: {
    kind: 'string',
    name: 'no_proxy',
    default: '',
    doc: 'Hosts and networks that are reached without `proxy_url`, separated by commas.',
  },
  isProxyFromEnvironment: {
    kind: 'boolean',
    name: 'proxy_from_environment',
    default: false,
    doc: 'Use `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.',
  },
  followRedirects: {
    kind: 'boolean',
    name: 'follow_redirects',
    default: true,
    doc: '[Follow redirects](../guides/connections.md#if-a-data-source-redirects).',
  },
  tlsCa: {
    kind: 'string',
    name: 'tls.ca',
    default: '',
    doc: 'PEM of the certificate authority of the server. Default: those of the system.',
  },
  tlsCertificate: {
    kind: 'string',
    name: 'tls.certificate',
    default: '',
    doc: 'PEM of the client certificate.',
  },
  tlsKey: { kind: 'string', name: 'tls.key', default: '', doc: 'PEM of the key of the client certificate.' },
  tlsServerName: {
    kind: 'string',
    name: 'tls.server_name',
    default: '',
    doc: 'Expected name in the certificate of the server. Default: the host in `url`.',
  },
  isUnverified: {
    kind: 'boolean',
    name: 'tls.insecure_skip_verify',
    default: false,
    doc: 'Accept any certificate.',
  },
  answerBytesMax: {
    kind: 'count',
    name: 'max_answer_bytes',
    default: 16_777_216,
    doc: 'Maximum size of an answer. If it is larger, the query fails.',
  },
} as const;

export const httpSettings: typeof requestSettings & {
  readonly externalUrl: {
    readonly kind: 'url';
    readonly name: string;
    readonly default: string;
    readonly doc: string;
  };
} = {
  ...requestSettings,
  externalUrl: {
    kind: 'url',
    name: 'external_url',
    default: '',
    doc: 'Base URL for links in alerts. Default: `url` without the password.',
  },
};

/** For types whose servers accept queries with both methods. */
export const methodSetting = {
  kind: 'string',
  name: 'http_method',
  form: { pattern: '^([Gg][Ee][Tt]|[Pp][Oo][Ss][Tt])$', expected: 'GET or POST' },
  doc: 'Method of queries: `GET` or `POST`. Long queries need `POST`.',
} as const;

type HttpValues = SettingValues<typeof requestSettings>;

export interface HttpDeps {
  readonly http: OutboundHttp;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Has the environment for proxies and AWS, and the files with secrets. */
  readonly variables: VariableLookup;
  /** Waits for one of the connections to a server that tenants share. Rejects with AppError `deadline`. */
  readonly acquireConnection?: (url: string, options: QueryOptions, what: string) => Promise<Release>;
}

const REASON_LENGTH = 200;
const FORM_TYPE = 'application/x-www-form-urlencoded';

export type Fields = Readonly<Record<string, string>>;

interface SourceRequest {
  readonly method: 'GET' | 'POST';
  /** Appended to the URL of the data source. */
  readonly path: string;
  /** Sent in the URL, also with POST. */
  readonly query?: readonly (readonly [name: string, value: string])[];
  /** Sent as a form with POST, and in the URL with GET. The function gets the timeout. */
  readonly fields?: (timeoutMs: number) => readonly (readonly [name: string, value: string])[];
  /** The default is JSON. */
  readonly accept?: string;
  /** Sent with POST instead of the fields. By default, its type is that of a form. */
  readonly content?: {
    readonly bytes: Uint8Array;
    readonly type?: string;
    readonly headers?: Readonly<Record<string, string>>;
  };
}

export class SourceHttp {
  /** Identifies the data source in errors. */
  readonly what: string;
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #sender: HttpSender;
  readonly #answerBytesMax: number;
  readonly #semaphore: Semaphore;
  readonly #deps: HttpDeps;

  constructor(name: string, concurrentMax: number, values: HttpValues, deps: HttpDeps) {
    this.what = `data source ${name}`;
    this.#url = values.url;
    this.#headers = Object.fromEntries(values.headers);
    this.#sender = new HttpSender(httpConfigOf(values, deps.variables));
    this.#answerBytesMax = values.answerBytesMax;
    this.#semaphore = new Semaphore(concurrentMax, deps);
    this.#deps = deps;
  }

  /**
   * Returns the status and the text of the answer. Rejects with AppError `unavailable`, `deadline` or
   * `limit`.
   */
  async send(
    { accept = 'application/json', content, fields, method, path, query = [] }: SourceRequest,
    options: QueryOptions,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const { clock, http, timers, variables } = this.#deps;
    const timeoutMs = Math.round(options.timeoutMs);
    const release = await this.#semaphore.acquire(options, this.what);
    let releaseConnection: Release | undefined;
    let isAnswered = false;
    try {
      releaseConnection = await this.#deps.acquireConnection?.(this.#url, options, this.what);
      const isPost = method === 'POST';
      const all = [...(fields?.(timeoutMs) ?? []), ...(options.request?.params ?? [])];
      // In a URL, a plus sign for a space would be ambiguous in a signature.
      const search = encoded(isPost ? query : [...all, ...query], uriEscape);
      // A header that the client also sets would be sent twice if its name were spelled differently.
      const given = { ...this.#headers, ...options.request?.headers };
      if (isPost) delete given['content-type'];
      const { authorization, 'user-agent': agent = 'Tocsin', ...others } = given;
      const request = {
        method,
        url: `${this.#url}${path}${search === '' ? '' : `?${search}`}`,
        headers: {
          'User-Agent': agent,
          ...(options.traceparent === '' ? {} : { traceparent: options.traceparent }),
          ...(isPost ? { 'Content-Type': content?.type ?? FORM_TYPE, ...content?.headers } : {}),
        },
        secretHeaders: {
          accept,
          ...others,
          ...(authorization === undefined ? {} : { Authorization: authorization }),
        },
        body: isPost ? (content?.bytes ?? encoded(all, formEscape)) : undefined,
        answerBytesMax: this.#answerBytesMax,
        bodyTimeoutMs: timeoutMs,
      };
      const readSecret = (file: string): Promise<string> => readFile(file, variables);
      const context = { clock, http, readSecret, deadline: clock.mono() + timeoutMs };
      const sent = this.#sender.send(request, context);
      const answer = await withTimeout(timers, timeoutMs, this.what, sent);
      isAnswered = answer.status < 500;
      // Such an answer may look like an empty result, which would resolve alerts.
      if (answer.lostBody !== undefined)
        throw new AppError(
          'unavailable',
          `${this.what}: the server redirected the POST to a GET (check its url and credentials)`,
        );
      const { status } = answer;
      if (status !== 401 && status !== 403) return { status, text: decodeUtf8(answer.body) };
      const reason = `HTTP ${status}: ${textOf(answer).trim().slice(0, REASON_LENGTH)}`;
      throw new AppError('unavailable', `${this.what}: ${reason} (check its credentials and headers)`, {
        facts: { refusedWith: status },
      });
    } catch (cause) {
      if (!(cause instanceof AppError) || cause.message.startsWith(this.what)) throw cause;
      const advice =
        cause.code === 'unavailable' ? ' (check its url, and whether the server is running)' : '';
      // Missing credentials and redirect loops affect all rules, so they must count as an outage.
      const code = cause.code === 'deadline' || cause.code === 'limit' ? cause.code : 'unavailable';
      throw new AppError(code, `${this.what}: ${cause.message}${advice}`, { cause });
    } finally {
      releaseConnection?.(isAnswered);
      release(isAnswered);
    }
  }

  /**
   * Replaces `DataSource.size` if we can only check whether the server answers. Rejects with AppError `unavailable` if it
   * does not, or only a proxy in front of it.
   */
  async probe(path: string, options: QueryOptions): Promise<1> {
    const { status } = await this.send({ method: 'GET', path, accept: '*/*' }, options);
    if (status >= 500) throw new AppError('unavailable', `${this.what}: HTTP ${status}`);
    return 1;
  }
}

const encoded = (fields: readonly (readonly string[])[], escape: (text: string) => string): string =>
  fields.map((field) => field.map((text) => escape(text)).join('=')).join('&');

/** Base URL of links, without the password, because people see them. */
export const linkBase = (values: { readonly externalUrl: string; readonly url: string }): string =>
  values.externalUrl || values.url.replace(/^(https?:\/\/)[^/@]*@/, '$1');

export const usesHttp = (values: object): values is HttpValues => 'followRedirects' in values;

/** Converts the settings to an `http_config`. Throws AppError `invalid`. */
export function httpConfigOf(values: HttpValues, { env }: VariableLookup): HttpConfig {
  const { bearerToken, password, username } = values;
  const config = {
    authorization: bearerToken === '' ? null : { credentials: bearerToken },
    basic_auth: bearerToken !== '' || username === '' ? null : { username, password },
    oauth2: values.oauth2,
    sigv4: values.sigv4,
    proxy_url: values.proxyUrl,
    no_proxy: values.noProxy,
    proxy_from_environment: values.isProxyFromEnvironment,
    follow_redirects: values.followRedirects,
    tls_config: {
      ca: values.tlsCa,
      cert: values.tlsCertificate,
      key: values.tlsKey,
      server_name: values.tlsServerName,
      insecure_skip_verify: values.isUnverified,
    },
  };
  return readHttpConfig(JsonSettings.of(config, ''), { environment: env });
}

function readFile(path: string, variables: VariableLookup): Promise<string> {
  try {
    return Promise.resolve(variables.file(path));
  } catch (cause) {
    return Promise.reject(AppError.invalid(messageOf(cause)));
  }
}
