/**
 * @module storage/append-only/file-store
 *
 * The append-only store in files, for the ledger of an alertmanager without a database. Each kind has files of up to
 * 4 MiB and one day. The name of a file is the time of its first line, so a search only reads the files of its period.
 *
 * Tenants share the files. Each line begins with its tenant, and the old files
 * are written again without the lines of a tenant that is above its limit. Nothing is appended while less than a
 * tenth of the disk is free, because the notification log needs that space.
 */
import { join } from 'node:path';
import {
  AppError,
  episodesCutLine,
  isWantedEntry,
  type AnyEntryQuery,
  type AppendOnlyStore,
} from '@tocsin/kernel';
import type { EntryQuery, FoundEntry, LedgerAttempt, LedgerKind, StoredEntry, WallMs } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { diskError, nodeDisk, type Disk, type DiskFile } from '../disk.ts';
import { bytesOfLines, linesContaining } from './lines.ts';

const MIB = 1024 * 1024;
const FREE_SHARE_MIN = 0.1;

interface Limits {
  readonly fileBytesMax: number;
  /** The limits for each tenant. The file that is being written is not counted. */
  readonly bytesMax: Readonly<Record<LedgerKind, number>>;
}

const defaultLimits: Limits = {
  fileBytesMax: 4 * MIB,
  bytesMax: {
    attempts: 256 * MIB,
    messages: 128 * MIB,
    decisions: 64 * MIB,
    episodes: 64 * MIB,
    receivers: 8 * MIB,
  },
};

interface LedgerFile {
  readonly name: string;
  readonly kind: LedgerKind;
  /** The time of the first line. */
  readonly startsAt: WallMs;
  bytes: number;
  /** The bytes of each tenant, as `tenantOf` names it. They are counted when they are first needed. */
  shares?: Map<string, number> | undefined;
}

const NAME = /^(\d{1,15})\.(attempts|messages|decisions|episodes|receivers)$/;
const DAY_MS = 24 * 3_600_000;

/** Creates the folder on first use. */
export const fileAppendOnlyStore = (
  folder: string,
  limits: Limits = defaultLimits,
  disk: Disk = nodeDisk,
): AppendOnlyStore<LedgerKind> => new FileStore(folder, limits, disk);

class FileStore implements AppendOnlyStore<LedgerKind> {
  readonly #folder: string;
  readonly #limits: Limits;
  readonly #disk: Disk;
  /** Oldest first. */
  #files: LedgerFile[] = [];
  #opening: Promise<void> | undefined;
  readonly #written = new Map<LedgerKind, { readonly file: LedgerFile; readonly handle: DiskFile }>();
  /** The lines that say whose episodes the size limit has deleted, by tenant, until they are written. */
  readonly #cutLines = new Map<string, string>();

  constructor(folder: string, limits: Limits, disk: Disk) {
    this.#folder = folder;
    this.#limits = limits;
    this.#disk = disk;
  }

  async append<K extends LedgerKind>(kind: K, entries: readonly StoredEntry<K>[]): Promise<void> {
    if (entries[0] === undefined) return;
    await this.#ready();
    if ((await this.#try('checking the free space', this.#disk.freeShare(this.#folder))) < FREE_SHARE_MIN)
      throw new AppError('limit', `less than ${FREE_SHARE_MIN * 100} % of the disk is free`);
    const { file, handle } = await this.#fileFor(kind, entries[0].at);
    const cutLines = kind === 'episodes' ? this.#cutLines : new Map<string, string>();
    const bytes = bytesOfLines([...cutLines.values(), ...entries.flatMap((entry) => linesOf(kind, entry))]);
    try {
      await handle.append(bytes);
      file.bytes += bytes.length;
      cutLines.clear();
    } catch (cause) {
      // Nobody knows how much was written. Readers skip a torn line, and the next write starts a new file.
      file.bytes = Math.max(file.bytes, this.#limits.fileBytesMax);
      await this.#close(kind).catch(() => undefined);
      throw diskError(`writing ${join(this.#folder, file.name)}`, cause);
    }
  }

  async *search<K extends LedgerKind>(kind: K, query: EntryQuery<K>): AsyncIterable<FoundEntry<K>> {
    const { from = 0, limit, tenant, texts, to = Infinity }: AnyEntryQuery = query;
    const prefix = JSON.stringify(tenant);
    const needles = texts ?? [needleOf(query)];
    // A write that was reported as failed may have succeeded. Its lines are then stored twice.
    const keys = new Set<string>();
    await this.#ready();
    for (const file of this.#files.toReversed()) {
      if (file.kind !== kind || file.startsAt > to) continue;
      const lines = linesContaining(await this.#read(file), needles).filter(
        (line) => tenantOf(line) === prefix,
      );
      if (texts !== undefined) yield { lines: lines.map((line) => line.slice(prefix.length)) };
      else
        for (const line of lines.toReversed()) {
          const entry = attemptOf(line);
          if (entry === undefined || !isWantedEntry(entry, query) || keys.has(keyOf(entry))) continue;
          yield entry;
          if (keys.add(keyOf(entry)).size === limit) return;
        }
      if (file.startsAt < from) return;
    }
  }

  /** Goes by whole files, so lines remain for up to a day longer. */
  async trim(kind: LedgerKind, before: WallMs, tenant?: string): Promise<void> {
    await this.#ready();
    for (const file of this.#files)
      if (file.kind === kind && file.startsAt + DAY_MS <= before)
        await (tenant === undefined ? this.#remove(file) : this.#removeTenant(file, JSON.stringify(tenant)));
  }

  async close(): Promise<void> {
    for (const kind of this.#written.keys()) await this.#close(kind);
  }

  #ready(): Promise<void> {
    this.#opening ??= this.#open().catch((cause: unknown) => {
      this.#opening = undefined;
      throw diskError(`opening ${this.#folder}`, cause);
    });
    return this.#opening;
  }

  async #open(): Promise<void> {
    await this.#disk.makeFolder(this.#folder);
    const files = (await this.#disk.list(this.#folder)).flatMap(({ bytes, name }): readonly LedgerFile[] => {
      const [, startsAt, kind] = NAME.exec(name) ?? [];
      return kind === undefined
        ? []
        : [{ name, bytes, startsAt: Number(startsAt), kind: kind as LedgerKind }];
    });
    this.#files = files.toSorted((left, right) => left.startsAt - right.startsAt);
  }

  /** A file that was deleted meanwhile is empty. */
  async #read({ name }: LedgerFile): Promise<Buffer> {
    const path = join(this.#folder, name);
    return (await this.#try(`reading ${path}`, this.#disk.read(path))) ?? Buffer.alloc(0);
  }

  async #fileFor(
    kind: LedgerKind,
    at: WallMs,
  ): Promise<{ readonly file: LedgerFile; readonly handle: DiskFile }> {
    const current = this.#written.get(kind);
    const hasCapacity = ({ bytes, startsAt }: LedgerFile): boolean =>
      bytes < this.#limits.fileBytesMax && at < startsAt + DAY_MS;
    if (current !== undefined && hasCapacity(current.file)) return current;
    await this.#close(kind);
    await this.#shrink(kind, at);
    const last = this.#files.findLast((file) => file.kind === kind);
    const isContinued = current === undefined && last !== undefined && hasCapacity(last);
    // Names must increase, even if the clock was set back.
    const startsAt = Math.max(Math.floor(at), (last?.startsAt ?? 0) + 1);
    const file = isContinued ? last : { name: `${startsAt}.${kind}`, kind, startsAt, bytes: 0 };
    const path = join(this.#folder, file.name);
    const handle = await this.#try(`opening ${path}`, this.#disk.openAt(path, file.bytes));
    if (isContinued) {
      // The last line may be torn. It must not damage the next one.
      await this.#try(`writing ${path}`, handle.append(encodeUtf8('\n')));
      file.bytes++;
      file.shares = undefined;
    } else this.#files.push(file);
    const opened = { file, handle };
    this.#written.set(kind, opened);
    return opened;
  }

  async #close(kind: LedgerKind): Promise<void> {
    const { handle } = this.#written.get(kind) ?? {};
    this.#written.delete(kind);
    await handle?.close();
  }

  /** Deletes the oldest lines of each tenant that is above its limit. */
  async #shrink(kind: LedgerKind, now: WallMs): Promise<void> {
    const bytesMax = this.#limits.bytesMax[kind];
    const files = this.#files.filter((file) => file.kind === kind);
    if (files.reduce((sum, { bytes }) => sum + bytes, 0) <= bytesMax) return;
    const sums = new Map<string, number>();
    for (const [index, file] of [...files.entries()].toReversed())
      for (const [tenant, bytes] of await this.#sharesOf(file)) {
        const sum = (sums.get(tenant) ?? 0) + bytes;
        sums.set(tenant, sum);
        if (sum <= bytesMax) continue;
        if (kind === 'episodes' && sum - bytes <= bytesMax)
          this.#cutLines.set(tenant, tenant + episodesCutLine(files[index + 1]?.startsAt ?? Math.floor(now)));
        await this.#removeTenant(file, tenant);
      }
  }

  async #sharesOf(file: LedgerFile): Promise<Map<string, number>> {
    if (file.shares !== undefined) return file.shares;
    const shares = new Map<string, number>();
    for (const line of linesContaining(await this.#read(file), [''])) {
      const tenant = tenantOf(line);
      if (tenant !== undefined) shares.set(tenant, (shares.get(tenant) ?? 0) + Buffer.byteLength(line) + 1);
    }
    return (file.shares = shares);
  }

  async #removeTenant(file: LedgerFile, tenant: string): Promise<void> {
    if (this.#written.get(file.kind)?.file === file) await this.#close(file.kind);
    const shares = await this.#sharesOf(file);
    if (!shares.has(tenant)) return;
    if (shares.size === 1) return this.#remove(file);
    const path = join(this.#folder, file.name);
    const kept = linesContaining(await this.#read(file), ['']).filter((line) => tenantOf(line) !== tenant);
    file.bytes = await this.#try(`writing ${path}`, this.#disk.replace(path, [bytesOfLines(kept)]));
    shares.delete(tenant);
  }

  async #remove(file: LedgerFile): Promise<void> {
    const path = join(this.#folder, file.name);
    if (this.#written.get(file.kind)?.file === file) await this.#close(file.kind);
    this.#files = this.#files.filter((each) => each !== file);
    await this.#try(`deleting ${path}`, this.#disk.remove(path));
  }

  #try<T>(doing: string, work: Promise<T>): Promise<T> {
    return work.catch((cause: unknown) => {
      throw diskError(doing, cause);
    });
  }
}

/** A line of a topic is `"TENANT"JSON`. Any other is `{"tenant":…,"attempt":…}`, with `text` for a message. */
function linesOf(kind: LedgerKind, entry: StoredEntry<LedgerKind>): readonly string[] {
  if ('lines' in entry) {
    const prefix = JSON.stringify(entry.tenant);
    return entry.lines.map((line) => prefix + line);
  }
  const { tenant, text, ...attempt } = entry as StoredEntry<'messages'>;
  return [JSON.stringify({ tenant, attempt, text: kind === 'messages' ? text : undefined })];
}

/** Returns the tenant as a JSON string, or undefined for a line that was torn at its beginning. */
const tenantOf = (line: string): string | undefined => /^(?:\{"tenant":)?("(?:[^"\\]|\\.)*")/.exec(line)?.[1];

/** Returns undefined for a line that was not completely written. */
function attemptOf(line: string): LedgerAttempt | undefined {
  try {
    const { attempt, ...rest } = JSON.parse(line) as { readonly attempt: LedgerAttempt };
    return { ...rest, ...attempt };
  } catch {
    return undefined;
  }
}

const keyOf = ({ at, notificationId, replica }: LedgerAttempt): string =>
  JSON.stringify([notificationId, replica, at]);

/** Returns a text that every wanted line contains, so that the others need not be parsed. */
const needleOf = ({ fingerprint, notificationId, receiver }: AnyEntryQuery): string =>
  notificationId === undefined
    ? JSON.stringify(fingerprint ?? receiver ?? '').slice(1, -1)
    : `"notificationId":${JSON.stringify(notificationId).slice(0, -1)}`;
