/** A state store that survives its process, with the delays and failures of a disk. */
import { AppError, RuleTable } from '@tocsin/kernel';
import type { Random, RuleStore, StateStore } from '@tocsin/kernel';
import { memoryStateStore } from '@tocsin/storage';
import type { VirtualThread, VirtualWorld } from '@tocsin/cluster/testing';

export type DiskMode = 'works' | 'refuses' | 'hangs';

export class Disk {
  /** The stored rows. */
  rows: StateStore = memoryStateStore();
  /** The texts that people edit, and the table of cells. */
  texts: RuleStore = new RuleTable();
  /** Local copies of these texts, by name. */
  readonly copies: Map<string, string> = new Map();
  mode: DiskMode = 'works';
  /** Additional time for each access. */
  delayMs = 0;
  readonly #world: VirtualWorld;
  readonly #random: Random;

  constructor(world: VirtualWorld, label: string) {
    this.#world = world;
    this.#random = world.random.fork(`disk ${label}`);
  }

  /** Replaces the disk with an empty one. */
  replace(): void {
    this.rows = memoryStateStore();
    this.texts = new RuleTable();
    this.copies.clear();
  }

  #usedBy(thread: VirtualThread): <T>(act: () => Promise<T>) => Promise<T> {
    return <T>(act: () => Promise<T>): Promise<T> =>
      new Promise((resolve, reject) => {
        if (this.mode === 'hangs') return;
        const isRefused = this.mode === 'refuses';
        this.#world.timers.after(this.delayMs + 1 + this.#random.below(8), () => {
          if (isRefused) return thread.deliver(() => reject(new AppError('unavailable', 'the disk refuses')));
          // The process was killed before the write reached the disk, so nothing is stored.
          if (thread.isKilled) return;
          void act().then(
            (result) => thread.deliver(() => resolve(result)),
            (error: unknown) => thread.deliver(() => reject(error)),
          );
        });
      });
  }

  textsFor(thread: VirtualThread): RuleStore {
    const use = this.#usedBy(thread);
    return {
      revision: (...given) => use(() => this.texts.revision(...given)),
      load: (...given) => use(() => this.texts.load(...given)),
      write: (...given) => use(() => this.texts.write(...given)),
      versions: (...given) => use(() => this.texts.versions(...given)),
      forget: (...given) => use(() => this.texts.forget(...given)),
      close: () => Promise.resolve(),
    };
  }

  /**
   * Returns the store for one process. If the process dies, it gets no answer, but the write may be complete.
   */
  mountedBy(thread: VirtualThread): StateStore {
    const use = this.#usedBy(thread);
    return {
      merge: (kind, rows) => use(() => this.rows.merge(kind, rows)),
      load: (kind, nowMs) => use(() => this.rows.load(kind, nowMs)),
      remove: (kind, rows) => use(() => this.rows.remove(kind, rows)),
      collectGarbage: (kind, nowMs) => use(() => this.rows.collectGarbage(kind, nowMs)),
      close: () => Promise.resolve(),
    };
  }
}
