/** An apostrophe in a comment does not begin a string. */
export const STRINGS_AND_COMMENTS: RegExp = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#[^\n]*/gs;

/** Empties the strings of an expression and removes its comments, so that the rest can be searched for words. */
export const withoutStrings = (expr: string): string =>
  expr.replace(STRINGS_AND_COMMENTS, (found) => (found.startsWith('#') ? '' : '""'));
