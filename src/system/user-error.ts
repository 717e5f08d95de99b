/** Turns the failures of file operations into a `UserError`, and formats lists for its message. */
import { readFileSync } from 'node:fs';
import { fileText } from '../base/file-text.js';
import { asFileError } from '../server/file-error.js';
import { counted, UserError } from '../base/user-error.js';

export { counted, UserError };

export function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

/** Runs a file operation and converts a failure to a `UserError`, worded as in redis-check-aof. */
export function withFile<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw new UserError(`Cannot open file ${path}: ${asFileError(error).message}`);
  }
}

/** A CR without an LF also ends a line. */
export function readTextFile(path: string, options?: { fatal: boolean }): string {
  return withFile(path, () => fileText(readFileSync(path), options)).replace(/\r(?!\n)/g, '\n');
}

/** Returns null in place of a `UserError`, for work that must go on without the result. */
export function orNull<T>(action: () => T): T | null {
  try {
    return action();
  } catch (error) {
    if (error instanceof UserError) return null;
    throw error;
  }
}

const FEW = 8;

/** Formats the first few items of a list, one per line, followed by "and N more" if any were omitted. */
export function firstFew(list: readonly string[]): string {
  const lines = list.slice(0, FEW);
  if (list.length > FEW) lines.push(`and ${list.length - FEW} more`);
  return lines.map((line) => `  ${line}`).join('\n');
}
