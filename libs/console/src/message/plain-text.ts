/**
 * Removes the markup from the texts of a message. The result is only ever shown as text, so an error here can make it
 * ugly, but not unsafe. A link keeps its address beside its label, because the label could claim any other address.
 */

/** `html` keeps its line breaks, as in Telegram. In a `document`, only tags break lines. */
export type Markup = 'none' | 'markdown' | 'html' | 'document';

const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
  nbsp: ' ',
};

const unescaped = (text: string): string =>
  text.replaceAll(
    /&(?:#(\d{1,6})|#x([\da-f]{1,5})|(amp|lt|gt|quot|apos|nbsp));/gi,
    (all, decimal?: string, hex?: string, name?: string) =>
      name === undefined
        ? String.fromCodePoint(hex === undefined ? Number(decimal) : Number.parseInt(hex, 16))
        : (ENTITIES[name] ?? all),
  );

const link = (label: string, address: string): string =>
  label.trim() === '' || label === address ? address : `${label.trim()} (${address})`;

/** Other words in angle brackets are more likely part of the text than tags. */
const INLINE_TAGS = /<\/?(?:a|b|i|u|s|em|strong|code|pre|span|font|blockquote|tg-\w+)\b[^<>]*>/gi;

const fromHtml = (html: string, tags: RegExp): string =>
  unescaped(
    html
      .replaceAll(/<a\s[^<>]*?href=["']([^"'<>]*)["'][^<>]*>([^<]*)/gi, (_, address: string, label: string) =>
        link(label, address),
      )
      .replaceAll(/<br\b[^<>]*>|<\/(?:p|div|tr|li|h\d)>/gi, '\n')
      .replaceAll(tags, ''),
  );

const fromDocument = (html: string): string =>
  fromHtml(
    html
      .replaceAll(/<(head|style|script)\b.*?(?:<\/\1>|$)|<!--.*?(?:-->|$)/gis, '')
      .replaceAll(/\s+|<\/t[dh]>/gi, ' '),
    /<[^<>]*(?:>|$)/g,
  ).replaceAll(/^ +/gm, '');

/** This covers Slack's own dialect, too. */
const fromMarkdown = (text: string): string =>
  unescaped(
    text
      .replaceAll(/<(https?:[^\s<>|]+)(?:\|([^<>]*))?>/g, (_, address: string, label = '') =>
        link(label as string, address),
      )
      .replaceAll(/\[([^[\]]*)\]\((https?:[^\s()]+)\)/g, (_, label: string, address: string) =>
        link(label, address),
      )
      .replaceAll(/(?<!\S)(\*\*?|`)([^\s*`][^\n*`]*)\1(?![^\s.,:])/g, '$2')
      .replaceAll(/^#{1,6} /gm, ''),
  );

export function plainText(text: string, markup: Markup): string {
  const plain = {
    none: () => text,
    markdown: () => fromMarkdown(text),
    html: () => fromHtml(text, INLINE_TAGS),
    document: () => fromDocument(text),
  }[markup]();
  return plain
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
    .replaceAll(/\n{3,}/g, '\n\n')
    .trim();
}

/** Splits a text so that every second piece is a web address. No other kind of address becomes a link. */
export const withAddresses = (text: string): readonly string[] =>
  text.split(/(?<![^\s(])(https?:\/\/[!#-'*-;=?-~]*[\w/=%#&-])(?=[.,;:!?]?(?:[\s)]|$))/i);
