/** The optional HTTP port for Upstash's REST protocol, on a standalone server or on the cluster proxy. */
import type { Server, Socket } from 'node:net';
import { checkTokens } from '../../rest/request.js';
import { loadBuiltin } from '../builtin.js';
import { listenOn } from '../net/listeners.js';
import type { ListenerDeps } from '../net/open-ports.js';
import { realInterval, realTimeout } from '../real-timers.js';
import type { RestBackend } from './backend.js';
import { Bodies } from './bodies.js';
import { type Every, RestConnection } from './connection.js';

/** A few connections beyond `maxclients` stay open briefly, so that their first request can get the reason. */
const MAX_REFUSED = 16;
const REFUSED_LIFETIME_MS = 5000;

/** Opens the port if one is configured. On failure, logs the reason and returns false. */
export async function openRestPort(
  backend: RestBackend,
  deps: Pick<ListenerDeps, 'note' | 'opened'>,
  every: Every = realInterval,
): Promise<boolean> {
  const { port, bind, backlog } = backend.settings;
  if (port === 0) return true;
  const problem = bind.trim() === '' ? "rest-bind can't be empty" : checkTokens(backend.settings);
  if (problem !== null) {
    deps.note(problem);
    return false;
  }
  const bodies = new Bodies(backend);
  const make = (): Server => {
    const server = createRestServer(backend, bodies, every);
    deps.opened(server);
    return server;
  };
  const listening = await listenOn(bind.trim().split(/\s+/), port, backlog, make, deps.note);
  if (!listening.ok) deps.note(listening.line);
  return listening.ok;
}

function createRestServer(backend: RestBackend, bodies: Bodies, every: Every): Server {
  const connections = new WeakMap<Socket, RestConnection>();
  let refusedCount = 0;
  const accept = (socket: Socket): RestConnection => {
    const connection = new RestConnection(socket, backend, bodies, every);
    connections.set(socket, connection);
    if (connection.client !== null) return connection;
    const timer = realTimeout(REFUSED_LIFETIME_MS, () => socket.destroy());
    socket.once('close', () => {
      refusedCount--;
      timer.cancel();
    });
    if (++refusedCount > MAX_REFUSED) socket.destroy();
    return connection;
  };
  const connectionOf = (socket: Socket): RestConnection => connections.get(socket) ?? accept(socket);
  const keepAliveInitialDelay = backend.settings.keepAliveSeconds * 1000;
  const server = loadBuiltin('node:http').createServer(
    { keepAlive: keepAliveInitialDelay > 0, keepAliveInitialDelay },
    (message, response) => connectionOf(message.socket).handle(message, response),
  );
  server.keepAliveTimeout = 0; // the directive `timeout` closes idle connections
  return server.on('connection', connectionOf);
}
