/**
 * @module scheduler-service/edited-rules/rule-book
 *
 * All edited rules at one revision, and their groups. Unchanged groups stay the same objects, so that their
 * runners are not restarted.
 */
import { messageOf } from '@tocsin/kernel';
import type { Book, EditedTexts, Logger, StoredRule, WallMs } from '@tocsin/kernel';
import type { GrafanaGroup } from '@tocsin/scheduler-evaluation';
import { bytesOfText, definitionOf, prometheusKey } from './definition.ts';
import type { Definition, EditedFolder, EditedGroup, EditedRule } from './definition.ts';

export interface Versioned<T> {
  readonly definition: T;
  readonly version: number;
  readonly at: WallMs;
  readonly by: string;
}

/** The edited rules, kept in the store that all replicas share. */
export type EditedRules = EditedTexts<RuleBook>;

export class RuleBook implements Book {
  #revision = 0;
  /** By UID. */
  readonly #rules = new Map<string, Versioned<EditedRule>>();
  /** By their key in the store. */
  readonly #groups = new Map<string, Versioned<EditedGroup>>();
  /** By UID. */
  readonly #folders = new Map<string, EditedFolder>();
  readonly #deleted = new Map<string, Versioned<Definition>>();
  /** By folder and name. Undefined if the group has to be built again. */
  readonly #groupCache = new Map<string, GrafanaGroup | undefined>();
  readonly #members = new Map<string, Set<string>>();
  /** The revision that has written each text, by key. */
  readonly #revisions = new Map<string, number>();
  readonly #unreadable = new Map<string, string>();
  readonly #sizes = new Map<string, { readonly by: string; readonly bytes: number }>();

  /** Returns the estimated memory of all definitions, or of those that one author has written last. */
  bytesOf(author?: string): number {
    let sum = 0;
    for (const { by, bytes } of this.#sizes.values()) if (by === (author ?? by)) sum += bytes;
    return sum;
  }

  /** Why the newest version could not be read, by key. */
  get unreadable(): ReadonlyMap<string, string> {
    return this.#unreadable;
  }

  /** Returns 0 if there is no such text. */
  revisionOf(key: string): number {
    return this.#revisions.get(key) ?? 0;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Ordered like in the store. */
  get prometheusGroups(): readonly Versioned<EditedGroup>[] {
    return [...this.#groups.values()];
  }

  get rules(): readonly Versioned<EditedRule>[] {
    return [...this.#rules.values()];
  }

  get folders(): readonly EditedFolder[] {
    return [...this.#folders.values()];
  }

  /** Deleted rules, until the store removes them. */
  get deleted(): readonly Versioned<Definition>[] {
    return [...this.#deleted.values()];
  }

  rule(uid: string): Versioned<EditedRule> | undefined {
    return this.#rules.get(uid);
  }

  prometheusGroup(namespace: string, name: string): Versioned<EditedGroup> | undefined {
    return this.#groups.get(prometheusKey(namespace, name));
  }

  /** Ordered by position. */
  rulesOf(folderUid: string, group: string): readonly Versioned<EditedRule>[] {
    return [...(this.#members.get(groupKey(folderUid, group)) ?? [])]
      .flatMap((uid) => this.#rules.get(uid) ?? [])
      .sort((a, b) => a.definition.position - b.definition.position);
  }

  get grafanaGroups(): readonly GrafanaGroup[] {
    const groups: GrafanaGroup[] = [];
    for (const [key, made] of this.#groupCache) {
      const group = made ?? this.#buildGroup(key);
      this.#groupCache.set(key, group);
      if (group !== undefined) groups.push(group);
    }
    return groups;
  }

  grafanaGroup(folderUid: string, name: string): GrafanaGroup | undefined {
    return this.#buildGroup(groupKey(folderUid, name));
  }

  /** An unreadable row only affects its own rule. */
  take(rows: readonly StoredRule[], revision: number, logger: Logger): void {
    this.#revision = revision;
    for (const row of rows) {
      // Another replica may have written rows between our two queries.
      this.#revision = Math.max(this.#revision, row.revision);
      if (row.isDeleted) this.#revisions.delete(row.key);
      else this.#revisions.set(row.key, row.revision);
      this.#unreadable.delete(row.key);
      if (row.isDeleted) this.#sizes.delete(row.key);
      else this.#sizes.set(row.key, { by: row.by, bytes: bytesOfText(row.text) });
      try {
        const { at, by, version } = row;
        this.#put(row, { definition: definitionOf(row.text), version, at, by });
      } catch (cause) {
        if (!row.isDeleted) this.#unreadable.set(row.key, messageOf(cause));
        logger.error('Cannot read an edited rule, so it is not evaluated; save it again', {
          rule: row.key,
          err: messageOf(cause),
        });
      }
    }
  }

  #put({ isDeleted, key }: StoredRule, entry: Versioned<Definition>): void {
    const { definition } = entry;
    if (definition.kind === 'folder') {
      if (isDeleted) this.#folders.delete(definition.uid);
      else this.#folders.set(definition.uid, definition);
      return;
    }
    if (isDeleted) this.#deleted.set(key, entry);
    else this.#deleted.delete(key);
    if (definition.kind === 'prometheus') {
      if (isDeleted) this.#groups.delete(key);
      else this.#groups.set(key, { ...entry, definition });
      return;
    }
    const { uid } = definition.rule;
    const before = this.#rules.get(uid);
    if (before !== undefined) this.#updateMembers(before.definition, (members) => members.delete(uid));
    this.#rules.delete(uid);
    if (isDeleted) return;
    this.#rules.set(uid, { ...entry, definition });
    this.#updateMembers(definition, (members) => members.add(uid));
  }

  #updateMembers({ group, rule }: EditedRule, change: (members: Set<string>) => void): void {
    const key = groupKey(rule.folderUid, group);
    const members = this.#members.get(key) ?? new Set<string>();
    change(members);
    if (members.size > 0) {
      this.#members.set(key, members);
      this.#groupCache.set(key, undefined);
    } else {
      this.#members.delete(key);
      this.#groupCache.delete(key);
    }
  }

  #buildGroup(key: string): GrafanaGroup | undefined {
    const cut = key.indexOf(';');
    const folderUid = key.slice(0, cut);
    const name = key.slice(cut + 1);
    const members = this.rulesOf(folderUid, name).map(({ definition }) => definition);
    const [first] = members;
    if (first === undefined) return undefined;
    const { folder, intervalMs } = first;
    return { folder, folderUid, name, intervalMs, rules: members.map(({ rule }) => rule) };
  }
}

/** UIDs contain no semicolons. */
const groupKey = (folderUid: string, name: string): string => `${folderUid};${name}`;
