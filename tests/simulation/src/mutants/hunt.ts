/**
 * @module simulation/mutants/hunt
 *
 * A check that cannot fail proves nothing. So this plants one bug at a time in the product, and plays new seeds until
 * the check of the line that the bug breaks reports it. The same seed must be green without the bug.
 */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { RunResult } from '../tally.ts';
import { mutants, type Mutant } from './mutants.ts';

/** This many seeds miss a bug that one seed in ten finds in fewer than one night in 10,000. */
const SEEDS_MAX = 100;
const PLAY_MAX_MS = 15 * 60_000;

/** Returns false if a bug was missed. */
export async function huntMutants(scenario: string, firstSeed: number): Promise<boolean> {
  const left = mutants.filter((each) => scenario === 'all' || each.scenario === scenario);
  const total = left.length;
  let found = 0;
  const work = async (): Promise<void> => {
    for (let mutant = left.shift(); mutant !== undefined; mutant = left.shift()) {
      const { isFound, text } = await hunt(mutant, firstSeed);
      if (isFound) found++;
      process.stdout.write(`${isFound ? 'found ' : 'MISSED'}  ${mutant.claim}: ${mutant.bug}; ${text}\n`);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  process.stdout.write(`${found} of ${total} planted bugs were found, with seeds from ${firstSeed}\n`);
  return found === total && total > 0;
}

async function hunt(mutant: Mutant, firstSeed: number): Promise<{ isFound: boolean; text: string }> {
  const { claim, scenario } = mutant;
  const isReported = ({ violated }: RunResult): boolean => violated.includes(claim);
  const runs = await play(scenario, firstSeed, SEEDS_MAX, isReported, mutant);
  const last = runs.at(-1);
  if (last === undefined || !isReported(last)) {
    const others = [...new Set(runs.flatMap(({ violated }) => violated))].join(', ') || 'nothing';
    return { isFound: false, text: `${runs.length} seeds of ${scenario} violated ${others}` };
  }
  const [sound] = await play(scenario, last.seed, 1, () => true);
  const where = `${scenario} seed ${last.seed}`;
  return sound?.violated.length === 0
    ? { isFound: true, text: `${where}, run ${runs.length}` }
    : { isFound: false, text: `${where} is not green without the bug either` };
}

/** Plays seeds in a process of their own, until `isLast` is true of one. */
function play(
  scenario: string,
  seed: number,
  seeds: number,
  isLast: (run: RunResult) => boolean,
  mutant?: Mutant,
): Promise<readonly RunResult[]> {
  const plant = mutant === undefined ? [] : ['--import', new URL('./plant.mjs', import.meta.url).href];
  const child = fork(
    fileURLToPath(new URL('../main.ts', import.meta.url)),
    [`--scenario=${scenario}`, `--seed=${seed}`, `--seeds=${seeds}`],
    {
      execArgv: [...plant, ...process.execArgv],
      env: { ...process.env, MUTANT: JSON.stringify(mutant) },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      timeout: PLAY_MAX_MS,
    },
  );
  const runs: RunResult[] = [];
  child.on('message', (run: RunResult) => {
    if (child.killed) return;
    runs.push(run);
    if (isLast(run)) child.kill();
  });
  return new Promise((resolve) => void child.once('close', () => resolve(runs)));
}
