/**
 * Sends requests to a data source over HTTP, with credentials, a timeout, a size limit for answers, and a
 * limit for simultaneous queries.
 */
import { AppError, withTimeout } from '@tocsin/kernel';
import type { Clock, HttpConnection, OutboundHttp, Timers } from '@tocsin/kernel';
import { base64Of, decodeUtf8, encodeUtf8 } from '@tocsin/wire';
import type { QueryOptions } from './data-source.ts';
import { Semaphore } from './semaphore.ts';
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

type HttpValues = SettingValues<typeof requestSettings>;

export interface HttpDeps {
  readonly http: OutboundHttp;
  readonly clock: Clock;
  readonly timers: Timers;
}

const REASON_LENGTH = 200;

interface SourceRequest {
  readonly method: 'GET' | 'POST';
  /** Appended to the URL of the data source. */
  readonly path: string;
  /** Sent as a form with POST, and in the URL with GET. The function gets the remaining time. */
  readonly fields: (timeoutMs: number) => readonly (readonly [name: string, value: string])[];
  readonly accept: string;
  /** Sent with POST instead of the fields. */
  readonly content?: { readonly bytes: Uint8Array; readonly headers: Readonly<Record<string, string>> };
}

export class SourceHttp {
  /** Identifies the data source in errors. */
  readonly what: string;
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #connection: HttpConnection | undefined;
  readonly #answerBytesMax: number;
  readonly #semaphore: Semaphore;
  readonly #deps: HttpDeps;

  constructor(name: string, concurrentMax: number, values: HttpValues, deps: HttpDeps) {
    this.what = `data source ${name}`;
    const [url, userInfo] = splitUser(values.url);
    this.#url = url;
    this.#headers = { ...authorization(values, userInfo), ...Object.fromEntries(values.headers) };
    this.#connection = connectionOf(values);
    this.#answerBytesMax = values.answerBytesMax;
    this.#semaphore = new Semaphore(concurrentMax, deps.timers);
    this.#deps = deps;
  }

  /**
   * Returns the status and the text of the answer. Rejects with AppError `unavailable`, `deadline` or
   * `limit`.
   */
  async send(
    { accept, content, fields, method, path }: SourceRequest,
    options: QueryOptions,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const { clock, http, timers } = this.#deps;
    const deadline = clock.mono() + options.timeoutMs;
    const release = await this.#semaphore.acquire(options.timeoutMs, this.what);
    try {
      const timeoutMs = Math.max(1, Math.round(deadline - clock.mono()));
      const form = [...fields(timeoutMs), ...(options.request?.params ?? [])]
        .map(([name, value]) => `${name}=${queryEscape(value)}`)
        .join('&');
      const isPost = method === 'POST';
      const sent = http.send({
        method,
        url: `${this.#url}${path}${isPost || form === '' ? '' : `?${form}`}`,
        headers: {
          accept,
          ...(options.traceparent === '' ? {} : { traceparent: options.traceparent }),
          ...this.#headers,
          ...options.request?.headers,
          ...(isPost ? (content?.headers ?? { 'content-type': 'application/x-www-form-urlencoded' }) : {}),
        },
        ...(isPost ? { body: content?.bytes ?? form } : {}),
        timeoutMs,
        maxBytes: this.#answerBytesMax,
        ...(this.#connection === undefined ? {} : { connection: this.#connection }),
      });
      const { body, status } = await withTimeout(timers, timeoutMs, this.what, sent);
      const text = decodeUtf8(body);
      if (status !== 401 && status !== 403) return { status, text };
      const reason = `HTTP ${status}: ${text.trim().slice(0, REASON_LENGTH)}`;
      throw new AppError('unavailable', `${this.what}: ${reason} (check its credentials and headers)`);
    } catch (cause) {
      if (!(cause instanceof AppError) || cause.message.startsWith(this.what)) throw cause;
      const advice =
        cause.code === 'unavailable' ? ' (check its url, and whether the server is running)' : '';
      throw new AppError(cause.code, `${this.what}: ${cause.message}${advice}`, { cause });
    } finally {
      release();
    }
  }

  /** Rejects with AppError `unavailable` if the server does not answer, or only a proxy in front of it. */
  async probe(path: string, options: QueryOptions): Promise<void> {
    const { status } = await this.send({ method: 'GET', path, fields: () => [], accept: '*/*' }, options);
    if (status >= 500) throw new AppError('unavailable', `${this.what}: HTTP ${status}`);
  }
}

/** Base URL of links, without the password, because people see them. */
export const linkBase = ({
  externalUrl,
  url,
}: {
  readonly externalUrl: string;
  readonly url: string;
}): string => (externalUrl === '' ? splitUser(url)[0] : externalUrl);

/** Splits `http://user:password@host` into `http://host` and `user:password`. */
function splitUser(url: string): readonly [url: string, userInfo: string] {
  const [, scheme = '', userInfo = '', rest = ''] = /^(https?:\/\/)(?:([^/@]*)@)?(.*)$/.exec(url) ?? [];
  return [scheme + rest, userInfo];
}

function authorization(
  { bearerToken, password, username }: HttpValues,
  userInfo: string,
): Readonly<Record<string, string>> {
  if (bearerToken !== '') return { authorization: `Bearer ${bearerToken}` };
  const credentials = username === '' ? decoded(userInfo) : `${username}:${password}`;
  return credentials === '' ? {} : { authorization: `Basic ${base64Of(credentials)}` };
}

function decoded(userInfo: string): string {
  try {
    return decodeURIComponent(userInfo);
  } catch {
    return userInfo;
  }
}

function connectionOf(values: HttpValues): HttpConnection | undefined {
  const tls = {
    ...(values.tlsCa === '' ? {} : { caPem: values.tlsCa }),
    ...(values.tlsCertificate === '' ? {} : { certificatePem: values.tlsCertificate }),
    ...(values.tlsKey === '' ? {} : { keyPem: values.tlsKey }),
    ...(values.tlsServerName === '' ? {} : { serverName: values.tlsServerName }),
    ...(values.isUnverified ? { isUnverified: true } : {}),
  };
  return Object.keys(tls).length === 0 ? undefined : { tls };
}

/** Escapes like url.QueryEscape in Go: everything except letters, digits and `-_.~`, and spaces as `+`. */
export function queryEscape(text: string): string {
  return percentEncoded(text)
    .replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll('%20', '+');
}

function percentEncoded(text: string): string {
  try {
    return encodeURIComponent(text);
  } catch {
    // encodeURIComponent throws on lone surrogates. This replaces them with U+FFFD.
    return encodeURIComponent(decodeUtf8(encodeUtf8(text)));
  }
}
