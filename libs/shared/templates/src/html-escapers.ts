/** Escapes values for each context of an HTML page, like Go's html/template. */
import { AppError } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import type { Escape } from './ast.ts';
import { escapeHtml } from './builtins.ts';
import { sprint } from './go-fmt.ts';
import { toJson, unicodeEscape } from './go-json.ts';
import { attributeOf, type Context } from './html-context.ts';
import type { Budget } from './limits.ts';
import { queryEscape } from './url-text.ts';
import { GoObject, GoText, HTML, URL_TEXT, type Value } from './values.ts';

/** Replaces unsafe values. The name is the same as in Go, so that users can search for its meaning. */
const UNSAFE = 'ZgotmplZ';

const isHtml = (value: Value): boolean => value instanceof GoText && value.type === HTML;

const textOf = (value: Value, budget: Budget): string =>
  value === undefined || value === null ? '' : typeof value === 'string' ? value : sprint([value], budget);

const ENTITIES: Readonly<Record<string, string>> = { '\0': '\ufffd', '&': '&amp;', '<': '&lt;', '>': '&gt;' };

const entity = (character: string): string => ENTITIES[character] ?? `&#${character.charCodeAt(0)};`;

/** Escapes text between tags and in quoted attributes. */
export const escapeHtmlText = (text: string): string => text.replaceAll(/[\0&<>"'+]/g, entity);
/** Like `escapeHtmlText`, but keeps `&` because the text is already escaped. */
const escapeMarkup = (text: string): string => text.replaceAll(/[\0<>"'+]/g, entity);
const withoutTags = (html: string): string =>
  html
    .split('<')
    .map((piece, index) => (index === 0 ? piece : piece.slice(piece.indexOf('>') + 1)))
    .join('');

const unquoted = (text: string): string =>
  text === ''
    ? UNSAFE
    : text.replaceAll(/[\0&<>"'+ \t\n\v\f\r=`\ufffd]/g, (character) =>
        character === '\0' || character === '\ufffd' ? '&#xfffd;' : entity(character),
      );

/** Functions at the end of a pipeline that already escape the value. */
export type Predefined = 'html' | 'urlquery';

/** True if `last` replaces one of the escapers for this context. Otherwise the escapers run after it. */
export function replaces(context: Context, last: Predefined): boolean {
  const isUrl = context.place === 'value' && context.attribute === 'url';
  if (last === 'urlquery') return isUrl;
  const isMarkup = context.element !== 'script' && context.element !== 'style';
  return context.place === 'value'
    ? context.quote !== ''
    : context.place === 'text' || (context.place === 'content' && isMarkup);
}

/** `last` is the function at the end of the pipeline if it replaces one of our escapers. */
export function escaperFor(context: Context, last: Predefined | undefined): Escape {
  if (context.place === 'comment') return () => '';
  if (context.place !== 'text' && context.place !== 'content' && context.place !== 'value')
    return (value, budget) => attributeName(textOf(value, budget));
  const inner = innerEscaper(context, last);
  if (context.place === 'content' && (context.element === 'script' || context.element === 'style'))
    return inner;
  if (last === 'html') return (value, budget) => escapeHtml(inner(value, budget));
  if (context.place === 'value' && context.quote === '')
    return (value, budget) => unquoted(inner(value, budget));
  if (context.place === 'value' && context.attribute !== 'plain')
    return (value, budget) => escapeHtmlText(inner(value, budget));
  return (value, budget) => {
    const text = inner(value, budget);
    if (!isHtml(value)) return escapeHtmlText(text);
    if (context.place === 'text') return text;
    return escapeMarkup(context.place === 'value' ? withoutTags(text) : text);
  };
}

/** The escaper for the language in which the value is embedded. It runs before the value is escaped for HTML. */
function innerEscaper({ place, element, attribute, part }: Context, last: Predefined | undefined): Escape {
  const kind = place === 'value' ? attribute : place === 'content' ? element : '';
  switch (kind) {
    case 'url':
      return urlEscaper(part, last);
    case 'srcset':
      return (value, budget) => textOf(value, budget).split(',').map(imageCandidate).join(',');
    case 'style':
      return part === 'unsafe' ? () => UNSAFE : styleValue;
    case 'script':
      return scriptEscaper(part);
    default:
      return last === 'html' ? (value, budget) => textOf(value ?? '<no value>', budget) : textOf;
  }
}

/** Only allows names of attributes whose values are harmless. */
const attributeName = (name: string): string =>
  /^[a-z0-9]+$/i.test(name) && attributeOf(name) === 'plain' ? name.toLowerCase() : UNSAFE;

const isSafeUrl = (url: string): boolean => {
  const scheme = /^([^:/]*):/.exec(url)?.[1];
  return scheme === undefined || /^(?:https?|mailto)$/i.test(scheme);
};

const percent = (character: string): string =>
  Array.from(encodeUtf8(character), (byte) => `%${byte.toString(16).padStart(2, '0')}`).join('');

/** Keeps characters with a meaning in URLs and those that are already escaped. */
const normalizeUrl = (url: string): string =>
  url.replaceAll(/%(?![0-9a-fA-F]{2})|[^\w\-.~!#$&*+,/:;=?@[\]%]/gu, percent);
const escapeUrlPart = (text: string): string => text.replaceAll(/[^\w\-.~]/gu, percent);

function urlEscaper(part: Context['part'], last: Predefined | undefined): Escape {
  const escape = last === 'urlquery' ? queryEscape : part === 'query' ? escapeUrlPart : normalizeUrl;
  switch (part) {
    case 'start':
      return (value, budget) => {
        const url = textOf(value, budget);
        const isTrusted = value instanceof GoText && value.type === URL_TEXT;
        return escape(isTrusted || isSafeUrl(url) ? url : `#${UNSAFE}`);
      };
    case 'path':
    case 'query':
      return (value, budget) => escape(textOf(value, budget));
    default:
      return () => `#${UNSAFE}`;
  }
}

/** Escapes an entry of a `srcset`: a URL and an optional size. */
function imageCandidate(candidate: string): string {
  const [, before = '', url = '', size = ''] = /^(\s*)(\S*)([\s\S]*)$/.exec(candidate) ?? [];
  return isSafeUrl(url) && /^\s*[a-z0-9.]*\s*$/i.test(size)
    ? before + normalizeUrl(url) + size
    : `#${UNSAFE}`;
}

const codePointOf = (code: number): string => (code <= 0x10ffff ? String.fromCodePoint(code) : '\ufffd');

/** Only allows words, numbers and colours, which can neither end the value nor call a function. */
const styleValue: Escape = (value, budget) => {
  const text = textOf(value, budget).replaceAll(
    /\\(?:([0-9a-f]{1,6})[ \t\n\f\r]?|([^]))/gi,
    (_, hexadecimal, character) =>
      hexadecimal === undefined ? String(character) : codePointOf(Number.parseInt(String(hexadecimal), 16)),
  );
  const isUnsafe = /[\0"'()/;@[\\\]`{}<>]|--/.test(text);
  return isUnsafe || /expression|moz-?binding/.test(text.toLowerCase().replaceAll(/[^a-z0-9-]/g, ''))
    ? UNSAFE
    : text;
};

function scriptEscaper(part: Context['part']): Escape {
  switch (part) {
    case 'start':
      return scriptValue;
    case '"':
    case "'":
      return (value, budget) => scriptText(textOf(value, budget));
    case '`':
      return (value, budget) => scriptText(textOf(value, budget)).replaceAll(/[${}]/g, unicodeEscape);
    case '//':
    case '/*':
      return () => '';
    default:
      return () => UNSAFE;
  }
}

/** Creates a literal, with spaces around it where it could merge with a word of the script. */
const scriptValue: Escape = (value, budget) => {
  const hasOwnText =
    value instanceof GoObject && value.type.json === undefined && value.type.text !== undefined;
  let json: string;
  try {
    json = toJson(hasOwnText ? textOf(value, budget) : value, budget);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'invalid') throw error;
    return ` /* ${error.message.replaceAll('*/', '* /')} */null `;
  }
  return /^[\w$]/.test(json) || /[\w$]$/.test(json) ? ` ${json} ` : json;
};

const SCRIPT_ESCAPES: ReadonlyMap<string, string> = new Map([
  ['\t', '\\t'],
  ['\n', '\\n'],
  ['\f', '\\f'],
  ['\r', '\\r'],
  ['/', '\\/'],
  ['\\', '\\\\'],
]);

const scriptText = (text: string): string =>
  text.replaceAll(
    /[\0-\x1f"'`&+/<>\\\u2028\u2029]/g,
    (character) => SCRIPT_ESCAPES.get(character) ?? unicodeEscape(character),
  );
