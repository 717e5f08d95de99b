/**
 * PSYNC id offset [FAILOVER] and SYNC, which turn the connection into a replication link.
 *
 * During a FAILOVER, the primary sends PSYNC FAILOVER to the chosen replica. That replica promotes itself and then
 * synchronizes the former primary as its own replica.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler, Session } from '../handler.js';

const FAILOVER_ARG = 3;

export const psync: Handler = (request, reply, _db, session) => {
  const api = session.node.replicationApi;
  if (session.monitor || session.isReplica) return;
  if (request.argc > FAILOVER_ARG && request.is(FAILOVER_ARG, 'failover') && !takeOver(request, reply, session)) return;
  if (!checkSync(reply, session)) return;
  const offset = readInteger(request, 2, reply);
  if (Number.isNaN(offset)) {
    const name = api.nameOf(session);
    return session.node.log('warning', `Replica ${name} asks for synchronization but with a wrong offset`);
  }
  const response = api.startSync(session, { id: request.text(1), offset });
  if (response !== '') reply.raw(response);
};

export const sync: Handler = (_request, reply, _db, session) => {
  const api = session.node.replicationApi;
  if (session.monitor || session.isReplica || !checkSync(reply, session)) return;
  api.startSync(session, null);
};

function takeOver(request: Request, reply: ReplyWriter, session: Session): boolean {
  const { node } = session;
  const api = node.replicationApi;
  const id = request.text(1);
  node.log('warning', `The primary hands its role to this replica (replication ID ${id}).`);
  if (api.primary === null) {
    reply.error(ERRORS.PSYNC_FAILOVER_PRIMARY);
    return false;
  }
  if (id.toLowerCase() !== api.replicationId.toLowerCase()) {
    reply.error(ERRORS.PSYNC_FAILOVER_ID);
    return false;
  }
  api.becomePrimary(session);
  return true;
}

function checkSync(reply: ReplyWriter, session: Session): boolean {
  const error = syncError(session);
  if (error !== null) reply.error(error);
  return error === null;
}

function syncError(session: Session): string | null {
  const api = session.node.replicationApi;
  const { filter, supportsEofMark } = api.feedOf(session);
  if (api.isFailingOver) return ERRORS.SYNC_IN_FAILOVER;
  if (api.primary !== null && !api.isConnected) return ERRORS.SYNC_WITHOUT_PRIMARY;
  if (api.hasUnsentReplies(session)) return ERRORS.SYNC_PENDING_OUTPUT;
  if ((filter.withoutKeys || filter.withoutFunctions) && !supportsEofMark) return ERRORS.SYNC_FILTERED;
  return null;
}
