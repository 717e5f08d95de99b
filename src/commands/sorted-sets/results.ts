/**
 * Writes the temporary result of ZUNION, ZINTER or ZDIFF to the reply, or prepares it for storing.
 *
 * A temporary sorted set is outside the keyspace, so it must be either stored or freed.
 */
import { ZSET_LISTPACK } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { ReplyWriter } from '../../resp/writer.js';

/** Writes all members of a temporary sorted set in order, then frees it. */
export function writeOut(reply: ReplyWriter, db: Database, result: number, withScores: boolean): void {
  const { sortedSets } = db.engine.values;
  const { cursor } = sortedSets;
  const { member } = cursor;
  const count = sortedSets.count(result);
  reply.arrayHeader(withScores && reply.resp === 2 ? count * 2 : count);
  for (let more = sortedSets.seek(result, 0, cursor); more; more = sortedSets.step(cursor, RIGHT)) {
    if (withScores && reply.resp === 3) reply.arrayHeader(2);
    reply.bulk(member.u8, member.view, member.off, member.len);
    if (withScores) reply.double(cursor.score);
  }
  db.release(result);
}

/**
 * Converts a small result from a tree to a listpack, and returns the entry to use. Inserts the highest member first, so
 * that each insertion is at the front and needs no search.
 */
export function shrink(db: Database, result: number): number {
  const { sortedSets, limits } = db.engine.values;
  const { cursor } = sortedSets;
  const count = sortedSets.count(result);
  if (count > limits.zsetMaxListpackEntries) return result;
  const listpack = db.temporary(ZSET_LISTPACK);
  let fits = true;
  for (let more = sortedSets.seek(result, count - 1, cursor); fits && more; more = sortedSets.step(cursor, LEFT)) {
    sortedSets.put(listpack, cursor.member, cursor.score);
    fits = db.kind(listpack) === ZSET_LISTPACK; // a long member converts it back to a tree
  }
  db.release(fits ? result : listpack);
  return fits ? listpack : result;
}
