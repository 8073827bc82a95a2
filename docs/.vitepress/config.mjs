/**
 * The documentation site. It reads two variables:
 *
 * - `DOCS_BASE`: the path below which the site is served, such as `/tocsin/`. The default is `/`.
 * - `DOCS_SOURCE_URL`: where links to source files lead, such as `https://github.com/OWNER/tocsin/blob/main`.
 */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { defineConfig } from 'vitepress';
import { codeHostMarkdown, slugify } from './markdown.mjs';
import { addressOf, HOME, introduction, nameOf, navigation, OUTSIDE, read, root } from './pages.mjs';
import { miniSearch } from './search.mjs';

const base = `/${process.env.DOCS_BASE ?? ''}/`.replaceAll(/\/+/g, '/');
const sourceUrl = process.env.DOCS_SOURCE_URL?.replace(/\/$/, '') || undefined;
const { claim, summary, points } = introduction();
const otherFiles = readdirSync(root).filter((name) => name !== 'docs' && !(name in OUTSIDE));
const [consoleColours] = /:root \{[^}]*\}/.exec(read('libs/console/src/style.css'));

const home = {
  layout: 'home',
  hero: {
    name: 'Tocsin',
    text: claim,
    tagline: summary,
    actions: [
      { text: 'Get started', link: addressOf('README.md') },
      { text: 'Install and operate', link: addressOf('docs/operations'), theme: 'alt' },
      { text: 'See the console', link: addressOf('docs/guides/console.md'), theme: 'alt' },
    ],
  },
  features: points.map(({ title, details }) => ({
    title,
    details: details.replaceAll(/`(.+?)`/g, '<code>$1</code>'),
  })),
};

/** Vite looks for Vue in the root of the repository. Node.js, which renders the pages, finds it in `docs/`. */
const vueFromDocs = {
  name: 'vue-from-docs',
  enforce: 'pre',
  resolveId: (id, _importer, { ssr }) =>
    ssr && /^vue(?:\/|$)/.test(id) ? { id, external: true } : undefined,
};

/** Alerts link to `runbooks/NAME.md`, so the name of a Markdown file leads to its page on the site, too. */
function writeRedirect(outDir, page) {
  const folder = `${outDir}/${page.replace(/^docs\//, '')}`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    `${folder}/index.html`,
    `<meta http-equiv="refresh" content="0; url=${base}${addressOf(page).slice(1)}">`,
  );
}

export default defineConfig({
  title: 'Tocsin',
  description: claim,
  base,
  srcDir: root,
  srcExclude: otherFiles.flatMap((name) => [name, `${name}/**`]),
  rewrites: nameOf,
  outDir: `${root}dist/docs`,
  // Otherwise each page would repeat the whole navigation as JSON.
  metaChunk: true,
  ignoreDeadLinks: 'localhostLinks',
  head: [
    ['link', { rel: 'icon', type: 'image/svg+xml', href: `${base}icon.svg` }],
    ['style', {}, consoleColours],
  ],
  markdown: {
    anchor: { slugify },
    // It would take `{…}` at the end of a line for attributes.
    attrs: { disable: true },
    theme: { light: 'github-light-high-contrast', dark: 'github-dark-default' },
    config: (md) => codeHostMarkdown(md, sourceUrl),
  },
  transformPageData({ filePath }) {
    if (filePath === HOME) return { title: 'Tocsin', titleTemplate: claim, frontmatter: home };
    // A page without sections has no outline, and its tables can use that room.
    return { frontmatter: { aside: /^##/m.test(read(filePath)) } };
  },
  buildEnd: ({ outDir, pages }) =>
    pages.filter((page) => page.startsWith('docs/')).forEach((page) => writeRedirect(outDir, page)),
  themeConfig: {
    ...navigation(),
    logo: { src: '/icon.svg', alt: '' },
    outline: [2, 3],
    search: { provider: 'local', options: { miniSearch } },
    editLink: sourceUrl && { pattern: `${sourceUrl}/:path`, text: 'View the source of this page' },
  },
  vite: {
    publicDir: `${root}docs/.vitepress/public`,
    plugins: [vueFromDocs],
    // The search index is large, and is loaded when somebody opens the search.
    build: { chunkSizeWarningLimit: 3_000 },
  },
});
