/**
 * Conditions on a string's current value, and the commands built on them: DELIFEQ, DELEX and DIGEST.
 *
 *   IFEQ value · IFNE value         the value is, or is not, equal to the argument
 *   IFDEQ digest · IFDNE digest     the same for the value's DIGEST, so that a client need not send a long value
 */
import { sameBytes } from '../../base/bytes.js';
import { ERRORS, wrongArity } from '../../base/errors.js';
import { xxh3 } from '../../base/xxh3.js';
import type { Database } from '../../keyspace/database.js';
import { NONE, TYPE_STRING, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { allows, type Session } from '../handler.js';
import { ARGUMENTS_MAX, OPTION, OPTIONS_END, TIMES, timeOption } from './set-options.js';

const CONDITIONS = ['ifeq', 'ifne', 'ifdeq', 'ifdne'] as const;
const DIGEST_LENGTH = 16;

/** The options of a SET with a condition. */
export interface SetCondition {
  /** The other options, packed as in set-options.ts. */
  readonly options: number;
  /** The index of the condition's keyword. */
  readonly at: number;
}

function conditionAt(request: Request, i: number): (typeof CONDITIONS)[number] | undefined {
  return CONDITIONS.find((name) => request.is(i, name));
}

/** Parses the options of a SET that has a condition. Returns null if they are invalid or have no condition. */
export function readSetCondition(request: Request, session: Session): SetCondition | null {
  if (!allows(session, 'setIfEq') || request.argc > ARGUMENTS_MAX) return null;
  const hasAll = allows(session, 'setIfNe');
  let options = 0;
  let at = 0;
  for (let i = 3; i < request.argc; i++) {
    const condition = i + 1 < request.argc ? conditionAt(request, i) : undefined;
    const mayAdd = hasAll || at === 0;
    if (condition === 'ifeq' || (condition !== undefined && hasAll)) {
      const isOther = at !== 0 && conditionAt(request, at) !== condition;
      if (!mayAdd || isOther || (options & (OPTION.NX | OPTION.XX)) !== 0) return null;
      at = i++;
    } else if (request.is(i, 'nx') && mayAdd && (options & OPTION.XX) === 0) options |= OPTION.NX;
    else if (request.is(i, 'xx') && mayAdd && (options & OPTION.NX) === 0) options |= OPTION.XX;
    else if (request.is(i, 'get')) options |= OPTION.GET;
    else if (request.is(i, 'keepttl') && (options & TIMES) === 0) options |= OPTION.KEEPTTL;
    else {
      const time = timeOption(request, i, options);
      if (time === 0) return null;
      options = ((options % OPTIONS_END) | time) + ++i * OPTIONS_END;
    }
  }
  return at === 0 ? null : { options, at };
}

/** Tests the condition in argument i on entry `e`. Returns whether it holds, or an error text. */
export function testCondition(request: Request, i: number, db: Database, e: number): boolean | string {
  const condition = conditionAt(request, i);
  const wantsEqual = condition === 'ifeq' || condition === 'ifdeq';
  if (e === NONE) return !wantsEqual;
  if (db.type(e) !== TYPE_STRING) return ERRORS.WRONGTYPE;
  if (condition === 'ifeq' || condition === 'ifne') return hasValue(db, e, request, i + 1) === wantsEqual;
  if (request.len[i + 1] !== DIGEST_LENGTH) return ERRORS.DIGEST_LENGTH;
  return (request.text(i + 1).toLowerCase() === digestOf(db, e)) === wantsEqual;
}

function hasValue(db: Database, e: number, request: Request, i: number): boolean {
  const length = request.len[i];
  return db.valueLength(e) === length && sameBytes(db.bytes(e), db.valueOffset(e), request.buf, request.off[i], length);
}

function digestOf(db: Database, e: number): string {
  return xxh3(db.view(e), db.valueOffset(e), db.valueLength(e)).toString(16).padStart(DIGEST_LENGTH, '0');
}

export function digest(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupOf(request, 1, TYPE_STRING, reply);
  if (e === NONE) reply.nil();
  else if (e !== WRONG) reply.bulkText(digestOf(db, e));
}

/** DELIFEQ key value */
export function delifeq(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.findOf(request, 1, TYPE_STRING, reply);
  if (e === WRONG) return;
  if (e === NONE || !hasValue(db, e, request, 2)) return reply.integer(0);
  deleteKey(request, reply, db, e);
}

/** DELEX key [condition argument] */
export function delex(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc !== 2 && request.argc !== 4) return reply.error(wrongArity('delex'));
  const e = request.argc === 2 ? db.find(request, 1) : db.lookup(request, 1);
  if (e === NONE) return reply.integer(0);
  if (request.argc === 2) return deleteKey(request, reply, db, e);
  if (db.type(e) !== TYPE_STRING) return reply.error(ERRORS.DELEX_TYPE);
  if (conditionAt(request, 2) === undefined) return reply.error(ERRORS.DELEX_CONDITION);
  const verdict = testCondition(request, 2, db, e);
  if (typeof verdict === 'string') reply.error(verdict);
  else if (verdict) deleteKey(request, reply, db, e);
  else reply.integer(0);
}

function deleteKey(request: Request, reply: ReplyWriter, db: Database, e: number): void {
  db.removeForUser(e);
  db.propagateAsDeletion(request, 1, false);
  db.wrote(request, 1, EVENT.del, 1);
  reply.integer(1);
}
