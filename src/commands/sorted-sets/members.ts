/**
 * ZREM, ZSCORE, ZMSCORE, ZRANK, ZREVRANK, ZCARD and ZSCAN.
 *
 * A missing key counts as an empty sorted set. A score is never NaN, so `score` returns NaN for a missing member.
 */
import { ERRORS, wrongArity } from '../../base/errors.js';
import { writeScore } from '../../base/double-text.js';
import type { Slice } from '../../base/slice.js';
import { NONE, TYPE_ZSET, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readCursor, readScanOptions, ScanReply, writeEmptyScan } from '../cursor.js';

export function zrem(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.findOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.integer(0);
  const { values, slices } = db.engine;
  let removed = 0;
  for (let i = 2; i < request.argc && values.sortedSets.count(e) > 0; i++)
    if (values.sortedSets.delete(e, slices[0].argument(request, i))) removed++;
  if (removed > 0) {
    db.wrote(request, 1, EVENT.zrem, removed);
    db.removeIfEmpty(request, 1, e);
  }
  reply.integer(removed);
}

export function zscore(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e !== WRONG) writeScoreOf(request, 2, reply, db, e);
}

export function zmscore(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) writeScoreOf(request, i, reply, db, e);
}

function writeScoreOf(request: Request, i: number, reply: ReplyWriter, db: Database, e: number): void {
  const { values, slices } = db.engine;
  const score = e === NONE ? Number.NaN : values.sortedSets.score(e, slices[0].argument(request, i));
  if (Number.isNaN(score)) reply.nil();
  else reply.double(score);
}

export function zrank(request: Request, reply: ReplyWriter, db: Database): void {
  writeRank(request, reply, db, false);
}

export function zrevrank(request: Request, reply: ReplyWriter, db: Database): void {
  writeRank(request, reply, db, true);
}

/** ZRANK key member [WITHSCORE]. The arity keeps the option from the profiles that lack it. */
function writeRank(request: Request, reply: ReplyWriter, db: Database, isReversed: boolean): void {
  if (request.argc > 4) return reply.error(wrongArity(isReversed ? 'zrevrank' : 'zrank'));
  const withScore = request.argc === 4;
  if (withScore && !request.is(3, 'withscore')) return reply.error(ERRORS.SYNTAX);
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  const { values, slices } = db.engine;
  const rank = e === NONE ? -1 : values.sortedSets.rank(e, slices[0].argument(request, 2));
  if (rank < 0) return withScore ? reply.nilArray() : reply.nil();
  if (withScore) reply.arrayHeader(2);
  reply.integer(isReversed ? values.sortedSets.count(e) - 1 - rank : rank);
  if (withScore) writeScoreOf(request, 2, reply, db, e);
}

export function zcard(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e !== WRONG) reply.integer(e === NONE ? 0 : db.engine.values.sortedSets.count(e));
}

export function zscan(request: Request, reply: ReplyWriter, db: Database): void {
  const cursor = readCursor(request, 2, reply);
  if (Number.isNaN(cursor)) return;
  const e = db.lookupOf(request, 1, TYPE_ZSET, reply);
  if (e === WRONG) return;
  if (e === NONE) return writeEmptyScan(reply);
  const { profile } = db.engine;
  const options = readScanOptions(request, 3, reply, profile.zscanNoScores ? 'noscores' : 'no type');
  if (options === null) return;
  const page = new ScanReply(reply, options);
  // For a skip list, every profile prints 17 digits here.
  const scored = (member: Slice, score: number): void => {
    if (page.startPair(member)) reply.bulkDouble(score, writeScore);
  };
  const packed = (member: Slice, { u8, view, off, len }: Slice): void => {
    if (page.startPair(member)) reply.bulk(u8, view, off, len);
  };
  page.end(db.engine.values.sortedSets.scan(e, cursor, options.count, { scored, packed }));
}
