/**
 * Both forms of CLIENT KILL.
 *
 *   CLIENT KILL address               one client, possibly the caller; replies OK, or an error if none matches
 *   CLIENT KILL ID 7 TYPE normal …    all matching clients, the caller only with SKIPME no; replies the count
 *
 * A client that kills itself still gets the reply.
 */
import { ERRORS, noSuchUser, unknownClientType } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { ConnectionHandler, ConnectionSession } from '../handler.js';
import { ANY_CLIENT, type ClientFilter } from './client-api.js';
import { kindAt } from './client-list.js';

interface KillOptions extends ClientFilter {
  skipMe: boolean;
}

export const clientKill: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc === 3) {
    const killed = kill({ ...ANY_CLIENT, address: request.text(2), skipMe: false }, session);
    return killed === 0 ? reply.error(ERRORS.NO_SUCH_CLIENT) : reply.ok();
  }
  const options = readOptions(request, reply, session);
  if (options !== null) reply.integer(kill(options, session));
};

/** Closes the matching clients and returns how many were closed. */
function kill(options: KillOptions, session: ConnectionSession): number {
  const { clientsApi: connections } = session.node;
  const others = connections.closeOthers(options, session);
  if (options.skipMe || !connections.matches(options, session)) return others;
  session.closeAfterReply();
  return others + 1;
}

/** Parses the options of CLIENT KILL. Replies with an error and returns null if an option is invalid. */
function readOptions(request: Request, reply: ReplyWriter, session: ConnectionSession): KillOptions | null {
  const options: KillOptions = { ...ANY_CLIENT, skipMe: true };
  for (let i = 2; i < request.argc; i += 2) {
    const error = i + 1 < request.argc ? readOption(request, i, options, session) : ERRORS.SYNTAX;
    if (error === null) continue;
    reply.error(error);
    return null;
  }
  return options;
}

/** Parses the option at index i and its value. Returns an error message or null. */
function readOption(request: Request, i: number, options: KillOptions, session: ConnectionSession): string | null {
  const value = request.text(i + 1);
  if (request.is(i, 'id')) {
    const id = integerAt(request, i + 1);
    if (!(id >= 1)) return ERRORS.CLIENT_ID_POSITIVE;
    options.id = id;
  } else if (request.is(i, 'type')) {
    options.kind = kindAt(request, i + 1);
    if (options.kind === null) return unknownClientType(value);
  } else if (request.is(i, 'addr')) options.address = value;
  else if (request.is(i, 'laddr')) options.localAddress = value;
  else if (request.is(i, 'user')) {
    if (!session.node.clientsApi.hasUser(value)) return noSuchUser(value);
    options.user = value;
  } else if (request.is(i, 'skipme')) return readSkipMe(request, i + 1, options);
  else return ERRORS.SYNTAX;
  return null;
}

function readSkipMe(request: Request, i: number, options: KillOptions): string | null {
  options.skipMe = request.is(i, 'yes');
  return options.skipMe || request.is(i, 'no') ? null : ERRORS.SYNTAX;
}
