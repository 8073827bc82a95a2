/**
 * @module alertmanager-service/memory/alert-memory
 *
 * Keeps alerts from using more memory than the process has. A process that runs out of memory notifies nobody, and
 * since all replicas hold the same alerts, they would all end together.
 *
 * A plain limit would let one broken rule lock out all others. So only four fifths of the limit are open to every
 * alert. The rest is a reserve for alert names that hold little. A tenant can only take a part of what is left of it,
 * however many names it invents.
 *
 * Sizes are estimated from the texts of an alert. Measuring the heap would count garbage, would not say whose alerts
 * fill it, and would make replicas decide differently.
 *
 * Why: docs/adr/0108-limits-follow-the-memory.md
 */
import type { WallMs } from '@tocsin/kernel';
import type { Alert, Tenant } from '@tocsin/model';

/** The objects of an alert in the store, the index, its group and its row. */
const ALERT_BYTES = 1_000;
/** A group with its timer, its row, its history and an entry in the notification log. */
const GROUP_BYTES = 6_000;
/** Up to this share of the limit, every alert is accepted. */
export const OPEN_SHARE = 0.8;
/** Restored alerts, and held alerts that grow, may fill this share. New alerts never take the whole reserve either. */
export const HELD_SHARE = 0.95;
/** A name may use the reserve while it holds less than this share of the free memory. */
const SMALL_NAME_SHARE = 1 / 32;
/** Each reserve of a tenant may grow to this share of the free memory. */
const RESERVE_SHARE = 1 / 2;
/** Alerts about Tocsin itself must get through, because they report the lack of memory. */
const SELF_MONITORING = /^(?:Tocsin|Alertmanager|Watchdog)/;

/** The part of the memory that an alert is charged to. Each tenant has all three reserves. */
export type Pool = 'open' | 'new-names' | 'small-names' | 'self-monitoring';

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
  readonly #byPool: Record<Pool, number> = {
    open: 0,
    'new-names': 0,
    'small-names': 0,
    'self-monitoring': 0,
  };
  #groups = 0;
  #bytes = 0;
  #isClosed = false;

  constructor(memory: AlertMemory) {
    this.#memory = memory;
  }

  /** Returns the pool that has capacity for a new alert, or undefined if the alert must be refused. */
  poolFor(alertname: string, bytes: number): Pool | undefined {
    const { limitBytes, usedBytes } = this.#memory;
    if (usedBytes + bytes <= limitBytes * OPEN_SHARE) return 'open';
    const freeBytes = limitBytes - usedBytes - bytes;
    const ofName = this.#byName.get(alertname) ?? 0;
    if (ofName > freeBytes * SMALL_NAME_SHARE) return undefined;
    const pool = SELF_MONITORING.test(alertname)
      ? 'self-monitoring'
      : ofName === 0
        ? 'new-names'
        : 'small-names';
    return this.#byPool[pool] + bytes <= freeBytes * RESERVE_SHARE ? pool : undefined;
  }

  /** Whether there is capacity for a restored alert, or for a held one that grows by `bytes`. */
  canHold(bytes: number): boolean {
    return this.#memory.usedBytes + bytes <= this.#memory.limitBytes * HELD_SHARE;
  }

  /** Negative `bytes` give memory back. */
  charge(alertname: string, pool: Pool, bytes: number): void {
    const ofName = (this.#byName.get(alertname) ?? 0) + bytes;
    if (ofName > 0) this.#byName.set(alertname, ofName);
    else this.#byName.delete(alertname);
    this.#byPool[pool] += bytes;
    this.#add(bytes);
  }

  /** Groups are never refused for lack of memory, but they leave less for new alerts. */
  setGroups(count: number): void {
    this.#add((count - this.#groups) * GROUP_BYTES);
    this.#groups = count;
  }

  /** Gives everything back, when the tenant is removed. */
  close(): void {
    this.#add(-this.#bytes);
    this.#isClosed = true;
  }

  #add(bytes: number): void {
    if (this.#isClosed) return;
    this.#bytes += bytes;
    this.#memory.usedBytes += bytes;
  }
}
