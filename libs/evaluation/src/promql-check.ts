/**
 * @module evaluation/promql-check
 *
 * Finds the errors in a PromQL expression without a Prometheus (docs/adr/0150-promql-is-checked-without-prometheus.md).
 *
 * The grammar is the one that Prometheus publishes for editors. It accepts much more than the server does, because an
 * editor must understand unfinished text: a string need not be closed, and a range can follow any expression. So this
 * module walks the syntax tree and applies the remaining rules of the server: types, modifiers, strings, regular
 * expressions and durations. `tools/conformance/corpus-promql.system.test.ts` compares the verdicts with promtool's.
 */
import { parser } from '@prometheus-io/lezer-promql';
import { AppError, messageOf } from '@tocsin/kernel';
import { checkRegex, compileAnchored } from '@tocsin/model';
import { parsePrometheusDurationMs } from '@tocsin/settings';
import { unquote } from '@tocsin/templating';
import { EXPERIMENTAL_FUNCTIONS, PROMQL_AGGREGATIONS, PROMQL_FUNCTIONS } from './promql-functions.ts';
import type { PromqlType } from './promql-functions.ts';
import { STRINGS_AND_COMMENTS } from './without-strings.ts';

/** The values of Prometheus' `--enable-feature` that extend the language. */
export const PROMQL_FEATURES = [
  'promql-experimental-functions',
  'promql-extended-range-selectors',
  'promql-binop-fill-modifiers',
] as const;

export interface PromqlOptions {
  /** The enabled ones of `PROMQL_FEATURES`. Default: all, because the data source may have them. */
  readonly features?: readonly string[] | undefined;
  /** Also refuses a range vector or a string as the result. Prometheus loads such a rule, but cannot evaluate it. */
  readonly isRule?: boolean;
  /** Also accepts `holt_winters`, which Prometheus 3 has renamed. */
  readonly hasHoltWinters?: boolean;
}

/** Describes the first error in the expression. Undefined if there is none. */
export function promqlError(expr: string, options: PromqlOptions = {}): string | undefined {
  try {
    new Checker(expr, options).check(options.isRule === true);
    return undefined;
  } catch (cause) {
    if (cause instanceof RangeError) return 'the expression is nested too deeply to be checked';
    if (!(cause instanceof AppError)) throw cause;
    return cause.message;
  }
}

type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];

/** Stops at the first error, instead of guessing what was meant. */
const strictParser = parser.configure({ strict: true });

const MODIFIERS: ReadonlyMap<string, string> = new Map([
  ['OffsetExpr', 'offset'],
  ['StepInvariantExpr', '@'],
  ['AnchoredExpr', 'anchored'],
  ['SmoothedExpr', 'smoothed'],
]);
const COMPARISONS: ReadonlySet<string> = new Set(['==', '!=', '<', '<=', '>', '>=']);
const SET_OPERATORS: ReadonlySet<string> = new Set(['and', 'or', 'unless']);
/** Prometheus keeps durations as 64-bit nanoseconds, and times as 64-bit numbers. */
const TIME_MAX = 2 ** 63;
const DURATION_SECONDS_MAX = TIME_MAX / 1e9;

/** Its methods throw AppError `invalid` at the first error. */
class Checker {
  readonly #expr: string;
  readonly #features: readonly string[];
  readonly #hasHoltWinters: boolean;

  constructor(expr: string, { features = PROMQL_FEATURES, hasHoltWinters = false }: PromqlOptions) {
    this.#hasHoltWinters = hasHoltWinters;
    this.#expr = expr;
    this.#features = features;
  }

  check(isRule: boolean): void {
    const root = operandOf(this.#parse());
    const type = this.#typeOf(root);
    if (isRule && !isNumeric(type))
      fail(root, `expected an instant vector or a scalar as the result of a rule, found a ${type}`);
  }

  #parse(): SyntaxNode {
    const expr = this.#expr;
    const code = expr.replace(STRINGS_AND_COMMENTS, (found) => ' '.repeat(found.length));
    // The grammar skips all of Unicode's spaces, which come with text that was copied from a web page.
    const odd = /[^ -~\t\r\n]/u.exec(code);
    if (odd !== null) {
      const hex = (odd[0].codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
      fail({ from: odd.index }, `unexpected character U+${hex}`);
    }
    // The grammar lacks the numbers `1.` and `0X1f`. Their replacements have the same length.
    let text = expr.replace(/(?<![\w:.])(?:\d+\.(?!\d)|0X)/g, (found, at: number) =>
      code[at] === ' ' ? found : found === '0X' ? '0x' : `0${found.slice(0, -1)}`,
    );
    // It also lacks this function. Any other with a name of that length will do, because names are read from `expr`.
    if (this.#hasHoltWinters) text = text.replace(/\bholt_winters(?=\s*\()/g, 'day_of_month');
    try {
      const parse = strictParser.startParse(text);
      for (;;) {
        // Otherwise the parser cuts a chain of more than 300 operators to protect editors, and then reports an error.
        Reflect.set(parse, 'bigReductionCount', 0);
        const tree = parse.advance();
        if (tree !== null) return tree.topNode;
      }
    } catch (cause) {
      const [, at] = /^No parse at (\d+)/.exec(messageOf(cause)) ?? [];
      if (at === undefined) throw cause;
      return this.#failAt(Number(at));
    }
  }

  #failAt(from: number): never {
    const [token] = /[\w:.]+|[=!<>~|]+|\S/.exec(this.#expr.slice(from)) ?? [];
    if (token === undefined) return fail({ from }, 'unexpected end of input');
    const [before = '', name = ''] = /(\w{1,100})\s{0,100}$/.exec(this.#expr.slice(0, from)) ?? [];
    if (token !== '(' || !/^[a-z_]/i.test(name) || PROMQL_FUNCTIONS.has(name))
      return fail({ from }, `unexpected ${JSON.stringify(token)}`);
    const hint = name === 'holt_winters' ? '; Prometheus 3 calls it double_exponential_smoothing' : '';
    return fail({ from: from - before.length }, `unknown function ${JSON.stringify(name)}${hint}`);
  }

  #typeOf(node: SyntaxNode): PromqlType {
    switch (node.name) {
      case 'NumberDurationLiteral':
        this.#number(node);
        return 'scalar';
      case 'StringLiteral':
        this.#string(node);
        return 'string';
      case 'VectorSelector':
        if (!this.#selects(node))
          fail(node, 'expected a metric name, or a matcher that does not match the empty text');
        return 'instant vector';
      case 'ParenExpr':
        return this.#typeOf(operandOf(node));
      case 'UnaryExpr':
        return this.#numericType(operandOf(node), 'after a sign');
      case 'BinaryExpr':
        return this.#binary(node);
      case 'AggregateExpr':
      case 'FunctionCall':
        return this.#call(node);
      case 'MatrixSelector':
      case 'SubqueryExpr':
        return this.#range(node);
      default:
        return this.#modified(node);
    }
  }

  #numericType(node: SyntaxNode, where: string): PromqlType {
    const type = this.#typeOf(node);
    return isNumeric(type)
      ? type
      : fail(node, `expected an instant vector or a scalar ${where}, found a ${type}`);
  }

  #expect(node: SyntaxNode, expected: PromqlType | undefined, where: string): void {
    const type = this.#typeOf(node);
    if (type !== expected) fail(node, `expected type ${expected} in ${where}, found ${type}`);
  }

  #binary(node: SyntaxNode): PromqlType {
    const [, at = node] = childrenOf(node);
    const operator = this.#text(at).toLowerCase();
    const types = node.getChildren('Expr').map((side) => this.#numericType(side, `beside ${operator}`));
    const hasScalar = types.includes('scalar');
    const isScalar = !types.includes('instant vector');
    const hasBool = node.getChild('BoolModifier') !== null;
    if (hasBool && !COMPARISONS.has(operator)) fail(at, `bool needs a comparison, found ${operator}`);
    if (isScalar && !hasBool && COMPARISONS.has(operator))
      fail(at, `a comparison of two scalars needs bool, as in 1 ${operator} bool 2`);
    const matching = node.getChild('MatchingModifierClause');
    const [matched = [], included = []] = (matching?.getChildren('GroupingLabels') ?? []).map((labels) =>
      this.#labels(labels),
    );
    if (hasScalar && (matched.length > 0 || SET_OPERATORS.has(operator)))
      fail(at, `expected instant vectors on both sides of ${operator}, found a scalar`);
    const group = matching?.getChild('GroupLeft') ?? matching?.getChild('GroupRight');
    if (group && SET_OPERATORS.has(operator))
      fail(group, `${this.#text(group)} cannot be used with ${operator}`);
    const twice = included.find((name) => matched.includes(name));
    if (group && twice !== undefined && matching?.getChild('On'))
      fail(group, `label ${JSON.stringify(twice)} cannot be both in on and in ${this.#text(group)}`);
    const fill = node.getChild('FillModifier');
    if (fill !== null) {
      this.#require('promql-binop-fill-modifiers', fill, 'fill');
      if (hasScalar || SET_OPERATORS.has(operator))
        fail(fill, 'fill needs arithmetic or a comparison between two instant vectors');
    }
    return isScalar ? 'scalar' : 'instant vector';
  }

  #call(node: SyntaxNode): PromqlType {
    const name = this.#text(node.firstChild ?? node).toLowerCase();
    const current = name === 'holt_winters' ? 'double_exponential_smoothing' : name;
    const signature = PROMQL_FUNCTIONS.get(current) ?? PROMQL_AGGREGATIONS.get(name);
    if (signature === undefined) return fail(node, `unknown function ${JSON.stringify(name)}`);
    if (EXPERIMENTAL_FUNCTIONS.has(name)) this.#require('promql-experimental-functions', node, name);
    const grouping = node.getChild('AggregateModifier')?.getChild('GroupingLabels');
    if (grouping) this.#labels(grouping);
    const { argumentsMax, argumentsMin, returns, takes } = signature;
    const given = node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
    if (given.length < argumentsMin || given.length > argumentsMax) {
      const [word, count] = given.length < argumentsMin ? ['least', argumentsMin] : ['most', argumentsMax];
      const bound = argumentsMin === argumentsMax ? '' : `at ${word} `;
      fail(node, `expected ${bound}${count} argument(s) in the call of ${name}, found ${given.length}`);
    }
    for (const [index, argument] of given.entries()) {
      if (name !== 'info' || index === 0)
        this.#expect(argument, takes[index] ?? takes.at(-1), `the call of ${name}`);
      else if (argument.firstChild?.name === 'LabelMatchers') this.#selects(argument);
      else fail(argument, 'expected only label matchers as the second argument of info');
    }
    // Prometheus loads a rule with an invalid pattern here, but every evaluation fails.
    const pattern = name === 'label_replace' ? given[4] : undefined;
    if (pattern?.name === 'StringLiteral') checkPattern(pattern, `(?:${this.#string(pattern)})`);
    return returns;
  }

  #range(node: SyntaxNode): PromqlType {
    const operand = operandOf(node);
    const isSubquery = node.name === 'SubqueryExpr';
    const before = lastOperand(operand);
    if (!isSubquery && selectorOf(before).modifiers.some((each) => each === 'offset' || each === '@'))
      fail(before, 'expected the range before offset and @, as in up[5m] offset 1h');
    if (!isSubquery && selectorOf(before).selector.name !== 'VectorSelector')
      fail(
        before,
        'a range can only follow a selector; after other expressions, write a subquery such as [5m:]',
      );
    if (before !== operand)
      fail(before, 'expected an instant vector or a scalar beside an operator, found a range vector');
    this.#expect(operand, 'instant vector', isSubquery ? 'a subquery' : 'front of a range');
    for (const duration of node.getChildren('DurationExpr'))
      if (this.#seconds(duration) <= 0)
        fail(duration, `expected a duration above 0, found ${this.#text(duration)}`);
    return 'range vector';
  }

  /** Checks `offset`, `@`, `anchored` and `smoothed`. */
  #modified(node: SyntaxNode): PromqlType {
    const word = MODIFIERS.get(node.name) ?? node.name;
    const type = this.#typeOf(operandOf(node));
    const { modifiers, selector } = selectorOf(operandOf(node));
    const isExtended = word === 'anchored' || word === 'smoothed';
    const [, at = node, value = node] = childrenOf(node);
    if (isExtended) this.#require('promql-extended-range-selectors', at, word);
    const allowed = ['VectorSelector', 'MatrixSelector', ...(isExtended ? [] : ['SubqueryExpr'])];
    if (!allowed.includes(selector.name))
      fail(at, `${word} can only follow a selector${isExtended ? '' : ' or a subquery'}`);
    if (!isExtended && modifiers.includes(word)) fail(at, `${word} is set twice`);
    if (
      modifiers.includes('anchored')
        ? word === 'smoothed'
        : modifiers.includes('smoothed') && word === 'anchored'
    )
      fail(at, 'anchored and smoothed exclude each other');
    if (word === 'offset') this.#seconds(value);
    if (value.name === 'NumberDurationLiteral' && !(Math.abs(this.#number(value)) < TIME_MAX))
      fail(value, `expected a time in seconds after @, found ${this.#text(value)}`);
    return type;
  }

  /** Checks the matchers, and returns whether the selector excludes series that have no labels. */
  #selects(node: SyntaxNode): boolean {
    const metric = node.getChild('Identifier');
    const excluding = childrenOf(node.getChild('LabelMatchers')).map((matcher) => {
      // A quoted text alone is the name of the metric.
      const isName = matcher.name === 'QuotedLabelName';
      const [label = matcher, sign = matcher, literal = matcher] = childrenOf(matcher);
      const value = this.#string(isName ? label : literal);
      if ((isName || this.#label(label) === '__name__') && metric !== null)
        fail(matcher, `the metric name is set twice: ${this.#text(metric)} and ${JSON.stringify(value)}`);
      const operator = isName ? '=' : this.#text(sign);
      const isPattern = operator.endsWith('~');
      if (isPattern && !checkPattern(literal, value)) return true;
      if (metric !== null) return true;
      return (isPattern ? compileAnchored(value).matches('') : value === '') === operator.startsWith('!');
    });
    return metric !== null || excluding.includes(true);
  }

  #labels(list: SyntaxNode): readonly string[] {
    return childrenOf(list).map((node) => {
      const name = this.#label(node);
      // Here the server reads these words as a number or a keyword.
      if (name === '' || (node.name === 'LabelName' && /^(?:inf|nan|without)$/i.test(name)))
        fail(node, `expected the name of a label, found ${this.#text(node)}`);
      return name;
    });
  }

  #label(node: SyntaxNode): string {
    return node.name === 'LabelName' ? this.#text(node) : this.#string(node);
  }

  #string(node: SyntaxNode): string {
    const text = this.#text(node);
    if (!/^(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)$/s.test(text))
      fail(node, 'unterminated quoted string');
    return (
      unquote(text) ??
      fail(node, `invalid escape sequence in ${text}; write \\\\ for a backslash, or use backticks`)
    );
  }

  /** Returns the seconds of a duration, or NaN if it must be calculated. */
  #seconds(node: SyntaxNode): number {
    const parts = childrenOf(node);
    const values = parts.map((part) => {
      if (part.name === 'NumberDurationLiteralInDurationContext') {
        const seconds = this.#number(part);
        if (seconds <= DURATION_SECONDS_MAX) return seconds;
        return fail(part, `expected a duration of at most 292 years, found ${this.#text(part)}`);
      }
      return part.name.endsWith('DurationExpr') ? this.#seconds(part) : NaN;
    });
    const [first = node, operator] = parts;
    if ((operator?.name === 'Div' || operator?.name === 'Mod') && values[2] === 0)
      fail(operator, 'division by zero in a duration');
    if (first.name === 'UnaryOp') return (values[1] ?? NaN) * (this.#text(first) === '-' ? -1 : 1);
    return values.length === 1 ? (values[0] ?? NaN) : NaN;
  }

  /** A duration counts as its seconds. */
  #number(node: SyntaxNode): number {
    // The grammar reads `5mor` as a duration and an operator.
    const [rest = ''] = /^[\w.]*/.exec(this.#expr.slice(node.to, node.to + 20)) ?? [];
    const text = `${this.#text(node)}${rest}`.replace(/^[+-](?:\s|#.*)*/, '');
    if (/^(?:inf|nan)$/i.test(text)) return /^n/i.test(text) ? NaN : Infinity;
    const value = /^[\d.]+[smhdwy]/.test(text)
      ? (parsePrometheusDurationMs(text) ?? NaN) / 1000
      : Number(text.replaceAll('_', ''));
    return Number.isFinite(value) ? value : fail(node, `expected a number or a duration, found ${text}`);
  }

  #require(feature: (typeof PROMQL_FEATURES)[number], node: SyntaxNode, what: string): void {
    if (!this.#features.includes(feature))
      fail(node, `${what} is experimental; if your data source has it, add --enable-feature=${feature}`);
  }

  #text({ from, to }: SyntaxNode): string {
    return this.#expr.slice(from, to);
  }
}

function fail({ from }: { readonly from: number }, message: string): never {
  throw AppError.invalid(`character ${from + 1}: ${message}`);
}

const isNumeric = (type: PromqlType): boolean => type === 'instant vector' || type === 'scalar';

const operandOf = (node: SyntaxNode): SyntaxNode =>
  node.getChild('Expr') ?? fail(node, 'expected an expression');

function childrenOf(node: SyntaxNode | null): readonly SyntaxNode[] {
  const children: SyntaxNode[] = [];
  for (let child = node?.firstChild; child; child = child.nextSibling)
    if (child.name !== 'LineComment') children.push(child);
  return children;
}

/** The grammar reads `a + b offset 5m` as `(a + b) offset 5m`, but ranges and modifiers belong to `b`. */
function lastOperand(node: SyntaxNode): SyntaxNode {
  const hasOperator = node.name === 'BinaryExpr' || node.name === 'UnaryExpr';
  const last = hasOperator ? node.getChildren('Expr').at(-1) : undefined;
  return last === undefined ? node : lastOperand(last);
}

/** Returns the part of `node` to which a further modifier would apply, and the modifiers that this part has. */
function selectorOf(node: SyntaxNode): {
  readonly selector: SyntaxNode;
  readonly modifiers: readonly string[];
} {
  const last = lastOperand(node);
  const modifier = MODIFIERS.get(last.name);
  if (modifier === undefined) return { selector: last, modifiers: [] };
  const { modifiers, selector } = selectorOf(operandOf(last));
  return { selector, modifiers: [modifier, ...modifiers] };
}

/** Returns false for a pattern that exceeds our limits. Prometheus has no such limits, so it is not an error. */
function checkPattern(node: SyntaxNode, pattern: string): boolean {
  try {
    checkRegex(pattern);
    compileAnchored(pattern);
    return true;
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    return cause.code === 'limit' ? false : fail(node, cause.message);
  }
}
