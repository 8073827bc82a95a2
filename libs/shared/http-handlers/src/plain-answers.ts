/** Answers that are not JSON. */
import type { HttpResponse } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';

export const text = (
  status: number,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): HttpResponse => ({
  status,
  headers: body === '' ? headers : { 'Content-Type': 'text/plain; charset=utf-8', ...headers },
  body,
});

/** As upstream: OPTIONS is answered, other methods are refused, and both answers list the allowed ones. */
export function otherMethod(method: string, methods: readonly string[]): HttpResponse {
  const allow = [...methods, 'OPTIONS'].sort(compareUtf8).join(',');
  return method === 'OPTIONS'
    ? { status: 200, headers: { Allow: allow }, body: '' }
    : text(405, 'Method Not Allowed\n', { Allow: allow, 'X-Content-Type-Options': 'nosniff' });
}

/** With these headers, browsers and proxies do not keep a page. */
export const NEVER_KEPT = {
  'Cache-Control': 'no-cache, no-store, must-revalidate',
  Pragma: 'no-cache',
  Expires: '0',
};

export type Answer = HttpResponse | Promise<HttpResponse>;
