/**
 * Parses the sources and options of ZUNION, ZINTER, ZDIFF and their variants. A source may also be a plain set, whose
 * members have the score 1.
 *
 *   ZUNION numkeys key … [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX] [WITHSCORES]
 *   └ at ┘               └ for ZINTERCARD: [LIMIT limit]
 */
import { ERRORS, needsInputKey } from '../../base/errors.js';
import type { Slice } from '../../base/slice.js';
import { type Kind, NONE, TYPE_SET, TYPE_ZSET, ZSET_LISTPACK } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { RIGHT } from '../../keyspace/types/common.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readAtLeast, readDouble, readInteger } from '../arguments.js';
import { allows, type Session } from '../handler.js';

export interface Source {
  readonly e: number;
  readonly kind: Kind;
  /** The address of the record, or 0 for a missing key. */
  readonly r: number;
  readonly isSet: boolean;
  readonly count: number;
  weight: number;
}

/** Combines a member's running total with the member's score in the next source. */
export type Aggregate = (total: number, score: number) => number;

type Option = 'weights' | 'aggregate' | 'withscores' | 'limit';

/** Describes the arguments that one command accepts. */
export interface Form {
  readonly name: string;
  /** The argument index of numkeys. */
  readonly at: number;
  readonly options: readonly Option[];
}

/** The parsed sources and options. */
export interface Plan {
  readonly sources: Source[];
  aggregate: Aggregate;
  /** AGGREGATE COUNT: every member has the score 1, so the sum counts the sources that have it. */
  isCount: boolean;
  withScores: boolean;
  /** The LIMIT of ZINTERCARD, or 0 for no limit. */
  limit: number;
}

const AGGREGATES: ReadonlyMap<string, Aggregate> = new Map<string, Aggregate>([
  ['sum', sum],
  ['min', lower],
  ['max', higher],
]);

function sum(total: number, score: number): number {
  return orZero(total + score);
}

// Unlike Math.min and Math.max, these ignore a NaN score and keep the first of 0 and −0.
function lower(total: number, score: number): number {
  if (score < total) return score;
  return total;
}

function higher(total: number, score: number): number {
  if (score > total) return score;
  return total;
}

/** Maps NaN to 0, as Redis does for inf − inf and 0 × inf. */
export function orZero(x: number): number {
  return Number.isNaN(x) ? 0 : x;
}

/** Parses the sources and options. Replies with an error and returns null if they are invalid. */
export function readPlan(
  request: Request,
  form: Form,
  reply: ReplyWriter,
  db: Database,
  session: Session,
): Plan | null {
  const n = readInteger(request, form.at, reply);
  if (Number.isNaN(n)) return null;
  if (n < 1) return refuse(reply, needsInputKey(form.name));
  const from = form.at + 1;
  if (n > request.argc - from) return refuse(reply, ERRORS.SYNTAX);
  const plan: Plan = { sources: [], aggregate: sum, isCount: false, withScores: false, limit: 0 };
  for (let i = from; i < from + n; i++) {
    const source = sourceAt(request, i, db);
    if (source === null) return refuse(reply, ERRORS.WRONGTYPE);
    plan.sources.push(source);
  }
  for (let i = from + n; i < request.argc; ) {
    const read = readOption(request, i, form, plan, reply, session);
    if (read === 0) return null;
    i += read;
  }
  return plan;
}

function refuse(reply: ReplyWriter, text: string): null {
  reply.error(text);
  return null;
}

/** Looks up the source in argument i. Returns null if it has the wrong type. */
function sourceAt(request: Request, i: number, db: Database): Source | null {
  const e = db.lookup(request, i);
  if (e === NONE) return { e, kind: ZSET_LISTPACK, r: 0, isSet: false, count: 0, weight: 1 };
  const type = db.type(e);
  if (type !== TYPE_SET && type !== TYPE_ZSET) return null;
  const { sets, sortedSets } = db.engine.values;
  const isSet = type === TYPE_SET;
  return { e, kind: db.kind(e), r: db.record(e), isSet, count: isSet ? sets.count(e) : sortedSets.count(e), weight: 1 };
}

/** Parses the option at argument i. Returns the number of arguments consumed, or 0 after an error reply. */
function readOption(request: Request, i: number, form: Form, plan: Plan, reply: ReplyWriter, session: Session): number {
  const option = form.options.find((name) => request.is(i, name));
  const left = request.argc - i - 1;
  const { sources } = plan;
  if (option === 'withscores') {
    plan.withScores = true;
    return 1;
  }
  if (option === 'weights' && left >= sources.length) {
    return sources.every((source, k) => readWeight(request, i + 1 + k, source, reply, session))
      ? sources.length + 1
      : 0;
  }
  if (option === 'limit' && left >= 1) {
    plan.limit = readAtLeast(request, i + 1, 0, ERRORS.LIMIT_NEGATIVE, reply);
    return Number.isNaN(plan.limit) ? 0 : 2;
  }
  const name = option === 'aggregate' && left >= 1 ? request.text(i + 1).toLowerCase() : '';
  plan.isCount = name === 'count' && allows(session, 'aggregateCount');
  const aggregate = plan.isCount ? sum : AGGREGATES.get(name);
  if (aggregate === undefined) {
    reply.error(ERRORS.SYNTAX);
    return 0;
  }
  plan.aggregate = aggregate;
  return 2;
}

function readWeight(request: Request, i: number, source: Source, reply: ReplyWriter, session: Session): boolean {
  source.weight = readDouble(request, i, reply, session, ERRORS.WEIGHT_NOT_FLOAT);
  return !Number.isNaN(source.weight);
}

export function isIn(db: Database, { e, isSet, kind, r }: Source, member: Slice): boolean {
  const { sets, sortedSets } = db.engine.values;
  return e !== NONE && (isSet ? sets.hasIn(kind, r, member) : sortedSets.hasIn(kind, r, member));
}

/** Returns a member's score in a source, or NaN if it is missing. */
export function scoreIn(db: Database, source: Source, member: Slice): number {
  if (source.e === NONE) return Number.NaN;
  const { sets, sortedSets } = db.engine.values;
  if (source.isSet) return sets.hasIn(source.kind, source.r, member) ? 1 : Number.NaN;
  return sortedSets.scoreIn(source.kind, source.r, member);
}

/**
 * Calls `take` for each member of a source, stopping when `take` returns false. The source must not change during
 * iteration.
 */
export function forEachMember(db: Database, source: Source, take: (member: Slice, score: number) => boolean): void {
  if (source.e === NONE) return;
  const { sets, sortedSets } = db.engine.values;
  if (source.isSet) {
    const { cursor } = sets;
    sets.start(source.e, cursor);
    while (sets.next(cursor) && take(cursor.member, 1));
    return;
  }
  const { cursor } = sortedSets;
  let more = sortedSets.seek(source.e, 0, cursor);
  while (more && take(cursor.member, cursor.score)) more = sortedSets.step(cursor, RIGHT);
}
