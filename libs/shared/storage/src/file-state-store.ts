/**
 * @module storage/file-state-store
 *
 * Keeps state rows in a folder that Alertmanager can use as well. Notification log and silences of the
 * default tenant are in Alertmanager's own snapshot files, `nflog` and `silences`. Everything else is in
 * `tocsin.state`, which Alertmanager ignores.
 *
 * Rewriting a snapshot for every merge would be too slow. So a merge is appended to `tocsin.journal` and
 * synced. Calls that arrive during a write are written together afterwards. From time to time, and when the
 * store is closed, the rows are written into the snapshot files and the journal is deleted. All rows are
 * also held in memory, with the same `bytes` that the caller passed.
 *
 * Invariants
 *  - Memory changes only after the journal was synced. If a call rejects, its rows are not stored.
 *  - Snapshot files, old journal and journal, read in this order, always give the current state. Reading a
 *    record twice is harmless, so a crash between any two steps is harmless, too.
 *  - A file that cannot be read completely is copied before it is overwritten.
 */
import { join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';
import type {
  Cancel,
  Clock,
  Logger,
  RowCollectors,
  StateKind,
  StateRow,
  StateStore,
  Timers,
} from '@tocsin/kernel';
import { diskError, nodeDisk } from './disk.ts';
import type { Disk } from './disk.ts';
import { lockFolder } from './folder-lock.ts';
import type { Unlock } from './folder-lock.ts';
import { Journal, journalName } from './journal.ts';
import { encodeRecord } from './record-file.ts';
import type { Operation } from './record-file.ts';
import { acceptedRows } from './rows.ts';
import type { RowTable } from './rows.ts';
import {
  applyOperation,
  readStateFolder,
  snapshotChunks,
  snapshotFileOf,
  snapshotFiles,
} from './state-folder.ts';
import type { DamagedFile, SnapshotFile, SnapshotSplitters, StateFolderContent } from './state-folder.ts';

export interface FileStateStoreOptions {
  /** The folder given by `--storage.path`. It is created if it is missing. */
  readonly path: string;
  readonly splitters: SnapshotSplitters;
  /** They choose the rows that are kept when the folder is opened. Not for `nflog` and `silence`. */
  readonly collectors?: RowCollectors;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The time between two snapshots (`--data.maintenance-interval`). Default: 15 minutes. */
  readonly snapshotIntervalMs?: number;
  /** Called for metrics after each snapshot of a file, with `cause` if it failed. Must not throw. */
  readonly onSnapshot?: (report: SnapshotReport) => void;
  readonly disk?: Disk;
}

export interface SnapshotReport {
  readonly file: SnapshotFile;
  readonly bytes: number;
  readonly tookMs: number;
  readonly cause?: unknown;
}

const defaultSnapshotIntervalMs = 15 * 60_000;
/**
 * When the journal is longer than this and longer than all snapshots together, snapshots are written at
 * once. The limit is large enough for 100,000 new alerts. Writing those a second time takes a second of
 * CPU, just when the process is busiest.
 */
const journalBytesMin = 64 * 1024 * 1024;
/** The pause after snapshots could not be written. Meanwhile, rows are still added to the journal. */
const snapshotRetryMs = 60_000;
/** The maximum size of one write. A single call that is larger is written on its own. */
const writeBytesMax = 16 * 1024 * 1024;
/**
 * When more than this is waiting, the disk cannot keep up, and calls are rejected with AppError `limit`.
 */
const waitingBytesMax = 1024 * 1024 * 1024;

/**
 * Opens its files on the first call. `merge` and `remove` reject with AppError `unavailable` while the disk
 * is full or read-only. Every call rejects with `precondition` when another process uses the folder.
 */
export function fileStateStore(options: FileStateStoreOptions): StateStore {
  return new FileStateStore(options);
}

interface Waiting {
  readonly operation: Operation;
  readonly record: Buffer;
  readonly resolve: () => void;
  readonly reject: (cause: unknown) => void;
}

class FileStateStore implements StateStore {
  readonly #options: FileStateStoreOptions;
  readonly #disk: Disk;
  #opened: Promise<OpenFolder> | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: FileStateStoreOptions) {
    this.#options = options;
    this.#disk = options.disk ?? nodeDisk;
  }

  async merge(kind: StateKind, rows: readonly StateRow[]): Promise<void> {
    const accepted = acceptedRows(rows);
    const folder = await this.#open();
    if (accepted.length > 0) await folder.write({ does: 'merge', kind, rows: accepted });
  }

  async load(kind: StateKind, nowMs: number): Promise<readonly StateRow[]> {
    return (await this.#open()).table.live(kind, nowMs);
  }

  async remove(kind: StateKind, rows: Parameters<StateStore['remove']>[1]): Promise<void> {
    const folder = await this.#open();
    const named = rows.map(({ key, nanos, seconds, tenant }) => ({ tenant, key, seconds, nanos }));
    if (named.length > 0) await folder.write({ does: 'remove', kind, rows: named });
  }

  async collectGarbage(kind: StateKind, nowMs: number): Promise<number> {
    return (await this.#open()).collectGarbage(kind, nowMs);
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    const folder = await this.#opened?.catch(() => undefined);
    await folder?.close();
  }

  #open(): Promise<OpenFolder> {
    if (this.#closed !== undefined) {
      return Promise.reject(new AppError('unavailable', `state store in ${this.#options.path}: closed`));
    }
    this.#opened ??= this.#openFolder().catch((cause: unknown) => {
      this.#opened = undefined;
      throw diskError(`opening the storage folder ${this.#options.path}`, cause);
    });
    return this.#opened;
  }

  async #openFolder(): Promise<OpenFolder> {
    const { clock, collectors = {}, logger, path, splitters } = this.#options;
    await this.#disk.makeFolder(path);
    const unlock = await lockFolder(path);
    try {
      const content = await readStateFolder(path, splitters, {
        disk: this.#disk,
        logger,
        nowMs: clock.wall(),
        collectors,
      });
      const folder = new OpenFolder(this.#options, this.#disk, content, unlock);
      await folder.begin();
      return folder;
    } catch (cause) {
      await unlock();
      throw cause;
    }
  }
}

/** The folder after it was read. It runs one write and one snapshot at a time. */
class OpenFolder {
  readonly table: RowTable;
  readonly #options: FileStateStoreOptions;
  readonly #disk: Disk;
  readonly #journal: Journal;
  readonly #unlock: Unlock;
  #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #writing: Promise<void> | undefined;
  readonly #chores: (() => Promise<void>)[] = [];
  /** Snapshot files that lack something that is in memory. */
  #changed: Set<SnapshotFile>;
  /** Damaged files that must be copied before anything is written. */
  readonly #damaged: DamagedFile[];
  readonly #snapshotBytes = new Map<SnapshotFile, number>();
  #snapshotting: Promise<void> | undefined;
  #isRetryPending = false;
  #cancelTimer: Cancel = () => undefined;
  #isClosing = false;

  constructor(options: FileStateStoreOptions, disk: Disk, content: StateFolderContent, unlock: Unlock) {
    this.#options = options;
    this.#disk = disk;
    this.table = content.table;
    this.#journal = new Journal(disk, options.path, content.journalBytes, content.hasOldJournal);
    this.#changed = new Set(content.changed);
    this.#damaged = [...content.damaged];
    this.#unlock = unlock;
  }

  /** Replaces damaged files at once, if the disk allows it. */
  async begin(): Promise<void> {
    if (this.#damaged.length > 0) await this.#snapshot();
    else this.#scheduleSnapshot();
  }

  write(operation: Operation): Promise<void> {
    const record = encodeRecord(operation);
    if (this.#waitingBytes + record.length > waitingBytesMax) {
      return Promise.reject(
        new AppError(
          'limit',
          `state store in ${this.#options.path}: ${this.#waitingBytes} bytes are waiting`,
        ),
      );
    }
    this.#waitingBytes += record.length;
    const written = new Promise<void>((resolve, reject) => {
      this.#waiting.push({ operation, record, resolve, reject });
    });
    this.#writing ??= this.#writeAll();
    return written;
  }

  collectGarbage(kind: StateKind, nowMs: number): number {
    // This is not written to the journal, because reading an expired row again is harmless.
    const expired = this.table.all(kind).filter(({ expiresAtMs }) => expiresAtMs <= nowMs);
    for (const { tenant } of expired) this.#changed.add(snapshotFileOf(kind, tenant));
    return this.table.collectGarbage(kind, nowMs);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#cancelTimer();
    await this.#writing;
    await this.#snapshotting;
    await this.#snapshot();
    await this.#journal.close().catch(() => undefined);
    await this.#unlock();
  }

  async #writeAll(): Promise<void> {
    // Waits for one microtask, so that calls made at the same time share the first write.
    await Promise.resolve();
    for (;;) {
      const chore = this.#chores.shift();
      if (chore !== undefined) await chore();
      else if (this.#waiting.length > 0) await this.#writeSome(this.#take());
      else break;
    }
    this.#writing = undefined;
  }

  #take(): readonly Waiting[] {
    let bytes = 0;
    let count = 0;
    for (const { record } of this.#waiting) {
      bytes += record.length;
      if (count > 0 && bytes > writeBytesMax) break;
      count++;
    }
    const taken = this.#waiting.splice(0, count);
    for (const { record } of taken) this.#waitingBytes -= record.length;
    return taken;
  }

  async #writeSome(batch: readonly Waiting[]): Promise<void> {
    try {
      const records = this.#withChanges(batch).map(({ record }) => record);
      if (records.length > 0) {
        await this.#copyDamaged();
        await this.#journal.append(records);
      }
    } catch (cause) {
      const refusal = diskError(`writing the journal in ${this.#options.path}`, cause);
      for (const { reject } of batch) reject(refusal);
      return;
    }
    for (const { operation, resolve } of batch) {
      applyOperation(this.table, operation);
      for (const { tenant } of operation.rows) this.#changed.add(snapshotFileOf(operation.kind, tenant));
      resolve();
    }
    if (this.#isJournalLong() && !this.#isRetryPending) void this.#snapshot();
  }

  /** Leaves out calls that change nothing. Gossip delivers the same rows many times. */
  #withChanges(batch: readonly Waiting[]): readonly Waiting[] {
    // After a failed write the disk may contain a change that memory does not, so nothing can be left out.
    if (this.#journal.hasInvalidTail || batch.some(({ operation }) => operation.does === 'remove'))
      return batch;
    return batch.filter(({ operation }) => {
      return (
        operation.does === 'merge' && operation.rows.some((row) => this.table.isNewer(operation.kind, row))
      );
    });
  }

  #isJournalLong(): boolean {
    let snapshotBytes = 0;
    for (const bytes of this.#snapshotBytes.values()) snapshotBytes += bytes;
    return this.#journal.size > Math.max(journalBytesMin, snapshotBytes);
  }

  #scheduleSnapshot(): void {
    this.#cancelTimer();
    if (this.#isClosing) return;
    const { snapshotIntervalMs = defaultSnapshotIntervalMs, timers } = this.#options;
    const delayMs = this.#isRetryPending ? Math.min(snapshotRetryMs, snapshotIntervalMs) : snapshotIntervalMs;
    this.#cancelTimer = timers.after(delayMs, () => void this.#snapshot());
  }

  /** Never rejects. Rows that did not get into the snapshots stay in the journal. */
  #snapshot(): Promise<void> {
    this.#snapshotting ??= this.#snapshotAll().finally(() => {
      this.#snapshotting = undefined;
      this.#scheduleSnapshot();
    });
    return this.#snapshotting;
  }

  async #snapshotAll(): Promise<void> {
    const { logger, path } = this.#options;
    const changed = this.#changed;
    if (changed.size === 0 && this.#journal.isEmpty && this.#damaged.length === 0) return;
    try {
      await this.#runBetweenWrites(async () => {
        await this.#copyDamaged();
        await this.#journal.rotate();
        this.#changed = new Set();
      });
      for (const file of snapshotFiles) {
        if (changed.has(file)) await this.#writeSnapshot(file);
      }
      await this.#journal.dropOld();
      this.#isRetryPending = false;
    } catch (cause) {
      for (const file of changed) this.#changed.add(file);
      this.#isRetryPending = true;
      logger.error(
        'Cannot write snapshots; nothing is lost, but the journal grows. Check disk space and permissions',
        {
          path,
          err: messageOf(cause),
        },
      );
    }
  }

  async #writeSnapshot(file: SnapshotFile): Promise<void> {
    const { clock, onSnapshot, path } = this.#options;
    const startedAt = clock.mono();
    const report = (bytes: number, cause?: unknown): void =>
      onSnapshot?.({
        file,
        bytes,
        tookMs: clock.mono() - startedAt,
        ...(cause === undefined ? {} : { cause }),
      });
    try {
      const bytes = await this.#disk.replace(join(path, file), snapshotChunks(file, this.table));
      this.#snapshotBytes.set(file, bytes);
      report(bytes);
    } catch (cause) {
      report(0, cause);
      throw cause;
    }
  }

  /** Runs `act` while no write is in progress. Calls that arrive meanwhile wait until it has finished. */
  #runBetweenWrites(act: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#chores.push(() => act().then(resolve, reject));
      this.#writing ??= this.#writeAll();
    });
  }

  /** Must run before anything is written. */
  async #copyDamaged(): Promise<void> {
    const { path } = this.#options;
    for (let next = this.#damaged[0]; next !== undefined; next = this.#damaged[0]) {
      await this.#disk.keepCopy(join(path, next.name), join(path, next.copyName));
      // Nothing in this journal could be read. It is deleted, so that the next start does not report it
      // again.
      if (next.name === journalName && this.#journal.size === 0)
        await this.#disk.remove(join(path, next.name));
      this.#damaged.shift();
    }
  }
}
