/**
 * @module transport/http/front
 *
 * Processes every request, whether it arrives by HTTP/1.1 or HTTP/2: authentication, route prefix, limits,
 * handler and response.
 *
 *  - The body is read completely before the handler runs, but only if the caller has the right of the route,
 *    and only up to the limit of the route.
 *  - Whatever a request holds is counted for its caller (`capacity.ts`). A request counts as running only when
 *    its body is complete.
 *  - `timeoutMs` limits the time until the response starts. A streamed response may then last as long as the
 *    client stays connected.
 *  - Streamed responses are produced as fast as the client reads. Their iterator is ended when the client
 *    disconnects.
 */
import {
  AppError,
  BODY_BYTES,
  callerKeyOf,
  hasRight,
  isSignedIn,
  unnamed,
  inErrorForm,
  isOwnApi,
  MISDIRECTED_STATUS,
  REPORT,
  REPORT_REQUEST,
  type Claim,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Identity,
  type Logger,
  type Meter,
  type RouteAccess,
  type RouteFinder,
  type Shares,
} from '@tocsin/kernel';
import type { Access, Admission, Admitted, Arrival } from '../access/access.ts';
import { isSignedBody, OTHER_REQUEST } from '../access/forwarded-identity.ts';
import { isFromReceiver } from '../access/receiver-requests.ts';
import { httpStatusOf } from '../errors.ts';
import type { Refusal, Verdict, WebSecurity } from '../web/web-security.ts';
import { capacityOf, EVENT_STREAMS_MAX, type Capacity, type Lane } from './capacity.ts';
import { HttpObserver } from './http-metrics.ts';
import { exceededJsonLimit, exceededYamlLimit } from './value-limits.ts';
import { readBody } from './request-body.ts';
import { HEALTH_PATHS, readTarget, type RouteResponse, type Target } from './target.ts';
import type { RawHeaders, Wire } from './wire.ts';

/** After this time, a read whose answer is still being sent may be cut off to let another one run. */
const SLOW_READ_MS = 10_000;
/** The buffers of the operating system take smaller answers at once. */
const LARGE_ANSWER_BYTES = 64 * 1024;
/** Callers who were refused often wait this long for the next refusal. Allowed requests never wait. */
const SLOWED_MS = 1_000;
const RECHECK_MS = 1_000;

export interface FrontOptions {
  readonly handler: HttpHandler;
  /** If missing, anybody with a role may send a large body to any path. */
  readonly routeOf?: RouteFinder;
  /** A path like `/alertmanager`, outside of which nothing is served. Empty or `/` for none. */
  readonly routePrefix?: string;
  readonly maxBodyBytes: number;
  /** How many values of JSON or YAML the handlers have memory for. A body with more gets 413. If missing, nothing is counted. */
  readonly bodyValuesMax?: number;
  /** If a handler takes longer to start its response, the client gets 503. No limit if 0 or less. */
  readonly timeoutMs?: number;
  /** The number of simultaneous reads at which the caller with the most of them gets 503. Default: 256. */
  readonly getConcurrency?: number;
  /** Authenticates requests. If missing, all requests are allowed. */
  readonly security?: WebSecurity;
  /** Adds the logins and roles of `--security.file`, identities from the gateway, and the audit trail. */
  readonly access?: Access;
  /** Metrics are optional. */
  readonly meter?: Meter;
  readonly logger: Logger;
}

const isHealthCheck = (target: Target | RouteResponse): boolean =>
  'path' in target && HEALTH_PATHS.has(target.path);

/** A request that is being processed. */
interface Exchange {
  readonly wire: Wire;
  readonly startedAt: number;
  /** Configured headers, which every response gets. */
  readonly extra: Verdict['headers'];
  readonly request: HttpRequest;
  readonly caller: Admitted;
  readonly lane: Lane;
  /** Counts the body until the handler has finished. */
  readonly bodyClaim: Claim | undefined;
  /** Counts the request as running until the handler has finished and the answer was sent. */
  runningClaim: Claim | undefined;
}

export class Front {
  /** Tells whether only this machine can reach the server. */
  isLocal = false;
  readonly #eventStreams = new Map<Wire, AsyncIterator<string>>();
  readonly #capacity: Capacity;
  #isStopping = false;
  readonly #options: FrontOptions;
  readonly #prefix: string;
  readonly #observer: HttpObserver | undefined;

  constructor(options: FrontOptions) {
    this.#options = options;
    this.#prefix = (options.routePrefix ?? '').replace(/\/+$/, '');
    this.#capacity = capacityOf(options.maxBodyBytes, options.getConcurrency ?? 0);
    const { meter } = options;
    if (meter !== undefined) this.#observer = new HttpObserver(meter, () => this.getsInFlight);
  }

  readonly onConnectionDisplaced: () => void = () => this.#observer?.refused('connections');

  get getsInFlight(): number {
    return this.#capacity.reads.used + this.#capacity.scrapes.used;
  }

  /**
   * Ends all event streams, which would never end by themselves. Their clients reconnect to another replica.
   */
  stop(): void {
    this.#isStopping = true;
    for (const [wire, iterator] of this.#eventStreams) {
      void end(iterator);
      wire.end();
    }
  }

  request(wire: Wire): void {
    const { security } = this.#options;
    const target = readTarget(wire.url, this.#prefix, wire.method);
    if (isHealthCheck(target)) {
      const headers = security?.headers ?? NO_HEADERS;
      return this.#accept(
        wire,
        target,
        REPORT_REQUEST in wire.headers ? this.#withProcessId(headers) : headers,
        {
          identity: this.#strangerOf(wire),
          address: wire.address,
        },
      );
    }
    const verdict = security?.admit(wire.headers['authorization'], wire.address) ?? NO_LOGIN;
    if (!(verdict instanceof Promise)) return this.#onVerdict(wire, target, verdict);
    verdict.then(
      (each) => this.#onVerdict(wire, target, each),
      (thrown: unknown) => this.#loginFailed(wire, thrown),
    );
  }

  #withProcessId(headers: Verdict['headers']): Verdict['headers'] {
    const { access } = this.#options;
    return access === undefined ? headers : [...headers, [REPORT.process, access.processId]];
  }

  #loginFailed(wire: Wire, thrown: unknown): void {
    this.#report(wire, thrown);
    this.#refuse(wire, NO_HEADERS, plain(500, 'internal error\n'));
  }

  /** The identity of a request without a login. */
  #strangerOf({ headers }: Wire): Identity {
    return this.isLocal && !isFromReceiver(headers) ? LOOPBACK : ANONYMOUS;
  }

  #onVerdict(wire: Wire, target: Target | RouteResponse, verdict: Verdict): void {
    const { headers, identity = this.#strangerOf(wire), refusal } = verdict;
    const { access } = this.#options;
    const { address, method } = wire;
    const lacksPassword = refusal === 'unauthorized' || refusal === 'rate_limit';
    const isUndecided = lacksPassword || (refusal === undefined && access?.isNeeded(wire.headers) === true);
    if (access !== undefined && isUndecided && !('status' in target)) {
      const arrival = { address, identity, lacksPassword, method, headers: wire.headers, ...target };
      return void access.admit(arrival).then(
        (admission) => this.#onAdmission(wire, arrival, verdict, admission),
        (thrown: unknown) => this.#loginFailed(wire, thrown),
      );
    }
    if (refusal !== 'config' && this.#isOverRate(identity))
      return this.#refuse(wire, NO_HEADERS, REFUSALS.rate_limit);
    if (access !== undefined && isUndecided && 'status' in target) return this.#refuse(wire, headers, target);
    if (refusal === undefined) return this.#accept(wire, target, headers, { identity, address });
    this.#observer?.refused(refusal);
    this.#refuse(wire, headers, REFUSALS[refusal]);
  }

  #onAdmission(wire: Wire, arrival: Arrival, verdict: Verdict, admission: Admission): void {
    const { headers: extra } = verdict;
    if (this.#isOverRate('refusal' in admission ? ANONYMOUS : admission.identity)) {
      const refuse = (): void => this.#refuse(wire, NO_HEADERS, REFUSALS.rate_limit);
      return 'refusal' in admission && admission.isSlowed ? void setTimeout(refuse, SLOWED_MS) : refuse();
    }
    if (!('refusal' in admission)) return this.#accept(wire, arrival, extra, admission);
    const { isSlowed, refusal } = admission;
    if (refusal === 'misdirected') return this.#refuse(wire, this.#withProcessId(extra), MISDIRECTED);
    const reason = refusal === 'password' && verdict.refusal === 'rate_limit' ? 'rate_limit' : 'unauthorized';
    const answer = refusal === 'password' ? REFUSALS[reason] : answerOf(refusal);
    this.#observer?.refused(reason);
    if (isSlowed) setTimeout(() => this.#refuse(wire, extra, answer), SLOWED_MS);
    else this.#refuse(wire, extra, answer);
  }

  /** Counts a request. All requests of a caller who may send alerts count as alerts, because the route is not known yet. */
  #isOverRate(identity: Identity): boolean {
    const isOver = this.#options.security?.takeRate(rateLaneOf(identity)) === false;
    if (isOver) this.#observer?.refused('rate_limit');
    return isOver;
  }

  #accept(wire: Wire, target: Target | RouteResponse, extra: Verdict['headers'], caller: Admitted): void {
    // The client may have left while its login was checked. Its claims would then never be released.
    if (wire.isGone) return;
    if ('status' in target) return this.#refuse(wire, extra, target);
    const startedAt = performance.now();
    const { address, identity } = caller;
    const { path, query } = target;
    const { headers, method, url: rawUrl } = wire;
    const trail = this.#options.access?.trail;
    const requestWith = (body: Uint8Array): HttpRequest => {
      const text = (): string => Buffer.from(body.buffer, body.byteOffset, body.length).toString('utf8');
      return { method, path, rawUrl, query, headers, body, text, identity, address, trail };
    };
    const route = wire.hasBody ? this.#routeOf(requestWith(NO_BYTES)) : PUBLIC;
    const lane = isHealthCheck(target) ? 'strangers' : laneOf(identity, route);
    const name = callerKeyOf(caller);
    wire.assignConnection(`${lane} ${name}`);
    const run = (body: Uint8Array, bodyClaim?: Claim): void => {
      const request = requestWith(body);
      this.#run({ wire, startedAt, extra, request, caller, lane, bodyClaim, runningClaim: undefined });
    };
    const runIfSigned = (body: Uint8Array, bodyClaim?: Claim): void => {
      if (isSignedBody(caller, body)) return run(body, bodyClaim);
      bodyClaim?.release();
      const refused = {
        tenant: '',
        action: 'authenticate',
        result: 'refused',
        reason: OTHER_REQUEST,
      } as const;
      trail?.record({ address: wire.address, headers }, { object: `${method} ${path}`, ...refused });
      this.#observer?.refused('unauthorized');
      this.#refuse(wire, extra, answerOf(new AppError('unauthenticated', OTHER_REQUEST)));
    };
    if (!wire.hasBody) return runIfSigned(NO_BYTES);
    if (!hasRight(identity, route.right)) {
      // The route still runs, so that the refusal is explained and recorded like any other.
      wire.dropBody();
      return run(NO_BYTES);
    }
    const memory = this.#capacity.bodies[lane];
    const bytesMax = Math.min(
      route.bodyBytesMax ?? BODY_BYTES.small,
      this.#options.maxBodyBytes,
      memory.capacity,
    );
    const onRefused = (reason: string): void => {
      if (reason !== 'too-large') this.#observer?.refused('capacity');
      const answer =
        reason === 'too-large' ? plain(413, `request body larger than ${bytesMax} bytes\n`) : BODIES_FULL;
      this.#refuse(wire, extra, answer);
    };
    const onBody = (body: Uint8Array, bodyClaim?: Claim): void => {
      const expected = this.#expectedOf(body, route, bytesMax);
      if (expected === undefined) return runIfSigned(body, bodyClaim);
      bodyClaim?.release();
      this.#refuse(wire, extra, plain(413, `request body: expected ${expected}\n`));
    };
    readBody(wire, { bytesMax, memory, caller: name, onBody, onRefused });
  }

  /** Returns what was expected instead, if parsing the body would take too much memory. */
  #expectedOf(body: Uint8Array, { right }: RouteAccess, bytesMax: number): string | undefined {
    const { bodyValuesMax } = this.#options;
    if (bodyValuesMax === undefined) return undefined;
    const asJson = exceededJsonLimit(body, bodyValuesMax, bytesMax);
    if (asJson !== undefined) return `JSON with ${asJson}`;
    // Alerts are never read as YAML.
    const asYaml = right === 'send' ? undefined : exceededYamlLimit(body, bodyValuesMax, bytesMax);
    return asYaml && `a document with ${asYaml}`;
  }

  #routeOf(request: HttpRequest): RouteAccess {
    const { access, routeOf = anyRoute } = this.#options;
    return access?.routeOf(request) ?? routeOf(request) ?? PUBLIC;
  }

  #run(exchange: Exchange): void {
    const { wire, extra, caller, startedAt } = exchange;
    const running = this.#limitOf(exchange);
    if (running === undefined) return this.#handle(exchange);
    exchange.runningClaim = running.take(callerKeyOf(caller), 1, () => {
      const isSlow = wire.isHeadSent && performance.now() - startedAt > SLOW_READ_MS;
      if (isSlow) wire.cut();
      return isSlow;
    });
    if (exchange.runningClaim !== undefined) return this.#handle(exchange);
    exchange.bodyClaim?.release();
    if (running !== this.#capacity.reads) {
      this.#observer?.refused('capacity');
      return this.#refuse(wire, extra, REQUESTS_FULL);
    }
    this.#observer?.getRefused();
    const text = `Limit of concurrent GET requests reached (${running.capacity}), try again later.\n\n`;
    this.#refuse(wire, extra, plain(503, text));
  }

  /** Health checks, alerts and the changes that users make never wait for other requests. */
  #limitOf({ lane, request }: Exchange): Shares | undefined {
    const { reads, scrapes, strangerRequests } = this.#capacity;
    if (isHealthCheck(request)) return undefined;
    if (lane === 'strangers') return strangerRequests;
    if (!isRead(request)) return undefined;
    return request.path === '/metrics' ? scrapes : reads;
  }

  /** Responds without reading the body. */
  #refuse(wire: Wire, extra: Verdict['headers'], refusal: RouteResponse): void {
    const { status, headers, body } = inFormOf(wire, refusal);
    wire.dropBody();
    if (wire.isHeadSent || wire.isGone) return;
    if (this.#isStopping) wire.isLast();
    wire.send(status, withLength(rawHeaders(headers, extra), status, body), body);
  }

  #handle(exchange: Exchange): void {
    let answer: Promise<HttpResponse> | HttpResponse;
    try {
      answer = this.#options.access?.answer(exchange.request) ?? this.#options.handler(exchange.request);
    } catch (thrown) {
      releaseClaims(exchange);
      return this.#failed(exchange, thrown);
    }
    if (answer instanceof Promise) return void this.#answerLater(exchange, answer);
    releaseClaims(exchange);
    this.#answer(exchange, answer);
  }

  async #answerLater(exchange: Exchange, pending: Promise<HttpResponse>): Promise<void> {
    const { timeoutMs = 0 } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    if (timeoutMs > 0) {
      timer = setTimeout(() => {
        const answer = plain(503, `Exceeded configured timeout of ${formatTimeout(timeoutMs)}.\n`);
        releaseClaims(exchange);
        this.#send(exchange, answer.status, answer.headers, answer.body);
      }, timeoutMs);
    }
    try {
      const answer = await pending;
      if (exchange.wire.isHeadSent || exchange.wire.isGone) discard(answer.body);
      else this.#answer(exchange, answer);
    } catch (thrown) {
      this.#failed(exchange, thrown);
    } finally {
      clearTimeout(timer);
      releaseClaims(exchange);
    }
  }

  #answer(exchange: Exchange, answer: HttpResponse): void {
    const { status, headers, body } = answer;
    if (typeof body === 'string' || body instanceof Uint8Array)
      return this.#send(exchange, status, headers, body);
    if (isEventStream(headers) && (this.#isStopping || !this.#countEventStream(exchange))) {
      discard(body);
      return this.#send(exchange, STREAMS_FULL.status, STREAMS_FULL.headers, STREAMS_FULL.body);
    }
    void this.#stream(exchange, answer, body);
  }

  #countEventStream({ wire, caller }: Exchange): boolean {
    const claim = this.#capacity.eventStreams.take(callerKeyOf(caller), 1, (holdsMore) => {
      if (holdsMore) wire.cut();
      return holdsMore;
    });
    if (claim === undefined) this.#observer?.refused('capacity');
    else wire.onGone(() => claim.release());
    return claim !== undefined;
  }

  async #stream(
    { wire, extra, request, caller, startedAt, runningClaim }: Exchange,
    { status, headers }: HttpResponse,
    slices: AsyncIterable<string>,
  ): Promise<void> {
    const iterator = slices[Symbol.asyncIterator]();
    // The iterator is ended at once, even while it waits. Otherwise the watcher of an event stream would stay
    // until the next event.
    wire.onGone(() => void end(iterator));
    const isEvents = isEventStream(headers);
    let bytes = 0;
    try {
      if (this.#isStopping) wire.isLast();
      wire.head(status, rawHeaders(headers, extra));
      if (isEvents) {
        // The first event may take minutes, so the headers are sent now. The duration of an event stream says
        // nothing about the server, so it is measured here.
        runningClaim?.release();
        this.#eventStreams.set(wire, iterator);
        wire.onGone(() => this.#eventStreams.delete(wire));
        endWithRights(wire, caller);
        wire.flushHead();
        this.#observe(request, status, startedAt, 0);
      }
      while (request.method !== 'HEAD') {
        const next = await iterator.next();
        if (next.done === true || wire.isGone) break;
        bytes += next.value.length;
        if (next.value !== '' && !wire.write(next.value)) await wire.drained();
        // A fast client must not block other requests.
        await nextTurn();
      }
      wire.end();
      if (!isEvents) this.#observe(request, status, startedAt, bytes);
    } catch (thrown) {
      // The status has already been sent. Closing the connection is the only way to show that the response is
      // incomplete.
      if (!wire.isGone) this.#report(wire, thrown);
      wire.cut();
    }
  }

  #failed(exchange: Exchange, thrown: unknown): void {
    const isBug = !(thrown instanceof AppError);
    if (isBug) this.#report(exchange.wire, thrown);
    if (exchange.wire.isHeadSent) return;
    const answer = isBug
      ? plain(500, 'internal error\n')
      : inFormOf(exchange.wire, answerOf(thrown), thrown.facts);
    this.#send(exchange, answer.status, answer.headers, answer.body);
  }

  #send(
    exchange: Exchange,
    status: number,
    headers: HttpResponse['headers'],
    body: string | Uint8Array,
  ): void {
    const { request, runningClaim } = exchange;
    if ((status !== 401 && status !== 403) || request.trail?.isRefusedOften(request) !== true)
      return this.#sendNow(exchange, { status, headers, body });
    // A waiting refusal must not take the place of an allowed request.
    runningClaim?.release();
    setTimeout(() => this.#sendNow(exchange, { status, headers, body }), SLOWED_MS);
  }

  #sendNow(exchange: Exchange, response: WholeResponse): void {
    const { wire, extra, request, startedAt } = exchange;
    const { status, headers, body } = inFormOf(wire, response);
    if (wire.isHeadSent || wire.isGone) return;
    // A change has been made already, so its answer must not say otherwise.
    if (!this.#countAnswer(exchange, body.length) && isRead(request)) {
      this.#observer?.refused('capacity');
      return this.#refuse(wire, extra, ANSWERS_FULL);
    }
    if (this.#isStopping) wire.isLast();
    wire.send(status, withLength(rawHeaders(headers, extra), status, body), body);
    this.#observe(request, status, startedAt, body.length);
  }

  /** Returns false if there is no capacity. The only large answers for strangers are files, which are not copied. */
  #countAnswer({ wire, caller, lane }: Exchange, bytes: number): boolean {
    if (bytes < LARGE_ANSWER_BYTES || lane === 'strangers') return true;
    const { answers } = this.#capacity;
    // An answer of any size must be possible, and must leave capacity for others.
    const claim = answers.take(callerKeyOf(caller), Math.min(bytes, Math.floor(answers.capacity / 2)), () => {
      wire.cut();
      return true;
    });
    if (claim !== undefined) wire.onGone(() => claim.release());
    return claim !== undefined;
  }

  #observe({ identity, path, method }: HttpRequest, status: number, startedAt: number, bytes: number): void {
    const seconds = (performance.now() - startedAt) / 1000;
    this.#observer?.answered(path, method, status, seconds, bytes, hasRight(identity, 'any'));
  }

  #report(wire: Wire, thrown: unknown): void {
    this.#options.logger.error('An HTTP handler failed unexpectedly; please report this', {
      method: wire.method,
      path: wire.url.split('?')[0],
      err: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown),
    });
  }
}

function laneOf(identity: Identity, { right }: RouteAccess): Lane {
  if (!hasRight(identity, right === 'public' ? 'any' : right)) return 'strangers';
  return right === 'send' ? 'alerts' : 'users';
}

/** Somebody who has signed in but has no role is a stranger, too. */
function rateLaneOf(identity: Identity): Lane {
  if (!isSignedIn(identity) || !hasRight(identity, 'any')) return 'strangers';
  return hasRight(identity, 'send') ? 'alerts' : 'users';
}

/** Runs when the handler has finished. A client that disconnects earlier must not be able to start more work. */
function releaseClaims({ wire, lane, bodyClaim, runningClaim }: Exchange): void {
  bodyClaim?.release();
  if (runningClaim === undefined) return;
  // Strangers who read a file slowly must not keep others from signing in.
  if (wire.isGone || lane === 'strangers') runningClaim.release();
  else wire.onGone(() => runningClaim.release());
}

const isRead = ({ method }: HttpRequest): boolean => method === 'GET' || method === 'HEAD';

const PUBLIC: RouteAccess = { right: 'public' };
const anyRoute: RouteFinder = () => ({ right: 'any', bodyBytesMax: BODY_BYTES.document });

/** Event streams last for hours, so their callers are checked again and again. */
function endWithRights(wire: Wire, { identity, isStillValid }: Admitted): void {
  if (isStillValid === undefined || identity.grants === undefined) return;
  const check = async (): Promise<void> => {
    if (!(await isStillValid().catch(() => false))) wire.cut();
  };
  const timer = setInterval(() => void check(), RECHECK_MS);
  wire.onGone(() => clearInterval(timer));
}

const LOOPBACK = unnamed('loopback');
const ANONYMOUS = unnamed('anonymous');

const NO_BYTES = new Uint8Array(0);
const NO_HEADERS: Verdict['headers'] = [];
const NO_LOGIN: Verdict = { headers: NO_HEADERS };

const isEventStream = (headers: HttpResponse['headers']): boolean =>
  headers['Content-Type']?.startsWith('text/event-stream') === true;

const plain = (status: number, body: string, more: HttpResponse['headers'] = {}): RouteResponse => ({
  status,
  headers: { ...more, 'Content-Type': 'text/plain; charset=utf-8', 'X-Content-Type-Options': 'nosniff' },
  body,
});

type WholeResponse = HttpResponse & { readonly body: string | Uint8Array };

/** Errors of the server itself, and of the gateway, have the same form as those of the routes. */
const inFormOf = ({ url }: Wire, response: WholeResponse, facts?: AppError['facts']): WholeResponse =>
  response.status >= 400 && isOwnApi(url.split('?', 1)[0] ?? '') ? inErrorForm(response, facts) : response;

const answerOf = ({ code, message }: AppError): RouteResponse =>
  plain(
    httpStatusOf(code),
    `${message}\n`,
    code === 'unauthenticated' ? { 'WWW-Authenticate': 'Bearer' } : {},
  );

const REFUSALS: Readonly<Record<Refusal, RouteResponse>> = {
  config: plain(500, 'the web configuration file is invalid; see the log of the server\n'),
  rate_limit: plain(429, 'Too Many Requests\n'),
  unauthorized: plain(401, 'Unauthorized\n', { 'WWW-Authenticate': 'Basic' }),
  busy: plain(503, 'too many passwords are being checked, try again later\n', { 'Retry-After': '1' }),
};

const MISDIRECTED = plain(
  MISDIRECTED_STATUS,
  'the identity that the gateway passed on was signed for another backend\n',
);
const STREAMS_FULL = plain(503, `${EVENT_STREAMS_MAX} event streams are already open; close some of them\n`);
const tooMany = (what: string): RouteResponse =>
  plain(503, `too many ${what} at once, try again later\n`, { 'Retry-After': '1' });
const BODIES_FULL = tooMany('large requests');
const ANSWERS_FULL = tooMany('large answers');
const REQUESTS_FULL = tooMany('requests');

/** Adds the configured headers, unless the response has its own. */
function rawHeaders(headers: HttpResponse['headers'], extra: Verdict['headers']): RawHeaders {
  const raw: RawHeaders = [];
  for (const name in headers) raw.push(name, headers[name] ?? '');
  if (extra.length === 0) return raw;
  const own = new Set(Object.keys(headers).map((name) => name.toLowerCase()));
  for (const [name, value] of extra) if (!own.has(name.toLowerCase())) raw.push(name, value);
  return raw;
}

function withLength(raw: RawHeaders, status: number, body: string | Uint8Array): RawHeaders {
  // Responses with status 1xx, 204 and 304 have no body, so they have no length.
  if (status >= 200 && status !== 204 && status !== 304)
    raw.push('Content-Length', String(typeof body === 'string' ? Buffer.byteLength(body) : body.length));
  return raw;
}

/** Ends an iterator. Errors are ignored, because the client has already disconnected. */
async function end(iterator: AsyncIterator<string>): Promise<void> {
  try {
    await iterator.return?.();
  } catch {
    // Ignored, see above.
  }
}

/** Ends a streamed response that will not be sent. */
function discard(body: HttpResponse['body']): void {
  if (typeof body !== 'string' && !(body instanceof Uint8Array)) void end(body[Symbol.asyncIterator]());
}

const formatTimeout = (ms: number): string => (ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`);

const nextTurn = (): Promise<void> => new Promise((goOn) => setImmediate(goOn));
