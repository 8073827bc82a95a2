import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it('reports the given revision, else the commit and whether it was changed, and never fails', () => {
  const root = mkdtempSync(join(tmpdir(), 'tocsin-revision-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const revision = (folder: string, given = ''): string =>
    execFileSync(process.execPath, [join(folder, 'tools/revision.mjs')], {
      encoding: 'utf8',
      env: { ...process.env, TOCSIN_REVISION: given },
    }).trim();
  const copyTo = (folder: string): void =>
    cpSync(join(import.meta.dirname, 'revision.mjs'), join(folder, 'tools/revision.mjs'));
  copyTo(root);
  expect(revision(root)).toBe('');
  expect(revision(root, 'v1.2.3')).toBe('v1.2.3');

  const git = (...args: readonly string[]): unknown =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args], {
      cwd: root,
    });
  git('init', '--quiet');
  expect(revision(root)).toBe('');
  git('add', '.');
  git('commit', '--quiet', '--message=first');
  expect(revision(root)).toMatch(/^[0-9a-f]{12}$/);
  writeFileSync(join(root, 'new'), '');
  expect(revision(root)).toMatch(/^[0-9a-f]{12}-dirty$/);

  // Sources that were unpacked inside of somebody else's repository.
  mkdirSync(join(root, 'unpacked'));
  copyTo(join(root, 'unpacked'));
  expect(revision(join(root, 'unpacked'))).toBe('');

  // An image build gets the name of the commit, but not the history.
  const commit = revision(root).replace('-dirty', '');
  git('pack-refs', '--all');
  rmSync(join(root, '.git/objects'), { recursive: true });
  expect(revision(root)).toBe(commit);
});
