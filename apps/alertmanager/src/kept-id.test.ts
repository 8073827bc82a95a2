import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { captureLogger } from '@tocsin/kernel/testing';
import { nodeDisk } from '@tocsin/storage';
import { expect, it, onTestFinished } from 'vitest';
import { keptId } from './kept-id.ts';

it('goes on with an ID that it cannot store only if the disk is full', async () => {
  const path = mkdtempSync(join(tmpdir(), 'tocsin-id-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const logger = captureLogger();
  const failingWith = (code: string): typeof nodeDisk => ({
    ...nodeDisk,
    replace: () => Promise.reject(Object.assign(new Error(code), { code })),
  });
  expect(await keptId(path, logger, failingWith('ENOSPC'))).not.toBe('');
  expect(logger.lines).toMatchObject([{ level: 'warn' }]);
  await expect(keptId(path, logger, failingWith('EACCES'))).rejects.toThrow('cannot store the ID');
  expect(await keptId(path, logger)).toBe(await keptId(path, logger));
});
