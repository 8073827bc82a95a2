/**
 * TCP connections for gossip packets, one to each member, opened when there is something to send. As with
 * UDP, packets are lost when they cannot be sent or too many are waiting. They serve gossip with TLS, and networks that
 * block UDP.
 */
import type { Socket } from 'node:net';
import { parseHostPort } from '@tocsin/cluster-core';
import { AppError, messageOf, setNewest, type HostPort } from '@tocsin/kernel';

interface PacketPipesDeps {
  /** Must reject with an AppError. */
  readonly dial: (to: HostPort, timeoutMs: number) => Promise<Socket>;
  readonly onSent: (packetBytes: number) => void;
  readonly onLost: (packets: number) => void;
}

interface Waiting {
  readonly frame: Uint8Array;
  readonly packetBytes: number;
}

const PIPES_MAX = 1_024;
const WAITING_MAX = 512;
const DIAL_MS = 5_000;
/**
 * Nothing is received on such a connection. Only packets of the same member on other connections show that it
 * works. After a network failure, TCP may delay data for minutes, while a new connection works at once. So a
 * connection is replaced when its member has sent nothing for this long.
 */
const NO_REPLY_MS = 3_000;
/** How long to wait for unsent data when closing. */
const CLOSE_MS = 500;

export class PacketPipes {
  readonly #deps: PacketPipesDeps;
  /** The least recently used one comes first. */
  readonly #pipes = new Map<HostPort, Pipe>();
  /** When the last packet from each host arrived, for hosts that packets were sent to. */
  readonly #heardAt = new Map<string, number>();
  #isClosed = false;

  constructor(deps: PacketPipesDeps) {
    this.#deps = deps;
  }

  send(to: HostPort, packet: Waiting): void {
    if (this.#isClosed) return;
    const pipe = this.#pipeTo(to);
    const oldest = setNewest(this.#pipes, to, pipe, PIPES_MAX);
    pipe.send(packet);
    if (oldest === undefined) return;
    this.#heardAt.delete(oldest.host);
    void oldest.close();
  }

  #pipeTo(to: HostPort): Pipe {
    const kept = this.#pipes.get(to);
    if (kept?.isStuck(this.#heardAt.get(kept.host) ?? 0) === false) return kept;
    void kept?.close();
    const pipe = new Pipe(this.#deps, to);
    this.#heardAt.set(pipe.host, performance.now());
    return pipe;
  }

  /** Call this for each packet that arrives from a host. */
  heard(host: string): void {
    if (this.#heardAt.has(host)) this.#heardAt.set(host, performance.now());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#pipes.values()].map((pipe) => pipe.close()));
  }
}

class Pipe {
  readonly host: string;
  readonly #deps: PacketPipesDeps;
  readonly #to: HostPort;
  readonly #waiting: Waiting[] = [];
  #socket: Socket | undefined;
  #isBusy = false;
  #isClosing = false;
  /** When the first packet was sent after the last one that arrived from there. */
  #unansweredSince: number | undefined;

  constructor(deps: PacketPipesDeps, to: HostPort) {
    this.#deps = deps;
    this.#to = to;
    this.host = parseHostPort(to, 'address').host;
  }

  isStuck(heardAt: number): boolean {
    if (this.#unansweredSince === undefined) return false;
    if (heardAt >= this.#unansweredSince) this.#unansweredSince = undefined;
    return this.#unansweredSince !== undefined && performance.now() - this.#unansweredSince > NO_REPLY_MS;
  }

  send(packet: Waiting): void {
    this.#waiting.push(packet);
    if (this.#waiting.length > WAITING_MAX) {
      this.#waiting.shift();
      this.#deps.onLost(1);
    }
    if (!this.#isBusy) void this.#write();
  }

  async #write(): Promise<void> {
    this.#isBusy = true;
    let inFlight = 0;
    try {
      while (this.#waiting.length > 0 && !this.#isClosing) {
        const socket = this.#socket ?? (await this.#connect());
        const next = this.#waiting.shift();
        if (next === undefined) break;
        inFlight = 1;
        this.#unansweredSince ??= performance.now();
        await writeFrame(socket, next.frame);
        this.#deps.onSent(next.packetBytes);
        inFlight = 0;
      }
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#socket?.destroy();
      this.#socket = undefined;
      this.#deps.onLost(this.#waiting.splice(0).length + inFlight);
    }
    this.#isBusy = false;
  }

  async #connect(): Promise<Socket> {
    const socket = await this.#deps.dial(this.#to, DIAL_MS);
    socket.once('close', () => {
      if (this.#socket === socket) this.#socket = undefined;
    });
    // Without reading, the socket would not notice that the connection was closed.
    socket.resume();
    this.#socket = socket;
    if (this.#isClosing) void this.close();
    return socket;
  }

  close(): Promise<void> {
    this.#isClosing = true;
    const socket = this.#socket;
    if (socket === undefined || socket.destroyed) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(() => socket.destroy(), CLOSE_MS);
      socket.once('close', () => {
        clearTimeout(timer);
        resolve();
      });
      socket.end();
    });
  }
}

/** Resolves when the socket has accepted the frame. */
export function writeFrame(socket: Socket, frame: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.write(frame, (error) => {
      if (error === undefined || error === null) resolve();
      else reject(new AppError('unavailable', messageOf(error), { cause: error }));
    });
  });
}
