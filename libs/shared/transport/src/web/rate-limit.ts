import { setNewest } from '@tocsin/kernel';
import type { RateLimit } from './web-config.ts';

/** A token bucket that starts full. `now` is a monotonic time in milliseconds. */
export class TokenBucket {
  readonly limit: RateLimit;
  #tokens: number;
  #at: number;

  constructor(limit: RateLimit, now: number) {
    this.limit = limit;
    this.#tokens = limit.burst;
    this.#at = now;
  }

  take(now: number): boolean {
    const { intervalMs, burst } = this.limit;
    this.#tokens = Math.min(burst, this.#tokens + Math.max(0, now - this.#at) / intervalMs);
    this.#at = now;
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}

/** A bucket for each key. Beyond `keysMax`, the key that was not used for the longest time is forgotten. */
export class TokenBuckets {
  readonly #limit: RateLimit;
  readonly #keysMax: number;
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(limit: RateLimit, keysMax: number) {
    this.#limit = limit;
    this.#keysMax = keysMax;
  }

  take(key: string, now: number): boolean {
    const bucket = this.#buckets.get(key) ?? new TokenBucket(this.#limit, now);
    setNewest(this.#buckets, key, bucket, this.#keysMax);
    return bucket.take(now);
  }
}
