/** `tocsin rules test`: do the rules, and what follows from them, do what their author expects? */
import { dirname, isAbsolute, join } from 'node:path';
import { AppError, messageOf } from '@tocsin/kernel';
import { readYaml } from '@tocsin/runtime';
import {
  decodeTestFile,
  runRuleTest,
  TestSource,
  type LoadedGroup,
  type LoadedSource,
  type RuleTest,
  type TestFile,
  type TestResult,
} from '@tocsin/scheduler-service';
import type { Arguments } from '../arguments.ts';
import { CommandFailure, outputOf, printJson, type Command, type CommandDeps } from '../command.ts';
import { printable } from '../output/table.ts';
import { loadRuleFiles, dryRunDeps, ruleFileDeps, sourceAt } from '../rules/rule-source.ts';

interface NamedResult extends TestResult {
  readonly name: string;
  /** '' when the test could be run. */
  readonly error: string;
}

export const rulesTest: Command = {
  words: 'FILE...',
  summary: "runs test files in promtool's format, and checks who would be notified",
  details: [
    'The rules are evaluated by a Prometheus server that runs only for the test. Without one, only selectors, comparisons, and, or and unless work.',
    'In addition to the fields of promtool, a file can have an alertmanager_config, and a test can have silences and a notification_test:',
    '  notification_test: [{eval_time: 10m, exp_notifications: [{receiver: team, firing: [{job: api}]}]}]',
    'A test is INCOMPLETE if a part of it shows nothing, for example because no rule has the name of its alert. The exit code is 1 if a test fails or is incomplete, or if no test ran.',
  ],
  flags: {
    'prometheus-bin': { doc: 'Prometheus program to use; default: the one on the PATH' },
    'allow-incomplete': { type: 'boolean', doc: 'exit with 0 even if tests are incomplete' },
    run: { doc: 'only run tests whose name contains this text' },
  },
  onlySharedFlags: ['output'],
  run: async (args, deps) => {
    if (args.words.length === 0) throw AppError.invalid('name at least one test file');
    const results: { readonly file: string; readonly tests: readonly NamedResult[] }[] = [];
    // One Prometheus runs all tests. It gets the series of the current test from `source`.
    let source = new TestSource(undefined);
    const named = args.text('prometheus-bin');
    const prometheus = await deps.startPrometheus(named || 'prometheus', (read) => source.answerRead(read));
    if (prometheus === undefined && named !== '')
      throw new AppError('not-found', `--prometheus-bin ${named}: program not found`);
    try {
      const own = sourceAt(prometheus?.url ?? 'http://127.0.0.1', deps);
      if (prometheus !== undefined) source = new TestSource(own.query);
      for (const file of args.words) {
        const tests = await runFile(file, { source, config: own.config }, args, deps);
        results.push({ file, tests });
        if (outputOf(args) !== 'json') printTests(file, tests, deps);
      }
    } finally {
      await prometheus?.stop();
    }
    const all = results.flatMap(({ tests }) => tests);
    const failed = all.filter(isFailed).length;
    const incomplete = all.filter((test) => !isFailed(test) && test.unchecked.length > 0).length;
    if (outputOf(args) === 'json') printJson(deps, results);
    else
      deps.print(
        `${all.length} tests, ${failed} failed${incomplete > 0 ? `, ${incomplete} incomplete` : ''}`,
      );
    if (failed > 0) throw new CommandFailure('');
    if (all.length === 0)
      throw new CommandFailure(`no test has ${JSON.stringify(args.text('run'))} in its name`);
    if (all.every(({ checks }) => checks === 0)) throw new CommandFailure('nothing was checked');
    if (incomplete > 0 && !args.is('allow-incomplete'))
      throw new CommandFailure('some tests are incomplete; correct them, or add --allow-incomplete');
  },
};

const isFailed = ({ differences, error }: NamedResult): boolean => error !== '' || differences.length > 0;

/** A file that cannot be read is reported as a failed test, so that the other files still run. */
async function runFile(
  path: string,
  source: Source,
  args: Arguments,
  deps: CommandDeps,
): Promise<readonly NamedResult[]> {
  let file: TestFile;
  let groups: readonly LoadedGroup[];
  let unmatched: readonly string[];
  try {
    file = await readTestFile(path, deps);
    ({ groups, unmatched } = await loadGroups(path, file, source, deps));
  } catch (cause) {
    return [{ name: path, ...failureOf(cause) }];
  }
  if (file.tests.length === 0)
    return [{ name: path, checks: 0, differences: [], unchecked: ['the file has no tests'], error: '' }];
  const results: NamedResult[] = [];
  for (const test of file.tests.filter(({ name }) => name.includes(args.text('run')))) {
    const result = await runOne(path, file, test, groups, source, deps).catch(failureOf);
    const missing = unmatched.map((pattern) => `the rules in ${pattern}: no file matches`);
    results.push({ name: test.name, ...result, unchecked: [...missing, ...result.unchecked] });
  }
  return results;
}

interface Source {
  readonly source: TestSource;
  readonly config: LoadedSource['config'];
}

function failureOf(cause: unknown): Omit<NamedResult, 'name'> {
  if (!(cause instanceof AppError)) throw cause;
  return { checks: 0, differences: [], unchecked: [], error: messageOf(cause) };
}

async function readTestFile(path: string, deps: CommandDeps): Promise<TestFile> {
  const { file, errors } = decodeTestFile(readYaml(await deps.files.readText(path)));
  if (errors.length === 0) return file;
  const lines = errors.map(
    ({ column, line, message, path: field }) => `${path}:${line}:${column}: ${field}: ${message}`,
  );
  throw AppError.invalid(lines.join('\n'));
}

async function loadGroups(
  path: string,
  file: TestFile,
  { config, source }: Source,
  deps: CommandDeps,
): Promise<{ readonly groups: readonly LoadedGroup[]; readonly unmatched: readonly string[] }> {
  const patterns = file.ruleFiles.map((each) => besideFile(path, each));
  const found = await Promise.all(
    patterns.map(async (pattern) => (await deps.files.find(pattern)).length > 0),
  );
  const loaded = await loadRuleFiles(
    patterns.filter((_, index) => found[index]),
    { config, query: source.query },
    ruleFileDeps(deps),
    deps,
  );
  const errors = loaded.flatMap((each) => each.errors);
  if (errors.length > 0) throw AppError.invalid(errors.join('\n'));
  return {
    groups: loaded.flatMap((each) => each.groups),
    unmatched: patterns.filter((_, index) => found[index] === false),
  };
}

const besideFile = (file: string, path: string): string =>
  isAbsolute(path) ? path : join(dirname(file), path);

async function runOne(
  path: string,
  file: TestFile,
  test: RuleTest,
  groups: readonly LoadedGroup[],
  { source }: Source,
  deps: CommandDeps,
): Promise<Omit<NamedResult, 'name'>> {
  const result = await runRuleTest(test, file, groups, {
    ...dryRunDeps(deps),
    source,
    notify: async (of, sent, end) => {
      if (file.alertmanagerConfig === '')
        throw AppError.invalid('notification_test needs alertmanager_config, the file with the routes');
      const configuration = await deps.files.readText(besideFile(path, file.alertmanagerConfig));
      // Loading a whole alertmanager takes long, and most tests need none.
      const { notificationsOf } = await import('../rules/notifications.ts');
      return notificationsOf(configuration, deps.sources, of, sent, end);
    },
  });
  return { ...result, error: '' };
}

function printTests(file: string, tests: readonly NamedResult[], deps: CommandDeps): void {
  deps.print(printable(file));
  for (const test of tests) {
    const count = `${test.checks} ${test.checks === 1 ? 'check' : 'checks'}`;
    const verdict = isFailed(test) ? 'FAILED' : test.unchecked.length > 0 ? 'INCOMPLETE' : 'ok    ';
    deps.print(printable(`  ${verdict}  ${test.name} (${count})`));
    for (const line of test.error === '' ? [] : test.error.split('\n')) deps.print(printable(`    ${line}`));
    for (const line of test.unchecked) deps.print(printable(`    not checked: ${line}`));
    for (const { expected, found, what } of test.differences) {
      deps.print(printable(`    ${what}`));
      for (const line of expected) deps.print(printable(`      - expected  ${line}`));
      for (const line of found) deps.print(printable(`      + found     ${line}`));
    }
  }
}
