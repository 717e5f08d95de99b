/**
 * Shared code of the mutation tests. Each table row replaces one string of a source file in memory; the working tree is
 * never modified.
 *
 *   [name, file, original, replacement, …] ──▶ mutated source ──▶ `seek` ──▶ the check that caught it, or none
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '..', '..');

/** @returns the path of the row's file and its mutated contents. The original string must occur exactly once. */
export function exchanged([name, file, text, other]) {
  const path = join(ROOT, 'src', file);
  const parts = readFileSync(path, 'utf8').split(text);
  if (parts.length !== 2) throw new Error(`${name}: ${file} has ${parts.length - 1} times "${text}"`);
  return { path, contents: parts.join(other) };
}

/** Selects the rows whose name or file contains one of the filters, or all rows if there is no filter. */
export function chosenRows(rows, words) {
  return rows.filter(([name, file]) => words.length === 0 || words.some((word) => `${name} ${file}`.includes(word)));
}

/**
 * Prints the result of each row, then the totals. The exit code is 1 if a mutation was not caught.
 * @param {(row: string[]) => Promise<{ by: string } | { missedAs: string }>} seek
 */
export async function proveRows(rows, seek) {
  let failed = 0;
  for (const row of rows) {
    const found = await seek(row);
    if (found.by === undefined) failed++;
    console.log(`${row[0].padEnd(30)} ${row[1].padEnd(42)} ${found.by ?? `NOT CAUGHT${found.missedAs}`}`);
  }
  console.log(`${rows.length - failed} passed, ${failed} failed`);
  process.exitCode = failed === 0 && rows.length > 0 ? 0 : 1;
}
