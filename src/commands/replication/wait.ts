/**
 * WAIT numreplicas timeout. Replies with the number of replicas that have acknowledged the stream up to the client's
 * previous command, which covers everything that the client wrote or read.
 *
 * This is not a durability guarantee: a failover may promote a replica that has not acknowledged the writes.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, integerAt, readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';

/** A timeout above this overflows 64 bits when the current time is added. */
const MAX_TIMEOUT_MS = 2n ** 63n - 2n ** 41n;

export const wait: Handler = (request, reply, _db, session) => {
  const api = session.node.replicationApi;
  if (api.primary !== null) return reply.error(ERRORS.WAIT_ON_REPLICA);
  const replicas = readInteger(request, 1, reply);
  if (Number.isNaN(replicas)) return;
  const timeoutMs = readTimeoutMs(request, 2, reply);
  if (Number.isNaN(timeoutMs)) return;
  const offset = api.lastOffsetOf(session);
  const acked = api.countAcks(offset);
  if (acked >= replicas || session.inExec) return reply.integer(acked);
  api.wait(session, offset, replicas);
  session.block(request, { timeoutMs, keys: null, timedOut: (lateReply) => lateReply.integer(api.countAcks(offset)) });
};

/** WAITAOF numlocal numreplicas timeout. Like WAIT, but for fsyncs of the local AOF and of the replicas' AOFs. */
export const waitAof: Handler = (request, reply, _db, session) => {
  const api = session.node.replicationApi;
  const local = readInteger(request, 1, reply);
  if (Number.isNaN(local)) return;
  if (local !== 0 && local !== 1) return reply.error(ERRORS.ZERO_OR_ONE);
  const replicas = integerAt(request, 2);
  if (!(replicas >= 0)) return reply.error(ERRORS.MUST_BE_POSITIVE);
  const timeoutMs = readTimeoutMs(request, 3, reply);
  if (Number.isNaN(timeoutMs)) return;
  if (api.primary !== null) return reply.error(ERRORS.WAITAOF_ON_REPLICA);
  if (local === 1 && !api.hasAof) return reply.error(ERRORS.WAITAOF_WITHOUT_AOF);
  const wait = { position: api.lastAofPositionOf(session), offset: api.lastOffsetOf(session), local, replicas };
  const counts = api.countFsyncs(wait);
  if ((counts[0] >= local && counts[1] >= replicas) || session.inExec) return writeFsyncCounts(reply, counts);
  api.waitForFsyncs(session, wait);
  session.block(request, { timeoutMs, keys: null, timedOut: (late) => writeFsyncCounts(late, api.countFsyncs(wait)) });
};

/** Parses a timeout. Replies with an error and returns NaN if it is invalid. */
function readTimeoutMs(request: Request, i: number, reply: ReplyWriter): number {
  const ms = integerAt(request, i);
  if (!(ms >= 0)) reply.error(Number.isNaN(ms) ? ERRORS.TIMEOUT_NOT_INTEGER : ERRORS.TIMEOUT_NEGATIVE);
  else if (reply.profile.timeoutRangeError && (int64At(request, i) ?? 0n) > MAX_TIMEOUT_MS)
    reply.error(ERRORS.TIMEOUT_RANGE);
  else return ms;
  return Number.NaN;
}

export function writeFsyncCounts(reply: ReplyWriter, counts: readonly number[]): void {
  reply.arrayHeader(counts.length);
  for (const count of counts) reply.integer(count);
}
