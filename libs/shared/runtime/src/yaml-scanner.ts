/**
 * @module runtime/yaml-scanner
 *
 * Splits YAML into tokens by the same rules as libyaml, whose Go port Alertmanager and Prometheus use. These
 * rules differ from the specification. For example, the second line of a quoted text may begin at any column,
 * and a text without quotes may contain tabs. So files that work there must not be judged by another parser.
 *
 * Most of the difficulty is that a key looks like any other text until its colon is found. Each text that may
 * be a key is therefore remembered (`PossibleKey`). At the colon, the tokens `key` and, at a new indentation,
 * `block-map-start` are inserted before it. Until then, the text must not be handed out.
 */
import type { Position } from '@tocsin/settings';

export type TokenType =
  | 'document-start'
  | 'document-end'
  | 'stream-end'
  | 'version'
  | 'tag-prefix'
  | 'block-list-start'
  | 'block-map-start'
  | 'block-end'
  | 'flow-list-start'
  | 'flow-list-end'
  | 'flow-map-start'
  | 'flow-map-end'
  | 'list-item'
  | 'comma'
  | 'key'
  | 'value'
  | 'alias'
  | 'anchor'
  | 'tag'
  | 'scalar';

export interface Token extends Position {
  readonly type: TokenType;
  /** The text of a scalar; the name of an anchor, an alias or a tag; the value of a directive. */
  readonly text: string;
  /** Whether a scalar is written without quotes. */
  readonly isPlain: boolean;
}

/** Reports an error at a position. */
type Fail = (at: Position, message: string) => never;

/** A text that is a key if a colon follows it on the same line. */
interface PossibleKey extends Position {
  /** The number of its token, counted from the beginning of the document. */
  readonly token: number;
  readonly offset: number;
  /** True where the surrounding map allows nothing but a key. */
  readonly isRequired: boolean;
}

/** A key may have at most this many characters before its colon. */
const KEY_LENGTH_MAX = 1024;

const [TAB, SPACE] = [0x09, 0x20];
const isBlank = (code: number): boolean => code === SPACE || code === TAB;
/** YAML 1.1 has three more line breaks than most formats. */
const isBreak = (code: number): boolean =>
  code === 0x0a || code === 0x0d || code === 0x85 || code === 0x2028 || code === 0x2029;
/** The end of the text has the code NaN. */
const isBlankOrEnd = (code: number): boolean => isBlank(code) || isBreak(code) || Number.isNaN(code);

/** What must follow a name or a tag, apart from punctuation. */
const BLANK = String.raw` \t\n\r\x85\u2028\u2029`;
const URI = String.raw`[\w\-;/?:@&=+$,.!~*'()[\]%]`;
const NAME = new RegExp(String.raw`[*&]([\w-]+)(?=[${BLANK}?:,\]}%@\x60]|$)`, 'y');
const TAG = new RegExp(String.raw`(!<${URI}+>|!${URI}*)(?=[${BLANK}]|$)`, 'y');
const BLOCK_HEADER = /[|>]([+-][1-9]?|[1-9][+-]?|)/y;

const FLOW_INDICATORS = ',?[]{}';
const NOT_FIRST = '-?:,[]{}#&*!|>\'"%@`';

const ESCAPES: ReadonlyMap<string, string> = new Map([
  ...Object.entries({ 0: '\0', a: '\x07', b: '\b', t: '\t', n: '\n', v: '\v', f: '\f', r: '\r', e: '\x1b' }),
  ...Object.entries({ N: '\x85', _: '\xa0', L: '\u2028', P: '\u2029' }),
  ...[...' "\'\\\t'].map((character) => [character, character] as const),
]);
const ESCAPE_DIGITS: ReadonlyMap<string, number> = new Map([
  ['x', 2],
  ['u', 4],
  ['U', 8],
]);

export class YamlScanner {
  readonly #text: string;
  readonly #fail: Fail;
  #offset = 0;
  #line = 1;
  #lineStart = 0;

  /** Scanned tokens that were not taken yet. */
  #tokens: Token[] = [];
  #taken = 0;
  #isNextKnown = false;

  /** The column of the current block collection, counted from 0, and those around it. */
  #indent = -1;
  readonly #indents: number[] = [];
  /** One place for the text outside of brackets, and one for each open bracket. */
  readonly #keys: (PossibleKey | undefined)[] = [undefined];
  #canKeyBegin = true;

  constructor(text: string, fail: Fail) {
    this.#text = text;
    this.#fail = fail;
  }

  /** Returns the next token without taking it. After the last one, it returns `stream-end` again and again. */
  peek(): Token {
    while (!this.#isNextKnown) {
      if (this.#tokens.length === 0 || this.#mayNextBeKey()) this.#scan();
      else this.#isNextKnown = true;
    }
    return this.#tokens[0] as Token;
  }

  take(): Token {
    const token = this.peek();
    if (token.type !== 'stream-end') {
      this.#tokens.shift();
      this.#taken++;
      this.#isNextKnown = false;
    }
    return token;
  }

  get #flowLevel(): number {
    return this.#keys.length - 1;
  }

  get #column(): number {
    return this.#offset - this.#lineStart;
  }

  get #here(): Position {
    return { line: this.#line, column: this.#column + 1 };
  }

  #code(ahead = 0): number {
    return this.#text.charCodeAt(this.#offset + ahead);
  }

  #push(type: TokenType, at: Position = this.#here, text = '', isPlain = false): void {
    this.#tokens.push({ type, text, isPlain, line: at.line, column: at.column });
  }

  #mayNextBeKey(): boolean {
    return this.#keys.some((key, level) => key?.token === this.#taken && this.#isStillPossible(key, level));
  }

  #isStillPossible(key: PossibleKey, level: number): boolean {
    if (key.line === this.#line && this.#offset - key.offset <= KEY_LENGTH_MAX) return true;
    this.#forgetKey(level);
    return false;
  }

  #forgetKey(level = this.#flowLevel): void {
    const key = this.#keys[level];
    if (key?.isRequired === true) this.#fail(key, 'expected a key with a colon after it');
    this.#keys[level] = undefined;
  }

  /** Must be called before the token is added. */
  #rememberKey(): void {
    if (!this.#canKeyBegin) return;
    this.#forgetKey();
    this.#keys[this.#flowLevel] = {
      token: this.#taken + this.#tokens.length,
      offset: this.#offset,
      isRequired: this.#flowLevel === 0 && this.#indent === this.#column,
      ...this.#here,
    };
  }

  #scan(): void {
    this.#skipToToken();
    this.#endBlocks(this.#column);
    const first = this.#text[this.#offset];
    if (first === undefined) {
      // No key can continue after the last line.
      this.#line++;
      this.#endBlocks(-1);
      this.#forgetKey();
      this.#push('stream-end');
    } else if (this.#column === 0 && first === '%') this.#scanDirective();
    else if (this.#isDocumentMark()) {
      this.#endBlocks(-1);
      this.#forgetKey();
      this.#canKeyBegin = false;
      this.#push(first === '-' ? 'document-start' : 'document-end');
      this.#offset += 3;
    } else this.#scanContent(first);
  }

  #scanContent(first: string): void {
    const isFlow = this.#flowLevel > 0;
    const isAlone = isBlankOrEnd(this.#code(1));
    if (first === '[' || first === '{') {
      this.#rememberKey();
      this.#keys.push(undefined);
      this.#canKeyBegin = true;
      this.#takeCharacter(first === '[' ? 'flow-list-start' : 'flow-map-start');
    } else if (first === ']' || first === '}') {
      this.#forgetKey();
      if (isFlow) this.#keys.pop();
      this.#canKeyBegin = false;
      this.#takeCharacter(first === ']' ? 'flow-list-end' : 'flow-map-end');
    } else if (first === ',') {
      this.#forgetKey();
      this.#canKeyBegin = true;
      this.#takeCharacter('comma');
    } else if (first === '-' && isAlone) {
      this.#beginBlock('block-list-start', 'a list item cannot begin here');
      this.#canKeyBegin = true;
      this.#takeCharacter('list-item');
    } else if (first === '?' && (isFlow || isAlone)) {
      this.#beginBlock('block-map-start', 'a key cannot begin here');
      this.#canKeyBegin = !isFlow;
      this.#takeCharacter('key');
    } else if (first === ':' && (isFlow || isAlone)) this.#scanColon();
    else if (first === '*' || first === '&') this.#scanName(first === '*' ? 'alias' : 'anchor');
    else if (first === '!') this.#scanTag();
    else if (!isFlow && (first === '|' || first === '>')) {
      this.#forgetKey();
      this.#canKeyBegin = true;
      this.#scanBlockText(first === '|');
    } else if (first === "'" || first === '"') {
      this.#rememberKey();
      this.#canKeyBegin = false;
      this.#scanQuoted(first);
    } else if (this.#canBeginPlain(first)) {
      this.#rememberKey();
      this.#canKeyBegin = false;
      this.#scanPlain();
    } else if (first === '\t') this.#fail(this.#here, 'tabs cannot be used for indentation; use spaces');
    else this.#fail(this.#here, `a text cannot begin with ${first}; put it in quotes`);
  }

  #canBeginPlain(first: string): boolean {
    if (isBlankOrEnd(first.charCodeAt(0))) return false;
    if (!NOT_FIRST.includes(first)) return true;
    if (first === '-') return !isBlank(this.#code(1));
    return this.#flowLevel === 0 && (first === '?' || first === ':');
  }

  #takeCharacter(type: TokenType): void {
    this.#push(type);
    this.#offset++;
  }

  /** Begins a block collection at this column, unless it has already begun. */
  #beginBlock(type: TokenType, message: string): void {
    if (this.#flowLevel === 0) {
      if (!this.#canKeyBegin) this.#fail(this.#here, message);
      this.#indentTo(this.#column, type, this.#tokens.length, this.#here);
    }
    this.#forgetKey();
  }

  #indentTo(column: number, type: TokenType, index: number, { line, column: shown }: Position): void {
    if (this.#flowLevel > 0 || this.#indent >= column) return;
    this.#indents.push(this.#indent);
    this.#indent = column;
    this.#tokens.splice(index, 0, { type, text: '', isPlain: false, line, column: shown });
  }

  /** Ends the block collections that are indented deeper than this column. */
  #endBlocks(column: number): void {
    if (this.#flowLevel > 0) return;
    while (this.#indent > column) {
      this.#push('block-end');
      this.#indent = this.#indents.pop() ?? -1;
    }
  }

  #scanColon(): void {
    const level = this.#flowLevel;
    const key = this.#keys[level];
    if (key !== undefined && this.#isStillPossible(key, level)) {
      const index = key.token - this.#taken;
      const { column, line } = key;
      this.#tokens.splice(index, 0, { type: 'key', text: '', isPlain: false, line, column });
      this.#indentTo(column - 1, 'block-map-start', index, key);
      this.#keys[level] = undefined;
      this.#canKeyBegin = false;
    } else {
      if (level === 0) {
        if (!this.#canKeyBegin)
          this.#fail(this.#here, 'a colon cannot follow here; put a text that contains ": " in quotes');
        this.#indentTo(this.#column, 'block-map-start', this.#tokens.length, this.#here);
      }
      this.#canKeyBegin = level === 0;
    }
    this.#takeCharacter('value');
  }

  /** Skips white space, comments and empty lines. A tab is white space only where no key can begin. */
  #skipToToken(): void {
    for (;;) {
      let code = this.#code();
      while (code === SPACE || (code === TAB && (this.#flowLevel > 0 || !this.#canKeyBegin))) {
        this.#offset++;
        code = this.#code();
      }
      if (this.#text[this.#offset] === '#') this.#skipComment();
      if (!isBreak(this.#code())) return;
      this.#takeBreak();
      if (this.#flowLevel === 0) this.#canKeyBegin = true;
    }
  }

  #skipComment(): void {
    while (this.#offset < this.#text.length && !isBreak(this.#code())) this.#offset++;
  }

  /** Returns the line break as it appears in a text. */
  #takeBreak(): string {
    const code = this.#code();
    this.#offset += code === 0x0d && this.#code(1) === 0x0a ? 2 : 1;
    this.#line++;
    this.#lineStart = this.#offset;
    return code === 0x2028 || code === 0x2029 ? String.fromCharCode(code) : '\n';
  }

  #isDocumentMark(): boolean {
    if (this.#column !== 0 || !isBlankOrEnd(this.#code(3))) return false;
    return this.#text.startsWith('---', this.#offset) || this.#text.startsWith('...', this.#offset);
  }

  /** `%YAML 1.1` or `%TAG !handle! prefix`. */
  #scanDirective(): void {
    this.#endBlocks(-1);
    this.#forgetKey();
    this.#canKeyBegin = false;
    const at = this.#here;
    const start = this.#offset;
    this.#skipComment();
    const line = this.#text.slice(start, this.#offset);
    const [, version, prefix] =
      /^%(?:YAML[ \t]+(\d{1,2}\.\d{1,2})|TAG[ \t]+(!(?:[\w-]*!)?[ \t]+\S+))[ \t]*(?:#.*)?$/.exec(line) ?? [];
    if (version !== undefined) this.#push('version', at, version);
    else if (prefix !== undefined) this.#push('tag-prefix', at, prefix);
    else this.#fail(at, 'a line cannot begin with %; put the text in quotes');
  }

  #scanName(type: 'alias' | 'anchor'): void {
    this.#rememberKey();
    this.#canKeyBegin = false;
    const at = this.#here;
    const name = this.#takeMatch(NAME);
    if (name === undefined)
      this.#fail(at, `a text cannot begin with ${type === 'alias' ? '*' : '&'}; put it in quotes`);
    this.#push(type, at, name);
  }

  #scanTag(): void {
    this.#rememberKey();
    this.#canKeyBegin = false;
    const at = this.#here;
    const tag = this.#takeMatch(TAG);
    if (tag === undefined) this.#fail(at, 'a text cannot begin with !; put it in quotes');
    this.#push('tag', at, tag);
  }

  #takeMatch(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#offset;
    const match = pattern.exec(this.#text);
    this.#offset += match?.[0].length ?? 0;
    return match?.[1];
  }

  #scanPlain(): void {
    const at = this.#here;
    const isFlow = this.#flowLevel > 0;
    let text = '';
    let space = '';
    let isAfterBreak = false;
    for (;;) {
      if (this.#isDocumentMark() || this.#text[this.#offset] === '#') break;
      const start = this.#offset;
      while (!isBlankOrEnd(this.#code()) && !this.#endsPlain(isFlow)) this.#offset++;
      if (this.#offset > start) {
        text += space + this.#text.slice(start, this.#offset);
        isAfterBreak = false;
      }
      const next = this.#code();
      if (!isBlank(next) && !isBreak(next)) break;
      const found = this.#takeSpace(isAfterBreak, () => {
        if (this.#code() === TAB && this.#column <= this.#indent)
          this.#fail(this.#here, 'tabs cannot be used for indentation; use spaces');
      });
      space = found.text;
      isAfterBreak = found.hasBreak;
      if (!isFlow && this.#column <= this.#indent) break;
    }
    this.#push('scalar', at, text, true);
    if (isAfterBreak) this.#canKeyBegin = true;
  }

  #endsPlain(isFlow: boolean): boolean {
    const character = this.#text[this.#offset] ?? '';
    if (character === ':' && isBlankOrEnd(this.#code(1))) return true;
    return isFlow && FLOW_INDICATORS.includes(character);
  }

  /**
   * Takes white space inside a text. A single line break becomes a space, and of several ones all but the first
   * are kept.
   */
  #takeSpace(isAfterBreak: boolean, checkIndentation?: () => void): { text: string; hasBreak: boolean } {
    const start = this.#offset;
    let first: string | undefined = isAfterBreak ? '' : undefined;
    let more = '';
    for (let code = this.#code(); isBlank(code) || isBreak(code); code = this.#code()) {
      if (isBlank(code)) {
        if (first !== undefined) checkIndentation?.();
        this.#offset++;
      } else if (first === undefined) first = this.#takeBreak();
      else more += this.#takeBreak();
    }
    if (first === undefined) return { text: this.#text.slice(start, this.#offset), hasBreak: false };
    if (first === '\n') return { text: more === '' ? ' ' : more, hasBreak: true };
    return { text: first + more, hasBreak: true };
  }

  #scanQuoted(quote: string): void {
    const at = this.#here;
    this.#offset++;
    let text = '';
    for (;;) {
      if (this.#isDocumentMark()) this.#fail(at, `expected another ${quote} before the end of the document`);
      let isAfterBreak = false;
      for (;;) {
        const start = this.#offset;
        let character = this.#text[start];
        while (
          character !== undefined &&
          character !== quote &&
          character !== '\\' &&
          !isBlankOrEnd(character.charCodeAt(0))
        )
          character = this.#text[++this.#offset];
        text += this.#text.slice(start, this.#offset);
        if (character === '\\' && quote === '"') {
          this.#offset++;
          if (isBreak(this.#code())) {
            this.#takeBreak();
            isAfterBreak = true;
            break;
          }
          text += this.#takeEscape(at);
        } else if (character === '\\') {
          text += character;
          this.#offset++;
        } else if (character === "'" && quote === "'" && this.#text[this.#offset + 1] === "'") {
          text += "'";
          this.#offset += 2;
        } else break;
      }
      const next = this.#text[this.#offset];
      if (next === quote) break;
      if (next === undefined) this.#fail(at, `expected another ${quote} at the end of this text`);
      text += this.#takeSpace(isAfterBreak).text;
    }
    this.#offset++;
    this.#push('scalar', at, text);
  }

  #takeEscape(at: Position): string {
    const kind = this.#text[this.#offset] ?? '';
    const character = ESCAPES.get(kind);
    const length = ESCAPE_DIGITS.get(kind);
    if (character === undefined && length === undefined)
      this.#fail(
        at,
        `\\${kind} is not a valid escape sequence; write \\\\ for a backslash, or use single quotes`,
      );
    this.#offset++;
    if (character !== undefined) return character;
    const digits = this.#text.slice(this.#offset, this.#offset + (length ?? 0));
    const code =
      /^[0-9a-fA-F]+$/.test(digits) && digits.length === length ? Number.parseInt(digits, 16) : NaN;
    if (!(code <= 0x10ffff) || (code >= 0xd800 && code <= 0xdfff))
      this.#fail(at, `\\${kind}${digits} is not a valid character`);
    this.#offset += digits.length;
    return String.fromCodePoint(code);
  }

  /** A text after `|` or `>`, which keeps its line breaks or folds them. */
  #scanBlockText(isLiteral: boolean): void {
    const at = this.#here;
    const header = this.#takeMatch(BLOCK_HEADER) ?? '';
    while (isBlank(this.#code())) this.#offset++;
    if (this.#text[this.#offset] === '#') this.#skipComment();
    if (isBreak(this.#code())) this.#takeBreak();
    else if (this.#offset < this.#text.length)
      this.#fail(this.#here, `expected the text after ${isLiteral ? '|' : '>'} on the next line`);

    const width = Number(/\d/.exec(header)?.[0] ?? 0);
    let indent = width === 0 ? 0 : Math.max(this.#indent, 0) + width;
    let text = '';
    let lastBreak = '';
    let wasIndented = false;
    let { breaks, found } = this.#takeIndentation(indent);
    indent = indent === 0 ? Math.max(found, this.#indent + 1, 1) : indent;
    while (this.#column === indent && this.#offset < this.#text.length) {
      const isIndented = isBlank(this.#code());
      const isFolded = !isLiteral && !wasIndented && !isIndented && lastBreak === '\n';
      text += (isFolded ? (breaks === '' ? ' ' : '') : lastBreak) + breaks;
      wasIndented = isIndented;
      const start = this.#offset;
      this.#skipComment();
      text += this.#text.slice(start, this.#offset);
      lastBreak = this.#offset < this.#text.length ? this.#takeBreak() : '';
      ({ breaks, found } = this.#takeIndentation(indent));
    }
    if (!header.includes('-')) text += lastBreak;
    if (header.includes('+')) text += breaks;
    this.#push('scalar', at, text);
  }

  /** Takes empty lines and the indentation of the next line. `indent` is 0 while it is not known. */
  #takeIndentation(indent: number): { breaks: string; found: number } {
    let breaks = '';
    let found = 0;
    for (;;) {
      while ((indent === 0 || this.#column < indent) && this.#code() === SPACE) this.#offset++;
      found = Math.max(found, this.#column);
      if ((indent === 0 || this.#column < indent) && this.#code() === TAB)
        this.#fail(this.#here, 'tabs cannot be used for indentation; use spaces');
      if (!isBreak(this.#code())) return { breaks, found };
      breaks += this.#takeBreak();
    }
  }
}
