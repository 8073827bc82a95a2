/**
 * @module cli/sink
 *
 * `tocsin sink`: a webhook receiver that records notifications and marks duplicates by notification ID
 * (the Idempotency-Key header). The examples in `deploy/` and the end-to-end tests use it.
 */
import { parseJson, type HttpHandler, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { decodeUtf8 } from '@tocsin/wire';

export interface SinkNotification {
  /** Counts from 1 in the order of arrival. */
  readonly number: number;
  readonly atMs: number;
  /** Idempotency-Key; '' if the sender is not Tocsin. */
  readonly notificationId: string;
  /** Whether the same ID has arrived before. */
  readonly isDuplicate: boolean;
  readonly path: string;
  readonly status: string;
  readonly groupKey: string;
  readonly receiver: string;
  readonly reason: string;
  readonly firing: readonly string[];
  readonly resolved: readonly string[];
  readonly traceparent: string;
}

/** If there are more, the oldest are deleted. */
const NOTIFICATIONS_MAX = 100_000;

interface Payload {
  readonly status?: string;
  readonly receiver?: string;
  readonly groupKey?: string;
  readonly notification_reason?: string;
  readonly alerts?: readonly {
    readonly status?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly fingerprint?: string;
  }[];
}

export interface Sink {
  readonly handler: HttpHandler;
  readonly notifications: readonly SinkNotification[];
}

/**
 * POST anything: kept. GET /notifications?after=N: those after number N as JSON.
 * POST /fail/STATUS, /slow/MS: how to behave from now on to paths below /hook (0: well).
 * POST /alarm/N: the metric tocsin_sink_alarm, for rules that are to fire when asked.
 */
export function notificationSink(
  wall: () => number,
  wait: (ms: number) => Promise<void>,
  tell: (notification: SinkNotification) => void = () => undefined,
): Sink {
  const notifications: SinkNotification[] = [];
  const seen = new Set<string>();
  let count = 0;
  let failWith = 0;
  let delayMs = 0;
  let alarm = 0;

  const keep = (request: HttpRequest): void => {
    const payload = (parseJson(decodeUtf8(request.body)) ?? {}) as Payload;
    const notificationId = request.headers['idempotency-key'] ?? '';
    const named = (status: string): string[] =>
      (payload.alerts ?? [])
        .filter((alert) => alert.status === status)
        .map((alert) => nameOf(alert.labels ?? {}));
    const notification: SinkNotification = {
      number: ++count,
      atMs: wall(),
      notificationId,
      isDuplicate: notificationId !== '' && seen.has(notificationId),
      path: request.path,
      status: payload.status ?? '',
      groupKey: payload.groupKey ?? '',
      receiver: payload.receiver ?? '',
      reason: payload.notification_reason ?? '',
      firing: named('firing'),
      resolved: named('resolved'),
      traceparent: request.headers['traceparent'] ?? '',
    };
    seen.add(notificationId);
    notifications.push(notification);
    if (notifications.length > NOTIFICATIONS_MAX) notifications.shift();
    tell(notification);
  };

  const control = (path: string): boolean => {
    const [, verb, value] = /^\/(fail|slow|alarm)\/(\d{1,6})$/.exec(path) ?? [];
    if (verb === 'fail') failWith = Number(value);
    if (verb === 'slow') delayMs = Number(value);
    if (verb === 'alarm') alarm = Number(value);
    return verb !== undefined;
  };

  const handler: HttpHandler = async (request) => {
    if (request.method === 'GET') return show(request, notifications, { count, alarm });
    if (control(request.path)) return answer(200, 'OK\n');
    if (delayMs > 0) await wait(delayMs);
    if (failWith !== 0) return answer(failWith, 'failing as requested\n');
    keep(request);
    return answer(200, 'OK\n');
  };
  return { handler, notifications };
}

function nameOf(labels: Readonly<Record<string, string>>): string {
  const { alertname = '', ...rest } = labels;
  const others = Object.entries(rest).map(([name, value]) => `${name}=${value}`);
  return others.length === 0 ? alertname : `${alertname}{${others.join(',')}}`;
}

function show(
  request: HttpRequest,
  notifications: readonly SinkNotification[],
  { count, alarm }: { readonly count: number; readonly alarm: number },
): HttpResponse {
  if (request.path === '/notifications') {
    const after = Number(request.query.find(([name]) => name === 'after')?.[1] ?? 0);
    const shown = notifications.filter((each) => each.number > after);
    return answer(200, `${JSON.stringify(shown)}\n`, 'application/json');
  }
  if (request.path === '/metrics') {
    const duplicates = notifications.filter((each) => each.isDuplicate).length;
    return answer(200, metricsText({ count, duplicates, alarm }), 'text/plain; version=0.0.4');
  }
  return answer(200, `${count} notifications so far; GET /notifications lists them\n`);
}

const metricsText = ({
  count,
  duplicates,
  alarm,
}: Readonly<Record<'count' | 'duplicates' | 'alarm', number>>): string =>
  `# HELP tocsin_sink_notifications_total Notifications that have arrived.
# TYPE tocsin_sink_notifications_total counter
tocsin_sink_notifications_total ${count}
# HELP tocsin_sink_duplicates Kept notifications whose id had arrived before.
# TYPE tocsin_sink_duplicates gauge
tocsin_sink_duplicates ${duplicates}
# HELP tocsin_sink_alarm The number of the last POST /alarm/N.
# TYPE tocsin_sink_alarm gauge
tocsin_sink_alarm ${alarm}
`;

const answer = (status: number, body: string, type = 'text/plain; charset=utf-8'): HttpResponse => ({
  status,
  headers: { 'Content-Type': type },
  body,
});
