/** Randomness and unique IDs from the operating system. */
import { createHash, randomFillSync, randomUUID } from 'node:crypto';
import { drawBelow } from '@tocsin/kernel';
import type { Clock, Random } from '@tocsin/kernel';

/** Random bytes are fetched in blocks, because a system call for each number would be slow. */
const poolBytes = 4_096;

/** A cryptographically strong source. Its numbers cannot be reproduced, so `fork` returns the same source. */
export function systemRandom(): Random {
  const pool = Buffer.alloc(poolBytes);
  let at = poolBytes;
  const take = (length: number): number => {
    if (at + length > poolBytes) {
      randomFillSync(pool);
      at = 0;
    }
    at += length;
    return at - length;
  };
  const float = (): number => Number(pool.readBigUInt64LE(take(8)) >> 11n) / 2 ** 53;
  const random: Random = {
    float,
    below: (limit) => drawBelow(limit, random, () => pool.readUInt32LE(take(4))),
    bytes: (length) => randomFillSync(new Uint8Array(length)),
    fork: () => random,
  };
  return random;
}

/** Returns 64 lower-case hex digits. Text is hashed as UTF-8. */
export function sha256Hex(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex');
}

/** Returns a random UUID (version 4). */
export const newUuid = (): string => randomUUID();

const crockford = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const randomDigits = 16;

/**
 * Creates ULIDs: IDs of 26 characters that sort by creation time. If several are created in the same
 * millisecond, or the clock is set back, the random part is incremented, so that each ID is still greater
 * than the previous one.
 */
export function ulidMaker(clock: Pick<Clock, 'wall'>, random: Random): () => string {
  let lastMs = -1;
  let digits: number[] = [];
  return () => {
    const now = clock.wall();
    if (now > lastMs || !countUp(digits)) {
      lastMs = Math.max(now, lastMs + (digits.length > 0 && now <= lastMs ? 1 : 0));
      digits = Array.from({ length: randomDigits }, () => random.below(32));
    }
    return timeDigits(lastMs) + digits.map((digit) => crockford[digit]).join('');
  };
}

/** Increments the random part. Returns false on overflow. */
function countUp(digits: number[]): boolean {
  for (let index = digits.length - 1; index >= 0; index--) {
    const next = (digits[index] ?? 0) + 1;
    digits[index] = next % 32;
    if (next < 32) return true;
  }
  return false;
}

function timeDigits(ms: number): string {
  let text = '';
  for (let rest = ms, count = 0; count < 10; count++, rest = Math.floor(rest / 32))
    text = (crockford[rest % 32] ?? '0') + text;
  return text;
}
