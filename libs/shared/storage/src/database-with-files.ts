/**
 * @module storage/database-with-files
 *
 * Combines the database that all replicas share with the files of this replica. The files hold the same
 * rows. So a replica can start and notify while the database is unreachable, without forgetting anything,
 * and Prometheus Alertmanager can take over the folder.
 *
 * The database counts as unreachable whenever it does not accept rows, for example because of a wrong
 * password, a missing table, a full disk, or a schema that requires a newer release. This never stops the
 * process. Only rows that no schema could store are rejected.
 *
 * Invariants
 *  - `merge` resolves when the database has the rows or, while it is unreachable, when the files have them.
 *  - After each outage the database gets all rows that it lacks. It may have been emptied, restored from a
 *    backup, or replaced by a standby that missed the last rows.
 *  - Problems with the files alone stop nothing. Afterwards the files get the rows that they missed.
 *
 * Why: docs/design/storage.md
 */
import { AppError, delay, loadPageOf, messageOf } from '@tocsin/kernel';
import type { RowCollector, RowCollectors, Seams, StateKind, StateRow, StateStore } from '@tocsin/kernel';
import { databaseMetrics } from './database-metrics.ts';
import { RowTable, compareVersions, rowIdText } from './rows.ts';
import type { Removal } from './rows.ts';

interface DatabaseWithFilesOptions extends Seams {
  readonly database: StateStore;
  readonly files: StateStore;
  /** They choose the rows that `load` returns and that the files get. Other rows stay in the database. */
  readonly collectors?: RowCollectors;
  /** How long a start waits for an unreachable database. Default: 15 seconds. */
  readonly startWaitMs?: number;
}

const defaultStartWaitMs = 15_000;
/** Once the database has answered, it may be this slow without counting as unreachable. */
const answerWaitMs = 15_000;
/** The pause between two attempts to reach the database. */
const probeMs = 1_000;
/** How many calls of `remove` are remembered during an outage. */
const removalsMax = 100;
/** After an outage, missing rows are written in merges of this size. */
const backlogChunkRows = 4_000;
/** The maximum number of simultaneous file operations. More would pile up while a disk hangs. */
const fileOperationsMax = 64;
/** After this many rows of a kind that has a collector, other work gets a turn. */
const rowsInTurn = 10_000;

export function databaseWithFiles(options: DatabaseWithFilesOptions): StateStore {
  return new DatabaseWithFiles(options);
}

class DatabaseWithFiles implements StateStore {
  readonly #options: DatabaseWithFilesOptions;
  /** The kinds that this service uses. Other services may store other kinds in the same database. */
  readonly #kinds = new Set<StateKind>();
  /** The rows that the database lacks, by kind, tenant and key. */
  readonly #backlog = new Map<StateKind, Map<string, StateRow>>();
  /** Removals that the database has not carried out yet, because it was unreachable. */
  #removed: { readonly kind: StateKind; readonly rows: readonly Removal[] }[] = [];
  /** Set during an outage. Resolves when the database is reachable and has all rows. */
  #outageEnd: Promise<void> | undefined;
  #outageReason: string | undefined;
  /** The database accepts rows again. New ones go straight to it, or a busy replica would never empty its backlog. */
  #isCatchingUp = false;
  /** Set when `load` had to work without the database. Resolves when the outage is over. */
  #completeAt: Promise<void> | undefined;
  #startDeadline: number | undefined;
  #hasAnswered = false;
  #fileOperations = 0;
  #areFilesFailing = false;
  /** The kinds whose files may lack rows that the database has. */
  readonly #outdatedFileKinds = new Set<StateKind>();
  #isClosed = false;

  constructor(options: DatabaseWithFilesOptions) {
    this.#options = options;
    options.meter.declare({ ...databaseMetrics });
  }

  /** The reason why the database does not accept rows, or undefined when it does. */
  get unreachable(): string | undefined {
    return this.#outageReason;
  }

  async merge(kind: StateKind, rows: readonly StateRow[]): Promise<void> {
    const { database, files } = this.#options;
    this.#kinds.add(kind);
    if (this.#outageEnd !== undefined && !this.#isCatchingUp) {
      // This must happen first, because the outage may end while the files are written.
      this.#addToBacklog(kind, rows);
      return files.merge(kind, rows);
    }
    const fileWrite =
      this.#fileOperations >= fileOperationsMax
        ? undefined
        : this.#withFiles(() => files.merge(kind, rows).then(() => true));
    void Promise.resolve(fileWrite).then((isWritten) => this.#noteFileWrite(kind, isWritten === true));
    try {
      await database.merge(kind, rows);
    } catch (cause) {
      if (!isOutage(cause)) throw cause;
      this.#addToBacklog(kind, rows);
      this.#noteOutage(cause);
      // Neither has stored the rows. They are only in memory, so the caller must know.
      if ((await fileWrite) === undefined) throw cause;
    }
  }

  /** Returns the newest rows of both sides, and writes to each side what it lacks. */
  async load(kind: StateKind, nowMs: number): Promise<readonly StateRow[]> {
    if (this.#isClosed) throw new AppError('unavailable', 'state store: closed');
    this.#kinds.add(kind);
    const inFiles = (await this.#withFiles(() => this.#options.files.load(kind, nowMs))) ?? [];
    const collector = this.#options.collectors?.[kind]?.();
    if (collector !== undefined) return this.#loadCollected(kind, nowMs, inFiles, collector);
    const inDatabase = await this.#askDatabase(() => this.#options.database.load(kind, nowMs));
    if (inDatabase === undefined) {
      this.#completeAt = this.#outageEnd;
      return inFiles;
    }
    const missing = await this.#fillFiles(kind, inFiles, inDatabase);
    if (missing.length === 0) return inDatabase;
    await this.#tryWriteBacklog();
    return newest([...inDatabase, ...missing]);
  }

  /** Like `load`, but holds no more rows than the collector keeps. The files end up with the same rows. */
  async #loadCollected(
    kind: StateKind,
    nowMs: number,
    inFiles: readonly StateRow[],
    collector: RowCollector,
  ): Promise<readonly StateRow[]> {
    const { files } = this.#options;
    await this.#inTurns(inFiles, (row) => collector.put(row));
    const isCompared = await this.#compareInPages(kind, inFiles, async (after) => {
      const page = await this.#askDatabase(() => loadPageOf(this.#options.database, kind, nowMs, after));
      for (const row of page ?? []) collector.put(row);
      return page;
    });
    if (!isCompared) {
      this.#completeAt = this.#outageEnd;
      return inFiles;
    }
    await this.#tryWriteBacklog();
    const kept = collector.finish();
    const dropped = new Set<StateRow>();
    const added: StateRow[] = [];
    await this.#inTurns(inFiles, (row) => dropped.add(row));
    await this.#inTurns(kept, (row) => dropped.delete(row) || added.push(row));
    // The files hold their rows in memory, too. New rows come first, so that a crash in between loses nothing.
    for (const piece of inPieces(added)) await this.#withFiles(() => files.merge(kind, piece));
    if (this.#outageEnd === undefined)
      for (const piece of inPieces([...dropped])) await this.#withFiles(() => files.remove(kind, piece));
    return kept;
  }

  /** Adds the rows that the database lacks to the backlog. Returns false if `nextPage` returns undefined. */
  async #compareInPages(
    kind: StateKind,
    inFiles: readonly StateRow[],
    nextPage: (after: StateRow | undefined) => Promise<readonly StateRow[] | undefined>,
  ): Promise<boolean> {
    const missing = new RowTable();
    await this.#inTurns(inFiles, (row) => missing.put(kind, row));
    let page = await nextPage(undefined);
    for (; page !== undefined && page.length > 0; page = await nextPage(page.at(-1)))
      for (const row of page) missing.remove(kind, row);
    if (page === undefined) return false;
    await this.#inTurns(missing.all(kind), (row) => this.#addToBacklog(kind, [row]));
    return true;
  }

  async #inTurns(rows: readonly StateRow[], visit: (row: StateRow) => unknown): Promise<void> {
    for (const [index, row] of rows.entries()) {
      if (index > 0 && index % rowsInTurn === 0) await delay(this.#options.timers, 0);
      visit(row);
    }
  }

  async #tryWriteBacklog(): Promise<void> {
    if (this.#outageEnd !== undefined) return;
    try {
      await this.#writeBacklog();
    } catch (cause) {
      if (!isOutage(cause)) throw cause;
      this.#noteOutage(cause);
    }
  }

  async remove(kind: StateKind, rows: readonly Removal[]): Promise<void> {
    const { database, files } = this.#options;
    for (const row of rows) {
      const missing = this.#backlog.get(kind)?.get(rowIdText(row));
      if (missing !== undefined && compareVersions(missing, row) <= 0)
        this.#backlog.get(kind)?.delete(rowIdText(row));
    }
    await this.#withFiles(() => files.remove(kind, rows));
    if (this.#outageEnd === undefined) {
      try {
        return await database.remove(kind, rows);
      } catch (cause) {
        if (!isOutage(cause)) throw cause;
        this.#noteOutage(cause);
      }
    }
    // During a long outage the oldest removals are forgotten. Their rows expire eventually.
    if (this.#removed.push({ kind, rows }) > removalsMax) this.#removed.shift();
  }

  async collectGarbage(kind: StateKind, nowMs: number): Promise<number> {
    const { database, files } = this.#options;
    const dropped = (await this.#withFiles(() => files.collectGarbage(kind, nowMs))) ?? 0;
    return this.#outageEnd === undefined ? database.collectGarbage(kind, nowMs) : dropped;
  }

  whenComplete(): Promise<void> | undefined {
    return this.#completeAt;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#options.files.close(), this.#options.database.close()]);
  }

  /**
   * Returns undefined if the store is closed, during an outage, or if the database has not answered in time. For
   * its first answer, that is the time that a start may wait.
   */
  async #askDatabase(ask: () => Promise<readonly StateRow[]>): Promise<readonly StateRow[] | undefined> {
    const { clock, startWaitMs = defaultStartWaitMs } = this.#options;
    this.#startDeadline ??= clock.mono() + startWaitMs;
    while (this.#outageEnd === undefined && !this.#isClosed) {
      const waitMs = this.#hasAnswered ? answerWaitMs : Math.max(this.#startDeadline - clock.mono(), probeMs);
      const answer = await this.#within(waitMs, ask());
      if (!(answer instanceof AppError)) {
        this.#hasAnswered = true;
        return answer;
      }
      if (clock.mono() + probeMs >= this.#startDeadline) this.#noteOutage(answer);
      else await delay(this.#options.timers, probeMs);
    }
    return undefined;
  }

  /**
   * Writes missing rows to the files. Returns the rows that the database lacks, and adds them to the
   * backlog.
   */
  async #fillFiles(
    kind: StateKind,
    inFiles: readonly StateRow[],
    inDatabase: readonly StateRow[],
  ): Promise<readonly StateRow[]> {
    const missingInFiles = missingIn(inFiles, inDatabase);
    if (missingInFiles.length > 0)
      await this.#withFiles(() => this.#options.files.merge(kind, missingInFiles));
    const missingInDatabase = missingIn(inDatabase, inFiles);
    this.#addToBacklog(kind, missingInDatabase);
    return missingInDatabase;
  }

  /**
   * Resolves with the result or its AppError, at the latest after `ms`, because a host that drops packets
   * never answers.
   */
  #within<T>(ms: number, promise: Promise<T>): Promise<T | AppError> {
    return new Promise((resolve, reject) => {
      const late = new AppError('unavailable', `the database has not answered for ${Math.round(ms)} ms`);
      const cancel = this.#options.timers.after(ms, () => resolve(late));
      promise
        .then(resolve, (cause: unknown) =>
          cause instanceof AppError ? resolve(cause) : reject(cause as Error),
        )
        .finally(cancel);
    });
  }

  #noteOutage(cause: unknown): void {
    this.#isCatchingUp = false;
    if (this.#outageEnd !== undefined || this.#isClosed) return;
    this.#setUnreachable(messageOf(cause));
    this.#options.logger.warn(
      'The database is unreachable; continuing with local files, and writing everything to the database later',
      { err: messageOf(cause) },
    );
    this.#outageEnd = this.#untilBack();
  }

  #setUnreachable(reason: string | undefined): void {
    const { meter } = this.#options;
    this.#outageReason = reason;
    meter.set(databaseMetrics.unreachable, reason === undefined ? 0 : 1, {});
  }

  async #untilBack(): Promise<void> {
    const compared = new Set<StateKind>();
    do {
      await delay(this.#options.timers, probeMs);
      // Once closed, the outage never ends, so nobody who waits for its end continues.
      if (this.#isClosed) return await new Promise<never>(() => undefined);
    } while (!(await this.#catchUp(compared)));
    this.#outageEnd = undefined;
    this.#hasAnswered = true;
    this.#setUnreachable(undefined);
    this.#options.logger.info('The database is reachable again and has all rows');
  }

  /** Returns true when the database is reachable and has all rows. */
  async #catchUp(compared: Set<StateKind>): Promise<boolean> {
    const { clock, database, files } = this.#options;
    try {
      // At time 0 nothing has expired. So this deletes nothing, but fails if the database does not accept
      // writes.
      await database.collectGarbage('silence', 0);
      this.#isCatchingUp = true;
      await this.#writeBacklog();
      for (const kind of this.#kinds) {
        if (compared.has(kind)) continue;
        const now = clock.wall();
        const inFiles = (await this.#withFiles(() => files.load(kind, now))) ?? [];
        // Rows that only the database has may not fit into memory. The next start chooses among them.
        if (this.#options.collectors?.[kind] !== undefined)
          await this.#compareInPages(kind, inFiles, (after) =>
            loadPageOf(this.#options.database, kind, now, after),
          );
        else await this.#fillFiles(kind, inFiles, await database.load(kind, now));
        compared.add(kind);
      }
      await this.#writeBacklog();
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      this.#isCatchingUp = false;
      this.#outageReason = cause.message;
      return false;
    }
    // A write may have failed in the meantime.
    return compared.size === this.#kinds.size && [...this.#backlog.values()].every(({ size }) => size === 0);
  }

  async #writeBacklog(): Promise<void> {
    const { database } = this.#options;
    for (let next = this.#removed[0]; next !== undefined; next = this.#removed[0]) {
      await database.remove(next.kind, next.rows);
      this.#removed.shift();
    }
    for (const [kind, backlog] of this.#backlog) {
      while (backlog.size > 0) {
        const piece = firstOf(backlog.values(), backlogChunkRows);
        await this.#writeRows(kind, piece);
        // A row that was replaced by a newer version in the meantime stays in the backlog.
        for (const row of piece) if (backlog.get(rowIdText(row)) === row) backlog.delete(rowIdText(row));
      }
    }
  }

  /**
   * Splits a merge that the database rejects, so that one invalid row does not prevent others from being
   * stored.
   */
  async #writeRows(kind: StateKind, rows: readonly StateRow[]): Promise<void> {
    const { database, logger } = this.#options;
    try {
      await database.merge(kind, rows);
    } catch (cause) {
      if (!(cause instanceof AppError) || cause.code !== 'invalid') throw cause;
      if (rows.length === 1) {
        logger.error('The database rejected an invalid row; keeping it only in local files', {
          kind,
          err: messageOf(cause),
        });
        return;
      }
      const middle = Math.ceil(rows.length / 2);
      await this.#writeRows(kind, rows.slice(0, middle));
      await this.#writeRows(kind, rows.slice(middle));
    }
  }

  #addToBacklog(kind: StateKind, rows: readonly StateRow[]): void {
    const backlog = this.#backlog.get(kind) ?? new Map<string, StateRow>();
    this.#backlog.set(kind, backlog);
    for (const row of rows) {
      const known = backlog.get(rowIdText(row));
      if (known === undefined || replaces(row, known)) backlog.set(rowIdText(row), row);
    }
  }

  #noteFileWrite(kind: StateKind, isWritten: boolean): void {
    if (!isWritten) this.#outdatedFileKinds.add(kind);
    else if (this.#outdatedFileKinds.size > 0 && this.#outageEnd === undefined && !this.#isClosed)
      void this.#updateFiles();
  }

  /** `load` also writes to the files what only the database has. */
  async #updateFiles(): Promise<void> {
    const kinds = [...this.#outdatedFileKinds];
    this.#outdatedFileKinds.clear();
    for (const kind of kinds) {
      try {
        await this.load(kind, this.#options.clock.wall());
      } catch (cause) {
        if (!(cause instanceof AppError)) throw cause;
        this.#outdatedFileKinds.add(kind);
      }
    }
  }

  /** Returns undefined when the file operation fails. */
  async #withFiles<T>(act: () => Promise<T>): Promise<T | undefined> {
    this.#fileOperations++;
    try {
      const result = await act();
      if (this.#areFilesFailing) this.#options.logger.info('The storage folder is writable again');
      this.#areFilesFailing = false;
      return result;
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      if (!this.#areFilesFailing && !this.#isClosed) {
        this.#options.logger.warn(
          'Cannot write state to the storage folder; only the database has it. If the database is unreachable at the next start, silences and notifications may be missing. Check disk space, permissions and --storage.path',
          { err: messageOf(cause) },
        );
      }
      this.#areFilesFailing = true;
      return undefined;
    } finally {
      this.#fileOperations--;
    }
  }
}

/** With `invalid`, the rows are the problem and not the database. */
const isOutage = (cause: unknown): boolean => cause instanceof AppError && cause.code !== 'invalid';

/** The database leaves out a row of an earlier epoch, so that must not displace one of a later epoch. */
const replaces = (row: StateRow, known: StateRow): boolean =>
  row.epoch !== undefined && known.epoch !== undefined && row.epoch !== known.epoch
    ? row.epoch > known.epoch
    : compareVersions(known, row) < 0;

/** Returns those of `rows` that are missing in `known` or have an older version there. */
function missingIn(known: readonly StateRow[], rows: readonly StateRow[]): readonly StateRow[] {
  const byId = new Map(known.map((row) => [rowIdText(row), row]));
  return rows.filter((row) => {
    const other = byId.get(rowIdText(row));
    return other === undefined || compareVersions(other, row) < 0;
  });
}

/** Keeps the last row for each key. Callers put newer versions last. */
const newest = (rows: readonly StateRow[]): readonly StateRow[] => [
  ...new Map(rows.map((row) => [rowIdText(row), row])).values(),
];

function* inPieces(rows: readonly StateRow[]): Iterable<readonly StateRow[]> {
  for (let at = 0; at < rows.length; at += backlogChunkRows) yield rows.slice(at, at + backlogChunkRows);
}

function firstOf<T>(items: Iterable<T>, count: number): readonly T[] {
  const first: T[] = [];
  for (const item of items) {
    if (first.length === count) break;
    first.push(item);
  }
  return first;
}
