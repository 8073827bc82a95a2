import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createPrivateFile } from './private-file.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-private-'));
afterAll(() => rmSync(dir, { recursive: true }));

it('creates a file that only its owner can read, and never overwrites one', async () => {
  const path = join(dir, 'secret');
  expect(await Promise.all([createPrivateFile(path, 'a'), createPrivateFile(path, 'a')])).toContain(false);
  expect(await createPrivateFile(path, 'b')).toBe(false);
  expect(readFileSync(path, 'utf8')).toBe('a');
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(readdirSync(dir)).toEqual(['secret']);
});

it('names the file that cannot be created', async () => {
  await expect(createPrivateFile(join(dir, 'secret/below/a'), 'a')).rejects.toThrow(
    `${join(dir, 'secret/below/a')}: cannot be created`,
  );
});
