/**
 * Determines the position in an HTML page at which a piece of text ends. That decides how the value after it must
 * be escaped.
 *
 * Only the necessary parts of HTML are parsed: tags, attributes, and the start of scripts and styles. Where we
 * cannot be sure, the context is `unsafe`, and no value is inserted there.
 */
import { AppError } from '@tocsin/kernel';
import { goQuote } from '@tocsin/model';

/** Elements whose content is not markup. Empty for all others. */
type Element = '' | 'script' | 'style' | 'textarea' | 'title';

type Attribute = 'plain' | 'url' | 'srcset' | 'style' | 'script' | 'type';

export interface Context {
  readonly place: 'text' | 'content' | 'comment' | 'tag' | 'name' | 'after-name' | 'before-value' | 'value';
  /** The element to which the tag or content belongs. */
  readonly element: Element;
  /** Set from the name of the attribute on. */
  readonly attribute: Attribute;
  /** The quotes around the value of the attribute. */
  readonly quote: '' | '"' | "'";
  /**
   * Within a URL: `start`, `path` or `query`. Within a script: `start` (code), a quote, `//` or `/*`. Within a
   * style: `start`. Or `unsafe`.
   */
  readonly part: 'start' | 'path' | 'query' | '"' | "'" | '`' | '//' | '/*' | 'unsafe';
}

export const TEXT: Context = { place: 'text', element: '', attribute: 'plain', quote: '', part: 'start' };

export const contextKey = (context: Context): string =>
  [context.place, context.element, context.attribute, context.quote, context.part].join(' ');

const isSame = (a: Context, b: Context): boolean => contextKey(a) === contextKey(b);

/**
 * The context of a value that follows directly. `<p {{x}}` is an attribute name, `title={{x}}` a value without
 * quotes.
 */
export function beforeAction(context: Context): Context {
  switch (context.place) {
    case 'tag':
    case 'after-name':
      return { ...context, place: 'name', attribute: 'plain' };
    case 'before-value':
      return { ...context, place: 'value', quote: '' };
    default:
      return context;
  }
}

/** The context after two branches that end in `a` and `b`. Undefined if they are incompatible. */
export function joinContexts(a: Context, b: Context): Context | undefined {
  if (isSame(a, b)) return a;
  if (isSame({ ...a, part: b.part }, b)) return { ...a, part: 'unsafe' };
  const [nextA, nextB] = [beforeAction(a), beforeAction(b)];
  return isSame(nextA, nextB) ? nextA : undefined;
}

/**
 * Returns the context after `text`, and the text without comments and with every `<` escaped that starts no tag.
 * Throws `AppError` (invalid) for a malformed tag.
 */
export function readText(
  context: Context,
  text: string,
): { readonly context: Context; readonly text: string } {
  const reader = new Reader(context, text);
  return reader.read();
}

const TAG = /<(?:!--|(\/?)([a-zA-Z](?:[a-zA-Z0-9:-]*[a-zA-Z0-9])?))/g;
const END_OF_NAME = /[\s=>]|$/g;
const NO_SPACE = /\S|$/g;
const END_OF_UNQUOTED = /[\s>]|$/g;

class Reader {
  #context: Context;
  readonly #text: string;
  #at = 0;
  #clean = '';

  constructor(context: Context, text: string) {
    this.#context = context;
    this.#text = text;
  }

  read(): { readonly context: Context; readonly text: string } {
    while (this.#at < this.#text.length) this.#step();
    return { context: this.#context, text: this.#clean };
  }

  #step(): void {
    switch (this.#context.place) {
      case 'text':
        return this.#markup();
      case 'content':
        return this.#content();
      case 'comment':
        return this.#comment();
      case 'tag':
        return this.#tag();
      case 'name':
        this.#take(this.#find(END_OF_NAME));
        return this.#at < this.#text.length ? this.#to({ place: 'after-name' }) : undefined;
      case 'after-name':
        this.#take(this.#find(NO_SPACE));
        if (this.#at === this.#text.length) return;
        if (this.#text[this.#at] !== '=') return this.#to({ place: 'tag', attribute: 'plain' });
        this.#take(this.#at + 1);
        return this.#to({ place: 'before-value' });
      case 'before-value':
        return this.#beforeValue();
      case 'value':
        return this.#value();
    }
  }

  #to(change: Partial<Context>): void {
    this.#context = { ...this.#context, ...change };
  }

  // Position of the next match. All patterns also match at the end.
  #find(pattern: RegExp): number {
    pattern.lastIndex = this.#at;
    return pattern.exec(this.#text)?.index ?? this.#text.length;
  }

  #take(end: number): string {
    const taken = this.#text.slice(this.#at, end);
    this.#clean += taken;
    this.#at = end;
    return taken;
  }

  #takeEscaped(end: number): void {
    this.#clean += this.#text.slice(this.#at, end).replaceAll(/<(?!!doctype)/gi, '&lt;');
    this.#at = end;
  }

  #markup(): void {
    TAG.lastIndex = this.#at;
    const tag = TAG.exec(this.#text);
    this.#takeEscaped(tag?.index ?? this.#text.length);
    if (tag === null) return;
    const [whole, slash, name] = tag;
    if (name === undefined) {
      this.#at += whole.length;
      return this.#to({ place: 'comment' });
    }
    this.#take(this.#at + whole.length);
    this.#to({ place: 'tag', element: slash === '/' ? '' : elementOf(name.toLowerCase()) });
  }

  #comment(): void {
    const end = this.#text.indexOf('-->', this.#at);
    this.#at = end < 0 ? this.#text.length : end + '-->'.length;
    if (end >= 0) this.#to(TEXT);
  }

  #content(): void {
    const { element, part } = this.#context;
    const rest = this.#text.slice(this.#at);
    const length = rest.search(new RegExp(`</${element}[\\s/>]`, 'i'));
    const end = length < 0 ? this.#text.length : this.#at + length;
    if (element === 'script') this.#to({ part: partOfScript(part, this.#take(end)) });
    else if (element === 'style') this.#to({ part: partOfStyle(part, this.#take(end)) });
    else this.#takeEscaped(end);
    if (length >= 0) this.#to(TEXT);
  }

  #tag(): void {
    this.#take(this.#find(NO_SPACE));
    if (this.#at === this.#text.length) return;
    if (this.#text[this.#at] === '>') {
      this.#take(this.#at + 1);
      const { element } = this.#context;
      return this.#to({ ...TEXT, element, place: element === '' ? 'text' : 'content' });
    }
    const rest = this.#text.slice(this.#at);
    const name = this.#take(this.#find(END_OF_NAME));
    if (name === '')
      throw AppError.invalid(`expected space, attr name, or end of tag, but got ${goQuote(rest)}`);
    const wrong = /["'<]/.exec(name)?.[0];
    if (wrong !== undefined)
      throw AppError.invalid(`${goQuote(wrong)} in attribute name: ${goQuote(rest.slice(0, 32))}`);
    this.#to({ place: 'name', attribute: attributeOf(name, this.#context.element), part: 'start' });
  }

  #beforeValue(): void {
    this.#take(this.#find(NO_SPACE));
    const quote = this.#text[this.#at];
    if (quote === undefined) return;
    const isQuoted = quote === '"' || quote === "'";
    if (isQuoted) this.#take(this.#at + 1);
    this.#to({ place: 'value', quote: isQuoted ? quote : '' });
  }

  #value(): void {
    const { quote, attribute, part } = this.#context;
    const closing = quote === '' ? this.#find(END_OF_UNQUOTED) : this.#text.indexOf(quote, this.#at);
    const end = closing < 0 ? this.#text.length : closing;
    const value = this.#take(end);
    const wrong = quote === '' ? /["'<=`]/.exec(value)?.[0] : undefined;
    if (wrong !== undefined)
      throw AppError.invalid(`${goQuote(wrong)} in unquoted attr: ${goQuote(value.slice(0, 32))}`);
    if (attribute === 'url') this.#to({ part: partOfUrl(part, value) });
    else if (attribute === 'script') this.#to({ part: partOfScript(part, decodeEntities(value)) });
    else if (attribute === 'style') this.#to({ part: partOfStyle(part, decodeEntities(value)) });
    else if (attribute === 'type' && !SCRIPT_TYPE.test(value)) this.#to({ element: '' });
    if (end === this.#text.length) return;
    if (quote !== '') this.#take(end + 1);
    this.#to({ ...TEXT, place: 'tag', element: this.#context.element });
  }
}

const elementOf = (name: string): Element =>
  name === 'script' || name === 'style' || name === 'textarea' || name === 'title' ? name : '';

const SCRIPT_TYPE =
  /^\s*(?:module|(?:application|text)\/(?:x-)?(?:javascript|ecmascript|jscript|json|ld\+json)|)\s*(?:;|$)/i;

const URL_ATTRIBUTES = new Set(
  'action archive background cite classid codebase data formaction href icon longdesc manifest poster profile src usemap xmlns'.split(
    ' ',
  ),
);

/** The type of an attribute's value, which depends on the name of the attribute. */
export function attributeOf(given: string, element: Element = ''): Attribute {
  const name = given.toLowerCase().replace(/^data-/, '');
  if (name.startsWith('xmlns:')) return 'url';
  const local = name.slice(name.indexOf(':') + 1);
  if (local === 'style' || local === 'srcset') return local;
  if (local === 'type' && element === 'script') return 'type';
  if (local.startsWith('on')) return 'script';
  const isNamedAsUrl = /src|uri|url/.test(local) && local !== 'srcdoc' && local !== 'srclang';
  return URL_ATTRIBUTES.has(local) || isNamedAsUrl ? 'url' : 'plain';
}

function partOfUrl(part: Context['part'], text: string): Context['part'] {
  if (/[#?]/.test(text.replaceAll(/&#x?[0-9a-f]+;?/gi, ''))) return 'query';
  return part === 'start' && text.trim() !== '' ? 'path' : part;
}

/** Within `url(…)` and after a backslash, a value could have any meaning. */
function partOfStyle(part: Context['part'], text: string): Context['part'] {
  const rest = (part === 'unsafe' ? `url(${text}` : text).slice(text.lastIndexOf(')') + 1);
  return /url\s*\(/i.test(rest) || rest.endsWith('\\') ? 'unsafe' : 'start';
}

/** A slash may start a regular expression or mean a division, so everything after it is unsafe. */
function partOfScript(part: Context['part'], text: string): Context['part'] {
  let now = part;
  for (let at = 0; at < text.length && now !== 'unsafe'; at++) {
    const character = text[at] ?? '';
    const two = text.slice(at, at + 2);
    switch (now) {
      case '//':
        if (/[\n\r\u2028\u2029]/.test(character)) now = 'start';
        break;
      case '/*':
        if (two === '*/') {
          now = 'start';
          at++;
        }
        break;
      case 'start':
        if (character === '"' || character === "'" || character === '`') now = character;
        else if (two === '//' || two === '/*') {
          now = two;
          at++;
        } else if (character === '/') now = 'unsafe';
        break;
      default:
        if (character === now) now = 'start';
        else if (character === '\\') {
          at++;
          if (at === text.length) now = 'unsafe';
        } else if (now === '`' && two === '${') now = 'unsafe';
    }
  }
  return now;
}

const ENTITIES: ReadonlyMap<string, string> = new Map([
  ['quot', '"'],
  ['apos', "'"],
  ['amp', '&'],
  ['lt', '<'],
  ['gt', '>'],
  ['nbsp', ' '],
]);

/**
 * Decodes a script or style in an attribute. An unknown entity becomes a slash and a backslash, after which
 * everything is unsafe.
 */
const decodeEntities = (text: string): string =>
  text.replaceAll(/&(?:#(\d+)|#x([0-9a-f]+)|([a-z][a-z0-9]*));?/gi, (_, decimal, hexadecimal, name) => {
    if (name !== undefined) return ENTITIES.get(String(name)) ?? '/\\';
    const code = decimal === undefined ? Number.parseInt(String(hexadecimal), 16) : Number(decimal);
    return code <= 0x10ffff ? String.fromCodePoint(code) : '\ufffd';
  });
