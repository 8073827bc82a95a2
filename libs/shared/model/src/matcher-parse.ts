/**
 * @module model/matcher-parse
 *
 * Parses matchers in two forms and three modes (tests/conformance/spec/alertmanager.md 2): a list as in the configuration,
 * which may have braces, or a single matcher as in API filters and on the command line.
 *
 * The fallback mode uses both grammars and warns when the results differ. In that case the classic one wins, so
 * that old configurations keep their meaning.
 */
import { AppError, orAppError, orUndefined } from '@tocsin/kernel';
import { utf8Length } from '@tocsin/wire';
import { goQuote } from './go-quote.ts';
import type { MatcherMode } from './label-name.ts';
import { formatMatchers, type Matcher } from './matcher.ts';
import { parseClassicMatcher, parseClassicMatchers } from './matcher-classic.ts';
import { parseUtf8Matchers } from './matcher-utf8.ts';

/** Maximum length of a text with matchers, in bytes. */
export const MAX_MATCHER_TEXT = 65_536;

/** Why the fallback mode used the classic grammar. */
interface MatcherWarning {
  readonly kind: 'fallback-to-classic' | 'disagreement';
  readonly message: string;
}

interface ParsedMatchers {
  /** In their original order. */
  readonly matchers: readonly Matcher[];
  readonly warning?: MatcherWarning;
}

interface ParsedMatcher {
  readonly matcher: Matcher;
  readonly warning?: MatcherWarning;
}

/** Parses any number of matchers, with or without braces. Throws AppError `invalid`. */
export function parseMatchers(text: string, mode: MatcherMode): ParsedMatchers {
  checkLength(text);
  if (mode === 'classic') return { matchers: parseClassicMatchers(text) };
  if (mode === 'utf8') return { matchers: parseUtf8Matchers(text) };
  return fallback(text, parseUtf8Matchers, parseClassicMatchers);
}

/** Parses exactly one matcher without braces. Throws AppError `invalid`. */
export function parseMatcher(text: string, mode: MatcherMode): ParsedMatcher {
  checkLength(text);
  if (mode === 'classic') return { matcher: parseClassicMatcher(text) };
  if (text.startsWith('{') || text.endsWith('}')) {
    throw AppError.invalid(`unexpected open or close brace: ${text}`);
  }
  if (mode === 'utf8') return { matcher: onlyOne(text) };
  const parsed = fallback(
    text,
    (input) => [onlyOne(input)],
    (input) => [parseClassicMatcher(input)],
  );
  const [matcher] = parsed.matchers;
  if (matcher === undefined) throw AppError.invalid('no matchers');
  return parsed.warning === undefined ? { matcher } : { matcher, warning: parsed.warning };
}

function checkLength(text: string): void {
  const length = utf8Length(text);
  if (length > MAX_MATCHER_TEXT)
    throw AppError.invalid(`matcher of ${length} bytes: at most ${MAX_MATCHER_TEXT} are allowed`);
}

function onlyOne(text: string): Matcher {
  const matchers = parseUtf8Matchers(text);
  const [matcher] = matchers;
  if (matcher === undefined) throw AppError.invalid('no matchers');
  if (matchers.length > 1) throw AppError.invalid(`expected 1 matcher, found ${matchers.length}`);
  return matcher;
}

type Parse = (text: string) => readonly Matcher[];

function fallback(text: string, parseUtf8: Parse, parseClassic: Parse): ParsedMatchers {
  const utf8 = orUndefined(() => parseUtf8(text));
  const classic = orAppError(() => parseClassic(text));
  if (classic instanceof AppError) {
    if (utf8 === undefined) throw classic;
    return { matchers: utf8 };
  }
  if (utf8 === undefined) return { matchers: classic, warning: onlyClassicWarning(text, classic) };
  // Alertmanager also warns about an empty list. We do the same, so that the warnings can be compared.
  if (classic.length > 0 && areEqual(utf8, classic)) return { matchers: utf8 };
  return { matchers: classic, warning: disagreementWarning(text, utf8, classic) };
}

const areEqual = (left: readonly Matcher[], right: readonly Matcher[]): boolean =>
  left.length === right.length &&
  left.every((matcher, index) => {
    const other = right[index];
    return other?.name === matcher.name && other.type === matcher.type && other.value === matcher.value;
  });

const onlyClassicWarning = (text: string, matchers: readonly Matcher[]): MatcherWarning => ({
  kind: 'fallback-to-classic',
  message: `matchers ${goQuote(text)} can only be read by the classic parser; write ${formatMatchers(matchers)} instead`,
});

const disagreementWarning = (
  text: string,
  utf8: readonly Matcher[],
  classic: readonly Matcher[],
): MatcherWarning => ({
  kind: 'disagreement',
  message:
    `matchers ${goQuote(text)} mean ${formatMatchers(classic)} to the classic parser, which decides, ` +
    `and ${formatMatchers(utf8)} to the UTF-8 parser; write them so that both agree`,
});
