import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { aRow } from './testing/state-store.contract.ts';
import { closeStores, openStore, afterCrash, keysOf } from './testing/file-stores.ts';

afterEach(closeStores);

const mounted = mountSmallDisk();

describe.skipIf(mounted === undefined)('fileStateStore on a real disk of 1 MiB', () => {
  const folder = mounted ?? '';

  it('rejects rows with `unavailable` while the disk is full or read-only, and recovers', async () => {
    onTestFinished(() => unmount(folder));
    const path = join(folder, 'data');
    const store = openStore(path);
    await store.merge('alert', [aRow('first')]);
    writeFileSync(join(folder, 'ballast'), new Uint8Array(700 * 1024));
    const large = new Uint8Array(600 * 1024).fill(7);
    await expect(store.merge('alert', [aRow('x', { bytes: large }), aRow('y')])).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('ENOSPC') as unknown,
    });
    expect(await keysOf(store, 'alert')).toEqual(['first']);
    // The incomplete record was cut off, so there is space for smaller calls.
    await store.merge('alert', [aRow('small')]);
    expect(await keysOf(openStore(await afterCrash(path)), 'alert')).toEqual(['first', 'small']);
    rmSync(join(folder, 'ballast'));
    await store.merge('alert', [aRow('x', { bytes: large.subarray(0, 300 * 1024) }), aRow('y')]);
    expect(await keysOf(openStore(await afterCrash(path)), 'alert')).toEqual(['first', 'small', 'x', 'y']);

    await store.close();
    execFileSync('mount', ['-o', 'remount,ro', folder]);
    const reader = openStore(await afterCrash(path));
    expect(await keysOf(reader, 'alert')).toHaveLength(4);
    const readOnly = openStore(path);
    expect(await keysOf(readOnly, 'alert')).toEqual(['first', 'small', 'x', 'y']);
    await expect(readOnly.merge('alert', [aRow('z')])).rejects.toMatchObject({ code: 'unavailable' });
    execFileSync('mount', ['-o', 'remount,rw', folder]);
    await readOnly.merge('alert', [aRow('z')]);
    await readOnly.close();
    expect(await keysOf(openStore(await afterCrash(path)), 'alert')).toEqual([
      'first',
      'small',
      'x',
      'y',
      'z',
    ]);
  });
});

/** Returns undefined without the permission to mount. Then only the tests with injected faults run. */
function mountSmallDisk(): string | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'tocsin-small-disk-'));
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder], { stdio: 'ignore' });
    return folder;
  } catch {
    rmSync(folder, { recursive: true });
    console.warn('skipped: no permission to mount a disk of 1 MiB');
    return undefined;
  }
}

async function unmount(folder: string): Promise<void> {
  await closeStores();
  execFileSync('umount', [folder]);
  rmSync(folder, { recursive: true });
}
