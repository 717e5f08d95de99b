/** Keeps the addresses of pages that have become sections of other pages. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The name of a former page, and the section that has its text. */
export const REDIRECTS = {
  arrays: 'modules.html#arrays',
  debugging: 'development.html#debugging-lua-scripts',
  'project-live': 'project.html#your-node-in-a-real-cluster',
  'race-setup': 'http-races.html#the-file',
  'search-hybrid': 'vectors.html#hybrid-search',
  'search-storage': 'search.html#files-and-copies',
  'slot-migration': 'mixed-clusters.html#atomic-slot-migration',
  suggestions: 'search-queries.html#suggestions-and-spell-checking',
  'vector-sets': 'modules.html#vector-sets',
};

/** A link to a heading keeps that heading if the new page has it. Any other link leads to the section. */
export function writeRedirects(dir) {
  for (const [name, target] of Object.entries(REDIRECTS)) {
    const [page, section] = target.split('#');
    const headings = readFileSync(join(dir, page), 'utf8').matchAll(/<h[2-6] id="([^"]+)"/g);
    const hashes = JSON.stringify([...headings].map(([, id]) => `#${id}`));
    const html = `<!doctype html>
<meta charset="utf-8">
<title>Moved</title>
<script>location.replace("./${page}" + (${hashes}.includes(location.hash) ? location.hash : "#${section}"))</script>
<p>This page has <a href="./${target}">moved</a>.</p>
`;
    writeFileSync(join(dir, `${name}.html`), html, { flag: 'wx' });
  }
}
