/**
 * @module receivers/mail/mailboxes
 *
 * Parses lists of mail addresses (RFC 5322 3.4), such as `ops@example.com (Ops), Night: "B, C" <bc@example.com>;`.
 * It accepts whatever Go's `net/mail` accepts. Releases of Go differ in the characters that they allow in a name, so
 * a name may contain nearly anything here.
 */
import { AppError } from '@tocsin/kernel';

interface Mailbox {
  /** The mailbox as it was written, without the group around it. */
  readonly text: string;
  /** A comment stands in for a missing name. It is '' if there is neither. */
  readonly name: string;
  /** The address as SMTP needs it. */
  readonly address: string;
}

interface Mailboxes {
  /** Groups are replaced by their members. */
  readonly mailboxes: readonly Mailbox[];
  /** The items of the list that are no mailboxes. */
  readonly invalid: readonly string[];
}

const ADDRESS =
  /^(?:"((?:[^"\\]|\\.)+)"|([^\s<>"(),:;@[\]\\]+))@[ \t]*(\[[^\s<>[\]\\]+\]|[^\s<>"(),:;@[\]\\]+)$/;
const DOT_ATOM = /^[^\s"(),.:;@[\]\\]+(?:\.[^\s"(),.:;@[\]\\]+)*$/;

export function parseMailboxes(text: string): Mailboxes {
  const mailboxes: Mailbox[] = [];
  const invalid: string[] = [];
  for (const item of itemsOf(tokensOf(text))) {
    const mailbox = mailboxOf(item);
    const written = item.join('').trim();
    if (mailbox !== undefined) mailboxes.push({ text: written, ...mailbox });
    else invalid.push(written);
  }
  return { mailboxes, invalid };
}

/** One invalid item must not keep the mail from all others. Throws AppError `invalid` if there is no valid one. */
export function usableMailboxes(text: string, setting: string): Mailboxes {
  const parsed = parseMailboxes(text);
  if (parsed.mailboxes.length > 0) return parsed;
  const found = JSON.stringify(parsed.invalid[0] ?? text);
  throw AppError.invalid(`${setting}: expected a mail address like ops@example.com, found ${found}`);
}

/** A token is a quoted text, a comment, a domain in brackets with its `@`, or a single character. */
function tokensOf(text: string): readonly string[] {
  const tokens: string[] = [];
  // If one is never closed, further ones are not tried, so that the time stays linear.
  const unclosed = new Set<string>();
  for (let at = 0; at < text.length;) {
    const opening = text.startsWith('@[', at) ? '@[' : text.charAt(at);
    const closing = unclosed.has(opening) ? undefined : CLOSING.get(opening);
    const end = closing === undefined ? undefined : endOf(text, at, closing);
    if (end === undefined) unclosed.add(opening);
    tokens.push(text.slice(at, (at = end ?? at + 1)));
  }
  return tokens;
}

const CLOSING: ReadonlyMap<string, string> = new Map([
  ['"', '"'],
  ['(', ')'],
  ['@[', ']'],
]);

/** Returns the position after the closing character. Comments can be nested. */
function endOf(text: string, start: number, closing: string): number | undefined {
  for (let at = start + 1, depth = 1; at < text.length; at++) {
    if (text[at] === '\\') at++;
    else if (text[at] === '(' && closing === ')') depth++;
    else if (text[at] === closing && --depth === 0) return at + 1;
  }
  return undefined;
}

/** Splits at commas, and removes the name and the end of each group. */
function itemsOf(tokens: readonly string[]): readonly (readonly string[])[] {
  const lastEnd = tokens.lastIndexOf(';');
  const items: string[][] = [];
  let item: string[] = [];
  let isInGroup = false;
  for (const [at, token] of tokens.entries()) {
    if (token === ':' && !isInGroup && at < lastEnd) [item, isInGroup] = [[], true];
    else if (token === ',' || (token === ';' && isInGroup)) {
      items.push(item);
      item = [];
      isInGroup &&= token === ',';
    } else item.push(token);
  }
  return [...items, item].filter((each) => !each.every((token) => isComment(token) || token.trim() === ''));
}

const isComment = (token: string): boolean => token.length > 1 && token.startsWith('(');
const unescaped = (text: string): string => text.replace(/\\(.)/g, '$1');
const contentOf = (token: string): string => unescaped(token.slice(1, -1));
const withoutComments = (tokens: readonly string[]): string =>
  tokens
    .map((token) => (isComment(token) ? ' ' : token))
    .join('')
    .trim();

function mailboxOf(item: readonly string[]): Omit<Mailbox, 'text'> | undefined {
  const opening = item.indexOf('<');
  const rest = withoutComments(item.slice(opening + 1));
  if (opening >= 0 && !rest.endsWith('>')) return undefined;
  const [, quoted = '', plain, domain] = ADDRESS.exec(opening < 0 ? rest : rest.slice(0, -1).trim()) ?? [];
  // The mail client refuses the whole mail if one address has such a character.
  if (domain === undefined || /[<>\r\n]/.test(quoted)) return undefined;
  const local = plain ?? (DOT_ATOM.test(unescaped(quoted)) ? unescaped(quoted) : `"${quoted}"`);
  const words =
    opening < 0
      ? item.filter(isComment).map(contentOf)
      : item.slice(0, opening).map((token) => (/^"./s.test(token) ? contentOf(token) : token));
  return { name: words.join('').trim(), address: `${local}@${domain}` };
}
