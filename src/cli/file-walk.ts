/**
 * Commands that look through a file: they find it, and read all of it as long as there is a reader for their output.
 *
 *   step ▸ let others have their turn ▸ step ▸ …        until the file ends, or the reader is gone
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type CliOptions, UsageError } from './arguments.js';
import type { Terminal } from './terminal.js';

/** A file that is looked through in steps. */
interface Steps {
  step(): boolean | Promise<boolean>;
  close(): void;
}

export function fileOf({ words }: CliOptions): string {
  const [path, ...others] = words;
  if (path === undefined) throw new UsageError('it needs the name of a file');
  if (others.length > 0) throw new UsageError(`one file at a time, not also "${others[0]}"`);
  return path;
}

/**
 * Looks through a file step by step. Between two steps it is noticed if the reader of our output has gone (`sextet rdb
 * FILE --csv | head`). False if the rest of the file was left out: then nothing can be said about it.
 */
export async function walk(file: Steps, terminal: Terminal): Promise<boolean> {
  let more = await file.step();
  while (more && !terminal.isGone) {
    await nextTurn();
    more = await file.step();
  }
  file.close();
  return !more;
}
