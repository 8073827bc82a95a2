/**
 * @module transport/http/server
 *
 * The HTTP server of all services. It uses node:http and node:http2 directly, because a framework costs more
 * CPU time per request than a small POST request itself. `front.ts` processes the requests, and
 * `secure-listener.ts` adds TLS and HTTP/2.
 *
 * Clients that are too slow to send their request or to read the response are disconnected. When the server
 * stops, running requests may finish, and each connection is closed after its current response.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { HostPort } from '@tocsin/kernel';
import { Connections } from '../connections.ts';
import { listenError } from '../errors.ts';
import { hostPort, isLoopbackHost, parseListenAddress } from '../listen-address.ts';
import { connectionsMax } from './capacity.ts';
import { Front, type FrontOptions } from './front.ts';
import { SecureListener } from './secure-listener.ts';
import { Http1Wire } from './wire.ts';

const HEADER_BYTES_MAX = 64 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
/** The time limit for a whole request, including its body. */
const REQUEST_TIMEOUT_MS = 60_000;
// This is longer than the limits of common clients. The client should close idle connections, because the
// server might close one while a request is on its way.
const KEEP_ALIVE_MS = 300_000;
/** The idle time after which TCP checks whether the other side still exists. */
const PROBE_MS = 60_000;
/** How often Node.js checks for clients that take too long. */
const TIMEOUT_CHECK_MS = 1_000;

export interface ServeHttpOptions extends FrontOptions {
  /** `host:port` or `:port`. Port 0 chooses a free port. */
  readonly addresses: readonly string[];
  /** File descriptors of sockets that already listen. If given, `addresses` is ignored. */
  readonly descriptors?: readonly number[];
}

export interface HttpServing {
  /** Contains the actual ports. A Unix socket is represented by its path. */
  readonly addresses: readonly HostPort[];
  /** Only this machine can reach the server. */
  readonly isLocal: boolean;
  readonly getsInFlight: () => number;
  /**
   * Stops accepting connections, waits up to `graceMs` for running requests, and closes the remaining
   * connections.
   */
  stop(graceMs: number): Promise<void>;
}

/**
 * Rejects with AppError `invalid` for an invalid address, or `unavailable`, with advice, when listening
 * fails.
 */
export async function serveHttp(options: ServeHttpOptions): Promise<HttpServing> {
  const front = new Front(options);
  const connections = new Connections(connectionsMax(), front.onConnectionDisplaced);
  const listeners: Listener[] = [];
  const addresses: HostPort[] = [];
  const open = async (how: (server: Server) => Promise<HostPort>): Promise<void> => {
    const listener = new Listener(options, front, connections);
    addresses.push(await how(listener.server));
    listeners.push(listener);
  };
  try {
    if (options.descriptors === undefined)
      for (const address of options.addresses) await open((server) => listen(server, address));
    else for (const fd of options.descriptors) await open((server) => listenOn(server, fd));
  } catch (error) {
    for (const { server } of listeners) server.close();
    throw error;
  }
  // Unix sockets, which are represented by a path, can only be reached from this machine.
  front.isLocal = addresses.every(
    (address) => address.startsWith('/') || isLoopbackHost(parseListenAddress(address).host),
  );
  return {
    addresses,
    isLocal: front.isLocal,
    getsInFlight: () => front.getsInFlight,
    async stop(graceMs) {
      front.stop();
      await Promise.all(listeners.map((listener) => listener.stop(graceMs)));
    },
  };
}

function listen(server: Server, address: string): Promise<HostPort> {
  const { host, port } = parseListenAddress(address);
  return bound(server, address, host, () => server.listen(host === '' ? { port } : { host, port }));
}

const listenOn = (server: Server, fd: number): Promise<HostPort> =>
  bound(server, `file descriptor ${fd}`, undefined, () => server.listen({ fd }));

function bound(server: Server, name: string, host: string | undefined, begin: () => void): Promise<HostPort> {
  return new Promise((listening, fail) => {
    const refused = (cause: unknown): void => fail(listenError(name, cause));
    server.once('error', refused);
    server.once('listening', () => {
      server.off('error', refused);
      const address = server.address();
      if (address === null || typeof address === 'string') listening(address ?? name);
      else listening(hostPort(host ?? address.address, address.port));
    });
    begin();
  });
}

/** An HTTP server for one address. */
class Listener {
  readonly server: Server;
  readonly #secure: SecureListener | undefined;
  /** Connections without any request yet. Node.js does not treat them as idle when the server closes. */
  readonly #newConnections = new Set<Socket>();

  constructor({ security, logger }: ServeHttpOptions, front: Front, connections: Connections) {
    const limits = {
      maxHeaderSize: HEADER_BYTES_MAX,
      headersTimeout: HEADERS_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      keepAliveTimeout: KEEP_ALIVE_MS,
      connectionsCheckingInterval: TIMEOUT_CHECK_MS,
      noDelay: true,
      // Without keep-alive probes, an event stream would stay open when its client loses power.
      keepAlive: true,
      keepAliveInitialDelay: PROBE_MS,
    };
    this.server = createServer(limits, (request: IncomingMessage, response: ServerResponse) => {
      const { socket } = request;
      this.#newConnections.delete(socket);
      const wire = new Http1Wire(request, response, (caller) => connections.assign(socket, caller));
      if (response.socket !== null) return front.request(wire);
      // A pipelined request waits until the one before it is answered. Until then, Node.js would not tell it that
      // the client has disconnected, so it would never release what it holds.
      const stopCounting = connections.addRequest(socket);
      response.once('socket', () => {
        stopCounting();
        setImmediate(() => front.request(wire));
      });
    });
    this.server.on('clientError', rejectBadClient);
    const keep = (socket: Socket): void => {
      this.#newConnections.add(socket);
      socket.once('close', () => this.#newConnections.delete(socket));
    };
    if (security?.isTls !== true) {
      this.server.on('connection', keep);
      this.server.on('connection', (socket: Socket) => connections.add(socket));
      return;
    }
    // The listeners of this server must get the decrypted connection instead of the raw one.
    const serveHttp1 = this.server.listeners('connection');
    this.server.removeAllListeners('connection');
    const secure = new SecureListener({
      security,
      connections,
      serveHttp1: (socket) => {
        keep(socket);
        for (const serve of serveHttp1) serve.call(this.server, socket);
      },
      onRequest: (wire) => front.request(wire),
      headerBytesMax: HEADER_BYTES_MAX,
      keepAliveMs: KEEP_ALIVE_MS,
      logger,
    });
    this.server.on('connection', (socket: Socket) => secure.accept(socket));
    this.server.on('connection', (socket: Socket) => connections.add(socket));
    this.#secure = secure;
  }

  stop(graceMs: number): Promise<void> {
    for (const socket of this.#newConnections) socket.destroy();
    this.#secure?.stop();
    return new Promise((closed) => {
      const timer = setTimeout(() => {
        this.server.closeAllConnections();
        this.#secure?.destroy();
      }, graceMs);
      this.server.close(() => {
        clearTimeout(timer);
        closed();
      });
    });
  }
}

const BAD_CLIENTS: ReadonlyMap<string, string> = new Map([
  ['HPE_HEADER_OVERFLOW', '431 Request Header Fields Too Large'],
  ['ERR_HTTP_REQUEST_TIMEOUT', '408 Request Timeout'],
]);

function rejectBadClient(error: Error & { readonly code?: string }, socket: Socket): void {
  if (!socket.writable || error.code === 'ECONNRESET') return void socket.destroy();
  const status = BAD_CLIENTS.get(error.code ?? '') ?? '400 Bad Request';
  socket.end(
    `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: ${status.length}\r\nConnection: close\r\n\r\n${status}`,
    () => socket.destroy(),
  );
}
