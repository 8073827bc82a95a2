/**
 * @module transport/access/receiver-requests
 *
 * Editors choose the URL and the headers of a webhook, and the request comes from a machine that Tocsin may trust:
 * its own, or that of the sign-in proxy. Refusing Tocsin's addresses would not help, because the receivers cannot
 * know them all, and forwarding alerts to Tocsin must work.
 *
 * So each request of a receiver has one more header, which lists the names of all others. A server that sees it
 * grants nothing for the source address, and believes no listed header to come from the sign-in proxy. If the request
 * has really passed that proxy, the headers that the proxy has added are not listed, and still count.
 */
import { AppError, type HttpRequest, type OutboundHttp } from '@tocsin/kernel';

export const RECEIVER_HEADER = 'tocsin-receiver-headers';
/** Node.js ignores all headers after the first thousand, which could hide the mark. */
const HEADER_LINES_MAX = 500;

/** Marks each single request, so redirects and requests for tokens are marked, too. */
export const markingRequests = (http: OutboundHttp): OutboundHttp => ({
  send: (request) => {
    const headers = Object.assign({}, request.headers);
    const lines = Object.values(headers).reduce(
      (sum, value) => sum + (typeof value === 'string' ? 1 : value.length),
      0,
    );
    if (lines > HEADER_LINES_MAX)
      return Promise.reject(AppError.invalid(`expected at most ${HEADER_LINES_MAX} headers, found ${lines}`));
    Object.assign(headers, { [RECEIVER_HEADER]: Object.keys(headers).join() });
    return http.send({ ...request, headers });
  },
});

export const isFromReceiver = (headers: HttpRequest['headers']): boolean =>
  headers[RECEIVER_HEADER] !== undefined;

/** Tells whether a receiver has set one of these headers. Their names must be in lower case. */
export function isSetByReceiver(
  headers: HttpRequest['headers'],
  names: readonly (string | undefined)[],
): boolean {
  const listed = headers[RECEIVER_HEADER]?.toLowerCase().split(',') ?? [];
  return listed.some((name) => names.includes(name.trim()));
}
