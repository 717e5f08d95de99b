/**
 * Parses range bounds and converts them to ranks in a sorted set.
 *
 *   by rank    0  -1                      negative ranks count from the end
 *   by score   1.5  (1.5  -inf  +inf      '(' makes a bound exclusive
 *   by lex     [abc  (abc  -  +           '-' and '+' sort before and after every member; needs equal scores
 *
 * A range is `first ≤ rank < end`. The bounds are validated before the key lookup (`checkBounds`) and parsed again to
 * find the ranks (`locate`), so nothing is stored in between. The result of a lexicographic (lex) range is undefined if
 * the scores differ. A listpack is still traversed as in Redis, so that the results match in that case too.
 *
 * HOT path (benchmark: ZRANGEBYSCORE). Nothing is allocated.
 */
import { ERRORS } from '../../base/errors.js';
import { compareBytes } from '../../base/bytes.js';
import { needsStrtod, parseBound } from '../../base/numbers.js';
import type { Slice } from '../../base/slice.js';
import { ZSET_LISTPACK } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { type Side, LEFT, RIGHT } from '../../keyspace/types/common.js';
import { UPPER_BOUND, type Bound, LOWER_BOUND } from '../../keyspace/types/sorted-set.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, rangeEnd, rangeStart } from '../arguments.js';
import { allows, type Session } from '../handler.js';

export type By = 'rank' | 'score' | 'name';

/** A requested range and the ranks that it resolves to. */
export class Range {
  by: By = 'rank';
  /** The argument indexes of the lower and upper bound. */
  low = 2;
  high = 3;
  /** The direction of traversal. It affects the ranks only for lex ranges. */
  towards: Side = RIGHT;
  first = 0;
  end = 0;
}

const OPEN = 40; // (
const CLOSED = 91; // [
const LOWEST = 45; // -
const HIGHEST = 43; // +

/** Replies with an error and returns false unless arguments `low` and `high` are valid bounds. */
export function checkBounds(
  by: By,
  request: Request,
  low: number,
  high: number,
  reply: ReplyWriter,
  session: Session,
): boolean {
  if (isBound(by, request, low, session) && isBound(by, request, high, session)) return true;
  if (by === 'rank') reply.error(ERRORS.NOT_INTEGER);
  else reply.error(by === 'score' ? ERRORS.BOUND_NOT_FLOAT : ERRORS.BOUND_NOT_STRING);
  return false;
}

function isBound(by: By, request: Request, i: number, session: Session): boolean {
  if (by === 'rank') return !Number.isNaN(integerAt(request, i));
  const n = request.len[i];
  const c = firstByte(request, i);
  if (by === 'score') {
    const skip = c === OPEN ? 1 : 0;
    if (needsStrtod(request.buf, request.off[i] + skip, n - skip) && !allows(session, 'strtodSyntax')) return false;
    return !Number.isNaN(scoreAt(request, i));
  }
  if (c === OPEN || c === CLOSED) return true;
  return (c === LOWEST || c === HIGHEST) && (n === 1 || request.buf[request.off[i] + 1] === 0);
}

/** Parses argument i as a score, skipping a leading '('. Returns NaN if it is invalid. */
function scoreAt(request: Request, i: number): number {
  const skip = firstByte(request, i) === OPEN ? 1 : 0;
  return parseBound(request.buf, request.off[i] + skip, request.len[i] - skip);
}

function firstByte(request: Request, i: number): number {
  return request.len[i] === 0 ? 0 : request.buf[request.off[i]];
}

/** Resolves the range's bounds to ranks in the sorted set, and stores them in `range.first` and `range.end`. */
export function locate(range: Range, request: Request, db: Database, e: number): void {
  if (range.by === 'name' && db.kind(e) === ZSET_LISTPACK) return locateLexInListpack(range, request, db, e);
  range.first = firstRank(range.by, request, range.low, db, e);
  range.end = endRank(range.by, request, range.high, db, e);
}

function firstRank(by: By, request: Request, i: number, db: Database, e: number): number {
  const { sortedSets } = db.engine.values;
  if (by === 'rank') return rangeStart(integerAt(request, i), sortedSets.count(e));
  const bound = firstByte(request, i) === OPEN ? UPPER_BOUND : LOWER_BOUND;
  return by === 'score' ? sortedSets.countScores(e, scoreAt(request, i), bound) : countLex(request, i, db, e, bound);
}

/** Returns the rank after the last member in the range. */
function endRank(by: By, request: Request, i: number, db: Database, e: number): number {
  const { sortedSets } = db.engine.values;
  if (by === 'rank') return rangeEnd(integerAt(request, i), sortedSets.count(e)) + 1;
  const bound = firstByte(request, i) === OPEN ? LOWER_BOUND : UPPER_BOUND;
  return by === 'score' ? sortedSets.countScores(e, scoreAt(request, i), bound) : countLex(request, i, db, e, bound);
}

function countLex(request: Request, i: number, db: Database, e: number, bound: Bound): number {
  const { values, slices } = db.engine;
  const c = firstByte(request, i);
  if (c === LOWEST) return 0;
  if (c === HIGHEST) return values.sortedSets.count(e);
  const name = slices[0].set(request.buf, request.view, request.off[i] + 1, request.len[i] - 1);
  return values.sortedSets.countBytes(e, name, bound);
}

/**
 * Finds the ranks of a lex range in a listpack. The range is empty if the last member is below it or the first member
 * is above it. Otherwise the function scans from one end to the first member that satisfies the nearer bound, and
 * continues while members satisfy the farther bound.
 */
function locateLexInListpack(range: Range, request: Request, db: Database, e: number): void {
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const { member } = cursor;
  const { low, high } = range;
  const count = sortedSets.count(e);
  range.first = range.end = 0;
  sortedSets.seek(e, 0, cursor);
  if (!isUpTo(request, high, member)) return;
  sortedSets.seek(e, count - 1, cursor);
  if (!isFrom(request, low, member)) return;
  let more = true;
  if (range.towards === LEFT) {
    let rank = count;
    for (; !isUpTo(request, high, member); rank--) sortedSets.step(cursor, LEFT);
    for (range.end = rank; more && isFrom(request, low, member); rank--) more = sortedSets.step(cursor, LEFT);
    range.first = rank;
    return;
  }
  sortedSets.seek(e, 0, cursor);
  let rank = 0;
  for (; !isFrom(request, low, member); rank++) sortedSets.step(cursor, RIGHT);
  for (range.first = rank; more && isUpTo(request, high, member); rank++) more = sortedSets.step(cursor, RIGHT);
  range.end = rank;
}

/** Whether a member satisfies the lower bound in argument i. */
function isFrom(request: Request, i: number, member: Slice): boolean {
  const c = firstByte(request, i);
  if (c === LOWEST || c === HIGHEST) return c === LOWEST;
  const order = compareLex(request, i, member);
  return c === OPEN ? order > 0 : order >= 0;
}

/** Whether a member satisfies the upper bound in argument i. */
function isUpTo(request: Request, i: number, member: Slice): boolean {
  const c = firstByte(request, i);
  if (c === LOWEST || c === HIGHEST) return c === HIGHEST;
  const order = compareLex(request, i, member);
  return c === OPEN ? order < 0 : order <= 0;
}

function compareLex(request: Request, i: number, { u8, off, len }: Slice): number {
  return compareBytes(u8, off, len, request.buf, request.off[i] + 1, request.len[i] - 1);
}
