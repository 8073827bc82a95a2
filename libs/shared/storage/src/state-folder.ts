/**
 * Reads the rows back from the files of a storage folder. A damaged file never prevents a start: everything
 * that can be read is used, and the caller learns which files it has to copy before it writes.
 */
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { AppError, messageOf } from '@tocsin/kernel';
import type { Logger, RowCollector, RowCollectors, StateKind, StateRow } from '@tocsin/kernel';
import { nodeDisk, type Disk } from './disk.ts';
import { journalName, oldJournalName } from './journal.ts';
import {
  encodeRecord,
  firstRecordBytes,
  headerOfEarlierBuilds,
  intactBytes,
  isRecordFile,
  readRecordFile,
  recordFileHeader,
} from './record-file.ts';
import type { Operation } from './record-file.ts';
import { RowTable, acceptedRows, stateKinds } from './rows.ts';
import type { StoredKind } from './rows.ts';
import { delimited, readSnapshot } from './snapshot-file.ts';
import type { SnapshotSplitter } from './snapshot-file.ts';

/** Alertmanager has the first two as well. */
export type SnapshotFile = 'nflog' | 'silences' | 'tocsin.state';
export const snapshotFiles: readonly SnapshotFile[] = ['nflog', 'silences', 'tocsin.state'];

/** Split the entries of Alertmanager's files, which are encoded like gossip messages. */
export interface SnapshotSplitters {
  readonly nflog: SnapshotSplitter;
  readonly silence: SnapshotSplitter;
}

/** Alertmanager has no tenants, so its files belong to the default tenant. */
const defaultTenant = '';
const writtenChunkBytes = 1024 * 1024;
/** Record files are read in parts, because they may be larger than the memory. Other work runs between two parts. */
const readPartBytes = 512 * 1024;
const rowsInTurn = 20_000;

export function snapshotFileOf(kind: StoredKind, tenant: string): SnapshotFile {
  if (tenant !== defaultTenant) return 'tocsin.state';
  if (kind === 'nflog') return 'nflog';
  return kind === 'silence' ? 'silences' : 'tocsin.state';
}

/** Yields the content of a snapshot file in chunks of about 1 MiB. */
export function snapshotChunks(file: SnapshotFile, table: RowTable): Iterable<Uint8Array> {
  if (file === 'tocsin.state') return inChunks(stateRecords(table));
  const kind = file === 'nflog' ? 'nflog' : 'silence';
  return inChunks(delimited(table.all(kind).filter(({ tenant }) => tenant === defaultTenant)));
}

function* stateRecords(table: RowTable): Iterable<Uint8Array> {
  yield recordFileHeader;
  for (const kind of table.kinds) {
    for (const row of table.all(kind)) {
      // Each row is a record of its own, so that a damaged byte costs only one row.
      if (snapshotFileOf(kind, row.tenant) === 'tocsin.state')
        yield encodeRecord({ does: 'merge', kind, rows: [row] });
    }
  }
}

function* inChunks(pieces: Iterable<Uint8Array>): Iterable<Uint8Array> {
  let chunk: Uint8Array[] = [];
  let bytes = 0;
  for (const piece of pieces) {
    chunk.push(piece);
    bytes += piece.length;
    if (bytes < writtenChunkBytes) continue;
    yield Buffer.concat(chunk);
    chunk = [];
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(chunk);
}

export interface DamagedFile {
  readonly name: string;
  readonly copyName: string;
}

export interface StateFolderContent {
  readonly table: RowTable;
  /** The valid length of the journal, where new records can be appended. */
  readonly journalBytes: number;
  readonly hasOldJournal: boolean;
  /** Snapshot files that are damaged or lack rows of the journals. */
  readonly changed: ReadonlySet<SnapshotFile>;
  readonly damaged: readonly DamagedFile[];
}

interface ReadContext {
  readonly disk: Disk;
  readonly logger: Logger;
  /** Used in the names of copies of damaged files. */
  readonly nowMs: number;
  readonly collectors: RowCollectors;
}

/** Only earlier builds kept edited rules in this file. A scheduler may have written no other. */
const EARLIER_RULES = 'rules.jsonl';

/**
 * Rejects with AppError `precondition` if an earlier build has written the folder. Services call this before they
 * write anything to it. A folder of Prometheus Alertmanager has none of these files.
 */
export async function refuseEarlierFolder(path: string): Promise<void> {
  for (const name of ['tocsin.state', oldJournalName, journalName, EARLIER_RULES]) {
    // The store reports files that cannot be read, and with a database the service runs without them.
    const header = await nodeDisk
      .readPart(join(path, name), 0, recordFileHeader.length)
      .catch(() => undefined);
    if (header !== undefined && (name === EARLIER_RULES || header.equals(headerOfEarlierBuilds)))
      throw new AppError(
        'precondition',
        `the folder ${path} was written by an earlier build of Tocsin (see its file ${name}), and this build cannot use it. ` +
          'Nothing in it was changed. Set --storage.path to an empty folder; you may copy the files silences and nflog into it',
      );
  }
}

/** Rejects only when an existing file cannot be read at all, because of permissions or a failing disk. */
export async function readStateFolder(
  path: string,
  splitters: SnapshotSplitters,
  context: ReadContext,
): Promise<StateFolderContent> {
  const reading = new FolderReading(path, context);
  await reading.snapshot('nflog', 'nflog', splitters.nflog);
  await reading.snapshot('silences', 'silence', splitters.silence);
  await reading.records('tocsin.state');
  const oldJournal = await reading.records(oldJournalName);
  const journal = await reading.records(journalName);
  await reading.finish();
  const { changed, damaged, table } = reading;
  // This release never asks for rows of kinds that it does not know, so expired ones are dropped here.
  for (const kind of table.kinds.slice(stateKinds.length)) table.collectGarbage(kind, context.nowMs);
  return { table, journalBytes: journal.validBytes, hasOldJournal: oldJournal.isPresent, changed, damaged };
}

class FolderReading {
  readonly table = new RowTable();
  readonly changed = new Set<SnapshotFile>();
  readonly damaged: DamagedFile[] = [];
  readonly #path: string;
  readonly #context: ReadContext;
  readonly #collectors: ReadonlyMap<StoredKind, RowCollector>;

  constructor(path: string, context: ReadContext) {
    this.#path = path;
    this.#context = context;
    this.#collectors = new Map(
      Object.entries(context.collectors).map(([kind, create]) => [kind as StateKind, create()]),
    );
  }

  async snapshot(file: 'nflog' | 'silences', kind: StateKind, split: SnapshotSplitter): Promise<void> {
    const blob = await this.#context.disk.read(join(this.#path, file));
    if (blob === undefined) return;
    const { damage, entries, lostEntries } = readSnapshot(blob, (part) => asRows(split(part)));
    for (const entry of entries) this.table.put(kind, { ...entry, tenant: defaultTenant });
    if (damage === undefined) return;
    this.changed.add(file);
    this.#noteDamage(file, { kept_rows: entries.length, lost_entries: lostEntries, err: messageOf(damage) });
  }

  async records(
    name: 'tocsin.state' | typeof journalName | typeof oldJournalName,
  ): Promise<{ readonly isPresent: boolean; readonly validBytes: number }> {
    const header = await this.#context.disk.readPart(join(this.#path, name), 0, recordFileHeader.length);
    if (header === undefined) return { isPresent: false, validBytes: 0 };
    if (!isRecordFile(header)) {
      if (name === 'tocsin.state') this.changed.add(name);
      this.#noteDamage(name, { kept_rows: 0, err: 'not a state file, or one of a newer release' });
      return { isPresent: true, validBytes: 0 };
    }
    let validBytes = header.length < recordFileHeader.length ? 0 : header.length;
    let tornBytes = header.length - validBytes;
    let unreadable = 0;
    let rows = 0;
    while (validBytes > 0 && tornBytes === 0) {
      const { part, until } = await this.#nextPart(name, validBytes);
      if (part.length === 0) break;
      const content = readRecordFile(part, 0, until);
      for (const operation of content.operations) {
        this.#apply(operation, name === 'tocsin.state');
        rows += operation.rows.length;
      }
      validBytes += content.validBytes;
      unreadable += content.unreadable;
      if (content.isTorn) tornBytes = part.length - content.validBytes;
    }
    if (unreadable > 0) {
      if (name === 'tocsin.state') this.changed.add(name);
      this.#noteDamage(name, { kept_rows: rows, err: `${unreadable} places cannot be read` });
    }
    if (tornBytes > 0) {
      this.#context.logger.warn(
        'Dropped an incomplete record at the end of a state file, which a crash leaves behind. Nothing to do',
        {
          file: join(this.#path, name),
          kept_rows: rows,
          dropped_bytes: tornBytes,
        },
      );
      if (name === 'tocsin.state') this.changed.add(name);
    }
    return { isPresent: true, validBytes };
  }

  /** Adds the rows that the collectors have kept. The others are gone from the files after the next snapshot. */
  async finish(): Promise<void> {
    for (const [kind, collector] of this.#collectors) {
      for (const [index, row] of collector.finish().entries()) {
        if (index % rowsInTurn === 0) await setImmediate();
        this.table.put(kind, row);
      }
    }
  }

  /** Returns the next bytes of a record file, and the position in them at which reading must stop. */
  async #nextPart(name: string, from: number): Promise<{ readonly part: Buffer; readonly until: number }> {
    const read = async (length: number): Promise<Buffer> =>
      (await this.#context.disk.readPart(join(this.#path, name), from, length)) ?? Buffer.alloc(0);
    let part = await read(readPartBytes);
    if (firstRecordBytes(part) > readPartBytes) part = await read(firstRecordBytes(part));
    const until = intactBytes(part);
    // After damage, the next intact record may be anywhere in the rest of the file. Only that one is decoded.
    return until > 0 ? { part, until } : { part: await read(Infinity), until: 1 };
  }

  #apply(operation: Operation, isInSnapshot: boolean): void {
    const collector = this.#collectors.get(operation.kind);
    if (collector === undefined) applyOperation(this.table, operation);
    else if (operation.does === 'merge') for (const row of operation.rows) collector.put(row);
    else for (const row of operation.rows) collector.remove(row);
    if (isInSnapshot) return;
    for (const { tenant } of operation.rows) this.changed.add(snapshotFileOf(operation.kind, tenant));
  }

  #noteDamage(name: string, facts: Readonly<Record<string, unknown>>): void {
    const { logger, nowMs } = this.#context;
    const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');
    const copyName = `${name}.corrupt-${time}`;
    this.damaged.push({ name, copyName });
    logger.error(
      'A state file is damaged; using all entries that can be read, and keeping a copy of the file. ' +
        'Peers send the missing entries. If there are none, stop this process and restore a backup. You may delete the copy',
      { file: join(this.#path, name), copy: join(this.#path, copyName), ...facts },
    );
  }
}

/** Copies the bytes, because a view of one entry would keep the whole file in memory. */
const asRows = (entries: ReturnType<SnapshotSplitter>): readonly StateRow[] =>
  acceptedRows(
    entries.map((entry) => ({ ...entry, tenant: defaultTenant, bytes: new Uint8Array(entry.bytes) })),
  );

export function applyOperation(table: RowTable, operation: Operation): void {
  if (operation.does === 'merge') for (const row of operation.rows) table.put(operation.kind, row);
  else for (const row of operation.rows) table.remove(operation.kind, row);
}
