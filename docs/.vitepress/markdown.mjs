/** The pages are written for a code host. These rules of markdown-it make them mean the same on the site. */
import { existsSync } from 'node:fs';
import { posix, relative, sep } from 'node:path';
import { addressOf, gettingStarted, root } from './pages.mjs';

/** Makes the anchor of a heading as GitHub does. `tools/tidy` checks links by the same rule. */
export const slugify = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(/\s/g, '-');

/** Anything else in angle brackets is a placeholder, such as `<name>`. */
const HTML = /^\s*<(?:!--|\/?(?:br|details|summary|kbd|sub|sup)\b)/;

const pageOf = ({ env }) => relative(root, env.realPath ?? env.path ?? root).replaceAll(sep, '/');
const allTokens = ({ tokens }) => tokens.flatMap((token) => token.children ?? [token]);

/** `sourceUrl`: where a code host shows the files of the repository, or `undefined` if none does. */
export function codeHostMarkdown(md, sourceUrl) {
  md.core.ruler.before('block', 'getting-started', (state) => {
    if (pageOf(state) === 'README.md') state.src = gettingStarted(state.src);
  });
  md.core.ruler.after('inline', 'placeholders', keepPlaceholders);
  md.core.ruler.push('links', (state) => resolveLinks(state, sourceUrl));
  md.core.ruler.push('rows', nameRows);
  md.core.ruler.push('cells', labelCells);
  // A long name may wrap at its dots and underscores. Otherwise it pushes the last column of a table out of sight.
  const renderCode = md.renderer.rules.code_inline;
  md.renderer.rules.code_inline = (...args) =>
    renderCode(...args).replaceAll(/[\w.]{24,}/g, (name) => name.replaceAll(/[._]/g, '$&<wbr>'));
  // Vue would evaluate the `{{ }}` of Go templates.
  const render = md.render.bind(md);
  md.render = (text, env) => `<div v-pre>${render(text, env)}</div>`;
}

function keepPlaceholders(state) {
  for (const token of allTokens(state))
    if (token.type.startsWith('html_') && !HTML.test(token.content)) token.type = 'text';
}

/** Links lead to the site if it has the page, otherwise to the code host. Without one, they name the file. */
function resolveLinks(state, sourceUrl) {
  const page = pageOf(state);
  const tokens = allTokens(state);
  for (const [index, token] of tokens.entries()) {
    const href = token.type === 'link_open' ? token.attrGet('href') : null;
    if (href === null || /^(?:#|[a-z][a-z\d+.-]*:)/i.test(href)) continue;
    const [target, anchor] = href.split(/(?=#)/);
    const path = posix.join(posix.dirname(page), decodeURI(target)).replace(/\/$/, '');
    if (!existsSync(root + path)) throw new Error(`${page}: the link to ${href} leads nowhere`);
    const address = addressOf(path) ?? (sourceUrl && `${sourceUrl}/${path}`);
    if (address) token.attrSet('href', address + (anchor ?? ''));
    else {
      const close = tokens.slice(index).find(({ type }) => type === 'link_close');
      Object.assign(token, {
        type: 'abbr_open',
        tag: 'abbr',
        attrs: [['title', `${path} in the repository`]],
      });
      Object.assign(close, { type: 'abbr_close', tag: 'abbr' });
    }
  }
}

/** A table row that begins with a name in code, such as a metric or a check, gets that name as its anchor. */
function nameRows({ tokens }) {
  const taken = new Set(tokens.map((token) => token.attrGet('id')));
  for (const [index, token] of tokens.entries()) {
    const name = token.type === 'tr_open' && /^`([\w.-]+)`/.exec(tokens[index + 2].content)?.[1];
    if (!name || tokens[index + 1].type !== 'td_open') continue;
    let id = name;
    for (let count = 1; taken.has(id); count += 1) id = `${name}-${count}`;
    taken.add(id);
    token.attrSet('id', id);
  }
}

/** Phones show a table with more than two columns as a list, in which each cell needs the name of its column. */
function labelCells({ tokens }) {
  let labels = [];
  let column = 0;
  for (const [index, token] of tokens.entries()) {
    if (token.type === 'table_open') labels = [];
    if (token.type === 'tr_open') column = 0;
    if (token.type === 'th_open') labels.push(tokens[index + 1].content.replaceAll('`', ''));
    if (token.type === 'td_open' && labels.length > 2) token.attrSet('data-label', labels[column++]);
  }
}
