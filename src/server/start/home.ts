/**
 * Runs a node created by `sextet up` in the directory of its redis.conf, regardless of the current directory.
 *
 *     ~$ sextet-server sextet-data/node-1/redis.conf      starts node-1 with its nodes.conf and its data
 *
 * A generated redis.conf omits `dir` so that the node's directory can be moved. Such a file is recognised by its first
 * line. With any other file, the server stays in the current directory unless `dir` is set, as Redis does.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { textOf } from '../../node/config/file/text.js';
import { canReadAgain } from './one-time-inputs.js';

export const GENERATED_HEADER = '# Written by "sextet up" when this cluster was made. Changes made here stay.';

/**
 * If the first argument is a generated redis.conf, changes to that file's directory. Returns the arguments with the
 * file's path relative to the new working directory.
 */
export function enterNodeDirectory(argv: readonly string[]): readonly string[] {
  const [file = '-', ...options] = argv;
  if (file.startsWith('-') || !isGenerated(file)) return argv;
  process.chdir(dirname(file));
  return [basename(file), ...options];
}

export function isGenerated(file: string): boolean {
  try {
    return canReadAgain(file) && textOf(readFileSync(file)).startsWith(GENERATED_HEADER);
  } catch {
    return false; // the configuration parser reports the error
  }
}
