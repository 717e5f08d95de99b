/** What a query gets above `maxmemory`, by `search-on-oom`. In a cluster, the node that gets the command decides. */
import type { ReplyWriter } from '../../../resp/writer.js';
import { writeRows } from '../aggregate/reply.js';
import { fail } from '../arguments.js';
import { writeHybridRows } from '../hybrid/command.js';
import { record, simple } from '../reply-value.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { parseAggregate } from './aggregate-plan.js';
import { createProfiler, parseProfile, replyProfile } from './profile.js';
import { parseSearch } from './search-plan.js';

const WARNING = 'Coordinator failed to execute the query due to insufficient memory';
const NO_ROWS = { rows: [], progress: [0], bytes: 0 };

/** Returns true if the query must not run, and has got an empty reply. */
export function skipsQuery(search: Search, name: string, args: readonly string[], reply: ReplyWriter): boolean {
  const { node, setting } = search.context;
  if (node.config.maxmemory === 0 || !node.checks.wasOutOfMemory) return false;
  const policy = setting('search-on-oom');
  if (policy === 'ignore') return false;
  if (policy === 'fail') fail('Not enough memory available to execute the query');
  if (name === 'ft.profile') writeEmptyProfile(search, args, reply);
  else writeEmpty(search, name.slice('ft.'.length).toUpperCase(), args, reply);
  search.usage.oomWarnings++;
  return true;
}

function writeEmptyProfile(search: Search, args: readonly string[], reply: ReplyWriter): void {
  const request = parseProfile(search, args);
  const profiler = createProfiler(search, request, reply.resp);
  profiler.warnings.add(WARNING);
  replyProfile(
    reply,
    // Search 8 pairs this result with its profile even for FT.HYBRID.
    { ...request, command: 'SEARCH' },
    () => writeEmpty(search, request.command, request.queryArgs, reply),
    () => (request.isNewer ? record({ Shards: [profiler.report()], Coordinator: record({}) }) : profiler.report()),
  );
}

/** Without results, the replies of FT.SEARCH and FT.AGGREGATE are the same. */
function writeEmpty(search: Search, command: string, args: readonly string[], reply: ReplyWriter): void {
  if (command === 'HYBRID') return writeHybridRows(reply, NO_ROWS, [simple(WARNING)], 0);
  const { expand, hasCursor } = layoutOf(search, command, args);
  if (hasCursor) reply.arrayHeader(2);
  const format = { expand, noContent: true, withScores: false, withSortKeys: false, countsAtEnd: [] };
  writeRows(reply, NO_ROWS, format, 0, 0, [WARNING]);
  if (hasCursor) reply.integer(0);
}

/** As in Search 8, a query that does not run is not checked either, except for the format of its reply. */
function layoutOf(search: Search, command: string, args: readonly string[]): { expand: boolean; hasCursor: boolean } {
  try {
    if (command === 'SEARCH') return { expand: parseSearch(search, args).query.expand, hasCursor: false };
    const { query, cursor } = parseAggregate(search, args);
    return { expand: query.expand, hasCursor: cursor !== null };
  } catch (error) {
    if (!(error instanceof SearchError) || error.message.startsWith('FORMAT ')) throw error;
    return { expand: false, hasCursor: args.slice(3).some((arg) => arg.toUpperCase() === 'WITHCURSOR') };
  }
}
