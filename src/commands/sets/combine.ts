/**
 * SINTER, SUNION, SDIFF, their STORE variants, and SINTERCARD.
 *
 * The result is built in a temporary set outside the keyspace, so the destination may also be a source.
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, SET_INTSET, SET_LISTPACK, SET_TABLE, TYPE_SET, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { SetCombiner } from '../../keyspace/types/set-combiner.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readAtLeast } from '../arguments.js';
import { writeMembers } from './members.js';

/**
 * Looks up the sets in the arguments from index `from` up to, but excluding, `to`. A missing key yields NONE. Returns
 * null after a WRONGTYPE error.
 */
function sourcesOf(request: Request, from: number, to: number, reply: ReplyWriter, db: Database): number[] | null {
  const sources: number[] = [];
  for (let i = from; i < to; i++) {
    const e = db.lookupOf(request, i, TYPE_SET, reply);
    if (e === WRONG) return null;
    sources.push(e);
  }
  return sources;
}

/** Starts iterating over the intersection, in the order of the smallest set. All sources must exist. */
function selectCommon(db: Database, sources: readonly number[]): SetCombiner {
  const { setCombiner } = db.engine.values;
  const sorted = smallestFirst(db, sources);
  setCombiner.select(sorted[0], 'in all', sorted.slice(1));
  return setCombiner;
}

function smallestFirst(db: Database, sources: readonly number[]): number[] {
  const { sets } = db.engine.values;
  return [...new Set(sources)].sort((a, b) => sets.count(a) - sets.count(b));
}

type Combine = (db: Database, sources: readonly number[], result: number) => void;

function intersect(db: Database, sources: readonly number[], result: number): void {
  if (sources.includes(NONE)) return;
  const { limits, sets } = db.engine.values;
  const hasListpack = sources.some((e) => db.kind(e) === SET_LISTPACK);
  if (limits.listpackSetsAndLists && (hasListpack || limits.setMaxIntsetEntries < limits.setMaxListpackEntries)) {
    // A mixed result keeps the order of its source, so it must not start as an intset.
    // Integers that are too many for an intset stay in a listpack, which needs their number in advance.
    let count = 0;
    let areIntegers = true;
    const common = selectCommon(db, sources);
    for (; areIntegers && count <= limits.setMaxListpackEntries && common.next(); count++)
      areIntegers = sets.isInteger(common.member());
    if (areIntegers) sets.expect(result, count);
    else sets.convertToListpack(result);
  }
  selectCommon(db, sources).addTo(result);
}

function union(db: Database, sources: readonly number[], result: number): void {
  const { setCombiner } = db.engine.values;
  for (const source of sources) {
    if (source === NONE) continue;
    setCombiner.select(source, 'in none', []);
    setCombiner.addTo(result);
  }
}

function subtract(db: Database, sources: readonly number[], result: number): void {
  const [first, ...others] = sources;
  if (first === NONE || others.includes(first)) return;
  const { sets, setCombiner } = db.engine.values;
  const { cursor } = sets;
  const present = others.filter((other) => other !== NONE);
  const usesLookup = isLookupCheaper([first, ...present].map((e) => sets.count(e)));
  setCombiner.select(first, 'in none', usesLookup ? present : []);
  setCombiner.addTo(result);
  if (usesLookup) return;
  for (const other of present) for (sets.start(other, cursor); sets.next(cursor); ) sets.delete(result, cursor.member);
}

/**
 * Chooses the SDIFF algorithm. Returns true to look up each member of the first set in the other sets, or false to copy
 * the first set and remove the other sets' members. The rule must match Redis, because it affects the result's
 * encoding.
 */
export function isLookupCheaper(counts: readonly number[]): boolean {
  return Math.floor((counts[0] * counts.length) / 2) <= counts.reduce((sum, count) => sum + count);
}

function replyCombined(request: Request, reply: ReplyWriter, db: Database, combine: Combine): void {
  const sources = sourcesOf(request, 1, request.argc, reply, db);
  if (sources === null) return;
  const result = db.buildTemporary(SET_INTSET, (to) => combine(db, sources, to));
  writeMembers(reply, db, result);
  db.release(result);
}

function store(request: Request, reply: ReplyWriter, db: Database, combine: Combine, event: number): void {
  const sources = sourcesOf(request, 2, request.argc, reply, db);
  if (sources === null) return;
  const result = db.buildTemporary(SET_INTSET, (to) => combine(db, sources, to));
  reply.integer(db.store(result, request, 1, event));
}

/** SINTER needs no temporary set, because it visits each member once. */
export function sinter(request: Request, reply: ReplyWriter, db: Database): void {
  const sources = sourcesOf(request, 1, request.argc, reply, db);
  if (sources === null) return;
  if (sources.includes(NONE)) return reply.setHeader(0);
  const mark = reply.mark();
  let count = 0;
  for (const common = selectCommon(db, sources); common.next(); count++) {
    const { u8, view, off, len } = common.member();
    reply.bulk(u8, view, off, len);
  }
  reply.setAt(mark, count);
}

export function sinterstore(request: Request, reply: ReplyWriter, db: Database): void {
  store(request, reply, db, intersect, EVENT.sinterstore);
}

export function sunion(request: Request, reply: ReplyWriter, db: Database): void {
  replyCombined(request, reply, db, union);
}

export function sunionstore(request: Request, reply: ReplyWriter, db: Database): void {
  store(request, reply, db, union, EVENT.sunionstore);
}

export function sdiff(request: Request, reply: ReplyWriter, db: Database): void {
  replyCombined(request, reply, db, subtract);
}

export function sdiffstore(request: Request, reply: ReplyWriter, db: Database): void {
  store(request, reply, db, subtract, EVENT.sdiffstore);
}

/** SINTERCARD numkeys key … [LIMIT limit] */
export function sintercard(request: Request, reply: ReplyWriter, db: Database): void {
  const keys = readAtLeast(request, 1, 1, ERRORS.NUMKEYS_POSITIVE, reply);
  if (Number.isNaN(keys)) return;
  if (keys > request.argc - 2) return reply.error(ERRORS.TOO_MANY_NUMKEYS);
  let limit = 0;
  for (let i = 2 + keys; i < request.argc; i += 2) {
    if (!request.is(i, 'limit') || i + 1 >= request.argc) return reply.error(ERRORS.SYNTAX);
    limit = readAtLeast(request, i + 1, 0, ERRORS.LIMIT_NEGATIVE, reply);
    if (Number.isNaN(limit)) return;
  }
  const sources = sourcesOf(request, 2, 2 + keys, reply, db);
  if (sources === null) return;
  if (sources.includes(NONE)) return reply.integer(0);
  if (sources.every((e) => db.kind(e) === SET_TABLE)) {
    const tables = smallestFirst(db, sources).map((e) => db.record(e));
    return reply.integer(db.engine.values.members.countCommon(tables, limit));
  }
  const common = selectCommon(db, sources);
  let count = 0;
  while ((limit === 0 || count < limit) && common.next()) count++;
  reply.integer(count);
}
