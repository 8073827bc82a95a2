/**
 * @module cluster-adapters/gossip/sockets
 *
 * The sockets of the gossip protocol: UDP and TCP on the same port. This file only deals with connections and
 * their limits. Messages are processed in libs/cluster/core.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { connect, createServer, isIPv4, isIPv6, type AddressInfo, type Server, type Socket } from 'node:net';
import { parseHostPort } from '@tocsin/cluster-core';
import {
  AppError,
  messageOf,
  type ByteStream,
  type HostPort,
  type PacketLink,
  type StreamLink,
} from '@tocsin/kernel';
import { Connections, hostPort, descriptorsMax } from '@tocsin/transport';
import { isAnyAddress } from './advertise.ts';

/** The requested size. The operating system may provide less. */
const RECEIVE_BUFFER_BYTES = 2 * 1024 * 1024;
/**
 * The maximum number of incoming connections. The number of simultaneous push/pulls has a lower limit of its
 * own. This one is below `MAX_INCOMING_STREAMS`, at which new connections would be refused.
 */
const STREAMS_MAX = 384;
/** How many free TCP ports are tried until one is free for UDP as well. */
const ANY_PORT_TRIES = 20;

export interface GossipSockets {
  readonly packets: PacketLink;
  readonly streams: StreamLink;
  readonly local: HostPort;
}

/** Rejects with AppError `unavailable`, which names the address, when listening fails. */
export async function bindGossipSockets(address: HostPort): Promise<GossipSockets> {
  const isAnyPort = parseHostPort(address, 'cluster listen address').port === 0;
  for (let attempt = 1; ; attempt++) {
    const { server, host, local } = await listenTcp(address);
    try {
      const udp = await bind(host, parseHostPort(local, 'address').port, address);
      return { packets: packetLink(udp, local), streams: streamLink(server, local), local };
    } catch (error) {
      server.close();
      if (!isAnyPort || attempt >= ANY_PORT_TRIES) throw error;
    }
  }
}

interface TcpListener {
  readonly server: Server;
  /** The actual host. For all addresses this is `::`, which also accepts IPv4. */
  readonly host: string;
  /** The requested host with the actual port. */
  readonly local: HostPort;
}

/**
 * As in Alertmanager, an empty host or `0.0.0.0` means all addresses of both IPv6 and IPv4. This also works
 * on machines that have only one of them. Rejects with AppError `unavailable`.
 */
export async function listenTcp(address: HostPort): Promise<TcpListener> {
  const { host, port } = parseHostPort(address, 'cluster listen address');
  const asked = host === '' ? '0.0.0.0' : host;
  const hosts = isAnyAddress(asked) ? ['::', '0.0.0.0'] : [asked];
  for (;;) {
    const server = createServer();
    const [next = asked] = hosts.splice(0, 1);
    try {
      const bound = await listen(server, next, port, address);
      return { server, host: next, local: hostPort(asked, bound) };
    } catch (error) {
      if (hosts.length === 0 || !isWithoutIpv6(error)) throw error;
    }
  }
}

const isWithoutIpv6 = (error: unknown): boolean =>
  error instanceof AppError &&
  ['EAFNOSUPPORT', 'EADDRNOTAVAIL', 'EINVAL'].includes((error.cause as NodeJS.ErrnoException).code ?? '');

const unavailable = (protocol: string, address: string, error: NodeJS.ErrnoException): AppError => {
  const why =
    error.code === 'EADDRINUSE'
      ? 'is already in use; stop the program that listens there, or choose another --cluster.listen-address'
      : messageOf(error);
  return new AppError('unavailable', `cluster listen address ${address} (${protocol}): ${why}`, {
    cause: error,
  });
};

function listen(server: Server, host: string, port: number, address: string): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(unavailable('TCP', address, error)));
    server.listen({ host, port, backlog: 512 }, () => resolve((server.address() as AddressInfo).port));
  });
}

function bind(host: string, port: number, address: string): Promise<UdpSocket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket({
      type: isIPv6(host) ? 'udp6' : 'udp4',
      recvBufferSize: RECEIVE_BUFFER_BYTES,
    });
    socket.once('error', (error) => {
      socket.close();
      reject(unavailable('UDP', address, error));
    });
    socket.bind(port, host, () => {
      socket.removeAllListeners('error');
      resolve(socket);
    });
  });
}

export const remoteOf = ({ remoteAddress = '', remotePort = 0 }: Socket): HostPort =>
  peerAddress(remoteAddress, remotePort);

/** An IPv6 socket shows IPv4 peers as `::ffff:10.0.0.1`. This returns their IPv4 address. */
const peerAddress = (address: string, port: number): HostPort =>
  hostPort(address.replace(/^::ffff:(?=\d+\.)/i, ''), port);

function packetLink(socket: UdpSocket, local: HostPort): PacketLink {
  let isOpen = true;
  const isMapping = socket.address().family === 'IPv6';
  // Packets that cannot be sent are lost, which the gossip protocol tolerates.
  socket.on('error', () => undefined);
  return {
    local,
    send(to, packet) {
      if (!isOpen) return;
      const { host, port } = parseHostPort(to, 'address');
      socket.send(packet, port, isMapping && isIPv4(host) ? `::ffff:${host}` : host, () => undefined);
    },
    onPacket: (receive) =>
      void socket.on('message', (packet, from) => receive(packet, peerAddress(from.address, from.port))),
    close: () =>
      new Promise((resolve) => {
        if (!isOpen) return resolve();
        isOpen = false;
        socket.close(() => resolve());
      }),
  };
}

function streamLink(server: Server, local: HostPort): StreamLink {
  const open = new Set<Socket>();
  let accept: (stream: ByteStream) => void = (stream) => stream.destroy();
  const track = (socket: Socket): void => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  };
  server.on('error', () => undefined);
  const incoming = new Connections(Math.min(STREAMS_MAX, descriptorsMax() / 4));
  server.on('connection', (socket) => {
    incoming.add(socket);
    track(socket);
    accept(byteStream(socket));
  });
  return {
    local,
    dial: async (to, timeoutMs) => {
      const socket = await dial(to, timeoutMs);
      track(socket);
      return byteStream(socket);
    },
    onStream: (handle) => void (accept = handle),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of open) socket.destroy();
      }),
  };
}

/** Rejects with AppError `unavailable`. Its fact `refused` is true when the connection was refused. */
export function dial(to: HostPort, timeoutMs: number): Promise<Socket> {
  const { host, port } = parseHostPort(to, 'address');
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    const fail = (error: NodeJS.ErrnoException): void => {
      clearTimeout(timer);
      socket.destroy();
      const refused = error.code === 'ECONNREFUSED';
      reject(new AppError('unavailable', `${to}: ${messageOf(error)}`, { facts: { refused }, cause: error }));
    };
    const timer = setTimeout(() => fail(new Error(`no connection within ${timeoutMs} ms`)), timeoutMs);
    socket.once('error', fail);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('error', fail);
      socket.on('error', () => undefined);
      socket.pause();
      resolve(socket);
    });
  });
}

export function byteStream(socket: Socket): ByteStream {
  socket.setNoDelay(true);
  socket.on('error', () => undefined);
  return {
    remote: remoteOf(socket),
    write: (bytes) => void (socket.writable && socket.write(bytes)),
    end: () => void socket.end(),
    destroy: () => void socket.destroy(),
    on: ({ onBytes, onEnd }) => {
      let failure: Error | undefined;
      let isOver = false;
      const end = (): void => {
        if (isOver) return;
        isOver = true;
        onEnd(failure);
      };
      socket.on('error', (error) => (failure = error));
      socket.on('data', onBytes);
      socket.once('end', end);
      socket.once('close', end);
      socket.resume();
    },
  };
}
