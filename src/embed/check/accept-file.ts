/** A file of accepted findings: one rule per line. Blank lines and lines that start with `#` are ignored. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileText } from '../../base/file-text.js';
import { invalidOption } from '../validate.js';
import { parseAcceptRule } from './accept-rule.js';

export function readAcceptText(path: string): string {
  try {
    return fileText(readFileSync(path), { fatal: false });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === 'ENOENT' ? 'the file does not exist' : message;
    throw invalidOption(`Cannot read the accepted findings in ${resolve(path)}: ${reason}`);
  }
}

export function readAcceptFile(path: string): string[] {
  const lines = readAcceptText(path).split(/\r\n?|\n/);
  return lines.flatMap((line, i) => {
    const rule = line.trim();
    const refusal = (reason: string): Error => invalidOption(`${path}, line ${i + 1}: ${reason}`);
    if (rule.includes('\ufffd')) throw refusal('The text is not valid UTF-8. Save the file as UTF-8.');
    if (rule === '' || rule.startsWith('#')) return [];
    // The words of the comment would be taken for key patterns.
    if (/\s#(\s|$)/.test(rule)) throw refusal('Put the comment on its own line. For the key #, write [#].');
    try {
      parseAcceptRule(rule);
    } catch (error) {
      throw refusal((error as Error).message);
    }
    return [rule];
  });
}
