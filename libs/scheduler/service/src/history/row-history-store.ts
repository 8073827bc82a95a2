/**
 * @module scheduler-service/history/row-history-store
 *
 * The state history of a scheduler without a database. The newest entries are rows of its state store. There
 * are few enough of them to search all for each query.
 */
import { isWantedEntry, type AppendOnlyStore, type HistoryEntry } from '@tocsin/kernel';
import type { StateRow, StateStore, WallMs } from '@tocsin/kernel';
import { decodeUtf8, encodeUtf8 } from '@tocsin/wire';

/** Above `entriesMax` of a tenant, its oldest tenth is deleted at once, so that not every write has to delete. */
export function rowHistoryStore(store: StateStore, entriesMax = 10_000): AppendOnlyStore<'rule-history'> {
  /** Newest first. */
  const kept = async (tenant: string | undefined): Promise<readonly StateRow[]> =>
    (await store.load('rule-history', 0))
      .filter((row) => row.tenant === (tenant ?? row.tenant))
      .sort((a, b) => timeOf(a) - timeOf(b))
      .toReversed();
  // The store only returns the rows of all tenants, so writes count by themselves. A count may be too high.
  let counts: Map<string, number> | undefined;
  return {
    async append(kind, entries) {
      if (counts === undefined) {
        const rows = await store.load(kind, 0);
        counts ??= countTenants(rows, new Map());
      }
      await store.merge(kind, entries.map(rowOf));
      countTenants(entries, counts);
      for (const tenant of new Set(entries.map((entry) => entry.tenant))) {
        if ((counts.get(tenant) ?? 0) <= entriesMax) continue;
        const rows = await kept(tenant);
        const old = rows.length > entriesMax ? rows.slice(Math.ceil(entriesMax * 0.9)) : [];
        if (old.length > 0) await store.remove(kind, old);
        counts.set(tenant, rows.length - old.length);
      }
    },
    async *search(_kind, query) {
      let left = query.limit;
      for (const row of await kept(query.tenant)) {
        if (timeOf(row) < query.from || timeOf(row) > query.to) continue;
        const { scheduler, ...entry } = JSON.parse(decodeUtf8(row.bytes)) as HistoryEntry;
        if (!isWantedEntry({ ...entry, tenant: row.tenant }, query)) continue;
        yield { ...entry, schedulers: [scheduler] };
        if (--left === 0) return;
      }
    },
    async trim(kind, before, tenant) {
      const old = (await kept(tenant)).filter((row) => timeOf(row) < before);
      if (old.length > 0) await store.remove(kind, old);
    },
  };
}

function countTenants(
  rows: readonly { readonly tenant: string }[],
  counts: Map<string, number>,
): Map<string, number> {
  for (const { tenant } of rows) counts.set(tenant, (counts.get(tenant) ?? 0) + 1);
  return counts;
}

const rowOf = ({ tenant, ...entry }: HistoryEntry): StateRow => {
  const seconds = Math.floor(entry.at / 1000);
  return {
    tenant,
    key: `${entry.ruleUid}/${entry.fingerprint}/${entry.at}`,
    seconds,
    nanos: (entry.at - seconds * 1000) * 1_000_000,
    expiresAtMs: Number.MAX_SAFE_INTEGER,
    bytes: encodeUtf8(JSON.stringify(entry)),
  };
};

const timeOf = ({ nanos, seconds }: StateRow): WallMs => seconds * 1000 + nanos / 1_000_000;
