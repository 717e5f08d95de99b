/**
 * ZRANGE, its legacy variants, and ZRANGESTORE.
 *
 *   ZRANGE key low high [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]
 *
 *   ZREVRANGE = REV · ZRANGEBYSCORE = BYSCORE · ZREVRANGEBYSCORE = BYSCORE REV · ZRANGEBYLEX = BYLEX · …
 *
 * Every query is converted to a start rank, a member count and a direction. With REV, the client gives the upper score
 * or lex bound first, and ranks count from the end.
 *
 * ZRANGE is a HOT path (benchmark: ZRANGEBYSCORE).
 */
import { ERRORS } from '../../base/errors.js';
import type { Slice } from '../../base/slice.js';
import { NONE, TYPE_ZSET, WRONG, ZSET_LISTPACK } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { type Side, LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Session } from '../handler.js';
import { checkBounds, type By, locate, Range } from './bounds.js';
import { buildSortedSet } from './combine.js';

/** The range settings implied by a command's name. A null field is determined by the command's options. */
interface Form {
  /** The argument index of the key. The bounds follow it. */
  readonly key: number;
  readonly by: By | null;
  readonly towards: Side | null;
}

// biome-ignore format: a table
const FORMS = {
  zrange:           { key: 1, by: null,    towards: null  },
  zrangestore:      { key: 2, by: null,    towards: null  },
  zrevrange:        { key: 1, by: 'rank',  towards: LEFT  },
  zrangebyscore:    { key: 1, by: 'score', towards: RIGHT },
  zrevrangebyscore: { key: 1, by: 'score', towards: LEFT  },
  zrangebylex:      { key: 1, by: 'name',  towards: RIGHT },
  zrevrangebylex:   { key: 1, by: 'name',  towards: LEFT  },
} as const satisfies Readonly<Record<string, Form>>;

/** A range query. It holds the parsed options and, after the key lookup, the start rank and the number of members. */
class RangeQuery extends Range {
  withScores = false;
  offset = 0;
  /** The LIMIT count. Negative means no limit. */
  limit = -1;
  start = 0;
  n = 0;
}

/** A scratch query shared by the commands in this file. It is valid only until the current command returns. */
const query = new RangeQuery();

export function zrange(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrange);
}

export function zrevrange(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrevrange);
}

export function zrangebyscore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrangebyscore);
}

export function zrevrangebyscore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrevrangebyscore);
}

export function zrangebylex(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrangebylex);
}

export function zrevrangebylex(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zrevrangebylex);
}

function writeResult(request: Request, reply: ReplyWriter, db: Database, session: Session, form: Form): void {
  if (!readQuery(request, form, reply, session)) return;
  const e = db.lookupOf(request, form.key, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.arrayHeader(0);
  locateQuery(request, db, e);
  const { n, withScores, towards } = query;
  reply.arrayHeader(withScores && reply.resp === 2 ? n * 2 : n);
  if (n === 0) return;
  const isNested = withScores && reply.resp === 3;
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const { member } = cursor;
  sortedSets.seek(e, query.start, cursor, withScores);
  for (let left = n; ; ) {
    if (isNested) reply.arrayHeader(2);
    reply.bulk(member.u8, member.view, member.off, member.len);
    if (withScores) reply.double(cursor.score);
    if (--left === 0) return;
    sortedSets.step(cursor, towards);
  }
}

/** ZRANGESTORE destination source low high … */
export function zrangestore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (!readQuery(request, FORMS.zrangestore, reply, session)) return;
  const e = db.lookupOf(request, 2, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e !== NONE) locateQuery(request, db, e);
  const packed = countPacked(db, e);
  const result = packed === query.n ? copyToListpack(db, e) : copyToTree(db, e, packed);
  reply.integer(db.store(result, request, 1, EVENT.zrangestore));
}

/**
 * Counts the members of the range that Redis adds to a listpack before it converts the result. It knows the size of a
 * range of ranks in advance.
 */
function countPacked(db: Database, e: number): number {
  const { sortedSets, limits } = db.engine.values;
  const { cursor } = sortedSets;
  const most = Math.min(query.n, limits.zsetMaxListpackEntries);
  if (most === 0 || (query.by === 'rank' && most < query.n)) return 0;
  let count = 0;
  sortedSets.seek(e, query.start, cursor);
  for (; count < most && cursor.member.len <= limits.zsetMaxListpackValue; count++)
    sortedSets.step(cursor, query.towards);
  return count;
}

/** Calls `take` for the first `n` members of the range, in ascending order. */
function forFirstAscending(db: Database, e: number, n: number, take: (member: Slice, score: number) => void): void {
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  if (n > 0) sortedSets.seek(e, query.towards === RIGHT ? query.start : query.start - n + 1, cursor);
  for (let left = n; left > 0; left--) {
    take(cursor.member, cursor.score);
    sortedSets.step(cursor, RIGHT);
  }
}

function copyToListpack(db: Database, e: number): number {
  const { sortedSets, listpacks } = db.engine.values;
  return db.buildTemporary(ZSET_LISTPACK, (to) => {
    const r = db.record(to);
    forFirstAscending(db, e, query.n, (member, score) => sortedSets.push(r, member, score));
    listpacks.trim(r);
  });
}

/** The first `packed` members are added as if from a listpack: in ascending order, and with 0 in place of −0. */
function copyToTree(db: Database, e: number, packed: number): number {
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const { start, n, towards } = query;
  return buildSortedSet(db, (result) => {
    forFirstAscending(db, e, packed, (member, score) => result.add(member, score === 0 ? 0 : score));
    if (towards === LEFT) result.reverse();
    sortedSets.seek(e, towards === LEFT ? start - packed : start + packed, cursor);
    for (let left = n - packed; left > 0; left--) {
      result.add(cursor.member, cursor.score);
      sortedSets.step(cursor, towards);
    }
    if (towards === LEFT) result.reverse();
    result.sort();
    result.buildTree();
  });
}

/** Parses the bounds and options. Replies with an error and returns false if they are invalid. */
function readQuery(request: Request, form: Form, reply: ReplyWriter, session: Session): boolean {
  const stores = form === FORMS.zrangestore;
  let { by, towards } = form;
  query.withScores = false;
  query.offset = query.n = 0;
  query.limit = -1;
  for (let i = form.key + 3; i < request.argc; i++) {
    if (!stores && request.is(i, 'withscores')) query.withScores = true;
    else if (i + 2 < request.argc && request.is(i, 'limit')) {
      query.offset = readInteger(request, i + 1, reply);
      if (Number.isNaN(query.offset)) return false;
      query.limit = readInteger(request, i + 2, reply);
      if (Number.isNaN(query.limit)) return false;
      i += 2;
    } else if (towards === null && request.is(i, 'rev')) towards = LEFT;
    else if (by === null && request.is(i, 'bylex')) by = 'name';
    else if (by === null && request.is(i, 'byscore')) by = 'score';
    else {
      reply.error(ERRORS.SYNTAX);
      return false;
    }
  }
  query.by = by ?? 'rank';
  query.towards = towards ?? RIGHT;
  return checkQueryBounds(request, form.key, reply, session);
}

/** Validates the two bounds that follow the key. In a reversed score or lex range, the upper bound comes first. */
function checkQueryBounds(request: Request, key: number, reply: ReplyWriter, session: Session): boolean {
  const { by } = query;
  const isSwapped = query.towards === LEFT && by !== 'rank';
  query.low = key + (isSwapped ? 2 : 1);
  query.high = key + (isSwapped ? 1 : 2);
  if (by === 'rank' && query.limit !== -1) reply.error(ERRORS.LIMIT_WITHOUT_BY);
  else if (by === 'name' && query.withScores) reply.error(ERRORS.SCORES_WITH_BYLEX);
  else return checkBounds(by, request, query.low, query.high, reply, session);
  return false;
}

/** Computes the query's start rank and length in a sorted set. */
function locateQuery(request: Request, db: Database, e: number): void {
  locate(query, request, db, e);
  const { first, end, offset, limit } = query;
  const isReversed = query.towards === LEFT;
  if (query.by === 'rank') {
    query.start = isReversed ? db.engine.values.sortedSets.count(e) - 1 - first : first;
    query.n = Math.max(0, end - first);
    return;
  }
  const n = offset < 0 ? 0 : Math.max(0, end - first - offset);
  query.start = isReversed ? end - 1 - offset : first + offset;
  query.n = limit < 0 ? n : Math.min(n, limit);
}
