/** FT.EXPLAIN and FT.EXPLAINCLI. */
import type { ReplyWriter } from '../../../resp/writer.js';
import { oneLine } from '../../scanning.js';
import { checkArity, fail } from '../arguments.js';
import { prepareQuery, type QueryOptions } from '../execution/query-options.js';
import { explainQuery } from '../query/explain.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { parseAggregate } from './aggregate-plan.js';
import { parseSearch } from './search-plan.js';

const MAX_EXPLANATION_MIB = 32;

export function ftExplain(search: Search, args: readonly string[], reply: ReplyWriter): void {
  reply.bulkText(explain(search, args).join('\n'));
}

export function ftExplainCli(search: Search, args: readonly string[], reply: ReplyWriter): void {
  const lines = explain(search, args);
  reply.arrayHeader(lines.length);
  // A parameter can contain a line break, which would end a simple string.
  for (const line of lines) reply.simple(oneLine(line));
}

/** The last line is empty. */
function explain(search: Search, args: readonly string[]): string[] {
  checkArity(args, 3);
  // The real module does not show INFIELDS.
  const options = { ...queryOptions(search, args), inFields: null };
  const lines: string[] = [];
  let bytes = 0;
  const print = (line: string): void => {
    bytes += line.length;
    if (bytes > MAX_EXPLANATION_MIB * 2 ** 20) fail(`The explanation is longer than ${MAX_EXPLANATION_MIB} MiB`);
    lines.push(line);
  };
  const index = search.open(args[1]);
  const { dialects } = index.usage;
  const root = prepareQuery(search, index, options);
  index.usage.dialects = dialects; // an explanation is no use of its dialect
  if (options.inKeys !== null && search.context.engine.profile.searchExplainsKeys) {
    print('INTERSECT {');
    // Search 8 prints its internal numbers of the documents.
    print(`  IDS {${options.inKeys.join(',')}}`);
    explainQuery(root, print, '  ');
    print('}');
  } else explainQuery(root, print);
  return [...lines, ''];
}

/** Clients pass the arguments of either FT.SEARCH or FT.AGGREGATE. */
function queryOptions(search: Search, args: readonly string[]): QueryOptions {
  try {
    return parseSearch(search, args).query;
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    return parseAggregate(search, args).query;
  }
}
