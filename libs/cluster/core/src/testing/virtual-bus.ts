/**
 * @module cluster-core/testing/virtual-bus
 *
 * A message bus in virtual time. Messages reach only those who are subscribed when they are published. The
 * server can become unreachable, hang, or forget its heartbeats.
 */
import { AppError } from '@tocsin/kernel';
import type { Beats, Bus, BusHandlers } from '../bus/bus.ts';
import type { VirtualThread, VirtualWorld } from './virtual-world.ts';

const DELAY_MS = 1;
const RECONNECT_MS = 500;
const TIMEOUT_MS = 2000;

export class VirtualBus {
  readonly beats: Map<string, number> = new Map();
  /** All published messages, newest last. */
  readonly log: { readonly channel: string; readonly payload: Uint8Array }[] = [];
  readonly #world: VirtualWorld;
  readonly #clients = new Set<Client>();
  #state: 'up' | 'away' | 'hangs' = 'up';

  constructor(world: VirtualWorld) {
    this.#world = world;
  }

  get state(): 'up' | 'away' | 'hangs' {
    return this.#state;
  }

  client(thread: VirtualThread): Bus {
    const client = new Client(this, this.#world, thread);
    this.#clients.add(client);
    return client;
  }

  /**
   * `away`: connections end, and new ones are refused. `hangs`: connections stay open, but nothing is
   * answered.
   */
  become(state: 'up' | 'away' | 'hangs'): void {
    this.#state = state;
    if (state === 'away') for (const client of this.#clients) client.disconnect();
  }

  publish(channel: string, payload: Uint8Array, answerTo?: string): void {
    this.log.push({ channel, payload });
    for (const client of this.#clients) {
      if (client.isDead) this.#clients.delete(client);
      else client.deliver(channel, payload, answerTo);
    }
  }

  leave(client: Client): void {
    this.#clients.delete(client);
  }
}

class Client implements Bus {
  readonly kind = 'redis';
  readonly #bus: VirtualBus;
  readonly #world: VirtualWorld;
  readonly #thread: VirtualThread;
  readonly #channels = new Set<string>();
  #handlers: BusHandlers | undefined;
  #isConnected = false;

  constructor(bus: VirtualBus, world: VirtualWorld, thread: VirtualThread) {
    this.#bus = bus;
    this.#world = world;
    this.#thread = thread;
  }

  get isDead(): boolean {
    return this.#thread.isKilled;
  }

  open(handlers: BusHandlers): void {
    this.#handlers = handlers;
    this.#connect(DELAY_MS);
  }

  #connect(delayMs: number): void {
    this.#thread.timers.after(delayMs, () => {
      if (this.#handlers === undefined) return;
      if (this.#bus.state !== 'up') return this.#connect(this.#world.random.below(RECONNECT_MS));
      this.#isConnected = true;
      this.#handlers.onOpen();
    });
  }

  disconnect(): void {
    if (this.#isConnected) this.#connect(this.#world.random.below(RECONNECT_MS));
    this.#isConnected = false;
  }

  deliver(channel: string, payload: Uint8Array, answerTo: string | undefined): void {
    if (!this.#isConnected || !this.#channels.has(channel)) return;
    const copy = payload.slice();
    this.#world.timers.after(DELAY_MS, () =>
      this.#thread.deliver(() => this.#handlers?.onMessage(channel, copy, answerTo)),
    );
  }

  subscribe(channel: string): void {
    this.#channels.add(channel);
  }

  publish(channel: string, payload: Uint8Array, answerTo?: string): Promise<void> {
    return this.#call(() => this.#bus.publish(channel, payload, answerTo));
  }

  beat(name: string, unixSeconds: number): Promise<void> {
    return this.#call(() => void this.#bus.beats.set(name, unixSeconds));
  }

  beats(): Promise<Beats> {
    return this.#call(() => ({ found: this.#bus.beats.size, seconds: new Map(this.#bus.beats) }));
  }

  forget(name: string): Promise<void> {
    return this.#call(() => void this.#bus.beats.delete(name));
  }

  close(): Promise<void> {
    this.#handlers = undefined;
    this.#isConnected = false;
    this.#bus.leave(this);
    return Promise.resolve();
  }

  #call<T>(act: () => T): Promise<T> {
    const hangs = this.#isConnected && this.#bus.state === 'hangs';
    return new Promise((resolve, reject) => {
      this.#world.timers.after(hangs ? TIMEOUT_MS : DELAY_MS, () => {
        if (this.#thread.isKilled) return;
        const isTaken = this.#isConnected && this.#bus.state === 'up' && !hangs;
        const answer = isTaken ? act() : undefined;
        this.#thread.deliver(() =>
          isTaken
            ? resolve(answer as T)
            : reject(new AppError('unavailable', 'the virtual bus is unreachable')),
        );
      });
    });
  }
}
