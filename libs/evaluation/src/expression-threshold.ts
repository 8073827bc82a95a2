/**
 * Finds the threshold of a PromQL expression, for charts. `errors > 5` returns nothing while all is well, so a chart
 * has to show `errors`, and 5 as a line.
 */
import { STRINGS_AND_COMMENTS } from './without-strings.ts';

const LAST_COMPARISON = /([<>]=?|[=!]=)[^<>=]*$/;
/** The whole is in brackets, or only gets labels from another metric: `(a > 1) * on (b) group_left (c) d`. */
const BRACKETED = /^\s*\(_*\)\s*(?:$|[*+]\s*(?:on|ignoring)\b[^<>=]*$)/i;
const TOKEN = /(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?|\S/gi;
/** Each pair of brackets costs a pass over the expression, which may come from a stranger. */
const DEPTH_MAX = 8;
const TOKENS_MAX = 100;

interface Split {
  readonly query: string;
  readonly threshold: number;
}

/** Further conditions after `and` or `unless` are left out. Returns undefined if there is no single threshold. */
export const splitThreshold = (expr: string): Split | undefined => split(expr, 0);

function split(expr: string, depth: number): Split | undefined {
  const outline = outlineOf(expr);
  if (depth > DEPTH_MAX || /\bor\b/i.test(outline)) return undefined;
  const [first = ''] = outline.split(/\b(?:and|unless)\b/i);
  if (BRACKETED.test(first)) return split(expr.slice(first.indexOf('(') + 1, first.indexOf(')')), depth + 1);
  const found = LAST_COMPARISON.exec(first);
  if (found === null) return undefined;
  const { 1: operator = '', index } = found;
  const threshold = valueOf(blanked(expr).slice(index + operator.length, first.length));
  return Number.isFinite(threshold) ? { query: expr.slice(0, index).trim(), threshold } : undefined;
}

/** Calculates a constant like `14.4 * (1 - 0.999)`. Returns NaN for anything else. */
function valueOf(text: string): number {
  const tokens: string[] = text.match(TOKEN) ?? [];
  const take = (token: string): boolean => tokens[0] === token && tokens.shift() !== undefined;
  const factor = (): number => {
    if (take('-')) return -factor();
    if (take('+')) return factor();
    const isBracket = take('(');
    const base = isBracket ? sum() : Number(tokens.shift());
    if (isBracket && !take(')')) return NaN;
    return take('^') ? base ** factor() : base;
  };
  const product = (left: number): number =>
    take('*') ? product(left * factor()) : take('/') ? product(left / factor()) : left;
  const sum = (left = product(factor())): number =>
    take('+') ? sum(left + product(factor())) : take('-') ? sum(left - product(factor())) : left;
  const value = tokens.length > TOKENS_MAX ? NaN : sum();
  // People should read 0.0144, and not 0.014400000000000013.
  return tokens.length === 0 ? Number(value.toPrecision(12)) : NaN;
}

/** A string leaves a mark, so that it is not taken for a part of a constant. */
const blanked = (expr: string): string =>
  expr.replace(STRINGS_AND_COMMENTS, (found) => (found.startsWith('#') ? ' ' : '"').repeat(found.length));

/** Hides strings, comments and the content of brackets. All other characters keep their position. */
function outlineOf(expr: string): string {
  let depth = 0;
  return blanked(expr).replace(/./gs, (character) => {
    if (')]}'.includes(character)) depth--;
    const shown = depth === 0 ? character : '_';
    if ('([{'.includes(character)) depth++;
    return shown;
  });
}
