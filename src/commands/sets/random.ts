/**
 * SPOP and SRANDMEMBER.
 *
 * SPOP without a count is a HOT path (benchmark: SPOP).
 */
import { ERRORS } from '../../base/errors.js';
import { NONE, TYPE_SET, WRONG } from '../../keyspace/entry.js';
import { EVENT } from '../../keyspace/events.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readAtLeast, readSignedCount } from '../arguments.js';
import { writeMembers } from './members.js';

/** The number of members per propagated SREM, in the profiles that batch them. */
const SREM_BATCH = 1024;

/** SPOP key [count] */
export function spop(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc > 3) return reply.error(ERRORS.SYNTAX);
  if (request.argc === 3) return popMany(request, reply, db);
  const e = db.findOf(request, 1, TYPE_SET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.nil();
  db.engine.values.sets.pop(e, db.engine.random, reply);
  if (db.engine.changes !== null) propagatePop(request, reply, db);
  db.wrote(request, 1, EVENT.spop, 1);
  db.removeIfEmpty(request, 1, e);
}

/** Propagates SREM for the popped member, which is read back from the last bulk string in the reply. */
function propagatePop(request: Request, reply: ReplyWriter, db: Database): void {
  const n = reply.lastBulkLength;
  const args = db.engine.changes?.instead(db.index, 3).text('SREM').argument(request, 1);
  args?.bytes(reply.buf, reply.view, reply.pos - 2 - n, n);
}

function popMany(request: Request, reply: ReplyWriter, db: Database): void {
  const count = readAtLeast(request, 2, 0, ERRORS.MUST_BE_POSITIVE, reply);
  if (Number.isNaN(count)) return;
  const e = db.findOf(request, 1, TYPE_SET, reply);
  if (e === WRONG) return;
  if (e === NONE || count === 0) return reply.setHeader(0);
  const { sets } = db.engine.values;
  const size = sets.count(e);
  const n = Math.min(count, size);
  if (n === size) {
    db.lookup(request, 1); // Redis calls SUNION here, which counts a keyspace hit
    writeMembers(reply, db, e);
    db.wrote(request, 1, EVENT.spop, n);
    db.remove(e);
    db.propagateAsDeletion(request, 1, db.engine.profile.batchesSpop && db.engine.lazily.serverDelete);
    return db.wrote(request, 1, EVENT.del, 0);
  }
  reply.setHeader(n);
  const { changes, profile, random } = db.engine;
  const batchSize = profile.batchesSpop ? SREM_BATCH : 1;
  for (let left = n; left > 0; left -= batchSize) {
    const batch = Math.min(left, batchSize);
    const args = changes
      ?.instead(db.index, 2 + batch)
      .text('SREM')
      .argument(request, 1);
    for (let i = 0; i < batch; i++) {
      sets.pop(e, random, reply);
      args?.bytes(reply.buf, reply.view, reply.pos - 2 - reply.lastBulkLength, reply.lastBulkLength);
    }
  }
  db.wrote(request, 1, EVENT.spop, n);
}

/** SRANDMEMBER key [count] */
export function srandmember(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc > 3) return reply.error(ERRORS.SYNTAX);
  if (request.argc === 3) return pickMany(request, reply, db);
  const e = db.lookupOf(request, 1, TYPE_SET, reply);
  if (e === WRONG) return;
  if (e === NONE) return reply.nil();
  pick(reply, db, e);
}

function pick(reply: ReplyWriter, db: Database, e: number): void {
  const { values, slices, random } = db.engine;
  const member = slices[0];
  values.sets.random(e, random, member);
  reply.bulk(member.u8, member.view, member.off, member.len);
}

/** Implements SRANDMEMBER with a count. A negative count returns exactly `-count` members and allows duplicates. */
function pickMany(request: Request, reply: ReplyWriter, db: Database): void {
  const count = readSignedCount(request, 2, reply);
  if (Number.isNaN(count)) return;
  const e = db.lookupOf(request, 1, TYPE_SET, reply);
  if (e === WRONG) return;
  if (e === NONE || count === 0) return reply.arrayHeader(0);
  const { sets } = db.engine.values;
  const n = count < 0 ? -count : Math.min(count, sets.count(e));
  reply.arrayHeader(n);
  if (count > 0) return sets.sample(e, n, db.engine.random, reply);
  for (let i = 0; i < n && !reply.isOverLimit; i++) pick(reply, db, e);
}
