/**
 * What the gossip core needs from the thread it runs in, in addition to the seams of the kernel.
 * `libs/cluster/adapters` provides sockets and shared memory, the simulator virtual ones.
 */
import type { Clock, HostPort, Logger, MonoMs, PacketLink, Random, StreamLink, Timers } from '@tocsin/kernel';
import type { OnRefused } from '../memberlist/refusals.ts';
import type { ThrottledWarnings } from '../memberlist/throttled-warnings.ts';
import type { ChannelCodec, ChannelName } from '../port.ts';
import type { GossipPort } from './messages.ts';
import type { WorkerMeter } from './worker-meter.ts';

export interface Resolver {
  /**
   * Returns literal addresses (A and AAAA records) without a port. An empty list means that the name exists
   * but has no address; it is looked up again during the start. A rejection means that the lookup failed; it
   * is not repeated.
   */
  resolve(host: string): Promise<readonly string[]>;
  /**
   * Returns `host:port` of each SRV record, and rejects if there are none. Absent where SRV records are not
   * supported.
   */
  resolveService?(name: string): Promise<readonly HostPort[]>;
}

/**
 * Timestamps in memory shared by both threads, with which each of them notices that the other one does not
 * run. All of them must come from the same monotonic clock. In Node.js that is `process.hrtime`;
 * `performance.now` has a different origin in each thread.
 */
interface StallSign {
  /** When the main thread last wrote its timestamp, as a time of the worker's `Clock.mono()`. */
  mainStamp(): MonoMs;
  /** The core calls this every 250 ms. */
  stampWorker(now: MonoMs): void;
}

/**
 * Encryption with AES-GCM. It is applied after the label was removed, and before the engine sees a message.
 */
export interface LinkSealing {
  /** Members without encryption are accepted, too. */
  readonly isOptional?: boolean;
  /** Bytes that encryption adds to a packet. */
  readonly overheadBytes: number;
  packets(link: PacketLink, onRefused: OnRefused): PacketLink;
  /** Each `write` of the engine is encrypted as one message. */
  streams(link: StreamLink, onRefused: OnRefused): StreamLink;
}

/** What the core needs for any kind of membership. */
export interface CoreDeps {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly stall: StallSign;
  /** Set if the links use the same meter. */
  readonly meter?: WorkerMeter;
  /** Returns undefined for an unknown channel, whose messages are ignored. */
  codecFor(channel: ChannelName): ChannelCodec | undefined;
  /**
   * The main thread has not run for 30 s, and this replica has left the cluster. The process should end, so
   * that it is restarted.
   */
  onMainDead(): void;
}

export interface GossipCoreDeps extends CoreDeps {
  /**
   * Already bound, without label or encryption, but with TLS framing. The core closes both links when it has
   * left.
   */
  readonly packets: PacketLink;
  /**
   * If nothing listens at an address, a dial should reject at once with AppError `unavailable` and `facts: {
   * refused: true }`. A Tocsin replica that refuses connections then counts as absent immediately. If the
   * other side does not use the required TLS, the error has `facts: { noTls: true }`.
   */
  readonly streams: StreamLink;
  readonly sealing?: LinkSealing;
  readonly resolver: Resolver;
}

export interface GossipCore {
  readonly address: HostPort;
  /** Stops at once, without saying goodbye, and closes the links. */
  stop(): Promise<void>;
}

/** What most parts of the worker need. */
export interface WorkerParts extends Pick<CoreDeps, 'clock' | 'timers' | 'random'> {
  readonly port: GossipPort;
  readonly logger: Logger;
  readonly meter: WorkerMeter;
  readonly complaints: ThrottledWarnings;
}
