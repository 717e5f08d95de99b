/** Reads the warnings that a development server appends to its log. The server has no terminal of its own. */
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { realInterval } from '../../server/real-timers.js';
import { isCode } from '../../system/user-error.js';

const POLL_INTERVAL_MS = 500;
const MAX_READ_BYTES = 64 * 1024;
/** Matches `4711:M 27 Dec 2026 15:00:00.000 # message`. */
const WARNING = /^\d+:[MS] [\w :.]+ # (.*)$/gm;

/** Returns a function that reads the remaining lines and stops. */
export function followWarnings(path: string, onWarning: (message: string) => void): () => void {
  let offset = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  const poll = (): void => {
    const { text, size } = readFrom(path, offset);
    offset = size;
    for (const [, message = ''] of text.matchAll(WARNING)) onWarning(message);
  };
  const timer = realInterval(POLL_INTERVAL_MS, poll);
  process.once('beforeExit', poll); // a short script may end before the first poll
  return () => {
    process.off('beforeExit', poll);
    timer.cancel();
    poll();
  };
}

function readFrom(path: string, offset: number): { text: string; size: number } {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { size } = fstatSync(file);
    const start = Math.max(size < offset ? 0 : offset, size - MAX_READ_BYTES);
    const bytes = Buffer.alloc(size - start);
    return { text: bytes.toString('utf8', 0, readSync(file, bytes, 0, bytes.length, start)), size };
  } catch (error) {
    // An exception in a timer would end the application. The next poll tries again.
    return { text: '', size: isCode(error, 'ENOENT') ? 0 : offset };
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
