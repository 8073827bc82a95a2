/**
 * @module cluster-adapters/nats/nats-bus
 *
 * Connects cluster members through NATS. Subjects have the same names as the channels in Redis. Core NATS
 * stores nothing. So each client remembers the heartbeats that it receives, and asks all members for theirs
 * when it has connected. Full states are only sent to the member that requested them.
 */
import { connect, credsAuthenticator, type Msg, type NatsConnection } from '@nats-io/transport-node';
import { busPrefix, type Beats, type Bus, type BusHandlers } from '@tocsin/cluster-core';
import { AppError, backOffMs, messageOf } from '@tocsin/kernel';
import type { BusTlsOptions } from '../bus/bus-tls.ts';
import { withDeadline } from '../bus/deadline.ts';

export interface NatsBusOptions {
  /** URLs like `nats://host:4222` or `tls://host:4222` of servers in the same cluster. */
  readonly servers: readonly string[];
  readonly username: string;
  readonly password: string;
  /** The content of a `.creds` file, or empty. */
  readonly credentials: string;
  readonly prefix: string;
  readonly tls?: BusTlsOptions;
}

/** Heartbeats are `<unix seconds> <name>`. With 0 seconds, the member leaves. */
const BEAT = 'tocsin/1:beat';
const WHO = 'tocsin/1:who';
/** How long to wait until all members have answered. */
const WHO_MS = 250;
const BEAT_SECONDS = 300;
const MAX_BEATS = 10_000;
const RETRY_MS = 250;
const PING_MS = 2000;
const FIRST_RETRY_MS = { first: 100, last: 1000 };

export class NatsBus implements Bus {
  readonly kind = 'nats';
  readonly #options: NatsBusOptions;
  readonly #prefix: string;
  readonly #channels = new Set<string>([BEAT, WHO]);
  readonly #beats = new Map<string, number>();
  #own: { readonly name: string; readonly seconds: number } | undefined;
  #handlers: BusHandlers | undefined;
  #connection: NatsConnection | undefined;
  #isConnected = false;
  #answered: Promise<void> = Promise.resolve();
  #flush: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: NatsBusOptions) {
    this.#options = options;
    this.#prefix = busPrefix(options.prefix);
  }

  open(handlers: BusHandlers): void {
    this.#handlers = handlers;
    void this.#connect();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#isConnected = false;
    await this.#connection?.close();
  }

  subscribe(channel: string): void {
    if (this.#channels.has(channel)) return;
    this.#channels.add(channel);
    if (this.#connection !== undefined) this.#listen(this.#connection, channel);
  }

  async publish(channel: string, payload: Uint8Array, answerTo?: string): Promise<void> {
    const connection = this.#connected();
    const limit = connection.info?.max_payload ?? Infinity;
    if (payload.length > limit)
      throw new AppError(
        'limit',
        `nats: a message has ${payload.length} bytes, but the server accepts ${limit}`,
      );
    connection.publish(
      this.#subject(channel),
      payload,
      answerTo === undefined ? {} : { reply: this.#subject(answerTo) },
    );
    // One round trip confirms that the server has received everything that was published in this turn.
    this.#flush ??= Promise.resolve().then(() => {
      this.#flush = undefined;
      return connection.flush();
    });
    await withDeadline('nats', this.#flush);
  }

  async beat(name: string, unixSeconds: number): Promise<void> {
    this.#own = { name, seconds: unixSeconds };
    await this.#publishOwnBeat();
  }

  async forget(name: string): Promise<void> {
    this.#own = undefined;
    await this.publish(BEAT, Buffer.from(`0 ${name}`));
  }

  async beats(): Promise<Beats> {
    this.#connected();
    await this.#answered;
    const oldest = Date.now() / 1000 - BEAT_SECONDS;
    for (const [name, seconds] of this.#beats) if (seconds < oldest) this.#beats.delete(name);
    return { found: this.#beats.size, seconds: new Map(this.#beats) };
  }

  async #publishOwnBeat(): Promise<void> {
    if (this.#own === undefined) return;
    await this.publish(BEAT, Buffer.from(`${this.#own.seconds} ${this.#own.name}`));
  }

  // ---- connection -----------------------------------------------------------------------------------

  #connected(): NatsConnection {
    if (this.#connection === undefined || !this.#isConnected)
      throw new AppError('unavailable', 'nats: not connected');
    return this.#connection;
  }

  /** Retries until the first connection succeeds. Afterwards the client reconnects by itself. */
  async #connect(): Promise<void> {
    const { servers, username, password, credentials, tls } = this.#options;
    for (let attempt = 0; !this.#isClosed; attempt++) {
      try {
        const connection = await connect({
          servers: [...servers],
          name: 'tocsin',
          maxReconnectAttempts: -1,
          ignoreAuthErrorAbort: true,
          reconnectTimeWait: RETRY_MS,
          reconnectJitter: RETRY_MS,
          pingInterval: PING_MS,
          maxPingOut: 2,
          timeout: 3000,
          ...(username === '' ? {} : { user: username, pass: password }),
          ...(credentials === '' ? {} : { authenticator: credsAuthenticator(Buffer.from(credentials)) }),
          ...(tls === undefined ? {} : { tls }),
        });
        if (this.#isClosed) return await connection.close();
        this.#connection = connection;
        for (const channel of this.#channels) this.#listen(connection, channel);
        void this.#watch(connection);
        return this.#onConnected();
      } catch (error) {
        this.#handlers?.onTrouble(messageOf(error));
        const delayMs = backOffMs(attempt, FIRST_RETRY_MS.first, FIRST_RETRY_MS.last);
        await new Promise((resolve) => setTimeout(resolve, delayMs));
      }
    }
  }

  async #watch(connection: NatsConnection): Promise<void> {
    for await (const status of connection.status()) {
      if (status.type === 'disconnect') {
        this.#isConnected = false;
        this.#handlers?.onTrouble('disconnected');
      } else if (status.type === 'reconnect') this.#onConnected();
      else if (status.type === 'error') this.#handlers?.onTrouble(messageOf(status.error));
    }
  }

  #onConnected(): void {
    this.#isConnected = true;
    this.#answered = new Promise((resolve) => setTimeout(resolve, WHO_MS));
    this.publish(WHO, new Uint8Array()).catch(() => undefined);
    this.#handlers?.onOpen();
  }

  // ---- messages -------------------------------------------------------------------------------------

  #listen(connection: NatsConnection, channel: string): void {
    connection.subscribe(this.#subject(channel), {
      callback: (error, message) => {
        if (error === null) this.#receive(channel, message);
        else this.#handlers?.onTrouble(error.message);
      },
    });
  }

  #receive(channel: string, message: Msg): void {
    if (channel === BEAT) return this.#onBeat(Buffer.from(message.data).toString('utf8'));
    if (channel === WHO) return void this.#publishOwnBeat().catch(() => undefined);
    this.#handlers?.onMessage(channel, message.data, this.#channelOf(message.reply));
  }

  #onBeat(text: string): void {
    const space = text.indexOf(' ');
    const [seconds, name] = [Number(text.slice(0, space)), text.slice(space + 1)];
    if (space < 1 || !Number.isSafeInteger(seconds) || seconds <= 0) this.#beats.delete(name);
    else if (this.#beats.has(name) || this.#beats.size < MAX_BEATS) this.#beats.set(name, seconds);
  }

  /** Escapes characters that have a special meaning in subjects. */
  #subject(channel: string): string {
    const isPlain = /^[^\s.*>%]+$/.test(channel);
    return this.#prefix + (isPlain ? channel : encodeURIComponent(channel).replace(/[.*]/g, hexOf));
  }

  #channelOf(subject: string | undefined): string | undefined {
    if (subject === undefined || !subject.startsWith(this.#prefix)) return undefined;
    const rest = subject.slice(this.#prefix.length);
    try {
      return rest.includes('%') ? decodeURIComponent(rest) : rest;
    } catch {
      return undefined;
    }
  }
}

const hexOf = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
