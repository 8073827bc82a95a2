/**
 * @module transport/http/front
 *
 * Processes every request, whether it arrives by HTTP/1.1 or HTTP/2: authentication, route prefix, limits,
 * handler and response.
 *
 *  - The body is read completely, up to `maxBodyBytes`, before the handler runs.
 *  - `timeoutMs` limits the time until the response starts. A streamed response may then last as long as the
 *    client stays connected.
 *  - Streamed responses are produced as fast as the client reads. Their iterator is ended when the client
 *    disconnects.
 */
import {
  AppError,
  unnamed,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type Identity,
  type Logger,
  type Meter,
} from '@tocsin/kernel';
import type { Access, Admission, Admitted, Arrival } from '../access/access.ts';
import { httpStatusOf } from '../errors.ts';
import type { Refusal, Verdict, WebSecurity } from '../web/web-security.ts';
import { HttpObserver } from './http-metrics.ts';
import { HEALTH_PATHS, readTarget, type RouteResponse, type Target } from './target.ts';
import type { RawHeaders, Wire } from './wire.ts';

/**
 * The maximum number of open event streams. They last for hours, so they do not count as running GET
 * requests.
 */
export const EVENT_STREAMS_MAX = 512;
/** All request bodies together may be this many times larger than the limit of one. */
export const BODIES_AT_ONCE = 4;
/** Callers without a role must not use up the memory for bodies, which alerts need. */
const STRANGER_BODY_BYTES_MAX = 8 * 1024;
/** Callers who were refused often wait this long for the next refusal. Allowed requests never wait. */
const SLOWED_MS = 1_000;
const RECHECK_MS = 1_000;

export interface FrontOptions {
  readonly handler: HttpHandler;
  /** A path like `/alertmanager`, outside of which nothing is served. Empty or `/` for none. */
  readonly routePrefix?: string;
  readonly maxBodyBytes: number;
  /** If a handler takes longer to start its response, the client gets 503. No limit if 0 or less. */
  readonly timeoutMs?: number;
  /** The maximum number of simultaneous GET requests. More are rejected with 503. No limit if 0. */
  readonly getConcurrency?: number;
  /** Authenticates requests. If missing, all requests are allowed. */
  readonly security?: WebSecurity;
  /** Adds the logins and roles of `--security.file`, identities from the console, and the audit trail. */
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
  /** Stops counting the request as a running GET. */
  readonly release: () => void;
}

export class Front {
  getsInFlight = 0;
  /** Tells whether only this machine can reach the server. */
  isLocal = false;
  readonly #eventStreams = new Map<Wire, AsyncIterator<string>>();
  /** The total size of incomplete bodies. Bodies that arrive in a single chunk are not counted. */
  #bodyBytes = 0;
  #isStopping = false;
  readonly #options: FrontOptions;
  readonly #prefix: string;
  readonly #observer: HttpObserver | undefined;

  constructor(options: FrontOptions) {
    this.#options = options;
    this.#prefix = (options.routePrefix ?? '').replace(/\/+$/, '');
    const { meter } = options;
    if (meter !== undefined) this.#observer = new HttpObserver(meter, () => this.getsInFlight);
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
    if (isHealthCheck(target))
      return this.#accept(wire, target, security?.headers ?? NO_HEADERS, {
        identity: this.#stranger,
        address: '',
      });
    const verdict = security?.admit(wire.headers['authorization']) ?? NO_LOGIN;
    if (!(verdict instanceof Promise)) return this.#onVerdict(wire, target, verdict);
    verdict.then(
      (each) => this.#onVerdict(wire, target, each),
      (thrown: unknown) => this.#loginFailed(wire, thrown),
    );
  }

  #loginFailed(wire: Wire, thrown: unknown): void {
    this.#report(wire, thrown);
    this.#refuse(wire, NO_HEADERS, plain(500, 'internal error\n'));
  }

  /** The identity of a request without a login. */
  get #stranger(): Identity {
    return this.isLocal ? LOOPBACK : ANONYMOUS;
  }

  #onVerdict(wire: Wire, target: Target | RouteResponse, verdict: Verdict): void {
    const { headers, identity = this.#stranger, refusal } = verdict;
    const { access } = this.#options;
    const { address, method } = wire;
    const lacksPassword = refusal === 'unauthorized';
    const isUndecided = lacksPassword || (refusal === undefined && access?.isNeeded(wire.headers) === true);
    if (access !== undefined && isUndecided) {
      if ('status' in target) return this.#refuse(wire, headers, target);
      const arrival = { address, identity, lacksPassword, method, headers: wire.headers, ...target };
      return void access.admit(arrival).then(
        (admission) => this.#onAdmission(wire, arrival, headers, admission),
        (thrown: unknown) => this.#loginFailed(wire, thrown),
      );
    }
    if (refusal === undefined) return this.#accept(wire, target, headers, { identity, address });
    this.#observer?.refused(refusal);
    this.#refuse(wire, headers, REFUSALS[refusal]);
  }

  #onAdmission(wire: Wire, arrival: Arrival, extra: Verdict['headers'], admission: Admission): void {
    if (!('refusal' in admission)) return this.#accept(wire, arrival, extra, admission);
    const { isSlowed, refusal } = admission;
    const answer = refusal === 'password' ? REFUSALS.unauthorized : answerOf(refusal);
    this.#observer?.refused('unauthorized');
    if (isSlowed) setTimeout(() => this.#refuse(wire, extra, answer), SLOWED_MS);
    else this.#refuse(wire, extra, answer);
  }

  #accept(wire: Wire, target: Target | RouteResponse, extra: Verdict['headers'], caller: Admitted): void {
    // The client may have left while its login was checked. Its GET would then be counted forever.
    if (wire.isGone) return;
    const { address, identity } = caller;
    const startedAt = performance.now();
    const { method } = wire;
    if ('status' in target) return this.#refuse(wire, extra, target);
    let release = nothing;
    if (method === 'GET' && !isHealthCheck(target)) {
      const { getConcurrency = 0 } = this.#options;
      if (getConcurrency > 0 && this.getsInFlight >= getConcurrency) {
        this.#observer?.getRefused();
        const text = `Limit of concurrent GET requests reached (${getConcurrency}), try again later.\n\n`;
        return this.#refuse(wire, extra, plain(503, text));
      }
      release = this.#countGet(wire);
    }
    const ask = (body: Uint8Array): void => {
      const text = (): string => Buffer.from(body.buffer, body.byteOffset, body.length).toString('utf8');
      const { path, query } = target;
      const trail = this.#options.access?.trail;
      const { headers, url: rawUrl } = wire;
      const request = { method, path, rawUrl, query, headers, body, text, identity, address, trail };
      this.#handle({ wire, startedAt, extra, request, caller, release });
    };
    if (!wire.hasBody) return ask(NO_BYTES);
    if (identity.grants?.length !== 0 || Number(wire.headers['content-length']) <= STRANGER_BODY_BYTES_MAX)
      return this.#readBody(wire, extra, ask);
    // The route still runs, so that the refusal is explained and recorded like any other.
    wire.dropBody();
    ask(NO_BYTES);
  }

  #countGet(wire: Wire): () => void {
    let isCounted = true;
    this.getsInFlight++;
    const release = (): void => {
      if (isCounted) this.getsInFlight--;
      isCounted = false;
    };
    wire.onGone(release);
    return release;
  }

  #readBody(wire: Wire, extra: Verdict['headers'], ask: (body: Uint8Array) => void): void {
    const { maxBodyBytes } = this.#options;
    if (Number(wire.headers['content-length'] ?? 0) > maxBodyBytes) return this.#tooLarge(wire, extra);
    let first: Buffer | undefined;
    let more: Buffer[] | undefined;
    let length = 0;
    let isRefused = false;
    const forget = (): void => {
      if (more !== undefined) this.#bodyBytes -= length;
      [first, more, length] = [undefined, undefined, 0];
    };
    const refuse = (how: () => void): void => {
      isRefused = true;
      forget();
      how();
    };
    const onChunk = (chunk: Buffer): void => {
      if (isRefused) return;
      if (first === undefined) {
        first = chunk;
      } else if (more === undefined) {
        more = [first];
        this.#bodyBytes += length;
        // If the client disconnects, its bytes no longer count.
        wire.onGone(forget);
      }
      more?.push(chunk);
      length += chunk.length;
      if (more !== undefined) this.#bodyBytes += chunk.length;
      if (length > maxBodyBytes) refuse(() => this.#tooLarge(wire, extra));
      else if (more !== undefined && this.#bodyBytes > maxBodyBytes * BODIES_AT_ONCE)
        refuse(() => this.#refuse(wire, extra, BODIES_FULL));
    };
    wire.readBody(onChunk, () => {
      if (isRefused) return;
      const body = more === undefined ? (first ?? NO_BYTES) : Buffer.concat(more, length);
      forget();
      ask(body);
    });
  }

  #tooLarge(wire: Wire, extra: Verdict['headers']): void {
    this.#refuse(wire, extra, plain(413, `request body larger than ${this.#options.maxBodyBytes} bytes\n`));
  }

  /** Responds without reading the body. */
  #refuse(wire: Wire, extra: Verdict['headers'], { status, headers, body }: RouteResponse): void {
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
      return this.#failed(exchange, thrown);
    }
    if (answer instanceof Promise) void this.#answerLater(exchange, answer);
    else this.#answer(exchange, answer);
  }

  async #answerLater(exchange: Exchange, pending: Promise<HttpResponse>): Promise<void> {
    const { timeoutMs = 0 } = this.#options;
    let timer: NodeJS.Timeout | undefined;
    if (timeoutMs > 0) {
      timer = setTimeout(() => {
        const answer = plain(503, `Exceeded configured timeout of ${formatTimeout(timeoutMs)}.\n`);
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
    }
  }

  #answer(exchange: Exchange, answer: HttpResponse): void {
    const { status, headers, body } = answer;
    if (typeof body === 'string' || body instanceof Uint8Array)
      return this.#send(exchange, status, headers, body);
    if (isEventStream(headers) && (this.#isStopping || this.#eventStreams.size >= EVENT_STREAMS_MAX)) {
      discard(body);
      return this.#send(exchange, STREAMS_FULL.status, STREAMS_FULL.headers, STREAMS_FULL.body);
    }
    void this.#stream(exchange, answer, body);
  }

  async #stream(
    { wire, extra, request, caller, startedAt, release }: Exchange,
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
        release();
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
    const answer = isBug ? plain(500, 'internal error\n') : answerOf(thrown);
    this.#send(exchange, answer.status, answer.headers, answer.body);
  }

  #send(
    exchange: Exchange,
    status: number,
    headers: HttpResponse['headers'],
    body: string | Uint8Array,
  ): void {
    const { release, request } = exchange;
    if ((status !== 401 && status !== 403) || request.trail?.isRefusedOften(request) !== true)
      return this.#sendNow(exchange, status, headers, body);
    // A waiting refusal must not take the place of an allowed request.
    release();
    setTimeout(() => this.#sendNow(exchange, status, headers, body), SLOWED_MS);
  }

  #sendNow(
    { wire, extra, request, startedAt }: Exchange,
    status: number,
    headers: HttpResponse['headers'],
    body: string | Uint8Array,
  ): void {
    if (wire.isHeadSent || wire.isGone) return;
    if (this.#isStopping) wire.isLast();
    wire.send(status, withLength(rawHeaders(headers, extra), status, body), body);
    this.#observe(request, status, startedAt, body.length);
  }

  #observe({ path, method }: HttpRequest, status: number, startedAt: number, bytes: number): void {
    this.#observer?.answered(path, method, status, (performance.now() - startedAt) / 1000, bytes);
  }

  #report(wire: Wire, thrown: unknown): void {
    this.#options.logger.error('An HTTP handler failed unexpectedly; please report this', {
      method: wire.method,
      path: wire.url.split('?')[0],
      err: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown),
    });
  }
}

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
const nothing = (): void => undefined;

const isEventStream = (headers: HttpResponse['headers']): boolean =>
  headers['Content-Type']?.startsWith('text/event-stream') === true;

const plain = (status: number, body: string, more: HttpResponse['headers'] = {}): RouteResponse => ({
  status,
  headers: { ...more, 'Content-Type': 'text/plain; charset=utf-8', 'X-Content-Type-Options': 'nosniff' },
  body,
});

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

const STREAMS_FULL = plain(503, `${EVENT_STREAMS_MAX} event streams are already open; close some of them\n`);
const BODIES_FULL = plain(503, 'too many large requests at once, try again later\n', { 'Retry-After': '1' });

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
