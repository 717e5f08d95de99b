/**
 * ZUNION, ZINTER, ZDIFF, their STORE variants, and ZINTERCARD.
 *
 * The result is built in a temporary sorted set outside the keyspace, so the destination may also be a source. The
 * temporary set uses the tree encoding, which preserves −0.
 *
 * Union and intersection process the smallest source first, which is faster. The order is visible to clients, because
 * it affects the rounding of floating-point sums.
 */
import { NONE, SET_TABLE, ZSET_LISTPACK, ZSET_TREE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { SortedSetBuilder } from '../../keyspace/types/sorted-set-builder.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Session } from '../handler.js';
import { isLookupCheaper } from '../sets/combine.js';
import { forEachMember, type Form, isIn, orZero, type Plan, readPlan, scoreIn, type Source } from './sources.js';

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
  const plan = readPlan(request, FORMS.zunionstore, reply, db, session);
  if (plan !== null) reply.integer(db.store(combined(db, plan, union), request, 1, EVENT.zunionstore));
}

export function zinterstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const plan = readPlan(request, FORMS.zinterstore, reply, db, session);
  if (plan !== null) reply.integer(db.store(combined(db, plan, intersect), request, 1, EVENT.zinterstore));
}

export function zdiffstore(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const plan = readPlan(request, FORMS.zdiffstore, reply, db, session);
  if (plan !== null) reply.integer(db.store(combined(db, plan, subtract), request, 1, EVENT.zdiffstore));
}

/** ZINTERCARD numkeys key … [LIMIT limit] */
export function zintercard(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  const plan = readPlan(request, FORMS.zintercard, reply, db, session);
  if (plan === null) return;
  const sources = smallestFirst(plan);
  if (sources.every(({ kind }) => kind === ZSET_TREE || kind === SET_TABLE)) {
    const tables = sources.map(({ r }) => r);
    return reply.integer(db.engine.values.members.countCommon(tables, plan.limit));
  }
  let count = 0;
  forEachMember(db, sources[0], (member) => {
    for (let i = 1; i < sources.length; i++) if (!isIn(db, sources[i], member)) return true;
    return ++count !== plan.limit;
  });
  reply.integer(count);
}

type Combine = (db: Database, plan: Plan, result: SortedSetBuilder) => void;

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
  const temporary = buildSortedSet(db, (result) => {
    combine(db, plan, result);
    result.sort();
    writeOut(reply, db, result, plan.withScores);
  });
  db.release(temporary);
}

/** Returns a temporary sorted set with the result, as a listpack if it fits in one. */
function combined(db: Database, plan: Plan, combine: Combine): number {
  let listpack = NONE;
  const tree = buildSortedSet(db, (result) => {
    combine(db, plan, result);
    result.sort();
    if (fitsListpack(db, result)) listpack = listpackOf(db, result);
    else result.buildTree();
  });
  if (listpack === NONE) return tree;
  db.release(tree);
  return listpack;
}

/** Creates a temporary ZSET_TREE, and lets `fill` populate it through the builder. */
export function buildSortedSet(db: Database, fill: (result: SortedSetBuilder) => void): number {
  const builder = db.engine.values.sortedSetBuilder;
  return db.buildTemporary(ZSET_TREE, (to) => {
    builder.begin(db.record(to));
    try {
      fill(builder);
    } finally {
      builder.end();
    }
  });
}

function union(db: Database, plan: Plan, result: SortedSetBuilder): void {
  for (const source of smallestFirst(plan)) {
    forEachMember(db, source, (member, x) => {
      result.merge(member, orZero(source.weight * (plan.isCount ? 1 : x)), plan.aggregate);
      return true;
    });
  }
}

function intersect(db: Database, plan: Plan, result: SortedSetBuilder): void {
  const [first, ...others] = smallestFirst(plan);
  forEachMember(db, first, (member, x) => {
    let score = orZero(first.weight * (plan.isCount ? 1 : x));
    for (let i = 0; i < others.length; i++) {
      const other = others[i];
      const y = scoreIn(db, other, member);
      if (Number.isNaN(y)) return true;
      score = plan.aggregate(score, (plan.isCount ? 1 : y) * other.weight);
    }
    result.add(member, score);
    return true;
  });
}

function smallestFirst(plan: Plan): Source[] {
  return plan.sources.sort((a, b) => a.count - b.count);
}

function subtract(db: Database, plan: Plan, result: SortedSetBuilder): void {
  const [first, ...others] = plan.sources;
  if (others.some(({ e }) => e === first.e)) return;
  const [lookedUp, iterated] = isLookupCheaper(plan.sources.map(({ count }) => count)) ? [others, []] : [[], others];
  forEachMember(db, first, (member, score) => {
    for (let i = 0; i < lookedUp.length; i++) if (isIn(db, lookedUp[i], member)) return true;
    result.add(member, score);
    return true;
  });
  for (const other of iterated)
    forEachMember(db, other, (member) => {
      result.delete(member);
      return true;
    });
}

function writeOut(reply: ReplyWriter, db: Database, result: SortedSetBuilder, withScores: boolean): void {
  const member = db.engine.slices[0];
  reply.arrayHeader(withScores && reply.resp === 2 ? result.count * 2 : result.count);
  for (let i = 0; i < result.count; i++) {
    const score = result.read(i, member);
    if (withScores && reply.resp === 3) reply.arrayHeader(2);
    reply.bulk(member.u8, member.view, member.off, member.len);
    if (withScores) reply.double(score);
  }
}

function fitsListpack(db: Database, result: SortedSetBuilder): boolean {
  const { limits } = db.engine.values;
  const member = db.engine.slices[0];
  if (result.count > limits.zsetMaxListpackEntries) return false;
  for (let i = 0; i < result.count; i++) {
    result.read(i, member);
    if (member.len > limits.zsetMaxListpackValue) return false;
  }
  return true;
}

function listpackOf(db: Database, result: SortedSetBuilder): number {
  const { sortedSets, listpacks } = db.engine.values;
  const member = db.engine.slices[0];
  return db.buildTemporary(ZSET_LISTPACK, (to) => {
    const r = db.record(to);
    for (let i = 0; i < result.count; i++) sortedSets.push(r, member, result.read(i, member));
    listpacks.trim(r);
  });
}
