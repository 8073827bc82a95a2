/**
 * @module simulation/world/cpu
 *
 * Makes work cost time. Each process has a share of a core, which the kernel enforces as for a container: the
 * process gets `share × 100 ms` in each period of 100 ms, and all its threads stop until it has paid for what
 * it has used. A replica that reacts to a pause with more work can therefore cause its next pause.
 *
 * The costs are rough. They only need to be of the right order of magnitude.
 */
import type { VirtualThread, VirtualWorld } from '@tocsin/cluster-core/testing';
import type { ByteStream, PacketLink, StreamLink } from '@tocsin/kernel';

const PERIOD_MS = 100;

/** CPU time in milliseconds. Sender and receiver both pay for what is sent. */
export const costs = {
  /** A packet, or one write to a connection. */
  message: 0.05,
  connection: 0.5,
  /** Compressing, copying and decoding take 150 ms for each MiB. */
  byte: 0.000_15,
  /** Merging and storing a log entry or a silence. */
  entry: 0.05,
  /** A step in the life of an alert, such as a flush or an attempt. */
  decision: 0.4,
} as const;

/** A time in which the process could not run, in milliseconds of the world. */
interface Pause {
  readonly at: number;
  readonly until: number;
}

/** What a process has sent to other members. */
export interface Traffic {
  /** Packets, connections and writes. */
  messages: number;
  bytes: number;
}

export class Cpu {
  /** In cores, above 0. */
  share = 1;
  readonly throttled: Pause[] = [];
  readonly sent: Traffic = { messages: 0, bytes: 0 };
  readonly #world: VirtualWorld;
  readonly #threads: () => readonly VirtualThread[];
  #period = 0;
  /** CPU time that counts against the current period and, if it is more than one quota, the following ones. */
  #usedMs = 0;

  constructor(world: VirtualWorld, threads: () => readonly VirtualThread[]) {
    this.#world = world;
    this.#threads = threads;
  }

  spend(ms: number): void {
    const { now } = this.#world;
    const quotaMs = this.share * PERIOD_MS;
    const period = Math.floor(now / PERIOD_MS);
    this.#usedMs = Math.max(0, this.#usedMs - (period - this.#period) * quotaMs) + ms;
    this.#period = period;
    if (this.#usedMs < quotaMs) return;
    const until = (period + Math.floor(this.#usedMs / quotaMs)) * PERIOD_MS;
    const at = (this.throttled.at(-1)?.until ?? 0) > now ? this.throttled.pop()?.at : undefined;
    this.throttled.push({ at: at ?? now, until });
    for (const thread of this.#threads()) thread.throttleUntil(until);
  }

  packets(link: PacketLink): PacketLink {
    return {
      ...link,
      send: (to, packet) => {
        this.#send(costs.message, packet.length);
        link.send(to, packet);
      },
      onPacket: (receive) =>
        link.onPacket((packet, from) => {
          this.spend(costs.message + packet.length * costs.byte);
          receive(packet, from);
        }),
    };
  }

  streams(link: StreamLink): StreamLink {
    return {
      ...link,
      dial: (to, timeoutMs) => {
        this.#send(costs.connection, 0);
        return link.dial(to, timeoutMs).then((stream) => this.#stream(stream));
      },
      onStream: (accept) =>
        link.onStream((stream) => {
          this.spend(costs.connection);
          accept(this.#stream(stream));
        }),
    };
  }

  #stream(stream: ByteStream): ByteStream {
    return {
      remote: stream.remote,
      write: (bytes) => {
        this.#send(costs.message, bytes.length);
        stream.write(bytes);
      },
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      on: ({ onBytes, onEnd }) =>
        stream.on({
          onBytes: (bytes) => {
            this.spend(costs.message + bytes.length * costs.byte);
            onBytes(bytes);
          },
          onEnd,
        }),
    };
  }

  #send(ms: number, bytes: number): void {
    this.sent.messages++;
    this.sent.bytes += bytes;
    this.spend(ms + bytes * costs.byte);
  }
}
