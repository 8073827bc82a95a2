/** What is left in memory after a full collection of garbage, in bytes. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** What 100,000 hostile packets and streams may leave behind. */
export const GROWTH_BYTES_MAX = 50_000_000;

export function usedBytes(): number {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
