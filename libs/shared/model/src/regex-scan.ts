/**
 * Scans patterns without parsing them completely, to find the end of an atom and duplicate group names. If it
 * misunderstands a pattern, that pattern is invalid, and the engine will report it.
 */

// Returns the index after the atom at `at`, which is an escape, a class or a single character.
function atomEnd(pattern: string, at: number): number {
  if (pattern[at] === '\\') return escapeEnd(pattern, at);
  if (pattern[at] !== '[') return at + 1;
  let end = at + 1;
  if (pattern[end] === '^') end++;
  if (pattern[end] === ']') end++;
  while (end < pattern.length && pattern[end] !== ']') {
    const named = pattern.startsWith('[:', end) ? pattern.indexOf(':]', end + 2) : -1;
    if (named >= 0) end = named + 2;
    else end = pattern[end] === '\\' ? escapeEnd(pattern, end) : end + 1;
  }
  return end + 1;
}

/** Length of escapes such as `\pL` and `\x41`. All others have one letter. */
const ESCAPE_SIZES: ReadonlyMap<string, number> = new Map([
  ['p', 3],
  ['P', 3],
  ['x', 4],
]);

export function escapeEnd(pattern: string, at: number): number {
  const size = ESCAPE_SIZES.get(pattern[at + 1] ?? '') ?? 2;
  if (size > 2 && pattern[at + 2] === '{') {
    const close = pattern.indexOf('}', at);
    if (close > 0) return close + 1;
  }
  return at + size;
}

interface UniqueNames {
  readonly pattern: string;
  /** Original names of groups that had to be renamed. */
  readonly original: ReadonlyMap<string, string>;
}

/** RE2 allows duplicate group names, but the engine does not. So a name gets a suffix from its second use on. */
export function uniqueGroupNames(pattern: string): UniqueNames {
  const original = new Map<string, string>();
  const written = new Set(Array.from(pattern.matchAll(/<(\w+)>/g), ([, name = '']) => name));
  /** Number of uses of each name. */
  const used = new Map<string, number>();
  let result = '';
  let at = 0;
  while (at < pattern.length) {
    const named = pattern[at] === '(' ? /^\(\?P?<(\w+)>/.exec(pattern.slice(at, at + 260)) : null;
    if (named === null) {
      const end = quoteEnd(pattern, at) ?? atomEnd(pattern, at);
      result += pattern.slice(at, end);
      at = end;
      continue;
    }
    const name = named[1] ?? '';
    let count = (used.get(name) ?? 0) + 1;
    let unique = name;
    while (count > 1 && written.has((unique = `${name}_${count}`))) count++;
    used.set(name, count);
    if (unique !== name) original.set(unique, name);
    result += `(?P<${unique}>`;
    at += named[0].length;
  }
  return { pattern: result, original };
}

// Returns the index after `\Q…\E`, in which all text is literal.
export function quoteEnd(pattern: string, at: number): number | undefined {
  if (!pattern.startsWith('\\Q', at)) return undefined;
  const end = pattern.indexOf('\\E', at + 2);
  return end < 0 ? pattern.length : end + 2;
}
