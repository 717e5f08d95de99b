/** Copies the pages of the manual into one flat directory for VitePress, and adjusts their links. */
import { cpSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { INDEX, readManual } from '../scripts/manual.mjs';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
const README_NAMES = { 'README.md': 'overview', [INDEX]: 'manual' };

/** Matches code as well as link targets, so that what looks like a link inside code is left alone. */
const CODE_OR_LINK = /^ *```[\s\S]*?^ *```|`[^`]+`|\]\((?![a-z]+:)([^)\s#]+)(#[^)\s]*)?\)/gm;

/** A link to the page that `sextet lab` serves. */
const LAB_LINK = /\[([^\]]+)\]\(http:\/\/127\.0\.0\.1:8379\/(#[^)\s]*)\)/g;

/** Returns the name of a page on the site, such as `in-tests` for docs/testing/IN-TESTS.md. */
export const pageName = (path) =>
  README_NAMES[path] ?? posix.basename(path.replace('/README.md', ''), '.md').toLowerCase();

export function copyPages(dir) {
  const pages = [INDEX, ...readManual().flatMap(({ pages }) => pages.map(({ path }) => path))];

  /** Returns the site's link to a file of the repository. A missing file is left for the link check to report. */
  function publish(path) {
    if (pages.includes(path)) return `${pageName(path)}.md`;
    if (!statSync(join(ROOT, path), { throwIfNoEntry: false })?.isFile()) return path;
    const isImage = /\.(png|svg)$/.test(path);
    const link = isImage ? path : `${path}.txt`;
    cpSync(join(ROOT, path), join(dir, isImage ? '' : 'public', link));
    return link;
  }

  for (const path of pages) {
    const text = readFileSync(join(ROOT, path), 'utf8')
      .replace(CODE_OR_LINK, (match, link, hash = '') =>
        link ? `](./${publish(posix.join(posix.dirname(path), link))}${hash})` : match,
      )
      // The site has its own lab. A target keeps VitePress' router from handling the link.
      .replace(LAB_LINK, '<a href="./lab/$2" target="_self">$1</a>')
      // A packaged page can only name a contributors' page. The site has them all, so it links to them.
      .replace(/(?<!\[)`((?:[\w-]+\/)+[\w-]+\.md)`/g, (code, name) =>
        pages.includes(name) ? `[${code}](./${publish(name)})` : code,
      );
    writeFileSync(join(dir, `${pageName(path)}.md`), text, { flag: 'wx' });
  }
}
