/**
 * Shows whether people are still notified when replicas are short of CPU or memory, beside the real Alertmanager.
 * The head of `../main.ts` describes the command line.
 *
 * The figures come from outside of the programs wherever that is possible: from a webhook and from the kernel.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '@tocsin/kernel';
import { pace, programs } from '../../e2e/support/processes.ts';
import { printRow } from '../run.ts';
import { Cgroup } from './cgroup.ts';
import { LimitedStage, type Machine } from './limited-stage.ts';
import type { Program } from './replicas.ts';
import { ROWS, type Row } from './rows.ts';
import { cellOf, exitCodeOf, verdictOf, type Result, type Verdict } from './verdict.ts';

/** The longest row gives up after 12 minutes; this limit is for one that hangs. */
const ROW_LIMIT_MS = 15 * 60_000;
const PROGRAMS: readonly Program[] = ['real', 'tocsin'];

/** Runs the rows that the arguments name, prints their table, and ends the process. */
export async function benchOverload(args: readonly string[]): Promise<never> {
  const { rows, chosenPrograms, dist, isUsingSignals } = optionsOf(args);
  const cleanups: (() => Promise<void>)[] = [];
  let ending: Promise<never> | undefined;
  const exit = (code: number): Promise<never> =>
    (ending ??= (async () => {
      for (const cleanup of cleanups.toReversed()) await cleanup().catch(console.error);
      // A connection to a replica that was killed would keep the process for minutes.
      process.exit(code);
    })());
  // Ctrl-C arrives twice, from the terminal and from npm, so the handler must stay.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => void exit(130));
  process.on('uncaughtException', (error) => {
    console.error(error);
    void exit(2);
  });

  const canLimitCpu = !isUsingSignals && enterCgroup(cleanups);
  const machine: Machine = { dist, canLimitCpu, canLimitMemory: canLimitCpu && (await hasMemoryCgroups()) };
  const newStage = (): LimitedStage => {
    if (ending !== undefined) throw new Error('the benchmark was interrupted');
    const stage = new LimitedStage(machine);
    cleanups.push(() => stage.end());
    return stage;
  };
  printHead(machine);
  const verdicts: Verdict[] = [];
  for (const row of rows) {
    const startMs = Date.now();
    const run = async (program: Program): Promise<Result> =>
      chosenPrograms.includes(program) ? resultOf(row, program, newStage) : 'not run';
    const [real, tocsin] =
      row.isUnlimited === true
        ? [await run('real'), await run('tocsin')]
        : await Promise.all([run('real'), run('tocsin')]);
    if (ending !== undefined) return ending;
    const verdict = verdictOf(tocsin, real);
    verdicts.push(verdict);
    const reasons = verdict.reasons.length === 0 ? '' : ` (${verdict.reasons.join('; ')})`;
    const took = `${Math.round((Date.now() - startMs) / 1_000)} s`;
    printRow([
      `${row.name}: ${row.title}`,
      cellOf(real),
      cellOf(tocsin),
      row.goal,
      verdict.outcome + reasons,
      took,
    ]);
  }
  return exit(exitCodeOf(verdicts));
}

function optionsOf(args: readonly string[]) {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: { only: { type: 'string' }, dist: { type: 'string' }, signals: { type: 'boolean' } },
  });
  const names = ROWS.map(({ name }) => name);
  const unknown = positionals.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`row ${unknown}: expected one of ${names.join(', ')}`);
  const chosenPrograms = PROGRAMS.filter((program) => program === (values.only ?? program));
  if (chosenPrograms.length === 0) throw new Error(`--only ${values.only}: expected real or tocsin`);
  // npm changes to the root of the repository, and says where it was called.
  const dist = values.dist === undefined ? undefined : resolve(process.env['INIT_CWD'] ?? '', values.dist);
  if (dist !== undefined && !existsSync(join(dist, 'alertmanager/main.js')))
    throw new Error(`--dist ${dist}: expected a folder with alertmanager/main.js, such as dist/apps`);
  const rows = ROWS.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
  return { rows, chosenPrograms, dist, isUsingSignals: values.signals === true };
}

/** Says whether cgroups work. The benchmark stays in one, whose weight keeps its timers exact on a busy machine. */
function enterCgroup(cleanups: (() => Promise<void>)[]): boolean {
  try {
    const cgroup = new Cgroup();
    cleanups.push(() => cgroup.remove());
    const leave = cgroup.enter();
    cleanups.push(async () => leave());
    return true;
  } catch (error) {
    console.error(`Cannot use cgroups: ${messageOf(error)}`);
    return false;
  }
}

async function hasMemoryCgroups(): Promise<boolean> {
  try {
    await new Cgroup(100).remove();
    return true;
  } catch (error) {
    console.error(`Cannot limit memory: ${messageOf(error)}`);
    return false;
  }
}

async function resultOf(row: Row, program: Program, newStage: () => LimitedStage): Promise<Result> {
  if (program === 'real' && !existsSync(programs.alertmanager))
    return `not measured: ${programs.alertmanager} is not installed`;
  const stages: LimitedStage[] = [];
  const ownStage = (): LimitedStage => {
    const stage = newStage();
    stages.push(stage);
    return stage;
  };
  try {
    const tooLong = pace(ROW_LIMIT_MS).then(
      () => `not measured: no result after ${ROW_LIMIT_MS / 60_000} minutes`,
    );
    return await Promise.race([row.run(program, ownStage), tooLong]);
  } catch (error) {
    for (const stage of stages) if (!stage.isOver) console.error(stage.lastLines(5));
    return `not measured: ${messageOf(error).split('\n')[0]}`;
  } finally {
    await Promise.all(stages.map((stage) => stage.end()));
  }
}

function printHead({ canLimitCpu, canLimitMemory, dist = 'dist/apps' }: Machine): void {
  const cgroups = `cgroups v${Cgroup.version}`;
  const [cpu, memory] = [
    canLimitCpu ? cgroups : 'SIGSTOP and SIGCONT',
    canLimitMemory ? cgroups : 'not enforced',
  ];
  console.log(
    `CPU limits: ${cpu}. Memory limits: ${memory}. Tocsin: ${dist} on Node.js ${process.version}.\n`,
  );
  const real = `Alertmanager ${realVersion()}`;
  printRow(['Three replicas, unless it says otherwise', real, 'Tocsin', 'Goal', 'Result', 'Took']);
  printRow(Array<string>(6).fill('---'));
}

function realVersion(): string {
  const { output } = spawnSync(programs.alertmanager, ['--version'], { encoding: 'utf8', timeout: 10_000 });
  return /version (\S+)/.exec(String(output))?.[1] ?? '(not installed)';
}
