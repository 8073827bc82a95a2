import { AppError, type StateKind, type StateRow, type StateStore } from '@tocsin/kernel';

/** A state store in memory that survives restarts of the alertmanager and can be made unreachable. */
export class MemoryStore implements StateStore {
  readonly #rows = new Map<string, StateRow>();
  isUnreachable = false;
  /** Each merge waits for this first. */
  beforeMerge: () => Promise<void> = () => Promise.resolve();

  rows(kind: StateKind): StateRow[] {
    return [...this.#rows].filter(([id]) => id.startsWith(`${kind}\n`)).map(([, row]) => row);
  }

  async merge(kind: StateKind, rows: readonly StateRow[]): Promise<void> {
    await this.beforeMerge();
    this.#check();
    for (const row of rows) {
      const id = `${kind}\n${row.tenant}\n${row.key}`;
      const kept = this.#rows.get(id);
      if (kept === undefined || isNewer(row, kept)) this.#rows.set(id, row);
    }
  }

  load(kind: StateKind, nowMs: number): Promise<readonly StateRow[]> {
    this.#check();
    return Promise.resolve(this.rows(kind).filter((row) => row.expiresAtMs > nowMs));
  }

  remove(
    kind: StateKind,
    rows: readonly Pick<StateRow, 'tenant' | 'key' | 'seconds' | 'nanos'>[],
  ): Promise<void> {
    this.#check();
    for (const row of rows) {
      const id = `${kind}\n${row.tenant}\n${row.key}`;
      const kept = this.#rows.get(id);
      if (kept !== undefined && !isNewer(kept, row)) this.#rows.delete(id);
    }
    return Promise.resolve();
  }

  collectGarbage(kind: StateKind, nowMs: number): Promise<number> {
    const expired = [...this.#rows].filter(
      ([id, row]) => id.startsWith(`${kind}\n`) && row.expiresAtMs <= nowMs,
    );
    for (const [id] of expired) this.#rows.delete(id);
    return Promise.resolve(expired.length);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #check(): void {
    if (this.isUnreachable) throw new AppError('unavailable', 'the store is unreachable');
  }
}

type Stamp = Pick<StateRow, 'seconds' | 'nanos'>;
const isNewer = (left: Stamp, right: Stamp): boolean =>
  left.seconds > right.seconds || (left.seconds === right.seconds && left.nanos > right.nanos);
