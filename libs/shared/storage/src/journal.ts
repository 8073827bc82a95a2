/**
 * The append-only file that makes a merge durable with one small write. While its rows are written into the
 * snapshots, a new journal takes over, so that merges do not have to wait.
 */
import { join } from 'node:path';
import type { Disk, DiskFile } from './disk.ts';
import { recordFileHeader } from './record-file.ts';

export const journalName = 'tocsin.journal';
/**
 * The previous journal, whose records are being written into the snapshots. It is read before the current
 * one.
 */
export const oldJournalName = 'tocsin.journal.old';

export class Journal {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #oldPath: string;
  #file: DiskFile | undefined;
  /**
   * Everything up to here was written successfully. Anything after it is cut off before the next record.
   */
  #validBytes: number;
  #hasOld: boolean;
  #hasInvalidTail = false;

  constructor(disk: Disk, folder: string, validBytes: number, hasOld: boolean) {
    this.#disk = disk;
    this.#path = join(folder, journalName);
    this.#oldPath = join(folder, oldJournalName);
    this.#validBytes = validBytes;
    this.#hasOld = hasOld;
  }

  get size(): number {
    return this.#validBytes;
  }

  /** The file may end with a record whose write was reported as failed. The next `append` cuts it off. */
  get hasInvalidTail(): boolean {
    return this.#hasInvalidTail;
  }

  get isEmpty(): boolean {
    return this.#validBytes <= recordFileHeader.length && !this.#hasOld;
  }

  /**
   * Resolves when all records are on the disk. If it rejects, none of them counts, and the next call
   * overwrites them.
   */
  async append(records: readonly Buffer[]): Promise<void> {
    const header = this.#validBytes === 0 ? [recordFileHeader] : [];
    const bytes = Buffer.concat([...header, ...records]);
    try {
      this.#file ??= await this.#disk.openAt(this.#path, this.#validBytes);
      await this.#file.append(bytes);
      this.#validBytes += bytes.length;
      this.#hasInvalidTail = false;
    } catch (cause) {
      await this.#abandonFile();
      throw cause;
    }
  }

  /** Renames the current journal to the old one, unless an old one still exists. */
  async rotate(): Promise<void> {
    if (this.#hasOld || this.#validBytes === 0) return;
    await this.close();
    await this.#disk.rename(this.#path, this.#oldPath);
    this.#hasOld = true;
    this.#validBytes = 0;
  }

  /** Call this when the snapshots contain all records of the old journal. */
  async dropOld(): Promise<void> {
    if (!this.#hasOld) return;
    await this.#disk.remove(this.#oldPath);
    this.#hasOld = false;
  }

  /** Cuts off a half-written record at once, which frees space on a full disk. */
  async #abandonFile(): Promise<void> {
    await this.close().catch(() => undefined);
    const file = await this.#disk.openAt(this.#path, this.#validBytes).catch(() => undefined);
    this.#hasInvalidTail = file === undefined;
    await file?.close().catch(() => undefined);
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}
