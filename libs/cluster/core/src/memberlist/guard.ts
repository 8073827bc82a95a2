/**
 * @module cluster-core/memberlist/guard
 *
 * Limits packets, new connections and open connections for each address, before anything reads their content.
 * The limits are far above what a replica under full load needs, so that twenty replicas can share an
 * address.
 */
import type { ByteStream, Clock, HostPort, MonoMs, PacketLink, StreamLink } from '@tocsin/kernel';
import type { OnRefused } from './refusals.ts';

interface Allowance {
  /** Tokens added per second. */
  readonly rate: number;
  /** Highest number of tokens that can be saved up. */
  readonly burst: number;
}

export const PACKET_ALLOWANCE: Allowance = { rate: 20_000, burst: 40_000 };
export const STREAM_ALLOWANCE: Allowance = { rate: 2_000, burst: 5_000 };
/** All addresses together may have 512. */
export const MAX_STREAMS_PER_ADDRESS = 256;
/** Further addresses share one bucket, because the sources of packets can be forged. */
const MAX_ADDRESSES = 4096;

/** A token bucket for each address. */
class Allowances {
  readonly #allowance: Allowance;
  readonly #clock: Clock;
  readonly #buckets = new Map<string, { tokens: number; at: MonoMs }>();

  constructor(clock: Clock, allowance: Allowance) {
    this.#clock = clock;
    this.#allowance = allowance;
  }

  /** Returns false if the address has exceeded its limit. */
  take(from: HostPort): boolean {
    const { rate, burst } = this.#allowance;
    const now = this.#clock.mono();
    const bucket = this.#bucket(hostOf(from), now);
    bucket.tokens = Math.min(burst, bucket.tokens + ((now - bucket.at) * rate) / 1000);
    bucket.at = now;
    if (bucket.tokens < 1) return false;
    bucket.tokens--;
    return true;
  }

  #bucket(host: string, now: MonoMs): { tokens: number; at: MonoMs } {
    const kept = this.#buckets.get(host);
    if (kept !== undefined) return kept;
    if (this.#buckets.size >= MAX_ADDRESSES) this.#removeFull(now);
    const shared = this.#buckets.size >= MAX_ADDRESSES ? '' : host;
    const bucket = this.#buckets.get(shared) ?? { tokens: this.#allowance.burst, at: now };
    this.#buckets.set(shared, bucket);
    return bucket;
  }

  /** Removes buckets that are full again, since a new one would be equal. */
  #removeFull(now: MonoMs): void {
    const { rate, burst } = this.#allowance;
    for (const [host, { at }] of this.#buckets)
      if (now - at > (burst / rate) * 1000) this.#buckets.delete(host);
  }
}

const hostOf = (address: HostPort): string => address.slice(0, address.lastIndexOf(':'));

export function guardPackets(link: PacketLink, clock: Clock, onRefused: OnRefused): PacketLink {
  const allowances = new Allowances(clock, PACKET_ALLOWANCE);
  return {
    local: link.local,
    send: (to, packet) => link.send(to, packet),
    onPacket: (receive) =>
      link.onPacket((packet, from) => {
        if (allowances.take(from)) receive(packet, from);
        else onRefused('rate', from, `more than ${PACKET_ALLOWANCE.rate} packets a second`);
      }),
    close: () => link.close(),
  };
}

/** Limits open and new connections for each address. */
export class ConnectionGuard {
  readonly #allowances: Allowances;
  readonly #open = new Map<string, number>();

  constructor(clock: Clock) {
    this.#allowances = new Allowances(clock, STREAM_ALLOWANCE);
  }

  /** Returns why the connection is refused. If undefined, it counts as open until `left` is called. */
  enter(from: HostPort): string | undefined {
    const host = hostOf(from);
    const open = this.#open.get(host) ?? 0;
    if (open >= MAX_STREAMS_PER_ADDRESS)
      return `${MAX_STREAMS_PER_ADDRESS} connections of this address are open already`;
    if (!this.#allowances.take(from)) return `more than ${STREAM_ALLOWANCE.rate} connections a second`;
    this.#open.set(host, open + 1);
    return undefined;
  }

  left(from: HostPort): void {
    const host = hostOf(from);
    const open = (this.#open.get(host) ?? 1) - 1;
    if (open > 0) this.#open.set(host, open);
    else this.#open.delete(host);
  }
}

export function guardStreams(link: StreamLink, clock: Clock, onRefused: OnRefused): StreamLink {
  const guard = new ConnectionGuard(clock);
  return {
    local: link.local,
    dial: (to, timeoutMs) => link.dial(to, timeoutMs),
    onStream: (accept) =>
      link.onStream((stream) => {
        const why = guard.enter(stream.remote);
        if (why === undefined) return accept(withCloseHandler(stream, () => guard.left(stream.remote)));
        onRefused('rate', stream.remote, why);
        stream.on({ onBytes: () => undefined, onEnd: () => undefined });
        stream.destroy();
      }),
    close: () => link.close(),
  };
}

function withCloseHandler(stream: ByteStream, onClosed: () => void): ByteStream {
  return {
    remote: stream.remote,
    write: (bytes) => stream.write(bytes),
    end: () => stream.end(),
    destroy: () => stream.destroy(),
    on: ({ onBytes, onEnd }) =>
      stream.on({
        onBytes,
        onEnd: (error) => {
          onClosed();
          onEnd(error);
        },
      }),
  };
}
