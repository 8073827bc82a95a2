/** Metrics of HTTP requests, with the names and labels of Alertmanager (tests/conformance/spec/alertmanager.md 7.7). */
import type { Meter } from '@tocsin/kernel';

export const httpMetrics = {
  getsInFlight: {
    name: 'alertmanager_http_requests_in_flight',
    help: 'GET requests being processed now.',
    type: 'gauge',
    labels: ['method'],
    initial: [{ method: 'get' }],
  },
  getsRefused: {
    name: 'alertmanager_http_concurrency_limit_exceeded_total',
    help: 'GET requests refused because --web.get-concurrency were being processed already.',
    type: 'counter',
    labels: ['method'],
    initial: [{ method: 'get' }],
  },
  duration: {
    name: 'alertmanager_http_request_duration_seconds',
    help: 'Time from letting a request in to having written its answer, or its head when it is an event stream. Paths that no route has are handler "other".',
    type: 'histogram',
    labels: ['handler', 'method', 'code'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  },
  responseSize: {
    name: 'alertmanager_http_response_size_bytes',
    help: 'Size of the bodies of answers, those of API v2 left out.',
    type: 'histogram',
    labels: ['handler', 'method'],
    buckets: [100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000],
  },
  refused: {
    name: 'tocsin_http_requests_refused_total',
    help: 'Why does the server refuse requests? The reasons are a wrong user or password, the rate limit, too many password checks (busy), an invalid --web.config.file, or a caller that has used up its share of the server (capacity). The reason connections counts connections that were closed because too many were open.',
    type: 'counter',
    labels: ['reason'],
    initial: [
      { reason: 'unauthorized' },
      { reason: 'rate_limit' },
      { reason: 'busy' },
      { reason: 'config' },
      { reason: 'capacity' },
      { reason: 'connections' },
    ],
  },
} as const;

type RefusalReason = (typeof httpMetrics.refused.initial)[number]['reason'];

/**
 * The maximum number of paths in the label `handler`. A path is added with its first response that is not
 * 404. For a caller without a role, it must be 200.
 */
const HANDLERS_MAX = 128;
/** Each series repeats its path, and a client can send 64 KiB of it. */
const HANDLER_LENGTH_MAX = 128;
const METHODS: ReadonlyMap<string, string> = new Map(
  ['GET', 'POST', 'PUT', 'DELETE', 'HEAD', 'OPTIONS', 'PATCH', 'CONNECT', 'TRACE'].map((method) => [
    method,
    method.toLowerCase(),
  ]),
);
const SILENCE = '/api/v2/silence/';
/** The rest of such a path allows anybody to acknowledge alerts. */
const ACK_LINK = '/ack/';
const UUID = /\/[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(?=\/|$)/;
const FINGERPRINT = /\/[0-9a-f]{16}(?=\/|$)/;

/** Records requests, and limits the number of label values, because clients can request any path. */
export class HttpObserver {
  readonly #meter: Meter;
  readonly #handlers = new Set<string>();

  constructor(meter: Meter, getsInFlight: () => number) {
    this.#meter = meter;
    meter.declare({ ...httpMetrics });
    meter.onCollect(() => meter.set(httpMetrics.getsInFlight, getsInFlight(), { method: 'get' }));
  }

  /** `path` does not include the route prefix. */
  answered(
    path: string,
    method: string,
    status: number,
    seconds: number,
    bytes: number,
    hasRole: boolean,
  ): void {
    const handler = this.#handlerOf(path, status, hasRole);
    const named = METHODS.get(method) ?? 'unknown';
    this.#meter.observe(httpMetrics.duration, seconds, { handler, method: named, code: String(status) });
    if (!path.startsWith('/api/v2'))
      this.#meter.observe(httpMetrics.responseSize, bytes, { handler, method: named });
  }

  getRefused(): void {
    this.#meter.add(httpMetrics.getsRefused, 1, { method: 'get' });
  }

  refused(reason: RefusalReason): void {
    this.#meter.add(httpMetrics.refused, 1, { reason });
  }

  #handlerOf(path: string, status: number, hasRole: boolean): string {
    if (this.#handlers.has(path)) return path;
    if (path.startsWith(SILENCE)) return `${SILENCE}{silenceID}`;
    if (status === 404) return 'other';
    if (path.includes(ACK_LINK)) return `${ACK_LINK}{token}`;
    const handler = path.replace(UUID, '/{silenceID}').replace(FINGERPRINT, '/{fingerprint}');
    if (this.#handlers.has(handler)) return handler;
    if (this.#handlers.size >= HANDLERS_MAX || handler.length > HANDLER_LENGTH_MAX) return 'other';
    if (!hasRole && status !== 200) return 'other';
    this.#handlers.add(handler);
    return handler;
  }
}
