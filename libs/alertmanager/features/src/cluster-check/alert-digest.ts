/** A hash of a set of alerts, with which replicas check whether they received the same ones. */
import type { WallMs } from '@tocsin/kernel';

interface DigestedAlert {
  /** 16 hexadecimal digits. */
  readonly fingerprint: string;
  readonly startsAtMs: WallMs;
  readonly endsAtMs: WallMs;
}

/** Younger alerts are not counted, because they may not have reached all replicas yet. */
const SETTLED_MS = 60_000;

/** Covers alerts that have been firing for a minute. Equal sets have equal hashes in any order. */
export class AlertDigest {
  readonly #now: WallMs;
  #count = 0;
  #high = 0;
  #low = 0;

  constructor(now: WallMs) {
    this.#now = now;
  }

  add({ fingerprint, startsAtMs, endsAtMs }: DigestedAlert): void {
    if (endsAtMs <= this.#now || startsAtMs > this.#now - SETTLED_MS) return;
    this.#count++;
    this.#high = (this.#high + Number.parseInt(fingerprint.slice(0, 8), 16)) >>> 0;
    this.#low = (this.#low + Number.parseInt(fingerprint.slice(8), 16)) >>> 0;
  }

  get value(): { readonly count: number; readonly hash: string } {
    const hex = (half: number): string => half.toString(16).padStart(8, '0');
    return { count: this.#count, hash: hex(this.#high) + hex(this.#low) };
  }
}
