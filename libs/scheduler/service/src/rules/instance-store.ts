/**
 * @module scheduler-service/rules/instance-store
 *
 * Keeps alert instances in the state store, so that they keep their `for` and startsAt after a restart. Each
 * instance has one row, whose version is the evaluation time. All replicas write the same rows at the same
 * times, and the store keeps the newest. Each kind of rule has its own encoding.
 */
import { append, delay, GroupCommitter, messageOf } from '@tocsin/kernel';
import type { Logger, Meter, Random, StateStore, Timers, WallMs } from '@tocsin/kernel';
import { LabelSet } from '@tocsin/model';
import type { Tenant } from '@tocsin/model';
import type { GrafanaRule, Rule, RuleGroup } from '@tocsin/scheduler-evaluation';

interface InstanceStoreDeps {
  readonly store: StateStore;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
  /** Called for each row that is written here. */
  readonly onWrite?: (row: StoredRow) => void;
}

/**
 * Two rules with the same file, group, name and labels count as the same rule, even if other fields were
 * edited.
 */
export type RuleKey = string;

/** Used instead of a rule key for rows about data sources (sources/source-guard.ts). */
export const SOURCES: RuleKey = 'sources';

export interface StoredInstance {
  /** Unique for its rule. */
  readonly id: string;
  /** Time of the evaluation that wrote it. The newest row wins. */
  readonly at: WallMs;
  readonly bytes: Uint8Array;
  readonly expiresAtMs: WallMs;
}
export interface StoredRow extends StoredInstance {
  readonly rule: RuleKey;
}
export type Restored = ReadonlyMap<RuleKey, readonly StoredInstance[]>;

/** `ordinal` distinguishes rules of a group that have the same name and labels. */
export function ruleKeyOf(group: RuleGroup, rule: Rule, ordinal: number): RuleKey {
  return LabelSet.of([
    ['file', group.file],
    ['group', group.name],
    ['rule', rule.name],
    ['labels', rule.labels.json],
    ['ordinal', String(ordinal)],
  ]).hash;
}

/** A Grafana rule stays the same when it is moved to another group. */
export const grafanaRuleKeyOf = ({ uid }: GrafanaRule): RuleKey => LabelSet.of([['uid', uid]]).hash;

const ROWS_PER_SLICE = 1_000;
const GARBAGE_INTERVAL_MS = 10 * 60_000;

export class InstanceStore {
  readonly #deps: InstanceStoreDeps;
  readonly #tenant: Tenant;
  readonly #outageToleranceMs: number;
  readonly #committer: GroupCommitter;
  #isStopped = false;
  #hasRefused = false;
  #cancelGarbage: () => void = () => undefined;

  constructor(tenant: Tenant, outageToleranceMs: number, deps: InstanceStoreDeps) {
    this.#deps = deps;
    this.#tenant = tenant;
    this.#outageToleranceMs = outageToleranceMs;
    this.#committer = new GroupCommitter(deps.store, deps);
  }

  /** Rejects with AppError if the store cannot be read. */
  async restore(now: WallMs): Promise<Restored> {
    const rows = await this.#deps.store.load('rule-instance', now);
    const byRule = new Map<RuleKey, StoredInstance[]>();
    let instances = 0;
    for (const [index, { bytes, expiresAtMs, key, nanos, seconds, tenant }] of rows.entries()) {
      if (index % ROWS_PER_SLICE === ROWS_PER_SLICE - 1) await delay(this.#deps.timers, 0);
      if (tenant !== this.#tenant) continue;
      const [ruleKey = '', id = ''] = key.split('/');
      const row = { id, at: seconds * 1000 + nanos / 1_000_000, bytes, expiresAtMs };
      append(byRule, ruleKey, row);
      if (ruleKey !== SOURCES) instances++;
    }
    this.#deps.logger.info('Restored alert instances', { instances, rules: byRule.size });
    return byRule;
  }

  /** Warns once that restored rows turned out to be unreadable. */
  refused(): void {
    if (this.#hasRefused) return;
    this.#hasRefused = true;
    this.#deps.logger.warn(
      'Could not read some stored alert instances, so they start again; another version may have written them',
    );
  }

  /** Expiry time of a row that is written at `at`. */
  expiryAt(at: WallMs): WallMs {
    return at + 2 * this.#outageToleranceMs;
  }

  /** Whether the row has less than half of its lifetime left. */
  isStale(expiresAt: WallMs, at: WallMs): boolean {
    return expiresAt - at < this.#outageToleranceMs;
  }

  /** Writes a row without waiting for the store. The newest `at` wins. */
  write(rule: RuleKey, id: string, at: WallMs, expiresAtMs: WallMs, bytes: Uint8Array): void {
    const row = { rule, id, at, expiresAtMs, bytes };
    this.keep(row);
    this.#deps.onWrite?.(row);
  }

  /** Stores a row that another scheduler has written. */
  keep({ at, bytes, expiresAtMs, id, rule }: StoredRow): void {
    const seconds = Math.floor(at / 1000);
    const row = {
      tenant: this.#tenant,
      key: `${rule}/${id}`,
      seconds,
      nanos: Math.round(at - seconds * 1000) * 1_000_000,
      expiresAtMs,
      bytes,
    };
    // The committer counts and logs errors. The alert must not wait for the store.
    this.#committer.write('rule-instance', row).catch(() => undefined);
  }

  startCollectingGarbage(wall: () => WallMs): void {
    const waitMs = GARBAGE_INTERVAL_MS * (0.5 + this.#deps.random.float());
    this.#cancelGarbage = this.#deps.timers.after(waitMs, () => {
      this.#deps.store
        .collectGarbage('rule-instance', wall())
        .catch((cause: unknown) =>
          this.#deps.logger.warn('Could not delete expired alert instances; check the state store', {
            err: messageOf(cause),
          }),
        )
        .finally(() => {
          if (!this.#isStopped) this.startCollectingGarbage(wall);
        });
    });
  }

  async stop(budgetMs: number): Promise<void> {
    this.#isStopped = true;
    this.#cancelGarbage();
    await this.#committer.close(budgetMs);
  }
}
