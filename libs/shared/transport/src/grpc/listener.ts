/**
 * @module transport/grpc/listener
 *
 * Accepts connections with and without TLS on the same port; the first byte shows which it is. Connections
 * without a trusted certificate are accepted as well, but can only make health checks (see `access.ts`). That
 * way, a service with a wrong secret gets an error that explains the problem. The number of such connections
 * is limited, and a server with small limits handles them.
 */
import { createServer, type AddressInfo, type Server as TcpServer, type Socket } from 'node:net';
import { createServer as createTlsServer, type Server as TlsServer, type TLSSocket } from 'node:tls';
import { ServerCredentials, type Server } from '@grpc/grpc-js';
import { messageOf, type HostPort } from '@tocsin/kernel';
import { Connections } from '../connections.ts';
import { listenError } from '../errors.ts';
import { hostPort, parseListenAddress } from '../listen-address.ts';
import { descriptorsMax } from '../process-limits.ts';
import { TLS_OPTIONS } from './mutual-tls.ts';
import type { GrpcSecurity } from './security.ts';

/** The time limit for the first byte, and again for the TLS handshake. */
const HANDSHAKE_MS = 10_000;
/** The first byte of every TLS connection. Unencrypted HTTP/2 starts with `PRI` instead. */
const TLS_HANDSHAKE = 0x16;

export const UNTRUSTED_CONNECTIONS_MAX = 128;

interface Servers {
  readonly trusted: Server;
  /** Handles the connections that may only make health checks. */
  readonly untrusted: Server;
}

interface GrpcListener {
  readonly address: HostPort;
  /** Stops accepting connections. Open ones are kept. */
  close(): void;
}

/**
 * Rejects with AppError `invalid` for an invalid address, or `unavailable`, with advice, when listening
 * fails.
 */
export async function listen(
  servers: Servers,
  address: string,
  security: GrpcSecurity,
): Promise<GrpcListener> {
  const sort = acceptConnections(servers, security);
  const { host, port } = parseListenAddress(address);
  try {
    if (host !== '') {
      const listener = await bound(sort, host, port);
      return { address: hostPort(host, portOf(listener)), close: () => listener.close() };
    }
    // [::] also accepts IPv4, but some machines have no IPv6.
    const listener = await bound(sort, '::', port).catch((error: unknown) => {
      if (messageOf(error).includes('EAFNOSUPPORT')) return bound(sort, '0.0.0.0', port);
      throw error;
    });
    return { address: hostPort('', portOf(listener)), close: () => listener.close() };
  } catch (cause) {
    throw listenError(address, cause);
  }
}

const portOf = (listener: TcpServer): number => (listener.address() as AddressInfo).port;

const bound = (accept: (socket: Socket) => void, host: string, port: number): Promise<TcpServer> =>
  new Promise((resolve, reject) => {
    const listener = createServer({ noDelay: true }, accept);
    listener.once('error', reject);
    listener.listen({ host, port }, () => {
      listener.off('error', reject);
      resolve(listener);
    });
  });

function acceptConnections(servers: Servers, security: GrpcSecurity): (socket: Socket) => void {
  // TLS is handled here, so grpc-js gets every connection as an unencrypted one.
  const trusted = servers.trusted.createConnectionInjector(ServerCredentials.createInsecure());
  const untrusted = servers.untrusted.createConnectionInjector(ServerCredentials.createInsecure());
  const connections = new Connections(Math.min(UNTRUSTED_CONNECTIONS_MAX, descriptorsMax() / 8));
  const serve = (socket: Socket, hasCertificate: boolean): void => {
    if (!hasCertificate && !security.trustsEverybody) return untrusted.injectConnection(socket);
    connections.trust(socket);
    trusted.injectConnection(socket);
  };
  const secured = tlsServer(security, (socket) => serve(socket, socket.authorized));
  return (socket) => {
    connections.add(socket);
    // Connection errors can be ignored here. Later, grpc-js notices them itself.
    socket.on('error', () => undefined);
    const tooLate = (): void => void socket.destroy();
    socket.setTimeout(HANDSHAKE_MS, tooLate);
    socket.once('readable', () => {
      socket.setTimeout(0);
      socket.off('timeout', tooLate);
      const first = socket.read() as Buffer | null;
      if (first === null) return void socket.destroy();
      socket.unshift(first);
      if (first[0] !== TLS_HANDSHAKE) {
        if (security.isInsecure) security.trackUnencrypted(socket, socket.remoteAddress ?? '');
        return serve(socket, false);
      }
      if (secured !== undefined) return void secured(socket);
      security.report(
        'Rejected an encrypted connection, because this service has no cluster secret',
        socket.remoteAddress ?? '',
        security.words.hint,
      );
      socket.destroy();
    });
  };
}

function tlsServer(
  security: GrpcSecurity,
  accept: (socket: TLSSocket) => void,
): ((socket: Socket) => Promise<void>) | undefined {
  const { credentials } = security;
  if (credentials === undefined) return undefined;
  let current = credentials.value;
  const server: TlsServer = createTlsServer({
    ...TLS_OPTIONS,
    ...current,
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: HANDSHAKE_MS,
  });
  server.on('tlsClientError', (_, socket) => socket.destroy());
  server.on('secureConnection', (socket) => {
    socket.on('error', () => undefined);
    if (!socket.authorized && socket.getPeerCertificate().raw !== undefined)
      security.report(
        'A service with an untrusted certificate tried to connect',
        socket.remoteAddress ?? '',
        `${security.words.unknown}; ${security.words.hint}`,
      );
    accept(socket);
  });
  return async (socket) => {
    const latest = await credentials.latest();
    if (latest !== current) server.setSecureContext(latest);
    current = latest;
    server.emit('connection', socket);
  };
}
