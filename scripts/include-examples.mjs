/**
 * Writes the files of `examples/` into the pages that include them: `node scripts/include-examples.mjs`.
 *
 * A region starts with the line `<!-- include PATH -->` and ends with `<!-- /include -->`. The code is stored in
 * the page, because the package's Markdown is read without a site generator.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { listPages } from './manual.mjs';

const ROOT = join(import.meta.dirname, '..');
const REGION = /^<!-- include (\S+) -->$(?:(?!^<!-- include ).)*?^<!-- \/include -->$/gms;
const LANGUAGES = { py: 'python' };

const read = (path) => readFileSync(join(ROOT, path), 'utf8');

export const PAGES = ['README.md', ...listPages()];

export const withoutIncludes = (page) => page.replace(REGION, '');

/** Returns the page with the current contents of the files. */
export function renderIncludes(page) {
  const unpaired = /^<!-- \/?include\b.*/m.exec(withoutIncludes(page));
  if (unpaired) throw new Error(`Unpaired marker: ${unpaired[0]}`);
  return page.replace(REGION, (_, path) => {
    const extension = extname(path).slice(1);
    const code = ['```'.concat(LANGUAGES[extension] ?? extension), read(path).trimEnd(), '```'].join('\n');
    return [`<!-- include ${path} -->`, `\`${path}\`:`, code, '<!-- /include -->'].join('\n\n');
  });
}

if (process.argv[1] === import.meta.filename)
  for (const path of PAGES) writeFileSync(join(ROOT, path), renderIncludes(read(path)));
