/**
 * Answers requests from pages of other origins (tests/conformance/spec/alertmanager.md 7.3). They get what Alertmanager gives them,
 * and nothing that only Tocsin has. As upstream, DELETE is not allowed, so such a page cannot end a silence.
 */
import { isOwnApi, type HttpRequest, type HttpResponse } from '@tocsin/kernel';

/** `path` is a clean path. */
export const isOpenToOtherOrigins = (path: string): boolean =>
  (path.startsWith('/api/v2/') || path === '/api/v2' || path === '/-/reload') && !isOwnApi(path);

const METHODS: ReadonlySet<string> = new Set(['GET', 'POST', 'HEAD']);
const HEADERS: ReadonlySet<string> = new Set(['accept', 'content-type', 'x-requested-with', 'origin']);

/** The answer to a preflight request, or undefined for other requests. */
export function preflightOf(request: HttpRequest): HttpResponse | undefined {
  const asked = request.headers['access-control-request-method'];
  if (request.method !== 'OPTIONS' || request.headers['origin'] === undefined || asked === undefined)
    return undefined;
  const vary = { Vary: 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers' };
  const wanted = request.headers['access-control-request-headers'];
  if (!METHODS.has(asked) || !areGranted(wanted)) return { status: 204, headers: vary, body: '' };
  return {
    status: 204,
    headers: {
      ...vary,
      'Access-Control-Allow-Origin': '*',
      'Access-Control-Allow-Methods': asked,
      ...(wanted === undefined ? {} : { 'Access-Control-Allow-Headers': wanted }),
    },
    body: '',
  };
}

const areGranted = (names: string | undefined): boolean =>
  (names ?? '').split(',').every((name) => name.trim() === '' || HEADERS.has(name.trim().toLowerCase()));

/** Whether the answer, good or bad, may be read by the page that asked. */
export const isCorsRequest = (request: HttpRequest): boolean =>
  request.headers['origin'] !== undefined && (METHODS.has(request.method) || request.method === 'OPTIONS');

/** Which of our headers such a page may read. */
export const corsHeaders = {
  'Access-Control-Allow-Origin': '*',
  'Access-Control-Expose-Headers': 'Tocsin-Rejected-Alerts',
} as const;
