/** A disk or a database that survives the processes which use it, with its delays and failures. */
import type { VirtualThread, VirtualWorld } from '@tocsin/cluster-core/testing';
import { AppError, RuleTable } from '@tocsin/kernel';
import type { HostPort, LeaseStore, Random, RuleStore, SharedStateStore } from '@tocsin/kernel';
import { memoryLeaseStore, memoryStateStore } from '@tocsin/storage';

/** With `times-out`, the client gives up after `TIMEOUT_MS`. With `hangs`, it never does. */
export type DiskMode = 'works' | 'refuses' | 'times-out' | 'hangs';

export const TIMEOUT_MS = 10_000;

export class Disk {
  /** The stored rows. */
  rows: SharedStateStore = memoryStateStore();
  /** The texts that people edit, and the table of cells. */
  texts: RuleStore = new RuleTable();
  readonly #leases: LeaseStore;
  /** Local copies of these texts, by name. */
  readonly copies: Map<string, string> = new Map();
  mode: DiskMode = 'works';
  /** Replaces `mode` for the clients with these addresses. */
  readonly modeFor: Map<HostPort, DiskMode> = new Map();
  /** While this is set, writes of texts wait in it, by the address of the client. */
  delayedWrites: { readonly from: HostPort; readonly arrive: () => void }[] | undefined;
  /** Additional time for each access. */
  delayMs = 0;
  readonly #world: VirtualWorld;
  readonly #random: Random;

  constructor(world: VirtualWorld, label: string) {
    this.#world = world;
    this.#random = world.random.fork(`disk ${label}`);
    this.#leases = memoryLeaseStore(world.clock);
  }

  /** Replaces the disk with an empty one. */
  replace(): void {
    this.rows = memoryStateStore();
    this.texts = new RuleTable();
    this.copies.clear();
  }

  #usedBy(thread: VirtualThread, from: HostPort): <T>(act: () => Promise<T>) => Promise<T> {
    return <T>(act: () => Promise<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        const mode = this.modeFor.get(from) ?? this.mode;
        if (mode === 'hangs') return;
        const delayMs = mode === 'times-out' ? TIMEOUT_MS : this.delayMs + 1 + this.#random.below(8);
        this.#world.timers.after(delayMs, () => {
          if (mode !== 'works')
            return thread.deliver(() => reject(new AppError('unavailable', 'the disk refuses')));
          // The process was killed before the write reached the disk, so nothing is stored.
          if (thread.isKilled) return;
          void act().then(
            (result) => thread.deliver(() => resolve(result)),
            (error: unknown) => thread.deliver(() => reject(error)),
          );
        });
      });
  }

  textsFor(thread: VirtualThread, from: HostPort = ''): RuleStore {
    const use = this.#usedBy(thread, from);
    return {
      revision: (...given) => use(() => this.texts.revision(...given)),
      load: (...given) => use(() => this.texts.load(...given)),
      write: (...given) =>
        use(async () => {
          const delayed = this.delayedWrites;
          if (delayed !== undefined) await new Promise<void>((arrive) => void delayed.push({ from, arrive }));
          return this.texts.write(...given);
        }),
      versions: (...given) => use(() => this.texts.versions(...given)),
      forget: (...given) => use(() => this.texts.forget(...given)),
      close: () => Promise.resolve(),
    };
  }

  leasesFor(thread: VirtualThread, from: HostPort): LeaseStore {
    const use = this.#usedBy(thread, from);
    return {
      renew: (leases) => use(() => this.#leases.renew(leases)),
      remove: (name) => use(() => this.#leases.remove(name)),
    };
  }

  /**
   * Returns the store for one process. If the process dies, it gets no answer, but the write may be complete.
   */
  mountedBy(thread: VirtualThread, from: HostPort = ''): SharedStateStore {
    const use = this.#usedBy(thread, from);
    return {
      merge: (kind, rows) => use(() => this.rows.merge(kind, rows)),
      load: (kind, nowMs) => use(() => this.rows.load(kind, nowMs)),
      loadTenant: (...given) => use(() => this.rows.loadTenant(...given)),
      claim: (tenant, epoch) => use(() => this.rows.claim(tenant, epoch)),
      remove: (kind, rows) => use(() => this.rows.remove(kind, rows)),
      collectGarbage: (kind, nowMs) => use(() => this.rows.collectGarbage(kind, nowMs)),
      close: () => Promise.resolve(),
    };
  }
}
