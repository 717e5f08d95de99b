/**
 * MGET, MSET and MSETNX.
 *
 * These commands prefetch their keys in batches so that the CPU cache misses overlap. They must do so themselves
 * because pipeline prefetching covers only the first key of each command. As a result, MSET hashes its keys twice.
 *
 * HOT path (benchmark: MSET).
 */
import { wrongArity } from '../../base/errors.js';
import { NO_EXPIRY, NONE, STRING_EMBSTR } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { BATCH } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';

export function mget(request: Request, reply: ReplyWriter, db: Database): void {
  reply.arrayHeader(request.argc - 1);
  for (let i = 1; i < request.argc && !reply.isOverLimit; i++) {
    if (i % BATCH === 1) db.engine.ahead.keysOf(request, i, 1, db);
    const e = db.lookup(request, i);
    if (e === NONE || db.kind(e) > STRING_EMBSTR) reply.nil();
    else db.writeValue(e, reply);
  }
}

export function mset(request: Request, reply: ReplyWriter, db: Database): void {
  if ((request.argc & 1) === 0) return reply.error(wrongArity('mset'));
  setAll(request, db);
  reply.ok();
}

export function msetnx(request: Request, reply: ReplyWriter, db: Database): void {
  if ((request.argc & 1) === 0) return reply.error(wrongArity('msetnx'));
  for (let i = 1; i < request.argc; i += 2) if (db.find(request, i) !== NONE) return reply.integer(0);
  setAll(request, db);
  reply.integer(1);
}

function setAll(request: Request, db: Database): void {
  for (let i = 1; i < request.argc; i += 2) {
    if (i % (BATCH * 2) === 1) db.engine.ahead.keysOf(request, i, 2, db, true);
    db.setString(db.find(request, i), request, i, i + 1, NO_EXPIRY);
    db.wrote(request, i, EVENT.set, 1);
  }
}
