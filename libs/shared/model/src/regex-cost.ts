/**
 * @module model/regex-cost
 *
 * Patterns come from outside: through the API, by gossip and from the database. Compiling one cannot be
 * interrupted, and 30 bytes are enough to keep the regex engine busy for seconds. A time limit would not help,
 * because slower replicas would decide differently.
 *
 * So the work is estimated from the text of the pattern, before the engine sees it. The unit is about 50 ns, and
 * all replicas get the same number.
 *
 * All patterns of a silence or a request share a budget (`sharePatternBudget`). A pattern that is compiled on its
 * own has a separate budget.
 */
import { AppError } from '@tocsin/kernel';
import { goQuote } from './go-quote.ts';
import { escapeEnd, quoteEnd } from './regex-scan.ts';

/** Budget for all patterns of a silence or a request: about 15 ms. */
export const MAX_COMPILE_COST = 300_000;
/** Limit for matching one value, or all labels of an alert against a silence: about 25 ms. */
export const MAX_MATCH_COST = 400_000;

/** The estimated work of a pattern. It is the same on all replicas. */
export interface PatternWork {
  compileCost: number;
  /** Work per character of a value. */
  matchCost: number;
}

/** How many characters searches may read, counting repeated reads: about 200 ms. */
const MAX_SEARCH_READS = 4_000_000;

interface PatternBudgetOptions {
  readonly compileCost?: number;
  /** Called for matchers that exceed the budget. They are created anyway, but are undecided for every value. */
  readonly onExceeded?: (error: AppError) => void;
  /** Called for each character that a search reads. It may throw. */
  readonly onRead?: () => void;
}

class PatternBudget {
  #left: number;
  #readsLeft = MAX_SEARCH_READS;
  readonly #onExceeded: PatternBudgetOptions['onExceeded'];
  readonly #onRead: PatternBudgetOptions['onRead'];
  /** Patterns that were charged already. They need not be compiled again. */
  readonly #charged = new Set<string>();

  constructor({ compileCost = MAX_COMPILE_COST, onExceeded, onRead }: PatternBudgetOptions = {}) {
    this.#left = compileCost;
    this.#onExceeded = onExceeded;
    this.#onRead = onRead;
  }

  read(): void {
    this.#onRead?.();
    if (--this.#readsLeft < 0)
      throw new AppError('limit', 'searching with regular expressions takes too long');
  }

  tolerates(thrown: unknown): boolean {
    if (this.#onExceeded === undefined || !(thrown instanceof AppError) || thrown.code !== 'limit')
      return false;
    this.#onExceeded(thrown);
    return true;
  }

  /** Runs the engine if the budget is sufficient. An invalid pattern costs the same as a valid one. */
  compile<T>(pattern: string, compileCost: number, run: () => T): T {
    this.#check(pattern, compileCost);
    try {
      return run();
    } catch (thrown) {
      this.#left -= compileCost;
      throw thrown;
    }
  }

  #check(pattern: string, compileCost: number): void {
    if (compileCost <= this.#left || this.#charged.has(pattern)) return;
    throw new AppError(
      'limit',
      `regular expression ${shortened(pattern)} needs too much work; use fewer or simpler patterns, smaller repeats, or ASCII classes`,
    );
  }

  /** Charges a pattern that was compiled now or earlier. */
  spend(pattern: string, compileCost: number): void {
    this.#check(pattern, compileCost);
    if (this.#charged.has(pattern)) return;
    this.#charged.add(pattern);
    this.#left -= compileCost;
  }
}

/** Set while `sharePatternBudget` runs. That call is synchronous. */
let shared: PatternBudget | undefined;

/** All patterns that `run` compiles share a budget. Calls can be nested, and each has its own budget. */
export function sharePatternBudget<T>(run: () => T, options?: PatternBudgetOptions): T {
  const outer = shared;
  shared = new PatternBudget(options);
  try {
    return run();
  } finally {
    shared = outer;
  }
}

/** The current budget. Outside of `sharePatternBudget` each pattern has its own. */
export const patternBudget = (): PatternBudget => shared ?? new PatternBudget();

/**
 * A text that counts how often the engine reads its characters. When all matches of `.*c|a` are searched in a long
 * text of `a`, the engine reads to the end again and again. This cannot be predicted from the pattern and the
 * text.
 */
export class MeteredText extends String {
  readonly #budget: PatternBudget = patternBudget();

  override charCodeAt(index: number): number {
    this.#budget.read();
    return super.charCodeAt(index);
  }
}

let workDone = 0;

/**
 * The work that matching has actually needed in this process, in the same unit as all costs here. The cost of a
 * pattern for thousands of values cannot be predicted, so code that needs it compares this number before and
 * after.
 */
export const matchingWork = (): number => workDone;

export function countMatchingWork(units: number): void {
  workDone += units;
}

/** Maximum length of a pattern in an error text. */
const MAX_SHOWN = 200;
const shortened = (pattern: string): string =>
  goQuote(pattern.length > MAX_SHOWN ? `${pattern.slice(0, MAX_SHOWN)}…` : pattern);

/** Fixed cost of every pattern, for the tables of the engine. */
const PATTERN = 1000;
/** Cost of an instruction of the engine. */
const INSTRUCTION = 30;
/** Cost of a Unicode class such as `\pL`, which has 684 ranges. */
const UNICODE_CLASS = 700;
/** With the flag `i`, the engine looks up every single character in this range. */
const FIRST_FOLDED = 0x41;
const LAST_FOLDED = 0x1e943;

/**
 * Estimates the cost of compiling a pattern and matching a first value. It parses only what is necessary to know
 * where an atom ends and what a repetition multiplies. If it misunderstands a pattern, that pattern is invalid,
 * and the engine will report it.
 */
export function engineCost(pattern: string): number {
  const isFolding = /\(\?[a-zA-Z]*i/.test(pattern);
  // The costs of the enclosing groups so far. `last` is the cost of the atom that a repetition would multiply.
  const open: number[] = [];
  let group = 0;
  let last = 0;
  let at = 0;
  while (at < pattern.length) {
    const character = pattern[at] ?? '';
    const repeat = character === '{' ? /^\{(\d+)(,(\d*))?\}/.exec(pattern.slice(at, at + 16)) : null;
    if (repeat !== null) {
      const factor = Math.max(1, Number(repeat[1] ?? 0), Number(repeat[3] ?? 0));
      // Each optional copy is a branch.
      const copies = (last + (repeat[2] === undefined ? 0 : INSTRUCTION)) * factor;
      group += copies - last;
      last = copies;
      at += repeat[0].length;
    } else if (character === '(') {
      open.push(group);
      group = 0;
      last = 0;
      at++;
    } else if (character === ')') {
      last = group + 2 * INSTRUCTION;
      group = (open.pop() ?? 0) + last;
      at++;
    } else if ('*+?|'.includes(character)) {
      last += INSTRUCTION;
      group += INSTRUCTION;
      at++;
    } else {
      const atom = readAtom(pattern, at, isFolding);
      last = INSTRUCTION + atom.ranges;
      group += last + (atom.literals ?? 0) * INSTRUCTION;
      at = atom.end;
    }
  }
  return open.reduce((sum, cost) => sum + cost, PATTERN + group);
}

interface Atom {
  /** Index after the atom. */
  readonly end: number;
  readonly ranges: number;
  /** For quoted text (`\Q…\E`), the number of characters before the last one. */
  readonly literals?: number;
}

function readAtom(pattern: string, at: number, isFolding: boolean): Atom {
  if (pattern.startsWith('\\Q', at)) {
    const end = quoteEnd(pattern, at) ?? at;
    return { end, ranges: 0, literals: end - at };
  }
  if (pattern[at] === '\\') {
    const end = escapeEnd(pattern, at);
    return { end, ranges: isUnicodeClass(pattern, at) ? UNICODE_CLASS : 0 };
  }
  return pattern[at] === '[' ? readClass(pattern, at, isFolding) : { end: at + 1, ranges: 0 };
}

function readClass(pattern: string, from: number, isFolding: boolean): Atom {
  let ranges = 0;
  let at = from + (pattern[from + 1] === '^' ? 2 : 1);
  /** Start of a range whose end comes next. */
  let low: number | undefined;
  for (let isFirst = true; at < pattern.length && (pattern[at] !== ']' || isFirst); isFirst = false) {
    const named = pattern.startsWith('[:', at) ? pattern.indexOf(':]', at + 2) : -1;
    const end = named >= 0 ? named + 2 : memberEnd(pattern, at);
    ranges += isUnicodeClass(pattern, at) ? UNICODE_CLASS : 1;
    const code = codeAt(pattern, at, end);
    if (low !== undefined && isFolding)
      ranges += Math.max(0, Math.min(code, LAST_FOLDED) - Math.max(low, FIRST_FOLDED));
    const isRange = low === undefined && pattern[end] === '-' && (pattern[end + 1] ?? ']') !== ']';
    low = isRange ? code : undefined;
    at = isRange ? end + 1 : end;
  }
  return { end: at + 1, ranges };
}

const memberEnd = (pattern: string, at: number): number =>
  pattern[at] === '\\' ? escapeEnd(pattern, at) : at + ((pattern.codePointAt(at) ?? 0) > 0xffff ? 2 : 1);

function codeAt(pattern: string, at: number, end: number): number {
  if (pattern[at] !== '\\') return pattern.codePointAt(at) ?? 0;
  const hex = /^\\x\{?([\da-fA-F]+)/.exec(pattern.slice(at, end))?.[1];
  return hex === undefined ? (pattern.codePointAt(at + 1) ?? 0) : Number.parseInt(hex, 16);
}

const isUnicodeClass = (pattern: string, at: number): boolean =>
  pattern[at] === '\\' && (pattern[at + 1] === 'p' || pattern[at + 1] === 'P');
