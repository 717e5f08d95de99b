/**
 * Key lookup and argument checks shared by the commands of the built-in modules.
 *
 * A module command has the arity -1 in the command table and checks its argument count itself, as in Redis.
 *
 * HOT path (benchmarks: BF.ADD, JSON.GET).
 */
import { BEYOND_LIMIT, ERRORS, wrongArity } from '../base/errors.js';
import { quote } from '../base/quoting.js';
import type { Database } from '../keyspace/database.js';
import { MODULE, NONE, WRONG } from '../keyspace/entry.js';
import type { ModuleTypeNumber } from '../keyspace/types/modules/module-type.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import type { Session } from '../commands/handler.js';

/** Returns the record of an entry that has this module type. Returns NONE for no entry and WRONG for another type. */
export function moduleRecord(db: Database, e: number, type: ModuleTypeNumber): number {
  if (e === NONE) return NONE;
  if (db.kind(e) !== MODULE) return WRONG;
  const r = db.record(e);
  return db.engine.values.modules.numberAt(r) === type ? r : WRONG;
}

/** Creates the key in argument `i`, which must not exist, and returns its empty record. */
export function createModuleValue(db: Database, request: Request, i: number, type: ModuleTypeNumber): number {
  const r = db.record(db.create(request, i, MODULE, 0));
  db.engine.values.modules.initialize(r, type);
  return r;
}

/** Returns true if `r`, a result of `moduleRecord`, is a record. Otherwise replies with WRONGTYPE or `missing`. */
export function isFound(r: number, reply: ReplyWriter, missing: string): boolean {
  if (r !== NONE && r !== WRONG) return true;
  reply.error(r === NONE ? missing : ERRORS.WRONGTYPE);
  return false;
}

export function replyWrongArity(request: Request, reply: ReplyWriter): void {
  reply.error(wrongArity(request.text(0).toLowerCase()));
}

/**
 * Replies with an error about one item, such as "filter is full". The command is replicated despite the error, so a
 * replica must not take the same error for a divergence from its primary.
 */
export function replyItemError(reply: ReplyWriter, session: Session, text: string): void {
  if (session.fromPrimary) reply.nil();
  else reply.error(text);
}

const MAX_LOGGED_BYTES = 128;

/**
 * Replies with an error about an item that exceeds a limit, but that a real module may have stored. From a primary or
 * an AOF, the error is one that replication/apply-error.ts knows. The caller must not propagate the item.
 */
export function replyLimitError(request: Request, reply: ReplyWriter, session: Session, text: string, key = 1): void {
  if (!session.fromPrimary) return reply.error(text);
  reply.error(`${BEYOND_LIMIT} ${quote(request.bytes(key).subarray(0, MAX_LOGGED_BYTES))}`);
}

/** Propagates the request without the arguments at these indexes, which a replica must not apply. */
export function propagateWithout(request: Request, db: Database, omitted: ReadonlySet<number> | null): void {
  const command = db.engine.changes?.instead(db.index, request.argc - (omitted?.size ?? 0));
  for (let i = 0; i < request.argc; i++) if (!omitted?.has(i)) command?.argument(request, i);
}
