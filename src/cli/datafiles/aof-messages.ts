/**
 * Formats AOF corruption errors, with the phrases of redis-check-aof that the official suites look for.
 *
 *   0x              1f: Expected \r\n, got: 6162          the offset, then the error
 */
import type { AofError } from '../../datafiles/aof-file.js';
import { printableBytes } from '../../terminal/key-text.js';

/** C's LONG_MAX, which `strtol` returns on overflow. */
const LONG_MAX = 0x7fff_ffff_ffff_ffffn;

const NO_EXEC = 'The file ends inside a transaction';

export interface AofFileInfo {
  readonly name: string;
  readonly path: string;
  /** True if the file ends inside a transaction. */
  readonly isInMulti: boolean;
}

/**
 * Returns the error message for a corrupt AOF. Returns null if the file ends just before an argument, because
 * redis-check-aof prints no error in that case, only the length of the valid prefix.
 */
export function describeCorruption(corruption: AofError, part: AofFileInfo): string | null {
  if (corruption.why === 'no-record') return `AOF ${part.name} format error`;
  const message = messageFor(corruption, part);
  return message === null ? null : `0x${corruption.at.toString(16).padStart(16)}: ${message}`;
}

function messageFor(
  corruption: Exclude<AofError, { why: 'no-record' }>,
  { path, isInMulti }: AofFileInfo,
): string | null {
  switch (corruption.why) {
    case 'truncated':
      return truncationMessage(corruption, isInMulti);
    case 'wrong-prefix':
      return `Expected prefix '$', got: '${printableBytes(String.fromCharCode(corruption.found))}'`;
    case 'no-line-end':
      return lineEndMessage(corruption.found);
    case 'wrong-length':
      return `Expected to read string of ${integer(corruption.stated)} bytes: no argument can have that length`;
    case 'wrong-count':
      return `Expected an argument count of at least 1, got ${integer(corruption.stated)}`;
    case 'nested-multi':
      return `Unexpected MULTI in AOF ${path}`;
    case 'stray-exec':
      return `Unexpected EXEC in AOF ${path}`;
  }
}

function truncationMessage(corruption: Extract<AofError, { why: 'truncated' }>, isInMulti: boolean): string | null {
  switch (corruption.missing) {
    case 'exec':
      return NO_EXEC;
    case 'annotation':
      return 'Reached EOF before the end of an annotation';
    case 'bytes':
      return `Expected to read ${corruption.expected} bytes, got ${corruption.got} bytes`;
    case 'line':
      if (corruption.found !== null) return lineEndMessage(corruption.found);
      return isInMulti ? NO_EXEC : null; // redis-check-aof prints nothing for EOF between two lines
  }
}

function lineEndMessage(found: readonly [number, number]): string {
  return `Expected \\r\\n, got: ${found.map(signedHex).join('')}`;
}

/** Formats a byte as `printf("%02x")` formats a signed char: values of 0x80 and above are sign-extended to 32 bits. */
function signedHex(byte: number): string {
  return byte < 0x80 ? byte.toString(16).padStart(2, '0') : `ffffff${byte.toString(16)}`;
}

function integer(stated: number): string {
  return Math.abs(stated) > Number(LONG_MAX) ? `${LONG_MAX}` : `${BigInt(stated)}`;
}
