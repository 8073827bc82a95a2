/**
 * @module alertmanager-core/memory/alert-collector
 *
 * Chooses the stored alerts that fit into memory, while a store is being read. The store may hold more than fits,
 * because the process had more memory before, or because other replicas write to the same database.
 *
 * Reading everything and choosing afterwards would need the memory that is missing. Taking the first rows would give
 * all memory to the first tenant. So rows are collected until the memory is full. Then the largest alert names of
 * the largest tenants are thinned out, and reading continues.
 *
 * A name keeps the alerts whose fingerprints lie below a bound, and this bound only falls. So an older version of a
 * dropped alert cannot come back, and replicas keep mostly the same alerts.
 */
import type { RowCollector, StateRow } from '@tocsin/kernel';
import type { Tenant } from '@tocsin/model';
import { AlertRow, alertOfRow, endOfRow } from '../alerts/alert-state.ts';
import { OPEN_SHARE, alertnameOf, bytesOfAlert, type AlertMemory, type LeftOut } from './alert-memory.ts';

/** This many names of all tenants are counted separately. The further names of a tenant are thinned out together. */
const NAMES_MAX = 10_000;

interface Name {
  bytes: number;
  /** Alerts are kept if `rankOf` their key is below this. */
  bound: number;
}

interface Collected {
  readonly row: StateRow;
  readonly name: Name;
  readonly bytes: number;
}

interface OfTenant {
  readonly rows: Map<string, Collected>;
  readonly names: Map<string, Name>;
  readonly otherNames: Name;
  leftOut: LeftOut;
}

/** Keeps rows of the kind `alert`, in their compact form. It notes in `memory.leftOut` what it drops. */
export class AlertCollector implements RowCollector {
  readonly #memory: AlertMemory;
  readonly #tenants = new Map<Tenant, OfTenant>();
  #names = 0;
  #bytes = 0;

  constructor(memory: AlertMemory) {
    this.#memory = memory;
  }

  put(given: StateRow): void {
    const tenant = this.#tenantOf(given.tenant);
    const known = tenant.rows.get(given.key);
    if (known !== undefined && !isNewer(given, known.row)) return;
    const row = compacted(given);
    const alert = row instanceof AlertRow ? row.alert : undefined;
    const name = known?.name ?? this.#nameOf(tenant, alert === undefined ? '' : alertnameOf(alert));
    if (rankOf(row.key) >= name.bound) return leaveOut(tenant, row);
    if (known !== undefined) this.#delete(tenant, known);
    const bytes = alert === undefined ? row.bytes.length : bytesOfAlert(alert);
    tenant.rows.set(row.key, { row, name, bytes });
    name.bytes += bytes;
    this.#bytes += bytes;
    if (this.#bytes > this.#memory.limitBytes) this.#thinOut();
  }

  remove(named: Parameters<RowCollector['remove']>[0]): void {
    const tenant = this.#tenants.get(named.tenant);
    const known = tenant?.rows.get(named.key);
    if (tenant !== undefined && known !== undefined && !isNewer(known.row, named))
      this.#delete(tenant, known);
  }

  finish(): readonly StateRow[] {
    // If alerts are missing anyway, the reserve is kept free for new ones.
    if ([...this.#tenants.values()].some(({ leftOut }) => leftOut.count > 0)) this.#thinOut();
    const kept: StateRow[] = [];
    for (const [name, { leftOut, rows }] of this.#tenants) {
      for (const { row } of rows.values()) kept.push(row);
      // Files and database are read one after the other, and mostly hold the same alerts.
      const before = this.#memory.leftOut.get(name) ?? leftOut;
      const count = Math.max(before.count, leftOut.count);
      const endsAt = Math.max(before.endsAt, leftOut.endsAt);
      if (count > 0) this.#memory.leftOut.set(name, { count, endsAt });
    }
    return kept;
  }

  #thinOut(): void {
    const targetBytes = this.#memory.limitBytes * OPEN_SHARE;
    // A lower bound only drops about the right number of alerts, so it may take a few rounds.
    while (this.#bytes > targetBytes) {
      const tenants = [...this.#tenants.values()].map((tenant) => {
        const names = [...tenant.names.values(), tenant.otherNames];
        return { tenant, names, bytes: names.reduce((sum, { bytes }) => sum + bytes, 0) };
      });
      const tenantBytes = fairShare(tenants, targetBytes * 0.98);
      for (const { tenant, names, bytes } of tenants) {
        if (bytes <= tenantBytes) continue;
        const nameBytes = fairShare(names, tenantBytes);
        for (const name of names) if (name.bytes > nameBytes) name.bound *= nameBytes / name.bytes;
        for (const [key, each] of tenant.rows) {
          if (each.name.bound === 1 || rankOf(key) < each.name.bound) continue;
          this.#delete(tenant, each);
          leaveOut(tenant, each.row);
        }
      }
    }
  }

  #delete(tenant: OfTenant, { bytes, name, row }: Collected): void {
    tenant.rows.delete(row.key);
    name.bytes -= bytes;
    this.#bytes -= bytes;
  }

  #tenantOf(name: Tenant): OfTenant {
    let tenant = this.#tenants.get(name);
    if (tenant === undefined) {
      const leftOut = { count: 0, endsAt: 0 };
      tenant = { rows: new Map(), names: new Map(), otherNames: { bytes: 0, bound: 1 }, leftOut };
      this.#tenants.set(name, tenant);
    }
    return tenant;
  }

  #nameOf({ names, otherNames }: OfTenant, alertname: string): Name {
    let name = names.get(alertname);
    if (name !== undefined || this.#names === NAMES_MAX) return name ?? otherNames;
    this.#names++;
    names.set(alertname, (name = { bytes: 0, bound: 1 }));
    return name;
  }
}

/** Returns the size to which the largest must be cut, so that all together have `totalBytes`. */
function fairShare(holders: readonly { readonly bytes: number }[], totalBytes: number): number {
  let leftBytes = totalBytes;
  let left = holders.length;
  for (const bytes of holders.map((each) => each.bytes).sort((a, b) => a - b)) {
    if (bytes * left > leftBytes) return leftBytes / left;
    leftBytes -= bytes;
    left--;
  }
  return Infinity;
}

/** Spreads keys evenly over the range above 0 and below 1. Fingerprints of similar alerts are too alike for that. */
function rankOf(key: string): number {
  let hash = 0;
  for (let at = 0; at < key.length; at++) {
    hash = Math.imul(hash ^ key.charCodeAt(at), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  return ((hash >>> 0) + 0.5) / 2 ** 32;
}

/** A row stays as it is if its compact form would differ, or if it cannot be read. Its tenant reports the latter. */
function compacted(row: StateRow): StateRow {
  if (row instanceof AlertRow) return row;
  try {
    const { alert, resendMs, isOver, changedAt } = alertOfRow(row);
    const compact = new AlertRow(row.tenant, alert, resendMs, isOver, changedAt);
    const isEqual = (['key', 'seconds', 'nanos', 'expiresAtMs'] as const).every(
      (name) => compact[name] === row[name],
    );
    return isEqual ? compact : row;
  } catch {
    return row;
  }
}

function leaveOut(tenant: OfTenant, row: StateRow): void {
  const { count, endsAt } = tenant.leftOut;
  tenant.leftOut = { count: count + 1, endsAt: Math.max(endsAt, endOfRow(row)) };
}

type Version = Pick<StateRow, 'seconds' | 'nanos'>;
const isNewer = (left: Version, right: Version): boolean =>
  (left.seconds - right.seconds || left.nanos - right.nanos) > 0;
