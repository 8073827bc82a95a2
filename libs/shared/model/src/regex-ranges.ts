/** Sets of code points as sorted, disjoint, inclusive ranges: low, high, low, high, … */
export type Ranges = readonly number[];

const LAST = 0x10ffff;

export const DIGITS: Ranges = [0x30, 0x39];
export const WORD: Ranges = [0x30, 0x39, 0x41, 0x5a, 0x5f, 0x5f, 0x61, 0x7a];
/** `\s` in RE2, which does not include the vertical tab and Unicode spaces. */
export const SPACE: Ranges = [0x09, 0x0a, 0x0c, 0x0d, 0x20, 0x20];
/** `.` without the flag `s`. */
export const NOT_NEWLINE: Ranges = [0, 0x09, 0x0b, LAST];
export const EVERYTHING: Ranges = [0, LAST];

/** Creates ranges from pairs, which may overlap and be in any order. */
export function rangesOf(pairs: readonly (readonly [low: number, high: number])[]): Ranges {
  const merged: number[] = [];
  for (const [low, high] of pairs.toSorted((left, right) => left[0] - right[0])) {
    const end = merged.at(-1);
    if (end !== undefined && low <= end + 1) merged[merged.length - 1] = Math.max(end, high);
    else merged.push(low, high);
  }
  return merged;
}

export const pairsOf = (ranges: Ranges): [number, number][] =>
  Array.from({ length: ranges.length / 2 }, (_, at) => [ranges[2 * at] ?? 0, ranges[2 * at + 1] ?? 0]);

export function negated(ranges: Ranges): Ranges {
  const outside: number[] = [];
  let next = 0;
  for (const [low, high] of pairsOf(ranges)) {
    if (low > next) outside.push(next, low - 1);
    next = high + 1;
  }
  if (next <= LAST) outside.push(next, LAST);
  return outside;
}

export function hasCodePoint(ranges: Ranges, code: number): boolean {
  // Finds the first range that does not end before the code point.
  let low = 0;
  let high = ranges.length / 2;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ranges[2 * middle + 1] ?? 0) < code) low = middle + 1;
    else high = middle;
  }
  return code >= (ranges[2 * low] ?? Infinity);
}

/** Returns the number of code points, but at most `limit`. */
export function sizeOf(ranges: Ranges, limit: number): number {
  let size = 0;
  for (const [low, high] of pairsOf(ranges)) size += high - low + 1;
  return Math.min(size, limit);
}

// These are the only characters outside ASCII that match ASCII letters if case is ignored: long s and the Kelvin
// sign.
const LONG_S = 0x17f;
const KELVIN = 0x212a;

/** Adds the other case of every ASCII letter. Undefined if the set contains characters outside ASCII. */
export function foldedRanges(ranges: Ranges): Ranges | undefined {
  if ((ranges.at(-1) ?? 0) > 0x7f) return undefined;
  const pairs = pairsOf(ranges);
  for (let code = 0x61; code <= 0x7a; code++) {
    const upper = code - 0x20;
    if (!hasCodePoint(ranges, code) && !hasCodePoint(ranges, upper)) continue;
    pairs.push([code, code], [upper, upper]);
    if (code === 0x73) pairs.push([LONG_S, LONG_S]);
    if (code === 0x6b) pairs.push([KELVIN, KELVIN]);
  }
  return rangesOf(pairs);
}

/**
 * Folds a text, so that two results are equal if RE2 treats the texts as equal when it ignores the case of ASCII
 * letters. The length stays the same, so each part of a text folds to the same part of the result.
 */
export const foldAscii = (text: string): string => text.replaceAll(/[A-Z\u017f\u212a]/g, foldLetter);

const foldLetter = (letter: string): string =>
  letter === '\u017f' ? 's' : letter === '\u212a' ? 'k' : letter.toLowerCase();
