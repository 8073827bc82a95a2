/**
 * @module model/regex-automaton
 *
 * Matches a whole value against a pattern in a single pass. The state is a set of bits: the positions in the
 * pattern that may have matched the last character (Glushkov's automaton). There is no backtracking, and the work
 * per character is limited by the number of positions.
 */
import { countMatchingWork, type PatternWork } from './regex-cost.ts';
import { foldedRanges, hasCodePoint, type Ranges } from './regex-ranges.ts';
import type { RegexTree } from './regex-tree.ts';

/** Maximum number of characters in the pattern, with repetitions expanded. Larger patterns use the regex engine. */
export const MAX_POSITIONS = 248;

interface Part {
  readonly isNullable: boolean;
  /** Positions that can match the first and the last character. */
  readonly first: readonly number[];
  readonly last: readonly number[];
}

/** Undefined if the pattern is too large. Adds its cost to `work`. */
export function automaton(tree: RegexTree, work?: PatternWork): ((value: string) => boolean) | undefined {
  const size = positions(tree);
  if (size > MAX_POSITIONS) return undefined;
  if (work !== undefined) {
    // In the worst case, every position is linked to every other one.
    work.compileCost += (size * size) / 4;
    work.matchCost = size;
  }
  const builder = new Builder(size);
  const { isNullable, first, last } = builder.add(tree);
  const { words, sets, follow } = builder;
  const table: Table = { words, sets, first: wordsOf(first, words), last: wordsOf(last, words), follow };
  let ascii: Int32Array | undefined;
  return (value) => {
    if (value === '') return isNullable;
    return run(table, (ascii ??= asciiRows(table)), value);
  };
}

/** Maximum number of positions. An empty text counts as one, since processing it takes time, too. */
function positions(tree: RegexTree): number {
  if (tree.kind === 'set') return 1;
  if (tree.kind === 'text' || tree.kind === 'folded') return Math.max(1, tree.text.length);
  if (tree.kind === 'repeat') return positions(tree.part) * copies(tree);
  return tree.parts.reduce((sum, part) => sum + positions(part), 0);
}

const copies = ({ least, most }: { readonly least: number; readonly most: number }): number =>
  most === Infinity ? Math.max(1, least) : most;

const NOTHING: Part = { isNullable: true, first: [], last: [] };

class Builder {
  readonly sets: Ranges[] = [];
  /** Each word has the bits of 32 positions. */
  readonly words: number;
  /** `words` numbers for each position. */
  readonly follow: Int32Array;

  constructor(size: number) {
    this.words = Math.max(1, Math.ceil(size / 32));
    this.follow = new Int32Array(size * this.words);
  }

  add(tree: RegexTree): Part {
    switch (tree.kind) {
      case 'set':
        return this.#position(tree.ranges);
      case 'text':
      case 'folded':
        return this.#text(tree.text, tree.kind === 'folded');
      case 'sequence':
        return tree.parts.reduce((left, part) => this.#join(left, this.add(part)), NOTHING);
      case 'choice':
        return tree.parts.map((part) => this.add(part)).reduce(either);
      case 'repeat':
        return this.#repeat(tree);
    }
  }

  #text(text: string, isFolded: boolean): Part {
    let all = NOTHING;
    for (const character of text) {
      const code = character.codePointAt(0) ?? 0;
      const one: Ranges = [code, code];
      all = this.#join(all, this.#position((isFolded ? foldedRanges(one) : one) ?? one));
    }
    return all;
  }

  #position(ranges: Ranges): Part {
    const position = [this.sets.length];
    this.sets.push(ranges);
    return { isNullable: false, first: position, last: position };
  }

  #join(left: Part, right: Part): Part {
    this.#link(left.last, right.first);
    return {
      isNullable: left.isNullable && right.isNullable,
      first: left.isNullable ? [...left.first, ...right.first] : left.first,
      last: right.isNullable ? [...left.last, ...right.last] : right.last,
    };
  }

  #repeat(tree: Extract<RegexTree, { kind: 'repeat' }>): Part {
    let all = NOTHING;
    for (let copy = 1; copy <= copies(tree); copy++) {
      const one = this.add(tree.part);
      const isLastOfEndless = tree.most === Infinity && copy === copies(tree);
      if (isLastOfEndless) this.#link(one.last, one.first);
      all = this.#join(all, copy > tree.least ? { ...one, isNullable: true } : one);
    }
    return all;
  }

  #link(from: readonly number[], to: readonly number[]): void {
    for (const position of from) for (const next of to) addBit(this.follow, position * this.words, next);
  }
}

const either = (left: Part, right: Part): Part => ({
  isNullable: left.isNullable || right.isNullable,
  first: [...left.first, ...right.first],
  last: [...left.last, ...right.last],
});

interface Table {
  readonly words: number;
  /** Indexed by position. */
  readonly sets: readonly Ranges[];
  readonly first: Int32Array;
  readonly last: Int32Array;
  /** `words` numbers for each position. */
  readonly follow: Int32Array;
}

function addBit(bits: Int32Array, from: number, position: number): void {
  const at = from + (position >> 5);
  bits[at] = (bits[at] ?? 0) | (1 << (position & 31));
}

function wordsOf(all: readonly number[], words: number): Int32Array {
  const bits = new Int32Array(words);
  for (const position of all) addBit(bits, 0, position);
  return bits;
}

const ASCII = 128;

// Computes which positions match each ASCII character.
function asciiRows({ sets, words }: Table): Int32Array {
  const rows = new Int32Array(ASCII * words);
  for (const [position, set] of sets.entries()) {
    for (let at = 0; at < set.length; at += 2) {
      const last = Math.min(set[at + 1] ?? 0, ASCII - 1);
      for (let code = set[at] ?? 0; code <= last; code++) addBit(rows, code * words, position);
    }
  }
  return rows;
}

function fillRow({ sets, words }: Table, code: number, rows: Int32Array, from: number): void {
  rows.fill(0, from, from + words);
  for (const [position, set] of sets.entries()) if (hasCodePoint(set, code)) addBit(rows, from, position);
}

// Shared buffers, which are written and read within one synchronous call.
const MAX_WORDS = Math.ceil(MAX_POSITIONS / 32);
const here = new Int32Array(MAX_WORDS);
const next = new Int32Array(MAX_WORDS);
const row = new Int32Array(MAX_WORDS);

/** Number of words that are combined in one unit of work. */
const WORDS_PER_UNIT = 12;

function run(table: Table, ascii: Int32Array, value: string): boolean {
  next.set(table.first);
  let visited = 0;
  for (let at = 0; at < value.length; at++) {
    const code = value.codePointAt(at) ?? 0;
    if (code > 0xffff) at++;
    if (code >= ASCII) fillRow(table, code, row, 0);
    const alive = code < ASCII ? step(table, ascii, code * table.words) : step(table, row, 0);
    visited += alive;
    if (alive > 0) continue;
    countMatchingWork((visited * table.words) / WORDS_PER_UNIT);
    return false;
  }
  countMatchingWork((visited * table.words) / WORDS_PER_UNIT);
  for (let word = 0; word < table.words; word++) {
    if (((here[word] ?? 0) & (table.last[word] ?? 0)) !== 0) return true;
  }
  return false;
}

// `here` becomes the positions in `next` that match the character, and `next` becomes the positions that may
// follow. Returns the number of positions in `here`.
function step({ words, follow }: Table, rows: Int32Array, from: number): number {
  let alive = 0;
  for (let word = 0; word < words; word++) here[word] = (next[word] ?? 0) & (rows[from + word] ?? 0);
  next.fill(0, 0, words);
  for (let word = 0; word < words; word++) {
    for (let bits = here[word] ?? 0; bits !== 0; bits &= bits - 1) {
      alive++;
      const at = (word * 32 + 31 - Math.clz32(bits & -bits)) * words;
      for (let each = 0; each < words; each++) next[each] = (next[each] ?? 0) | (follow[at + each] ?? 0);
    }
  }
  return alive;
}
