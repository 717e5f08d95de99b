/**
 * MULTI, EXEC, DISCARD, WATCH and UNWATCH.
 *
 *   WATCH k ─▶ MULTI ─▶ command, command … (QUEUED) ─▶ EXEC ─┬─ a command was rejected: EXECABORT
 *                                                            ├─ k has changed: nil
 *                                                            └─ otherwise all commands run atomically
 */
import { ERRORS } from '../../base/errors.js';
import type { Handler } from '../handler.js';

export const multi: Handler = (_request, reply, _db, session) => {
  if (session.transaction !== null) return reply.error(ERRORS.MULTI_NESTED);
  session.beginTransaction();
  reply.ok();
};

export const discard: Handler = (_request, reply, _db, session) => {
  if (session.transaction === null) return reply.error(ERRORS.DISCARD_WITHOUT_MULTI);
  session.discardTransaction();
  reply.ok();
};

export const exec: Handler = (_request, reply, _db, session) => {
  if (session.resumeTransaction(reply)) return;
  const { transaction } = session;
  if (transaction === null) return reply.error(ERRORS.EXEC_WITHOUT_MULTI);
  const touched = session.watchesTouched();
  session.discardTransaction(); // also unwatches all keys
  if (transaction.hasErrors) return reply.error(ERRORS.EXEC_ABORTED);
  if (touched) return reply.nilArray();
  // If CLIENT REPLY is OFF, the array header is omitted, even if a queued CLIENT REPLY ON turns replies back on.
  if (session.replies === 'on') reply.arrayHeader(transaction.queued.length);
  session.runTransaction(transaction);
};

export const watch: Handler = (request, reply, _db, session) => {
  if (session.transaction !== null) return reply.error(ERRORS.WATCH_IN_MULTI);
  for (let i = 1; i < request.argc; i++) session.watch(request, i);
  reply.ok();
};

export const unwatch: Handler = (_request, reply, _db, session) => {
  session.unwatch();
  reply.ok();
};
