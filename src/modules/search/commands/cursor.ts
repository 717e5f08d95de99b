/** FT.CURSOR, and the pages of a cursor. */
import { wrongArity } from '../../../base/errors.js';
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { Source } from '../aggregate/columns.js';
import type { Cursor } from '../aggregate/cursors.js';
import type { AggregateResult } from '../aggregate/pipeline.js';
import { writeRows } from '../aggregate/reply.js';
import { lastRowOf, type UnreadKeys } from '../aggregate/unread.js';
import { checkArity, fail, toInteger } from '../arguments.js';
import { rowsOfKeys } from '../execution/rows.js';
import type { Budget, Scope } from '../execution/scope.js';
import { sizeOf } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';
import { type AggregatePlan, checkRowCount, createPipeline, formatOf } from './aggregate-plan.js';

export interface OpenCursor {
  readonly id: number;
  readonly cursor: Cursor;
}

const SUBCOMMANDS = ['READ', 'DEL', 'GC'];
const NO_ROWS: AggregateResult = { rows: [], progress: [0], bytes: 0 };

export function ftCursor(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const open = useCursor(search, args, reply, ownerOf(session));
  if (open === null) return;
  const { id, cursor } = open;
  if (cursor.unread !== null) loadPage(search, id, cursor, search.scopeOf(session, cursor.unread.plan.query));
  writePage(search, id, cursor, reply);
}

/**
 * Returns the cursor of READ, or else runs the subcommand and returns null. As in the real module, the ID alone finds
 * the cursor, whatever index the command names.
 */
export function useCursor(
  search: Search,
  args: readonly string[],
  reply: ReplyWriter,
  owner: string,
): OpenCursor | null {
  const isStrict = search.context.engine.profile.searchAggregateErrors;
  if (isStrict) checkSubcommand(args);
  checkArity(args, 4);
  const id = toInteger(args[3]);
  if (Number.isNaN(id)) fail('Bad cursor ID');
  const subcommand = args[1].toUpperCase();
  if (subcommand === 'READ') {
    if (isStrict && args.length > 4 && args[4].toUpperCase() !== 'COUNT') fail(`Unknown argument \`${args[4]}\``);
    const count = args.length > 4 ? toInteger(args[5] ?? '') : 0;
    if (!(count >= 0)) fail(isStrict ? `Bad value for COUNT: \`${args[5] ?? ''}\`` : 'Bad value for COUNT');
    const cursor = search.cursors.use(id, owner);
    // Dropping an index deletes its cursors, and the missing index is the better diagnosis.
    if (cursor === undefined && isStrict && search.catalog.resolve(args[2]) === undefined) search.open(args[2]);
    if (cursor === undefined) fail('Cursor not found');
    if (count > 0) cursor.count = count;
    return { id, cursor };
  }
  if (subcommand === 'DEL') {
    if (search.cursors.use(id, owner) === undefined) fail('Cursor does not exist');
    search.cursors.delete(id);
    reply.ok();
  } else if (subcommand === 'GC') reply.integer(search.cursors.expire());
  else fail('Unknown subcommand');
  return null;
}

function checkSubcommand(args: readonly string[]): void {
  checkArity(args, 2);
  const subcommand = args[1].toUpperCase();
  if (!SUBCOMMANDS.includes(subcommand)) fail(`ERR unknown subcommand '${args[1].slice(0, 128)}'. Try FT.CURSOR HELP.`);
  if (args.length < 4) fail(wrongArity(`FT.CURSOR|${subcommand}`));
}

export function ownerOf(session: Session): string {
  const user = session.node.acl.userOf(session);
  if (user === null) return '';
  if (user.others.length === 0) return `${user.name}\n${user.root.keyRules}`;
  // The key patterns of a selector count only while it allows the query.
  const rules = [user.root, ...user.others].flatMap((each) => [each.keyRules, each.commandRules, each.databaseRules]);
  return [user.name, ...rules].join('\n');
}

export function openCursor(
  search: Search,
  index: string,
  plan: AggregatePlan,
  result: AggregateResult,
  session: Session,
  unread: Cursor['unread'] = null,
): OpenCursor {
  const { cursors, shards, context } = search;
  const limit = search.limit('search-index-cursor-limit');
  cursors.expire();
  if (cursors.countOf(index) >= limit)
    fail(
      context.engine.profile.searchAggregateErrors
        ? `SEARCH_LIMIT_OVER INDEX_CURSOR_LIMIT of ${limit} has been reached for an index`
        : 'Too many cursors allocated for index',
    );
  const format = formatOf(search, plan);
  const cursor = { ...plan.cursor!, index, owner: ownerOf(session), format, result, unread, position: 0 };
  return { id: cursors.add(cursor, shards.cluster?.myId), cursor };
}

/** Opens a cursor that computes the rows of `keys` as they are read. */
export function openStream(
  search: Search,
  index: string,
  plan: AggregatePlan,
  args: readonly string[],
  keys: UnreadKeys,
  session: Session,
): OpenCursor {
  // An alias or the default dialect may change between two pages.
  const fixed = [args[0], index, args[2], 'DIALECT', String(plan.query.dialect), ...args.slice(3)];
  const settings = { 'search-min-prefix': search.limit('search-min-prefix') };
  return openCursor(search, index, plan, NO_ROWS, session, { keys, plan, args: fixed, settings });
}

/** The keys whose rows the next page still needs, or null if it is complete. */
export function wantedKeys({ unread, result, position, count }: Cursor): string[] | null {
  const missing = position + count - result.rows.length;
  return unread === null || missing <= 0 ? null : unread.keys.next(missing);
}

/** Completes the next page from this server's index. */
export function loadPage(search: Search, id: number, cursor: Cursor, scope: Scope): void {
  const { plan, keys: unread, settings } = cursor.unread!;
  search.borrowedSettings = settings;
  try {
    for (let keys = wantedKeys(cursor); keys !== null; keys = wantedKeys(cursor)) {
      const index = search.open(cursor.index);
      index.usage.count--; // a cursor is one use
      const source = rowsOfKeys(search, index, plan.query, scope, keys, unread.matchedAtWrite);
      addRows(search, { id, cursor }, keys.length, source, index.definition, scope.budget);
    }
  } finally {
    search.borrowedSettings = null;
  }
}

/** Runs the steps on the documents of the next `keyCount` unread keys. After an error, the cursor is unchanged. */
export function addRows(
  search: Search,
  { id, cursor }: OpenCursor,
  keyCount: number,
  source: Source,
  definition: IndexDefinition,
  budget: Budget,
): void {
  const { keys, plan } = cursor.unread!;
  const pipeline = createPipeline(search, definition, plan, source, budget);
  pipeline.pager.position = keys.limited;
  const added = pipeline.run();
  checkRowCount(search, keys.returned + added.rows.length);
  const { rows, progress, bytes } = cursor.result;
  const read = progress.at(-1)!;
  search.cursors.setRows(id, {
    rows: rows.concat(added.rows),
    progress: progress.slice(0, -1).concat(added.progress.map((count) => read + count)),
    bytes: bytes + added.bytes,
  });
  keys.position += keyCount;
  keys.limited = pipeline.pager.position;
  keys.returned += added.rows.length;
  keys.attempts++;
  if (keys.left === 0 || keys.limited >= lastRowOf(plan.aggregation)) cursor.unread = null;
}

/** A cursor ends with the first page that is not full, which may be an empty one. */
export function writePage(search: Search, id: number, cursor: Cursor, reply: ReplyWriter): void {
  const { result, position, count, unread } = cursor;
  const end = position + count;
  const isLast = end > result.rows.length;
  reply.arrayHeader(2);
  writeRows(reply, result, cursor.format, position, end);
  reply.integer(isLast ? 0 : id);
  if (isLast) return search.cursors.delete(id);
  cursor.position = end;
  if (unread === null) return;
  // More rows will be added, so the written ones must go.
  const rows = result.rows.slice(end);
  const progress = result.progress.slice(end).map((read) => read - result.progress[end - 1]);
  search.cursors.setRows(id, { rows, progress, bytes: rows.reduce((sum, row) => sum + sizeOf(row), 0) });
  cursor.position = unread.keys.attempts = 0;
}
