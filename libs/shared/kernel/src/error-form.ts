/**
 * @module kernel/error-form
 *
 * The one form of the errors of our own endpoints: the problem details of RFC 9457. The APIs of Alertmanager,
 * Prometheus, Grafana and Mimir keep their own forms, and share code with our routes. So errors are converted before
 * they are sent.
 */
import { AppError, messageOf } from './errors.ts';
import type { HttpResponse } from './http.ts';
import { parseJson } from './texts.ts';

export const OWN_API_ROOT = '/api/v2/tocsin/';
export const ERROR_MEDIA_TYPE = 'application/problem+json';

/** Tells whether only Tocsin has this endpoint. The path may begin with a route prefix. */
export const isOwnApi = (path: string): boolean =>
  /\/api\/v[12]\/(?:tocsin\/|config\/validate$|openapi\.json$)/.test(path);

/** Returns the JSON Schema of an error, for OpenAPI documents. */
export function errorSchema(): object {
  const texts = ['title', 'detail', 'field', 'value', 'expected'].map(
    (name) => [name, { type: 'string' }] as const,
  );
  return {
    type: 'object',
    description: 'Problem details (RFC 9457). `value` is the beginning of the wrong value, as JSON.',
    properties: {
      status: { type: 'integer' },
      ...Object.fromEntries(texts),
      missingReplicas: {
        type: 'array',
        description: 'The request may have failed only because these replicas did not answer.',
        items: { type: 'string' },
      },
    },
    required: ['title', 'status', 'detail'],
  };
}

const SHOWN_CHARS_MAX = 100;

/**
 * Returns the error for a field or parameter with a wrong value. Its facts are `field`, `expected` and `value`, which
 * is the beginning of `found` as JSON, or absent if `found` is undefined.
 */
export function unexpected(field: string, expected: string, found: unknown): AppError {
  const value = found === undefined ? undefined : shown(found);
  return AppError.invalid(`${field}: expected ${expected}, found ${value ?? 'nothing'}`, {
    field,
    value,
    expected,
  });
}

/**
 * Returns what `parse` makes of a value. If it throws, the error has the facts of `unexpected`, and the parser's own
 * message after `prefix`.
 */
export function parseField<V, T>(
  field: string,
  expected: string,
  value: V,
  parse: (value: V) => T,
  prefix = `${field}: `,
): T {
  try {
    return parse(value);
  } catch (error) {
    throw AppError.invalid(prefix + messageOf(error), unexpected(field, expected, value).facts);
  }
}

function shown(value: unknown): string {
  try {
    return JSON.stringify(value).slice(0, SHOWN_CHARS_MAX);
  } catch {
    // `JSON.parse` accepts deeper nesting than `JSON.stringify` can write.
    return 'a deeply nested value';
  }
}

const TITLES: Readonly<Record<number, string>> = {
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Method Not Allowed',
  406: 'Not Acceptable',
  409: 'Conflict',
  413: 'Content Too Large',
  415: 'Unsupported Media Type',
  429: 'Too Many Requests',
  500: 'Internal Server Error',
  501: 'Not Implemented',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
};

/**
 * Converts an error response of any form, and keeps its headers. `facts` are those of the AppError behind it.
 * Successful responses, and bytes that a proxy passes on, are returned unchanged.
 */
export function inErrorForm<R extends HttpResponse>(response: R, facts: AppError['facts'] = {}): R {
  const { body, headers } = response;
  if (response.status < 400 || typeof body !== 'string' || headers['Content-Type'] === ERROR_MEDIA_TYPE)
    return response;
  const status = response.status === 422 ? 400 : response.status;
  const title = TITLES[status] ?? 'Error';
  const detail = errorTextOf(body) || title;
  const { field, value, expected, missingReplicas } = facts;
  const { 'content-type': _, ...otherHeaders } = headers;
  return {
    ...response,
    status,
    headers: { ...otherHeaders, 'Content-Type': ERROR_MEDIA_TYPE },
    body: `${JSON.stringify({ title, status, detail, field, value, expected, missingReplicas })}\n`,
  };
}

/** Reads the field `missingReplicas` of problem details. */
export const missingReplicasOf = (body: string): readonly string[] =>
  (parseJson(body) as { readonly missingReplicas?: readonly string[] } | null)?.missingReplicas ?? [];

/** Reads the body of an error: problem details, a JSON string, an object with a `message`, or plain text. */
export function errorTextOf(body: string): string {
  const error = parseJson(body) as string | { readonly detail?: unknown; readonly message?: unknown } | null;
  const text = typeof error === 'string' ? error : (error?.detail ?? error?.message);
  // A proxy may answer with a page.
  return typeof text === 'string' ? text : body.trim();
}
