/** FT.PROFILE. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { Profiler } from '../execution/profiler.js';
import { writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { ftAggregate } from './aggregate.js';
import type { SearchHandler } from './handler.js';
import { ftSearch } from './search.js';

const COMMANDS = new Map<string, SearchHandler>([
  ['SEARCH', ftSearch],
  ['AGGREGATE', ftAggregate],
]);

export function ftProfile(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 5);
  const run = COMMANDS.get(args[2].toUpperCase()) ?? fail('No `SEARCH` or `AGGREGATE` provided');
  const reader = new Arguments(args, 3);
  const profiler = new Profiler(search.context.host, reader.accept('LIMITED'), reply.resp);
  if (!reader.accept('QUERY')) fail('The QUERY keyword is expected');
  const mark = reply.mark();
  search.profiler = profiler;
  try {
    run(search, [args[0], args[1], ...args.slice(reader.at)], reply, session);
  } finally {
    search.profiler = null;
  }
  const result = reply.takeFrom(mark);
  // A map gets the profile as one more member. Any other reply is paired with it.
  const header = result[0] === '%'.charCodeAt(0) ? result.toString('latin1', 0, result.indexOf('\n') + 1) : null;
  if (header === null) reply.arrayHeader(2);
  else reply.mapHeader(Number(header.slice(1)) + 1);
  reply.rawBytes(result.subarray(header?.length));
  if (header !== null) reply.simple('profile');
  writeValue(reply, profiler.report());
}
