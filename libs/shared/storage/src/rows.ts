/** Checks and decisions about rows that must be the same in every store. */
import { AppError } from '@tocsin/kernel';
import type { StateKind, StateRow } from '@tocsin/kernel';
import { encodeKeyText } from './key-text.ts';

/** All kinds, in the order in which they are written. */
export const stateKinds: readonly StateKind[] = [
  'nflog',
  'silence',
  'alert',
  'group',
  'rule-instance',
  'replica',
  'rule-history',
  'unsent-resolve',
  'dead-letter',
  'record',
  'epoch',
];

/**
 * Files may contain kinds that only a newer release knows, by number. After a downgrade their rows are kept
 * until they expire.
 */
export type StoredKind = StateKind | `kind ${number}`;

const stateRowLimits: {
  readonly tenantBytesMax: number;
  readonly keyBytesMax: number;
  readonly rowBytesMax: number;
} = {
  /** Tenant, kind and key must fit into one of PostgreSQL's index entries, which hold 2,704 bytes. */
  tenantBytesMax: 1_024,
  /** A group key may contain every label of an alert. */
  keyBytesMax: 1024 * 1024,
  rowBytesMax: 64 * 1024 * 1024,
};

export type RowVersion = Pick<StateRow, 'seconds' | 'nanos'>;
export type RowId = Pick<StateRow, 'tenant' | 'key'>;
export type Removal = RowId & RowVersion & Pick<StateRow, 'epoch'>;

/** Negative when `left` is older. */
export const compareVersions = (left: RowVersion, right: RowVersion): number =>
  left.seconds - right.seconds || left.nanos - right.nanos;

// Without the length, ('ab', 'c') and ('a', 'bc') would have the same text.
export const rowIdText = ({ tenant, key }: RowId): string => `${tenant.length}:${tenant}${key}`;

/** As in Alertmanager, a row has already expired in the millisecond of its expiry. */
const isExpired = (row: Pick<StateRow, 'expiresAtMs'>, nowMs: number): boolean => row.expiresAtMs <= nowMs;

/**
 * Validates rows, keeps only the newest version of each key, and rounds the expiry up to whole
 * milliseconds. Throws AppError `invalid`, which names the field, if any value is out of range.
 */
export function acceptedRows(rows: readonly StateRow[]): readonly StateRow[] {
  const newest: StateRow[] = [];
  const places = new Map<string, Map<string, number>>();
  for (const row of rows) {
    const accepted = accept(row);
    let ofTenant = places.get(row.tenant);
    if (ofTenant === undefined) places.set(row.tenant, (ofTenant = new Map()));
    const place = ofTenant.get(row.key);
    if (place === undefined) ofTenant.set(row.key, newest.push(accepted) - 1);
    else if (compareVersions(newest[place] as StateRow, accepted) < 0) newest[place] = accepted;
  }
  return newest;
}

function accept(row: StateRow): StateRow {
  const { keyBytesMax, tenantBytesMax } = stateRowLimits;
  const { expiresAtMs, key, nanos, seconds, tenant } = row;
  if (!Number.isSafeInteger(seconds)) throw outOfRange('seconds', seconds, 'a whole number');
  if (!Number.isInteger(nanos) || nanos < 0 || nanos > 999_999_999) {
    throw outOfRange('nanos', nanos, '0 to 999999999');
  }
  if (Number.isNaN(expiresAtMs)) throw outOfRange('expiresAtMs', expiresAtMs, 'a number');
  if (isLongerThan(tenant, tenantBytesMax)) {
    throw outOfRange('tenant', tenant.slice(0, 100), `at most ${tenantBytesMax} bytes`);
  }
  if (isLongerThan(key, keyBytesMax))
    throw outOfRange('key', key.slice(0, 100), `at most ${keyBytesMax} bytes`);
  const whole = Math.min(Math.ceil(expiresAtMs), Number.MAX_SAFE_INTEGER);
  if (whole === expiresAtMs) return row;
  // The fields are named, because some rows have getters, which a spread would leave out.
  return {
    tenant,
    key,
    seconds,
    nanos,
    expiresAtMs: Math.max(whole, Number.MIN_SAFE_INTEGER),
    bytes: row.bytes,
    ...(row.epoch !== undefined && { epoch: row.epoch }),
  };
}

/**
 * Call this once per write, because a row may encode its bytes each time they are read. Throws like
 * `acceptedRows`.
 */
export function bytesOf({ bytes }: Pick<StateRow, 'bytes'>): Uint8Array {
  const { rowBytesMax } = stateRowLimits;
  if (bytes.length <= rowBytesMax) return bytes;
  throw outOfRange('bytes', `${bytes.length} bytes`, `at most ${rowBytesMax} bytes`);
}

/** Like `bytesOf`, but returns the text of the row if it has one that is certain to fit. */
export function contentOf(row: StateRow): Uint8Array | string {
  const { text } = row;
  return text !== undefined && text.length * 3 <= stateRowLimits.rowBytesMax ? text : bytesOf(row);
}

// A UTF-16 unit takes at most three bytes, so most texts need not be encoded to know that they fit.
const isLongerThan = (text: string, bytesMax: number): boolean =>
  text.length * 3 > bytesMax && encodeKeyText(text).length > bytesMax;

const outOfRange = (field: string, value: unknown, expected: string): AppError =>
  AppError.invalid(`state row: ${field} is ${String(value)}, expected ${expected}`, { field });

/**
 * Holds the rows of all kinds by tenant and key. A row replaces another only if its version is greater. If
 * a row encodes its `bytes` on demand, the table does not keep the encoded bytes.
 */
export class RowTable {
  readonly #kinds = new Map<StoredKind, Map<string, Map<string, StateRow>>>(
    stateKinds.map((kind) => [kind, new Map()]),
  );

  get kinds(): readonly StoredKind[] {
    return [...this.#kinds.keys()];
  }

  /** Tells whether `put` would store the row. */
  isNewer(kind: StoredKind, row: StateRow): boolean {
    const known = this.#tenants(kind).get(row.tenant)?.get(row.key);
    return known === undefined || compareVersions(known, row) < 0;
  }

  put(kind: StoredKind, row: StateRow): void {
    const tenants = this.#tenants(kind);
    let rows = tenants.get(row.tenant);
    if (rows === undefined) tenants.set(row.tenant, (rows = new Map()));
    const known = rows.get(row.key);
    if (known === undefined || compareVersions(known, row) < 0) rows.set(row.key, row);
  }

  /** Tells whether `remove` would delete something. */
  covers(kind: StoredKind, named: RowId & RowVersion): boolean {
    const known = this.#tenants(kind).get(named.tenant)?.get(named.key);
    return known !== undefined && compareVersions(known, named) <= 0;
  }

  remove(kind: StoredKind, named: RowId & RowVersion): void {
    if (!this.covers(kind, named)) return;
    const tenants = this.#tenants(kind);
    const rows = tenants.get(named.tenant);
    rows?.delete(named.key);
    if (rows?.size === 0) tenants.delete(named.tenant);
  }

  live(kind: StoredKind, nowMs: number): readonly StateRow[] {
    return this.all(kind).filter((row) => !isExpired(row, nowMs));
  }

  all(kind: StoredKind): readonly StateRow[] {
    const all: StateRow[] = [];
    for (const rows of this.#tenants(kind).values()) for (const row of rows.values()) all.push(row);
    return all;
  }

  collectGarbage(kind: StoredKind, nowMs: number): number {
    const tenants = this.#tenants(kind);
    let dropped = 0;
    for (const [tenant, rows] of tenants) {
      for (const [key, row] of rows) if (isExpired(row, nowMs) && rows.delete(key)) dropped++;
      if (rows.size === 0) tenants.delete(tenant);
    }
    return dropped;
  }

  #tenants(kind: StoredKind): Map<string, Map<string, StateRow>> {
    let tenants = this.#kinds.get(kind);
    if (tenants === undefined) {
      if (!kind.startsWith('kind '))
        throw AppError.invalid(`state kind is "${kind}", expected one of ${stateKinds.join(', ')}`);
      this.#kinds.set(kind, (tenants = new Map()));
    }
    return tenants;
  }
}
