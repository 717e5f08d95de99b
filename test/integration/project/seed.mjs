/** Changes a copy of the reference solution. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../support/checks.mjs';
import { PROJECT } from '../../support/programs.mjs';

/** @typedef {[file: string, from: string, to: string]} Edit `file` is relative to the solution, without `.mjs`. */

/** @type {(mistake: { file: string, from: string, to: string, also?: Edit[] }) => Edit[]} */
export const editsOf = ({ file, from, to, also = [] }) => [[file, from, to], ...also];

/**
 * Returns the command of the changed node.
 * @type {(dir: string, edits: Edit[]) => string[]}
 */
export function seed(dir, edits) {
  cpSync(join(PROJECT, 'project'), dir, { recursive: true });
  for (const [file, from, to] of edits) {
    const path = join(dir, 'solution', `${file}.mjs`);
    const parts = readFileSync(path, 'utf8').split(from);
    expect(parts.length === 2, `${file}.mjs must contain "${from}" once`);
    writeFileSync(path, parts.join(to));
  }
  return [process.execPath, join(dir, 'solution/node.mjs')];
}
