/**
 * @module model/regex-fast
 *
 * Matches common patterns without the regex engine: literal texts and lists of them, and texts with `.*` or `.+`
 * around and between them. For other simple patterns it compares the literal start and end, and uses an automaton
 * for the rest. Returns undefined for every other pattern, valid or not.
 *
 * Why: docs/design/decisions/25-patterns-without-the-engine.md
 */
import { automaton } from './regex-automaton.ts';
import type { PatternWork } from './regex-cost.ts';
import { exactTexts, hintsOf } from './regex-hints.ts';
import { EVERYTHING, foldAscii, NOT_NEWLINE } from './regex-ranges.ts';
import { regexTree, type RegexTree } from './regex-tree.ts';

type ValueTest = (value: string) => boolean;

/** Adds the cost of the pattern to `work`. */
export function fastMatch(pattern: string, work?: PatternWork): ValueTest | undefined {
  const tree = regexTree(pattern);
  if (tree === undefined) return undefined;
  return plainTexts(tree) ?? literals(tree, work) ?? wildcards(tree, work) ?? framed(tree, work);
}

/** Any number of literal texts, such as `prod`, `a|b|c` or `(?i)prod|staging`. */
function plainTexts(tree: RegexTree): ValueTest | undefined {
  const choices = tree.kind === 'choice' ? tree.parts : [tree];
  const texts = choices.flatMap((part) => (part.kind === 'text' ? part.text : []));
  return texts.length === choices.length ? oneOf(texts) : foldedTexts(choices);
}

function foldedTexts(choices: readonly RegexTree[]): ValueTest | undefined {
  const texts = choices.flatMap((part) => (part.kind === 'folded' ? part.text : []));
  if (texts.length !== choices.length) return undefined;
  const test = oneOf(texts);
  return (value) => test(foldAscii(value));
}

/** Patterns such as `web-(1|2)x?`, if the list of matching texts is not too long. */
function literals(tree: RegexTree, work: PatternWork | undefined): ValueTest | undefined {
  const hints = hintsOf(tree, work);
  const texts = hints && exactTexts(hints);
  return texts && oneOf(texts);
}

function oneOf(texts: readonly string[]): ValueTest {
  const [only] = texts;
  if (texts.length === 1 && only !== undefined) return (value) => value === only;
  const set: ReadonlySet<string> = new Set(texts);
  return (value) => set.has(value);
}

/**
 * Patterns such as `prod-.*`, `.*-db` or `.*foo.+bar`: several texts in order, with a minimum distance between
 * them.
 */
function wildcards(tree: RegexTree, work: PatternWork | undefined): ValueTest | undefined {
  const parts = tree.kind === 'sequence' ? tree.parts : [tree];
  const texts = [''];
  const gaps: number[] = [];
  let dot: typeof NOT_NEWLINE | undefined;
  for (const part of parts) {
    if (part.kind === 'text') texts[texts.length - 1] = part.text;
    else {
      if (part.kind !== 'repeat' || part.part.kind !== 'set') return undefined;
      const { ranges } = part.part;
      const isDots =
        (ranges === NOT_NEWLINE || ranges === EVERYTHING) && part.least <= 1 && part.most === Infinity;
      // Two adjacent gaps require two characters, which could be the halves of a surrogate pair.
      if (!isDots || (dot ?? ranges) !== ranges || (gaps.length > 0 && texts.at(-1) === '')) return undefined;
      dot = ranges;
      gaps.push(part.least);
      texts.push('');
    }
  }
  if (dot === undefined || texts.some((text) => text.includes('\n'))) return undefined;
  if (texts.length === 2) return twoEnds(texts, gaps, dot);
  // In the worst case, each character of a text is compared at each position of the value.
  if (work !== undefined) work.matchCost = Math.max(...texts.slice(1, -1).map(({ length }) => length)) / 100;
  return manyTexts(texts, gaps, dot);
}

function twoEnds(
  [head = '', tail = '']: readonly string[],
  [gap = 0]: readonly number[],
  dot: typeof NOT_NEWLINE,
): ValueTest {
  const least = head.length + gap + tail.length;
  const isNewlineTaken = dot === EVERYTHING;
  return (value) =>
    value.length >= least &&
    value.startsWith(head) &&
    value.endsWith(tail) &&
    (isNewlineTaken || !value.includes('\n'));
}

// The first occurrence of each text is sufficient, since it leaves the most space for the following ones.
function manyTexts(texts: readonly string[], gaps: readonly number[], dot: typeof NOT_NEWLINE): ValueTest {
  const head = texts[0] ?? '';
  const tail = texts.at(-1) ?? '';
  const inner = texts.slice(1, -1);
  const lastGap = gaps.at(-1) ?? 0;
  const isNewlineTaken = dot === EVERYTHING;
  return (value) => {
    if (!value.startsWith(head)) return false;
    let at = head.length;
    for (const [index, text] of inner.entries()) {
      const found = value.indexOf(text, at + (gaps[index] ?? 0));
      if (found < 0) return false;
      at = found + text.length;
    }
    const end = value.length - tail.length;
    return at + lastGap <= end && value.endsWith(tail) && (isNewlineTaken || !value.includes('\n'));
  };
}

/** Compares the literal start and end first, because most values differ there. */
function framed(tree: RegexTree, work: PatternWork | undefined): ValueTest | undefined {
  if (tree.kind !== 'sequence') return automaton(tree, work);
  const first = tree.parts[0];
  const last = tree.parts.at(-1);
  const head = first?.kind === 'text' ? first.text : '';
  const tail = last?.kind === 'text' ? last.text : '';
  if (head === '' && tail === '') return automaton(tree, work);
  const parts = tree.parts.slice(head === '' ? 0 : 1, tail === '' ? undefined : -1);
  const middle = automaton({ kind: 'sequence', parts }, work);
  if (middle === undefined) return undefined;
  const least = head.length + tail.length;
  return (value) =>
    value.length >= least &&
    value.startsWith(head) &&
    value.endsWith(tail) &&
    middle(value.slice(head.length, value.length - tail.length));
}
