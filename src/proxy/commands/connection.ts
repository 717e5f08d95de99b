/** The commands that concern a client's own connection. The cluster checks all credentials and permissions. */
import { ERRORS, helloOption } from '../../base/errors.js';
import { errorTextsOf } from '../../base/profile-errors.js';
import { REDIS_VERSION } from '../../base/version.js';
import type { Reply } from '../../resp/reply-parser.js';
import { authCommand, type Login } from '../backend/link.js';
import type { ProxyClient } from '../clients/client.js';
import { type Handler, send, type Task, waitFor } from '../clients/task.js';
import { arityError, array, bulk, bulks, error, fieldsOf, type Frame, integer, isError, lineOf } from '../frames.js';
import { listOf, map, NOT_AN_INTEGER, OK, SYNTAX_ERROR, textOf } from '../frames.js';
import { integerOf } from './arguments.js';

/** A node closes an unauthenticated connection that sends a longer argument. */
const MAX_CREDENTIAL_BYTES = 16_384;
export const INVALID_NAME = error(ERRORS.CLIENT_NAME);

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
  if (integerOf(index) !== (integerOf(index) | 0)) return error(ERRORS.INT_BETWEEN);
  if (index === '0') return OK;
  return error(index[0] === '-' ? ERRORS.DB_OUT_OF_RANGE : `${ERRORS.DB_OUT_OF_RANGE}: a cluster has only database 0`);
};

export const quit: Handler = (client) => {
  client.closeAfterReplies();
  return OK;
};

export function* reset(client: ProxyClient): Task {
  const { proxy } = client;
  client.subscriptions?.close();
  client.tracking?.close();
  client.transaction = client.watch = client.subscriptions = client.tracking = null;
  client.name = '';
  client.replyMode = 'on';
  client.privateLinks.close();
  client.setSession(proxy.defaultLogin, 2);
  client.isAuthenticated = false;
  client.isAuthenticated = yield* waitFor<boolean>((done) => proxy.admit(done));
  return '+RESET\r\n';
}

export function* auth(client: ProxyClient, args: readonly string[]): Task {
  if (args.length > 3) return SYNTAX_ERROR;
  const login = args.length === 3 ? { user: args[1], password: args[2] } : { user: null, password: args[1] };
  return (yield* logIn(client, login)) ?? OK;
}

/**
 * Returns null, or the refusal. It always asks a node. A shared link of the same login proves nothing, because it
 * outlives a change of password.
 */
function* logIn(client: ProxyClient, login: Login): Task<Frame | null> {
  const [command] = authCommand(login);
  if (command.some(({ length }) => length > MAX_CREDENTIAL_BYTES)) return error(ERRORS.WRONG_PASSWORD);
  const reply = yield* send(client, { command, links: client.proxy.links.forAuth, isRepeatable: true });
  if (isError(reply)) return reply;
  client.setSession(login, client.resp);
  client.isAuthenticated = true;
  return null;
}

export function* hello(client: ProxyClient, args: readonly string[]): Task {
  const { proxy } = client;
  const { atomicHello } = proxy.profile;
  const [, version = String(client.resp)] = args;
  if (Number.isNaN(integerOf(version))) return error(ERRORS.PROTOCOL_NOT_INTEGER);
  if (version !== '2' && version !== '3') return error(ERRORS.NO_PROTOCOL);
  let login: Login | null = null;
  let { name } = client;
  for (let i = 2; i < args.length; i++) {
    const option = args[i].toLowerCase();
    if (option === 'auth' && i + 2 < args.length) login = { user: args[++i], password: args[++i] };
    else if (option === 'setname' && i + 1 < args.length) name = args[++i];
    else return error(helloOption(args[i]));
    if (!isValidName(name)) return INVALID_NAME;
    if (atomicHello) continue;
    client.name = name;
    const refusal = option === 'auth' ? yield* logIn(client, login as Login) : null;
    if (refusal !== null) return refusal;
  }
  const refusal = login !== null && atomicHello ? yield* logIn(client, login) : null;
  if (refusal !== null) return refusal;
  if (client.needsAuth) return error(errorTextsOf(proxy.profile)?.get(ERRORS.HELLO_NOAUTH) ?? ERRORS.HELLO_NOAUTH);
  client.setSession(client.login, Number(version));
  client.name = name;
  return helloReply(client);
}

function helloReply({ proxy, resp, id }: ProxyClient): string {
  const cluster = proxy.discovery.hello;
  const encode = (value: Reply): string => {
    if (typeof value === 'number') return integer(value);
    return Array.isArray(value) ? array(value.map(encode)) : bulk(textOf(value));
  };
  const describeModule = (module: Reply): string =>
    map(resp, Object.fromEntries([...fieldsOf(module)].map(([name, value]) => [name, encode(value)])));
  return map(resp, {
    server: bulk(textOf(cluster.get('server')) || 'redis'),
    version: bulk(textOf(cluster.get('version')) || REDIS_VERSION),
    proto: integer(resp),
    id: integer(id),
    mode: bulk('standalone'),
    role: bulk('master'),
    modules: array(listOf(cluster.get('modules')).map(describeModule)),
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
