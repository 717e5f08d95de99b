/** Opens and closes the connections to instances, and sends commands on them. */
import type { Reply } from '../resp/reply-parser.js';
import { type Address, type Connection, type Instance, type Link, NEVER, type Server } from './model.js';
import { errorOf, noteReply } from './refusals.js';
import type { State } from './state.js';

/** Opens a connection, authenticates and names it. */
export function connect(state: State, instance: Instance, kind: Connection['kind']): Connection {
  const { now } = state;
  const id = ++state.lastConnectionId;
  const connection: Connection = {
    id,
    kind,
    instance,
    openedAt: now,
    pending: [],
    isUp: false,
    localHost: '',
    lastReceivedAt: now,
    retiredAt: null,
  };
  state.connections.set(id, connection);
  instance.link[kind] = connection;
  state.effects.push({ kind: 'Connect', connection: id, ip: instance.address.ip, port: instance.address.port });
  const [user, password] = credentialsFor(state, instance);
  if (password !== '') sendOn(state, connection, instance, user === '' ? ['AUTH', password] : ['AUTH', user, password]);
  else instance.link.refusals.delete('AUTH');
  const name = `sentinel-${state.myId.slice(0, 8)}-${kind === 'command' ? 'cmd' : 'pubsub'}`;
  sendOn(state, connection, instance, ['CLIENT', 'SETNAME', name]);
  return connection;
}

function credentialsFor({ globals, environment }: State, instance: Instance): [user: string, password: string] {
  const { options } = instance.primary;
  if (instance.kind !== 'sentinel') return [options['auth-user'], options['auth-pass']];
  const password = globals['sentinel-pass'];
  return password === '' ? ['', environment.password()] : [globals['sentinel-user'], password];
}

type Request = readonly [command: string, ...args: string[]];

export function sendOn(
  state: State,
  connection: Connection,
  instance: Instance,
  [command, ...args]: Request,
  onReply?: (reply: Reply) => void,
): void {
  const name = instance.primary.renamedCommands.get(command.toLowerCase())?.[1] ?? command;
  const title = command === 'CLIENT' || command === 'CONFIG' ? `${command} ${args[0]}` : command;
  connection.pending.push({ instance, command: title, onReply });
  state.effects.push({ kind: 'Send', connection: connection.id, args: [name, ...args] });
}

/** Sends a command if there is a command connection. `onReply` is not called if the connection closes first. */
export function send(state: State, instance: Instance, request: Request, onReply?: (reply: Reply) => void): void {
  if (instance.link.command !== null) sendOn(state, instance.link.command, instance, request, onReply);
}

export function isAwaiting(instance: Instance, command: string): boolean {
  return instance.link.command?.pending.some((each) => each.instance === instance && each.command === command) ?? false;
}

export interface RoleChange {
  /** A phrase such as `refused SLAVEOF (NOPERM …)`, or null if the role was changed. */
  readonly refusal: string | null;
  /** True if the change ended a FAILOVER that the server was running. */
  readonly wasFailingOver: boolean;
}

/**
 * Makes a server a replica of `primary`, or a primary if that is null. The server also saves its new role and closes
 * its clients, so that they ask a sentinel again. Returns false if the server is not connected.
 */
export function sendReplicaOf(
  state: State,
  server: Server,
  primary: Address | null,
  onResult?: (result: RoleChange) => void,
): boolean {
  if (server.link.command?.isUp !== true) return false;
  // A server refuses SLAVEOF during its FAILOVER, which may never end by itself.
  const aborts = server.info?.isFailingOver === true;
  const requests: Request[] = [
    ...(aborts ? [['FAILOVER', 'ABORT'] as const] : []),
    ['SLAVEOF', ...(primary === null ? ['NO', 'ONE'] : [state.hostOf(primary), `${primary.port}`])],
    ['CONFIG', 'REWRITE'],
    ['CLIENT', 'KILL', 'TYPE', 'normal'],
    ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
  ];
  const slaveOfAt = aborts ? 1 : 0;
  const replies: Reply[] = [];
  send(state, server, ['MULTI']);
  for (const request of requests) send(state, server, request, (reply) => void replies.push(reply));
  send(state, server, ['EXEC'], (reply) => {
    const refused = (command: string | undefined, error: Reply | undefined): string | null =>
      errorOf(error) === null ? null : `refused ${command} (${errorOf(error)})`;
    if (Array.isArray(reply)) {
      const results = reply as readonly Reply[];
      noteReply(state, server, 'SLAVEOF', results[slaveOfAt]);
      const wasFailingOver = aborts && errorOf(results[0]) === null;
      return onResult?.({ refusal: refused('SLAVEOF', results[slaveOfAt]), wasFailingOver });
    }
    // If MULTI was refused, the commands have run one by one.
    const culprit = server.link.refusals.has('MULTI') ? slaveOfAt : replies.findIndex((each) => errorOf(each) !== null);
    const refusal = culprit < 0 ? refused('EXEC', reply) : refused(requests[culprit]?.[0], replies[culprit]);
    onResult?.({ refusal, wasFailingOver: false });
  });
  return true;
}

export function forgetConnection(state: State, connection: Connection): void {
  state.connections.delete(connection.id);
  const { link } = connection.instance;
  if (link[connection.kind] === connection) link[connection.kind] = null;
}

export function closeConnection(state: State, connection: Connection): void {
  forgetConnection(state, connection);
  state.effects.push({ kind: 'Close', connection: connection.id });
}

/**
 * Gives up the connections of a link, and allows new ones at once. A connection with an unanswered change of role
 * stays open for its replies, because closing it could discard the change.
 */
export function dropConnections(state: State, link: Link): void {
  for (const connection of [link.command, link.subscription]) {
    if (connection?.pending.some(({ command }) => command === 'EXEC' || command === 'FAILOVER'))
      connection.retiredAt = state.now;
    else if (connection !== null) closeConnection(state, connection);
  }
  link.command = link.subscription = null;
  link.lastAttemptAt = NEVER;
}

export function closeRetiredConnections(state: State): void {
  for (const connection of state.connections.values()) {
    const { retiredAt, pending } = connection;
    if (retiredAt !== null && (pending.length === 0 || state.now - retiredAt > state.periods['ping-period']))
      closeConnection(state, connection);
  }
}
