/** Matchers and labels as words of a command line. */
import { AppError, orAppError, orUndefined } from '@tocsin/kernel';
import { goQuote, parseMatcher, type Matcher, type MatcherMode } from '@tocsin/model';

/**
 * As in amtool, a first word without an operator is the value of `alertname`. If it has an operator
 * but is not a valid matcher, it is an error. amtool would use it as the name of an alert, and the
 * silence would match nothing. Throws AppError `invalid`.
 */
export function matcherWords(words: readonly string[], mode: MatcherMode): readonly Matcher[] {
  return words.map((word, index) => {
    const text = index === 0 && !/[=~]/.test(word) ? `alertname=${goQuote(word)}` : word;
    const parsed = orAppError(() => parseMatcher(text, mode));
    if (parsed instanceof AppError) throw AppError.invalid(`${word}: ${parsed.message}`);
    return parsed.matcher;
  });
}

/** `name=value` words as labels; `what` names them in the message. Throws AppError `invalid`. */
export function labelWords(
  words: readonly string[],
  mode: MatcherMode,
  what: string,
): readonly (readonly [name: string, value: string])[] {
  return words.map((word) => {
    const matcher = orUndefined(() => parseMatcher(word, mode).matcher);
    if (matcher?.type !== '=') throw AppError.invalid(`${word}: ${what} are written name=value`);
    return [matcher.name, matcher.value] as const;
  });
}

/** The query of a listing that filters on the server. */
export const filterQuery = (matchers: readonly Matcher[]): readonly string[] =>
  matchers.map((matcher) => `filter=${encodeURIComponent(matcher.toString())}`);
