/** Gives a replay a thread, and at most half of the memory that the process does not use. */
import type { ReplayThread } from '@tocsin/alertmanager-features';
import { AppError } from '@tocsin/kernel';
import { runInThread } from '@tocsin/runtime';

const MIB = 1024 * 1024;
const [BYTES_MIN, BYTES_MAX] = [96 * MIB, 512 * MIB];
/** An episode is held by both threads, and by each replay. */
const EPISODE_BYTES = 10 * 1024;

export function replayThread(processBytes: number): ReplayThread {
  const spareBytes = (): number => {
    const unused = processBytes - process.memoryUsage.rss();
    if (unused / 2 >= BYTES_MIN) return Math.min(BYTES_MAX, unused / 2);
    throw new AppError(
      'unavailable',
      `a replay needs ${(2 * BYTES_MIN) / MIB} MiB of unused memory, and this replica has ${Math.round(unused / MIB)} MiB; use the command line, or allow more memory`,
    );
  };
  const url = new URL('./replay-worker.js', import.meta.url);
  return {
    episodesMax: () => Math.floor(spareBytes() / EPISODE_BYTES),
    run: (job) => runInThread(url, job, { name: 'the replay', timeMs: job.timeMs, bytes: spareBytes() }),
  };
}
