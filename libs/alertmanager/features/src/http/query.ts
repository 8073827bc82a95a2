/** Reads query parameters. Unknown ones are ignored. */
import { matchesAll } from '@tocsin/alertmanager-config';
import { isTrueWord } from '@tocsin/api';
import { last, all } from '@tocsin/http-handlers';
import { AppError, parseField, unexpected, type HttpRequest, type WallMs } from '@tocsin/kernel';
import {
  compileAnchored,
  matchingWork,
  msOf,
  parseInstant,
  parseMatcher,
  type LabelSet,
  type Matcher,
  type MatcherMode,
} from '@tocsin/model';

/** Upstream's words in any case; empty or absent gives the default, anything else is false. */
export function flag(request: HttpRequest, name: string, byDefault: boolean): boolean {
  const value = last(request, name);
  return value === undefined || value === '' ? byDefault : isTrueWord(value);
}

/** Reads the time in the parameter `name`, which may be absent or empty. Throws AppError `invalid`. */
export const timeOf = (name: string, written = ''): WallMs | undefined =>
  written === '' ? undefined : requiredTime(name, written);

function requiredTime(name: string, written: string): WallMs {
  const instant = parseInstant(written);
  if (instant !== undefined) return msOf(instant);
  throw unexpected(name, 'RFC 3339 like 2026-11-22T14:05:30Z', written);
}

/** Each `filter=` holds exactly one matcher. Throws AppError `invalid` with upstream's text. */
export const filters = (request: HttpRequest, mode: MatcherMode): readonly Matcher[] =>
  parseFilter(all(request, 'filter'), mode, 'filter', '');

/** Each matcher of a filter may have to be compared with every alert. */
const FILTER_MATCHERS_MAX = 100;

/** Throws AppError `invalid`. The matchers throw like those of `withinWork`. */
export function parseFilter(
  texts: readonly string[],
  mode: MatcherMode,
  field = 'filter',
  prefix?: string,
): readonly Matcher[] {
  if (texts.length > FILTER_MATCHERS_MAX)
    throw AppError.invalid(
      `expected at most ${FILTER_MATCHERS_MAX} matchers in a filter, found ${texts.length}`,
    );
  return withinWork(texts.map((text) => matcherIn(field, text, mode, prefix)));
}

/** Maximum cost of all filters of a request, in the units of regex-cost.ts. It corresponds to 200 ms. */
const REQUEST_WORK = 4_000_000;
/** Usual patterns need 5 to 50 for each value. Streams go on for days. */
const WORK_PER_VALUE = 200;

/** Wraps matchers so that they throw AppError `limit` when they need too much time for the current number of alerts. */
export function withinWork(matchers: readonly Matcher[]): readonly Matcher[] {
  let left = REQUEST_WORK;
  return matchers.map((matcher) => {
    const { name, type, value, regex } = matcher;
    if (regex === undefined) return matcher;
    const matches = (text: string): boolean => {
      left = Math.min(REQUEST_WORK, left + WORK_PER_VALUE);
      if (left >= 0) {
        const before = matchingWork();
        const isMatch = matcher.matches(text);
        left -= matchingWork() - before;
        if (left >= 0) return isMatch;
      }
      throw new AppError(
        'limit',
        `${matcher.toString()} needs too much work for the alerts in memory; use a simpler regular expression`,
      );
    };
    return { name, type, value, regex, matches, toString: () => matcher.toString() };
  });
}

export interface ReceiverFilter {
  /** False when the request names no receiver, so that every alert passes. */
  readonly isGiven: boolean;
  passes(receiver: { readonly name: string; readonly labels: LabelSet }): boolean;
}

export function receiverFilter(request: HttpRequest, mode: MatcherMode): ReceiverFilter {
  const pattern = last(request, 'receiver') ?? '';
  const regex =
    pattern === ''
      ? undefined
      : parseField(
          'receiver',
          'a regular expression',
          pattern,
          compileAnchored,
          'failed to parse receiver param: ',
        );
  const matchers = receiverMatchers(request, mode);
  return {
    isGiven: regex !== undefined || matchers.length > 0,
    passes: ({ name, labels }) =>
      (regex === undefined || regex.matches(name)) && matchesAll(matchers, labels),
  };
}

export const receiverMatchers = (request: HttpRequest, mode: MatcherMode): readonly Matcher[] =>
  all(request, 'receiver_matchers').map((text) =>
    matcherIn('receiver_matchers', text, mode, 'failed to parse receiver_matchers param: '),
  );

/** Throws like `parseField`. */
export const matcherIn = (field: string, text: string, mode: MatcherMode, prefix?: string): Matcher =>
  parseField(field, 'a matcher such as severity="critical"', text, () => parseMatcher(text, mode), prefix)
    .matcher;
