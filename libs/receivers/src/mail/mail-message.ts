/**
 * @module receivers/mail/mail-message
 *
 * Formats mails (RFC 5322, 2045 to 2047) with ASCII characters only, and with at most 76 characters in each
 * line of the body. Templates cannot inject additional headers.
 */
import type { WallMs } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';
import { contentHash } from '../content-hash.ts';
import { parseMailboxes } from './mailboxes.ts';

export interface MailPart {
  readonly contentType: 'text/plain' | 'text/html';
  readonly text: string;
}

/** `parts` contains the same text in several formats, the best one last. */
export function mailMessage(
  headers: readonly (readonly [name: string, value: string])[],
  parts: readonly MailPart[],
): string {
  const bodies = parts.map(
    ({ contentType, text }) =>
      `Content-Transfer-Encoding: quoted-printable\r\nContent-Type: ${contentType}; charset=UTF-8\r\n\r\n${quotedPrintable(text)}`,
  );
  // No text can contain its own hash, so the boundary is unique.
  const boundary = contentHash(bodies.join('')).slice(0, 60);
  return [
    ...headers.flatMap(([name, value]) => headerLine(headerName(name), value)),
    `Content-Type: multipart/alternative;\r\n boundary=${boundary}`,
    'MIME-Version: 1.0',
    '',
    ...bodies.map((body) => `--${boundary}\r\n${body}`),
    `--${boundary}--`,
    '',
  ].join('\r\n');
}

const headerName = (name: string): string => name.replace(/[^!-9;-~]/g, '');

/**
 * Leaves out headers whose name has no ASCII characters. A line that begins with a colon would break the
 * mail.
 */
const headerLine = (name: string, value: string): readonly string[] =>
  name === '' ? [] : [`${name}: ${headerValue(name, value)}`];

/** Servers reject lines that are much longer. Encoded words can be split across lines. */
const LINE_CHARS_MAX = 900;
const MAILBOXES: ReadonlySet<string> = new Set(['to', 'from', 'cc', 'reply-to', 'sender']);

function headerValue(name: string, value: string): string {
  const line = value.replace(/[\r\n]+/g, ' ').trim();
  if (isPlain(line)) return line;
  if (!MAILBOXES.has(name.toLowerCase())) return encodedWords(line);
  const { mailboxes, invalid } = parseMailboxes(line);
  if (mailboxes.length === 0 || invalid.length > 0) return encodedWords(line);
  return mailboxes
    .map(({ address, name: shown, text }) => {
      if (isPlain(text)) return text;
      return shown === '' ? address : `${encodedWords(shown, LITERAL_IN_NAMES)} <${address}>`;
    })
    .join(',\r\n ');
}

const isPlain = (text: string): boolean => /^[\t -~]*$/.test(text) && text.length <= LINE_CHARS_MAX;

const LITERAL = /[!-<>@-^`-~]/;
/** Commas, quotes and brackets would end the name. */
const LITERAL_IN_NAMES = /[\da-z!*+./-]/i;

/** Leaves room for the name of the header, which precedes the first word. */
const WORD_CHARS_MAX = 50;

/** Encodes text according to RFC 2047, with one encoded word in each line. */
function encodedWords(text: string, literal = LITERAL): string {
  const words = [''];
  for (const character of text) {
    const encoded = character === ' ' ? '_' : literal.test(character) ? character : escaped(character);
    const last = words.length - 1;
    if ((words[last] ?? '').length + encoded.length > WORD_CHARS_MAX) words.push(encoded);
    else words[last] += encoded;
  }
  return words.map((word) => `=?utf-8?q?${word}?=`).join('\r\n ');
}

const escaped = (character: string): string =>
  Array.from(encodeUtf8(character), (byte) => `=${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(
    '',
  );

const quotedPrintable = (text: string): string => text.split(/\r?\n/).map(quotedLine).join('\r\n');

function quotedLine(line: string): string {
  if (line.length <= 76 && /^[\t -<>-~]*$/.test(line) && !/[\t ]$/.test(line)) return line;
  let quoted = '';
  let length = 0;
  let left = line.length;
  for (const character of line) {
    left -= character.length;
    const isLiteral = /[!-<>-~]/.test(character) || (/[\t ]/.test(character) && left > 0);
    const piece = isLiteral ? character : escaped(character);
    if (length + piece.length > 75) {
      quoted += '=\r\n';
      length = 0;
    }
    quoted += piece;
    length += piece.length;
  }
  return quoted;
}

/** `Sun, 22 Nov 2026 00:47:10 +0000` */
export const mailDate = (now: WallMs): string => new Date(now).toUTCString().replace('GMT', '+0000');
