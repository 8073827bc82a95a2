/**
 * @module kernel/edited-texts
 *
 * Synchronises everything that people edit through APIs, such as rules and routing, between replicas.
 * The shared store holds the texts, and the `Book` of each replica their meaning. Every few seconds each
 * replica checks whether the revision has increased, and then loads the changes.
 *
 * Each replica also keeps a local copy of the texts. It uses the copy if the store is unreachable at the start,
 * and to fill a store that is empty. Otherwise the store wins, even if it was restored from an older backup.
 */
import { AppError, messageOf } from './errors.ts';
import type { HttpRequest } from './http.ts';
import { REPLICA_COUNT } from './replica-report.ts';
import type { RuleChange, RuleStore, StoredRule } from './rule-store.ts';
import type { Cancel, Clock, Logger, Timers } from './seams.ts';
import { withTimeout } from './within.ts';

export interface Book {
  /** The revision of the newest text that was taken. */
  readonly revision: number;
  /** Applies new, changed and deleted texts up to this revision. */
  take(rows: readonly StoredRule[], revision: number, logger: Logger): void;
}

/** A file of one replica. Both methods reject if the disk fails. */
export interface LocalCopy {
  /** Returns undefined if nothing was written yet. */
  read(): Promise<string | undefined>;
  /** Replaces the content atomically. */
  write(content: string): Promise<void>;
}

interface CopiedTexts {
  readonly tenant: string;
  readonly revision: number;
  readonly rows: readonly StoredRule[];
}

interface EditedTextsDeps<B extends Book> {
  /** The kind of the texts, for messages, such as `rules`. */
  readonly what: string;
  readonly book: B;
  readonly tenant: string;
  readonly store: RuleStore;
  readonly copy?: LocalCopy | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Half of Grafana's evaluation interval, so that all replicas use a change at most one evaluation later. */
const CHECK_EVERY_MS = 5_000;
const START_BUDGET_MS = 10_000;
const DELETED_KEPT_MS = 30 * 86_400_000;
const FORGET_EVERY_MS = 3_600_000;
/** How long an edit may wait for others. */
const EDIT_BUDGET_MS = 60_000;
const READ_BUDGET_MS = 5_000;
/** The author of texts that a replica has taken from its files, because the store had none. */
export const IMPORTED_BY = '__import__';

/** Returns a function to call before each attempt of an edit. It throws AppError `unavailable` if the time is up. */
export function editDeadline(clock: Clock, what: string): () => void {
  const deadline = clock.mono() + EDIT_BUDGET_MS;
  return () => {
    if (clock.mono() < deadline) return;
    throw new AppError(
      'unavailable',
      `the change has waited ${EDIT_BUDGET_MS / 1000} seconds for other changes of the ${what}, and is not stored; try again`,
    );
  };
}

/**
 * Call this before an edit of a replica that keeps its edits in a folder of its own. Throws AppError `conflict` if there
 * are other replicas, because they would never get the edit. `what` is like `rules`.
 */
export function requireOnlyReplica(what: string, hasPeers: boolean, { headers }: HttpRequest): void {
  if (hasPeers || Number(headers[REPLICA_COUNT]) > 1)
    throw new AppError(
      'conflict',
      `this replica is one of several and has no database, so the others would not get a change of the ${what}; start all of them with the same --database.url. If the others are gone for good, restart this one without peers`,
    );
}

/** Returns a function that resolves after a run that began after its call. Runs never overlap, and callers share them. */
function sharingRuns(run: () => Promise<void>): () => Promise<void> {
  let last: Promise<unknown> = Promise.resolve();
  let next: Promise<void> | undefined;
  return () => {
    next ??= last.then(() => {
      next = undefined;
      return run();
    });
    last = next.catch(() => undefined);
    return next;
  };
}

export class EditedTexts<B extends Book> {
  readonly book: B;
  /** Called when texts have changed. Must resolve when the change is in effect. */
  onChange: () => Promise<void> = () => Promise.resolve();
  readonly #deps: EditedTextsDeps<B>;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  #isUnreachable = false;
  #hasRead = false;
  #hasCopy = false;
  /** The last write of the copy. Writes run one after the other. */
  #copying: Promise<void> = Promise.resolve();
  #isCopyOutdated = false;
  #isCopyFailing = false;
  #forgottenAt: number;
  #appliedRevision = 0;
  /** The first read may bring other texts than the local copy has, even with the same revision. */
  #hasUnapplied = false;
  /** Loads changes into the book without applying them. Rejects with AppError `unavailable`. */
  readonly refresh: () => Promise<void> = sharingRuns(() => this.#read());
  readonly #apply = sharingRuns(() => this.#applyNow());
  #lastEdit: Promise<unknown> = Promise.resolve();
  /** The stored texts by key, without deleted ones. */
  readonly #rows = new Map<string, StoredRule>();

  constructor(deps: EditedTextsDeps<B>) {
    this.book = deps.book;
    this.#deps = deps;
    this.#forgottenAt = deps.clock.mono();
  }

  /** False if the store has been unreachable since the start, and there is no local copy. */
  get hasTexts(): boolean {
    return this.#hasRead || this.#hasCopy;
  }

  /** The revision that is in effect. */
  get appliedRevision(): number {
    return this.#appliedRevision;
  }

  /** Loads and applies changes without waiting for the next check. Never rejects. */
  catchUp(): Promise<void> {
    return this.#update().catch((cause: unknown) => this.#noteOutage(cause));
  }

  /**
   * Call this before answering a client that may just have written to another replica. It is `catchUp`, but waits only
   * for a few seconds, and not at all while the store is unreachable. Never rejects.
   */
  async readLatest(): Promise<void> {
    if (this.#isUnreachable) return;
    await withTimeout(this.#deps.timers, READ_BUDGET_MS, 'store', this.catchUp()).catch(() => undefined);
  }

  /** Loads all texts. If the store is unreachable, this resolves anyway, and the texts are loaded later. */
  async start(): Promise<void> {
    const { logger, timers, what } = this.#deps;
    const copied = await this.#readCopy();
    for (const row of copied?.rows ?? []) this.#rows.set(row.key, row);
    await withTimeout(timers, START_BUDGET_MS, `store of the ${what}`, this.refresh()).catch(
      (cause: unknown) => this.#noteOutage(cause),
    );
    if (!this.#hasRead && copied !== undefined) {
      this.book.take(copied.rows, copied.revision, logger);
      this.#hasCopy = true;
      logger.warn('Using the local copy of what was edited until the database is reachable', { of: what });
    }
    this.#appliedRevision = this.book.revision;
    this.#hasUnapplied = false;
    this.#arm();
  }

  /** Resolves when the local copy is written. Never rejects. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel();
    return this.#copying;
  }

  /**
   * Writes the changes that `plan` returns for the current texts, and resolves when they are in effect.
   * `plan` runs again if another writer was faster. Rejects with errors of `plan`, or AppError `unavailable`.
   *
   * The edits of one replica run one after the other, so that they do not overtake each other. A replica that has written
   * applies its change before its next edit. That gives a replica that has lost a head start.
   */
  edit<E extends { readonly changes: readonly RuleChange[] }>(by: string, plan: (book: B) => E): Promise<E> {
    const { clock, store, tenant, what } = this.#deps;
    const checkDeadline = editDeadline(clock, what);
    const done = this.#lastEdit.then(async () => {
      for (;;) {
        checkDeadline();
        await this.refresh();
        const edit = plan(this.book);
        const { changes } = edit;
        try {
          if (changes.length > 0)
            await store.write({ tenant, basedOn: this.book.revision, at: clock.wall(), by, changes });
        } catch (cause) {
          if (cause instanceof AppError && cause.code === 'conflict') continue;
          throw cause;
        }
        await (changes.length > 0 ? this.#update() : this.#apply());
        return edit;
      }
    });
    this.#lastEdit = done.catch(() => undefined);
    return done;
  }

  /** Returns the current text, or undefined if there is none. */
  textOf(key: string): string | undefined {
    return this.#rows.get(key)?.text;
  }

  /** Returns the versions of a text, newest first. */
  versions(key: string, limit: number): Promise<readonly StoredRule[]> {
    return this.#deps.store.versions(this.#deps.tenant, key, limit);
  }

  #arm(): void {
    if (!this.#isStopped) this.#cancel = this.#deps.timers.after(CHECK_EVERY_MS, () => void this.#check());
  }

  async #check(): Promise<void> {
    try {
      await this.#update();
      if (this.#isCopyOutdated) this.#saveCopy();
      await this.#forget();
      this.#isUnreachable = false;
    } catch (cause) {
      this.#noteOutage(cause);
    }
    this.#arm();
  }

  async #update(): Promise<void> {
    await this.refresh();
    await this.#apply();
  }

  async #applyNow(): Promise<void> {
    const { revision } = this.book;
    if (!this.#hasUnapplied && this.#appliedRevision === revision) return;
    this.#hasUnapplied = false;
    await this.onChange();
    this.#appliedRevision = revision;
  }

  async #read(): Promise<void> {
    const { store, tenant } = this.#deps;
    const revision = await store.revision(tenant);
    if (!this.#hasRead || revision < this.book.revision) await this.#readAll(revision);
    else if (revision > this.book.revision)
      this.#take(await store.load(tenant, this.book.revision), revision);
  }

  async #readAll(revision: number): Promise<void> {
    const { logger, store, tenant, what } = this.#deps;
    let stored = await store.load(tenant, 0);
    if (await this.#writeBack(stored, revision)) stored = await store.load(tenant, 0);
    else if ([...this.#rows.values()].some((row) => row.revision > revision))
      logger.warn('The database has lost the latest edits, as after a restore; make them again', {
        of: what,
      });
    this.#take([...this.#missingIn(stored), ...stored], revision);
  }

  #take(rows: readonly StoredRule[], revision: number): void {
    for (const row of rows) {
      if (row.isDeleted) this.#rows.delete(row.key);
      else this.#rows.set(row.key, row);
    }
    this.book.take(rows, revision, this.#deps.logger);
    this.#hasRead = true;
    this.#hasUnapplied = true;
    this.#saveCopy();
  }

  /** Returns deletions for the texts that the store has forgotten, or has never had because it was restored. */
  #missingIn(stored: readonly StoredRule[]): readonly StoredRule[] {
    const keys = new Set(stored.map(({ key }) => key));
    return [...this.#rows.values()]
      .filter(({ key }) => !keys.has(key))
      .map((row) => ({ ...row, isDeleted: true, revision: 0 }));
  }

  /**
   * Writes the known texts to a store that was emptied or replaced, and returns true if the store has changed.
   * Without this, they would be lost with the next restart. A store counts as empty even if a new replica has
   * imported its files meanwhile, because these are older than any edit.
   */
  async #writeBack(stored: readonly StoredRule[], basedOn: number): Promise<boolean> {
    if (basedOn > 0 && (stored.length === 0 || stored.some(({ by }) => by !== IMPORTED_BY))) return false;
    const { clock, logger, store, tenant, what } = this.#deps;
    const texts = new Map(stored.map(({ key, text }) => [key, text]));
    const changes = [...this.#rows.values()].flatMap(({ key, text }) =>
      texts.get(key) === text ? [] : [{ key, text }],
    );
    if (changes.length === 0) return false;
    try {
      await store.write({ tenant, basedOn, at: clock.wall(), by: '__restored__', changes });
      logger.warn('The database was emptied; writing all edits to it again', {
        of: what,
        count: changes.length,
      });
    } catch (cause) {
      if (!(cause instanceof AppError) || cause.code !== 'conflict') throw cause;
      // Another replica was faster, but it may only have imported a file.
      const revision = await store.revision(tenant);
      await this.#writeBack(await store.load(tenant, 0), revision);
    }
    return true;
  }

  async #readCopy(): Promise<CopiedTexts | undefined> {
    const { copy, logger, tenant, what } = this.#deps;
    try {
      const content = await copy?.read();
      if (content === undefined) return undefined;
      const copied = JSON.parse(content) as CopiedTexts;
      return copied.tenant === tenant ? { ...copied, rows: [...copied.rows] } : undefined;
    } catch (cause) {
      logger.warn('Cannot read the local copy of what was edited; ignoring it', {
        of: what,
        err: messageOf(cause),
      });
      return undefined;
    }
  }

  /** Nothing waits for this, so that a slow or full disk delays no change. A failed write is repeated at each check. */
  #saveCopy(): void {
    const { copy, logger, tenant, what } = this.#deps;
    if (copy === undefined) return;
    this.#isCopyOutdated = true;
    this.#copying = this.#copying.then(async () => {
      if (!this.#isCopyOutdated) return;
      this.#isCopyOutdated = false;
      const copied: CopiedTexts = { tenant, revision: this.book.revision, rows: [...this.#rows.values()] };
      try {
        await copy.write(JSON.stringify(copied));
        this.#isCopyFailing = false;
      } catch (cause) {
        if (!this.#isCopyFailing)
          logger.warn('Cannot write the local copy of what was edited; check the disk of --storage.path', {
            of: what,
            err: messageOf(cause),
          });
        this.#isCopyFailing = true;
        this.#isCopyOutdated = true;
      }
    });
  }

  async #forget(): Promise<void> {
    const { clock, store, tenant } = this.#deps;
    if (clock.mono() - this.#forgottenAt < FORGET_EVERY_MS) return;
    this.#forgottenAt = clock.mono();
    await store.forget(tenant, clock.wall() - DELETED_KEPT_MS);
  }

  #noteOutage(cause: unknown): void {
    if (!this.#isUnreachable && !this.#isStopped)
      this.#deps.logger.warn(
        'Cannot read what was edited; keeping the last known version. Check the database or the disk',
        {
          of: this.#deps.what,
          err: messageOf(cause),
        },
      );
    this.#isUnreachable = true;
  }
}
