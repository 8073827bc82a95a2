/** Reads and writes HTTP responses. */
import { errorTextOf, type HttpResponse } from '@tocsin/kernel';
import { decodeUtf8 } from '@tocsin/wire';

export const json = (value: unknown, status = 200): HttpResponse => ({
  status,
  headers: { 'Content-Type': 'application/json', 'Cache-Control': 'no-store' },
  body: `${JSON.stringify(value)}\n`,
});

export const failure = (status: number, message: string): HttpResponse =>
  json({ code: status, message }, status);

/** Keeps a `Retry-After` that the response already has. */
export const withRetryAfter = (response: HttpResponse, seconds: string | undefined): HttpResponse =>
  seconds === undefined
    ? response
    : { ...response, headers: { 'Retry-After': seconds, ...response.headers } };

export const isSuccess = ({ status }: HttpResponse): boolean => status >= 200 && status < 300;

/** The text of an event stream is empty. */
export const textOf = ({ body }: HttpResponse): string =>
  typeof body === 'string' ? body : body instanceof Uint8Array ? decodeUtf8(body) : '';

/** Describes a response in an error message. */
export const summaryOf = (response: HttpResponse): string =>
  `status ${response.status}: ${errorTextOf(textOf(response)).slice(0, 2_000)}`;
