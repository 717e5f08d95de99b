/**
 * Makes a `sextet up` node run in the directory of its redis.conf, wherever it is started from.
 *
 *     ~$ sextet-server sextet-data/node-1/redis.conf      starts node-1 with its nodes.conf and its data
 *
 * A generated file has no `dir`, so that its directory can be moved, and is recognised by its first line. With any
 * other file the server stays in the working directory unless `dir` is set, as Redis does.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { textOf } from '../../node/config/file/text.js';

export const GENERATED_HEADER = '# Written by "sextet up" when this cluster was made. Changes made here stay.';

/** Changes to the directory of a generated redis.conf and returns the arguments with its path adjusted. */
export function enterNodeDirectory(argv: readonly string[]): readonly string[] {
  const [file = '-', ...options] = argv;
  if (file.startsWith('-') || !isGenerated(file)) return argv;
  process.chdir(dirname(file));
  return [basename(file), ...options];
}

function isGenerated(file: string): boolean {
  try {
    return textOf(readFileSync(file)).startsWith(GENERATED_HEADER);
  } catch {
    return false; // the configuration parser reports the error
  }
}
