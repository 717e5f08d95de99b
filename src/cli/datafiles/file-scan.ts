/** Helpers for the commands that read one RDB or AOF file. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

/** A file that is read incrementally. `step` returns false at the end. */
interface IncrementalReader {
  step(): boolean | Promise<boolean>;
  close(): void;
}

export function fileArgument(args: readonly string[]): string {
  const [path, ...others] = args;
  if (path === undefined) throw new UsageError('missing file argument');
  if (others.length > 0) throw new UsageError(`expected one file, got the extra argument "${others[0]}"`);
  return path;
}

/**
 * Reads a file to its end and closes it. Yields to the event loop between steps, so that a closed stdout (`sextet rdb
 * FILE --csv | head`) stops the scan. Returns false if the scan stopped early.
 */
export async function scanFile(file: IncrementalReader, terminal: Terminal): Promise<boolean> {
  let more = await file.step();
  while (more && !terminal.isStdoutClosed) {
    await nextTurn();
    more = await file.step();
  }
  file.close();
  return !more;
}
