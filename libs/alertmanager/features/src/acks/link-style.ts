/** The page behind a signed link contains its style, so that it needs no second request. Contrasts meet WCAG AA. */
export const LINK_STYLE = `
:root { color-scheme: light dark; --page: #f4f5f7; --card: #fff; --text: #1b1f24; --quiet: #535c67; --soft: #e4e8ec; --link: #0b55c4; --active: #b42318; --good: #e6f5ec; }
@media (prefers-color-scheme: dark) {
  :root { --page: #0f1216; --card: #171b21; --text: #e4e8ec; --quiet: #a2acb8; --soft: #222831; --link: #85b6ff; --active: #ff8f85; --good: #14291d; }
}
* { box-sizing: border-box; margin: 0; min-width: 0; }
html { font: 15px/1.45 system-ui, sans-serif; background: var(--page); color: var(--text); overflow-wrap: anywhere; }
main, form, label { display: grid; gap: 1rem; }
main { max-width: 30rem; margin: auto; padding: 1rem; }
h1 { font-size: 1.4rem; line-height: 1.25; }
a { color: var(--link); }
label { gap: .2rem; font-weight: 600; }
input, button { min-height: 3rem; padding: .3rem .6rem; border: 1px solid var(--quiet); border-radius: 5px; background: var(--card); color: inherit; font: 1.1rem system-ui, sans-serif; }
button { border: 0; background: var(--link); color: var(--card); font-weight: 600; cursor: pointer; }
summary { padding-block: .75rem; cursor: pointer; }
.active { color: var(--active); }
.hint, .labels span { color: var(--quiet); font-size: .87rem; }
.notice { padding: .6rem .8rem; border: 1px solid #2f7a50; border-radius: 8px; background: var(--good); }
.labels { display: flex; flex-wrap: wrap; gap: .3rem; padding: 0; list-style: none; font: .87rem/1.45 ui-monospace, monospace; }
.labels li { padding: .05rem .4rem; border-radius: 4px; background: var(--soft); }
`;
