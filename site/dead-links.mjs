/** Checks the links of the built site. VitePress' own check covers neither anchors nor the navigation. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns `page: link` for each link whose file or anchor is not in the site, or that depends on the base path. */
export function deadLinks(dir) {
  const names = readdirSync(dir).filter((name) => name.endsWith('.html'));
  const pages = new Map(names.map((name) => [name, readFileSync(join(dir, name), 'utf8')]));

  function isAlive(from, link) {
    const [path, anchor] = decodeURI(link).split('#');
    if (/^(\/|(\.\/)?\.\.)/.test(path)) return false;
    const name = path.replace(/\/$/, '/index.html').replace(/^\.\//, '') || from;
    if (pages.has(name)) return !anchor || pages.get(name).includes(` id="${anchor}"`);
    return existsSync(join(dir, name));
  }

  return [...pages].flatMap(([name, html]) =>
    [...html.matchAll(/<\w[^<>]* (?:href|src)="(?![a-z]+:)([^"]*)"/g)]
      .filter(([, link]) => !isAlive(name, link))
      .map(([, link]) => `${name}: ${link}`),
  );
}
