/**
 * @module kernel/rule-store
 *
 * Stores rules that people edit through the APIs, with all their versions, authors and times. The store does
 * not know what a rule is. It only holds texts by key.
 *
 * Each write contains the revision that it is based on, and is rejected if there is a newer one (optimistic
 * locking). So a writer can rely on the state that it has read, across all rules of the tenant.
 */
import { AppError } from './errors.ts';
import { append } from './maps.ts';
import type { WallMs } from './seams.ts';

export interface StoredRule {
  /** Unique within the tenant. */
  readonly key: string;
  /** The versions of a key are numbered 1, 2, 3 and so on. Numbering continues after a deletion. */
  readonly version: number;
  /** The revision of the write that created this version. */
  readonly revision: number;
  /** For a deleted rule, this is its last text. */
  readonly text: string;
  readonly isDeleted: boolean;
  readonly at: WallMs;
  /** The author, or empty if no login was required. */
  readonly by: string;
}

export interface RuleChange {
  readonly key: string;
  /** Undefined deletes the rule. */
  readonly text: string | undefined;
}

export interface RuleWrite {
  readonly tenant: string;
  /** The newest revision that the writer knows, or 0 before the first one. */
  readonly basedOn: number;
  readonly at: WallMs;
  readonly by: string;
  /** Each key may occur only once. */
  readonly changes: readonly RuleChange[];
}

/** All methods reject with AppError `unavailable` while the store is unreachable. */
export interface RuleStore {
  /**
   * Returns the revision of the last write, or 0 before the first one. This must be cheap, because replicas
   * call it every few seconds.
   */
  revision(tenant: string): Promise<number>;
  /** Only for stores where each call is a request. Returns the revisions of all tenants that have one. */
  revisions?(): Promise<ReadonlyMap<string, number>>;
  /**
   * Returns the newest version of each rule that was written after revision `since`, including deleted ones,
   * sorted by key.
   */
  load(tenant: string, since: number): Promise<readonly StoredRule[]>;
  /**
   * Writes all changes or none, and resolves with the new revision. Rejects with `conflict` when `basedOn` is
   * not the newest one.
   */
  write(write: RuleWrite): Promise<number>;
  /** Returns at most `limit` versions, newest first. Empty for an unknown key. */
  versions(tenant: string, key: string, limit: number): Promise<readonly StoredRule[]>;
  /**
   * Removes all versions of rules that were deleted before this time, and returns the number of rules. It may also remove
   * the oldest versions of a text that has megabytes of them.
   */
  forget(tenant: string, deletedBefore: WallMs): Promise<number>;
  close(): Promise<void>;
}

export interface WrittenRules {
  readonly tenant: string;
  readonly revision: number;
  readonly rules: readonly StoredRule[];
}

export const ruleConflict = (basedOn: number, newest: number): AppError =>
  new AppError(
    'conflict',
    `the rules were changed by somebody else: revision ${newest}, expected ${basedOn}`,
  );

/** A rule store in memory. */
export class RuleTable implements RuleStore {
  readonly #tenants = new Map<string, { revision: number; readonly rules: Map<string, StoredRule[]> }>();

  revision(tenant: string): Promise<number> {
    return Promise.resolve(this.#tenants.get(tenant)?.revision ?? 0);
  }

  load(tenant: string, since: number): Promise<readonly StoredRule[]> {
    return Promise.resolve(
      this.#newest(tenant)
        .filter(({ revision }) => revision > since)
        .sort((a, b) => (a.key < b.key ? -1 : 1)),
    );
  }

  async write(write: RuleWrite): Promise<number> {
    const made = this.versionsOf(write);
    this.put(made);
    return Promise.resolve(made.revision);
  }

  versions(tenant: string, key: string, limit: number): Promise<readonly StoredRule[]> {
    const versions = this.#tenants.get(tenant)?.rules.get(key) ?? [];
    return Promise.resolve(versions.toReversed().slice(0, limit));
  }

  forget(tenant: string, deletedBefore: WallMs): Promise<number> {
    const gone = this.#newest(tenant).filter(({ at, isDeleted }) => isDeleted && at < deletedBefore);
    for (const { key } of gone) this.#tenants.get(tenant)?.rules.delete(key);
    return Promise.resolve(gone.length);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Returns the versions that a write would add. Throws AppError `conflict`. */
  versionsOf({ at, basedOn, by, changes, tenant }: RuleWrite): WrittenRules {
    const known = this.#tenants.get(tenant);
    const newest = known?.revision ?? 0;
    if (newest !== basedOn) throw ruleConflict(basedOn, newest);
    const revision = basedOn + 1;
    const rules = changes.map(({ key, text }) => {
      const last = known?.rules.get(key)?.at(-1);
      const version = (last?.version ?? 0) + 1;
      return {
        key,
        version,
        revision,
        text: text ?? last?.text ?? '',
        isDeleted: text === undefined,
        at,
        by,
      };
    });
    return { tenant, revision, rules };
  }

  /** Adds existing versions, which must be in their original order. */
  put({ revision, rules, tenant }: WrittenRules): void {
    const known = this.#tenants.get(tenant) ?? { revision: 0, rules: new Map<string, StoredRule[]>() };
    this.#tenants.set(tenant, known);
    known.revision = Math.max(known.revision, revision);
    for (const version of rules) {
      append(known.rules, version.key, version);
    }
  }

  /** Returns all versions, one rule at a time, in a form that `put` accepts. */
  *all(): Iterable<WrittenRules> {
    for (const [tenant, { revision, rules }] of this.#tenants) {
      yield { tenant, revision, rules: [] };
      for (const versions of rules.values()) yield { tenant, revision, rules: versions };
    }
  }

  #newest(tenant: string): StoredRule[] {
    return [...(this.#tenants.get(tenant)?.rules.values() ?? [])].flatMap(
      (versions) => versions.at(-1) ?? [],
    );
  }
}
