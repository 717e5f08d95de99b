/** Connects the handlers of Search, which take strings and throw their errors, to the command table. */
import { latin1Of } from '../../../base/bytes.js';
import { ERRORS } from '../../../base/errors.js';
import type { Handler, Session } from '../../../commands/handler.js';
import { FLAG } from '../../../commands/row.js';
import type { Database } from '../../../keyspace/database.js';
import { MAX_TEXT_BYTES, type Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { instanceOf } from '../../module.js';
import { fail } from '../arguments.js';
import { errorText } from '../error-texts.js';
import { NO_KEYS } from '../execution/scope.js';
import { SHORT_TEXT, sliceOf } from '../index/key-reader.js';
import { MAX_QUERY_TOKENS } from '../query/lexer.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { QUERY_COMMANDS } from '../usage.js';
import { IndexNotReady, NO_COMMAND } from '../waiting-queries.js';
import { skipsQuery } from './out-of-memory.js';
import { checkCommand } from './permissions.js';

/** `args` are byte strings, starting with the name of the command. */
export type SearchHandler = (search: Search, args: string[], reply: ReplyWriter, session: Session) => void;

const MAX_ARGUMENTS = 1 << 20;
const SMALL_BYTES = 8192;
/** The heap that an argument, or a word of a query with its expansions, can take. */
const OBJECT_BYTES = 640;
const NO_DATABASE = 'NOPERM No permissions to access database 0, which has the indexes';
const TOO_LARGE = `ERR a Search command is limited to ${MAX_ARGUMENTS} arguments and ${MAX_TEXT_BYTES >> 20} MiB`;

export function handler(run: SearchHandler): Handler {
  return (request, reply, db, session) => {
    if (request.argc > MAX_ARGUMENTS || request.totalBytes() > MAX_TEXT_BYTES) return reply.error(TOO_LARGE);
    if (!session.fromPrimary && !fitsHeap(request, db, session)) return reply.error(ERRORS.HEAP_FULL);
    const args: string[] = [];
    const { buf, off, len } = request;
    for (let i = 0; i < request.argc; i++)
      args.push(len[i] <= SHORT_TEXT ? latin1Of(buf, off[i], len[i]) : request.text(i));
    execute({ search: instanceOf<Search>(db, 'search'), run, args, request, session }, reply, true);
  };
}

interface Call {
  readonly search: Search;
  readonly run: SearchHandler;
  readonly args: string[];
  readonly request: Request;
  readonly session: Session;
}

/** A query that has waited for its index comes here a second time, and is checked again. */
function execute(call: Call, reply: ReplyWriter, isFirst: boolean): void {
  const { search, run, args, request, session } = call;
  const { context, shards, usage } = search;
  const { name, flags } = session.node.table.commands[request.command]!;
  const isQuery = QUERY_COMMANDS.has(name);
  const mayBlock = isFirst && !session.inExec && !session.isScript && !session.fromPrimary;
  const mayWait = mayBlock && (flags & FLAG.READONLY) !== 0;
  const mark = reply.mark();
  const startedAt = isQuery ? context.host.monotonicMs() : 0;
  search.mayRead = context.keyPermission(request, session, 0);
  search.command = { args, mayWait };
  try {
    if (search.mayRead !== null) checkAccess(search, args, request, session);
    if (isQuery && name !== 'ft.cursor' && skipsQuery(search, name, args, reply)) return;
    if (!isFirst && shards.isNeeded(session)) fail('TRYAGAIN Slots have moved while the query waited for its index');
    if (shards.cluster === null || session.fromPrimary) run(search, args, reply, session);
    else if (search.cluster.run(run, args, request, reply, session) === 'blocked') return;
    if (isQuery) usage.answered(name, context.host.monotonicMs() - startedAt);
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    reply.dropFrom(mark);
    if (mayWait && error instanceof IndexNotReady) {
      const later = { ...call, request: request.copy() };
      return search.waiting.add(request, session, error, (out) => execute(later, out, false));
    }
    const text = errorText(session.node.profile, error.message, args);
    if (isQuery) usage.failed(text);
    reply.error(text);
  } finally {
    search.mayRead = NO_KEYS;
    search.command = NO_COMMAND;
  }
}

/** The dispatcher has checked the selected database, but all indexes are in database 0. */
function checkAccess(search: Search, args: readonly string[], request: Request, session: Session): void {
  const { acl, table } = session.node;
  const { name, flags } = table.commands[request.command]!;
  if ((flags & FLAG.ADMIN) !== 0) return;
  if (acl.selectorsAllowing(request, session, 0).length === 0) fail(NO_DATABASE);
  checkCommand(search, name, args, search.shards.readableBy(request, session));
}

/** A definition stays on the heap, and a long query becomes a large tree. */
function fitsHeap(request: Request, db: Database, { node }: Session): boolean {
  const bytes = request.totalBytes();
  if (bytes < SMALL_BYTES && (node.table.flags[request.command] & FLAG.DENYOOM) === 0) return true;
  const objects = Math.max(request.argc, Math.min(bytes / 2, MAX_QUERY_TOKENS));
  return instanceOf<Search>(db, 'search').context.hasHeap(4 * bytes + objects * OBJECT_BYTES);
}

/** Counts a change, and sends `command` with the arguments after `args[0]` to the replicas and the AOF. */
export function propagate({ context: { engine } }: Search, command: string, args: readonly string[]): void {
  engine.dirty++;
  const builder = engine.changes?.instead(0, args.length).text(command);
  for (const arg of args.slice(1)) builder?.slice(sliceOf(arg));
}

/** Whether the command is a form for replicas, such as FT._CREATEIFNX, which succeeds if there is nothing to do. */
export function isConditional(args: readonly string[]): boolean {
  return ['IFX', 'IFNX'].some((suffix) => args[0].toUpperCase().endsWith(suffix));
}
