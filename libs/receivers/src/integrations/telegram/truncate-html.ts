/** Truncates HTML without breaking tags or character references, and closes all open elements. */

/** Matches a tag, a character reference or a single code point. */
const TOKEN = /<(\/?)([a-zA-Z][a-zA-Z0-9-]*)[^>]*>|&(?:#\d+|#x[0-9a-fA-F]+|[a-zA-Z]+);|[^]/gu;
const MARK = '…';

/** Returns at most `max` code points, including the mark and the closing tags. */
export function truncateHtml(html: string, max: number): string {
  if (html.length <= max || (html.length <= 2 * max && Array.from(html).length <= max)) return html;
  let kept = '';
  let size = MARK.length;
  /** Tags that close all open elements. */
  let closingTags = '';
  for (const [token, slash, name] of html.matchAll(TOKEN)) {
    const isEnd = slash === '/';
    const next = isEnd
      ? closingTags.slice(closingTags.indexOf('>') + 1)
      : name === undefined
        ? closingTags
        : `</${name}>${closingTags}`;
    size += Array.from(token).length;
    if (size + next.length > max) break;
    kept += token;
    closingTags = next;
  }
  return `${kept}${MARK}${closingTags}`;
}
