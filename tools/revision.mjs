// Prints the revision that a bundle made now reports: TOCSIN_REVISION if it is set, else the commit,
// with "-dirty" when the tree has changes. Empty where there is neither: no build fails for it. Nx runs this
// to know whether a cached bundle is still right.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const cwd = join(dirname(fileURLToPath(import.meta.url)), '..');
const git = (...args) =>
  execFileSync('git', args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();

export function revision() {
  const given = process.env.TOCSIN_REVISION ?? '';
  if (given !== '') return given;
  try {
    // The sources may have been unpacked inside of another repository.
    if (git('rev-parse', '--show-cdup') !== '') return '';
    return `${git('rev-parse', '--short=12', 'HEAD')}${git('status', '--porcelain') === '' ? '' : '-dirty'}`;
  } catch {
    return commitInFiles();
  }
}

/** When the sources were last changed: the time of the commit, or now if a build may differ from its commit. */
export function changedAt() {
  try {
    if (revision() === git('rev-parse', '--short=12', 'HEAD'))
      return new Date(Number(git('log', '-1', '--no-show-signature', '--format=%ct')) * 1000);
  } catch {
    // There is no git or no repository.
  }
  return new Date();
}

/** An image build has no git and no history, only the files that name the commit. It cannot see changes. */
function commitInFiles() {
  const read = (name) => {
    const path = join(cwd, '.git', name);
    return existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
  };
  const [, branch] = read('HEAD').split('ref: ');
  const packed = read('packed-refs')
    .split('\n')
    .find((line) => line.endsWith(` ${branch}`));
  return (read(branch ?? 'HEAD') || (packed ?? '')).slice(0, 12);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) console.log(revision());
