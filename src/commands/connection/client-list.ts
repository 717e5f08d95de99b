/** CLIENT ID, INFO, LIST, GETNAME, SETNAME and SETINFO. The node formats each client's line. */
import { invalidClientAttribute, ERRORS, unknownClientAttribute, unknownClientType } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import { integerAt } from '../arguments.js';
import type { ConnectionHandler, ConnectionSession } from '../handler.js';
import { ANY_CLIENT, type ClientFilter } from './client-api.js';
import { kindOf, readFilters } from './client-filters.js';
import { isPrintable, setName } from './handshake.js';

export const clientId: ConnectionHandler = (_request, reply, _db, session) => {
  reply.integer(session.id);
};

export const clientGetName: ConnectionHandler = (_request, reply, _db, session) => {
  if (session.name === '') reply.nil();
  else reply.bulkText(session.name);
};

export const clientSetName: ConnectionHandler = (request, reply, _db, session) => {
  if (setName(request, 2, reply, session)) reply.ok();
};

/** CLIENT SETINFO LIB-NAME | LIB-VER value. */
export const clientSetInfo: ConnectionHandler = (request, reply, _db, session) => {
  const isName = request.is(2, 'lib-name');
  if (!isName && !request.is(2, 'lib-ver')) return reply.error(unknownClientAttribute(request.text(2)));
  if (!isPrintable(request, 3)) return reply.error(invalidClientAttribute(request.text(2)));
  if (isName) session.libraryName = request.text(3);
  else session.libraryVersion = request.text(3);
  reply.ok();
};

export const clientInfo: ConnectionHandler = (request, reply, _db, session) => {
  reply.verbatim(`${session.node.clientsApi.lineOf(session, request)}\n`);
};

/**
 * CLIENT LIST [TYPE type | ID id …]. Each line is written directly to the reply, because with long client names a
 * single joined string might not fit on the JavaScript heap.
 */
export const clientList: ConnectionHandler = (request, reply, _db, session) => {
  const filters = readListFilters(request, session);
  if (typeof filters === 'string') return reply.error(filters);
  const mark = reply.mark();
  if (reply.resp === 3) reply.raw('txt:');
  for (const filter of filters)
    for (const line of session.node.clientsApi.lines(filter, session, request)) if (!reply.isOverLimit) reply.raw(line);
  reply.endVerbatim(mark);
};

/** Returns the filters of CLIENT LIST, or an error message. */
function readListFilters(request: Request, session: ConnectionSession): ClientFilter[] | string {
  if (request.argc === 2) return [ANY_CLIENT];
  if (request.argc > 3 && session.node.profile.clientFilters === 'all') {
    const filter = readFilters(request, session, false);
    return typeof filter === 'string' ? filter : [filter];
  }
  if (request.argc === 4 && request.is(2, 'type')) {
    const kind = kindOf(request.text(3), session);
    return kind === null ? unknownClientType(request.text(3)) : [(client) => client.kind === kind];
  }
  if (request.argc === 3 || !request.is(2, 'id')) return ERRORS.SYNTAX;
  const filters: ClientFilter[] = [];
  for (let i = 3; i < request.argc; i++) {
    const id = integerAt(request, i);
    if (Number.isNaN(id)) return ERRORS.CLIENT_ID;
    filters.push((client) => client.id === id);
  }
  return filters;
}
