/**
 * @module kernel/edited-texts
 *
 * Synchronises everything that people edit through APIs, such as rules and contact points, between replicas.
 * The shared store holds the texts, and the `Book` of each replica their meaning. Every few seconds each
 * replica checks whether the revision has increased, and then loads the changes.
 */
import { AppError, messageOf } from './errors.ts';
import type { RuleChange, RuleStore, StoredRule } from './rule-store.ts';
import type { Cancel, Clock, Logger, Timers } from './seams.ts';
import { withTimeout } from './within.ts';

export interface Book {
  /** The revision of the newest text that was taken. */
  readonly revision: number;
  /** Applies new, changed and deleted texts up to this revision. */
  take(rows: readonly StoredRule[], revision: number, logger: Logger): void;
}

interface EditedTextsDeps<B extends Book> {
  /** The kind of the texts, for messages, such as `rules`. */
  readonly what: string;
  readonly book: B;
  readonly tenant: string;
  readonly store: RuleStore;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Half of Grafana's evaluation interval, so that all replicas use a change at most one evaluation later. */
const CHECK_EVERY_MS = 5_000;
const START_BUDGET_MS = 10_000;
const DELETED_KEPT_MS = 30 * 86_400_000;
const FORGET_EVERY_MS = 3_600_000;
/** How often a write is retried when others are faster. */
const ATTEMPTS_MAX = 10;

export class EditedTexts<B extends Book> {
  readonly book: B;
  /** Called when texts have changed. Must resolve when the change is in effect. */
  onChange: () => Promise<void> = () => Promise.resolve();
  readonly #deps: EditedTextsDeps<B>;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  #isUnreachable = false;
  #hasRead = false;
  #forgottenAt: number;
  #appliedRevision = 0;
  #catchingUp: Promise<void> | undefined;
  #refreshing: Promise<boolean> | undefined;
  /** The stored texts by key, without deleted ones. */
  readonly #texts = new Map<string, string>();

  constructor(deps: EditedTextsDeps<B>) {
    this.book = deps.book;
    this.#deps = deps;
    this.#forgottenAt = deps.clock.mono();
  }

  /** False if the store has been unreachable since the start. */
  get hasRead(): boolean {
    return this.#hasRead;
  }

  /** The revision that is in effect. */
  get appliedRevision(): number {
    return this.#appliedRevision;
  }

  /** Loads and applies changes without waiting for the next check. Calls at the same time share one read. */
  catchUp(): Promise<void> {
    return (this.#catchingUp ??= this.#update()
      .catch((cause: unknown) => this.#noteOutage(cause))
      .finally(() => (this.#catchingUp = undefined)));
  }

  /** Loads all texts. If the store is unreachable, this resolves anyway, and the texts are loaded later. */
  async start(): Promise<void> {
    const { timers, what } = this.#deps;
    await withTimeout(timers, START_BUDGET_MS, `store of the ${what}`, this.#refresh()).catch(
      (cause: unknown) => this.#noteOutage(cause),
    );
    this.#appliedRevision = this.book.revision;
    this.#arm();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /**
   * Writes the changes that `plan` returns for the current texts, and resolves when they are in effect.
   * `plan` runs again if another writer was faster. Rejects with errors of `plan`, or AppError `unavailable`.
   */
  async edit<E extends { readonly changes: readonly RuleChange[] }>(
    by: string,
    plan: (book: B) => E,
  ): Promise<E> {
    const { clock, store, tenant } = this.#deps;
    for (let attempt = 1; ; attempt++) {
      const edit = plan(this.book);
      if (edit.changes.length === 0) return edit;
      try {
        await store.write({
          tenant,
          basedOn: this.book.revision,
          at: clock.wall(),
          by,
          changes: edit.changes,
        });
        await this.#refresh();
        await this.#apply();
        return edit;
      } catch (cause) {
        const isOvertaken = cause instanceof AppError && cause.code === 'conflict';
        if (!isOvertaken || attempt === ATTEMPTS_MAX) throw cause;
        await this.#refresh();
      }
    }
  }

  /** Returns the current text, or undefined if there is none. */
  textOf(key: string): string | undefined {
    return this.#texts.get(key);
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
      await this.#forget();
      this.#isUnreachable = false;
    } catch (cause) {
      this.#noteOutage(cause);
    }
    this.#arm();
  }

  async #update(): Promise<void> {
    if ((await this.#refresh()) || this.#appliedRevision !== this.book.revision) await this.#apply();
  }

  async #apply(): Promise<void> {
    const { revision } = this.book;
    await this.onChange();
    this.#appliedRevision = revision;
  }

  /** Loads changes from the store. Returns true if there were any, and always the first time. */
  #refresh(): Promise<boolean> {
    this.#refreshing = (this.#refreshing ?? Promise.resolve(false))
      .catch(() => false)
      .then(async () => {
        const { logger, store, tenant } = this.#deps;
        const revision = await store.revision(tenant);
        const isFirst = !this.#hasRead;
        this.#hasRead = true;
        if (revision === this.book.revision) return isFirst;
        if (revision === 0) await this.#writeBack();
        const rows = await store.load(tenant, revision < this.book.revision ? 0 : this.book.revision);
        for (const { isDeleted, key, text } of rows) {
          if (isDeleted) this.#texts.delete(key);
          else this.#texts.set(key, text);
        }
        this.book.take(rows, revision, logger);
        return true;
      });
    return this.#refreshing;
  }

  /**
   * Called when the database was emptied or replaced. Without this, all edited texts would be lost with the
   * next restart.
   */
  async #writeBack(): Promise<void> {
    if (this.#texts.size === 0) return;
    const { clock, logger, store, tenant, what } = this.#deps;
    const changes = [...this.#texts].map(([key, text]) => ({ key, text }));
    try {
      await store.write({ tenant, basedOn: 0, at: clock.wall(), by: '__restored__', changes });
      logger.warn('The database was emptied; writing all edits to it again', {
        of: what,
        count: changes.length,
      });
    } catch (cause) {
      // Another replica was faster.
      if (!(cause instanceof AppError) || cause.code !== 'conflict') throw cause;
    }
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
        'Cannot read what was edited; keeping the last known version. Check the database',
        {
          of: this.#deps.what,
          err: messageOf(cause),
        },
      );
    this.#isUnreachable = true;
  }
}
