/**
 * @module alertmanager-core/notification/receivers-client
 *
 * Sends one attempt of a notification to a receivers replica and waits for the outcome.
 *
 * The notification ID determines the replica. So alertmanagers that make the same decision use the same
 * receivers replica, which sends the notification only once (receivers-service). This prevents duplicates
 * when two alertmanagers decide at the same moment, or when one takes over from another that died.
 *
 * A lost replica is skipped until it answers a question, since even a process that hangs accepts connections.
 * If a replica is lost during an attempt, it may have delivered the notification. So all replicas are asked
 * for the outcome before the attempt counts as failed.
 *
 * Replicas come and go (receivers-discovery.ts). One that has disappeared from DNS is retired: it finishes its
 * requests and is still asked for outcomes, but gets new requests only if no other replica is reachable. One
 * that is shutting down refuses requests without sending them, and they go to another replica at once.
 *
 * This client never repeats a request that may have been sent. notify.ts decides about that.
 */
import { ReceiversMethods, type NotifyOutcome, type NotifyRequest } from '@tocsin/contracts';
import type { Dependency } from '@tocsin/doctor';
import {
  AppError,
  delay,
  LOOPBACK_TARGET,
  messageOf,
  serverAttributes,
  backOffMs,
  spans,
  type Cancel,
  type Clock,
  type Logger,
  type Meter,
  type MonoMs,
  type RpcLink,
  type RpcStream,
  type Span,
  type Timers,
  type Tracer,
} from '@tocsin/kernel';
import { alertmanagerMetrics as metrics } from '../metrics/metrics.ts';

/** Limit for unanswered requests on one stream. */
export const notifyWindow = 256;
/** Limit for requests that wait for a free stream. Further ones are refused and tried again later. */
const notifyQueueMax = 100_000;
const OUTCOME_WAIT_MS = 300;
const OUTCOME_AGAIN_MS = 50;
/** Interval for checking whether a lost replica has returned. */
const ASK_MS_MIN = 500;
const ASK_MS_MAX = 4_000;
const PROBE_DEADLINE_MS = 3_000;
const CONFIGURE_DEADLINE_MS = 5_000;
/** If a request is not answered this long after its own deadline, the replica is considered hung. */
const ANSWER_GRACE_MS = 2_000;
/** A retired replica that still answers is kept this long, because it knows what it has delivered. */
const RETIRED_KEPT_MS = 60_000;

export interface IntegrationSettings {
  readonly integration: string;
  /** SHA-256 of `json` in hexadecimal digits. */
  readonly hash: string;
  readonly json: string;
  /** Becomes `isRestricted` of each request. */
  readonly isRestricted?: boolean;
}

interface Waiting {
  readonly request: NotifyRequest;
  readonly settings: IntegrationSettings;
  readonly settle: (outcome: ClientOutcome) => void;
  readonly span?: Span | undefined;
}

interface InFlight extends Waiting {
  readonly cancelTimer: Cancel;
  isReconfigured: boolean;
}

interface Replica {
  readonly link: RpcLink;
  stream: RpcStream<NotifyRequest> | undefined;
  readonly inFlight: Map<string, InFlight>;
  isUnreachable: boolean;
  /** Whether it was found in DNS. Replicas with a configured address are never removed. */
  readonly isDiscovered: boolean;
  /** When it disappeared from DNS. */
  retiredAt: MonoMs | undefined;
}

export interface ClientOutcome extends NotifyOutcome {
  /** The receivers replica was lost, which does not mean that the destination is unreachable. */
  readonly isLoss?: true;
  /** The receivers had already sent the notification for an earlier request, so this is not a duplicate. */
  readonly isRepeat?: true;
}

interface Deps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly tracer: Tracer;
}

export class ReceiversClient {
  readonly #deps: Deps;
  #replicas: readonly Replica[];
  readonly #queue: Waiting[] = [];
  #isClosed = false;

  constructor(links: readonly RpcLink[], deps: Deps) {
    this.#deps = deps;
    this.#replicas = links.map((link) => newReplica(link, false));
  }

  /** Whether no replica is known, or one of them is unreachable. */
  get isMissingReplicas(): boolean {
    return this.#replicas.length === 0 || this.#replicas.some(({ isUnreachable }) => isUnreachable);
  }

  /** Whether requests stay in this process, so that their size is not limited. */
  get isInProcess(): boolean {
    return this.#replicas.length === 1 && this.#replicas[0]?.link.target === LOOPBACK_TARGET;
  }

  /** To be called after every lookup, with all addresses that are in DNS. */
  setDiscovered(addresses: ReadonlySet<string>, dial: (address: string) => RpcLink): void {
    const now = this.#deps.clock.mono();
    const usable = this.#usable();
    for (const replica of this.#replicas) {
      if (!replica.isDiscovered) continue;
      replica.retiredAt = addresses.has(replica.link.target) ? undefined : (replica.retiredAt ?? now);
      if (replica.retiredAt === undefined || replica.inFlight.size > 0) continue;
      const isObsolete = now - replica.retiredAt >= RETIRED_KEPT_MS && !usable.includes(replica);
      if (replica.isUnreachable || isObsolete) this.#remove(replica);
    }
    for (const address of addresses)
      if (!this.#replicas.some(({ link }) => link.target === address))
        this.#add(dial(address), usable.length > 0);
  }

  /** A container is in DNS before its program listens. So it has to answer first, unless it is needed at once. */
  #add(link: RpcLink, mustAnswerFirst: boolean): void {
    const replica = newReplica(link, true);
    this.#replicas = [...this.#replicas, replica];
    this.#deps.logger.info('Found a receivers replica', { receivers: link.target });
    if (mustAnswerFirst) this.#askUntilBack(replica);
    else this.#watch(replica);
  }

  #remove(replica: Replica): void {
    this.#replicas = this.#replicas.filter((each) => each !== replica);
    replica.stream?.cancel();
    replica.link.close();
    this.#deps.logger.info('Removed a receivers replica that is no longer in DNS', {
      receivers: replica.link.target,
    });
  }

  /**
   * Opens the stream before it is needed, so that we notice when the replica stops. The address of a deleted pod
   * does not refuse connections, and a notification would wait for it in vain.
   */
  #watch(replica: Replica): void {
    if (replica.isDiscovered && this.#isInUse(replica)) replica.stream ??= this.#open(replica);
  }

  #isInUse(replica: Replica): boolean {
    return !this.#isClosed && this.#replicas.includes(replica);
  }

  /** Returns the replicas that get new requests. */
  #usable(): readonly Replica[] {
    const current = this.#replicas.filter((each) => !each.isUnreachable && each.retiredAt === undefined);
    return current.length > 0 ? current : this.#replicas.filter(({ isUnreachable }) => !isUnreachable);
  }

  /** How many more requests can be sent immediately. */
  get free(): number {
    return this.#replicas.reduce(
      (sum, { isUnreachable, inFlight }) => (isUnreachable ? sum : sum + notifyWindow - inFlight.size),
      0,
    );
  }

  get states(): readonly { readonly address: string; readonly isUnreachable: boolean }[] {
    return this.#replicas.map(({ isUnreachable, link }) => ({ address: link.target, isUnreachable }));
  }

  /** The links to all replicas, the ones that get new requests first. */
  get links(): readonly RpcLink[] {
    return [...new Set([...this.#usable(), ...this.#replicas])].map(({ link }) => link);
  }

  /** Asks each replica that should be running whether it answers. Never rejects. */
  probe(): Promise<readonly Dependency[]> {
    const expected = this.#replicas.filter(({ retiredAt }) => retiredAt === undefined);
    return Promise.all(
      expected.map(({ link }) =>
        ping(link, PROBE_DEADLINE_MS).then(
          () => ({ address: link.target }),
          (cause: unknown) => ({ address: link.target, error: messageOf(cause) }),
        ),
      ),
    );
  }

  /** Never rejects. Errors lead to an outcome that says whether to try again. `links` are added to the span. */
  notify(
    given: NotifyRequest,
    settings: IntegrationSettings,
    links?: readonly string[],
  ): Promise<ClientOutcome> {
    const request = settings.isRestricted === true ? { ...given, isRestricted: true } : given;
    if (request.traceparent === '')
      return new Promise((settle) => this.#assign({ request, settings, settle }));
    const span = this.#deps.tracer.start(spans.callReceivers, {
      parent: request.traceparent,
      links,
      attributes: { 'tocsin.attempt': request.attempt },
    });
    return new Promise((resolve) => {
      const settle = (outcome: ClientOutcome): void => {
        const { error, isRepeat, reason, status } = outcome;
        span.set({ 'tocsin.outcome': isRepeat === true ? 'already-delivered' : status });
        span.end(status === 'delivered' ? undefined : error, reason);
        resolve(outcome);
      };
      this.#assign({ request: { ...request, traceparent: span.traceparent }, settings, settle, span });
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const replica of this.#replicas) {
      replica.stream?.end();
      replica.stream = undefined;
    }
  }

  /** Returns false if the request was refused. */
  #assign(waiting: Waiting): boolean {
    const refuse = (reason: string, error: string): boolean => {
      waiting.settle(failure(waiting.request, reason, error));
      return false;
    };
    if (this.#isClosed) return refuse('contextCanceled', 'the alertmanager is stopping');
    const present = this.#usable();
    if (present.length === 0) {
      this.#deps.meter.add(metrics.receiversUnavailable, 1, {});
      const targets =
        this.#replicas.map((replica) => replica.link.target).join(', ') || 'none was found in DNS';
      return refuse('other', `no receivers replica is reachable (${targets})`);
    }
    const free = present.filter((replica) => replica.inFlight.size < notifyWindow);
    const chosen = heaviest(waiting.request.notificationId, free);
    if (chosen !== undefined) this.#send(chosen, waiting);
    else if (this.#queue.length < notifyQueueMax) this.#queue.push(waiting);
    else return refuse('other', `${notifyQueueMax} notification requests are waiting already`);
    return true;
  }

  #send(replica: Replica, { request, settings, settle, span }: Waiting): void {
    span?.set(serverAttributes(replica.link.target));
    const id = attemptId(request);
    const timeoutMs = request.timeoutMs + ANSWER_GRACE_MS;
    const cancelTimer = this.#deps.timers.after(timeoutMs, () =>
      this.#settle(
        replica,
        id,
        failure(request, 'contextDeadlineExceeded', `no outcome from ${replica.link.target} in time`),
      ),
    );
    replica.inFlight.set(id, { request, settings, settle, span, cancelTimer, isReconfigured: false });
    try {
      const stream = (replica.stream ??= this.#open(replica));
      // The number of requests is limited already, so this does not wait for the transport.
      stream.send(request);
    } catch (error) {
      // Nothing was sent, and the stream can still be used.
      if (error instanceof AppError && error.code === 'limit')
        this.#settle(replica, id, { ...failure(request, 'other', error.message), status: 'failed' });
      else this.#lost(replica, AppError.invalid(messageOf(error)));
    }
  }

  #open(replica: Replica): RpcStream<NotifyRequest> {
    return replica.link.openStream(ReceiversMethods.notifyStream, {
      onMessage: (outcome) => this.#answered(replica, outcome),
      onEnd: (error) => this.#lost(replica, error),
    });
  }

  #answered(replica: Replica, outcome: NotifyOutcome): void {
    const id = `${outcome.notificationId}#${outcome.attempt}`;
    const inFlight = replica.inFlight.get(id);
    if (inFlight === undefined) return;
    if (outcome.isStopping === true) return this.#reassign(replica, id, inFlight);
    const { askedAtMs = 0 } = outcome;
    if (outcome.status === 'delivered' && askedAtMs !== 0 && askedAtMs !== inFlight.request.askedAtMs)
      return this.#settle(replica, id, { ...outcome, isRepeat: true });
    if (outcome.status !== 'configuration-unknown') return this.#settle(replica, id, outcome);
    if (inFlight.isReconfigured) {
      return this.#settle(
        replica,
        id,
        failure(
          inFlight.request,
          'other',
          'the receivers replica does not keep the settings that it was sent',
        ),
      );
    }
    inFlight.isReconfigured = true;
    void this.#configure(replica, id, inFlight);
  }

  #reassign(stopping: Replica, id: string, { cancelTimer, ...waiting }: InFlight): void {
    if (!stopping.isUnreachable) this.#askUntilBack(stopping);
    stopping.inFlight.delete(id);
    cancelTimer();
    if (!this.#assign(waiting)) this.#assignNext();
  }

  async #configure(replica: Replica, id: string, inFlight: InFlight): Promise<void> {
    const { request, settings } = inFlight;
    try {
      await replica.link.call(
        ReceiversMethods.configure,
        {
          tenant: request.tenant,
          configurationHash: settings.hash,
          settingsJson: settings.json,
          integration: settings.integration,
        },
        { deadlineMs: CONFIGURE_DEADLINE_MS },
      );
      if (replica.inFlight.has(id)) (replica.stream ??= this.#open(replica)).send(request);
    } catch (error) {
      const isOurs = error instanceof AppError && error.code === 'invalid';
      const outcome = failure(request, 'other', `configuring ${replica.link.target}: ${messageOf(error)}`);
      this.#settle(replica, id, isOurs ? { ...outcome, status: 'failed' } : outcome);
    }
  }

  #settle(replica: Replica, id: string, outcome: ClientOutcome): void {
    const inFlight = replica.inFlight.get(id);
    if (inFlight === undefined) return;
    replica.inFlight.delete(id);
    inFlight.cancelTimer();
    inFlight.settle(outcome);
    this.#assignNext();
  }

  #assignNext(): void {
    // Continues with the next request if one is refused.
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
      if (this.#assign(next)) return;
  }

  /** There is no `cause` if the replica has ended the stream because it is shutting down. */
  #lost(replica: Replica, cause: AppError | undefined): void {
    replica.stream = undefined;
    if (this.#isClosed && replica.inFlight.size === 0) return;
    if (!replica.isUnreachable) this.#askUntilBack(replica);
    const ids = [...replica.inFlight.keys()];
    if (cause === undefined && ids.length === 0)
      return this.#deps.logger.info('A receivers replica has shut down', { receivers: replica.link.target });
    const error = cause ?? new AppError('unavailable', 'the stream was ended by the receivers replica');
    this.#deps.logger.warn('Lost the connection to a receivers replica; using another one', {
      receivers: replica.link.target,
      in_flight: ids.length,
      err: error.message,
    });
    if (ids.length > 0) void this.#resolveLost(replica, ids, error);
  }

  #askUntilBack(replica: Replica, failures = 0): void {
    const pauseMs = backOffMs(failures, ASK_MS_MIN, ASK_MS_MAX);
    replica.isUnreachable = true;
    const ask = async (): Promise<void> => {
      if (!this.#isInUse(replica)) return;
      try {
        // The deadline grows, because a replica that is short of CPU may never answer within the first one.
        await ping(replica.link, 2 * pauseMs);
        replica.isUnreachable = false;
        this.#watch(replica);
      } catch {
        this.#askUntilBack(replica, failures + 1);
      }
    };
    this.#deps.timers.after(pauseMs, () => void ask());
  }

  async #resolveLost(replica: Replica, ids: readonly string[], error: AppError): Promise<void> {
    const requests = ids.flatMap((id) => {
      const request = replica.inFlight.get(id)?.request;
      return request === undefined ? [] : [{ id, request }];
    });
    const tenants = new Set(requests.map(({ request }) => request.tenant));
    const resolve = async (tenant: string): Promise<void> => {
      const own = requests.filter(({ request }) => request.tenant === tenant);
      const delivered = await this.outcomes(
        tenant,
        own.map(({ request }) => request.notificationId),
      );
      for (const { id, request } of own) {
        const known = delivered.get(request.notificationId);
        const why = `receivers ${replica.link.target}: ${error.message}`;
        this.#settle(replica, id, known ?? { ...failure(request, 'other', why), isLoss: true });
      }
    };
    await Promise.all([...tenants].map(resolve));
  }

  /**
   * Returns which of the notifications were delivered, according to all replicas that answer within 300 ms.
   */
  async outcomes(
    tenant: string,
    notificationIds: readonly string[],
  ): Promise<ReadonlyMap<string, NotifyOutcome>> {
    const { clock, timers, logger } = this.#deps;
    const delivered = new Map<string, NotifyOutcome>();
    const until = clock.mono() + OUTCOME_WAIT_MS;
    const ask = async (link: RpcLink): Promise<void> => {
      const deadlineMs = until - clock.mono();
      if (deadlineMs <= 0) return;
      try {
        const answer = await link.call(ReceiversMethods.outcome, { notificationIds, tenant }, { deadlineMs });
        for (const outcome of answer.outcomes) {
          if (outcome.status === 'delivered') delivered.set(outcome.notificationId, outcome);
        }
      } catch (error) {
        const facts = { receivers: link.target, err: messageOf(error) };
        logger.debug('Cannot ask a receivers replica for outcomes', facts);
        // The problem that interrupted the attempt may also have affected this question.
        await delay(timers, OUTCOME_AGAIN_MS);
        await ask(link);
      }
    };
    await Promise.all(this.#replicas.map(({ link }) => ask(link)));
    return delivered;
  }
}

const ping = (link: RpcLink, deadlineMs: number): Promise<unknown> =>
  link.call(ReceiversMethods.outcome, { notificationIds: [], tenant: '' }, { deadlineMs });

const newReplica = (link: RpcLink, isDiscovered: boolean): Replica => ({
  link,
  stream: undefined,
  inFlight: new Map(),
  isUnreachable: false,
  isDiscovered,
  retiredAt: undefined,
});

/** Returns the replica with the highest weight for this notification. */
function heaviest(notificationId: string, replicas: readonly Replica[]): Replica | undefined {
  if (replicas.length < 2) return replicas[0];
  let chosen: Replica | undefined;
  let most = -1;
  for (const replica of replicas) {
    const its = weight(notificationId, replica);
    if (its > most) [chosen, most] = [replica, its];
  }
  return chosen;
}

/** Rendezvous hashing with FNV-1a. If a replica is lost, only its own notifications move to others. */
function weight(notificationId: string, { link }: Replica): number {
  let hash = 0x811c9dc5;
  for (const text of [notificationId, link.target]) {
    for (let index = 0; index < text.length; index++)
      hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  }
  // FNV alone mixes the last characters only into the low bits.
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return (hash ^ (hash >>> 13)) >>> 0;
}

const attemptId = (request: NotifyRequest): string => `${request.notificationId}#${request.attempt}`;

const failure = (
  { notificationId, attempt }: NotifyRequest,
  reason: string,
  error: string,
): NotifyOutcome => ({ ...notSent(notificationId, reason, error), attempt });

/** Returns an outcome for a request that no receivers replica has answered. */
export const notSent = (notificationId: string, reason: string, error: string): NotifyOutcome => ({
  notificationId,
  status: 'retry',
  reason,
  error,
  retryAfterMs: 0,
  statusCode: 0,
  receiverData: new Map(),
  attempt: 0,
});
