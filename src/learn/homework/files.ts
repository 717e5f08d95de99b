/** Writes the starting file of an exercise, and reads a student's answer. */
import { statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../system/durable-files.js';
import { asFileError } from '../../server/file-error.js';
import { GROUND_RULES } from '../exercises/catalogue.js';
import type { Exercise } from '../exercises/types.js';
import { isCode, readTextFile, UserError, withFile } from '../../system/user-error.js';

const MAX_ANSWER_BYTES = 100_000;

export function writeStartingFile(exercise: Exercise, path: string): void {
  const { title, task, inputs, returns, starter } = exercise;
  const paragraphs = [
    title,
    ...task,
    ['Inputs:', ...inputs.map(({ name, type, meaning }) => `- ${name} (${type}): ${meaning}`)].join('\n'),
    `Returns: ${returns}`,
    GROUND_RULES,
  ];
  const comment = wrap(paragraphs.join('\n\n')).replace(/^/gm, '// ').replace(/ +$/gm, '');
  try {
    writeFileSync(path, `${comment}\n\n${starter.trimEnd()}\n`, { flag: 'wx', flush: true });
    syncPath(dirname(path));
  } catch (error) {
    if (isCode(error, 'EEXIST')) throw new UserError(`${path} already exists. Add another file name to the command.`);
    throw new UserError(`Cannot write ${path}: ${asFileError(error).message}`);
  }
}

/** Breaks lines between words, before column 100. */
export function wrap(text: string): string {
  return text.replace(/(?=.{97})(.{1,96}) /g, '$1\n');
}

export function readAnswer(path: string): string {
  const stats = withFile(path, () => statSync(path));
  if (!stats.isFile()) throw new UserError(`${path} is not a regular file.`);
  if (stats.size > MAX_ANSWER_BYTES) throw new UserError(`${path} is larger than ${MAX_ANSWER_BYTES} bytes.`);
  const text = readTextFile(path, { fatal: false }); // as Node.js reads a script
  if (text.startsWith('{\\rtf') || text.includes('\0'))
    throw new UserError(`${path} is not plain text. Save it from a code editor.`);
  return text;
}
