/**
 * @module transport/http/wire
 *
 * A common interface for a request and its response over HTTP/1.1 and HTTP/2. Node.js has a compatibility API
 * for HTTP/2, but it costs twice as much CPU time as plain streams and hides when a body begins.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { Readable } from 'node:stream';

/**
 * The rest of a rejected body is read for this time before the connection is closed, so that the client can
 * see the response.
 */
const DRAIN_MS = 1_000;
/** The time limit for a request body over HTTP/2. For HTTP/1.1, the server has a limit itself. */
const BODY_MS = 60_000;
/** A client that does not read its response is disconnected after this time, or at most twice as long. */
export const STALL_MS = 30_000;

/** Names and values in turn: name, value, name, value. */
export type RawHeaders = string[];

type AssignConnection = (caller: string) => void;

export interface Wire {
  readonly method: string;
  readonly url: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The IP address of the other side, or an empty text for a Unix socket. */
  readonly address: string;
  readonly hasBody: boolean;
  readonly isHeadSent: boolean;
  /** The client has disconnected, or the response is complete. */
  readonly isGone: boolean;
  /** Counts the connection for this caller from now on. */
  readonly assignConnection: AssignConnection;
  /** Runs once, when the client disconnects or the response is complete. */
  onGone(run: () => void): void;
  readBody(onChunk: (chunk: Buffer) => void, onEnd: () => void): void;
  /** Discards the unread part of the body. If it is long, the connection is closed. */
  dropBody(): void;
  /** Sends a complete response. */
  send(status: number, headers: RawHeaders, body: string | Uint8Array): void;
  head(status: number, headers: RawHeaders): void;
  /** Sends the headers now instead of together with the first part of the body. */
  flushHead(): void;
  /** Returns false when the client reads too slowly. Then wait for `drained`. */
  write(slice: string): boolean;
  /**
   * Resolves when more can be written or the client has disconnected. A client that reads nothing for
   * `STALL_MS` is disconnected.
   */
  drained(): Promise<void>;
  end(): void;
  /** Closes the connection, so that the client notices an incomplete response. */
  cut(): void;
  /** Closes the connection after this response. */
  isLast(): void;
}

export class Http1Wire implements Wire {
  readonly assignConnection: AssignConnection;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;

  constructor(request: IncomingMessage, response: ServerResponse, assignConnection: AssignConnection) {
    this.assignConnection = assignConnection;
    this.#request = request;
    this.#response = response;
  }

  get method(): string {
    return this.#request.method ?? 'GET';
  }
  get url(): string {
    return this.#request.url ?? '/';
  }
  get headers(): Readonly<Record<string, string>> {
    // Node.js joins repeated headers. Only set-cookie is a list, and clients do not send it.
    return this.#request.headers as Readonly<Record<string, string>>;
  }
  get address(): string {
    return plainAddress(this.#request.socket.remoteAddress);
  }
  get hasBody(): boolean {
    const { headers } = this.#request;
    return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0';
  }
  get isHeadSent(): boolean {
    return this.#response.headersSent;
  }
  get isGone(): boolean {
    return this.#response.destroyed;
  }

  onGone(run: () => void): void {
    this.#response.once('close', run);
  }

  readBody(onChunk: (chunk: Buffer) => void, onEnd: () => void): void {
    this.#request.on('data', onChunk);
    this.#request.on('end', onEnd);
    // The client disconnected before the end of the body, so there is nobody to respond to.
    this.#request.on('error', ignore);
  }

  dropBody(): void {
    const request = this.#request;
    if (!this.hasBody || request.complete) return;
    this.#response.shouldKeepAlive = false;
    const { socket } = request;
    const timer = setTimeout(() => socket.destroy(), DRAIN_MS);
    socket.once('close', () => clearTimeout(timer));
    request.on('error', ignore);
    request.once('end', () => clearTimeout(timer));
    request.resume();
  }

  send(status: number, headers: RawHeaders, body: string | Uint8Array): void {
    const response = this.#response;
    // A list is faster than an object, which Node.js would copy and check twice.
    response.writeHead(status, headers);
    response.end(body.length === 0 ? undefined : body);
    // Node.js replaces this timeout by the keep-alive timeout when everything is written.
    if (response.writableLength > 0) response.socket?.setTimeout(STALL_MS);
  }

  head(status: number, headers: RawHeaders): void {
    this.#response.writeHead(status, headers);
  }

  flushHead(): void {
    this.#response.flushHeaders();
  }

  write(slice: string): boolean {
    return this.#response.write(slice);
  }

  drained(): Promise<void> {
    const { socket } = this.#response;
    socket?.setTimeout(STALL_MS);
    return eitherEvent(this.#response, 'drain', 'close').finally(() => socket?.setTimeout(0));
  }

  end(): void {
    this.#response.end();
    if (this.#response.writableLength > 0) this.#response.socket?.setTimeout(STALL_MS);
  }

  cut(): void {
    this.#response.destroy();
  }

  isLast(): void {
    this.#response.shouldKeepAlive = false;
  }
}

/** Headers about the connection, which are forbidden in HTTP/2. */
const OF_CONNECTIONS: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'transfer-encoding',
  'upgrade',
]);

export class Http2Wire implements Wire {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly address: string;
  readonly assignConnection: AssignConnection;
  readonly #stream: ServerHttp2Stream;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, assignConnection: AssignConnection) {
    this.assignConnection = assignConnection;
    this.#stream = stream;
    this.method = headers[':method'] ?? 'GET';
    this.url = headers[':path'] ?? '/';
    this.address = plainAddress(stream.session?.socket.remoteAddress);
    this.headers = plainHeaders(headers);
    stream.on('error', ignore);
  }

  get hasBody(): boolean {
    return !this.#stream.endAfterHeaders;
  }
  get isHeadSent(): boolean {
    return this.#stream.headersSent;
  }
  get isGone(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  onGone(run: () => void): void {
    this.#stream.once('close', run);
  }

  readBody(onChunk: (chunk: Buffer) => void, onEnd: () => void): void {
    const stream = this.#stream;
    if (this.headers['expect']?.toLowerCase() === '100-continue')
      stream.additionalHeaders({ ':status': 100 });
    const timer = setTimeout(() => this.cut(), BODY_MS);
    stream.once('close', () => clearTimeout(timer));
    (stream as Readable).on('data', onChunk);
    stream.on('end', () => {
      clearTimeout(timer);
      if (!stream.aborted) onEnd();
    });
  }

  dropBody(): void {
    const stream = this.#stream;
    if (!this.hasBody || stream.readableEnded) return;
    const timer = setTimeout(() => stream.close(constants.NGHTTP2_NO_ERROR), DRAIN_MS);
    stream.once('close', () => clearTimeout(timer));
    stream.once('end', () => clearTimeout(timer));
    stream.resume();
  }

  send(status: number, headers: RawHeaders, body: string | Uint8Array): void {
    const stream = this.#stream;
    // For HEAD requests and for status 204 and 304, Node.js ends the stream with the headers.
    this.head(status, headers, body.length === 0);
    if (stream.writableEnded) return;
    stream.end(body);
    this.#watch();
  }

  head(status: number, headers: RawHeaders, isAll = false): void {
    const named: Record<string, string | number> = { ':status': status };
    for (let at = 0; at < headers.length; at += 2) {
      const name = (headers[at] ?? '').toLowerCase();
      if (!OF_CONNECTIONS.has(name)) named[name] = headers[at + 1] ?? '';
    }
    this.#stream.respond(named, { endStream: isAll });
  }

  flushHead(): void {
    // HTTP/2 sends headers in a frame of their own, so they have already been sent.
  }

  write(slice: string): boolean {
    return this.#stream.writableEnded || this.#stream.write(slice);
  }

  drained(): Promise<void> {
    this.#watch();
    return eitherEvent(this.#stream, 'drain', 'close').finally(() => this.#stream.setTimeout(0));
  }

  end(): void {
    if (!this.#stream.writableEnded) this.#stream.end();
    this.#watch();
  }

  cut(): void {
    // close() would end the stream as if the response was complete.
    this.#stream.destroy(new Error('incomplete response'));
  }

  isLast(): void {
    // When the server stops, it closes the whole HTTP/2 session instead.
  }

  #watch(): void {
    const stream = this.#stream;
    if (!stream.destroyed) stream.setTimeout(STALL_MS, () => this.cut());
  }
}

function plainHeaders(headers: IncomingHttpHeaders): Readonly<Record<string, string>> {
  const plain: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (!name.startsWith(':') && value !== undefined)
      plain[name] = Array.isArray(value) ? value.join(', ') : value;
  }
  const authority = headers[':authority'];
  if (authority !== undefined) plain['host'] ??= authority;
  return plain;
}

/** A port that also accepts IPv6 shows IPv4 addresses like `::ffff:10.0.0.5`. */
const plainAddress = (address = ''): string => (address.startsWith('::ffff:') ? address.slice(7) : address);

const ignore = (): void => undefined;

interface Emits {
  on(event: string, listener: () => void): unknown;
  off(event: string, listener: () => void): unknown;
}

function eitherEvent(emitter: Emits, one: string, other: string): Promise<void> {
  return new Promise((goOn) => {
    const done = (): void => {
      emitter.off(one, done);
      emitter.off(other, done);
      goOn();
    };
    emitter.on(one, done);
    emitter.on(other, done);
  });
}
