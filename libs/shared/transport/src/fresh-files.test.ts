import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { captureLogger } from '@tocsin/kernel/testing';
import { afterAll, expect, it } from 'vitest';
import { FreshFiles } from './fresh-files.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-fresh-'));
afterAll(() => rmSync(dir, { recursive: true }));

it('uses a changed file, and keeps the last value while a file is invalid, with one error in the log', async () => {
  const file = join(dir, 'number');
  const read = (text: string): number => {
    if (Number.isNaN(Number(text))) throw new Error('not a number');
    return Number(text);
  };
  const logger = captureLogger();
  writeFileSync(file, '1');
  const fresh = await FreshFiles.open({
    what: 'number',
    flag: '--number',
    path: file,
    read,
    logger,
    checkIntervalMs: 0,
  });
  expect(await fresh.latest()).toBe(1);
  writeFileSync(file, '22');
  expect(await fresh.latest()).toBe(22);
  expect(fresh.value).toBe(22);
  writeFileSync(file, 'three');
  expect([await fresh.latest(), await fresh.latest()]).toEqual([22, 22]);
  writeFileSync(file, '4444');
  expect(await fresh.latest()).toBe(4444);
  expect(logger.lines.map(({ level }) => level)).toEqual(['info', 'error', 'info']);
});
