import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RuleTable } from '@tocsin/kernel';
import { afterAll, describe, expect, it } from 'vitest';
import { fileRuleStore } from './file-rule-store.ts';
import { listLogger } from './testing/node-seams.ts';
import { put, set, ruleStoreContract } from './rule-store.contract.ts';

ruleStoreContract('the table in memory', () => Promise.resolve(() => new RuleTable()), false);

describe('rules in files', () => {
  const folders: string[] = [];
  const folder = async (): Promise<string> => {
    const path = await mkdtemp(join(tmpdir(), 'tocsin-rules-'));
    folders.push(path);
    return path;
  };
  afterAll(() => Promise.all(folders.map((path) => rm(path, { recursive: true }))));

  ruleStoreContract('the store in a file', async () => {
    const path = join(await folder(), 'made/by/it');
    return () => fileRuleStore({ path, logger: listLogger() });
  });

  it('drops an incomplete write, and keeps a copy of a damaged file', async () => {
    const path = await folder();
    const file = join(path, 'rules.jsonl');
    const first = fileRuleStore({ path, logger: listLogger() });
    await put(first, 0, 1, set('a', '1'));
    await put(first, 1, 2, set('b', '1'));
    await first.close();
    await appendFile(file, '{"tenant":"t","revi');
    const second = fileRuleStore({ path, logger: listLogger() });
    expect(await put(second, 2, 3, set('c', '1'))).toBe(3);
    await second.close();
    const text = await readFile(file, 'utf8');
    expect(text.trim().split('\n')).toHaveLength(3);
    await writeFile(file, text.replace('{', '#'));
    const third = fileRuleStore({ path, logger: listLogger() });
    expect((await third.load('t', 0)).map(({ key }) => key)).toEqual(['b', 'c']);
    expect(await readFile(`${file}.corrupt`, 'utf8')).toContain('#');
    await third.close();
  });
});
