import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppError } from '@tocsin/kernel';
import { afterAll, describe, expect, it } from 'vitest';
import { readTextFile, readTextFileSync } from './files.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-files-'));
afterAll(() => rmSync(dir, { recursive: true }));
const good = join(dir, 'good.yml');
writeFileSync(good, 'route: {}\n# é');
writeFileSync(join(dir, 'binary'), new Uint8Array([0xff, 0x00]));

const readers = {
  readTextFile,
  readTextFileSync: async (path: string, max?: number) => readTextFileSync(path, max),
};

describe.each(Object.entries(readers))('%s', (_name, read) => {
  it('reads text', async () => expect(await read(good)).toBe('route: {}\n# é'));

  it('reads UTF-16, which PowerShell writes', async () => {
    const path = join(dir, 'utf16.yml');
    const littleEndian = Buffer.from('\ufeffa: é', 'utf16le');
    for (const bytes of [littleEndian, Buffer.from(littleEndian).swap16()]) {
      writeFileSync(path, bytes);
      expect(await read(path)).toBe('a: é');
      writeFileSync(path, bytes.subarray(0, -1));
      await expect(read(path)).rejects.toThrow('is damaged UTF-16 text');
    }
  });

  it.each([
    [join(dir, 'none'), 'not-found', 'no such file'],
    [join(good, 'below'), 'not-found', 'a part of the path is not a folder'],
    [dir, 'invalid', 'is a folder; expected a file'],
    [join(dir, 'binary'), 'invalid', 'is not UTF-8 text'],
  ])('explains why %s cannot be read', async (path, code, why) => {
    const error: unknown = await read(path).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(AppError);
    expect(error).toMatchObject({ code, message: `${path}: ${why}` });
  });

  it('rejects a file that is too large', async () => {
    await expect(read(good, 3)).rejects.toMatchObject({ code: 'limit' });
  });
});
