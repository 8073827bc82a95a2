// Runs one of the three rings of tests that CONTRIBUTING.md describes, and ends with the line
// 'N passed, N failed, N skipped'. A step that fails does not stop the next, so that one run shows everything.
//
//   quick [BASE]  what the changes since BASE affect; the default is the branch main
//   main          everything that needs only Node.js, npm and git; this is the default
//   system        the tests that need other programs, root or a quiet machine
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensurePrograms, pathOf } from './test-programs.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
/** Limit for one step. The time limit of a test does not stop an endless loop, and CI must end all the same. */
const stepMinutesMax = 40;
/** How much of a failed check is printed again: the end names the failed tasks. */
const checkCharsShown = 2_000;
const failuresShownMax = 20;
/** The tests of `npm test` find only these programs, so that a test that needs another one fails on every machine. */
const basicPrograms = ['bash', 'cat', 'env', 'git', 'mkdir', 'npm', 'rm', 'sh'];
/** Nearly every change affects these projects, and they take minutes. `quick` tests them only if they were edited. */
const slowProjects = { simulation: 'libs/simulation/', tools: 'tools/', e2e: 'e2e/' };

const rings = { quick: runQuick, main: runMain, system: runSystem };
const [ring = 'main', base = 'main'] = process.argv.slice(2);
if (!Object.hasOwn(rings, ring)) {
  console.error(`unknown ring ${ring}; expected one of ${Object.keys(rings).join(', ')}`);
  process.exit(2);
}

const scratch = mkdtempSync(join(tmpdir(), 'tocsin-test-'));
const total = { passed: 0, failed: 0, skipped: 0 };
/** All failures with their reasons, printed again at the end, because thousands of lines may follow a failure. */
const failures = [];
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));

await rings[ring]();
for (const failure of failures.slice(0, failuresShownMax)) console.log(`\nFAILED ${failure}`);
// Nx runs the tests of `quick`, so there is nothing to count.
if (ring !== 'quick')
  console.log(`\n${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed > 0 ? 1 : 0);

function fail(what) {
  total.failed += 1;
  failures.push(what);
}

async function runQuick() {
  const changed = changedFiles();
  if (changed.length === 0) {
    console.log(`Nothing was tested, because nothing differs from ${base}. Try: npm run quick -- HEAD~1`);
    return;
  }
  const present = changed.filter((path) => existsSync(join(root, path)));
  const unchanged = Object.entries(slowProjects)
    .filter(([, folder]) => !changed.some((path) => path.startsWith(folder)))
    .map(([name]) => `@tocsin/${name}`);
  if (present.length > 0) await check('format', 'prettier', ['--check', '--ignore-unknown', ...present]);
  const affected = [
    'affected',
    `--files=${changed.join()}`,
    `--exclude=${['workspace', ...unchanged].join()}`,
  ];
  await nx('lint, types and tests', affected, ['lint', 'build', 'test']);
  await Promise.all([
    nx('types of the tests', ['run-many'], ['typecheck-tests']),
    check('layers, links and words', 'vitest', ['run', 'tools/tidy/']),
  ]);
}

function changedFiles() {
  const git = (...args) => execFileSync('git', [...args, '-z'], { cwd: root, encoding: 'utf8' }).split('\0');
  return [
    ...git('diff', '--name-only', '--no-renames', '--merge-base', base),
    ...git('ls-files', '--others', '--exclude-standard'),
  ].filter((path) => path !== '');
}

/** The end-to-end tests wait most of the time. So everything else runs meanwhile. */
async function runMain() {
  await nx('bundles', ['run-many'], ['bundle']);
  const options = { env: { PATH: folderOfBasicPrograms() } };
  const runOthers = async () => {
    await nx('checks', ['run-many'], ['format', 'boundaries', 'lint', 'build', 'typecheck-tests'], options);
    await check('generated files', process.execPath, ['tools/gen.mjs', '--check'], options);
    await runVitest('unit', ['--project=unit*', `--maxWorkers=${availableParallelism()}`], options);
  };
  await Promise.all([runVitest('e2e', ['--project=e2e'], options), runOthers()]);
}

function folderOfBasicPrograms() {
  const folder = join(scratch, 'bin');
  mkdirSync(folder);
  symlinkSync(process.execPath, join(folder, 'node'));
  for (const name of basicPrograms) {
    const path = pathOf(name);
    if (path !== undefined) symlinkSync(path, join(folder, name));
  }
  return folder;
}

async function runSystem() {
  ensurePrograms();
  await nx('bundles', ['run-many'], ['bundle']);
  await runVitest('system', ['--project=system*']);
}

function nx(title, command, targets, options) {
  const args = [...command, `--targets=${targets.join()}`, '--output-style=static', '--nxBail=false'];
  return check(title, 'nx', args, options);
}

/** A step whose failure counts as one failed test. */
async function check(title, program, args, options) {
  let said = '';
  const hear = (text) => (said = (said + text).slice(-checkCharsShown));
  if (!(await step(title, program, args, { hear, ...options }))) fail(`${title}\n${said}`);
}

/** Runs a program by its path, or one of node_modules/.bin, and returns whether it succeeded. */
async function step(title, program, args, options) {
  const startedAt = Date.now();
  console.log(`\n== ${title}`);
  const status = await exitOf(resolve(root, 'node_modules/.bin', program), args, options);
  const seconds = Math.round((Date.now() - startedAt) / 1000);
  console.log(`== ${title}: ${status === 0 ? 'good' : 'FAILED'} after ${seconds} s`);
  return status === 0;
}

/** In a process group of its own, so that all of it can be ended. `hear` gets what it prints, too. */
function exitOf(program, args, { env, hear }) {
  return new Promise((done) => {
    const child = spawn(program, args, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', hear === undefined ? 'inherit' : 'pipe', 'inherit'],
      detached: true,
    });
    child.stdout?.setEncoding('utf8').on('data', (chunk) => {
      process.stdout.write(chunk);
      hear(chunk);
    });
    const endAll = () => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // It has ended by itself.
      }
    };
    const limit = setTimeout(() => {
      console.log(`\n== still running after ${stepMinutesMax} minutes: ended`);
      endAll();
    }, stepMinutesMax * 60_000);
    process.prependListener('exit', endAll);
    child.on('close', (code) => {
      clearTimeout(limit);
      process.off('exit', endAll);
      done(code);
    });
    child.on('error', (error) => {
      console.log(`== ${program}: ${error.message}`);
      clearTimeout(limit);
      done(1);
    });
  });
}

async function runVitest(title, args, options = {}) {
  const file = join(scratch, `${title}.json`);
  const isGood = await step(
    title,
    'vitest',
    ['run', ...args, '--reporter=default', '--reporter=json', `--outputFile.json=${file}`],
    options,
  );
  const summary = readSummary(file);
  total.passed += summary.numPassedTests;
  const skipped = skippedIn(summary);
  total.skipped += skipped.length;
  // Only the system tests may lack a program, and only outside of CI.
  for (const test of skipped)
    if (ring === 'system' && process.env.CI !== 'true') console.log(`SKIPPED ${test}`);
    else fail(`${test}\nThe test was skipped, which is not allowed here.`);
  const failed = failuresOf(summary);
  for (const failure of failed) fail(failure);
  // A worker that died has no failed test, so the step's own failure stands for it.
  if (!isGood && failed.length === 0) fail(`${title}: see above`);
}

/** One text for each failed test, and for each file that did not load. */
function failuresOf(summary) {
  return summary.testResults.flatMap((file) => {
    const name = relative(root, file.name);
    const failed = file.assertionResults.filter((test) => test.status === 'failed');
    if (failed.length === 0) return file.status === 'failed' ? [`${name}\n${file.message}`] : [];
    return failed.map((test) => [`${name}: ${test.fullName}`, ...test.failureMessages].join('\n'));
  });
}

/** Tests that follow a failed hook are skipped, too, but their file already counts as a failure. */
function skippedIn(summary) {
  return summary.testResults
    .filter((file) => file.status !== 'failed')
    .flatMap((file) =>
      file.assertionResults
        .filter(({ status }) => status !== 'passed')
        .map((test) => `${relative(root, file.name)}: ${test.fullName}`),
    );
}

function readSummary(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return { numPassedTests: 0, testResults: [] };
  }
}
