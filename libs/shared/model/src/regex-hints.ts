/**
 * @module model/regex-hints
 *
 * Finds texts that every value must contain to match a pattern. An index of matchers uses them, so that other
 * values are never compared with the pattern.
 */
import type { PatternWork } from './regex-cost.ts';
import { foldAscii, pairsOf, sizeOf } from './regex-ranges.ts';
import { looseTree, type RegexTree } from './regex-tree.ts';

/** One of the alternatives of a pattern. A value that matches it has all of these properties. */
export interface ValueHint {
  /** The complete value, if there is only one. */
  readonly exact: string | undefined;
  /** The start of the value. Empty if unknown. */
  readonly prefix: string;
  /** Texts that the value contains, including prefix and suffix. None of them is empty. */
  readonly parts: readonly string[];
}

export interface ValueHints {
  /** Every matching value fits at least one of these. */
  readonly choices: readonly ValueHint[];
  /** True if the texts are folded, so they must be searched in `foldAscii(value)` instead of the value. */
  readonly isFolded: boolean;
}

/** Maximum number of alternatives. If a pattern has more, only their common start is returned. */
export const MAX_HINT_CHOICES = 2048;
/** Maximum length of all texts together, in UTF-16 units. */
const MAX_HINT_UNITS = 65_536;
/** Maximum number of combinations of alternatives for a pattern. They take about a millisecond. */
const MAX_HINT_WORK = 2500;
/** A lower limit for patterns that the engine matches, since their texts are used only for an index. */
const MAX_LOOSE_HINT_WORK = 100;
/** Cost of combining two alternatives, in the units of regex-cost.ts. Includes the work of the index. */
const JOIN_COST = 20;
/** Maximum number of texts between start and end. */
const MAX_INNER_TEXTS = 16;
/** Up to this number of characters, a set such as `[abc]` is treated as a list of alternatives. */
const MAX_SET_CHOICES = 8;

/** Returns hints for an anchored pattern, valid or not. Undefined if any value may match. */
export function valueHints(pattern: string): ValueHints | undefined {
  const found = looseTree(pattern);
  return found && hintsOf(found.tree, undefined, found.isLoose ? MAX_LOOSE_HINT_WORK : MAX_HINT_WORK);
}

/** Adds the cost to `work`. */
export function hintsOf(
  tree: RegexTree,
  work?: PatternWork,
  maxWork: number = MAX_HINT_WORK,
): ValueHints | undefined {
  const isFolded = hasFolded(tree);
  const summariser = new Summariser(isFolded ? foldAscii : (text) => text, maxWork);
  const choices = summariser.of(tree).map(hintOf);
  if (work !== undefined) work.compileCost += summariser.work * JOIN_COST;
  return choices.every(({ exact, parts }) => exact !== undefined || parts.length > 0)
    ? { choices, isFolded }
    : undefined;
}

/** Returns all matching values, or undefined if they cannot be listed. */
export function exactTexts({ choices, isFolded }: ValueHints): readonly string[] | undefined {
  const texts = choices.flatMap(({ exact }) => exact ?? []);
  return !isFolded && texts.length === choices.length ? texts : undefined;
}

const hasFolded = (tree: RegexTree): boolean =>
  tree.kind === 'folded' ||
  (tree.kind === 'repeat' ? hasFolded(tree.part) : 'parts' in tree && tree.parts.some(hasFolded));

/** Describes a matching text: either completely, or by its start, its end and some texts in between. */
interface Summary {
  readonly isWhole: boolean;
  /** The complete text if `isWhole` is true. */
  readonly start: string;
  readonly end: string;
  readonly inner: readonly string[];
}

const UNKNOWN: Summary = { isWhole: false, start: '', end: '', inner: [] };
const whole = (text: string): Summary => ({ isWhole: true, start: text, end: text, inner: [] });

function hintOf({ isWhole, start, end, inner }: Summary): ValueHint {
  if (isWhole) return { exact: start, prefix: start, parts: start === '' ? [] : [start] };
  return { exact: undefined, prefix: start, parts: [start, ...inner, end].filter((text) => text !== '') };
}

class Summariser {
  readonly #fold: (text: string) => string;
  readonly #maxWork: number;
  /** Number of combinations so far. */
  work = 0;

  constructor(fold: (text: string) => string, maxWork: number) {
    this.#fold = fold;
    this.#maxWork = maxWork;
  }

  of(tree: RegexTree): readonly Summary[] {
    switch (tree.kind) {
      case 'text':
      case 'folded':
        return [whole(this.#fold(tree.text))];
      case 'set':
        return this.#ofSet(tree.ranges);
      case 'choice':
        return bounded(tree.parts.flatMap((part) => this.of(part)));
      case 'sequence': {
        let sofar: readonly Summary[] = [whole('')];
        for (const part of tree.parts) sofar = this.#joined(sofar, this.of(part));
        return sofar;
      }
      case 'repeat':
        return this.#ofRepeat(tree);
    }
  }

  #ofSet(ranges: readonly number[]): readonly Summary[] {
    const size = sizeOf(ranges, MAX_SET_CHOICES + 1);
    if (size === 0 || size > MAX_SET_CHOICES) return [UNKNOWN];
    const texts = pairsOf(ranges).flatMap(([low, high]) =>
      Array.from({ length: high - low + 1 }, (_, at) => this.#fold(String.fromCodePoint(low + at))),
    );
    return [...new Set(texts)].map(whole);
  }

  #ofRepeat({ part, least, most }: Extract<RegexTree, { kind: 'repeat' }>): readonly Summary[] {
    if (least === 0 && most > 1) return [UNKNOWN];
    const once = this.of(part);
    if (most === 1) return least === 1 ? once : bounded([whole(''), ...once]);
    // With at least one repetition, the text starts and ends like a single one.
    return once.map(({ start, end, inner }) => ({ isWhole: false, start, end, inner }));
  }

  #joined(left: readonly Summary[], right: readonly Summary[]): readonly Summary[] {
    const isTooMuch = this.work + left.length * right.length > this.#maxWork;
    const [lefts, rights] = isTooMuch ? [common(left), common(right)] : [left, right];
    this.work += lefts.length * rights.length;
    return bounded(lefts.flatMap((one) => rights.map((other) => join(one, other))));
  }
}

function join(left: Summary, right: Summary): Summary {
  if (left.isWhole && right.isWhole) return whole(left.start + right.start);
  if (left.isWhole) return { ...right, start: left.start + right.start };
  if (right.isWhole) return { ...left, end: left.end + right.start };
  const middle = left.end + right.start;
  const inner = [...left.inner, ...(middle === '' ? [] : [middle]), ...right.inner].slice(0, MAX_INNER_TEXTS);
  return { isWhole: false, start: left.start, end: right.end, inner };
}

function bounded(all: readonly Summary[]): readonly Summary[] {
  if (all.length > MAX_HINT_CHOICES) return common(all);
  let units = 0;
  for (const { start, end, inner } of all) {
    units += start.length + end.length;
    for (const text of inner) units += text.length;
  }
  return units <= MAX_HINT_UNITS ? all : common(all);
}

const common = (all: readonly Summary[]): readonly Summary[] => [
  { ...UNKNOWN, start: commonPrefix(all.map(({ start }) => start)) },
];

export function commonPrefix(texts: readonly string[]): string {
  let [prefix = ''] = texts;
  for (const text of texts) while (!text.startsWith(prefix)) prefix = prefix.slice(0, -1);
  return prefix;
}
