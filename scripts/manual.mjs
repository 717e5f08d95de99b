/** Reads the structure of the manual from its index. The site and the tests of the pages share it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

export const INDEX = 'docs/README.md';

/** The index is in the package, so it links only to packaged pages, and names the others as "Title (`path`)". */
const ROW = /^\| (?:\[(.+?)\]\((.+?)\)|([^|]+) \(`(.+?)`\)) \|/gm;

/** @returns {{ title: string, pages: { title: string, path: string }[] }[]} paths are relative to the repository */
export function readManual() {
  const [, ...sections] = readFileSync(new URL(`../${INDEX}`, import.meta.url), 'utf8').split(/^## /m);
  return sections.map((section) => ({
    title: section.split(/\r?\n/)[0],
    pages: [...section.matchAll(ROW)].map(([, linkText, link, title, path]) =>
      link ? { title: linkText, path: posix.join('docs', link) } : { title, path },
    ),
  }));
}

/** Returns the path of every Markdown file under docs/, whether or not the index lists it. */
export const listPages = (root = join(import.meta.dirname, '..')) =>
  readdirSync(join(root, 'docs'), { recursive: true })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`);

/** Returns the anchor that GitHub generates for a heading. */
export const slugify = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
