/**
 * Parses the command lines of the services and of `tocsin` like kingpin, the library of Alertmanager and amtool:
 * `--flag=value`, `--flag value`, `--no-flag`, `-ais`, `-d3h`, flags and words in any order, and `--` before words
 * that begin with a dash. In addition, `--bool=true` is allowed, and for unknown flags a similar one is suggested.
 */

export interface FlagSyntax {
  /** The default is `string`. A boolean flag takes a value only after `=`. */
  readonly type?: 'string' | 'boolean';
  /** One letter. */
  readonly short?: string;
  /** Other long names of the same flag. */
  readonly aliases?: readonly string[];
  /** May be given several times. */
  readonly isList?: boolean;
}

interface ParsedFlags {
  /** The values by the main name of their flag. A boolean flag without a value has `true` or `false`. */
  readonly given: ReadonlyMap<string, readonly string[]>;
  readonly words: readonly string[];
  readonly errors: readonly string[];
}

/** Never throws, and continues after an error, so that all errors can be reported together. */
export function parseFlags(
  args: readonly string[],
  flags: Readonly<Record<string, FlagSyntax>>,
): ParsedFlags {
  const names = new Map(
    Object.entries(flags).flatMap(([name, { aliases = [] }]) =>
      [name, ...aliases].map((each) => [each, name]),
    ),
  );
  const given = new Map<string, string[]>();
  const words: string[] = [];
  const errors: string[] = [];
  const rest = [...args];
  const isBoolean = (name = ''): boolean => flags[name]?.type === 'boolean';
  /** A value that begins with a dash needs the form with `=`, so that a forgotten value is noticed. */
  const nextValue = (): string | undefined => (isFlag(rest[0] ?? '') ? undefined : rest.shift());

  function keep(name: string, written: string, value: string | undefined): void {
    const earlier = given.get(name);
    if (value === undefined) {
      const advice = rest.length === 0 ? '' : '; a value that begins with a dash must follow an =';
      errors.push(`expected argument for flag '${written}'${advice}`);
    } else if (earlier === undefined) given.set(name, [value]);
    else if (flags[name]?.isList === true) earlier.push(value);
    else errors.push(`flag '${name}' cannot be repeated`);
  }

  function readLong(text: string, value: string | undefined): void {
    const name = names.get(text);
    if (name !== undefined) return keep(name, `--${text}`, value ?? (isBoolean(name) ? 'true' : nextValue()));
    const negated = text.startsWith('no-') && value === undefined ? names.get(text.slice(3)) : undefined;
    if (negated !== undefined && isBoolean(negated)) return keep(negated, `--${text}`, 'false');
    const near = nearest(text, names.keys());
    errors.push(`unknown long flag '--${text}'${near === undefined ? '' : `; did you mean --${near}?`}`);
    // The value of the unknown flag is skipped. Otherwise it would cause a second error.
    if (value === undefined) nextValue();
  }

  function readLetters(letters: string): void {
    const [letter, others] = [letters.slice(0, 1), letters.slice(1)];
    const name = Object.keys(flags).find((each) => flags[each]?.short === letter);
    if (name === undefined) errors.push(`unknown short flag '-${letter}'`);
    else if (!isBoolean(name)) keep(name, `-${letter}`, others.replace(/^=/, '') || nextValue());
    else {
      keep(name, `-${letter}`, 'true');
      if (others !== '') readLetters(others);
    }
  }

  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, long, value] = /^--([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (arg === '--') words.push(...rest.splice(0));
    else if (long !== undefined) readLong(long, value);
    else if (isFlag(arg)) readLetters(arg.slice(1));
    else words.push(arg);
  }
  return { given, words, errors };
}

export const isFlag = (arg: string): boolean => arg.startsWith('-') && arg !== '-';

/** The maximum number of typos for a suggestion. */
const typosMax = 2;

/** Returns the name that is most similar to `word`, or undefined if none is similar enough. */
export function nearest(word: string, names: Iterable<string>): string | undefined {
  let best: string | undefined;
  let fewest = Math.min(typosMax, Math.floor(word.length / 3)) + 1;
  for (const name of names) {
    if (Math.abs(name.length - word.length) >= fewest) continue;
    const edits = editDistance(word, name);
    if (edits < fewest) [best, fewest] = [name, edits];
  }
  return best;
}

/** Counts insertions, deletions, replacements and swaps of adjacent characters (optimal string alignment). */
function editDistance(left: string, right: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: right.length + 1 }, (_, index) => index);
  for (let row = 1; row <= left.length; row++) {
    const current = [row];
    for (let column = 1; column <= right.length; column++) {
      const isSame = left[row - 1] === right[column - 1];
      let least = Math.min(
        (last[column] ?? 0) + 1,
        (current[column - 1] ?? 0) + 1,
        (last[column - 1] ?? 0) + (isSame ? 0 : 1),
      );
      const isSwap =
        row > 1 && column > 1 && left[row - 1] === right[column - 2] && left[row - 2] === right[column - 1];
      if (isSwap) least = Math.min(least, (beforeLast[column - 2] ?? 0) + 1);
      current.push(least);
    }
    [beforeLast, last] = [last, current];
  }
  return last[right.length] ?? 0;
}
