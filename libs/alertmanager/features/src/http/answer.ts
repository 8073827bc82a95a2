/** Successful answers of API v2, and its two formats for errors (tests/conformance/spec/alertmanager.md 7.2). */
import type { AppError, HttpResponse } from '@tocsin/kernel';

const always = { 'Cache-Control': 'no-store', Vary: 'Origin' } as const;
const json = { ...always, 'Content-Type': 'application/json' } as const;

/** Handler answers end with a newline. */
export const ok = (value: unknown): HttpResponse => ({
  status: 200,
  headers: json,
  body: `${JSON.stringify(value)}\n`,
});
/** `text` is JSON already, perhaps in slices. */
export const okJson = (text: HttpResponse['body']): HttpResponse => ({
  status: 200,
  headers: json,
  body: text,
});
/** Server-sent events. The header keeps proxies from buffering them. */
export const eventStream = (body: AsyncIterable<string>): HttpResponse => ({
  status: 200,
  headers: { ...always, 'Content-Type': 'text/event-stream', 'X-Accel-Buffering': 'no' },
  body,
});
export const empty = (status: number): HttpResponse => ({ status, headers: always, body: '' });
/** The error format of handlers: a JSON string. */
export const refused = (status: 400 | 401 | 403 | 404 | 500 | 503 | 504, text: string): HttpResponse => ({
  status,
  headers: json,
  body: `${JSON.stringify(text)}\n`,
});
/** The header lists at most this many rejected alerts. The body has the reasons of all. */
const REJECTED_NAMED_MAX = 500;

/**
 * The answer to a batch with rejected alerts. The body has upstream's error texts, one per line; the header has
 * the index of each rejected alert in the batch, in the same order.
 */
export function refusedAlerts(
  rejections: readonly { readonly index: number; readonly reason: string }[],
): HttpResponse {
  const answer = refused(400, rejections.map(({ reason }) => reason).join('\n'));
  const places = rejections.slice(0, REJECTED_NAMED_MAX).map(({ index }) => index);
  return { ...answer, headers: { ...answer.headers, 'Tocsin-Rejected-Alerts': places.join(',') } };
}
/** The error format for requests that do not fit the schema: an object, without a newline. */
export const malformed = (
  status: number,
  code: number,
  message: string,
  headers: Readonly<Record<string, string>> = {},
): HttpResponse => ({ status, headers: { ...json, ...headers }, body: JSON.stringify({ code, message }) });

/** Thrown by the readers of bodies when a request does not fit the schema. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
  readonly response: HttpResponse;
  /** Our own routes report this error instead, if they share the reader with a route of upstream or Grafana. */
  readonly own: AppError | undefined;

  constructor(status: number, code: number, message: string, own?: AppError) {
    super(message);
    this.own = own;
    this.response = malformed(status, code, message);
  }
}

/** Maps the errors of handlers to the statuses that upstream uses. */
export function refusalOf(error: AppError): HttpResponse {
  switch (error.code) {
    case 'not-found':
      return refused(404, error.message);
    case 'unavailable':
    case 'deadline':
    case 'cancelled': {
      const { isOutcomeUnknown, retryAfterSeconds } = error.facts;
      const response = refused(isOutcomeUnknown === true ? 504 : 503, error.message);
      if (typeof retryAfterSeconds !== 'number') return response;
      // With a new connection, a load balancer may choose a replica that can answer.
      const headers = { 'Retry-After': String(retryAfterSeconds), Connection: 'close' };
      return { ...response, headers: { ...response.headers, ...headers } };
    }
    case 'internal':
      return refused(500, error.message);
    case 'invalid':
    case 'conflict':
    case 'limit':
    case 'precondition':
      return refused(400, error.message);
    case 'unauthenticated':
      return { ...refused(401, error.message), headers: { ...json, 'WWW-Authenticate': 'Bearer' } };
    case 'permission':
      return refused(403, error.message);
  }
}
