/**
 * @module kernel/input-limits
 *
 * The limits that every field of a request has, whether anybody has thought of that field or not. Each API checks a
 * whole body where it parses it, before anything reads a field. A field that needs more has to say so.
 *
 * The APIs and files that Alertmanager has, too, are not checked, because everything that works there must work here.
 */
import { unexpected } from './error-form.ts';

export const INPUT_LIMITS = {
  /** The longest expression that we know of in real rules has 5,000 characters. */
  characters: 32_768,
  /** For texts that say that they are long: templates, and settings of receivers, which may be certificates. */
  longCharacters: 1_048_576,
  /** For the keys of maps. */
  nameCharacters: 1_000,
  /** For lists and maps. */
  items: 10_000,
  /** Deeper values could overflow the stack. A notification policy needs two levels for each of its own. */
  levels: 64,
  /** For anything that is repeated, such as the evaluation of a rule. */
  intervalMsMin: 1_000,
} as const;

const VALUE_CHARACTERS = 16;

/** Returns the larger limit of the text or list at a path such as `['rules', '0', 'expr']`, or undefined. */
export type LargerLimit = (path: readonly string[]) => number | undefined;

/**
 * Checks a JSON value against `INPUT_LIMITS`, and returns its size: the characters of its texts and keys, and 16 for each
 * value. Throws AppError `invalid`, which names the first field above a limit.
 */
export function requireInputLimits(root: unknown, largerLimit?: LargerLimit): number {
  const { characters, items, levels, nameCharacters } = INPUT_LIMITS;
  const path: string[] = [];
  let total = 0;
  const fail = (expected: string, found: unknown, at = path): never => {
    throw unexpected(at.join('.') || 'body', expected, found);
  };
  const limit = (found: number, usual: number, unit: string): void => {
    const max = found > usual ? (largerLimit?.(path) ?? usual) : usual;
    if (found > max) fail(`at most ${max} ${unit}`, found);
  };
  const visit = (value: unknown): void => {
    total += VALUE_CHARACTERS + (typeof value === 'string' ? value.length : 0);
    if (typeof value === 'string') limit(value.length, characters, 'characters');
    if (typeof value !== 'object' || value === null) return;
    if (path.length === levels) fail(`at most ${levels} levels`, 'more', path.slice(0, 1));
    limit(Array.isArray(value) ? value.length : Object.keys(value).length, items, 'items');
    for (const [name, each] of Object.entries(value)) {
      if (name.length > nameCharacters) fail(`names of at most ${nameCharacters} characters`, name.length);
      if (!Array.isArray(value)) total += name.length;
      path.push(name);
      visit(each);
      path.pop();
    }
  };
  visit(root);
  return total;
}
