/**
 * Options for MiniSearch, which searches in the browser. By default it would split `--cluster.peer` into two common
 * words and find every page that has one of them. Here a name stays whole in the query, and the index has both the
 * name and its parts.
 *
 * VitePress sends the functions without `_` to the browser as text, so they cannot use anything else in this file.
 */
export const miniSearch = {
  _splitIntoSections: (_file, html) => sectionsOf(html),
  options: {
    tokenize: (text) => text.match(/[\p{L}\p{N}]+(?:[._-]+[\p{L}\p{N}]+)*/gu) ?? [],
    processTerm: (term) => {
      const name = term.toLowerCase();
      const parts = term.split(/[._-]+|(?<=[a-z])(?=[A-Z])/).map((part) => part.toLowerCase());
      // The ends of a name let `database_unreachable` find `tocsin_database_unreachable`.
      const ends = [...name.matchAll(/[._-]+/g)].map((match) => name.slice(match.index + match[0].length));
      return [...new Set([name, ...parts, ...ends])];
    },
  },
  searchOptions: {
    // A result must have all words of the query, except those that make it a question.
    processTerm: (term) => (/^(?:how|do|does|can|i|my|a|an|the|to)$/i.test(term) ? null : term.toLowerCase()),
    combineWith: 'AND',
    fuzzy: (term) => (/^\p{L}{5,}$/u.test(term) ? 0.2 : false),
    boostDocument: (id, term, { title, titles }) => {
      const isExact = title.toLowerCase().replace(/^-+/, '') === term;
      const isWholePage = titles.length === 0;
      const isBackground = /\/(?:design\/|changelog\.)/.test(id);
      return (isExact ? 2 : 1) * (isWholePage ? 3 : 1) * (isBackground ? 0.15 : 1);
    },
  },
};

const textOf = (html) =>
  html.replaceAll(/<\/?(?:span|wbr)[^>]*>|&ZeroWidthSpace;/g, '').replaceAll(/<[^>]*>|&#?\w+;/g, ' ');
const titleOf = (html) => html.replaceAll(/<[^>]*>|&ZeroWidthSpace;/g, '').trim();
const NAMED_ROW = /<tr id="([^"]+)">\s*<td[^>]*>(.*?)<\/td>(.*?)<\/tr>/gs;

/** Each heading is a result, and so is each table row that has an anchor. */
function* sectionsOf(html) {
  const headings = [];
  for (const [, level, anchor, title, body] of html.matchAll(
    /<h(\d) id="([^"]*)"[^>]*>(.*?)<\/h\1>(.*?)(?=<h\d |$)/gs,
  )) {
    headings.splice(level - 1, Infinity, titleOf(title));
    const titles = [...headings];
    yield { anchor, titles, text: textOf(body.replaceAll(NAMED_ROW, '')) };
    for (const [, id, name, cells] of body.matchAll(NAMED_ROW))
      yield { anchor: id, titles: [...titles, titleOf(name)], text: textOf(cells) };
  }
}
