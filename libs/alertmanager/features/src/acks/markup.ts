/**
 * Builds HTML from values. Every string that is inserted into `markup` is escaped, both in elements and in quoted
 * attributes, so it can never open a tag. Only a `Markup` is inserted unchanged.
 */

export class Markup {
  readonly text: string;

  /** `text` must be safe HTML. Use `markup` for everything but constants. */
  constructor(text: string) {
    this.text = text;
  }
}

/** `undefined` and `false` print nothing. */
type Slot = string | Markup | readonly Slot[] | undefined | false;

export function markup(parts: TemplateStringsArray, ...slots: readonly Slot[]): Markup {
  let text = parts[0] ?? '';
  for (const [index, slot] of slots.entries()) text += textOf(slot) + (parts[index + 1] ?? '');
  return new Markup(text);
}

function textOf(slot: Slot): string {
  if (slot === undefined || slot === false) return '';
  if (slot instanceof Markup) return slot.text;
  if (typeof slot === 'string') return escapeText(slot);
  let text = '';
  for (const each of slot) text += textOf(each);
  return text;
}

const SPECIAL: ReadonlyMap<string, string> = new Map([
  ['&', '&amp;'],
  ['<', '&lt;'],
  ['>', '&gt;'],
  ['"', '&quot;'],
  ["'", '&#39;'],
  // An HTML parser turns an unescaped carriage return into a line feed.
  ['\r', '&#13;'],
  // HTML cannot contain this character at all.
  ['\u0000', '\ufffd'],
]);

const escapeText = (text: string): string =>
  text.replace(/[&<>"'\r\u0000]/g, (character) => SPECIAL.get(character) ?? '');

/** Longer texts are cut at this length. The tooltip shows more. */
const TEXT_SHOWN_MAX = 160;
const TITLE_MAX = 4_096;

/** Text from users. It is cut when it is long, and its writing direction does not affect the text around it. */
export function userText(text: string, max: number = TEXT_SHOWN_MAX): Markup {
  if (text.length <= max) return markup`<bdi>${text}</bdi>`;
  return markup`<bdi title="${cut(text, TITLE_MAX)}">${cut(text, max)}</bdi>`;
}

/** The first `max` UTF-16 units, never half a character, with an ellipsis when something is missing. */
export function cut(text: string, max: number): string {
  if (text.length <= max) return text;
  const unit = text.charCodeAt(max - 1);
  return `${text.slice(0, unit >= 0xd800 && unit < 0xdc00 ? max - 1 : max)}…`;
}
