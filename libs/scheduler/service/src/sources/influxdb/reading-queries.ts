/**
 * @module scheduler-service/sources/influxdb/reading-queries
 *
 * Refuses InfluxQL and Flux that do more than read. InfluxDB has no read-only mode, and runs `DROP` even for a GET.
 *
 * A keyword is harmless inside a text, a comment or a regular expression. But only a full parser knows whether a
 * slash divides or begins a regular expression, and a wrong guess would hide the rest of the query. So all possible
 * readings are followed at once, and a word counts if it is code in any of them.
 */
import { notReading } from '../reading-sql.ts';

type Place = 'code' | "'" | '"' | 'regex' | 'line' | 'block';
/** Where a reading continues, and after how many characters. */
type Step = readonly [place: Place, length: number];
/** Returns no step if the server would refuse this reading. */
type Lexer = (text: string, at: number, place: Place) => readonly Step[];

/** Returns the words that are code in some reading, each with its position. */
function wordsIn(text: string, lexer: Lexer): readonly (readonly [word: string, at: number])[] {
  if (text.includes('\0')) throw notReading('a null character');
  const starts = new Map([...text.matchAll(/[a-z_]\w*/gi)].map(({ 0: word, index }) => [index, word]));
  const words: (readonly [string, number])[] = [];
  const ahead = new Map<number, Set<Place>>([[0, new Set(['code'])]]);
  for (let at = 0; at < text.length; ahead.delete(at++))
    for (const place of ahead.get(at) ?? []) {
      const word = place === 'code' ? starts.get(at) : undefined;
      if (word !== undefined) words.push([word, at]);
      for (const [next, length] of lexer(text, at, place))
        ahead.set(at + length, (ahead.get(at + length) ?? new Set<Place>()).add(next));
    }
  return words;
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

const CERTAIN_REGEX = /(?<=(?:[=!]~|(?<![\w$])from) {0,8})\//iy;

const influxQlLexer: Lexer = (text, at, place) => {
  const [character, pair] = [text.charAt(at), text.slice(at, at + 2)];
  if (place === 'line') return [[/[\r\n]/.test(character) ? 'code' : place, 1]];
  if (place === 'block') return [pair === '*/' ? ['code', 2] : [place, 1]];
  if (place === 'regex') return [pair === '\\/' ? [place, 2] : [character === '/' ? 'code' : place, 1]];
  if (place !== 'code') return [character === '\\' ? [place, 2] : [character === place ? 'code' : place, 1]];
  if (pair === '--' || pair === '/*') return [[pair === '--' ? 'line' : 'block', 2]];
  if (character === "'" || character === '"') return [[character, 1]];
  if (character !== '/') return [['code', 1]];
  return matchAt(CERTAIN_REGEX, text, at) === null ? SLASH : [['regex', 1]];
};

const SLASH: readonly Step[] = [
  ['code', 1],
  ['regex', 1],
];

/** All statements but SELECT, SHOW and EXPLAIN begin with one of these. They are reserved, so no name is spelled so. */
const INFLUXQL_WRITING = /^(?:alter|create|delete|drop|grant|insert|kill|revoke|set)$/i;

/** Throws AppError `invalid`. */
export function requireReadingInfluxQl(text: string): void {
  const firstEnd = text.includes(';') ? text.indexOf(';') : Infinity;
  const found = wordsIn(text, influxQlLexer).find(
    ([word, at], index) =>
      /^into$/i.test(word) || ((index === 0 || at > firstEnd) && INFLUXQL_WRITING.test(word)),
  );
  if (found !== undefined) throw notReading(found[0].toUpperCase());
}

/** After a value, a slash divides. The exceptions are declarations, which queries hardly ever have. */
const CERTAIN_DIVISION = /(?<=(?:[)\]\d]|[a-z_]\.\w{1,99}) {0,8})\//iy;

function fluxLexerFor(query: string): Lexer {
  const [hasInterpolation, hasDeclarations] = [
    query.includes('${'),
    /package|builtin|testcase|@/.test(query),
  ];
  return (text, at, place) => {
    const [character, pair] = [text.charAt(at), text.slice(at, at + 2)];
    if (place === 'line') return [[character === '\n' ? 'code' : place, 1]];
    if (place !== 'code' && character === '\\') return [[place, 2]];
    if (place === 'regex') return character === '\n' ? [] : [[character === '/' ? 'code' : place, 1]];
    if (place !== 'code') return [pair === '${' ? ['code', 2] : [character === '"' ? 'code' : place, 1]];
    if (pair === '//') return [['line', 2]];
    if (!hasDeclarations && character === '/' && matchAt(CERTAIN_DIVISION, text, at) !== null)
      return [['code', 1]];
    if (character === '/') return matchAt(/(?<=[=!]~ {0,8})\//y, text, at) === null ? SLASH : [['regex', 1]];
    // A brace may end the code inside a text.
    if (character === '}' && hasInterpolation) return BRACE;
    return [[character === '"' ? '"' : 'code', 1]];
  };
}

const BRACE: readonly Step[] = [
  ['code', 1],
  ['"', 1],
];

/** Other packages write, send requests from the database's machine, or read its secrets. */
const FLUX_READING = new RegExp(
  `^(?:${[
    'array|bitwise|csv|date|date/boundaries|dict|generate|interpolate|join|json|math|profiler|regexp|runtime',
    'sampledata|strings|system|timezone|types|influxdata/influxdb/(?:schema|tasks|v1)',
    'experimental/(?:aggregate|array|bitwise|date/boundaries|dynamic|geo|json|oee|polyline|query|record|table)',
    'contrib/(?:anaisdg/(?:anomalydetection|statsmodels)|bonitoo-io/hex|tomhollingworth/events)',
  ].join('|')})$`,
);
/** These packages may be used except for some of their functions. */
const FLUX_WRITING_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['experimental', ['to']],
  ['universe', ['to']],
  ['influxdata/influxdb', ['to', 'wideTo', 'api']],
  ['influxdata/influxdb/monitor', ['check', 'notify', 'write', 'log']],
]);

/** Throws AppError `invalid`. */
export function requireReadingFlux(text: string): void {
  /** The refused functions, by the name of their package in this query. */
  const limited = new Map<string, readonly string[]>();
  let importEnd = 0;
  for (const [word, at] of wordsIn(text, fluxLexerFor(text))) {
    if (word === 'import') {
      const [all = '', alias, path = ''] =
        matchAt(/import\s*(?:([a-z_]\w*)\s*)?"([\w/-]+)"/iy, text, at) ?? [];
      const members = FLUX_WRITING_MEMBERS.get(path);
      if (members === undefined && !FLUX_READING.test(path))
        throw notReading(path === '' ? 'an import that is not like import "name"' : `the package ${path}`);
      const name = alias ?? path.slice(path.lastIndexOf('/') + 1);
      if (members !== undefined) limited.set(name, [...(limited.get(name) ?? []), ...members]);
      importEnd = at + all.length;
    }
    // The words in an import are no calls. A parameter, a key or a column can be named `to`.
    if (at < importEnd || matchAt(/(?<=(?<![\w.])r\.)|\w+\s*:/y, text, at) !== null) continue;
    if (word === 'to') throw notReading('to(); if that is a variable, rename it');
    const refused = limited.get(word);
    const member = matchAt(/\w+\.(\w+)/y, text, at)?.[1];
    if (refused !== undefined && (member === undefined || refused.includes(member)))
      throw notReading(member === undefined ? `the package ${word} as a value` : `${word}.${member}()`);
  }
}
