/**
 * The two 64-bit hashes that identify an alert. They are computed with numbers of 16 and 32 bits, because
 * BigInt is nine times slower.
 *
 *  - FNV-1a (offset 14695981039346656037, prime 1099511628211) is the fingerprint in the API.
 *  - XXH64 with seed 0 is the hash in the notification log.
 *
 * Both hash the same bytes: `name 0xFF value 0xFF` for each label, sorted by their bytes (tests/conformance/spec/gossip.md
 * 4.3). The conformance data contains examples.
 */

/** Returns the FNV-1a hash of the first `length` bytes as 16 lower-case hex digits. */
export function fnv1a64Hex(bytes: Uint8Array, length: number = bytes.length): string {
  // The hash is v3:v2:v1:v0, with 16 bits each. The prime is 2^40 + 0x1b3.
  let v0 = 0x2325;
  let v1 = 0x8422;
  let v2 = 0x9ce4;
  let v3 = 0xcbf2;
  for (let index = 0; index < length; index++) {
    v0 ^= bytes[index] ?? 0;
    const t0 = v0 * 0x1b3;
    const t1 = v1 * 0x1b3 + (t0 >>> 16);
    const t2 = v2 * 0x1b3 + (v0 << 8) + (t1 >>> 16);
    const t3 = v3 * 0x1b3 + (v1 << 8) + (t2 >>> 16);
    v0 = t0 & 0xffff;
    v1 = t1 & 0xffff;
    v2 = t2 & 0xffff;
    v3 = t3 & 0xffff;
  }
  return hex64((v3 << 16) | v2, (v1 << 16) | v0);
}

/**
 * Creates the text in one piece. V8 keeps the parts of concatenated texts, which needs more memory for each
 * alert.
 */
function hex64(high: number, low: number): string {
  for (let digit = 0; digit < 8; digit++) {
    digits[digit] = DIGITS.charCodeAt((high >>> (28 - 4 * digit)) & 15);
    digits[digit + 8] = DIGITS.charCodeAt((low >>> (28 - 4 * digit)) & 15);
  }
  return String.fromCharCode(...digits);
}

/** Returns the number that the eight lower-case hex digits from `start` stand for. It is faster than `parseInt`. */
export function hex32At(hash: string, start: number): number {
  let value = 0;
  for (let at = start; at < start + 8; at++) {
    const code = hash.charCodeAt(at);
    value = (value << 4) | ((code & 15) + 9 * (code >> 6));
  }
  return value >>> 0;
}

const DIGITS = '0123456789abcdef';
const digits: number[] = Array.from({ length: 16 }, () => 0);

/** XXH64 modifies this 64-bit number in place, because creating an object for each step is slow. */
let high = 0;
let low = 0;

/** Returns the XXH64 hash (seed 0) of the first `length` bytes as 16 lower-case hex digits. */
export function xxh64Hex(bytes: Uint8Array, length: number = bytes.length): string {
  const lanesEnd = length - (length % 32);
  if (lanesEnd > 0) mixLanes(bytes, lanesEnd);
  else set(0x27d4eb2f, 0x165667c5); // P5
  add(0, length);
  let at = lanesEnd;
  for (; at + 8 <= length; at += 8) {
    const accHigh = high;
    const accLow = low;
    set(0, 0);
    round(bytes, at);
    xor(accHigh, accLow);
    rotate(27);
    multiplyByP1();
    add(0x85ebca77, 0xc2b2ae63); // P4
  }
  if (at + 4 <= length) {
    const accHigh = high;
    const accLow = low;
    set(0, word32(bytes, at));
    multiplyByP1();
    xor(accHigh, accLow);
    rotate(23);
    multiplyByP2();
    add(0x165667b1, 0x9e3779f9); // P3
    at += 4;
  }
  for (; at < length; at++) {
    const accHigh = high;
    const accLow = low;
    set(0, bytes[at] ?? 0);
    multiply(0x27d4eb2f, 0x165667c5); // P5
    xor(accHigh, accLow);
    rotate(11);
    multiplyByP1();
  }
  xor(0, high >>> 1); // >> 33
  multiplyByP2();
  xor(high >>> 29, (low >>> 29) | (high << 3));
  multiply(0x165667b1, 0x9e3779f9); // P3
  xor(0, high); // >> 32
  return hex64(high, low);
}

/** Hashes four interleaved streams of 64-bit words and combines the results. */
function mixLanes(bytes: Uint8Array, end: number): void {
  const lanes = LANES;
  for (let lane = 0; lane < 4; lane++) {
    set(LANE_SEEDS[2 * lane] ?? 0, LANE_SEEDS[2 * lane + 1] ?? 0);
    for (let at = 8 * lane; at < end; at += 32) round(bytes, at);
    lanes[2 * lane] = high;
    lanes[2 * lane + 1] = low;
  }
  let sumHigh = 0;
  let sumLow = 0;
  for (let lane = 0; lane < 4; lane++) {
    set(lanes[2 * lane] ?? 0, lanes[2 * lane + 1] ?? 0);
    rotate(LANE_TURNS[lane] ?? 0);
    add(sumHigh, sumLow);
    sumHigh = high;
    sumLow = low;
  }
  for (let lane = 0; lane < 4; lane++) {
    set(lanes[2 * lane] ?? 0, lanes[2 * lane + 1] ?? 0);
    multiplyByP2();
    rotate(31);
    multiplyByP1();
    xor(sumHigh, sumLow);
    multiplyByP1();
    add(0x85ebca77, 0xc2b2ae63); // P4
    sumHigh = high;
    sumLow = low;
  }
}
const LANES = new Uint32Array(8);
/** P1 + P2, P2, 0 and -P1, each with the upper half first. */
const LANE_SEEDS = new Uint32Array([
  0x60ea27ee, 0xadc0b5d6, 0xc2b2ae3d, 0x27d4eb4f, 0, 0, 0x61c8864e, 0x7a143579,
]);
const LANE_TURNS = [1, 7, 12, 18];

function round(bytes: Uint8Array, at: number): void {
  const accHigh = high;
  const accLow = low;
  set(word32(bytes, at + 4), word32(bytes, at));
  multiplyByP2();
  add(accHigh, accLow);
  rotate(31);
  multiplyByP1();
}

const word32 = (bytes: Uint8Array, at: number): number =>
  (bytes[at] ?? 0) |
  ((bytes[at + 1] ?? 0) << 8) |
  ((bytes[at + 2] ?? 0) << 16) |
  ((bytes[at + 3] ?? 0) << 24);

function set(toHigh: number, toLow: number): void {
  high = toHigh | 0;
  low = toLow | 0;
}
function xor(byHigh: number, byLow: number): void {
  high ^= byHigh;
  low ^= byLow;
}
function add(moreHigh: number, moreLow: number): void {
  const sum = (low >>> 0) + (moreLow >>> 0);
  high = (high + moreHigh + (sum > 0xffffffff ? 1 : 0)) | 0;
  low = sum | 0;
}
/** Rotates to the left by 1 to 31 bits. */
function rotate(by: number): void {
  const before = high;
  high = (high << by) | (low >>> (32 - by));
  low = (low << by) | (before >>> (32 - by));
}
const multiplyByP1 = (): void => multiply(0x9e3779b1, 0x85ebca87);
const multiplyByP2 = (): void => multiply(0xc2b2ae3d, 0x27d4eb4f);
function multiply(byHigh: number, byLow: number): void {
  const a0 = low & 0xffff;
  const a1 = low >>> 16;
  const b0 = byLow & 0xffff;
  const b1 = byLow >>> 16;
  const lowest = a0 * b0;
  const middle = a1 * b0 + (lowest >>> 16);
  const middle2 = a0 * b1 + (middle & 0xffff);
  const carried = Math.imul(a1, b1) + (middle >>> 16) + (middle2 >>> 16);
  high = (carried + Math.imul(low, byHigh) + Math.imul(high, byLow)) | 0;
  low = (middle2 << 16) | (lowest & 0xffff);
}
