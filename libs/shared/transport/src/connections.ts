/**
 * Limits the incoming connections of a port. Each takes a file descriptor, and without descriptors no notification can
 * be sent. `maxConnections` of Node.js refuses new connections, so anybody could close the port by opening idle ones.
 * Here the caller with the most connections loses the one that it has not used for the longest time.
 */
import type { Socket } from 'node:net';
import { Shares, type Claim } from '@tocsin/kernel';

interface Connection {
  readonly socket: Socket;
  caller: string;
  /** Requests that are counted in addition to the connection. */
  requests: number;
  claim: Claim | undefined;
}

/** Except for `add`, the methods also accept the TLS socket that wraps a connection. */
export class Connections {
  readonly #shares: Shares;
  readonly #open = new Map<Socket | string, Connection>();
  readonly #keys = new WeakMap<Socket, Socket | string>();
  readonly #onDisplaced: (() => void) | undefined;

  /** `onDisplaced` is called for each connection that is closed because of the limit. */
  constructor(capacity: number, onDisplaced?: () => void) {
    this.#onDisplaced = onDisplaced;
    this.#shares = new Shares(Math.floor(capacity));
  }

  /** Counts a new connection for its address. This may close another one. */
  add(socket: Socket): void {
    const key = this.#keyOf(socket);
    const connection: Connection = {
      socket,
      caller: socket.remoteAddress ?? '',
      requests: 0,
      claim: undefined,
    };
    this.#open.set(key, connection);
    socket.once('close', () => {
      connection.claim?.release();
      if (this.#open.get(key) === connection) this.#open.delete(key);
    });
    this.#count(connection);
  }

  /** Marks a connection as used, and counts it for this caller from now on. */
  assign(socket: Socket, caller: string): void {
    const connection = this.#open.get(this.#keyOf(socket));
    if (connection === undefined) return;
    connection.caller = caller;
    this.#count(connection);
  }

  /**
   * Counts a request like a connection until the returned function is called. One connection can carry many requests
   * at once, and each holds its headers in memory.
   */
  addRequest(socket: Socket): () => void {
    const connection = this.#open.get(this.#keyOf(socket));
    const change = (requests: number): void => {
      if (connection === undefined) return;
      connection.requests += requests;
      this.#count(connection);
    };
    change(1);
    return () => change(-1);
  }

  /** Stops counting a connection, because its other side is trusted. */
  trust(socket: Socket): void {
    this.#open.get(this.#keyOf(socket))?.claim?.release();
  }

  #count(connection: Connection): void {
    const { caller, requests, socket } = connection;
    connection.claim?.release();
    if (socket.destroyed) return;
    const close = (): boolean => {
      socket.destroy();
      this.#onDisplaced?.();
      return true;
    };
    connection.claim = this.#shares.take(caller, 1 + requests, close);
    if (connection.claim === undefined) close();
  }

  /** A TLS socket is another object than its connection, but has the same ports. Unix sockets have none. */
  #keyOf(socket: Socket): Socket | string {
    let key = this.#keys.get(socket);
    if (key !== undefined) return key;
    const { localAddress, localPort, remoteAddress, remotePort } = socket;
    key = remotePort === undefined ? socket : [localAddress, localPort, remoteAddress, remotePort].join(' ');
    this.#keys.set(socket, key);
    return key;
  }
}
