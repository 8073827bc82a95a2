/**
 * @module alertmanager-core/memory/alert-memory
 *
 * Keeps alerts from using more memory than the process has. A process that runs out of memory notifies nobody, and
 * since all replicas hold the same alerts, they would all end together.
 *
 * A plain limit would let one broken rule lock out all others. So only four fifths of the limit are open to every
 * alert. The rest is a reserve for alert names that hold little. A sender can only take a part of what is left of it,
 * however many names it invents, and so can a tenant, however many senders it has.
 *
 * Entries of the notification log outlive their groups, and dropping one could cause a duplicate or hide an end. So a
 * log that outgrows its allowance leaves less for new alerts, which slows down the creation of further groups.
 *
 * Sizes are estimated from the texts of an alert. Measuring the heap would count garbage, would not say whose alerts
 * fill it, and would make replicas decide differently.
 */
import type { WallMs } from '@tocsin/kernel';
import type { Alert, LabelSet, Tenant } from '@tocsin/model';

/** The objects of an alert in the store, the index, its group and its row. */
const ALERT_BYTES = 1_000;
/** A group with its timer, its row, its history and an entry in the notification log. */
const GROUP_BYTES = 6_000;
/** Up to this share of the limit, every alert is accepted. */
export const OPEN_SHARE = 0.8;
/** Kept alerts that grow may fill this share, and so may a restore that cannot be complete. */
const KEPT_SHARE = 0.95;
/** A name may use the reserve while it holds less than this share of the free memory. */
const SMALL_NAME_SHARE = 1 / 32;
/** Each reserve of a sender may grow to this share of the free memory. */
const RESERVE_SHARE = 1 / 4;
/** All reserves of a tenant may grow to this multiple of the free memory, and alerts about Tocsin to twice as much. */
const TENANT_MULTIPLE = 8;
/** The notification logs of all tenants may use this share of the limit in addition to it. */
const LOG_SHARE = 1 / 2;
/** However large the logs are, they leave this share of the limit to the reserves. */
const LEFT_BY_LOG_SHARE = 1 / 20;
/** Alerts about Tocsin itself must get through, because they report the lack of memory. */
const SELF_MONITORING = /^(?:Tocsin|Alertmanager|Watchdog)/;

/** The part of the memory that an alert is charged to. Each sender of each tenant has all three reserves. */
export type Pool = 'open' | `${'new-names' | 'small-names' | 'self-monitoring'} ${string}`;

export const alertnameOf = ({ labels }: Alert): string => labels.get('alertname') ?? '';

/** Estimates the heap that a held alert needs. Texts count twice, because most are kept in two forms. */
export function bytesOfAlert({ annotations, generatorUrl, labels }: Alert): number {
  return ALERT_BYTES + 2 * (annotations.toJsonText().length + generatorUrl.length + charsOfLabels(labels));
}

export function charsOfLabels({ names, values }: LabelSet): number {
  let chars = 0;
  for (const name of names) chars += name.length;
  for (const value of values) chars += value.length;
  return chars;
}

/** Stored alerts of one tenant that did not fit. */
export interface LeftOut {
  /** An alert that was stored in several versions may count more than once. */
  readonly count: number;
  /** The latest of their ends. */
  readonly endsAt: WallMs;
}

/** The memory for the alerts and groups of all tenants of a process. */
export class AlertMemory {
  /** `Infinity` means no limit. */
  readonly limitBytes: number;
  usedBytes = 0;
  /** The notification logs, which are not part of `usedBytes`. */
  logBytes = 0;
  /** Filled while a store is read. A tenant takes its entry when it restores its alerts. */
  readonly leftOut: Map<Tenant, LeftOut> = new Map();

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }
}

/** The share of one tenant. */
export class MemoryAccount {
  readonly #memory: AlertMemory;
  readonly #byName = new Map<string, number>();
  readonly #byReserve = new Map<Pool, number>();
  #reserveBytes = 0;
  #groups = 0;
  #logBytes = 0;
  #bytes = 0;
  #isClosed = false;

  constructor(memory: AlertMemory) {
    this.#memory = memory;
  }

  /** Returns the pool that has capacity for a new alert, or undefined if the alert must be refused. */
  poolFor(alertname: string, sender: string, bytes: number): Pool | undefined {
    const { limitBytes, logBytes, usedBytes } = this.#memory;
    const logExcessBytes = Math.max(0, logBytes - limitBytes * LOG_SHARE);
    if (usedBytes + logExcessBytes + bytes <= limitBytes * OPEN_SHARE) return 'open';
    const takenBytes = Math.min(usedBytes + logExcessBytes, limitBytes * (1 - LEFT_BY_LOG_SHARE));
    // The alert may create a group.
    const freeBytes = limitBytes - Math.max(usedBytes, takenBytes) - bytes - GROUP_BYTES;
    const ofName = this.#byName.get(alertname) ?? 0;
    if (ofName > freeBytes * SMALL_NAME_SHARE) return undefined;
    const isSelfMonitoring = SELF_MONITORING.test(alertname);
    if (this.#reserveBytes > freeBytes * TENANT_MULTIPLE * (isSelfMonitoring ? 2 : 1)) return undefined;
    const kind = isSelfMonitoring ? 'self-monitoring' : ofName === 0 ? 'new-names' : 'small-names';
    const pool: Pool = `${kind} ${sender}`;
    return (this.#byReserve.get(pool) ?? 0) + bytes <= freeBytes * RESERVE_SHARE ? pool : undefined;
  }

  /** Whether there is capacity for a restored alert, or for a held one that grows by `bytes`. */
  canHold(bytes: number): boolean {
    return this.#memory.usedBytes + bytes <= this.#memory.limitBytes * KEPT_SHARE;
  }

  /** Whether these alerts fit into the whole limit, if the tenant has `groups` groups with them. */
  canHoldAll(alerts: Iterable<Alert>, groups: number): boolean {
    const { limitBytes, usedBytes } = this.#memory;
    let freeBytes = limitBytes - usedBytes - (groups - this.#groups) * GROUP_BYTES;
    for (const alert of alerts) if ((freeBytes -= bytesOfAlert(alert)) < 0) return false;
    return true;
  }

  /** Negative `bytes` give memory back. */
  charge(alertname: string, pool: Pool, bytes: number): void {
    addTo(this.#byName, alertname, bytes);
    this.#chargeReserve(pool, bytes);
    this.#add(bytes);
  }

  /** Counts the groups that an alert has created against its reserve. `setGroups` charges their memory. */
  attributeGroups(pool: Pool, count: number): void {
    this.#chargeReserve(pool, count * GROUP_BYTES);
  }

  /** Groups are never refused for lack of memory, but they leave less for new alerts. */
  setGroups(count: number): void {
    this.#add((count - this.#groups) * GROUP_BYTES);
    this.#groups = count;
  }

  setLog(bytes: number): void {
    if (this.#isClosed) return;
    this.#memory.logBytes += bytes - this.#logBytes;
    this.#logBytes = bytes;
  }

  /** Gives everything back, when the tenant is removed. */
  close(): void {
    this.setLog(0);
    this.#add(-this.#bytes);
    this.#isClosed = true;
  }

  #chargeReserve(pool: Pool, bytes: number): void {
    if (pool === 'open') return;
    addTo(this.#byReserve, pool, bytes);
    this.#reserveBytes += bytes;
  }

  #add(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes += bytes;
    this.#memory.usedBytes += bytes;
  }
}

function addTo<K>(totals: Map<K, number>, key: K, bytes: number): void {
  const total = (totals.get(key) ?? 0) + bytes;
  if (total > 0) totals.set(key, total);
  else totals.delete(key);
}
