/**
 * @module transport/http/secure-listener
 *
 * Turns raw connections into HTTPS connections. Each TLS configuration gets a TLS server of its own, which
 * never listens. New connections are passed to the server of the current configuration. So a changed
 * certificate, authority or rule for clients applies to the next handshake, and sessions from before the
 * change cannot be resumed.
 *
 * HTTP/2 is negotiated by ALPN. There are limits for the number of simultaneous streams, the memory of a
 * session, and the rate at which a client may reset streams (against "rapid reset" attacks).
 */
import { createServer as createHttp2Server, type ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { createServer as createTlsServer, type Server as TlsServer, type TLSSocket } from 'node:tls';
import { messageOf, type Logger } from '@tocsin/kernel';
import type { Connections } from '../connections.ts';
import type { ServedTls, WebSecurity } from '../web/web-security.ts';
import { clientRefusal } from '../web/web-tls.ts';
import { Http2Wire, type Wire } from './wire.ts';

/** The time limit for the first byte, and again for the handshake. */
const HANDSHAKE_MS = 10_000;
const STREAMS_MAX = 128;
const SESSION_MEGABYTES_MAX = 16;
/** A client may reset this many streams at once, and then this many per second. */
const RESETS = { streamResetBurst: 1_000, streamResetRate: 33 } as const;
/** The first byte of every TLS connection. */
const HANDSHAKE_RECORD = 0x16;
const PLAIN_HTTP_ANSWER = 'HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n';

interface SecureListenerOptions {
  readonly security: WebSecurity;
  readonly connections: Connections;
  /** Handles a connection that uses HTTP/1.1. */
  readonly serveHttp1: (socket: TLSSocket) => void;
  readonly onRequest: (wire: Wire) => void;
  readonly headerBytesMax: number;
  readonly keepAliveMs: number;
  readonly logger: Logger;
}

export class SecureListener {
  readonly #options: SecureListenerOptions;
  readonly #sockets = new Set<Socket>();
  /** Connections that have not sent anything yet. */
  readonly #silent = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #http2: ReturnType<typeof createHttp2Server>;
  #tls: { readonly of: ServedTls; readonly server: TlsServer } | undefined;
  #isStopping = false;

  constructor(options: SecureListenerOptions) {
    this.#options = options;
    this.#http2 = createHttp2Server({
      settings: { maxConcurrentStreams: STREAMS_MAX, maxHeaderListSize: options.headerBytesMax },
      maxSessionMemory: SESSION_MEGABYTES_MAX,
      ...RESETS,
    });
    this.#http2.on('session', (session) => this.#watch(session));
    this.#http2.on('sessionError', (error) => this.#debug(error));
  }

  accept(socket: Socket): void {
    this.#sockets.add(socket);
    this.#silent.add(socket);
    const timer = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#sockets.delete(socket);
      this.#silent.delete(socket);
    });
    socket.on('error', (error) => this.#debug(error));
    socket.once('data', (first: Buffer) => {
      clearTimeout(timer);
      this.#silent.delete(socket);
      socket.pause();
      if (first[0] !== HANDSHAKE_RECORD) return rejectPlainHttp(socket, first);
      socket.unshift(first);
      void this.#handshake(socket);
    });
  }

  /** Stops accepting requests. */
  stop(): void {
    this.#isStopping = true;
    for (const socket of this.#silent) socket.destroy();
    for (const session of this.#sessions) session.close();
  }

  /** Closes all remaining connections. */
  destroy(): void {
    for (const session of this.#sessions) session.destroy();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #handshake(socket: Socket): Promise<void> {
    try {
      const tls = await this.#options.security.tls();
      if (tls === undefined || socket.destroyed) return void socket.destroy();
      this.#serverFor(tls).emit('connection', socket);
    } catch (error) {
      this.#debug(error);
      socket.destroy();
    }
  }

  #serverFor(tls: ServedTls): TlsServer {
    if (this.#tls?.of === tls) return this.#tls.server;
    const server = createTlsServer({
      ...tls.options,
      ALPNProtocols: tls.isHttp2 ? ['h2', 'http/1.1'] : ['http/1.1'],
      handshakeTimeout: HANDSHAKE_MS,
    });
    server.on('secureConnection', (socket) => this.#onSecureConnection(socket, tls));
    server.on('tlsClientError', (error, socket) => {
      this.#debug(error);
      // Node.js does not close the connection itself, even after a timeout.
      socket.destroy();
    });
    this.#tls = { of: tls, server };
    return server;
  }

  #onSecureConnection(socket: TLSSocket, tls: ServedTls): void {
    const refusal = clientRefusal(socket, tls.rules);
    if (refusal !== undefined) {
      this.#options.logger.debug('Rejected a TLS client', { client: socket.remoteAddress, err: refusal });
      return void socket.destroy();
    }
    if (this.#isStopping) return void socket.destroy();
    if (socket.alpnProtocol === 'h2') this.#http2.emit('connection', socket);
    else this.#options.serveHttp1(socket);
  }

  #watch(session: ServerHttp2Session): void {
    this.#sessions.add(session);
    const { connections, onRequest } = this.#options;
    const { socket } = session;
    let streams = 0;
    session.on('stream', (stream, headers) => {
      streams++;
      stream.once('close', () => streams--);
      const wire = new Http2Wire(stream, headers, (caller) => connections.assign(socket, caller));
      wire.onGone(connections.addRequest(socket));
      onRequest(wire);
    });
    session.once('close', () => this.#sessions.delete(session));
    session.on('error', (error) => this.#debug(error));
    session.setTimeout(this.#options.keepAliveMs, () => {
      if (streams === 0) session.close();
    });
  }

  #debug(error: unknown): void {
    this.#options.logger.debug('A TLS connection failed', { err: messageOf(error) });
  }
}

/** Explains the problem to clients that use unencrypted HTTP. Other connections are closed. */
function rejectPlainHttp(socket: Socket, first: Buffer): void {
  if (!/^[A-Z]{3,} /.test(first.toString('latin1', 0, 16))) return void socket.destroy();
  socket.resume();
  socket.end(PLAIN_HTTP_ANSWER, () => socket.destroy());
}
