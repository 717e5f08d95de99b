/**
 * DEL, UNLINK, EXISTS, TOUCH and TYPE.
 *
 * HOT path (benchmark: DEL).
 */
import { NONE } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import { BATCH } from '../../resp/reader.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';

export function del(request: Request, reply: ReplyWriter, db: Database): void {
  let count = 0;
  for (let i = 1; i < request.argc; i++) {
    readAhead(request, i, db);
    const e = db.peek(request, i);
    if (e === NONE) continue;
    db.removeForUser(e);
    db.wrote(request, i, EVENT.del, 1);
    count++;
  }
  reply.integer(count);
}

export function unlink(request: Request, reply: ReplyWriter, db: Database): void {
  let count = 0;
  for (let i = 1; i < request.argc; i++) {
    readAhead(request, i, db);
    const e = db.peek(request, i);
    if (e === NONE) continue;
    db.removeLazily(e);
    db.wrote(request, i, EVENT.del, 1);
    count++;
  }
  reply.integer(count);
}

export function exists(request: Request, reply: ReplyWriter, db: Database): void {
  let count = 0;
  for (let i = 1; i < request.argc; i++) {
    readAhead(request, i, db);
    if (db.lookupNoTouch(request, i) !== NONE) count++;
  }
  reply.integer(count);
}

/** TOUCH updates the access time even under CLIENT NO-TOUCH. */
export function touch(request: Request, reply: ReplyWriter, db: Database): void {
  let count = 0;
  const { touchesKeys } = db.engine; // false with CLIENT NO-TOUCH, also in that client's scripts
  db.engine.setTouchKeys(true);
  for (let i = 1; i < request.argc; i++) {
    readAhead(request, i, db);
    if (db.lookup(request, i) !== NONE) count++;
  }
  db.engine.setTouchKeys(touchesKeys);
  reply.integer(count);
}

/** Prefetches the next batch of keys. A single key has no other lookup to overlap with. */
function readAhead(request: Request, i: number, db: Database): void {
  if (i % BATCH === 1 && request.argc > 2) db.engine.ahead.keysOf(request, i, 1, db);
}

export function type(request: Request, reply: ReplyWriter, db: Database): void {
  const e = db.lookupNoTouch(request, 1);
  reply.simple(e === NONE ? 'none' : db.typeName(e));
}
