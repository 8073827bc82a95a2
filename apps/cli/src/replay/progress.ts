import type { CommandDeps } from '../command.ts';

const WIDTH = 30;
/** Short runs show no bar. */
const QUIET_MS = 1_000;

/** Shows a bar on a terminal while `run` reports shares from 0 to 1, and removes it afterwards. */
export async function withProgress<T>(
  { showStatus, wall }: CommandDeps,
  run: (onProgress: (share: number) => void) => Promise<T>,
  title = 'Replaying',
): Promise<T> {
  const showAt = wall() + QUIET_MS;
  let shown: number | undefined;
  try {
    return await run((share) => {
      const percent = Math.floor(share * 100);
      if (percent === shown || wall() < showAt) return;
      shown = percent;
      showStatus?.(`${title} [${'#'.repeat(Math.floor(share * WIDTH)).padEnd(WIDTH)}] ${percent}%`);
    });
  } finally {
    if (shown !== undefined) showStatus?.('');
  }
}
