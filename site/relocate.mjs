/**
 * Makes one build work under any base path. VitePress needs an absolute base at build time, so it gets a placeholder.
 * In HTML, that becomes `./`, which stays valid during client-side navigation because all pages share a directory.
 * In scripts, it becomes the directory that the page was loaded from.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const PLACEHOLDER = '/__base__/';
const BASE = 'window.__VP_SITE_DATA__.base';

/** Runs after the inline script that defines the site data, and before the modules, which are deferred. */
const SET_BASE = `<script>${BASE}=decodeURI(new URL(".",location).pathname)</script>`;

function relocated(name, text) {
  if (name.endsWith('.html')) return text.replaceAll(PLACEHOLDER, './').replace('</body>', `${SET_BASE}</body>`);
  // The search index is one string of JSON.
  if (name.includes('@localSearchIndex'))
    return text.replace(/;export\{\w+ as default\};\s*$/, `.replaceAll("${PLACEHOLDER}",${BASE})$&`);
  const script = text.replace(new RegExp(`(["\`])${PLACEHOLDER}`, 'g'), ` ${BASE}+$1`); // may follow `return`
  if (script.includes(PLACEHOLDER)) throw new Error(`Cannot replace the base path in ${name}`);
  return script;
}

export function relocate(dir) {
  for (const name of readdirSync(dir, { recursive: true }).filter((name) => /\.(html|js)$/.test(name)))
    writeFileSync(join(dir, name), relocated(name, readFileSync(join(dir, name), 'utf8')));
}
