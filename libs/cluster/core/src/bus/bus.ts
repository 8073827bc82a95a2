/**
 * @module cluster-core/bus/bus
 *
 * What a message bus must offer so that alertmanagers can form a cluster through it. There are adapters for
 * Redis and NATS. Names of channels and members are passed without a prefix; the adapter adds its own.
 */

/** Server addresses and credentials are the adapter's concern. */
export interface Bus {
  /** For metrics and log lines. */
  readonly kind: 'redis' | 'nats';
  /**
   * Connects in the background, and reconnects whenever the connection is lost. Never throws when the server
   * is unreachable.
   */
  open(handlers: BusHandlers): void;
  /** The subscription survives reconnections. Subscribing twice has no effect. */
  subscribe(channel: string): void;
  /**
   * Publishes to every subscriber, including this one. Rejects with an AppError if the server has not
   * accepted the message within two seconds. `answerTo` names the channel for answers, if the bus supports
   * that.
   */
  publish(channel: string, payload: Uint8Array, answerTo?: string): Promise<void>;
  /** Stores a heartbeat of `name` with the time of its own wall clock. Rejects like `publish`. */
  beat(name: string, unixSeconds: number): Promise<void>;
  /** Returns the latest heartbeat of each member. Rejects like `publish`. */
  beats(): Promise<Beats>;
  /** Deletes the heartbeat of `name`, which has left for good. Rejects like `publish`. */
  forget(name: string): Promise<void>;
  close(): Promise<void>;
}

export interface BusHandlers {
  onMessage(channel: string, payload: Uint8Array, answerTo?: string): void;
  /** All subscriptions are active, for the first time or again. Messages published before may be lost. */
  onOpen(): void;
  /** The server is unreachable or refuses a command; may be called often. */
  onTrouble(why: string): void;
}

export interface Beats {
  /** Number of heartbeats found, including those without a valid time. */
  readonly found: number;
  /** Unix time of the latest heartbeat, by name. */
  readonly seconds: ReadonlyMap<string, number>;
}

/** Follows Grafana: `:` separates prefix and name, unless the prefix is empty or ends with one. */
export const busPrefix = (prefix: string): string =>
  prefix === '' || prefix.endsWith(':') ? prefix : `${prefix}:`;
