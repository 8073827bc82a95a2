import { expect, it } from 'vitest';
import { AppError } from './errors.ts';
import { EditedTexts, IMPORTED_BY } from './edited-texts.ts';
import type { Book, LocalCopy } from './edited-texts.ts';
import { RuleTable } from './rule-store.ts';
import type { RuleStore } from './rule-store.ts';
import type { Logger } from './seams.ts';

const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => logger,
};

interface Texts extends Book {
  revision: number;
  readonly texts: Map<string, string>;
}

/** Creates a replica that reads the store when the test calls `look`. */
async function aReplica(
  store: RuleStore,
  copy?: LocalCopy,
): Promise<{ readonly book: Texts; look(): Promise<void>; edits: EditedTexts<Texts> }> {
  const book: Texts = {
    revision: 0,
    texts: new Map(),
    take(rows, revision) {
      book.revision = Math.max(revision, ...rows.map((row) => row.revision));
      for (const { isDeleted, key, text } of rows) {
        if (isDeleted) book.texts.delete(key);
        else book.texts.set(key, text);
      }
    },
  };
  let fire = (): void => undefined;
  let armed = (): void => undefined;
  const timers = {
    after: (delayMs: number, run: () => void) => {
      if (delayMs === 5_000) {
        fire = run;
        armed();
      }
      return () => undefined;
    },
  };
  const clock = { wall: () => 1_000, mono: () => 0 };
  const edits = new EditedTexts({ what: 'rules', book, tenant: 'a', store, copy, clock, timers, logger });
  await edits.start();
  const look = (): Promise<void> =>
    new Promise((resolve) => {
      armed = resolve;
      fire();
    });
  return { book, look, edits };
}

/** A database that the test can replace, and take away by setting `table` to undefined. */
function aDatabase(): { table: RuleTable | undefined; readonly store: RuleStore } {
  const reach = async <T>(use: (table: RuleTable) => Promise<T>): Promise<T> => {
    if (database.table === undefined) throw new AppError('unavailable', 'no connection');
    return await use(database.table);
  };
  const database: ReturnType<typeof aDatabase> = {
    table: new RuleTable(),
    store: {
      revision: (tenant) => reach((table) => table.revision(tenant)),
      load: (tenant, since) => reach((table) => table.load(tenant, since)),
      write: (write) => reach((table) => table.write(write)),
      versions: (tenant, key, limit) => reach((table) => table.versions(tenant, key, limit)),
      forget: (tenant, before) => reach((table) => table.forget(tenant, before)),
      close: () => Promise.resolve(),
    },
  };
  return database;
}

function aCopy(content?: string): LocalCopy & { isFull: boolean } {
  const copy = {
    isFull: false,
    read: () => Promise.resolve(content),
    write: (written: string) => {
      if (copy.isFull) return Promise.reject(new Error('no space left on device'));
      content = written;
      return Promise.resolve();
    },
  };
  return copy;
}

const put = (edits: EditedTexts<Texts>, key: string, text: string | undefined): Promise<unknown> =>
  edits.edit('me', () => ({ changes: [{ key, text }] }));

it('starts with its local copy while the database is unreachable, and then follows the database', async () => {
  const [database, copy] = [aDatabase(), aCopy()];
  const { store, table } = database;
  const { edits } = await aReplica(store, copy);
  await put(edits, 'kept', 'first');
  await put(edits, 'forgotten', 'second');
  await edits.stop();
  await put((await aReplica(store)).edits, 'forgotten', undefined);
  await store.forget('a', 2_000);

  database.table = undefined;
  const restarted = await aReplica(store, copy);
  expect([...restarted.book.texts.values()]).toEqual(['first', 'second']);
  expect([restarted.edits.hasTexts, (await aReplica(store)).edits.hasTexts]).toEqual([true, false]);
  database.table = table;
  await restarted.look();
  expect([...restarted.book.texts.values()]).toEqual(['first']);
});

it('fills an empty database from a local copy that was written after the disk had been full', async () => {
  const [database, copy] = [aDatabase(), aCopy('{"damaged')];
  const replica = await aReplica(database.store, copy);
  copy.isFull = true;
  await put(replica.edits, 'kept', 'first');
  copy.isFull = false;
  await replica.look();
  await replica.edits.stop();

  database.table = new RuleTable();
  await aReplica(database.store, copy);
  expect([...(await aReplica(database.store)).book.texts.values()]).toEqual(['first']);
});

it('replaces the files that a new replica has imported into an emptied database', async () => {
  const [database, copy] = [aDatabase(), aCopy()];
  const { edits } = await aReplica(database.store, copy);
  await put(edits, 'routing', 'edited');
  await put(edits, 'tenant', 'edited');
  await edits.stop();

  database.table = new RuleTable();
  const fresh = await aReplica(database.store);
  for (const key of ['routing', 'other'])
    await fresh.edits.edit(IMPORTED_BY, () => ({ changes: [{ key, text: 'file' }] }));
  const old = await aReplica(database.store, copy);
  await fresh.look();
  for (const { book } of [old, fresh])
    expect(Object.fromEntries(book.texts)).toEqual({ routing: 'edited', tenant: 'edited', other: 'file' });
});

it('drops texts that are missing in a restored backup, like a replica that starts later', async () => {
  const database = aDatabase();
  const replica = await aReplica(database.store);
  await put(replica.edits, 'kept', 'first');
  const backup = new RuleTable();
  for (const written of database.table?.all() ?? []) backup.put(written);
  await put(replica.edits, 'newer', 'second');

  database.table = backup;
  await replica.look();
  expect([...replica.book.texts.values()]).toEqual(['first']);
});

it('restores edited texts once after the database was emptied', async () => {
  const database = aDatabase();
  const { store } = database;
  const replicas = [await aReplica(store), await aReplica(store)];
  const edit = (key: string, text: string | undefined): unknown =>
    replicas[0]?.edits.edit('me', () => ({ changes: [{ key, text }] }));
  await edit('kept', 'first');
  await edit('kept', 'second');
  await edit('deleted', 'third');
  await edit('deleted', undefined);
  await replicas[1]?.look();

  database.table = new RuleTable();
  await Promise.all(replicas.map((replica) => replica.look()));
  expect((await store.load('a', 0)).map(({ key, text, version }) => [key, text, version])).toEqual([
    ['kept', 'second', 1],
  ]);
  await edit('added', 'fourth');
  await replicas[1]?.look();
  for (const { book } of [...replicas, await aReplica(store)])
    expect([...book.texts].toSorted()).toEqual([
      ['added', 'fourth'],
      ['kept', 'second'],
    ]);
});

it('stores all edits that two replicas get at the same time, and lets neither wait for all of the other', async () => {
  const { store } = aDatabase();
  const replicas = { a: await aReplica(store), b: await aReplica(store) };
  const done: string[] = [];
  const edits = Object.entries(replicas).flatMap(([name, replica]) =>
    Array.from({ length: 50 }, async (_, index) => {
      await replica.edits.edit('', () => ({ changes: [{ key: `${name}${index}`, text: '' }] }));
      done.push(name);
    }),
  );
  await Promise.all(edits);
  expect(await store.load('a', 0)).toHaveLength(100);
  expect(new Set(done.slice(0, 5)).size).toBe(2);
});
