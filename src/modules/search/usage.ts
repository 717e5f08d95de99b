/** The counters of Search in INFO. They start at 0 with the server, and outlast the indexes. */
import type { FieldType } from './schema/definition.js';

export const ERROR_KINDS = ['syntax', 'arguments', 'timeout', 'oom'] as const;
type ErrorKind = (typeof ERROR_KINDS)[number];

/** By the code that the error has in Search 8. */
const KIND_OF_CODE: ReadonlyMap<string, ErrorKind> = new Map([
  ['SEARCH_SYNTAX', 'syntax'],
  ['SEARCH_PARSE_ARGS', 'arguments'],
  ['SEARCH_ADD_ARGS', 'arguments'],
  ['SEARCH_ARG_UNRECOGNIZED', 'arguments'],
  ['SEARCH_TIMEOUT', 'timeout'],
  ['SEARCH_OUT_OF_MEMORY', 'oom'],
  ['OOM', 'oom'],
]);

/** The commands that run a query, or continue one. */
export const QUERY_COMMANDS = new Set(['ft.search', 'ft.aggregate', 'ft.hybrid', 'ft.profile', 'ft.cursor']);

export class Usage {
  queries = 0;
  /** The queries, and the commands on their cursors. */
  commands = 0;
  queryMs = 0;
  readonly errors: Record<ErrorKind, number> = { syntax: 0, arguments: 0, timeout: 0, oom: 0 };
  /** The replies that warned of a pattern with too many terms. */
  expansionWarnings = 0;
  /** The queries that `search-on-oom return` answered without results. */
  oomWarnings = 0;
  /** The fields that were indexed with a value. For TEXT, the terms that were added to an index. */
  readonly indexed: Record<FieldType, number> = { TEXT: 0, TAG: 0, NUMERIC: 0, GEO: 0, GEOSHAPE: 0, VECTOR: 0 };

  answered(command: string, ms: number): void {
    this.commands++;
    this.queryMs += ms;
    if (command !== 'ft.cursor') this.queries++;
  }

  failed(error: string): void {
    const kind = KIND_OF_CODE.get(error.split(' ', 1)[0]);
    if (kind !== undefined) this.errors[kind]++;
  }
}
