/**
 * WAIT numreplicas timeout. Replies with the number of replicas that have acknowledged the stream up to the client's
 * previous command, which covers everything that the client wrote or read.
 *
 * This is not a durability guarantee: a failover may promote a replica that has not acknowledged the writes.
 */
import { ERRORS } from '../../base/errors.js';
import { integerAt, readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';

export const wait: Handler = (request, reply, _db, session) => {
  const api = session.node.replicationApi;
  if (api.primary !== null) return reply.error(ERRORS.WAIT_ON_REPLICA);
  const replicas = readInteger(request, 1, reply);
  if (Number.isNaN(replicas)) return;
  const timeoutMs = integerAt(request, 2);
  if (Number.isNaN(timeoutMs)) return reply.error(ERRORS.TIMEOUT_NOT_INTEGER);
  if (timeoutMs < 0) return reply.error(ERRORS.TIMEOUT_NEGATIVE);
  const offset = api.lastOffsetOf(session);
  const acked = api.countAcks(offset);
  if (acked >= replicas || session.inExec) return reply.integer(acked);
  api.wait(session, offset, replicas);
  session.block(request, { timeoutMs, keys: null, timedOut: (lateReply) => lateReply.integer(api.countAcks(offset)) });
};
