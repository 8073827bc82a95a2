/**
 * @module cluster-adapters/redis/redis-bus
 *
 * Connects cluster members through Redis: a single server, Redis Cluster, or servers monitored by Sentinel.
 * Keys and channels are the same as in Grafana (tests/conformance/spec/gossip.md 6.2): `SET <prefix><name> <unix seconds>
 * EX 300`, `SCAN`, `PUBLISH`.
 *
 * One connection is for commands and another one for subscriptions. ioredis reconnects the first one. The
 * second one is reconnected here, for two reasons: the cluster core must know when a subscription is new, and
 * a silent connection has to be replaced. The core sends itself a message twice per second to detect that.
 */
import { busPrefix, type Beats, type Bus, type BusHandlers } from '@tocsin/cluster-core';
import { AppError, backOffMs } from '@tocsin/kernel';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import type { BusTlsOptions } from '../bus/bus-tls.ts';
import { withDeadline } from '../bus/deadline.ts';
import { Subscriber } from './subscriber.ts';

export interface RedisBusOptions {
  /** The modes `cluster` and `sentinel` accept several addresses. */
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
  readonly mode: 'standalone' | 'cluster' | 'sentinel';
  readonly sentinelMaster: string;
  readonly sentinelUsername: string;
  readonly sentinelPassword: string;
  readonly username: string;
  readonly password: string;
  /** Redis Cluster only supports database 0. */
  readonly db: number;
  readonly prefix: string;
  /** Used for both servers and Sentinels. */
  readonly tls?: BusTlsOptions;
}

/** `replyMapping` is left out, because its type is incompatible with the constructors. */
type Options = Omit<RedisOptions, 'replyMapping'>;

const BEAT_SECONDS = 300;
const SCAN_COUNT = '1000';
/** With more keys than this, the prefix must be used by something else as well. */
const MAX_KEYS = 10_000;
const CONNECT_TIMEOUT_MS = 3000;
/** If there is no response for this long, the connection is dead. */
const DEAD_SOCKET_MS = 5000;
const RETRY_MS = { first: 50, last: 1000 };

export class RedisBus implements Bus {
  readonly kind = 'redis';
  readonly #options: RedisBusOptions;
  readonly #prefix: string;
  readonly #subscriber: Subscriber;
  #commands: Redis | Cluster | undefined;
  #handlers: BusHandlers | undefined;

  constructor(options: RedisBusOptions) {
    this.#options = options;
    this.#prefix = busPrefix(options.prefix);
    this.#subscriber = new Subscriber({
      connect: () => this.#subscribingClient(),
      onMessage: (channel, payload) => this.#handlers?.onMessage(channel.slice(this.#prefix.length), payload),
      onOpen: () => this.#onConnection(),
      onTrouble: (why) => this.#handlers?.onTrouble(why),
    });
  }

  open(handlers: BusHandlers): void {
    this.#handlers = handlers;
    this.#commands = this.#commandClient();
    this.#commands.on('error', (error: Error) => handlers.onTrouble(error.message));
    this.#commands.on('ready', () => this.#onConnection());
    this.#subscriber.open();
  }

  async close(): Promise<void> {
    this.#subscriber.close();
    this.#commands?.disconnect();
    return Promise.resolve();
  }

  subscribe(channel: string): void {
    this.#subscriber.subscribe(this.#prefix + channel);
  }

  async publish(channel: string, payload: Uint8Array): Promise<void> {
    const { buffer, byteOffset, byteLength } = payload;
    const message = Buffer.from(buffer, byteOffset, byteLength);
    await this.#do((client) => client.publish(this.#prefix + channel, message));
  }

  async beat(name: string, unixSeconds: number): Promise<void> {
    await this.#do((client) => client.set(this.#prefix + name, String(unixSeconds), 'EX', BEAT_SECONDS));
  }

  async forget(name: string): Promise<void> {
    await this.#do((client) => client.del(this.#prefix + name));
  }

  async beats(): Promise<Beats> {
    const client = this.#commands;
    const nodes = client instanceof Cluster ? client.nodes('master') : client === undefined ? [] : [client];
    if (nodes.length === 0) throw new AppError('unavailable', 'redis: no known server');
    const found = (await Promise.all(nodes.map((node) => this.#beatsOf(node)))).flat();
    const seconds = found.flatMap(([key, value]): [string, number][] =>
      value !== null && /^\d{1,15}$/.test(value) ? [[key.slice(this.#prefix.length), Number(value)]] : [],
    );
    return { found: found.length, seconds: new Map(seconds) };
  }

  async #beatsOf(node: Redis): Promise<readonly (readonly [key: string, value: string | null])[]> {
    const keys = new Set<string>();
    const pattern = `${this.#prefix.replace(/[\\*?[\]]/g, '\\$&')}*`;
    let cursor = '0';
    do {
      const [next, some] = await withDeadline(
        'redis',
        node.scan(cursor, 'MATCH', pattern, 'COUNT', SCAN_COUNT),
      );
      for (const key of some) keys.add(key);
      if (keys.size > MAX_KEYS)
        throw new AppError(
          'limit',
          `redis: more than ${MAX_KEYS} keys begin with "${this.#prefix}"; give the cluster a prefix of its own`,
        );
      cursor = next;
    } while (cursor !== '0');
    const all = [...keys];
    if (this.#options.mode !== 'cluster') {
      const values = all.length === 0 ? [] : await withDeadline('redis', node.mget(all));
      return all.map((key, index) => [key, values[index] ?? null]);
    }
    // In Redis Cluster, keys of different slots must be read one by one. Keys of another type are ignored,
    // because they do not belong to Tocsin.
    const valueOf = (key: string): Promise<string | null> => node.get(key).catch(nullIfWrongType);
    return withDeadline('redis', Promise.all(all.map(async (key) => [key, await valueOf(key)] as const)));
  }

  async #do<T>(command: (client: Redis | Cluster) => Promise<T>): Promise<T> {
    if (this.#commands === undefined) throw new AppError('unavailable', 'redis: not connected');
    return withDeadline('redis', command(this.#commands));
  }

  #onConnection(): void {
    if (this.#subscriber.isOpen && this.#commands?.status === 'ready') this.#handlers?.onOpen();
  }

  // ---- clients --------------------------------------------------------------------------------------

  #commandClient(): Redis | Cluster {
    const { addresses, mode } = this.#options;
    const retryStrategy = (attempt: number): number => backOffMs(attempt, RETRY_MS.first, RETRY_MS.last);
    if (mode !== 'cluster') return new Redis({ ...this.#server(), retryStrategy });
    return new Cluster([...addresses], {
      enableOfflineQueue: false,
      clusterRetryStrategy: retryStrategy,
      redisOptions: this.#common(),
      // Host names are not resolved here, because certificates would then be checked against IP addresses.
      dnsLookup: (address, callback) => callback(null, address),
    });
  }

  /** In Redis Cluster, a subscription at any node receives the messages of all nodes. */
  #subscribingClient(): Redis {
    const own = { retryStrategy: () => null, sentinelRetryStrategy: () => null, lazyConnect: true };
    if (!(this.#commands instanceof Cluster)) return new Redis({ ...this.#server(), ...own });
    const known = this.#commands.nodes('all').map(({ options: { host = '', port = 0 } }) => ({ host, port }));
    const nodes = known.length > 0 ? known : this.#options.addresses;
    const node = nodes[Math.floor(Math.random() * nodes.length)];
    return new Redis({ ...this.#common(), ...node, ...own });
  }

  #server(): Options {
    const { addresses, mode, sentinelMaster, sentinelUsername, sentinelPassword, db, tls } = this.#options;
    if (mode !== 'sentinel') return { ...this.#common(), ...addresses[0], db };
    return {
      ...this.#common(),
      db,
      sentinels: [...addresses],
      name: sentinelMaster,
      ...(sentinelUsername === '' ? {} : { sentinelUsername }),
      ...(sentinelPassword === '' ? {} : { sentinelPassword }),
      ...(tls === undefined ? {} : { sentinelTLS: tls, enableTLSForSentinelMode: true }),
    };
  }

  #common(): Options {
    const { username, password, tls } = this.#options;
    return {
      // Redis before version 6 only supports this protocol.
      protocol: 2,
      connectionName: 'tocsin',
      connectTimeout: CONNECT_TIMEOUT_MS,
      socketTimeout: DEAD_SOCKET_MS,
      // Messages that cannot be sent now are not queued, because members exchange their full state later.
      enableOfflineQueue: false,
      autoResendUnfulfilledCommands: false,
      maxRetriesPerRequest: 0,
      autoResubscribe: false,
      // After a failover, the old master still answers but rejects writes.
      reconnectOnError: (error) => error.message.startsWith('READONLY'),
      ...(username === '' ? {} : { username }),
      ...(password === '' ? {} : { password }),
      ...(tls === undefined ? {} : { tls }),
    };
  }
}

function nullIfWrongType(error: unknown): null {
  if (error instanceof Error && error.message.startsWith('WRONGTYPE')) return null;
  throw error;
}
