/**
 * Runs several schedulers that share their groups in one test world. Each can be paused, killed, stopped and
 * restarted, and connections between them can be cut.
 */
import { AppError, loopback } from '@tocsin/kernel';
import type { Cancel, Clock, OutboundHttp, RpcHandler, RpcLink, StateStore, Timers } from '@tocsin/kernel';
import type { ReplicationFactor } from '../ownership/owners.ts';
import type { SchedulerDirectory } from '../ownership/peer-schedulers.ts';
import type { SchedulerSettings } from '../settings.ts';
import { MemoryStore, settled } from './world.ts';
import type { Running, World } from './world.ts';

interface Evaluation {
  readonly by: string;
  readonly expr: string;
  /** The requested timestamp, and when it was requested. */
  readonly slot: number;
  readonly at: number;
}

const between = (one: string, other: string): string => (one < other ? `${one} ${other}` : `${other} ${one}`);

export class SharedWorld {
  readonly world: World;
  readonly evaluations: Evaluation[] = [];
  readonly replicas: ReadonlyMap<string, Replica>;
  readonly cuts: Set<string> = new Set();
  /** Response time of the data source. */
  queryMs = 0;
  /** Applies to replicas that start afterwards. */
  settings: Partial<SchedulerSettings> = {};

  constructor(
    world: World,
    names: readonly string[],
    replicationFactor: ReplicationFactor,
    { isStoreShared }: { readonly isStoreShared: boolean },
  ) {
    this.world = world;
    this.replicas = new Map(
      names.map((name) => [
        name,
        new Replica(name, this, replicationFactor, isStoreShared ? world.store : undefined),
      ]),
    );
  }

  replica(name: string): Replica {
    const found = this.replicas.get(name);
    if (found === undefined) throw new Error(`no replica ${name}`);
    return found;
  }

  async startAll(): Promise<void> {
    await Promise.all([...this.replicas.values()].map((replica) => replica.start()));
    await this.world.time.pass(1_000);
  }

  /** Drops all messages between two replicas without closing the connection. */
  cut(one: string, other: string): void {
    this.cuts.add(between(one, other));
  }
  heal(): void {
    this.cuts.clear();
  }
  isCut(one: string, other: string): boolean {
    return this.cuts.has(between(one, other));
  }

  async endAll(): Promise<void> {
    for (const replica of this.replicas.values()) await replica.kill();
  }
}

class Replica implements Clock, Timers {
  readonly name: string;
  readonly #shared: SharedWorld;
  readonly #factor: ReplicationFactor;
  readonly #store: StateStore;
  readonly #isStoreShared: boolean;
  /** Closes the streams of the running process. */
  readonly #streams = new Set<() => void>();
  #running: Running | undefined;
  #life = 0;
  #isPaused = false;
  #delayed: (() => void)[] = [];

  constructor(name: string, shared: SharedWorld, factor: ReplicationFactor, store: StateStore | undefined) {
    this.name = name;
    this.#shared = shared;
    this.#factor = factor;
    this.#isStoreShared = store !== undefined;
    this.#store = store ?? new MemoryStore();
  }

  get scheduler(): Running {
    if (this.#running === undefined) throw new Error(`${this.name} does not run`);
    return this.#running;
  }
  get isUp(): boolean {
    return this.#running !== undefined;
  }
  get isHealthy(): boolean {
    return this.isUp && !this.#isPaused;
  }

  async start(): Promise<void> {
    const { sources } = this.#shared.world;
    const http: OutboundHttp = {
      send: async (request) => {
        const fields = new Map(
          String(request.body)
            .split('&')
            .map((field) => field.split('=') as [string, string]),
        );
        this.#shared.evaluations.push({
          by: this.name,
          expr: decodeURIComponent((fields.get('query') ?? '').replaceAll('+', ' ')),
          slot: Math.round(Number(fields.get('time')) * 1000),
          at: this.wall(),
        });
        const { queryMs } = this.#shared;
        if (queryMs > 0) await new Promise<void>((resume) => void this.after(queryMs, resume));
        return sources.send(request);
      },
    };
    this.#running = await this.#shared.world.start(
      { replica: this.name, ...this.#shared.settings },
      {
        clock: this,
        timers: this,
        http,
        store: this.#store,
        sharing: {
          schedulers: this.#directory(),
          replicationFactor: this.#factor,
          isStoreShared: this.#isStoreShared,
        },
      },
    );
  }

  /** Like kill -9, this breaks all connections. */
  async kill(): Promise<void> {
    this.#life++;
    this.#running = undefined;
    this.#isPaused = false;
    this.#delayed = [];
    for (const end of [...this.#streams]) end();
    await settled();
  }

  async stop(): Promise<void> {
    const stopping = this.scheduler.stop();
    await this.#shared.world.time.pass(2_000);
    await stopping;
    await this.kill();
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Runs all due timers first, then delivers messages, like Node.js. */
  async resume(): Promise<void> {
    this.#isPaused = false;
    for (const run of this.#delayed.splice(0)) run();
    await settled();
  }

  wall(): number {
    return this.#shared.world.time.wall();
  }
  mono(): number {
    return this.#shared.world.time.mono();
  }
  after(delayMs: number, run: () => void): Cancel {
    let isCancelled = false;
    const cancel = this.#shared.world.time.after(
      delayMs,
      this.#during(() => {
        if (!isCancelled) run();
      }),
    );
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Delays the callback while the process is paused, and drops it if the process is dead. */
  #during(run: () => void): () => void {
    const life = this.#life;
    return () => {
      if (life !== this.#life) return;
      if (this.#isPaused) this.#delayed.push(run);
      else run();
    };
  }

  #directory(): SchedulerDirectory {
    const others = [...this.#shared.replicas.values()].filter((each) => each !== this);
    const links = new Map(others.map((other) => [other.name, this.#linkTo(other)]));
    return { name: this.name, isSettled: true, links: () => links, onChange: () => () => undefined };
  }

  #linkTo(other: Replica): RpcLink {
    return {
      target: other.name,
      call: () => Promise.reject(new AppError('unavailable', 'not used')),
      close: () => undefined,
      openStream: (method, handlers) => {
        const end = this.#during(() => handlers.onEnd(new AppError('unavailable', 'connection reset')));
        const isReachable = other.isUp && !this.#shared.isCut(this.name, other.name);
        if (!isReachable) {
          void Promise.resolve().then(end);
          return { send: () => true, end: () => undefined, cancel: () => undefined };
        }
        const handlersOfOther: readonly RpcHandler[] = other.scheduler.rpc;
        const stream = loopback(handlersOfOther).openStream(method, {
          ...handlers,
          onMessage: (message) => {
            if (!this.#shared.isCut(this.name, other.name)) this.#during(() => handlers.onMessage(message))();
          },
        });
        const forget = (): void => {
          this.#streams.delete(hangUp);
          other.#streams.delete(hangUp);
        };
        const hangUp = (): void => {
          forget();
          stream.cancel();
          end();
        };
        this.#streams.add(hangUp);
        other.#streams.add(hangUp);
        return {
          ...stream,
          cancel: () => {
            forget();
            stream.cancel();
          },
        };
      },
    };
  }
}
