// npm test [-- PART]: everything that CI runs, in order, and one closing line 'N passed, N failed, N skipped'.
//
//   checks  format, module boundaries, lint, build, bundle, types of the tests
//   unit    every vitest project but e2e: units, properties, contracts, simulation, conformance, the house itself
//   e2e     real processes: ours, real Alertmanager peers, Prometheus, PostgreSQL
//
// Without a PART all three run, and a part that fails does not stop the next: one run shows everything.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensurePrograms } from './test-programs.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const scratch = mkdtempSync(join(tmpdir(), 'tocsin-test-'));
const total = { passed: 0, failed: 0, skipped: 0 };
/** All failures with their reasons, printed again at the end, because thousands of lines may follow a failure. */
const failures = [];

const parts = {
  checks: [runChecks],
  unit: [runUnit],
  e2e: [buildAll, runFaults, runOtherEndToEnd],
  all: [runChecks, runUnitBesideFaults, runOtherEndToEnd],
};
const wanted = process.argv[2] ?? 'all';
const chosen = parts[wanted];
if (chosen === undefined) {
  console.error(`unknown part ${wanted}; there are ${Object.keys(parts).join(', ')}`);
  process.exit(2);
}

/** Limit for one step. The time limit of a test does not stop an endless loop, and CI must end all the same. */
const stepMinutesMax = 25;
/** How much of a failed check is printed: the end names the failed tasks. */
const checkCharsTold = 2_000;

process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

if (wanted !== 'checks' && !ensurePrograms()) fail('programs: see the top');
for (const run of chosen) await run();
const failuresToldMax = 20;
for (const failure of failures.slice(0, failuresToldMax)) console.log(`\nFAILED ${failure}`);
console.log(`\n${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed > 0 ? 1 : 0);

function fail(what) {
  total.failed += 1;
  failures.push(what);
}

async function runChecks() {
  await check('checks', 'nx', [
    'run-many',
    '-t',
    'format',
    'boundaries',
    'lint',
    'build',
    'bundle',
    'typecheck-tests',
    '--output-style=static',
    '--nxBail=false',
  ]);
  await check('generated files', process.execPath, ['tools/gen.mjs', '--check']);
}

async function buildAll() {
  await check('build', 'nx', ['run-many', '-t', 'build', 'bundle', '--output-style=static']);
}

async function runUnit() {
  await runVitest('unit', ['--project', '!e2e*', `--maxWorkers=${availableParallelism()}`]);
}

async function runFaults() {
  await runVitest('e2e-faults', ['--project', 'e2e-faults']);
}

/**
 * The tests with faults wait most of the time, so they leave all cores but one to the unit tests. They end first, and
 * the tests in `tools` then take over their core and their ports.
 */
async function runUnitBesideFaults() {
  const workers = Math.max(1, availableParallelism() - 1);
  await Promise.all([
    runVitest('unit', ['apps/', 'libs/', '--project', '!e2e*', `--maxWorkers=${workers}`]),
    runFaults().then(() =>
      runVitest('tools', ['--project', 'tools', '--maxWorkers=1'], { TEST_PORT_RANGE: '0' }),
    ),
  ]);
}

async function runOtherEndToEnd() {
  await runVitest('e2e', ['--project', 'e2e-calm', '--project', 'e2e-demanding']);
}

/** A step whose failure counts as one failed test. */
async function check(title, program, args) {
  let said = '';
  const hear = (text) => (said = (said + text).slice(-checkCharsTold));
  if (!(await step(title, program, args, { hear }))) fail(`${title}\n${said}`);
}

/** Runs a program by its path, or one of node_modules/.bin, and tells whether it was good. */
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
      stdio: ['inherit', hear === undefined ? 'inherit' : 'pipe', 'inherit'],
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

async function runVitest(title, args, env = {}) {
  const file = join(scratch, `${title}.json`);
  const isGood = await step(
    title,
    'vitest',
    ['run', ...args, '--reporter=default', '--reporter=json', `--outputFile.json=${file}`],
    { env },
  );
  const summary = readSummary(file);
  total.passed += summary.numPassedTests;
  total.skipped += summary.numPendingTests + summary.numTodoTests;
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

function readSummary(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return { numPassedTests: 0, numPendingTests: 0, numTodoTests: 0, testResults: [] };
  }
}
