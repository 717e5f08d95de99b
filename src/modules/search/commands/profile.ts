/** FT.PROFILE. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { errorText } from '../error-texts.js';
import { Profiler } from '../execution/profiler.js';
import { ftHybrid } from '../hybrid/command.js';
import { type ReplyValue, record, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { ftAggregate } from './aggregate.js';
import { ftSearch } from './search.js';

const COMMANDS = { SEARCH: ftSearch, AGGREGATE: ftAggregate, HYBRID: ftHybrid };
const TIMEOUT = 'Timeout limit was reached';

export interface ProfileRequest {
  readonly command: keyof typeof COMMANDS;
  readonly isLimited: boolean;
  /** Whether the reply has the layout of Search 8. FT.HYBRID has no other. */
  readonly isNewer: boolean;
  readonly queryArgs: string[];
}

export function ftProfile(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const request = parseProfile(search, args);
  const { command, isNewer, queryArgs } = request;
  const profiler = createProfiler(search, request, reply.resp);
  const writeResult = (): void => {
    const mark = reply.mark();
    try {
      COMMANDS[command](search, queryArgs, reply, session);
    } catch (error) {
      if (!(error instanceof SearchError && error.message === TIMEOUT) || !isNewer || command === 'HYBRID') throw error;
      // The profile of a slow query is worth most, so the error only replaces the result.
      reply.dropFrom(mark);
      reply.error(errorText(session.node.profile, error.message, args));
      profiler.warnings.add(TIMEOUT);
    }
  };
  const report = (): ReplyValue => {
    if (!isNewer) return profiler.report();
    return record({
      Shards: [profiler.report()],
      Coordinator: command === 'HYBRID' ? profiler.coordinatorReport() : record({}),
    });
  };
  search.profiler = profiler;
  try {
    replyProfile(reply, request, writeResult, report);
  } finally {
    search.profiler = null;
  }
}

export function createProfiler(
  search: Search,
  { isLimited, isNewer }: Pick<ProfileRequest, 'isLimited' | 'isNewer'>,
  resp: number,
): Profiler {
  const showsTimes = Boolean(search.setting('search-_print-profile-clock'));
  return new Profiler(search.context.host, { isLimited, isNewer, resp, showsTimes });
}

export function parseProfile(search: Search, args: readonly string[]): ProfileRequest {
  checkArity(args, 5);
  const { searchProfileByShard } = search.context.engine.profile;
  const command = args[2].toUpperCase() as ProfileRequest['command'];
  if (!Object.hasOwn(COMMANDS, command)) {
    if (searchProfileByShard && search.catalog.resolve(args[1]) === undefined) search.open(args[1]);
    fail(
      searchProfileByShard ? 'No `SEARCH`, `AGGREGATE`, or `HYBRID` provided' : 'No `SEARCH` or `AGGREGATE` provided',
    );
  }
  const reader = new Arguments(args, 3);
  const isLimited = reader.accept('LIMITED');
  if (!reader.accept('QUERY')) fail('The QUERY keyword is expected');
  const isNewer = searchProfileByShard || command === 'HYBRID';
  return { command, isLimited, isNewer, queryArgs: [args[0], args[1], ...args.slice(reader.at)] };
}

export function replyProfile(
  reply: ReplyWriter,
  { command, isNewer }: ProfileRequest,
  writeResult: () => void,
  report: () => ReplyValue,
): void {
  const mark = reply.mark();
  writeResult();
  const result = reply.takeFrom(mark);
  const isMap = reply.resp === 3;
  // The profile either becomes one more member of the result, or is paired with it.
  const extendsResult = command === 'HYBRID' || (isMap && !isNewer);
  const header = extendsResult ? result.toString('latin1', 0, result.indexOf('\n') + 1) : '';
  const size = extendsResult ? Number(header.slice(1)) + 1 : 2;
  if (isMap) reply.mapHeader(size);
  else reply.arrayHeader(size);
  if (isMap && !extendsResult) reply.simple('Results');
  reply.rawBytes(result.subarray(header.length));
  if (isMap) reply.simple(isNewer ? 'Profile' : 'profile');
  writeValue(reply, report());
}
