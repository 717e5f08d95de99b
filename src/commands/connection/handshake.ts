/** AUTH, HELLO, SELECT, QUIT and RESET: the commands that set a connection's user, protocol and database. */
import { hasOneDatabase } from '../handler.js';
import { INTERNAL_USER } from '../../slots/atomic/redis.js';
import { ERRORS, helloOption } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, readInt32 } from '../arguments.js';
import type { ConnectionHandler, ConnectionSession, Handler } from '../handler.js';
import { writeModules } from '../server/modules.js';

export const auth: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc > 3) return reply.error(ERRORS.SYNTAX);
  if (request.argc === 2 && !session.node.access.hasPassword) return reply.error(ERRORS.AUTH_WITHOUT_PASSWORD);
  const user = request.argc === 3 ? request.text(1) : 'default';
  if (user === INTERNAL_USER && session.node.internalAuth) {
    const isValid = session.node.internalAuth(session, request.text(2));
    return isValid ? reply.ok() : reply.error('WRONGPASS invalid internal password');
  }
  if (session.node.access.authenticate(session, request, user, request.text(request.argc - 1))) reply.ok();
  else reply.error(ERRORS.WRONG_PASSWORD);
};

export const hello: ConnectionHandler = (request, reply, _db, session) => {
  let version = 0;
  if (request.argc >= 2) {
    version = integerAt(request, 1);
    if (Number.isNaN(version)) return reply.error(ERRORS.PROTOCOL_NOT_INTEGER);
    if (version < 2 || version > 3) return reply.error(ERRORS.NO_PROTOCOL);
  }
  const apply = session.node.profile.atomicHello ? applyAtomically : applyHelloOptions;
  if (!apply(request, reply, session)) return;
  if (!session.authenticated) return reply.error(ERRORS.HELLO_NOAUTH);
  if (version !== 0) session.resp = reply.resp = version;
  writeHello(reply, session);
};

function applyHelloOptions(request: Request, reply: ReplyWriter, session: ConnectionSession): boolean {
  for (let i = 2; i < request.argc; i++) {
    const left = request.argc - 1 - i;
    if (request.is(i, 'auth') && left >= 2) {
      if (!session.node.access.authenticate(session, request, request.text(i + 1), request.text(i + 2))) {
        reply.error(ERRORS.WRONG_PASSWORD);
        return false;
      }
      i += 2;
    } else if (request.is(i, 'setname') && left >= 1) {
      if (!setName(request, i + 1, reply, session)) return false;
      i++;
    } else {
      reply.error(helloOption(request.text(i)));
      return false;
    }
  }
  return true;
}

/**
 * Applies the last AUTH and the last SETNAME option, unless an option is invalid or the client is not authenticated.
 */
function applyAtomically(request: Request, reply: ReplyWriter, session: ConnectionSession): boolean {
  const fail = (text: string): false => {
    reply.error(text);
    return false;
  };
  let user = 0;
  let name = 0;
  for (let i = 2; i < request.argc; i++) {
    if (request.is(i, 'auth') && i + 2 < request.argc) user = (i += 2) - 1;
    else if (!request.is(i, 'setname') || i + 1 === request.argc) return fail(helloOption(request.text(i)));
    else if (!isPrintable(request, (name = ++i))) return fail(ERRORS.CLIENT_NAME);
  }
  if (user !== 0 && !session.node.access.authenticate(session, request, request.text(user), request.text(user + 1)))
    return fail(ERRORS.WRONG_PASSWORD);
  if (name !== 0 && session.authenticated) session.name = request.text(name);
  return true;
}

function writeHello(reply: ReplyWriter, session: ConnectionSession): void {
  const { node } = session;
  const { server, version, zone } = node.identity;
  const hasRole = node.mode !== 'sentinel';
  reply.mapHeader(6 + Number(hasRole) + Number(zone !== ''));
  reply.bulkText('server');
  reply.bulkText(server);
  reply.bulkText('version');
  reply.bulkText(version);
  reply.bulkText('proto');
  reply.integer(session.resp);
  reply.bulkText('id');
  reply.integer(session.id);
  reply.bulkText('mode');
  reply.bulkText(node.mode);
  if (hasRole) {
    reply.bulkText('role');
    reply.bulkText(node.isReplica ? 'replica' : 'master');
  }
  reply.bulkText('modules');
  writeModules(reply, node);
  if (zone === '') return;
  reply.bulkText('availability_zone');
  reply.bulkText(zone);
}

/**
 * Sets the client name from argument i. Replies with an error and returns false if the name would break the CLIENT LIST
 * format.
 */
export function setName(request: Request, i: number, reply: ReplyWriter, session: ConnectionSession): boolean {
  if (isPrintable(request, i)) session.name = request.text(i);
  else {
    reply.error(ERRORS.CLIENT_NAME);
    return false;
  }
  return true;
}

/** Whether an argument is safe in a CLIENT LIST line: printable ASCII without spaces. */
export function isPrintable(request: Request, i: number): boolean {
  const { buf } = request;
  for (let p = request.off[i], left = request.len[i]; left > 0; p++, left--)
    if (buf[p] < 33 || buf[p] > 126) return false;
  return true;
}

export const select: Handler = (request, reply, _db, session) => {
  const index = readInt32(request, 1, reply);
  if (Number.isNaN(index)) return;
  if (index !== 0 && hasOneDatabase(session)) return reply.error(ERRORS.SELECT_IN_CLUSTER);
  if (index < 0 || index >= session.node.engine.databaseCount) return reply.error(ERRORS.DB_OUT_OF_RANGE);
  session.database = index;
  reply.ok();
};

export const quit: ConnectionHandler = (_request, reply, _db, session) => {
  reply.ok();
  session.closeAfterReply();
};

export const reset: ConnectionHandler = (_request, reply, _db, session) => {
  if (session.isReplica || session.fromPrimary) return reply.error('ERR can only reset normal client connections');
  session.reset();
  reply.resp = session.resp;
  reply.simple('RESET');
};
