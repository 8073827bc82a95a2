// npm run package -- [--out=FOLDER] KIND…: packs the bundles of dist/apps into dist/release.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { LICENSES_FILE } from '../licenses.mjs';
import { changedAt, revision } from '../revision.mjs';
import { writeMixin } from './mixin.mjs';
import { root, version, writePrograms } from './programs.mjs';

const linux = join(root, 'deploy/linux');
const copy = (from, to) => cpSync(from, to, { recursive: true });
const run = (cwd, program, ...args) =>
  execFileSync(program, args, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });
/** Services run as other users, whatever the umask of the build was. */
const makeReadable = (folder) => run(folder, 'chmod', '-R', 'u=rwX,go=rX', '.');

/** Each gets the output folder and an empty folder to work in, and returns the path of its result. */
const kinds = { folder: packFolder, npm: packNpm, tarball: packTarball, deb: packDeb };

function packFolder(out) {
  const folder = join(out, 'programs');
  rmSync(folder, { recursive: true, force: true });
  writePrograms(folder);
  makeReadable(folder);
  return folder;
}

function packNpm(out, scratch) {
  writePrograms(scratch);
  copy(join(import.meta.dirname, 'npm-readme.md'), join(scratch, 'README.md'));
  run(
    scratch,
    'npm',
    'pack',
    '--offline',
    '--no-update-notifier',
    '--loglevel=error',
    `--pack-destination=${out}`,
  );
  return join(out, `tocsin-${version}.tgz`);
}

function packTarball(out, scratch) {
  const name = `tocsin-${version}`;
  writePrograms(join(scratch, name));
  for (const folder of ['systemd', 'examples']) copy(join(linux, folder), join(scratch, name, folder));
  writeMixin(join(scratch, name, 'mixin'));
  makeReadable(scratch);
  const file = join(out, `${name}.tar.gz`);
  run(scratch, 'tar', '--owner=0', '--group=0', '-czf', file, name);
  return file;
}

/** apt does not replace a package by one of the same version, so each build gets its own, and later ones sort higher. */
function debianVersion() {
  const time = changedAt().toISOString().replace(/\D/g, '').slice(0, 14);
  const build = [time, ...(revision().match(/[a-z0-9]+/gi) ?? [])].join('.');
  // With a tilde, dpkg sorts a release candidate before the release.
  return `${version.replace('-', '~')}-${build}`;
}

function packDeb(out, scratch) {
  const at = (...path) => join(scratch, ...path);
  writePrograms(at('usr/lib/tocsin'));
  mkdirSync(at('usr/bin'));
  for (const command of readdirSync(at('usr/lib/tocsin/bin')))
    symlinkSync(`../lib/tocsin/bin/${command}`, at('usr/bin', command));
  copy(join(root, 'LICENSE'), at('usr/share/doc/tocsin/copyright'));
  symlinkSync(`../../../lib/tocsin/${LICENSES_FILE}`, at('usr/share/doc/tocsin', LICENSES_FILE));
  writeMixin(at('usr/lib/tocsin/mixin'));
  copy(join(linux, 'systemd'), at('usr/lib/systemd/system'));
  copy(join(linux, 'examples'), at('etc/tocsin'));
  copy(join(linux, 'debian'), at('DEBIAN'));
  const settings = readdirSync(at('etc/tocsin')).map((name) => `/etc/tocsin/${name}\n`);
  writeFileSync(at('DEBIAN/conffiles'), settings.join(''));
  mkdirSync(at('etc/tocsin/rules'));
  const control = readFileSync(at('DEBIAN/control'), 'utf8').replace('VERSION', debianVersion());
  writeFileSync(at('DEBIAN/control'), control);
  for (const script of ['postinst', 'prerm', 'postrm']) chmodSync(at('DEBIAN', script), 0o755);
  makeReadable(scratch);
  const file = join(out, `tocsin_${version}_all.deb`);
  run(scratch, 'dpkg-deb', '--root-owner-group', '-Zgzip', '-z4', '--build', '.', file);
  return file;
}

const { values, positionals } = parseArgs({
  options: { out: { type: 'string', default: join(root, 'dist/release') } },
  allowPositionals: true,
});
if (positionals.length === 0 || !positionals.every((kind) => Object.hasOwn(kinds, kind))) {
  console.error(`usage: npm run package -- [--out=FOLDER] ${Object.keys(kinds).join('|')} …`);
  process.exit(2);
}
mkdirSync(values.out, { recursive: true });
for (const kind of positionals) {
  const scratch = mkdtempSync(join(tmpdir(), 'tocsin-package-'));
  try {
    console.log(kinds[kind](resolve(values.out), scratch));
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
