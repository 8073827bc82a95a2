import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RuleTable, type RuleStore } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { fileRuleStore, warnOfUnusedEdits } from './file-rule-store.ts';
import { listLogger } from './testing/node-seams.ts';
import { drop, put, set, ruleStoreContract } from './testing/rule-store.contract.ts';

ruleStoreContract('the table in memory', () => {
  const table = new RuleTable();
  return Promise.resolve(() => table);
});

describe('rules in files', () => {
  const folders: string[] = [];
  const folder = async (): Promise<string> => {
    const path = await mkdtemp(join(tmpdir(), 'tocsin-rules-'));
    folders.push(path);
    return path;
  };
  const open = (path: string): RuleStore => fileRuleStore({ path, logger: listLogger() });
  afterAll(() => Promise.all(folders.map((path) => rm(path, { recursive: true }))));

  ruleStoreContract('the store in a folder', async () => {
    const path = join(await folder(), 'made/by/it');
    return () => open(path);
  });

  it('keeps the writes of two tenants that want the same file', async () => {
    const path = await folder();
    const write = (tenant: string): Promise<number> =>
      open(path).write({ tenant, basedOn: 0, at: 0, by: '', changes: [set('a', tenant)] });
    expect(await Promise.all(['x', 'y'].map(write))).toEqual([1, 1]);
    for (const tenant of ['x', 'y'])
      expect(await open(path).load(tenant, 0)).toMatchObject([{ text: tenant }]);
  });

  it.each([
    ['damaged', (file: string) => writeFile(file, '{"parts')],
    ['empty', (file: string) => writeFile(file, '')],
    ['missing', (file: string) => rm(file)],
  ])('reports a file that is %s, and uses the later ones', async (_, damage) => {
    const path = await folder();
    for (const [revision, key] of ['a', 'b', 'c'].entries())
      await put(open(path), revision, 1, set(key, '1'));
    await damage(join(path, '2.json'));
    const logger = captureLogger();
    const store = fileRuleStore({ path, logger });
    expect(await put(store, 3, 1, set('d', '1'))).toBe(4);
    expect((await store.load('t', 0)).map(({ key }) => key)).toEqual(['a', 'c', 'd']);
    expect(JSON.stringify(logger.lines)).toContain('2.json');
  });

  it('frees the space of forgotten rules and of large old versions, and reports no damage', async () => {
    const path = await folder();
    const store = open(path);
    await put(store, 0, 1, set('gone', 'forget me'));
    await put(store, 1, 1, drop('gone'));
    for (const revision of [2, 3, 4, 5]) await put(store, revision, 1, set('large', 'x'.repeat(1_500_000)));
    expect(await store.forget('t', 2)).toBe(1);
    const texts = await Promise.all((await readdir(path)).map((name) => readFile(join(path, name), 'utf8')));
    expect(texts.filter((text) => text !== '').map((text) => text.includes('forget me'))).toEqual([false]);
    const logger = captureLogger();
    const versions = await fileRuleStore({ path, logger }).versions('t', 'large', 9);
    expect([versions.map(({ version }) => version), logger.lines]).toEqual([[4, 3, 2], []]);
  });

  it('warns of unused edits only if the folder has some', async () => {
    const [path, logger] = [await folder(), captureLogger()];
    await warnOfUnusedEdits(path, logger);
    await put(open(path), 0, 1, set('a', '1'));
    await warnOfUnusedEdits(path, logger);
    expect(logger.lines).toHaveLength(1);
  });
});
