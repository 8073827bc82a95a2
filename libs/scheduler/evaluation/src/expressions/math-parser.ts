/**
 * Parses `math` expressions of Grafana (tests/conformance/spec/rules.md 3.5). Unary operators have the highest precedence, even
 * over `**`. Binary operators with the same precedence are left-associative.
 */
import { AppError } from '@tocsin/kernel';

export type UnaryOperator = '!' | '-';
/** By precedence, lowest first. */
const LEVELS = [
  ['||'],
  ['&&'],
  ['==', '!=', '>', '<', '>=', '<='],
  ['+', '-'],
  ['*', '/', '%'],
  ['**'],
] as const;
export type BinaryOperator = (typeof LEVELS)[number][number];

const CONSTANTS = { nan: Number.NaN, inf: Infinity, infn: -Infinity, null: null } as const;
const FUNCTIONS = [
  'abs',
  'log',
  'round',
  'ceil',
  'floor',
  'is_nan',
  'is_inf',
  'is_null',
  'is_number',
] as const;
export type MathFunction = (typeof FUNCTIONS)[number];

export type MathNode =
  | { readonly kind: 'constant'; readonly value: number | null }
  | { readonly kind: 'variable'; readonly refId: string }
  | { readonly kind: 'unary'; readonly operator: UnaryOperator; readonly operand: MathNode }
  | { readonly kind: 'call'; readonly name: MathFunction; readonly operand: MathNode }
  | {
      readonly kind: 'binary';
      readonly operator: BinaryOperator;
      readonly left: MathNode;
      readonly right: MathNode;
    };

interface Token {
  readonly kind: 'number' | 'variable' | 'name' | 'symbol' | 'end';
  readonly text: string;
  /** Position in characters, starting with 1. */
  readonly column: number;
}

/** Also limits the depth of the tree. */
const TOKENS_MAX = 1_000;
const TOKEN =
  /\s*(?:(?<number>0[xX][0-9a-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)|\$(?:\{(?<braced>[^{}]+)\}|(?<variable>[\p{L}\p{N}_]+))|(?<name>[\p{L}_][\p{L}\p{N}_]*)|(?<symbol>\|\||&&|\*\*|[=!<>]=|[-+*/%!<>()]))/uy;

/** Throws AppError `invalid` with the column of the error. */
export function parseMath(text: string): MathNode {
  const parser = new MathParser(tokensOf(text));
  return parser.parse();
}

/** The refIds that the expression uses, without duplicates. */
export function variablesOf(node: MathNode): ReadonlySet<string> {
  switch (node.kind) {
    case 'constant':
      return new Set();
    case 'variable':
      return new Set([node.refId]);
    case 'unary':
    case 'call':
      return variablesOf(node.operand);
    case 'binary':
      return new Set([...variablesOf(node.left), ...variablesOf(node.right)]);
  }
}

function tokensOf(text: string): readonly Token[] {
  const tokens: Token[] = [];
  const end = text.trimEnd().length;
  let at = 0;
  while (at < end) {
    TOKEN.lastIndex = at;
    const groups = TOKEN.exec(text)?.groups;
    if (groups === undefined) {
      const rest = text.slice(at).trimStart();
      throw error(text.length - rest.length + 1, `unexpected ${JSON.stringify(rest.slice(0, 1))}`);
    }
    const { braced, name, number, symbol, variable = braced } = groups;
    const token = number ?? variable ?? name ?? symbol ?? '';
    const kind =
      number !== undefined
        ? 'number'
        : variable !== undefined
          ? 'variable'
          : name !== undefined
            ? 'name'
            : 'symbol';
    tokens.push({ kind, text: token, column: at + 1 });
    if (tokens.length > TOKENS_MAX)
      throw error(at + 1, `expected at most ${TOKENS_MAX} numbers, names and operators`);
    at = TOKEN.lastIndex;
  }
  tokens.push({ kind: 'end', text: '', column: end + 1 });
  return tokens;
}

const error = (column: number, message: string): AppError =>
  AppError.invalid(`math expression, column ${column}: ${message}`);

class MathParser {
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  parse(): MathNode {
    const node = this.#binary(0);
    if (this.#next.kind !== 'end') throw this.#unexpected('an operator');
    return node;
  }

  get #next(): Token {
    const token = this.#tokens[this.#at] ?? this.#tokens.at(-1);
    if (token === undefined) throw error(1, 'expected an expression');
    return token;
  }

  /** Parses operators of this level and of all higher ones. */
  #binary(from: number): MathNode {
    let left = this.#unary();
    for (;;) {
      const { kind, text } = this.#next;
      const level = kind === 'symbol' ? LEVELS.findIndex((each) => each.some((sign) => sign === text)) : -1;
      if (level < from) return left;
      this.#at++;
      left = { kind: 'binary', operator: text as BinaryOperator, left, right: this.#binary(level + 1) };
    }
  }

  #unary(): MathNode {
    const token = this.#next;
    this.#at++;
    switch (token.kind) {
      case 'number':
        return { kind: 'constant', value: Number(token.text) };
      case 'variable':
        return { kind: 'variable', refId: token.text };
      case 'name':
        return this.#call(token);
      case 'symbol':
        if (token.text === '(') return this.#closed();
        if (token.text === '!' || token.text === '-')
          return { kind: 'unary', operator: token.text, operand: this.#unary() };
        break;
      case 'end':
        break;
    }
    this.#at--;
    throw this.#unexpected('a number, a variable like $A or a function');
  }

  #call({ column, text }: Token): MathNode {
    const isConstant = Object.hasOwn(CONSTANTS, text);
    const name = FUNCTIONS.find((each) => each === text);
    if (!isConstant && name === undefined) {
      const known = [...FUNCTIONS, ...Object.keys(CONSTANTS)].join(', ');
      throw error(column, `unknown function ${JSON.stringify(text)}; expected one of ${known}`);
    }
    this.#symbol('(');
    if (name !== undefined) return { kind: 'call', name, operand: this.#closed() };
    this.#symbol(')');
    return { kind: 'constant', value: CONSTANTS[text as keyof typeof CONSTANTS] };
  }

  /** Parses the rest after an opening parenthesis. */
  #closed(): MathNode {
    const node = this.#binary(0);
    this.#symbol(')');
    return node;
  }

  #symbol(text: string): void {
    if (this.#next.kind !== 'symbol' || this.#next.text !== text)
      throw this.#unexpected(JSON.stringify(text));
    this.#at++;
  }

  #unexpected(expected: string): AppError {
    const { column, kind, text } = this.#next;
    return error(column, `expected ${expected}, found ${kind === 'end' ? 'the end' : JSON.stringify(text)}`);
  }
}
