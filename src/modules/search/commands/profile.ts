/** FT.PROFILE. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { Profiler } from '../execution/profiler.js';
import { type ReplyValue, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { ftAggregate } from './aggregate.js';
import type { SearchHandler } from './handler.js';
import { ftSearch } from './search.js';

const COMMANDS = new Map<string, SearchHandler>([
  ['SEARCH', ftSearch],
  ['AGGREGATE', ftAggregate],
]);

export function ftProfile(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const { command, isLimited, queryArgs } = parseProfile(args);
  const profiler = new Profiler(search.context.host, isLimited, reply.resp);
  search.profiler = profiler;
  try {
    replyProfile(
      reply,
      () => COMMANDS.get(command)!(search, queryArgs, reply, session),
      () => profiler.report(),
    );
  } finally {
    search.profiler = null;
  }
}

export function parseProfile(args: readonly string[]): { command: string; isLimited: boolean; queryArgs: string[] } {
  checkArity(args, 5);
  const command = args[2].toUpperCase();
  if (!COMMANDS.has(command)) fail('No `SEARCH` or `AGGREGATE` provided');
  const reader = new Arguments(args, 3);
  const isLimited = reader.accept('LIMITED');
  if (!reader.accept('QUERY')) fail('The QUERY keyword is expected');
  return { command, isLimited, queryArgs: [args[0], args[1], ...args.slice(reader.at)] };
}

export function replyProfile(reply: ReplyWriter, writeResult: () => void, report: () => ReplyValue): void {
  const mark = reply.mark();
  writeResult();
  const result = reply.takeFrom(mark);
  // A map gets the profile as one more member. Any other reply is paired with it.
  const header = result[0] === '%'.charCodeAt(0) ? result.toString('latin1', 0, result.indexOf('\n') + 1) : null;
  if (header === null) reply.arrayHeader(2);
  else reply.mapHeader(Number(header.slice(1)) + 1);
  reply.rawBytes(result.subarray(header?.length));
  if (header !== null) reply.simple('profile');
  writeValue(reply, report());
}
