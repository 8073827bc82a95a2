/** Fakes for tests: an HTTP client and a mail server without a network, and a clock that is set manually. */
import { emptyNotifyRequest, type NotifyRequest } from '@tocsin/contracts';
import { FakeHttp, HandClock, type Answer, type Sent } from '@tocsin/http-client/testing';
import {
  AppError,
  noMeter,
  noTracer,
  type Logger,
  type OutboundMail,
  type SmtpAnswer,
  type Timers,
} from '@tocsin/kernel';
import type { DocNode, JsonValue, ReadDocument } from '@tocsin/settings';
import type { IntegrationDefinition } from '../define-integration.ts';
import type { Delivery, ReadDeps, SendContext } from '../integration.ts';
import type { ReceiversParts } from '../receivers.ts';

export { FakeHttp, HandClock, type Answer, type Sent };

export type Mail = Parameters<OutboundMail['send']>[0];

/** By default, the mail server accepts everything. */
export class FakeMail implements OutboundMail {
  readonly sent: Mail[] = [];
  answer: (mail: Mail) => SmtpAnswer = () => ({ code: 250, text: 'ok', refused: [] });

  send(mail: Mail): Promise<SmtpAnswer> {
    this.sent.push(mail);
    return Promise.resolve(this.answer(mail));
  }
}

export interface Logged {
  readonly message: string;
  readonly facts: unknown;
}

export function loggerInto(lines: Logged[]): Logger {
  const write = (message: string, facts?: unknown): void => void lines.push({ message, facts });
  const logger: Logger = { debug: write, info: write, warn: write, error: write, with: () => logger };
  return logger;
}

/** Runs timers right after the current task. */
const soon: Timers = {
  after: (_, run) => {
    void Promise.resolve().then(run);
    return () => undefined;
  },
};

export function partsWith(more: Partial<ReceiversParts> & Pick<ReceiversParts, 'http'>): ReceiversParts {
  return {
    clock: new HandClock(),
    timers: soon,
    sha256Hex: (text) => `hash of ${text}`,
    readSecret: (path) => Promise.reject(new Error(`no file ${path}`)),
    logger: loggerInto([]),
    meter: noMeter,
    tracer: noTracer,
    version: '1.2.3',
    ...more,
  };
}

/** Parses JSON, which is valid YAML. Any other text becomes a plain scalar. */
const readJson: ReadDocument = (text) => {
  try {
    return nodeOf(JSON.parse(text) as JsonValue);
  } catch {
    return { kind: 'scalar', text, isPlain: true, ...START };
  }
};
const START = { line: 1, column: 1 };

function nodeOf(value: JsonValue): DocNode {
  if (typeof value === 'string') return { kind: 'scalar', text: value, isPlain: false, ...START };
  if (Array.isArray(value)) return { kind: 'list', items: (value as JsonValue[]).map(nodeOf), ...START };
  if (typeof value !== 'object' || value === null) {
    return { kind: 'scalar', text: String(value), isPlain: true, ...START };
  }
  const entries = Object.entries(value).map(([key, each]) => ({ key, value: nodeOf(each), ...START }));
  return { kind: 'map', entries, ...START };
}

const label = (name: string, value: string): { readonly name: string; readonly value: string } => ({
  name,
  value,
});

export const requestWith = (more: Partial<NotifyRequest> = {}): NotifyRequest => ({
  ...emptyNotifyRequest,
  notificationId: 'n-1',
  receiver: { groupName: 'team', integration: 'webhook', index: 0 },
  groupKey: '{}:{alertname="Down"}',
  groupLabels: [label('alertname', 'Down')],
  alerts: [
    {
      labels: [label('alertname', 'Down'), label('instance', 'a')],
      annotations: [label('summary', 'a is down')],
      startsAt: { seconds: 1_795_308_000, nanos: 500_000_000 },
      endsAt: undefined,
      generatorUrl: 'http://prom/graph',
    },
  ],
  reason: 'first notification',
  externalUrl: 'http://am',
  timeoutMs: 10_000,
  attempt: 1,
  ...more,
});

/** The alert has an image, as Grafana sends it. */
export const requestWithImage = (): NotifyRequest => {
  const annotations = [{ name: '__alert_image_url__', value: 'http://image' }];
  return requestWith({ alerts: requestWith().alerts.map((alert) => ({ ...alert, annotations })) });
};

export interface NotifyOptions extends Partial<SendContext> {
  readonly request?: NotifyRequest;
  readonly timeoutMs?: number;
  readonly environment?: ReadDeps['environment'];
  readonly readDocument?: ReadDocument;
}

export interface Notified {
  readonly http: FakeHttp;
  readonly outcome: Promise<Delivery>;
  /** Sends the same notification again with the same integration, which keeps its cached credentials. */
  readonly again: () => Promise<Delivery>;
  readonly clock: HandClock;
}

/** Sends one notification. The answer may be set after the call. */
export function notifyBy(
  definition: IntegrationDefinition,
  settings: object,
  {
    request = requestWith(),
    timeoutMs = 10_000,
    environment,
    readDocument = readJson,
    ...more
  }: NotifyOptions = {},
): Notified {
  const http = new FakeHttp();
  const clock = new HandClock();
  const integration = definition.read(JSON.stringify(settings), { readDocument, environment });
  const again = (): Promise<Delivery> =>
    integration.notify(request, {
      clock,
      http,
      readSecret: (path) => Promise.resolve(` content of ${path}\n`),
      deadline: clock.now + timeoutMs,
      traceparent: '',
      ...more,
    });
  const outcome = Promise.resolve().then(again);
  return { http, outcome, again, clock };
}

export const resolvedRequest = (): NotifyRequest =>
  requestWith({
    alerts: requestWith().alerts.map((alert) => ({
      ...alert,
      endsAt: { seconds: 1_795_308_100, nanos: 0 },
    })),
    reason: 'all alerts resolved',
  });

/** Sends one notification, and returns its outcome and the HTTP requests. */
export async function exchangeWith(
  definition: IntegrationDefinition,
  settings: object,
  { answer, ...options }: NotifyOptions & { readonly answer?: FakeHttp['answer'] } = {},
): Promise<{ readonly delivery: Delivery; readonly sent: readonly Sent[] }> {
  const { http, outcome } = notifyBy(definition, settings, options);
  if (answer !== undefined) http.answer = answer;
  return { delivery: await outcome, sent: http.sent };
}

export const bodiesOf = (sent: readonly Sent[]): readonly Readonly<Record<string, unknown>>[] =>
  sent.map(({ body }) => JSON.parse(String(body)) as Record<string, unknown>);

/** Returns the error if the notification was rejected. */
export const failedWith = async (outcome: Promise<Delivery>): Promise<string> =>
  outcome.then(
    (delivery) => `no error but ${delivery.status}`,
    (thrown: unknown) => (thrown instanceof AppError ? `${thrown.code}: ${thrown.message}` : String(thrown)),
  );
