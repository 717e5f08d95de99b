/** The VitePress configuration. The navigation comes from docs/README.md. */
import { readManual, slugify } from '../scripts/manual.mjs';
import { readIdentity } from '../scripts/release/identity.mjs';
import { notices } from './notices.mjs';
import { pageName, ROOT } from './pages.mjs';
import { PLACEHOLDER } from './relocate.mjs';

/** VitePress sends the source text of these functions to the browser, so they cannot use anything outside them. */
const miniSearch = {
  // "Next.js" is one word, which "nextjs" finds too.
  options: { tokenize: (text) => text.replace(/\.(?=js\b)/gi, '').match(/[\p{L}\p{N}]+/gu) ?? [] },
  searchOptions: {
    combineWith: 'OR', // a pasted error has words that no page has, such as a port or a key
    fuzzy: false, // names differ by one letter, such as HSET and MSET, or Spring and string
    prefix: (term) => term.length > 2, // a word such as "a" would match every section
  },
};

export default {
  title: 'sextet',
  description: 'A Redis server and cluster for tests and development, without Docker or a native build',
  base: PLACEHOLDER,
  head: [['link', { rel: 'icon', href: './logo.svg' }]],
  ignoreDeadLinks: true, // dead-links.mjs reports them
  markdown: {
    anchor: { slugify },
    attrs: { disable: true }, // would take a hash tag such as {user:1} for attributes
    languageAlias: { conf: 'ini', mjs: 'js', cjs: 'js' },
    languages: ['ini', 'js'],
    config(markdown) {
      markdown.disable('emoji'); // would replace a part of a key such as cart:100:items
      // The theme styles and scrolls only fenced code, so indented code becomes a fence.
      markdown.core.ruler.push('fence-indented-code', ({ tokens }) => {
        for (const token of tokens) if (token.type === 'code_block') token.type = 'fence';
      });
      // Without v-pre, Vue evaluates {{ }} in inline code.
      markdown.renderer.rules.code_inline = (tokens, i) =>
        `<code v-pre>${markdown.utils.escapeHtml(tokens[i].content)}</code>`;
    },
  },
  vite: {
    plugins: [notices],
    esbuild: { tsconfigRaw: '{}' },
    build: { chunkSizeWarningLimit: 2000, reportCompressedSize: false },
  },
  themeConfig: {
    logo: '/logo.svg',
    search: { provider: 'local', options: { miniSearch } },
    outline: [2, 3],
    nav: [
      { text: 'Get started', link: '/getting-started' },
      { text: 'Manual', link: '/manual' },
      { text: 'API', link: '/api' },
      // The lab is a separate application. A target keeps VitePress' router from handling the link.
      { text: 'Lab', link: '/lab/', target: '_self' },
      { text: readIdentity(ROOT).version, link: '/changelog' },
    ],
    sidebar: readManual().map(({ title, pages }) => ({
      text: title,
      collapsed: false,
      items: pages.map(({ title, path }) => ({ text: title, link: `/${pageName(path)}` })),
    })),
    footer: {
      message:
        'MIT license, with third-party notices for <a href="./LICENSES.txt" target="_self">this site</a> and ' +
        '<a href="./lab/LICENSES.txt" target="_self">the lab</a>. ' +
        'Redis is a trademark of Redis Ltd.; sextet is an independent project.',
    },
  },
};
