/**
 * @module transport/http/out
 *
 * Outbound HTTP requests. This uses the dispatchers of undici directly, with a connection pool for each
 * target, because `request()` costs twice as much CPU time, and the global `fetch` many times more.
 *
 * A URL may contain a secret token in its path, query or user name. So errors never contain a URL, only
 * `<redacted>` (tests/conformance/spec/integrations.md 3).
 */
import {
  AppError,
  messageOf,
  noMeter,
  outdatedError,
  setNewest,
  type HttpConnection,
  type Meter,
  type OutboundHttp,
} from '@tocsin/kernel';
import { Agent, type Dispatcher } from 'undici';
import type { Firewall } from '../firewall.ts';
import { connectorOf, isForwarded, proxyAuthorization } from './connect.ts';
import { countedConnector, dialerMetrics } from './dialer.ts';
import { HEAD_BYTES_MAX } from './repair-responses.ts';

const IDLE_MS = 300_000;
/** The maximum number of connections to one target. More requests have to wait. */
const CONNECTIONS_PER_TARGET_MAX = 128;
/**
 * The maximum number of combinations of proxy and TLS settings. The least recently used connections are
 * closed.
 */
const CONNECTION_KINDS_MAX = 256;

export interface OutboundHttpClient extends OutboundHttp {
  /** Waits for running requests. */
  close(): Promise<void>;
}

type Request = Parameters<OutboundHttp['send']>[0];
type Answer = Awaited<ReturnType<OutboundHttp['send']>>;

export interface OutboundHttpOptions {
  /** Used to count connections. */
  readonly meter?: Meter;
  /** Blocks addresses. For requests through a proxy, only the address of the proxy is checked. */
  readonly firewall?: Firewall | undefined;
}

export function outboundHttp(options: OutboundHttpOptions = {}): OutboundHttpClient {
  options.meter?.declare(dialerMetrics);
  const dispatchers = new Dispatchers(options);
  return {
    send: (request) => exchange(dispatchers, request),
    close: () => dispatchers.close(),
  };
}

/**
 * Connection pools for each dialer: one for all direct connections, and one for each combination of proxy and
 * TLS settings.
 */
class Dispatchers {
  /** Pools for direct connections, by dialer. */
  readonly #direct = new Map<string, Agent>();
  readonly #options: OutboundHttpOptions;
  /** The least recently used one comes first. */
  readonly #others = new Map<string, Dispatcher>();

  constructor(options: OutboundHttpOptions) {
    this.#options = options;
  }

  /** `host` is that of the proxy, if there is one. */
  of(host: string, connection: HttpConnection | undefined, dialer: string): Dispatcher {
    this.#options.firewall?.check(host);
    if (connection === undefined) return this.#directAgent(dialer);
    const key = JSON.stringify([dialer, connection]);
    const found = this.#others.get(key) ?? this.#createAgent(connection, dialer);
    void setNewest(this.#others, key, found, CONNECTION_KINDS_MAX)?.close();
    return found;
  }

  async close(): Promise<void> {
    await Promise.all(
      [...this.#direct.values(), ...this.#others.values()].map((dispatcher) => dispatcher.close()),
    );
  }

  #directAgent(dialer: string): Dispatcher {
    let agent = this.#direct.get(dialer);
    if (agent === undefined) {
      agent = this.#createAgent({}, dialer);
      this.#direct.set(dialer, agent);
    }
    return agent;
  }

  #createAgent(connection: HttpConnection, dialer: string): Agent {
    const { firewall, meter = noMeter } = this.#options;
    const connect = countedConnector(connectorOf(connection, firewall?.lookup), dialer, meter);
    return new Agent({ ...POOL, connect });
  }
}

const POOL = {
  keepAliveTimeout: IDLE_MS,
  keepAliveMaxTimeout: IDLE_MS,
  connections: CONNECTIONS_PER_TARGET_MAX,
  pipelining: 1,
  maxHeaderSize: HEAD_BYTES_MAX,
  // A timer in `ResponseReader` limits the whole request. Those of undici only limit single phases.
  headersTimeout: 0,
  bodyTimeout: 0,
} as const;

async function exchange(dispatchers: Dispatchers, request: Request): Promise<Answer> {
  const { url, origin, path } = targetOf(request.url);
  try {
    return await new Promise<Answer>((resolve, reject) => {
      const handler = new ResponseReader(request, resolve, reject);
      const { connection, method, body = null } = request;
      const proxy = connection?.proxyUrl === undefined ? undefined : new URL(connection.proxyUrl);
      const headers = request.headers as Headers;
      const options =
        proxy !== undefined && isForwarded(url, proxy)
          ? {
              origin,
              path: origin + path,
              method,
              headers: { ...proxyAuthorization(proxy), ...headers },
              body,
            }
          : { origin, path, method, headers, body };
      dispatchers
        .of((proxy ?? url).hostname, connection, request.dialer ?? 'default')
        .dispatch(options, handler);
    });
  } catch (cause) {
    throw toAppError(request, url, cause);
  }
}

type Headers = Record<string, string | string[]>;

interface Target {
  readonly url: URL;
  readonly origin: string;
  readonly path: string;
}

/** Caches parsed URLs, because many requests go to few URLs. */
const targets = new Map<string, Target>();
const TARGETS_REMEMBERED = 256;

function targetOf(text: string): Target {
  let target = targets.get(text);
  if (target === undefined) {
    const url = readUrl(text);
    target = { url, origin: url.origin, path: url.pathname + url.search };
    if (targets.size >= TARGETS_REMEMBERED) targets.clear();
    targets.set(text, target);
  }
  return target;
}

/**
 * Collects one response. The streams that `request()` of undici creates would cost more than the rest of the
 * request.
 */
class ResponseReader implements Dispatcher.DispatchHandler {
  readonly #request: Request;
  readonly #resolve: (answer: Answer) => void;
  readonly #reject: (cause: unknown) => void;
  readonly #timer: NodeJS.Timeout;
  #bodyTimer: NodeJS.Timeout | undefined;
  #lastRead: NodeJS.Immediate | undefined;
  readonly #chunks: Buffer[] = [];
  #length = 0;
  #status = 0;
  #headers: Readonly<Record<string, string>> = {};
  #controller: Dispatcher.DispatchController | undefined;
  /** Set when the request has failed. */
  #end: Error | undefined;

  constructor(request: Request, resolve: (answer: Answer) => void, reject: (cause: unknown) => void) {
    this.#request = request;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#timer = this.#failAfter(request.timeoutMs);
  }

  #failAfter(ms: number): NodeJS.Timeout {
    // If this process was paused, the timer runs before a response is read that arrived in time. Treating it
    // as lost would cause a duplicate, so it gets one more chance.
    return setTimeout(() => {
      this.#lastRead ??= setImmediate(() =>
        this.#breakOff(new DeadlineError(`no complete answer within ${ms} ms`)),
      );
    }, ms);
  }

  /** Called when there is a connection. By then, the caller may have withdrawn the request. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller;
    if (this.#end !== undefined) controller.abort(this.#end);
    else if (this.#request.maySend?.() === false) this.#fail(outdatedError());
  }

  onResponseStart(
    _: Dispatcher.DispatchController,
    status: number,
    headers: Readonly<Record<string, string | string[] | undefined>>,
  ): void {
    this.#status = status;
    this.#headers = flatten(headers);
    const { bodyTimeoutMs } = this.#request;
    if (bodyTimeoutMs !== undefined) this.#bodyTimer = this.#failAfter(bodyTimeoutMs);
  }

  onResponseData(_: Dispatcher.DispatchController, chunk: Buffer): void {
    const { maxBytes, truncate } = this.#request;
    const capacity = maxBytes - this.#length;
    if (chunk.length <= capacity) {
      this.#chunks.push(chunk);
      this.#length += chunk.length;
      return;
    }
    // The connection is closed, because reading the rest would cost more than opening a new one.
    const error = new AppError('limit', `the answer is larger than ${maxBytes} bytes`);
    if (truncate === true) {
      this.#chunks.push(chunk.subarray(0, capacity));
      this.#length = maxBytes;
      this.#succeed();
    }
    this.#fail(error);
  }

  onResponseEnd(): void {
    this.#succeed();
  }

  onResponseError(_: Dispatcher.DispatchController, error: Error): void {
    this.#breakOff(error);
  }

  #breakOff(error: Error): void {
    if (this.#end === undefined && this.#bodyTimer !== undefined)
      this.#succeed(toAppError(this.#request, targetOf(this.#request.url).url, error));
    this.#fail(error);
  }

  #succeed(bodyError?: AppError): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#bodyTimer);
    clearImmediate(this.#lastRead);
    const [only] = this.#chunks;
    const body =
      this.#chunks.length === 1 && only !== undefined ? only : Buffer.concat(this.#chunks, this.#length);
    const answer = { status: this.#status, headers: this.#headers, body };
    this.#resolve(bodyError === undefined ? answer : { bodyError, ...answer });
  }

  /** Aborts the request. This has no effect on a response that was already returned. */
  #fail(error: Error): void {
    if (this.#end !== undefined) return;
    this.#end = error;
    clearTimeout(this.#timer);
    clearTimeout(this.#bodyTimer);
    this.#reject(error);
    this.#controller?.abort(error);
  }
}

class DeadlineError extends Error {}

function readUrl(text: string): URL {
  let url: URL;
  try {
    url = new URL(text);
  } catch {
    throw AppError.invalid('invalid URL: expected http://host or https://host');
  }
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    throw AppError.invalid(`the URL has scheme ${url.protocol.slice(0, -1)}: expected http or https`);
  }
  return url;
}

function flatten(
  headers: Readonly<Record<string, string | string[] | undefined>>,
): Readonly<Record<string, string>> {
  const flat: Record<string, string> = {};
  for (const name in headers) {
    const value = headers[name];
    if (value !== undefined) flat[name] = Array.isArray(value) ? value.join(', ') : value;
  }
  return flat;
}

function toAppError(request: Request, url: URL, cause: unknown): AppError {
  if (cause instanceof AppError) return cause;
  const what = `${request.method[0] ?? ''}${request.method.slice(1).toLowerCase()} "<redacted>"`;
  if (cause instanceof DeadlineError) {
    return new AppError('deadline', `${what}: ${cause.message}`, { cause });
  }
  const { code } = cause as { readonly code?: unknown };
  const known = REASONS.get(typeof code === 'string' ? code : '');
  return new AppError('unavailable', `${what}: ${known ?? redact(messageOf(cause), url, request)}`, {
    cause,
  });
}

const REASONS: ReadonlyMap<string, string> = new Map([
  ['UND_ERR_SOCKET', 'EOF'],
  ['ECONNRESET', 'connection reset by peer'],
  ['ECONNREFUSED', 'connection refused'],
  ['ENOTFOUND', 'no such host'],
  ['EAI_AGAIN', 'the host name cannot be resolved now'],
  ['EHOSTUNREACH', 'no route to host'],
  ['ENETUNREACH', 'network is unreachable'],
  ['ETIMEDOUT', 'connection timed out'],
]);

/** Removes every part of the URL that may be secret, in case a library quotes it. */
function redact(message: string, url: URL, request: Request): string {
  const parts = [url.href, url.pathname + url.search, url.pathname, url.search, url.password, url.username];
  const proxy = request.connection?.proxyUrl;
  return [...parts, ...(proxy === undefined ? [] : [proxy])]
    .filter((part) => part.length > 1)
    .reduce((text, part) => text.replaceAll(part, '<redacted>'), message);
}
