/**
 * @module storage/file-rule-store
 *
 * Keeps edited texts and their versions in a folder, for installations without a database. Several processes may
 * use the folder at the same time.
 *
 * A lock would block the others if its owner hangs, and Node.js has none that ends with its process on every platform.
 * So each write is a new file with the next number: `1.json`, `2.json` and so on. The file is written under another
 * name and then linked, which fails if the number is taken. The loser reads the new file and tries again. A write
 * therefore exists completely or not at all, however its process ends. Each process holds all texts in memory, and
 * looks for the next file before it answers.
 *
 * To free space, `forget` writes a snapshot as the next file, and then empties the files before it. They are never
 * deleted, because a process that is behind could then take their numbers again.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { RuleTable } from '@tocsin/kernel';
import type { Logger, RuleStore, RuleWrite, StoredRule, WrittenRules } from '@tocsin/kernel';
import { createPrivateFile } from '@tocsin/runtime';
import { diskError, isAbsent, nodeDisk } from './disk.ts';

interface FileRuleStoreOptions {
  readonly path: string;
  readonly logger: Logger;
}

/** The content of a file. */
interface Entry {
  /** A snapshot replaces everything before it. */
  readonly isSnapshot: boolean;
  readonly parts: readonly WrittenRules[];
}

/** Each version of a routing is the whole configuration, so its old versions would fill the memory. */
const OLD_VERSIONS_CHARACTERS_MAX = 4_000_000;

export function fileRuleStore(options: FileRuleStoreOptions): RuleStore {
  return new FileRuleStore(options);
}

/** Call this for the folder that a replica would use if it had no database. Never rejects. */
export async function warnOfUnusedEdits(path: string, logger: Logger): Promise<void> {
  if ((await highestNumberIn(path).catch(() => 0)) > 0)
    logger.warn(
      'The edits in this folder are not used, because there is a database. Make them again through the API, and delete the folder',
      { path },
    );
}

class FileRuleStore implements RuleStore {
  readonly #folder: string;
  readonly #logger: Logger;
  #table = new RuleTable();
  /** The number of the next file. */
  #next = 1;
  /** The highest number at the start. A missing file up to it is lost, and does not mean that no more follow. */
  #lastAtStart: number | undefined;
  /** The files that the next snapshot empties. */
  readonly #filled = new Set<number>();
  /** The files since the last snapshot that are missing, empty or damaged, and have not been reported. */
  #lost: number[] = [];
  /** The last queued call. Calls run one after the other. */
  #last: Promise<unknown> = Promise.resolve();

  constructor({ logger, path }: FileRuleStoreOptions) {
    this.#folder = path;
    this.#logger = logger;
  }

  revision(tenant: string): Promise<number> {
    return this.#enqueue(() => this.#table.revision(tenant));
  }

  load(tenant: string, since: number): Promise<readonly StoredRule[]> {
    return this.#enqueue(() => this.#table.load(tenant, since));
  }

  versions(tenant: string, key: string, limit: number): Promise<readonly StoredRule[]> {
    return this.#enqueue(() => this.#table.versions(tenant, key, limit));
  }

  write(write: RuleWrite): Promise<number> {
    return this.#enqueue(async () => {
      for (;;) {
        const written = this.#table.versionsOf(write);
        if (await this.#append({ isSnapshot: false, parts: [written] })) return written.revision;
      }
    });
  }

  async forget(tenant: string, deletedBefore: number): Promise<number> {
    const { count, outdated } = await this.#enqueue(async () => {
      for (;;) {
        const before = [...this.#table.all()];
        const parts = before.map((part) => (part.tenant === tenant ? shortened(part, deletedBefore) : part));
        const changed = parts.filter((part, index) => part !== before[index]);
        if (changed.length === 0) return { count: 0, outdated: [] };
        const filled = [...this.#filled];
        if (await this.#append({ isSnapshot: true, parts }))
          return { count: changed.filter(({ rules }) => rules.length === 0).length, outdated: filled };
      }
    });
    // This can take long, so other calls do not wait for it.
    for (const number of outdated) {
      await nodeDisk.replace(this.#pathOf(number), []).catch((cause: unknown) => {
        throw diskError(`emptying ${this.#pathOf(number)}`, cause);
      });
      this.#filled.delete(number);
    }
    return count;
  }

  async close(): Promise<void> {
    await this.#last;
  }

  #pathOf(number: number): string {
    return join(this.#folder, `${number}.json`);
  }

  /** Runs `work` with everything that any process has written before this call. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#last
      .then(() => this.#readNewFiles())
      .then(work)
      .catch((cause: unknown) => {
        throw diskError(`using the edits in ${this.#folder}`, cause);
      });
    this.#last = turn.catch(() => undefined);
    return turn;
  }

  /** Returns false if another process was faster. Its write has been read then. */
  async #append(entry: Entry): Promise<boolean> {
    await nodeDisk.makeFolder(this.#folder);
    const number = this.#next;
    const isCreated = await createPrivateFile(this.#pathOf(number), JSON.stringify(entry));
    if (isCreated) this.#take(this.#next++, entry);
    else await this.#readNewFiles();
    // A symbolic link that leads nowhere can neither be read nor created.
    if (this.#next === number) throw new Error(`${this.#pathOf(number)} is not a file; delete it`);
    return isCreated;
  }

  async #readNewFiles(): Promise<void> {
    this.#lastAtStart ??= await highestNumberIn(this.#folder);
    for (; ; this.#next++) {
      const content = await nodeDisk.read(this.#pathOf(this.#next));
      if (content === undefined && this.#next > this.#lastAtStart) break;
      try {
        this.#take(this.#next, JSON.parse(String(content)) as Entry);
      } catch {
        this.#lost.push(this.#next);
      }
    }
    const [first] = this.#lost;
    if (first !== undefined)
      this.#logger.error(
        'Files with edits are damaged or missing; using the others. Check the rules and the routing, or restore the folder',
        { first: this.#pathOf(first), count: this.#lost.length },
      );
    this.#lost = [];
  }

  #take(number: number, { isSnapshot, parts }: Entry): void {
    const table = isSnapshot ? new RuleTable() : this.#table;
    for (const part of parts) table.put(part);
    this.#table = table;
    this.#filled.add(number);
    if (isSnapshot) this.#lost = [];
  }
}

async function highestNumberIn(folder: string): Promise<number> {
  const names = await readdir(folder).catch((cause: unknown) => {
    if (isAbsent(cause)) return [];
    throw cause;
  });
  return names.reduce(
    (highest, name) => Math.max(highest, Number(/^(\d{1,7})\.json$/.exec(name)?.[1] ?? 0)),
    0,
  );
}

/** `part` has the versions of one text, oldest first. Returns the same object if all of them are kept. */
function shortened(part: WrittenRules, deletedBefore: number): WrittenRules {
  const newest = part.rules.at(-1);
  if (newest?.isDeleted === true && newest.at < deletedBefore) return { ...part, rules: [] };
  let characters = 0;
  const lastDropped = part.rules
    .slice(0, -1)
    .findLastIndex(({ text }) => (characters += text.length) > OLD_VERSIONS_CHARACTERS_MAX);
  return lastDropped < 0 ? part : { ...part, rules: part.rules.slice(lastDropped + 1) };
}
