/**
 * Extracts the source of the decision functions listed in `src/learn/lab/rules/reasons.ts`. The lab embeds it, so it
 * can show the code next to each decision without a network.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAst, runnerImport } from 'vite';

const ROOT = join(import.meta.dirname, '..');

/** Returns the file, first line and source text (with its doc comment) of each decision function, by name. */
export async function readDeciders() {
  const { module } = await runnerImport(join(ROOT, 'src/learn/lab/rules/reasons.ts'), {
    configFile: false,
    root: ROOT,
  });
  return Object.fromEntries(Object.entries(module.DECIDERS).map(([name, file]) => [name, extractFunction(name, file)]));
}

function extractFunction(name, file) {
  const source = readFileSync(join(ROOT, file), 'utf8');
  const found = parseAst(source, { lang: 'ts' }).body.find((node) => (node.declaration ?? node).id?.name === name);
  if (found === undefined) throw new Error(`${file} has no function ${name}`);
  const before = source.slice(0, found.start);
  const start = before.endsWith('*/\n') ? before.lastIndexOf('/**') : found.start;
  return { file, line: source.slice(0, start).split('\n').length, text: source.slice(start, found.end) };
}
