/** Computes how long to wait before the next attempt. */
import type { Random } from './seams.ts';

/** Returns `firstMs` after no earlier failure, and `factor` times as much after each further one, but at most `maxMs`. */
export const backOffMs = (
  earlierFailures: number,
  firstMs: number,
  maxMs: number = Infinity,
  factor = 2,
): number => Math.min(maxMs, firstMs * factor ** Math.min(earlierFailures, 30));

/** Returns between half of `ms` and all of it, so that replicas do not retry at the same time. */
export const withJitter = (ms: number, random: Random): number => ms / 2 + random.float() * (ms / 2);
