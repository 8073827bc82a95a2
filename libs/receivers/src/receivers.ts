/**
 * @module receivers/receivers
 *
 * Implements the ReceiversService (proto/tocsin/receivers/v1). Each request is one attempt to deliver a
 * notification, and gets one outcome. Retrying, waiting for a turn and writing the notification log are up to
 * the alertmanager.
 *
 * - A notification must not be sent twice. If a request has the ID of one that is in progress, it waits for
 *   the same outcome. If that ID was delivered in the last ten minutes, it gets the earlier outcome.
 * - If this process or the caller was paused, another replica may have sent the notification in the meantime.
 *   A delayed request with `mustBeCurrent` is therefore not sent and gets the outcome `outdated`. If the
 *   caller has disconnected, no delayed request is sent.
 * - When a digest is delivered, all notifications that it replaces count as delivered.
 * - Outcomes contain no secrets. Errors do not name URLs, and known secrets in answers are masked.
 */
import {
  ReceiversMethods,
  emptyNotifyRequest,
  type NotifyOutcome,
  type NotifyRequest,
  type TestRequest,
} from '@tocsin/contracts';
import {
  AppError,
  bidi,
  type Clock,
  delay,
  type DialRpc,
  type OutboundHttp,
  type OutboundMail,
  type OutboundMqtt,
  type RpcHandler,
  type RpcStream,
  type Seams,
  spans,
  type StreamHandlers,
  type Tracer,
  unary,
  watchPauses,
} from '@tocsin/kernel';
import { instantOf } from '@tocsin/model';
import type { ReadDocument } from '@tocsin/settings';
import { TemplateReserve } from '@tocsin/templates';
import { describeIntegration } from './settings/description.ts';
import { Configurations } from './configurations.ts';
import { failureOf } from './delivery.ts';
import type { IntegrationDefinition } from './define-integration.ts';
import type { Delivery, Integration, SendContext } from './integration.ts';
import { integrations as allIntegrations } from './integrations.ts';
import { receiversMetrics as metrics } from './metrics.ts';
import type { MailServer } from './mail/mail-server.ts';
import { outcomeKey, Outcomes } from './outcomes.ts';
import { restrictedContext, type RestrictedClients } from './restricted.ts';

/** Maximum number of unanswered requests in a stream. Further ones are rejected and have to be retried. */
export const NOTIFY_WINDOW = 256;
/**
 * A request that took this much longer than the fastest one in its stream was delayed by a pause of this
 * process.
 */
const STALE_AFTER_MS = 3_000;
/** Shorter pauses are harmless, because other replicas wait 2.5 seconds before they consider one unreachable. */
const PAUSE_MS = 1_000;
/** After a pause, it may take this long until we notice that the caller has disconnected. */
const DISCONNECT_GRACE_MS = 250;
/** Used if a request has no timeout. */
const TIMEOUT_MS_DEFAULT = 10_000;
const TIMEOUT_MS_MAX = 3_600_000;
/** Maximum number of IDs in one call of Outcome. */
const OUTCOME_IDS_MAX = 1_000;
const ID_CHARS_MAX = 256;
/** Errors of templates may quote alerts. An outcome that is too large would end the stream. */
const ERROR_CHARS_MAX = 64 * 1024;

export interface ReceiversParts extends Seams {
  readonly http: OutboundHttp;
  /** Connects to gRPC services of users. If missing, notifications of type `grpc` fail. */
  readonly dialRpc?: DialRpc;
  /** If missing, mail cannot be sent. */
  readonly mail?: OutboundMail;
  /** If missing, MQTT messages cannot be sent. */
  readonly mqtt?: OutboundMqtt;
  /** If missing, notifications with `isRestricted` fail. */
  readonly restricted?: RestrictedClients;
  /** Used by Grafana contact points if the `global` section has no mail server. */
  readonly mailServer?: MailServer | undefined;
  /** Returns the SHA-256 of the text in UTF-8 as 64 lower-case hexadecimal digits. */
  readonly sha256Hex: (text: string) => string;
  /**
   * Reads a file that a flag or environment variable of this process names. Rejects with AppError, which
   * names the path.
   */
  readonly readSecret: (path: string) => Promise<string>;
  readonly tracer: Tracer;
  readonly version: string;
  /** Parses YAML in payloads that contain templates. If missing, such settings are rejected. */
  readonly readDocument?: ReadDocument;
  /** Reads an environment variable for `proxy_from_environment`. If missing, such settings are rejected. */
  readonly environment?: (name: string) => string | undefined;
  /** By default, all built-in integrations. */
  readonly integrations?: ReadonlyMap<string, IntegrationDefinition>;
}

export interface Receivers {
  readonly handlers: readonly RpcHandler[];
  /** Rejects new requests, waits for those in progress, then closes the streams. */
  stop(): Promise<void>;
}

export function startReceivers(parts: ReceiversParts): Receivers {
  const service = new Service(parts);
  return {
    handlers: [
      bidi(ReceiversMethods.notifyStream, (reply, { serviceName }) => service.openStream(reply, serviceName)),
      unary(ReceiversMethods.notify, (request, { serviceName }) => service.notify(request, serviceName)),
      unary(ReceiversMethods.outcome, ({ notificationIds, tenant }, { serviceName }) => ({
        outcomes: service.outcomesOf(notificationIds.map((id) => outcomeKey(serviceName, tenant, id))),
      })),
      unary(ReceiversMethods.configure, ({ integration, configurationHash, settingsJson }) => {
        service.configurations.add(integration, configurationHash, settingsJson);
        return {};
      }),
      unary(ReceiversMethods.test, (request) => service.test(request)),
      unary(ReceiversMethods.describe, () => ({
        integrations: service.names,
        version: parts.version,
        descriptionsJson: service.descriptionsJson,
      })),
    ],
    stop: () => service.stop(),
  };
}

class Service {
  readonly configurations: Configurations;
  readonly names: readonly string[];
  readonly descriptionsJson: string;
  readonly #parts: ReceiversParts;
  readonly #outcomes: Outcomes;
  readonly #templateReserve = new TemplateReserve();
  /** Keys are made by `outcomeKey`. */
  readonly #inProgress = new Map<string, Promise<NotifyOutcome>>();
  readonly #running = new Set<Promise<unknown>>();
  readonly #streams = new Set<RpcStream<NotifyOutcome>>();
  #inFlight = 0;
  #isStopping = false;

  constructor(parts: ReceiversParts) {
    const integrations = parts.integrations ?? allIntegrations;
    this.#parts = parts;
    this.names = [...integrations.keys()];
    this.descriptionsJson = JSON.stringify(
      [...integrations.values()].map(({ schema }) => describeIntegration(schema)),
    );
    this.configurations = new Configurations({ ...parts, integrations });
    this.#outcomes = new Outcomes(parts.clock);
    parts.meter.declare(metrics);
    parts.meter.onCollect(() => parts.meter.set(metrics.inFlight, this.#inFlight, {}));
  }

  openStream(
    reply: RpcStream<NotifyOutcome>,
    serviceName: string | undefined,
  ): StreamHandlers<NotifyRequest> {
    const { clock, timers } = this.#parts;
    let unanswered = 0;
    let hasEnded = false;
    let hasCallerLeft = false;
    /**
     * The smallest difference between our clock and the caller's. The clocks may disagree, so only changes of
     * this value have a meaning.
     */
    let lowestDelayMs = Infinity;
    const answer = (outcome: NotifyOutcome): void => {
      unanswered--;
      reply.send(outcome);
      if (hasEnded && unanswered === 0) this.#close(reply);
    };
    const answerRequest = async (request: NotifyRequest, delayMs: number): Promise<void> => {
      const extraDelayMs = delayMs - lowestDelayMs;
      if (extraDelayMs >= (request.mustBeCurrent === true ? PAUSE_MS : STALE_AFTER_MS)) {
        await delay(timers, DISCONNECT_GRACE_MS);
        // If a clock was changed, all further requests seem to have the same delay.
        lowestDelayMs = delayMs;
        if (request.mustBeCurrent === true && !hasCallerLeft)
          return answer(this.#outdated(request, request.receiver?.integration ?? ''));
      }
      if (!hasCallerLeft) answer(await this.#notify(request, serviceName));
    };
    this.#streams.add(reply);
    return {
      onMessage: (request) => {
        unanswered++;
        if (unanswered > NOTIFY_WINDOW) {
          return answer(
            refusal(request, 'retry', `more than ${NOTIFY_WINDOW} unanswered requests on this stream`),
          );
        }
        const { askedAtMs = 0 } = request;
        const delayMs = askedAtMs === 0 ? 0 : clock.wall() - askedAtMs;
        lowestDelayMs = Math.min(lowestDelayMs, delayMs);
        void this.#track(answerRequest(request, delayMs));
      },
      onEnd: (error) => {
        hasEnded = true;
        hasCallerLeft = error !== undefined;
        if (hasCallerLeft) this.#streams.delete(reply);
        else if (unanswered === 0) this.#close(reply);
      },
    };
  }

  #close(reply: RpcStream<NotifyOutcome>): void {
    this.#streams.delete(reply);
    reply.end();
  }

  /** Never rejects. All errors become outcomes. */
  notify(request: NotifyRequest, serviceName: string | undefined): Promise<NotifyOutcome> {
    return this.#track(this.#notify(request, serviceName));
  }

  /** Lets `stop` wait for the request. */
  async #track<T>(running: Promise<T>): Promise<T> {
    this.#running.add(running);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
    }
  }

  async #notify(request: NotifyRequest, serviceName: string | undefined): Promise<NotifyOutcome> {
    const { notificationId: id, receiver, configurationHash, tenant } = request;
    const key = outcomeKey(serviceName, tenant, id);
    if (receiver === undefined)
      return refusal(request, 'failed', 'receiver is missing: expected group_name, integration and index');
    if (id.length > ID_CHARS_MAX)
      return refusal(request, 'failed', `notification_id is longer than ${ID_CHARS_MAX} characters`);
    const known = id === '' ? undefined : this.#outcomes.get(key);
    if (known?.status === 'delivered') return { ...known, attempt: request.attempt };
    const inProgress = id === '' ? undefined : this.#inProgress.get(key);
    if (inProgress !== undefined) {
      const outcome = await inProgress;
      // The request of the other alertmanager was outdated, so nothing was sent for it.
      if (outcome.status === 'outdated') return this.#notify(request, serviceName);
      return { ...outcome, attempt: request.attempt };
    }
    if (this.#isStopping)
      return { ...refusal(request, 'retry', 'this receivers replica is stopping'), isStopping: true };
    const integration = this.configurations.get(configurationHash);
    if (integration === undefined) return { ...refusal(request, 'configuration-unknown', ''), reason: '' };
    const sending = this.#send(request, receiver.integration, integration);
    if (id === '') return sending;
    this.#inProgress.set(key, sending);
    const outcome = await sending;
    this.#inProgress.delete(key);
    // Thousands of outcomes are kept, so they must be small.
    const kept = { ...outcome, message: '' };
    this.#outcomes.keep(key, kept);
    // Without `receiverData`, because later messages of these groups must not edit the digest.
    if (outcome.status === 'delivered')
      for (const each of request.standsFor ?? [])
        this.#outcomes.keep(outcomeKey(serviceName, tenant, each), {
          ...kept,
          notificationId: each,
          receiverData: noData,
        });
    return outcome;
  }

  async #send(request: NotifyRequest, name: string, integration: Integration): Promise<NotifyOutcome> {
    const { clock, dialRpc, http, mail, mailServer, mqtt, readSecret, meter, tracer } = this.#parts;
    this.#inFlight++;
    const startedAt = clock.mono();
    const sending: { state: 'waiting' | 'begun' | 'outdated' } = { state: 'waiting' };
    let hasPaused = false;
    const onPause = (): void => void (hasPaused = true);
    const pauses =
      request.mustBeCurrent === true
        ? watchPauses(this.#parts, { longerThanMs: PAUSE_MS, onPause })
        : undefined;
    // Only checked before the first request, because a notification that was begun has to be completed.
    const maySend = (): boolean => {
      pauses?.check();
      if (sending.state === 'waiting') sending.state = hasPaused ? 'outdated' : 'begun';
      return sending.state === 'begun';
    };
    const timeoutMs =
      request.timeoutMs > 0 ? Math.min(request.timeoutMs, TIMEOUT_MS_MAX) : TIMEOUT_MS_DEFAULT;
    const span = tracer.start(spans.deliver, {
      parent: request.traceparent,
      attributes: {
        'tocsin.receiver.name': request.receiver?.groupName,
        'tocsin.integration.name': name,
        'tocsin.notification.id': request.notificationId,
        'tocsin.alerts.count': request.alerts.length,
      },
    });
    const delivery = await this.#deliver(request, integration, {
      clock,
      timers: this.#parts.timers,
      http,
      dialRpc,
      mail,
      mailServer,
      mqtt,
      dialer: name,
      templateReserve: this.#templateReserve,
      readSecret,
      maySend: request.mustBeCurrent === true ? maySend : undefined,
      deadline: startedAt + timeoutMs,
      traceparent: span.traceparent === '' ? request.traceparent : span.traceparent,
    });
    pauses?.stop();
    this.#inFlight--;
    if (sending.state === 'outdated') {
      span.end('a process paused before the request was sent', 'outdated');
      return this.#outdated(request, name);
    }
    if (delivery.statusCode !== 0) span.set({ 'http.response.status_code': delivery.statusCode });
    if (delivery.status === 'delivered') span.end();
    else span.end(delivery.error, delivery.reason);
    meter.add(metrics.requests, 1, { integration: name, status: delivery.status });
    return outcomeOf(request, delivery);
  }

  #outdated(request: NotifyRequest, integration: string): NotifyOutcome {
    this.#parts.meter.add(metrics.requests, 1, { integration, status: 'outdated' });
    return refusal(request, 'outdated', 'a process paused before the request was sent');
  }

  async #deliver(request: NotifyRequest, integration: Integration, context: SendContext): Promise<Delivery> {
    try {
      const allowed =
        request.isRestricted === true ? restrictedContext(context, this.#parts.restricted) : context;
      return await integration.notify(request, allowed);
    } catch (thrown) {
      if (thrown instanceof AppError) return failureOf(thrown);
      this.#parts.logger.error('An integration failed unexpectedly; please report this', {
        integration: context.dialer,
        receiver: request.receiver?.groupName,
        err: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown),
      });
      return failureOf(
        new AppError('internal', 'the integration failed unexpectedly; see the log of the receivers service'),
      );
    }
  }

  outcomesOf(keys: readonly string[]): readonly NotifyOutcome[] {
    if (keys.length > OUTCOME_IDS_MAX) {
      throw new AppError(
        'limit',
        `${keys.length} notification ids: at most ${OUTCOME_IDS_MAX} are allowed in one call`,
      );
    }
    return keys.flatMap((key) => this.#outcomes.get(key) ?? []);
  }

  /** Throws AppError `invalid` for invalid settings. */
  async test(request: TestRequest): Promise<NotifyOutcome> {
    const integration = this.configurations.read(request.integration, request.settingsJson);
    const notification = request.notification ?? testNotification(request.integration, this.#parts.clock);
    return this.#track(this.#send(notification, request.integration, integration));
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    // Further requests may join those in progress meanwhile, and they need their answers, too.
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
    for (const stream of this.#streams) this.#close(stream);
  }
}

const noData: NotifyOutcome['receiverData'] = new Map();

const errorOf = ({ error, templateFailures = [] }: Delivery): string =>
  [...templateFailures, ...(error === undefined ? [] : [error])].join('; ').slice(0, ERROR_CHARS_MAX);

const outcomeOf = (request: NotifyRequest, delivery: Delivery): NotifyOutcome => ({
  notificationId: request.notificationId,
  attempt: request.attempt,
  status: delivery.status,
  reason: delivery.reason ?? '',
  retryAfterMs: 'retryAfterMs' in delivery ? delivery.retryAfterMs : 0,
  statusCode: delivery.statusCode,
  receiverData: ('receiverData' in delivery ? delivery.receiverData : undefined) ?? noData,
  askedAtMs: request.askedAtMs,
  error: errorOf(delivery),
  ...('reached' in delivery ? { reached: delivery.reached } : {}),
  ...(delivery.message === undefined ? {} : { message: delivery.message }),
});

const refusal = (
  request: NotifyRequest,
  status: 'retry' | 'failed' | 'configuration-unknown' | 'outdated',
  error: string,
): NotifyOutcome => ({
  ...outcomeOf(request, { status: 'failed', reason: 'other', error, statusCode: 0, retryAfterMs: 0 }),
  status,
});

function testNotification(integration: string, clock: Clock): NotifyRequest {
  const labels = [
    { name: 'alertname', value: 'TestAlert' },
    { name: 'instance', value: 'Tocsin' },
  ];
  return {
    ...emptyNotifyRequest,
    receiver: { groupName: 'test', integration, index: 0 },
    groupKey: '{}:{alertname="TestAlert"}',
    groupLabels: labels.slice(0, 1),
    alerts: [
      {
        labels,
        annotations: [{ name: 'summary', value: 'Notification test' }],
        startsAt: instantOf(clock.wall()),
        endsAt: undefined,
        generatorUrl: '',
      },
    ],
    reason: 'first notification',
    attempt: 1,
  };
}
