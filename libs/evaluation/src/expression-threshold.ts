/**
 * Finds the threshold of a PromQL expression, for charts. `errors > 5` returns nothing while all is well, so a chart
 * has to show `errors`, and 5 as a line.
 */

const STRING_OR_COMMENT = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#[^\n]*/gs;
const COMPARISON = /(?:[<>]=?|[=!]=)\s*([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)\s*$/i;

/** Further conditions after `and` or `unless` are left out. Returns undefined if there is no single threshold. */
export function splitThreshold(
  expr: string,
): { readonly query: string; readonly threshold: number } | undefined {
  const outline = outlineOf(expr);
  if (/\bor\b/i.test(outline)) return undefined;
  const [first = ''] = outline.split(/\b(?:and|unless)\b/i);
  if (/^\(_*\)$/.test(first.trim()))
    return splitThreshold(expr.slice(first.indexOf('(') + 1, first.indexOf(')')));
  const found = COMPARISON.exec(first);
  return found === null
    ? undefined
    : { query: expr.slice(0, found.index).trim(), threshold: Number(found[1]) };
}

/** Hides strings, comments and the content of brackets. All other characters keep their position. */
function outlineOf(expr: string): string {
  let depth = 0;
  return expr
    .replace(STRING_OR_COMMENT, (found) => ' '.repeat(found.length))
    .replace(/./gs, (character) => {
      if (')]}'.includes(character)) depth--;
      const shown = depth === 0 ? character : '_';
      if ('([{'.includes(character)) depth++;
      return shown;
    });
}
