/**
 * @module storage/file-ledger-store
 *
 * Stores the attempts to notify people in files, for replicas without a database. Attempts are lines of JSON in
 * files of up to 4 MiB and one day. Their messages are in files of their own, because they are deleted earlier and are
 * much larger. The name of a file is the time of its first line, so a query only reads the files of its period.
 *
 * The folder never becomes larger than its limit: the oldest messages are deleted first, then the oldest attempts.
 * Each topic has files of its own and a share of the limit, so that a flood of decisions cannot displace the attempts.
 * Nothing is written while less than a tenth of the disk is free, because the notification log needs that space.
 */
import { join } from 'node:path';
import {
  AppError,
  type LedgerAttempt,
  type LedgerMessage,
  type LedgerQuery,
  type LedgerStore,
  type LedgerLines,
  type LedgerTopic,
  type LineSearch,
  type WallMs,
} from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { diskError, nodeDisk, type Disk, type DiskFile } from './disk.ts';
import { bytesOfLines, linesContaining } from './lines.ts';

interface LedgerLimits {
  readonly fileBytesMax: number;
  readonly folderBytesMax: number;
  readonly freeShareMin: number;
}

const ledgerLimits: LedgerLimits = {
  fileBytesMax: 4 * 1024 * 1024,
  folderBytesMax: 256 * 1024 * 1024,
  freeShareMin: 0.1,
};

type Content = 'attempts' | 'messages' | LedgerTopic;

const TOPIC_SHARES: Readonly<Record<LedgerTopic, number>> = {
  decisions: 1 / 4,
  episodes: 1 / 4,
  receivers: 1 / 32,
};

interface LedgerFile {
  readonly name: string;
  readonly content: Content;
  /** The time of the first line. */
  readonly startsAt: WallMs;
  bytes: number;
}

/** A line of a file. `text` is only present for messages. */
interface Line {
  readonly tenant: string;
  readonly attempt: LedgerAttempt;
  readonly text?: string;
}

const NAME = /^(\d{1,15})\.(attempts|messages|decisions|episodes|receivers)$/;
const MESSAGES_MAX = 100;
const DAY_MS = 24 * 3_600_000;

/** Creates the folder on first use. */
export const fileLedgerStore = (
  folder: string,
  limits: Partial<LedgerLimits> = {},
  disk: Disk = nodeDisk,
): LedgerStore => new FileLedger(folder, { ...ledgerLimits, ...limits }, disk);

class FileLedger implements LedgerStore {
  readonly #folder: string;
  readonly #limits: LedgerLimits;
  readonly #disk: Disk;
  /** Oldest first. */
  #files: LedgerFile[] = [];
  #opening: Promise<void> | undefined;
  readonly #written = new Map<Content, { readonly file: LedgerFile; readonly handle: DiskFile }>();

  constructor(folder: string, limits: LedgerLimits, disk: Disk) {
    this.#folder = folder;
    this.#limits = limits;
    this.#disk = disk;
  }

  async append(tenant: string, messages: readonly LedgerMessage[]): Promise<void> {
    const [first] = messages;
    if (first === undefined) return;
    await this.#checkFreeSpace();
    const head = `{"tenant":${JSON.stringify(tenant)},"attempt":`;
    const attemptLines: string[] = [];
    const messageLines: string[] = [];
    for (const { attempt, text } of messages) {
      const start = head + JSON.stringify(attempt);
      attemptLines.push(`${start}}`);
      if (text !== '') messageLines.push(`${start},"text":${JSON.stringify(text)}}`);
    }
    // Messages first: an attempt whose message is missing looks complete, a message without its attempt is harmless.
    await this.#write('messages', first.attempt.at, messageLines);
    await this.#write('attempts', first.attempt.at, attemptLines);
    await this.#shrink();
  }

  async appendLines(tenant: string, { at, lines, topic }: LedgerLines): Promise<void> {
    await this.#checkFreeSpace();
    const prefix = JSON.stringify(tenant);
    await this.#write(
      topic,
      at,
      lines.map((line) => prefix + line),
    );
    await this.#shrink(topic);
    await this.#shrink();
  }

  async *searchLines(tenant: string, { from, texts, topic }: LineSearch): AsyncIterable<readonly string[]> {
    const prefix = JSON.stringify(tenant);
    for await (const bytes of this.#read(topic, { from, to: Infinity }))
      yield linesContaining(bytes, texts)
        .filter((line) => line.startsWith(prefix))
        .map((line) => line.slice(prefix.length));
  }

  async query(tenant: string, query: LedgerQuery): Promise<readonly LedgerAttempt[]> {
    const needle =
      query.notificationId === undefined
        ? JSON.stringify(query.fingerprint ?? query.receiver ?? '').slice(1, -1)
        : idText(query.notificationId);
    const found = new Map<string, LedgerAttempt>();
    for await (const { attempt } of this.#lines('attempts', tenant, needle, query)) {
      if (isWanted(attempt, query)) found.set(keyOf(attempt), attempt);
      if (found.size === query.limit) break;
    }
    return [...found.values()];
  }

  async messages(tenant: string, notificationId: string): Promise<readonly LedgerMessage[]> {
    const found = new Map<string, LedgerMessage>();
    const always = { from: -Infinity, to: Infinity };
    for await (const { attempt, text = '' } of this.#lines(
      'messages',
      tenant,
      idText(notificationId),
      always,
    )) {
      if (attempt.notificationId.startsWith(notificationId)) found.set(keyOf(attempt), { attempt, text });
      if (found.size === MESSAGES_MAX) break;
    }
    return [...found.values()];
  }

  async dropBefore(attempts: WallMs, messages: WallMs): Promise<void> {
    await this.dropLinesBefore('attempts', attempts);
    await this.dropLinesBefore('messages', messages);
  }

  /** Deletes whole files, so lines remain for up to a day longer. */
  async dropLinesBefore(content: Content, at: WallMs): Promise<void> {
    await this.#ready();
    for (const file of this.#files)
      if (file.content === content && file.startsAt + DAY_MS <= at) await this.#remove(file);
  }

  async close(): Promise<void> {
    for (const content of this.#written.keys()) await this.#close(content);
  }

  async #checkFreeSpace(): Promise<void> {
    await this.#ready();
    const { freeShareMin } = this.#limits;
    if ((await this.#try('checking the free space', this.#disk.freeShare(this.#folder))) < freeShareMin)
      throw new AppError('limit', `less than ${freeShareMin * 100} % of the disk is free`);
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
      const [, startsAt, content] = NAME.exec(name) ?? [];
      return content === undefined
        ? []
        : [{ name, bytes, startsAt: Number(startsAt), content: content as Content }];
    });
    this.#files = files.toSorted((left, right) => left.startsAt - right.startsAt);
  }

  /** Reads lines, newest first. Lines that do not contain `needle` are skipped without parsing them. */
  async *#lines(
    content: Content,
    tenant: string,
    needle: string,
    period: Pick<LedgerQuery, 'from' | 'to'>,
  ): AsyncGenerator<Line> {
    for await (const bytes of this.#read(content, period)) {
      for (const text of linesContaining(bytes, [needle])) {
        const line = parsed(text);
        if (line?.tenant === tenant) yield line;
      }
    }
  }

  /** Reads the files of a period, newest first. */
  async *#read(content: Content, { from, to }: Pick<LedgerQuery, 'from' | 'to'>): AsyncGenerator<Buffer> {
    await this.#ready();
    for (const file of this.#files.toReversed()) {
      if (file.content !== content || file.startsAt > to) continue;
      const path = join(this.#folder, file.name);
      const bytes = await this.#try(`reading ${path}`, this.#disk.read(path));
      // The file may have been deleted meanwhile.
      if (bytes !== undefined) yield bytes;
      if (file.startsAt < from) return;
    }
  }

  async #write(content: Content, at: WallMs, lines: readonly string[]): Promise<void> {
    if (lines.length === 0) return;
    const bytes = bytesOfLines(lines);
    const { file, handle } = await this.#fileFor(content, at);
    try {
      await handle.append(bytes);
      file.bytes += bytes.length;
    } catch (cause) {
      // Nobody knows how much was written. Readers skip a torn line, and the next write starts a new file.
      file.bytes = Math.max(file.bytes, this.#limits.fileBytesMax);
      await this.#close(content).catch(() => undefined);
      throw diskError(`writing ${join(this.#folder, file.name)}`, cause);
    }
  }

  async #fileFor(
    content: Content,
    at: WallMs,
  ): Promise<{ readonly file: LedgerFile; readonly handle: DiskFile }> {
    const current = this.#written.get(content);
    const hasCapacity = ({ bytes, startsAt }: LedgerFile): boolean =>
      bytes < this.#limits.fileBytesMax && at < startsAt + DAY_MS;
    if (current !== undefined && hasCapacity(current.file)) return current;
    await this.#close(content);
    const last = this.#files.findLast((file) => file.content === content);
    const isContinued = current === undefined && last !== undefined && hasCapacity(last);
    // Names must increase, even if the clock was set back.
    const startsAt = Math.max(Math.floor(at), (last?.startsAt ?? 0) + 1);
    const file = isContinued ? last : { name: `${startsAt}.${content}`, content, startsAt, bytes: 0 };
    const path = join(this.#folder, file.name);
    const handle = await this.#try(`opening ${path}`, this.#disk.openAt(path, file.bytes));
    if (isContinued) {
      // The last line may be torn. It must not damage the next one.
      await this.#try(`writing ${path}`, handle.append(encodeUtf8('\n')));
      file.bytes++;
    } else this.#files.push(file);
    const opened = { file, handle };
    this.#written.set(content, opened);
    return opened;
  }

  async #close(content: Content): Promise<void> {
    const { handle } = this.#written.get(content) ?? {};
    this.#written.delete(content);
    await handle?.close();
  }

  /** Deletes old files until a topic, or the whole folder, is within its limit. */
  async #shrink(topic?: LedgerTopic): Promise<void> {
    const bytesMax = this.#limits.folderBytesMax * (topic === undefined ? 1 : TOPIC_SHARES[topic]);
    for (;;) {
      const files = this.#files.filter(({ content }) => topic === undefined || content === topic);
      if (files.reduce((sum, { bytes }) => sum + bytes, 0) <= bytesMax) return;
      const closed = files.filter((file) => this.#written.get(file.content)?.file !== file);
      const oldest = closed.find(({ content }) => content === 'messages') ?? closed[0];
      if (oldest === undefined) return;
      await this.#remove(oldest);
    }
  }

  async #remove(file: LedgerFile): Promise<void> {
    const path = join(this.#folder, file.name);
    if (this.#written.get(file.content)?.file === file) await this.#close(file.content);
    this.#files = this.#files.filter((each) => each !== file);
    await this.#try(`deleting ${path}`, this.#disk.remove(path));
  }

  #try<T>(doing: string, work: Promise<T>): Promise<T> {
    return work.catch((cause: unknown) => {
      throw diskError(doing, cause);
    });
  }
}

/** A write that was reported as failed may have succeeded. Its lines are then stored twice, with the same key. */
const keyOf = ({ at, notificationId, replica }: LedgerAttempt): string =>
  JSON.stringify([notificationId, replica, at]);

/** How a line contains the ID of a notification, or its beginning. */
const idText = (id: string): string => `"notificationId":${JSON.stringify(id).slice(0, -1)}`;

/** Undefined for a line that was not completely written. */
function parsed(text: string): Line | undefined {
  try {
    return text === '' ? undefined : (JSON.parse(text) as Line);
  } catch {
    return undefined;
  }
}

const isWanted = (attempt: LedgerAttempt, query: LedgerQuery): boolean =>
  attempt.at >= query.from &&
  attempt.at <= query.to &&
  attempt.notificationId.startsWith(query.notificationId ?? '') &&
  (query.receiver === undefined || attempt.receiver === query.receiver) &&
  (query.fingerprint === undefined || attempt.fingerprints.includes(query.fingerprint));
