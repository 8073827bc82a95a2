import type { Redis } from 'ioredis';
import { backOffMs } from '@tocsin/kernel';

interface SubscriberDeps {
  /** Creates a client that neither connects nor reconnects by itself. */
  connect(): Redis;
  onMessage(channel: string, payload: Uint8Array): void;
  /** Called when all subscriptions are active. */
  onOpen(): void;
  onTrouble(why: string): void;
}

/**
 * A message arrives at least twice per second. Otherwise the connection is dead, or leads to a server that
 * the others no longer use.
 */
const SILENT_MS = 5000;
const CHECK_MS = 1000;
const RETRY_MS = { first: 100, last: 1000 };

/** Keeps a subscribed connection, and replaces it when it fails. */
export class Subscriber {
  readonly #deps: SubscriberDeps;
  readonly #channels = new Set<string>();
  #client: Redis | undefined;
  #isOpen = false;
  #heardAt = 0;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #check: NodeJS.Timeout | undefined;

  constructor(deps: SubscriberDeps) {
    this.#deps = deps;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  open(): void {
    this.#check = setInterval(() => this.#checkForSilence(), CHECK_MS);
    void this.#connect();
  }

  close(): void {
    clearInterval(this.#check);
    clearTimeout(this.#timer);
    const client = this.#client;
    this.#client = undefined;
    this.#isOpen = false;
    client?.disconnect();
  }

  subscribe(channel: string): void {
    if (this.#channels.has(channel)) return;
    this.#channels.add(channel);
    const client = this.#client;
    if (this.#isOpen) client?.subscribe(channel).catch(() => client.disconnect());
  }

  async #connect(): Promise<void> {
    const client = this.#deps.connect();
    this.#client = client;
    this.#heardAt = performance.now();
    client.on('error', (error: Error) => this.#deps.onTrouble(error.message));
    client.on('messageBuffer', (channel: Buffer, payload: Buffer) => {
      this.#heardAt = performance.now();
      if (this.#client === client) this.#deps.onMessage(channel.toString('utf8'), payload);
    });
    client.once('end', () => this.#onEnd(client));
    try {
      await client.connect();
      for (let asked = 0; asked < this.#channels.size;) {
        const some = [...this.#channels].slice(asked);
        await client.subscribe(...some);
        asked += some.length;
      }
    } catch (error) {
      if (error instanceof Error) this.#deps.onTrouble(error.message);
      client.disconnect();
      // If the connection failed before it was open, there may be no `end` event.
      return this.#onEnd(client);
    }
    if (this.#client !== client) return;
    this.#isOpen = true;
    this.#failures = 0;
    this.#deps.onOpen();
  }

  #onEnd(client: Redis): void {
    if (this.#client !== client) return;
    this.#client = undefined;
    this.#isOpen = false;
    const delayMs = backOffMs(this.#failures++, RETRY_MS.first, RETRY_MS.last);
    this.#timer = setTimeout(() => void this.#connect(), delayMs);
  }

  #checkForSilence(): void {
    if (this.#client === undefined || performance.now() - this.#heardAt < SILENT_MS) return;
    this.#deps.onTrouble(`no message for ${SILENT_MS} ms, reconnecting`);
    this.#client.disconnect();
  }
}
