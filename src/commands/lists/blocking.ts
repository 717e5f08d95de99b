/** BLPOP, BRPOP, BLMPOP, BLMOVE and BRPOPLPUSH. The code shared with sorted sets is in ../blocking.ts. */
import { NONE, TYPE_LIST, WRONG } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import { type Side, LEFT, RIGHT } from '../../keyspace/types/common.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler, Session } from '../handler.js';
import { type KeyWait, replyNilArray, blockingMultiPop, blockingPop, readTimeout } from '../blocking.js';
import { LISTS, move, readEnd } from './push-pop.js';

export const blpop = blockingPop(LISTS, LEFT);
export const brpop = blockingPop(LISTS, RIGHT);
export const blmpop = blockingMultiPop(LISTS);

/** BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout */
export const blmove: Handler = (request, reply, db, session) => {
  const from = readEnd(request, 3, reply);
  if (from === -1) return;
  const to = readEnd(request, 4, reply);
  if (to === -1) return;
  const timeoutMs = readTimeout(request, 5, db.engine.now, reply);
  if (Number.isNaN(timeoutMs)) return;
  if (!mayMove(request, reply, db, session)) return;
  if (db.peek(request, 1) !== NONE) {
    if (!move(request, reply, db, from, to)) return;
    const args = db.engine.changes?.instead(db.index, 5).text('LMOVE');
    args?.argument(request, 1).argument(request, 2).argument(request, 3).argument(request, 4);
    return;
  }
  const take = (later: Request, _key: number, lateReply: ReplyWriter, database: Database): void => {
    if (!move(later, lateReply, database, from, to)) return;
    const args = database.engine.changes?.instead(database.index, 5).text('LMOVE');
    args?.argument(later, 1).argument(later, 2).text(nameOf(from)).text(nameOf(to));
  };
  session.block(request, { timeoutMs, keys: { type: TYPE_LIST, first: 1, last: 1, take }, timedOut: replyNilArray });
};

/** BRPOPLPUSH source destination timeout */
export const brpoplpush: Handler = (request, reply, db, session) => {
  const timeoutMs = readTimeout(request, 3, db.engine.now, reply);
  if (Number.isNaN(timeoutMs)) return;
  if (!mayMove(request, reply, db, session)) return;
  if (db.peek(request, 1) !== NONE) return popAndPush(request, 1, reply, db);
  const keys: KeyWait = { type: TYPE_LIST, first: 1, last: 1, take: popAndPush };
  session.block(request, { timeoutMs, keys, timedOut: replyNilArray });
};

function popAndPush(request: Request, _key: number, reply: ReplyWriter, db: Database): void {
  if (!move(request, reply, db, RIGHT, LEFT)) return;
  db.engine.changes?.instead(db.index, 3).text('RPOPLPUSH').argument(request, 1).argument(request, 2);
}

/**
 * Checks the source list. Writes the reply and returns false if the source has the wrong type, or if the source is
 * missing and the client cannot block because it is inside EXEC.
 */
function mayMove(request: Request, reply: ReplyWriter, db: Database, session: Session): boolean {
  const e = db.findOf(request, 1, TYPE_LIST, reply);
  if (e === WRONG) return false;
  if (e !== NONE || !session.inExec) return true;
  reply.nil();
  return false;
}

function nameOf(side: Side): string {
  return side === LEFT ? 'left' : 'right';
}
