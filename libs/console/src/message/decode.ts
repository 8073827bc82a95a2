/** Turns the stored text of a request into data: JSON, a form or an email. Its end may be cut off. */
import { parseJson } from '@tocsin/kernel';

interface Decoded {
  readonly data: unknown;
  /** The text ends in the middle of its data. */
  readonly isCut: boolean;
}

export function decode(text: string): Decoded {
  if (/^\s*[[{]/.test(text)) {
    const whole = parseJson(text);
    const data = whole ?? parseJson(closed(text));
    if (data !== undefined) return { data, isCut: whole === undefined };
  }
  const boundary = /^--(\S+)\r?\nContent-Disposition:/i.exec(text)?.[1];
  if (boundary !== undefined) return formOf(text, boundary);
  if (/^[\w-]+:/.test(text) && headerOf(text, 'mime-version') !== '') return mailOf(text);
  const isForm = /^[\w.]+=\S*&[\w.]+=\S*$/.test(text);
  return { data: isForm ? Object.fromEntries(new URLSearchParams(text)) : text, isCut: false };
}

/** Makes valid JSON of its beginning. It keeps a text value that was cut, and drops any other incomplete value. */
function closed(json: string): string {
  const open: string[] = [];
  let [end, closing, previous] = [0, '', ''];
  for (const { 0: token, 1: text, 2: quote, index } of json.matchAll(
    /("(?:[^"\\]|\\u[\da-fA-F]{4}|\\[^u])*)("?)|[[\]{}:,]/g,
  )) {
    if (text !== undefined && quote === '')
      return previous === ':'
        ? `${json.slice(0, index)}${text}…"${open.toReversed().join('')}`
        : json.slice(0, end) + closing;
    if (token === '[' || token === '{') open.push(token === '[' ? ']' : '}');
    if (token === ']' || token === '}') open.pop();
    if (/^[\]},]$/.test(token))
      [end, closing] = [token === ',' ? index : index + 1, open.toReversed().join('')];
    previous = token;
  }
  return json.slice(0, end) + closing;
}

/** Splits a mail, or a part of a mail or form, into its headers and its body. */
function split(entity: string): readonly [head: string, body: string] {
  const blank = /\r?\n\r?\n/.exec(entity);
  return blank === null
    ? [entity, '']
    : [entity.slice(0, blank.index), entity.slice(blank.index + blank[0].length)];
}

const headerOf = (entity: string, name: string): string =>
  new RegExp(`^${name}:(.*)`, 'im').exec(split(entity)[0].replaceAll(/\r?\n[ \t]/g, ' '))?.[1]?.trim() ?? '';

const partsOf = (body: string, boundary: string): readonly string[] =>
  body
    .split(`--${boundary}`)
    .slice(1)
    .filter((part) => !part.startsWith('--'));

function formOf(text: string, boundary: string): Decoded {
  const fields = partsOf(text, boundary).flatMap((part) => {
    const disposition = headerOf(part, 'content-disposition');
    const name = /\bname="([^"]*)"/.exec(disposition)?.[1];
    return name === undefined || disposition.includes('filename=') ? [] : [[name, split(part)[1].trim()]];
  });
  return { data: Object.fromEntries(fields), isCut: !text.includes(`--${boundary}--`) };
}

const boundaryOf = (entity: string): string | undefined =>
  /boundary="?([^\s";]+)/.exec(headerOf(entity, 'content-type'))?.[1];

function leavesOf(entity: string, depth = 0): readonly string[] {
  const boundary = boundaryOf(entity);
  return boundary === undefined || depth > 3
    ? [entity]
    : partsOf(split(entity)[1], boundary).flatMap((part) => leavesOf(part, depth + 1));
}

/** Mail programs prefer HTML, so this does, too. */
function mailOf(mail: string): Decoded {
  const bodyOf = (type: string): string | undefined => {
    const part = leavesOf(mail).find((each) => headerOf(each, 'content-type').startsWith(type));
    return part && decoded(split(part)[1], headerOf(part, 'content-transfer-encoding'));
  };
  const words = (name: string): string =>
    headerOf(mail, name).replaceAll(
      /=\?utf-8\?([bq])\?([^?]*)\?=(?:\s+(?==\?))?/gi,
      (_, kind: string, text: string) =>
        /b/i.test(kind) ? decoded(text, 'base64') : decoded(text.replaceAll('_', ' '), 'quoted-printable'),
    );
  const [html, boundary] = [bodyOf('text/html'), boundaryOf(mail)];
  return {
    data: {
      subject: words('subject'),
      text: html ?? bodyOf('text/plain'),
      parse_mode: html === undefined ? '' : 'document',
      ...Object.fromEntries(['To', 'Cc', 'From'].map((name) => [name, words(name)])),
    },
    isCut: boundary !== undefined && !mail.includes(`--${boundary}--`),
  };
}

const utf8 = (bytes: string): string =>
  new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));

function decoded(text: string, encoding: string): string {
  if (/base64/i.test(encoding)) {
    const digits = text.replaceAll(/[^\dA-Za-z+/]/g, '');
    return utf8(atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits));
  }
  if (!/quoted-printable/i.test(encoding)) return text;
  return text
    .replaceAll(/=\r?\n/g, '')
    .replaceAll(/(?:=[\dA-F]{2})+/g, (run) =>
      utf8(run.replaceAll(/=(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))),
    );
}
