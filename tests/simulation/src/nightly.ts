/** Plays new seeds on every core until the time is over. Each process can only run one world at a time. */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { addTo, type RunResult, type Tally } from './tally.ts';

const DAY_MS = 86_400_000;
/** More than one process can play in a night. */
const SEEDS_EACH = 10_000;
const PROCESSES_MAX = 100;
/**
 * A process may finish its current run after the time is over. If that takes longer than this, it is killed
 * and counts as failed.
 */
const GRACE_MS = 5 * 60_000;

export const firstSeedOfTonight = (): number => Math.floor(Date.now() / DAY_MS) * SEEDS_EACH * PROCESSES_MAX;

/** Returns false if a process did not end normally. */
export async function nightly(scenario: string, minutes: number, tally: Tally): Promise<boolean> {
  const processes = Math.min(availableParallelism(), PROCESSES_MAX);
  const first = firstSeedOfTonight();
  process.stdout.write(`${processes} processes for ${minutes} minutes, seeds from ${first}\n`);
  const play = (index: number): Promise<boolean> =>
    new Promise((resolve) => {
      const seed = String(first + index * SEEDS_EACH);
      const options = ['--scenario', scenario, '--minutes', String(minutes), '--seed', seed];
      const child = fork(fileURLToPath(new URL('./main.ts', import.meta.url)), options, {
        stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
      });
      child.stdout?.on('data', (text: Buffer) => void process.stdout.write(text));
      let last: RunResult | undefined;
      child.on('message', (result) => addTo(tally, (last = result as RunResult)));
      const limit = setTimeout(() => child.kill('SIGKILL'), minutes * 60_000 + GRACE_MS);
      child.once('exit', (code, signal) => {
        clearTimeout(limit);
        const isDone = code === 0 || code === 1;
        if (!isDone) {
          const after = last === undefined ? 'its start' : `${last.scenario} seed ${last.seed}`;
          process.stdout.write(`A process ended with ${signal ?? code} in the run after ${after}\n`);
        }
        resolve(isDone);
      });
    });
  const ended = await Promise.all(Array.from({ length: processes }, (_, index) => play(index)));
  return ended.every((isDone) => isDone);
}
