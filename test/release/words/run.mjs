/**
 * Fails if the package or a golden file shares a passage with a real server, its CLI or a real module, unless
 * interface.txt lists the passage. Also fails for an entry that matches nothing. Needs Linux x86-64 and a build.
 *
 *   node test/release/words/run.mjs
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from '../../support/programs.mjs';
import { keyOf } from './passages.mjs';
import { indexRealPrograms, ourFiles } from './sources.mjs';
import { textOf } from './texts.mjs';

const MIN_LENGTH = 40;
const HEADING = /^## (error reply|status reply|configuration error|field names|syntax|data table|matched line(?=: \S))/;

function readInterface() {
  const entries = [];
  let kind;
  for (const line of readFileSync(new URL('interface.txt', import.meta.url), 'utf8').split(/\r?\n/)) {
    if (line.startsWith('## ')) kind = HEADING.exec(line)?.[1];
    if (line === '' || line.startsWith('#')) continue;
    const [, source, text] = /^(.+?) \| (.+)/.exec(line) ?? [];
    if (!kind || !text) throw new Error(`interface.txt: expected "SOURCE | TEXT" under a known kind, got: ${line}`);
    entries.push({ kind, source, text, key: keyOf(text) });
  }
  return entries;
}

/** Each shared passage with the first file that has it. */
async function findPassages() {
  const index = await indexRealPrograms(MIN_LENGTH);
  const passages = new Map();
  for (const path of ourFiles())
    for (const passage of index.find(textOf(path, readFileSync(join(PROJECT, path), 'utf8'))))
      if (!passages.has(passage.key)) passages.set(passage.key, { ...passage, path });
  return [...passages.values()];
}

const entries = readInterface();
const passages = await findPassages();
const unlisted = passages.filter(({ key }) => !entries.some((entry) => entry.key.includes(key)));
const unused = entries.filter(({ key }) => !passages.some((passage) => passage.key.includes(key)));

const counts = {};
for (const { kind, source } of entries) {
  counts[source] ??= {};
  counts[source][kind] = (counts[source][kind] ?? 0) + 1;
}
console.table(counts);
for (const { path, source, text } of unlisted)
  console.log(`FAIL ${path}: rewrite this, or list it in interface.txt if programs match it:\n${source} | ${text}`);
for (const { text } of unused) console.log(`FAIL interface.txt: restore this text, or remove its entry:\n${text}`);
const failed = unlisted.length + unused.length;
console.log(`${entries.length - unused.length} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
