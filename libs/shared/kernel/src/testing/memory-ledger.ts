import { AppError } from '../errors.ts';
import { isWantedEntry, type AnyEntryQuery, type AppendOnlyStore } from '../append-only-store.ts';
import type { EntryQuery, FoundEntry, LedgerKind, StoredEntry } from '../append-only-store.ts';
import type { LedgerLines } from '../entries.ts';
import type { WallMs } from '../seams.ts';

type Entry = StoredEntry<LedgerKind> & { readonly kind: LedgerKind };

/** A ledger in memory that survives restarts of the alertmanager. It has no size limit. */
export class MemoryLedger implements AppendOnlyStore<LedgerKind> {
  /** Oldest first. */
  entries: Entry[] = [];
  isUnreachable = false;

  /** The entries of all topics, oldest first. */
  get batches(): readonly (Entry & LedgerLines)[] {
    return this.entries.filter((entry) => 'lines' in entry);
  }

  append<K extends LedgerKind>(kind: K, entries: readonly StoredEntry<K>[]): Promise<void> {
    if (this.isUnreachable) return Promise.reject(new AppError('unavailable', 'the store is unreachable'));
    for (const entry of entries) this.entries.push({ kind, ...entry });
    return Promise.resolve();
  }

  async *search<K extends LedgerKind>(kind: K, query: EntryQuery<K>): AsyncIterable<FoundEntry<K>> {
    if (this.isUnreachable) throw new AppError('unavailable', 'the store is unreachable');
    const found = this.entries.filter((entry) => entry.kind === kind && isWantedEntry(entry, query));
    yield* found.toReversed().slice(0, (query as AnyEntryQuery).limit);
  }

  trim(kind: LedgerKind, before: WallMs, tenant?: string): Promise<void> {
    const old = { tenant, to: before - 1 };
    this.entries = this.entries.filter((entry) => entry.kind !== kind || !isWantedEntry(entry, old));
    return Promise.resolve();
  }
}
