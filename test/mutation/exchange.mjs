/**
 * Shared code of the mutation tests. Each table row replaces one string of a source file in memory; the working tree is
 * never modified.
 *
 *   [name, file, original, replacement, …] ──▶ mutated source ──▶ `seek` ──▶ the check that caught it, or none
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { printSummary } from '../support/checks.mjs';

export const ROOT = join(import.meta.dirname, '..', '..');

/** @returns the path of the row's file and its mutated contents. The original string must occur exactly once. */
export function exchanged([name, file, text, other], source) {
  const path = join(ROOT, 'src', file);
  const parts = (source ?? readFileSync(path, 'utf8')).split(text);
  if (parts.length !== 2) throw new Error(`${name}: ${file} has ${parts.length - 1} times "${text}"`);
  return { path, contents: parts.join(other) };
}

/** Returns the contents of each mutated path. `further` has more edits of the form `[file, original, replacement]`. */
export function mutatedFiles(row, further = []) {
  const mutated = new Map();
  for (const edit of [row, ...further.map((each) => [row[0], ...each])]) {
    const { path } = exchanged(edit);
    mutated.set(path, exchanged(edit, mutated.get(path)).contents);
  }
  return mutated;
}

/** Returns true for an error that shows a malformed mutation or an overloaded machine instead of a wrong result. */
export function isInconclusive({ name, message }) {
  return name === 'ReferenceError' || /^(Test|Hook) timed out/.test(message);
}

/**
 * Selects the rows whose name or file contains one of the arguments, or all rows if there is none. `--shard I/N` keeps
 * the I-th of N slices. A slice is contiguous, because neighboring rows share their tests.
 */
export function chosenRows(rows, args) {
  const options = { shard: { type: 'string', default: '1/1' } };
  const { values, positionals: words } = parseArgs({ args, options, allowPositionals: true });
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(values.shard)?.map(Number) ?? [];
  if (!(index >= 1 && index <= count)) throw new Error(`Invalid shard "${values.shard}". Use I/N with 1 <= I <= N.`);
  const named = rows.filter(
    ([name, file]) => words.length === 0 || words.some((word) => `${name} ${file}`.includes(word)),
  );
  return named.filter((_, at) => Math.floor((at * count) / named.length) === index - 1);
}

/**
 * Prints the result of each row, then the totals. The exit code is 1 if a mutation was not caught or a run was broken.
 * @param {(row: string[]) => Promise<{ by: string } | { missedAs: string } | { broken: string }>} seek
 * @param {string[]} problems failures that belong to no row
 */
export async function proveRows(rows, seek, problems = []) {
  let caught = 0;
  for (const row of rows) {
    const { by, missedAs, broken } = await seek(row);
    if (by !== undefined) caught++;
    const result = by ?? (broken === undefined ? `NOT CAUGHT${missedAs}` : `BROKEN: ${broken}`);
    console.log(`${row[0].padEnd(30)} ${row[1].padEnd(42)} ${result}`);
  }
  for (const problem of problems) console.log(`BROKEN: ${problem}`);
  printSummary(caught, rows.length - caught + problems.length);
}
