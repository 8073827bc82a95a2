/**
 * @module cluster-core/channel/peer-link
 *
 * The lasting connections to one other Tocsin replica.
 *
 * Each replica dials one connection to the other and sends its batches on it. Urgent messages, such as claims,
 * receipts and large heartbeats, travel backwards on the connection that the other one has dialled.
 * So they never wait behind a batch.
 *
 * Invariants
 *  - Batches are written only while less than `WINDOW_BYTES` are unconfirmed.
 *  - A connection on which nothing is confirmed for seconds is replaced. After an interruption, TCP may hold
 *    data back for minutes, while a new connection works at once.
 */
import { AppError, backOffMs } from '@tocsin/kernel';
import type { ByteStream, Clock, MonoMs } from '@tocsin/kernel';
import type { ConnectionPing } from '../memberlist/prober.ts';
import { Connection, MAX_MESSAGE_BYTES } from './connection.ts';

const WINDOW_BYTES = 256 * 1024;
/** Limit for the queue, and for unconfirmed urgent messages. Further ones are dropped, as packets would be. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
const STUCK_MS = 5000;
const KEEP_ALIVE_MS = 10_000;
/** The other side sends something at least every `KEEP_ALIVE_MS`. */
const IDLE_MS = 60_000;
const FIRST_REDIAL_MS = 250;
const MAX_REDIAL_MS = 10_000;

interface PeerLinkDeps {
  readonly clock: Clock;
  listenedMs(): number;
  /** Rejects with an AppError. */
  dial(): Promise<ByteStream>;
  /** A message that tells the other side who has dialled. */
  greeting(): Uint8Array;
  onMessage(message: Uint8Array): void;
  /** The dialled connection has opened or closed. What was written to an earlier one may be lost. */
  onChange(): void;
  onCapacity(): void;
  /** The member does not accept lasting connections, for example because Alertmanager has replaced it. */
  onRejected(): void;
}

export class PeerLink {
  readonly #deps: PeerLinkDeps;
  #dialled: Connection | undefined;
  #accepted: Connection | undefined;
  #isWanted = false;
  #isDialling = false;
  #dialAt: MonoMs = -Infinity;
  #failedDials = 0;
  readonly #queue: Uint8Array[] = [];
  #queuedBytes = 0;

  constructor(deps: PeerLinkDeps) {
    this.#deps = deps;
  }

  get isOpen(): boolean {
    return this.#dialled !== undefined;
  }

  /** Bytes of batches that may be written now. */
  get capacity(): number {
    return Math.max(0, WINDOW_BYTES - (this.#dialled?.unconfirmedBytes ?? WINDOW_BYTES));
  }

  /** Whether the worker of the other replica reads our urgent messages. */
  get isWorking(): boolean {
    return this.#urgent?.isOverdue === false;
  }

  get #urgent(): Connection | undefined {
    return this.#accepted ?? this.#dialled;
  }

  /** Keeps a connection open from now on. */
  open(): void {
    this.#isWanted = true;
    this.#dialIfDue();
  }

  close(): void {
    this.#isWanted = false;
    this.#dialled?.close();
    this.#accepted?.close();
    this.#queue.length = 0;
    this.#queuedBytes = 0;
  }

  /** Takes over a connection that the other replica has dialled. */
  accept(connection: Connection): void {
    this.#accepted?.close();
    this.#accepted = connection;
  }

  onAcceptedClosed(connection: Connection): void {
    if (this.#accepted === connection) this.#accepted = undefined;
  }

  greet(): void {
    this.#dialled?.write([this.#deps.greeting()]);
  }

  /** The confirmation of a greeting serves as the answer. Returns undefined if no connection is open. */
  ping(): ConnectionPing | undefined {
    const connection = this.#dialled;
    if (connection === undefined) return undefined;
    this.greet();
    return () => {
      if (connection !== this.#dialled || connection.isOverdue) return 'silent';
      return connection.unconfirmedBytes === 0 ? 'answered' : 'pending';
    };
  }

  /** Returns false if the message has to go another way. */
  sendUrgent(message: Uint8Array): boolean {
    const connection = this.#urgent;
    if (connection === undefined || message.length > MAX_MESSAGE_BYTES) return false;
    if (connection.unconfirmedBytes < MAX_WAITING_BYTES) connection.write([message]);
    return true;
  }

  /** Writes batches that the caller has fitted to `capacity`. */
  sendBatches(messages: readonly Uint8Array[]): void {
    this.#dialled?.write(messages);
  }

  /** The message waits for `flush` and for capacity, and may be lost. Returns false if it has to go another way. */
  enqueue(message: Uint8Array): boolean {
    if (!this.isOpen || message.length > MAX_MESSAGE_BYTES) return false;
    if (this.#queuedBytes + message.length > MAX_WAITING_BYTES) return true;
    this.#queue.push(message);
    this.#queuedBytes += message.length;
    return true;
  }

  /** Leaves half of the window to entries, which are more important than anything in the queue. */
  flush(): void {
    const limitBytes = this.capacity - WINDOW_BYTES / 2;
    let [count, bytes] = [0, 0];
    while (count < this.#queue.length && bytes < limitBytes) bytes += this.#queue[count++]?.length ?? 0;
    if (count === 0) return;
    this.#queuedBytes -= bytes;
    this.sendBatches(this.#queue.splice(0, count));
  }

  /** To be called several times a second. */
  tick(): void {
    this.flush();
    for (const connection of [this.#dialled, this.#accepted]) {
      if (connection === undefined) continue;
      if (connection.waitedMs > STUCK_MS || connection.silentMs > IDLE_MS) connection.close();
      else connection.confirm();
    }
    if (this.#dialled?.unconfirmedBytes === 0 && this.#dialled.silentMs > KEEP_ALIVE_MS) this.greet();
    this.#dialIfDue();
  }

  #dialIfDue(): void {
    if (this.#isWanted && !this.isOpen && !this.#isDialling && this.#deps.clock.mono() >= this.#dialAt)
      void this.#dial();
  }

  async #dial(): Promise<void> {
    this.#isDialling = true;
    try {
      const stream = await this.#deps.dial();
      this.#dialled = this.#connectionOn(stream);
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      return this.#backOff();
    } finally {
      this.#isDialling = false;
    }
    if (!this.#isWanted) return this.close();
    this.greet();
    this.#deps.onChange();
  }

  #connectionOn(stream: ByteStream): Connection {
    const deps = this.#deps;
    return new Connection(stream, {
      listenedMs: () => deps.listenedMs(),
      onMessage: (message) => deps.onMessage(message),
      onConfirmed: () => {
        this.#failedDials = 0;
        deps.onCapacity();
        if (this.#queuedBytes > WINDOW_BYTES / 8) this.flush();
      },
      onClosed: (_, isRejected) => {
        this.#dialled = undefined;
        this.#backOff();
        deps.onChange();
        if (isRejected) deps.onRejected();
      },
    });
  }

  #backOff(): void {
    this.#dialAt = this.#deps.clock.mono() + backOffMs(this.#failedDials++, FIRST_REDIAL_MS, MAX_REDIAL_MS);
  }
}
