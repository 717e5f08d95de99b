/** The FILTER of FT.CREATE, which decides whether a key is indexed. */
import { DEFAULT_PROFILE } from '../../../base/profiles.js';
import { SearchError } from '../search-error.js';
import { compileExpression } from './compile.js';
import { parseExpression } from './parser.js';
import { isTrue } from './value.js';

export type KeyFilter = (read: (name: string) => string | number | null | undefined) => boolean;

/** A limit on bytes rather than time, so that a replica reaches the same decision as its primary. */
const MAX_BYTES_PER_KEY = 64 * 1024 * 1024;

/** Throws a `SearchError` for invalid syntax. As in the real module, a key passes if the evaluation fails. */
export function compileFilter(source: string, profile = DEFAULT_PROFILE): KeyFilter {
  const columns = new Map<string, number>();
  let spent = 0;
  const spend = (bytes: number): void => {
    if ((spent += bytes) > MAX_BYTES_PER_KEY) throw new SearchError('The filter reads too much');
  };
  const evaluate = compileExpression(parseExpression(source, profile), {
    environment: { profile, reserve: spend, scan: spend },
    checksCalls: false,
    columnOf: (name) => columns.get(name) ?? columns.set(name, columns.size).size - 1,
    matchedTermsColumn: () => undefined,
  });
  const names = [...columns.keys()];
  return (read) => {
    spent = 0;
    try {
      return isTrue(evaluate(names.map((name) => read(name))));
    } catch (error) {
      if (error instanceof SearchError) return true;
      throw error;
    }
  };
}
