/** FT.AGGREGATE and FT.CURSOR. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { Source } from '../aggregate/columns.js';
import { type Cursor, MAX_IDLE_MS } from '../aggregate/cursors.js';
import { type AggregateResult, Pipeline } from '../aggregate/pipeline.js';
import { type Aggregation, createAggregation, readStep } from '../aggregate/steps.js';
import { Arguments, checkArity, fail, OUT_OF_BOUNDS, toInteger } from '../arguments.js';
import { createQueryOptions, type QueryOptions, readQueryOption } from '../execution/query-options.js';
import { openRows } from '../execution/rows.js';
import type { Budget } from '../execution/scope.js';
import { isList, toText, type Value } from '../expression/value.js';
import type { IndexDefinition } from '../schema/definition.js';
import { UNLIMITED } from '../schema/settings.js';
import type { Search } from '../search.js';

export interface AggregatePlan {
  readonly query: QueryOptions;
  readonly aggregation: Aggregation;
  cursor: { count: number; maxIdleMs: number } | null;
}

const DEFAULT_CURSOR_COUNT = 1000;

export function ftAggregate(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3);
  const plan = parseAggregate(search, args);
  const index = search.open(args[1]);
  const scope = search.scopeOf(session, plan.query);
  const source = openRows(search, index, plan.query, scope);
  const result = createPipeline(search, index.definition, plan.aggregation, source, scope.budget).run();
  replyAggregate(search, index.definition.name, plan, result, reply, session);
}

export function parseAggregate(search: Search, args: readonly string[]): AggregatePlan {
  const query = createQueryOptions(search, args[2]);
  const plan: AggregatePlan = { query, aggregation: createAggregation(), cursor: null };
  const limit = search.limit('search-max-aggregate-results');
  const maxCount = limit === UNLIMITED ? Number.POSITIVE_INFINITY : limit;
  const reader = new Arguments(args, 3);
  while (!reader.done) {
    if (readStep(reader, plan.aggregation, maxCount) || readQueryOption(reader, query)) continue;
    if (reader.accept('WITHCURSOR')) plan.cursor = readCursorOptions(reader);
    // These choose how the real module executes a query, and do not change the rows.
    else if (!reader.accept('WITHCOUNT') && !reader.accept('WITHOUTCOUNT'))
      fail(`Unknown argument \`${args[reader.at]}\` at position ${reader.at - 2} for <main>`);
  }
  if (query.expand) fail('FORMAT EXPAND is not supported in FT.AGGREGATE');
  if (plan.cursor !== null && search.profiler !== null) fail('FT.PROFILE does not support cursor');
  return plan;
}

export function createPipeline(
  search: Search,
  definition: IndexDefinition,
  aggregation: Aggregation,
  source: Source,
  budget: Budget,
): Pipeline {
  return new Pipeline(aggregation, source, {
    definition,
    budget,
    random: () => search.context.host.random(),
    profiler: search.profiler,
  });
}

/** Writes the rows, or opens a cursor and writes the first of them. */
export function replyAggregate(
  search: Search,
  index: string,
  plan: AggregatePlan,
  result: AggregateResult,
  reply: ReplyWriter,
  session: Session,
): void {
  const limit = search.limit('search-max-aggregate-results');
  if (result.rows.length > limit) fail(`The result has more than ${limit} rows (search-max-aggregate-results)`);
  if (plan.cursor === null) return writeRows(reply, result, 0, result.rows.length);
  const cursor = { ...plan.cursor, index, owner: ownerOf(session), result, position: 0 };
  writeBatch(search, search.cursors.add(cursor, search.shards.cluster?.myId), cursor, reply);
}

/** As in the real module, the ID alone finds the cursor, whatever index the command names. */
export function ftCursor(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  useCursor(search, args, reply, ownerOf(session));
}

export function useCursor(search: Search, args: readonly string[], reply: ReplyWriter, owner: string): void {
  checkArity(args, 4);
  const id = toInteger(args[3]);
  if (Number.isNaN(id)) fail('Bad cursor ID');
  const subcommand = args[1].toUpperCase();
  if (subcommand === 'READ') {
    const count = args.length > 4 ? toInteger(args[5] ?? '') : 0;
    if (!(count >= 0)) fail('Bad value for COUNT');
    const cursor = search.cursors.use(id, owner) ?? fail('Cursor not found');
    if (count > 0) cursor.count = count;
    writeBatch(search, id, cursor, reply);
  } else if (subcommand === 'DEL') {
    if (search.cursors.use(id, owner) === undefined) fail('Cursor does not exist');
    search.cursors.delete(id);
    reply.ok();
  } else if (subcommand === 'GC') reply.integer(search.cursors.expire());
  else fail('Unknown subcommand');
}

export function readCursorOptions(reader: Arguments): AggregatePlan['cursor'] {
  const positive = (option: string): number =>
    reader.unsigned(option) || fail(`Bad arguments for ${option}: ${OUT_OF_BOUNDS}`);
  const options = { count: DEFAULT_CURSOR_COUNT, maxIdleMs: MAX_IDLE_MS };
  for (;;) {
    if (reader.accept('COUNT')) options.count = positive('COUNT');
    else if (reader.accept('MAXIDLE')) options.maxIdleMs = Math.min(positive('MAXIDLE'), MAX_IDLE_MS);
    else return options;
  }
}

export function ownerOf(session: Session): string {
  const user = session.node.acl.userOf(session);
  return user === null ? '' : [user.name, ...[user.root, ...user.others].map(({ keyRules }) => keyRules)].join('\n');
}

/** A cursor ends with the first batch that is not full, which may be an empty one. */
function writeBatch(search: Search, id: number, cursor: Cursor, reply: ReplyWriter): void {
  const { result, position, count } = cursor;
  const isLast = position + count > result.rows.length;
  cursor.position = Math.min(position + count, result.rows.length);
  reply.arrayHeader(2);
  writeRows(reply, result, position, cursor.position);
  reply.integer(isLast ? 0 : id);
  if (isLast) search.cursors.delete(id);
}

function writeRows(reply: ReplyWriter, { rows, progress }: AggregateResult, start: number, end: number): void {
  const total = progress[start] - (start === 0 ? 0 : progress[start - 1]);
  if (reply.resp === 2) {
    reply.arrayHeader(1 + end - start);
    reply.integer(total);
    for (let i = start; i < end; i++) writeField(reply, rows[i]);
    return;
  }
  reply.raw(`%5\r\n+attributes\r\n*0\r\n+total_results\r\n:${total}\r\n+format\r\n+STRING\r\n+results\r\n`);
  reply.arrayHeader(end - start);
  for (let i = start; i < end; i++) {
    reply.raw('%2\r\n+extra_attributes\r\n');
    reply.mapHeader(rows[i].length / 2);
    for (const field of rows[i]) writeField(reply, field);
    reply.raw('+values\r\n*0\r\n');
  }
  reply.raw('+warning\r\n*0\r\n');
}

export function writeField(reply: ReplyWriter, value: Value): void {
  if (value === null) return reply.nil();
  if (!isList(value)) return reply.bulkText(toText(value));
  reply.arrayHeader(value.length);
  for (const element of value) writeField(reply, element);
}
