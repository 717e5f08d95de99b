/**
 * What runs with a fault on purpose have in common: one text of a source exchanged while it is read, never in the
 * tree, row after row of a table, and who of them was seen.
 *
 *   [name, file, this text, that text, …] ──▶ the file as it would be ──▶ `seek` ──▶ who saw it, or nobody
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '..', '..');

/** @returns the path of a row's file and its text with the fault. The text exchanged must be there exactly once. */
export function exchanged([name, file, text, other]) {
  const path = join(ROOT, 'src', file);
  const parts = readFileSync(path, 'utf8').split(text);
  if (parts.length !== 2) throw new Error(`${name}: ${file} has ${parts.length - 1} times "${text}"`);
  return { path, contents: parts.join(other) };
}

/** The rows that one of these words names, by name or folder; all where there are none. */
export function chosenRows(rows, words) {
  return rows.filter(([name, file]) => words.length === 0 || words.some((word) => `${name} ${file}`.includes(word)));
}

/**
 * Prints a line for each row, then the sum; the exit code is 1 if one was not seen.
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
