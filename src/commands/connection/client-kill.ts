/**
 * Both forms of CLIENT KILL.
 *
 *   CLIENT KILL address               one client, possibly the caller; replies OK, or an error if none matches
 *   CLIENT KILL ID 7 TYPE normal …    all matching clients, the caller only with SKIPME no; replies the count
 *
 * A client that kills itself still gets the reply.
 */
import { ERRORS } from '../../base/errors.js';
import type { ConnectionHandler, ConnectionSession } from '../handler.js';
import type { ClientFilter } from './client-api.js';
import { readFilters } from './client-filters.js';

export const clientKill: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc === 3) {
    const wanted = request.text(2);
    return kill(({ address }) => address === wanted, session) === 0 ? reply.error(ERRORS.NO_SUCH_CLIENT) : reply.ok();
  }
  const filter = readFilters(request, session, true);
  if (typeof filter === 'string') reply.error(filter);
  else reply.integer(kill(filter, session));
};

/** Closes the matching clients and returns how many were closed. */
function kill(filter: ClientFilter, session: ConnectionSession): number {
  const { clientsApi } = session.node;
  const others = clientsApi.closeOthers(filter, session);
  if (!clientsApi.matches(filter, session)) return others;
  session.closeAfterReply();
  return others + 1;
}
