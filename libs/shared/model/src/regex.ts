/**
 * @module model/regex
 *
 * Regular expressions of users, with the syntax and meaning of RE2 (tests/conformance/spec/alertmanager.md 2.5). Matching
 * always takes linear time. JavaScript's RegExp must not be used: patterns come from configurations, silences and
 * unauthenticated API requests, and with a backtracking engine any of them could block the process.
 *
 * `compileAnchored` is for matchers, which match the whole value. Most of these patterns do not need the regex
 * engine. `compileRegex` is for searching, as in templates and relabelling.
 *
 * Compiled patterns are cached in both forms, and the least recently used one is removed first. Code that holds a
 * compiled pattern can still use it after that. Its memory is then limited in regex-engine.ts.
 */
import { AppError, setNewest } from '@tocsin/kernel';
import { utf8Length } from '@tocsin/wire';
import type { RE2JS } from 're2js';
import { engineCost, MeteredText, patternBudget, type PatternWork } from './regex-cost.ts';
import { compileEngine, engineTest } from './regex-engine.ts';
import { fastMatch } from './regex-fast.ts';
import { regexTree } from './regex-tree.ts';

/** Maximum length of a pattern in bytes. */
export const MAX_PATTERN_LENGTH = 4096;
/**
 * Maximum length of a list of literal texts, such as many host names, in bytes. Such a list does not need the
 * engine.
 */
export const MAX_LIST_LENGTH = 65_536;
/** Number of cached patterns for each of the two forms. */
export const MAX_CACHED_PATTERNS = 1000;

/** Matches the whole value, like `^(?:PATTERN)$`. */
export interface AnchoredRegex extends Readonly<PatternWork> {
  readonly pattern: string;
  matches(value: string): boolean;
}

/** Positions are in UTF-16 units. A group that was not used is undefined. */
interface RegexMatch {
  readonly start: number;
  readonly end: number;
  /** Group 0 is the whole match. */
  readonly groups: readonly (string | undefined)[];
}

/** Searches in a text. Replacing works like in Go's regexp package. */
export interface Regex extends Readonly<PatternWork> {
  readonly pattern: string;
  test(text: string): boolean;
  /** Returns matches from left to right that do not overlap, and no empty match directly after another one. */
  findAll(text: string): readonly RegexMatch[];
  /** Replaces `$1`, `${1}`, `$name`, `${name}` and `$$` in `template`. An unknown group is empty. */
  replaceAll(text: string, template: string): string;
}

/**
 * Throws AppError `invalid` with the error text of RE2, or `limit` if the pattern costs more than the remaining
 * budget.
 */
export function compileAnchored(pattern: string): AnchoredRegex {
  return anchored.get(pattern, buildAnchored);
}

/**
 * Checks a pattern without caching it, and throws like `compileRegex`. Unlike `compileAnchored`, this rejects
 * patterns such as `a)|(b`, which become valid only when they are put in parentheses.
 */
export function checkRegex(pattern: string): void {
  checkLength(pattern);
  if (regexTree(pattern) !== undefined) return;
  patternBudget().compile(pattern, engineCost(pattern), () => compileEngine(pattern));
}

/**
 * Throws AppError `invalid` with the error text of RE2, or `limit` if the pattern costs more than the remaining
 * budget.
 */
export function compileRegex(pattern: string): Regex {
  return searching.get(pattern, buildRegex);
}

/** True if `compileRegex` would not have to compile this pattern again. */
export const isRegexCached = (pattern: string): boolean => searching.has(pattern);

/** Estimates what `compileRegex` costs, in the unit of regex-cost.ts. */
export const searchCompileCost = (pattern: string): number =>
  engineCost(pattern) * (pattern.includes('^') ? ANCHORED_COST : 1);

class PatternCache<T extends PatternWork> {
  readonly #compiled = new Map<string, T>();

  has(pattern: string): boolean {
    return this.#compiled.has(pattern);
  }

  get(pattern: string, build: (pattern: string) => T): T {
    const known = this.#compiled.get(pattern);
    const value = known ?? build(pattern);
    setNewest(this.#compiled, pattern, value, MAX_CACHED_PATTERNS);
    // Cached patterns are charged, too. Otherwise it would depend on the replica whether a silence is accepted.
    patternBudget().spend(pattern, value.compileCost);
    return value;
  }
}
const anchored = new PatternCache<AnchoredRegex>();
const searching = new PatternCache<Regex>();

function buildAnchored(pattern: string): AnchoredRegex {
  checkLength(pattern);
  const work: PatternWork = { compileCost: 0, matchCost: 0 };
  const fast = fastMatch(pattern, work);
  if (fast !== undefined) return { pattern, ...work, matches: fast };
  const compileCost = work.compileCost + engineCost(pattern);
  const { matches, size } = patternBudget().compile(pattern, compileCost, () => engineTest(pattern));
  return { pattern, compileCost, matchCost: size, matches };
}

function checkLength(pattern: string): void {
  const length = utf8Length(pattern);
  if (length <= MAX_PATTERN_LENGTH || (length <= MAX_LIST_LENGTH && isList(pattern))) return;
  throw new AppError(
    'limit',
    `regular expression of ${length} bytes: at most ${MAX_PATTERN_LENGTH} are allowed, and ${MAX_LIST_LENGTH} for a list of plain texts`,
  );
}

/** True for `a|b\.c`, even in parentheses and between anchors. */
const isList = (pattern: string): boolean =>
  !/[+*?()[\]{}^$]|(?<!\\)\.|\\(?![.-])/.test(
    pattern.replace(/^\^?(?:\((?:\?:)?)?/, '').replace(/\)?\$?$/, ''),
  );

/**
 * For a pattern that starts with an anchor, the engine also searches for a way to match in one pass, which takes
 * longer.
 */
const ANCHORED_COST = 4;

function buildRegex(pattern: string): Regex {
  checkLength(pattern);
  const compileCost = searchCompileCost(pattern);
  const { engine, names } = patternBudget().compile(pattern, compileCost, () => compileEngine(pattern));
  const findAll = (text: string): readonly RegexMatch[] => findMatches(engine, text);
  return {
    pattern,
    compileCost,
    matchCost: engine.programSize(),
    test: (text) => engine.test(text),
    findAll,
    replaceAll(text, template) {
      const parts = parseTemplate(template);
      let result = '';
      let at = 0;
      for (const match of findAll(text)) {
        result += text.slice(at, match.start) + expand(parts, match, names);
        at = match.end;
      }
      return result + text.slice(at);
    },
  };
}

function findMatches(engine: RE2JS, text: string): readonly RegexMatch[] {
  const found: RegexMatch[] = [];
  const matcher = engine.matcher(new MeteredText(text) as unknown as string);
  let from = 0;
  let lastEnd = -1;
  while (from <= text.length && matcher.find(from)) {
    const start = matcher.start();
    const end = matcher.end();
    if (end > start || start !== lastEnd) {
      const groups = Array.from(
        { length: engine.groupCount() + 1 },
        (_, group) => matcher.group(group) ?? undefined,
      );
      found.push({ start, end, groups });
      lastEnd = end;
    }
    // After an empty match, continues with the next code point, so that surrogate pairs are not split.
    from = end > start ? end : end + ((text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1);
  }
  return found;
}

type TemplatePart = string | { readonly group: string };

// A name contains as many letters, digits and underscores as possible: `$1x` means `${1x}`, which is not a group.
const REFERENCE = /\$(?:\$|(?<bare>[\p{L}\p{Nd}_]+)|\{(?<braced>[\p{L}\p{Nd}_]+)\})/gu;

function parseTemplate(template: string): readonly TemplatePart[] {
  const parts: TemplatePart[] = [];
  let at = 0;
  for (const reference of template.matchAll(REFERENCE)) {
    parts.push(template.slice(at, reference.index));
    const name = reference.groups?.['bare'] ?? reference.groups?.['braced'];
    parts.push(name === undefined ? '$' : { group: name });
    at = reference.index + reference[0].length;
  }
  parts.push(template.slice(at));
  return parts;
}

function expand(parts: readonly TemplatePart[], match: RegexMatch, names: readonly string[]): string {
  let text = '';
  for (const part of parts) text += typeof part === 'string' ? part : groupText(part.group, match, names);
  return text;
}

function groupText(name: string, match: RegexMatch, names: readonly string[]): string {
  if (/^(?:0|[1-9]\d{0,7})$/.test(name)) return match.groups[Number(name)] ?? '';
  for (const [index, known] of names.entries()) {
    const text = known === name ? match.groups[index] : undefined;
    if (text !== undefined) return text;
  }
  return '';
}
