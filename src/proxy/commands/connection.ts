/** The commands that concern a client's own connection. The cluster checks all credentials and permissions. */
import { REDIS_VERSION } from '../../base/version.js';
import { authCommand, type Login } from '../backend/link.js';
import type { ProxyClient } from '../clients/client.js';
import { type Handler, send, type Task } from '../clients/task.js';
import { arityError, array, bulk, bulks, error, fieldsOf, type Frame, integer, isError, lineOf } from '../frames.js';
import { listOf, map, NOT_AN_INTEGER, OK, SYNTAX_ERROR, textOf } from '../frames.js';
import { integerOf } from './arguments.js';

/** A node closes an unauthenticated connection that sends a longer argument. */
const MAX_CREDENTIAL_BYTES = 16_384;
export const INVALID_NAME = error('ERR Client names cannot contain spaces, newlines or special characters.');
const HELLO_NEEDS_AUTH =
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option ' +
  'can be used to authenticate the client and select the RESP protocol version at the same time';

export function isValidName(name: string): boolean {
  return /^[!-~]*$/.test(name);
}

export const ping: Handler = (client, [, message, extra]) => {
  if (extra !== undefined) return arityError('ping');
  if (client.resp === 2 && client.subscriptions?.isActive === true) return bulks(['pong', message ?? '']);
  return message === undefined ? '+PONG\r\n' : bulk(message);
};

export const echo: Handler = (_client, [, message]) => bulk(message);

export const select: Handler = (_client, [, index]) => {
  if (Number.isNaN(integerOf(index))) return NOT_AN_INTEGER;
  return index === '0' ? OK : error('ERR DB index is out of range: a cluster has only database 0');
};

export const quit: Handler = (client) => {
  client.closeAfterReplies();
  return OK;
};

export const reset: Handler = (client) => {
  const { proxy } = client;
  client.subscriptions?.close();
  client.tracking?.close();
  client.transaction = client.watch = client.subscriptions = client.tracking = null;
  client.name = '';
  client.replyMode = 'on';
  client.privateLinks.close();
  client.setSession(proxy.defaultLogin, 2);
  client.isAuthenticated = !proxy.requiresAuth;
  return '+RESET\r\n';
};

export function* auth(client: ProxyClient, args: readonly string[]): Task {
  if (args.length > 3) return SYNTAX_ERROR;
  const login = args.length === 3 ? { user: args[1], password: args[2] } : { user: '', password: args[1] };
  const refusal = yield* checkLogin(client, login);
  if (refusal !== null) return refusal;
  client.setSession(login, client.resp);
  client.isAuthenticated = true;
  return OK;
}

/** Always asks a node. A shared link of the same login proves nothing, because it outlives a change of password. */
function* checkLogin(client: ProxyClient, login: Login): Task<Frame | null> {
  const [command] = authCommand(login);
  if (command.some(({ length }) => length > MAX_CREDENTIAL_BYTES))
    return error('WRONGPASS invalid username-password pair or user is disabled.');
  const reply = yield* send(client, { command, links: client.proxy.links.forAuth, isRepeatable: true });
  return isError(reply) ? reply : null;
}

export function* hello(client: ProxyClient, args: readonly string[]): Task {
  const [, version = String(client.resp)] = args;
  if (Number.isNaN(integerOf(version))) return error('ERR Protocol version is not an integer or out of range');
  if (version !== '2' && version !== '3') return error('NOPROTO unsupported protocol version');
  let login: Login | null = null;
  let { name } = client;
  for (let i = 2; i < args.length; i++) {
    const option = args[i].toLowerCase();
    if (option === 'auth' && i + 2 < args.length) login = { user: args[++i], password: args[++i] };
    else if (option === 'setname' && i + 1 < args.length) name = args[++i];
    else return error(`ERR Syntax error in HELLO option '${args[i]}'`);
  }
  if (!isValidName(name)) return INVALID_NAME;
  if (login === null && !client.isAuthenticated) return error(HELLO_NEEDS_AUTH);
  const refusal = login === null ? null : yield* checkLogin(client, login);
  if (refusal !== null) return refusal;
  client.setSession(login ?? client.login, Number(version));
  client.isAuthenticated = true;
  client.name = name;
  return helloReply(client);
}

function helloReply({ proxy, resp, id }: ProxyClient): string {
  const cluster = proxy.discovery.hello;
  const modules = listOf(cluster.get('modules')).map(fieldsOf);
  return map(resp, {
    server: bulk(textOf(cluster.get('server')) || 'redis'),
    version: bulk(textOf(cluster.get('version')) || REDIS_VERSION),
    proto: integer(resp),
    id: integer(id),
    mode: bulk('standalone'),
    role: bulk('master'),
    modules: array(
      modules.map((it) => map(resp, { name: bulk(textOf(it.get('name'))), ver: integer(Number(it.get('ver'))) })),
    ),
  });
}

/**
 * Checks a permission by sending a node a harmless form of the command, as the client's user. Returns null if the
 * command is allowed. `expected` matches the error that the harmless form causes, if any.
 */
export function* checkPermission(client: ProxyClient, command: string[], expected?: RegExp): Task<Frame | null> {
  const reply = yield* send(client, { command, isRepeatable: true });
  return !isError(reply) || expected?.test(lineOf(reply)) === true ? null : reply;
}
