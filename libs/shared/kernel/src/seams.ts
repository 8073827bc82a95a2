/**
 * @module kernel/seams
 *
 * Interfaces for everything that makes programs unpredictable: time, randomness and network. In production
 * they are implemented with Node.js, and in the simulator with virtual time and a virtual network.
 *
 * Why: docs/design/testing.md
 */

import type { Meter } from './metrics.ts';

/** A wall-clock time in milliseconds since the Unix epoch. It may be sent to other processes. */
export type WallMs = number;
/**
 * A monotonic time in milliseconds since an arbitrary start that all threads share. Use it only to measure
 * durations, and never send it to other processes.
 */
export type MonoMs = number;

export interface Clock {
  wall(): WallMs;
  mono(): MonoMs;
}

/** Cancels a timer. Does nothing if the timer has already run or was cancelled. */
export type Cancel = () => void;

export interface Timers {
  /**
   * Calls `run` once after `delayMs`, which may be longer than the limit of 2^31 ms in Node.js. `run` must
   * not throw. An error is a bug and ends the process.
   */
  after(delayMs: number, run: () => void): Cancel;
  /** The timers of the event loop, if these only wrap them. */
  readonly wrapped?: Timers;
}

export interface Random {
  /** Returns a uniformly distributed number in [0, 1). */
  float(): number;
  /** Returns a uniformly distributed integer in [0, limit), with limit >= 1. */
  below(limit: number): number;
  bytes(length: number): Uint8Array;
  /** Creates an independent stream. The same state and label always give the same stream. */
  fork(label: string): Random;
}

export type LogFacts = Readonly<Record<string, unknown>>;
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/**
 * Writes one line per event. The message should be constant, and everything variable belongs into the facts.
 */
export interface Logger {
  debug(message: string, facts?: LogFacts): void;
  info(message: string, facts?: LogFacts): void;
  /** Messages of `warn` and `error` should say what the operator can do. */
  warn(message: string, facts?: LogFacts): void;
  error(message: string, facts?: LogFacts): void;
  /** Returns a logger that adds these facts to every line. */
  with(facts: LogFacts): Logger;
}

/** What almost every part of a service needs. */
export interface Seams {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** `ip:port`, with IPv6 addresses in brackets. */
export type HostPort = string;

/** Sends and receives unreliable packets (UDP). */
export interface PacketLink {
  /** The listen address with the actual port. */
  readonly local: HostPort;
  /** Never throws. Packets that cannot be sent are lost. */
  send(to: HostPort, packet: Uint8Array): void;
  onPacket(receive: (packet: Uint8Array, from: HostPort) => void): void;
  close(): Promise<void>;
}

/** One end of a reliable byte stream (TCP). */
export interface ByteStream {
  readonly remote: HostPort;
  /** Queues the bytes. If the peer disconnects, `onEnd` is called. */
  write(bytes: Uint8Array): void;
  /** Ends the stream after all written bytes have been sent. */
  end(): void;
  /** Closes the stream at once. */
  destroy(): void;
  /** Must be called once, synchronously, when the stream is received. `onEnd` is called exactly once. */
  on(handlers: { onBytes: (bytes: Uint8Array) => void; onEnd: (error?: Error) => void }): void;
}

export interface StreamLink {
  readonly local: HostPort;
  /** Rejects with AppError `unavailable` when there is no connection within `timeoutMs`. */
  dial(to: HostPort, timeoutMs: number): Promise<ByteStream>;
  onStream(accept: (stream: ByteStream) => void): void;
  close(): Promise<void>;
}
