/**
 * DEBUG inspects keys as stored, including expired ones. A replica keeps expired keys until its primary deletes them,
 * and servers that store the same keys must produce the same digest.
 */
import type { Handler } from '../../handler.js';

/** Wraps a handler so that it sees expired keys, too. */
export const withExpiredKeys =
  (run: Handler): Handler =>
  (request, reply, db, session) =>
    db.engine.withExpiredKeys(() => run(request, reply, db, session));
