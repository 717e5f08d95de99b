/**
 * ZUNION, ZINTER, ZDIFF, their STORE variants, and ZINTERCARD.
 *
 * The result is built in a temporary sorted set outside the keyspace, so the destination may also be a source. The
 * temporary set uses the tree encoding, which preserves −0.
 *
 * Union and intersection process the smallest source first, which is faster. The order is visible to clients, because
 * it affects the rounding of floating-point sums.
 */
import { ZSET_LISTPACK, ZSET_TREE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { Slice } from '../../base/slice.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Session } from '../handler.js';
import { isLookupCheaper } from '../sets/combine.js';
import { forEachMember, type Form, orZero, type Plan, readPlan, scoreIn, type Source } from './sources.js';

// biome-ignore format: a table
const FORMS = {
  zunion:      { name: 'zunion',      at: 1, options: ['weights', 'aggregate', 'withscores'] },
  zinter:      { name: 'zinter',      at: 1, options: ['weights', 'aggregate', 'withscores'] },
  zdiff:       { name: 'zdiff',       at: 1, options: ['withscores'] },
  zintercard:  { name: 'zintercard',  at: 1, options: ['limit'] },
  zunionstore: { name: 'zunionstore', at: 2, options: ['weights', 'aggregate'] },
  zinterstore: { name: 'zinterstore', at: 2, options: ['weights', 'aggregate'] },
  zdiffstore:  { name: 'zdiffstore',  at: 2, options: [] },
} as const satisfies Readonly<Record<string, Form>>;

export function zunion(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zunion, union);
}

export function zinter(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zinter, intersect);
}

export function zdiff(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  writeResult(request, reply, db, session, FORMS.zdiff, subtract);
}

export function zunionstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const result = combined(request, reply, db, session, FORMS.zunionstore, union);
  if (result !== 0) reply.integer(db.store(shrink(db, result), request, 1, EVENT.zunionstore));
}

export function zinterstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const result = combined(request, reply, db, session, FORMS.zinterstore, intersect);
  if (result !== 0) reply.integer(db.store(shrink(db, result), request, 1, EVENT.zinterstore));
}

export function zdiffstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const result = combined(request, reply, db, session, FORMS.zdiffstore, subtract);
  if (result !== 0) reply.integer(db.store(shrink(db, result), request, 1, EVENT.zdiffstore));
}

/** ZINTERCARD numkeys key … [LIMIT limit] */
export function zintercard(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const plan = readPlan(request, FORMS.zintercard, reply, db, session);
  if (plan === null) return;
  let count = 0;
  forEachCommon(db, plan, () => ++count !== plan.limit);
  reply.integer(count);
}

type Combine = (db: Database, plan: Plan, result: number) => void;

function writeResult(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  form: Form,
  combine: Combine,
): void {
  const plan = readPlan(request, form, reply, db, session);
  if (plan === null) return;
  const result = db.buildTemporary(ZSET_TREE, (to) => combine(db, plan, to));
  writeOut(reply, db, result, plan.withScores);
}

/** Returns a temporary sorted set with the result, or 0 after an error reply. */
function combined(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  form: Form,
  combine: Combine,
): number {
  const plan = readPlan(request, form, reply, db, session);
  if (plan === null) return 0;
  return db.buildTemporary(ZSET_TREE, (result) => combine(db, plan, result));
}

function union(db: Database, plan: Plan, result: number): void {
  const { sortedSets } = db.engine.values;
  for (const source of smallestFirst(plan)) {
    forEachMember(db, source, (member, x) => {
      const score = orZero(source.weight * (plan.isCount ? 1 : x));
      const before = sortedSets.score(result, member);
      const total = Number.isNaN(before) ? score : plan.aggregate(before, score);
      // Delete the member first, because `put` treats −0 and 0 as equal and would keep the old sign.
      if (before === 0 && total === 0) sortedSets.delete(result, member);
      sortedSets.put(result, member, total);
      return true;
    });
  }
}

function intersect(db: Database, plan: Plan, result: number): void {
  forEachCommon(db, plan, (member, score) => {
    db.engine.values.sortedSets.put(result, member, score);
    return true;
  });
}

/** Calls `take` for each member of the intersection, stopping when `take` returns false. */
function forEachCommon(db: Database, plan: Plan, take: (member: Slice, score: number) => boolean): void {
  const [first, ...others] = smallestFirst(plan);
  forEachMember(db, first, (member, x) => {
    let score = orZero(first.weight * (plan.isCount ? 1 : x));
    for (const other of others) {
      const y = scoreIn(db, other, member);
      if (Number.isNaN(y)) return true;
      score = plan.aggregate(score, (plan.isCount ? 1 : y) * other.weight);
    }
    return take(member, score);
  });
}

function smallestFirst(plan: Plan): Source[] {
  return plan.sources.sort((a, b) => a.count - b.count);
}

function subtract(db: Database, plan: Plan, result: number): void {
  const { sortedSets } = db.engine.values;
  const [first, ...others] = plan.sources;
  if (others.some(({ e }) => e === first.e)) return;
  const [lookedUp, iterated] = isLookupCheaper(plan.sources.map(({ count }) => count)) ? [others, []] : [[], others];
  forEachMember(db, first, (member, score) => {
    if (lookedUp.every((other) => Number.isNaN(scoreIn(db, other, member)))) sortedSets.put(result, member, score);
    return true;
  });
  for (const other of iterated)
    forEachMember(db, other, (member) => {
      sortedSets.delete(result, member);
      return true;
    });
}

/** Writes all members of a temporary sorted set in order, then frees it. */
function writeOut(reply: ReplyWriter, db: Database, result: number, withScores: boolean): void {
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
function shrink(db: Database, result: number): number {
  const { sortedSets, limits } = db.engine.values;
  const { cursor } = sortedSets;
  const count = sortedSets.count(result);
  if (count > limits.zsetMaxListpackEntries) return result;
  const listpack = db.temporary(ZSET_LISTPACK);
  let fits = true;
  for (let more = sortedSets.seek(result, count - 1, cursor); fits && more; more = sortedSets.step(cursor, LEFT)) {
    sortedSets.put(listpack, cursor.member, cursor.score);
    fits = db.kind(listpack) === ZSET_LISTPACK; // a long member converts the listpack back to a tree
  }
  db.release(fits ? result : listpack);
  return fits ? listpack : result;
}
