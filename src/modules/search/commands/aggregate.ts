/** FT.AGGREGATE. */
import { Slice } from '../../../base/slice.js';
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { AggregateResult } from '../aggregate/pipeline.js';
import { writeRows } from '../aggregate/reply.js';
import { UnreadKeys } from '../aggregate/unread.js';
import { checkArity } from '../arguments.js';
import { allowWarnings, takeWarnings } from '../execution/query-options.js';
import { openRows } from '../execution/rows.js';
import type { Search } from '../search.js';
import {
  type AggregatePlan,
  checkFormat,
  checkRowCount,
  createPipeline,
  formatOf,
  mayStream,
  parseAggregate,
} from './aggregate-plan.js';
import { loadPage, openCursor, openStream, writePage } from './cursor.js';

export function ftAggregate(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3);
  const plan = parseAggregate(search, args);
  const index = search.open(args[1]);
  const { definition } = index;
  checkFormat(plan, definition, reply.resp);
  if (plan.cursor === null) allowWarnings(search, plan.query, reply.resp);
  const scope = search.scopeOf(session, plan.query);
  const source = openRows(search, index, plan.query, scope);
  const pipeline = createPipeline(search, definition, plan, source, scope.budget);
  if (!mayStream(plan) || source.usesVectors || source.count() <= plan.cursor!.count)
    return replyAggregate(search, definition.name, plan, pipeline.run(), reply, session);
  const keys = new UnreadKeys(source.count(), index.writes, scope.budget);
  for (const key = new Slice(); source.next(); ) keys.add(source.keySlice(key));
  const { id, cursor } = openStream(search, definition.name, plan, args, keys, session);
  try {
    loadPage(search, id, cursor, scope);
  } catch (error) {
    search.cursors.delete(id);
    throw error;
  }
  writePage(search, id, cursor, reply);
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
  checkRowCount(search, result.rows.length);
  if (plan.cursor === null)
    return writeRows(
      reply,
      result,
      formatOf(search, plan),
      0,
      Number.POSITIVE_INFINITY,
      takeWarnings(search, plan.query),
    );
  const { id, cursor } = openCursor(search, index, plan, result, session);
  writePage(search, id, cursor, reply);
}
