/**
 * @module scheduler-service/ownership/copies
 *
 * Copies of the alert instances and last evaluation results of all groups, including those that other
 * schedulers evaluate. If the owner of a group fails, another scheduler can continue with it at once, even
 * without a shared store. Like in the store, the newer version of a row wins.
 */
import type { GroupReport } from '@tocsin/contracts';
import type { WallMs } from '@tocsin/kernel';
import type { RuleKey, StoredInstance, StoredRow } from '../rules/instance-store.ts';

/** Maximum number of copied instances. Each takes about half a kilobyte of memory. */
const COPIES_MAX = 1_000_000;
/** Deleted rows are remembered until older versions that are still in transit cannot arrive any more. */
const TOMBSTONE_RETENTION_MS = 10 * 60_000;

interface RuleCopies {
  readonly rows: Map<string, StoredRow>;
  /** Number of the last change. */
  version: number;
}

export class Copies {
  readonly #rules = new Map<RuleKey, RuleCopies>();
  readonly #reports = new Map<string, GroupReport>();
  #size = 0;
  #changes = 0;

  get isFull(): boolean {
    return this.#size >= COPIES_MAX;
  }

  /** Returns false if this version or a newer one is already known, or if there is no capacity left. */
  merge(row: StoredRow): boolean {
    const copies = this.#rules.get(row.rule) ?? { rows: new Map<string, StoredRow>(), version: 0 };
    const known = copies.rows.get(row.id);
    if (known === undefined ? this.isFull : known.at >= row.at) return false;
    if (known === undefined) this.#size++;
    copies.rows.set(row.id, row);
    copies.version = ++this.#changes;
    this.#rules.set(row.rule, copies);
    return true;
  }

  /** Changes with every modification; 0 if nothing is known about the rule. */
  versionOf(rule: RuleKey): number {
    return this.#rules.get(rule)?.version ?? 0;
  }

  rowsOf(rule: RuleKey, now: WallMs): readonly StoredInstance[] {
    return [...(this.#rules.get(rule)?.rows.values() ?? [])].filter(({ expiresAtMs }) => expiresAtMs > now);
  }

  *rows(): Generator<StoredRow> {
    for (const { rows } of this.#rules.values()) yield* rows.values();
  }

  report(report: GroupReport): void {
    if (report.slotMs >= (this.#reports.get(report.key)?.slotMs ?? 0)) this.#reports.set(report.key, report);
  }

  reportOf(group: string): GroupReport | undefined {
    return this.#reports.get(group);
  }

  reports(): Iterable<GroupReport> {
    return this.#reports.values();
  }

  /** `groups` contains all existing groups. */
  collectGarbage(now: WallMs, groups: { has(key: string): boolean }): void {
    for (const [rule, { rows }] of this.#rules) {
      for (const [id, { expiresAtMs }] of rows) {
        if (expiresAtMs + TOMBSTONE_RETENTION_MS > now) continue;
        rows.delete(id);
        this.#size--;
      }
      if (rows.size === 0) this.#rules.delete(rule);
    }
    for (const key of this.#reports.keys()) if (!groups.has(key)) this.#reports.delete(key);
  }
}
