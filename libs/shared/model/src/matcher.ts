/**
 * Matchers for label values. Their canonical text and order are part of route keys, which replicas share with
 * foreign peers. So both must match Alertmanager exactly (tests/conformance/spec/alertmanager.md 2.4).
 */
import { compareUtf8 } from '@tocsin/wire';
import { goQuote } from './go-quote.ts';
import { MAX_MATCH_COST, patternBudget } from './regex-cost.ts';
import { compileAnchored, type AnchoredRegex } from './regex.ts';

export type MatchType = '=' | '!=' | '=~' | '!~';

/**
 * A compiled matcher. A missing label counts as an empty string. Regular expressions (RE2) must match the whole
 * value.
 */
export interface Matcher {
  readonly name: string;
  readonly type: MatchType;
  /**
   * The configured value. Regular expressions have no anchors here, except those of `match_re`, which contain
   * `^(?:…)$`.
   */
  readonly value: string;
  /** Only for `=~` and `!~`. */
  readonly regex?: AnchoredRegex | undefined;
  /** Also false if `isUndecided`, whatever the operator is. */
  matches(labelValue: string): boolean;
  /** The canonical text `name="value"`, which is part of route keys. */
  toString(): string;
}

/** Cost of matching this value. Compare it with `MAX_MATCH_COST`. */
export const matchCostOf = ({ regex }: Pick<Matcher, 'regex'>, labelValue: string): number =>
  regex === undefined ? 0 : regex.matchCost * (labelValue.length + 1);

/** True if the value is too long for the pattern, or if the pattern was too expensive to compile. */
export const isUndecided = (matcher: Pick<Matcher, 'regex'>, labelValue: string): boolean =>
  matchCostOf(matcher, labelValue) > MAX_MATCH_COST;

/**
 * Throws AppError `invalid` for an invalid regular expression, or `limit` if it costs more than the remaining
 * budget. If the current budget tolerates that, the matcher is created, but it is undecided for every value.
 */
export function createMatcher(name: string, type: MatchType, value: string): Matcher {
  if (type === '=') return new CompiledMatcher(name, type, value, (labelValue) => labelValue === value);
  if (type === '!=') return new CompiledMatcher(name, type, value, (labelValue) => labelValue !== value);
  const regex = compileOrTolerate(value);
  const isWanted = type === '=~';
  const test = (labelValue: string): boolean =>
    !isUndecided({ regex }, labelValue) && regex.matches(labelValue) === isWanted;
  return new CompiledMatcher(name, type, value, test, regex);
}

function compileOrTolerate(pattern: string): AnchoredRegex {
  try {
    return compileAnchored(pattern);
  } catch (thrown) {
    if (!patternBudget().tolerates(thrown)) throw thrown;
    return { pattern, compileCost: 0, matchCost: Infinity, matches: () => false };
  }
}

class CompiledMatcher implements Matcher {
  readonly name: string;
  readonly type: MatchType;
  readonly value: string;
  readonly regex: AnchoredRegex | undefined;
  readonly #test: (labelValue: string) => boolean;
  #text: string | undefined;

  constructor(
    name: string,
    type: MatchType,
    value: string,
    test: (labelValue: string) => boolean,
    regex?: AnchoredRegex,
  ) {
    this.name = name;
    this.type = type;
    this.value = value;
    this.#test = test;
    this.regex = regex;
  }

  matches(labelValue: string): boolean {
    return this.#test(labelValue);
  }

  toString(): string {
    return (this.#text ??= formatMatcher(this.name, this.type, this.value));
  }
}

/** White space like in Go's unicode.IsSpace, and the reserved characters of the UTF-8 grammar. */
const ODD_NAME = /[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000{}!=~,\\"'`]/;

/** Returns the canonical text, without compiling the matcher. */
export function formatMatcher(name: string, type: MatchType, value: string): string {
  if (ODD_NAME.test(name)) return `${goQuote(name)}${type}${goQuote(value)}`;
  return `${name}${type}"${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"')}"`;
}

const TYPE_ORDER: Readonly<Record<MatchType, number>> = { '=': 0, '!=': 1, '=~': 2, '!~': 3 };

/** The canonical order: by name, value and type. */
export function compareMatchers(left: Matcher, right: Matcher): number {
  return (
    compareUtf8(left.name, right.name) ||
    compareUtf8(left.value, right.value) ||
    TYPE_ORDER[left.type] - TYPE_ORDER[right.type]
  );
}

/** Formats matchers as `{a="b",c=~"d"}` in the given order. */
export const formatMatchers = (matchers: readonly Matcher[]): string => `{${matchers.map(String).join(',')}}`;
