import { AppError } from '@tocsin/kernel';
import type { SharedStateStore, StateRow } from '@tocsin/kernel';
import { RowTable, acceptedRows } from './rows.ts';

/**
 * Keeps rows in memory only, for tests and for services that are configured to store nothing. The caller
 * must not change `bytes` after passing them.
 */
export function memoryStateStore(): SharedStateStore {
  const table = new RowTable();
  const epochs = new Map<string, number>();
  const isCurrent = ({ tenant, epoch }: Pick<StateRow, 'tenant' | 'epoch'>): boolean =>
    epoch === undefined || epoch >= (epochs.get(tenant) ?? 0);
  let isClosed = false;
  const whenOpen = <T>(act: () => T): Promise<T> =>
    new Promise((resolve) => {
      if (isClosed) throw new AppError('unavailable', 'state store: closed');
      resolve(act());
    });
  return {
    merge: (kind, rows) =>
      whenOpen(() => {
        for (const row of acceptedRows(rows.filter(isCurrent))) table.put(kind, withoutEpoch(row));
      }),
    load: (kind, nowMs) => whenOpen(() => table.live(kind, nowMs)),
    loadTenant: (kind, tenant, nowMs) =>
      whenOpen(() => table.live(kind, nowMs).filter((row) => row.tenant === tenant)),
    claim: (tenant, epoch) =>
      whenOpen(() => void epochs.set(tenant, Math.max(epoch, epochs.get(tenant) ?? 0))),
    remove: (kind, rows) =>
      whenOpen(() => {
        for (const row of rows.filter(isCurrent)) table.remove(kind, row);
      }),
    collectGarbage: (kind, nowMs) => whenOpen(() => table.collectGarbage(kind, nowMs)),
    close: () => {
      isClosed = true;
      return Promise.resolve();
    },
  };
}

function withoutEpoch(row: StateRow): StateRow {
  if (row.epoch === undefined) return row;
  const { tenant, key, seconds, nanos, expiresAtMs, bytes } = row;
  return { tenant, key, seconds, nanos, expiresAtMs, bytes };
}
