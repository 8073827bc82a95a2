/** Parses lists of mail addresses such as `ops@example.com, "B, C" <bc@example.com>`. */
import { AppError } from '@tocsin/kernel';

interface Mailbox {
  /** '' if there is none. */
  readonly name: string;
  readonly address: string;
}

const ITEMS = /(?:"(?:[^"\\]|\\.)*"|[^",])+/g;
const NAMED = /^(?:"((?:[^"\\]|\\.)*)"\s*|([^<>"]*))<([^<>]*)>$/;
const ADDRESS = /^[^\s<>"(),:;@[\]\\]+@[^\s<>"(),:;@\\]+$/;

/** Throws AppError `invalid`, which names the setting and the text. */
export const parseMailboxes = (text: string, setting: string): readonly Mailbox[] =>
  itemsIn(text).map((item) => parseMailbox(item, setting));

const itemsIn = (text: string): readonly string[] =>
  (text.match(ITEMS) ?? []).map((item) => item.trim()).filter((item) => item !== '');

/** One invalid address must not keep the mail from all others. Throws like `parseMailboxes` if all are invalid. */
export function usableMailboxes(
  text: string,
  setting: string,
): { readonly mailboxes: readonly Mailbox[]; readonly invalid: readonly string[] } {
  const items = itemsIn(text);
  const valid = items.filter(isMailbox);
  const mailboxes = parseMailboxes((valid.length === 0 ? items : valid).join(', '), setting);
  return { mailboxes, invalid: items.filter((item) => !valid.includes(item)) };
}

const addressIn = (item: string): string => (NAMED.exec(item)?.[3] ?? item).trim();
const isMailbox = (item: string): boolean => ADDRESS.test(addressIn(item));

function parseMailbox(item: string, setting: string): Mailbox {
  const [, quoted, plain = ''] = NAMED.exec(item) ?? [];
  const address = addressIn(item);
  if (!isMailbox(item)) {
    throw AppError.invalid(
      `${setting}: expected a mail address like ops@example.com, found ${JSON.stringify(item)}`,
    );
  }
  return { name: quoted?.replace(/\\(.)/g, '$1') ?? plain.trim(), address };
}
