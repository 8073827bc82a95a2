/** Sends one HTTP request through the configured proxy and TLS settings, within the time that is left. */
import { AppError, type HttpConnection } from '@tocsin/kernel';
import { ERROR_BODY_BYTES_MAX, type HttpAnswer } from './answer.ts';
import type { ConnectionConfig } from './http-config.ts';
import { formatHttpUrl, type HttpUrl } from './http-url.ts';
import type { HttpContext } from './context.ts';
import { proxyFor } from './proxy.ts';
import { tlsOf } from './tls-config.ts';

/** Limit for an answer's body. Integrations read far less. */
const ANSWER_BYTES_MAX = 64 * ERROR_BODY_BYTES_MAX;
/** A body that is later must not delay the report that the notification was delivered. */
const BODY_TIMEOUT_MS = 5_000;
const USER_AGENT = 'Alertmanager/0.34.0 (Tocsin)';

export type Headers = Readonly<Record<string, string | readonly string[]>>;
/** One request in a chain of redirects. */
export interface Hop {
  readonly method: string;
  readonly url: HttpUrl;
  readonly headers: Headers;
  readonly body: string | Uint8Array | undefined;
  /** Longer answers are an error. If missing, they are cut after 64 KiB. */
  readonly answerBytesMax?: number | undefined;
  /** How long the body of the answer may take after its status. Default: 5 seconds. */
  readonly bodyTimeoutMs?: number | undefined;
}

/**
 * Headers of the hop take precedence over those in `added`. If the body of a successful answer is incomplete, reading
 * `body` throws an AppError that is retried. So integrations that need only the status have delivered.
 */
export async function exchange(
  hop: Hop,
  connection: ConnectionConfig,
  context: HttpContext,
  added?: Headers,
): Promise<Omit<HttpAnswer, 'secrets'>> {
  const isDirect = connection.tls === undefined && connection.proxy === undefined;
  const route = isDirect ? undefined : await connectionTo(hop.url, connection, context);
  const timeoutMs = Math.ceil(context.deadline - context.clock.mono());
  if (timeoutMs <= 0) throw deadlineExceeded(hop.method);
  try {
    const answer = await context.http.send({
      method: hop.method,
      url: formatHttpUrl(hop.url),
      headers: { 'User-Agent': USER_AGENT, ...added, ...hop.headers },
      body: hop.body,
      timeoutMs,
      maxBytes: hop.answerBytesMax ?? ANSWER_BYTES_MAX,
      truncate: hop.answerBytesMax === undefined,
      bodyTimeoutMs: hop.bodyTimeoutMs ?? BODY_TIMEOUT_MS,
      dialer: context.dialer,
      connection: route,
      // A GET request notifies nobody, so it may be sent at any time.
      maySend: hop.method === 'GET' ? undefined : context.maySend,
    });
    const { status, headers, bodyError } = answer;
    if (bodyError === undefined || status >= 300) return { status, headers, body: answer.body };
    return {
      status,
      headers,
      get body(): never {
        throw bodyError;
      },
    };
  } catch (error) {
    throw error instanceof AppError && error.code === 'deadline' ? deadlineExceeded(hop.method) : error;
  }
}

async function connectionTo(
  url: HttpUrl,
  { tls, proxy }: ConnectionConfig,
  context: HttpContext,
): Promise<HttpConnection | undefined> {
  const proxyUrl = proxyFor(proxy, url);
  if (tls === undefined && proxyUrl === undefined) return undefined;
  return {
    ...(tls === undefined ? {} : { tls: await tlsOf(tls, context) }),
    ...(proxyUrl === undefined ? {} : { proxyUrl, proxyHeaders: proxy?.connectHeaders ?? {} }),
  };
}

export const capitalized = (method: string): string => `${method[0] ?? ''}${method.slice(1).toLowerCase()}`;
const deadlineExceeded = (method: string): AppError =>
  new AppError('deadline', `${capitalized(method)} "<redacted>": context deadline exceeded`);
