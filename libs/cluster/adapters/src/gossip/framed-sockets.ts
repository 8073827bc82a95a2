/**
 * @module cluster-adapters/gossip/framed-sockets
 *
 * Sends packets and streams over TCP only, in the frame format of Alertmanager's TLS transport
 * (tests/conformance/spec/gossip.md 2.12). With TLS, a replica can join clusters that use `--cluster.tls-config`. Without
 * TLS, this is for Tocsin replicas in networks that block UDP.
 *
 * Alertmanager discards everything that it has read after the end of a frame. So each frame is sent in one
 * write and one TLS record, and the next one follows when the socket has accepted the last.
 */
import type { Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type Server as TlsServer } from 'node:tls';
import {
  clusterMetrics,
  ThrottledWarnings,
  ConnectionGuard,
  encodeTlsFrame,
  parseHostPort,
  TlsFrameReader,
  type WorkerMeter,
} from '@tocsin/cluster-core';
import {
  AppError,
  messageOf,
  type ByteStream,
  type HostPort,
  type Logger,
  type PacketLink,
  type StreamLink,
} from '@tocsin/kernel';
import { Connections, hostPort, descriptorsMax, clientRefusal, type FreshFiles } from '@tocsin/transport';
import { PacketPipes, writeFrame } from './packet-pipes.ts';
import { byteStream, dial, listenTcp, remoteOf, type GossipSockets } from './sockets.ts';
import { sharedClock } from './stamps.ts';
import type { GossipTls } from './tls-config.ts';

interface FramedSocketsOptions {
  readonly address: HostPort;
  /** Undefined for unencrypted connections. */
  readonly tls: FreshFiles<GossipTls> | undefined;
  readonly meter: WorkerMeter;
  readonly logger: Logger;
}

/** The time limit for the handshake, and again for the first frame. */
const FIRST_FRAME_MS = 10_000;
/** Members ping each other far more often. A connection that is silent for this long is dead. */
const IDLE_MS = 5 * 60_000;
/** The maximum number of connections for packets and streams together. */
const CONNECTIONS_MAX = 1_536;

/** Rejects with AppError `unavailable`, which names the address, when listening fails. */
export async function bindFramedSockets(options: FramedSocketsOptions): Promise<GossipSockets> {
  const { server, local } = await listenTcp(options.address);
  const sockets = new FramedSockets(options, local);
  const incoming = new Connections(Math.min(CONNECTIONS_MAX, descriptorsMax() / 4));
  server.on('connection', (socket) => incoming.add(socket));
  server.on('error', () => undefined);
  server.on('connection', (socket) => sockets.accept(socket));
  const stopListening = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      sockets.destroy();
    });
  return { local, packets: sockets.packetLink(), streams: sockets.streamLink(stopListening) };
}

class FramedSockets {
  readonly #options: FramedSocketsOptions;
  readonly #local: HostPort;
  readonly #warnings: ThrottledWarnings;
  readonly #guard = new ConnectionGuard(sharedClock);
  readonly #open = new Set<Socket>();
  readonly #pipes: PacketPipes;
  #tls: { readonly of: GossipTls; readonly server: TlsServer } | undefined;
  #receive: (packet: Uint8Array, from: HostPort) => void = () => undefined;
  #accept: (stream: ByteStream) => void = (stream) => stream.destroy();

  constructor(options: FramedSocketsOptions, local: HostPort) {
    this.#options = options;
    this.#local = local;
    this.#warnings = new ThrottledWarnings(sharedClock, options.logger);
    this.#pipes = new PacketPipes({
      dial: (to, timeoutMs) => this.#dial(to, timeoutMs),
      onSent: (bytes) => options.meter.add(clusterMetrics.tlsPacketBytesSent, bytes, {}),
      onLost: (packets) =>
        options.meter.add(clusterMetrics.tlsWriteErrors, packets, { connection_type: 'packet' }),
    });
  }

  packetLink(): PacketLink {
    return {
      local: this.#local,
      send: (to, packet) => {
        const frame = encodeTlsFrame({ kind: 'packet', from: this.#local, bytes: packet });
        this.#pipes.send(to, { frame, packetBytes: packet.length });
      },
      onPacket: (receive) => void (this.#receive = receive),
      close: () => this.#pipes.close(),
    };
  }

  streamLink(close: () => Promise<void>): StreamLink {
    return {
      local: this.#local,
      dial: (to, timeoutMs) => this.#dialStream(to, timeoutMs),
      onStream: (accept) => void (this.#accept = accept),
      close,
    };
  }

  /**
   * Closes all connections except those for outgoing packets, which may still send the message that this
   * member leaves.
   */
  destroy(): void {
    for (const socket of this.#open) socket.destroy();
  }

  // ---- out ------------------------------------------------------------------------------------------

  async #dialStream(to: HostPort, timeoutMs: number): Promise<ByteStream> {
    const { meter } = this.#options;
    try {
      const socket = await this.#dial(to, timeoutMs);
      this.#track(socket);
      await writeFrame(socket, encodeTlsFrame({ kind: 'stream', from: '', bytes: new Uint8Array(0) }));
      meter.add(clusterMetrics.tlsStreamsSent, 1, {});
      return byteStream(socket);
    } catch (error) {
      meter.add(clusterMetrics.tlsWriteErrors, 1, { connection_type: 'stream' });
      throw error;
    }
  }

  /** Returns a paused connection. Rejects with AppError `unavailable`. */
  async #dial(to: HostPort, timeoutMs: number): Promise<Socket> {
    const socket = await dial(to, timeoutMs);
    socket.setNoDelay(true);
    return this.#options.tls === undefined ? socket : await this.#secure(socket, to, timeoutMs);
  }

  async #secure(socket: Socket, to: HostPort, timeoutMs: number): Promise<Socket> {
    const tls = await this.#options.tls?.latest();
    return new Promise((resolve, reject) => {
      const { host } = parseHostPort(to, 'address');
      const secure = connectTls({ ...tls?.client, socket, host });
      const fail = (cause: Error, unanswered = false): void => {
        clearTimeout(timer);
        secure.destroy();
        socket.destroy();
        const why = `TLS: ${messageOf(cause)}`;
        this.#warnings.warn(
          unanswered
            ? 'A member does not answer the TLS handshake; check whether it or this replica is paused or short of CPU'
            : 'Cannot connect to a member by TLS; check --cluster.tls-config on both sides, and that the certificates contain a name from --cluster.peer or the address',
          { to, err: why },
        );
        reject(new AppError('unavailable', `${to}: ${why}`, { cause, facts: { noTls: true, unanswered } }));
      };
      const timer = setTimeout(() => fail(new Error(`no handshake within ${timeoutMs} ms`), true), timeoutMs);
      secure.once('error', fail);
      secure.once('secureConnect', () => {
        clearTimeout(timer);
        secure.off('error', fail);
        secure.on('error', () => undefined);
        resolve(secure);
      });
    });
  }

  // ---- in -------------------------------------------------------------------------------------------

  accept(socket: Socket): void {
    const from = remoteOf(socket);
    this.#track(socket);
    if (this.#guard.enter(from) !== undefined) {
      this.#options.meter.add(clusterMetrics.refusedMessages, 1, { reason: 'rate' });
      return void socket.destroy();
    }
    socket.once('close', () => this.#guard.left(from));
    if (this.#options.tls === undefined) return this.#readFrames(socket);
    void this.#options.tls.latest().then((tls) => {
      if (!socket.destroyed) this.#serverFor(tls).emit('connection', socket);
    });
  }

  /** As in `http/secure-listener.ts`, each configuration has a TLS server of its own. */
  #serverFor(tls: GossipTls): TlsServer {
    if (this.#tls?.of === tls) return this.#tls.server;
    const server = createTlsServer({ ...tls.server.options, handshakeTimeout: FIRST_FRAME_MS });
    server.on('secureConnection', (socket) => {
      this.#track(socket);
      const refusal = clientRefusal(socket, tls.server.rules);
      if (refusal === undefined) return this.#readFrames(socket);
      this.#failed(socket, refusal);
    });
    server.on('tlsClientError', (error, socket) => this.#failed(socket, messageOf(error)));
    this.#tls = { of: tls, server };
    return server;
  }

  #readFrames(socket: Socket): void {
    const reader = new TlsFrameReader();
    const remote = remoteOf(socket);
    const fail = (why: string): void => this.#failed(socket, why);
    const timer = setTimeout(() => fail(`no frame within ${FIRST_FRAME_MS} ms`), FIRST_FRAME_MS);
    const onIdle = (): void => void socket.destroy();
    const onData = (chunk: Buffer): void => {
      clearTimeout(timer);
      reader.push(chunk);
      try {
        for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
          if (frame.kind === 'packet') {
            this.#onPacket(frame.bytes, remote, frame.from);
            continue;
          }
          socket.off('data', onData);
          socket.off('timeout', onIdle);
          socket.setTimeout(0);
          return this.#onStream(socket, reader.rest());
        }
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        this.#options.meter.add(clusterMetrics.refusedMessages, 1, { reason: 'invalid' });
        fail(error.message);
      }
    };
    socket.once('close', () => clearTimeout(timer));
    socket.setTimeout(IDLE_MS);
    socket.on('timeout', onIdle);
    socket.on('data', onData);
  }

  #onPacket(packet: Uint8Array, remote: HostPort, claimed: HostPort): void {
    this.#options.meter.add(clusterMetrics.tlsPacketBytesReceived, packet.length, {});
    const { host } = parseHostPort(remote, 'address');
    this.#pipes.heard(host);
    // The sender claims an address, but only its port is used. The host is the real one.
    const port = /:(\d{1,5})$/.exec(claimed)?.[1] ?? '0';
    this.#receive(packet, hostPort(host, Number(port)));
  }

  #onStream(socket: Socket, rest: Uint8Array): void {
    this.#options.meter.add(clusterMetrics.tlsStreamsReceived, 1, {});
    socket.pause();
    if (rest.length > 0) socket.unshift(rest);
    this.#accept(byteStream(socket));
  }

  #failed(socket: Socket, err: string): void {
    this.#options.meter.add(clusterMetrics.tlsReadErrors, 1, {});
    this.#warnings.warn(
      'Rejected a connection to the cluster port; check that all members have the same --cluster.tls-config or --cluster.tcp-only',
      { from: remoteOf(socket), err },
    );
    socket.destroy();
  }

  #track(socket: Socket): void {
    this.#open.add(socket);
    socket.on('error', () => undefined);
    socket.once('close', () => this.#open.delete(socket));
  }
}
