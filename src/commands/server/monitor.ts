/**
 * MONITOR streams every command to the client until it sends RESET or disconnects.
 *
 * The node formats and filters the output. A second MONITOR gets no reply.
 */
import { ERRORS } from '../../base/errors.js';
import type { Handler } from '../handler.js';

export const monitor: Handler = (_request, reply, _db, session) => {
  if (session.inExec) return reply.error(ERRORS.MONITOR_IN_EXEC);
  if (session.monitor) return;
  session.node.server.monitor(session);
  reply.ok();
};
