/**
 * Opens a node's client listeners and its cluster bus listener.
 *
 *   port, tls-port, bind, unixsocket ──▶ clients ──▶ Node.accept, received, ended, gone
 *   port + 10000                     ──▶ peers   ──▶ Membership.accept
 */
import type { Server, Socket } from 'node:net';
import type { LogLevel } from '../../base/host.js';
import type { NodeNetwork } from '../../faults/node-network.js';
import type { Membership } from '../../node/cluster/membership.js';
import { busPortOf } from '../../node/config/announced.js';
import type { Config } from '../../node/config/config.js';
import { Arrivals, UNQUEUED } from './arrivals.js';
import { acceptBare } from './bare-sockets.js';
import { busConnectionHandler, createBusServer } from './bus-links.js';
import { ClientPorts } from './client-ports.js';
import type { ConnectionHandlers, ListenerContext } from './connection.js';
import { KeepAlive } from './keep-alive.js';
import { listenOn, listenOnPath } from './listeners.js';
import { type HandshakeOptions, type Tls, TlsAcceptor } from '../tls/tls.js';
import { admit, createServer, createTlsServer } from './sockets.js';

const PORT_TOO_HIGH =
  "Can't use port + 10000 for the cluster bus, because it exceeds 65535. Set cluster-port, or pick a port up to 55535.";

/**
 * The TLS handshake timeout. It is long enough for a slow network, and ensures that connections that never start a
 * handshake are eventually closed.
 */
const HANDSHAKE_MS = 120_000;

/** Dependencies for opening listeners. `opened` is called with each new server before the server starts listening. */
export interface ListenerDeps {
  readonly tls: Tls;
  /**
   * True if the server runs in its user's process. Clients are then accepted as net.Socket objects, so that the
   * listener emits a 'connection' event for each, and their input is never queued.
   */
  readonly isEmbedded: boolean;
  note(text: string, level?: LogLevel): void;
  opened(listener: Server): void;
}

/** The part of a server that accepts clients. A node, a sentinel and the proxy all provide it. */
export interface ClientAcceptor<Client> extends Omit<ConnectionHandlers<Client>, 'shared'> {
  readonly config: Config;
  readonly requestHandler: { readonly readBuffer: Buffer };
  readonly clients: { allowsHandshake(inProgress: number): boolean };
  /** Takes the place of `gone` in a server that may first run the client's remaining requests. */
  disconnected?(client: Client): void;
}

/**
 * A client that rejects the certificate of a managed service does not say why, so the log names the usual cause. A
 * client that exits during the handshake can look the same, but usually leaves a reset instead of an end of file.
 */
function handshakeReporter(config: Config, note: (text: string) => void): HandshakeOptions['failed'] {
  let hasHinted = false;
  return (reason, hasNamedHost) => {
    note(`Refused a client connection: ${reason}`);
    const name = config.managedService === 'none' ? '' : config.clusterAnnounceHostname;
    if (hasHinted || hasNamedHost || name === '' || !/eof|certificate/i.test(reason)) return;
    hasHinted = true;
    note(
      `A client may have rejected the certificate, which names only ${name}. ioredis' Cluster needs ` +
        "dnsLookup: (name, done) => done(null, name). redis-py's RedisCluster turns localhost into an IP address, so " +
        'only here it needs ssl_check_hostname=False. [service rule certificate]',
    );
  };
}

/** Opens the client listeners. On failure, logs the reason and returns false. */
export async function openClientPorts<Client>(node: ClientAcceptor<Client>, deps: ListenerDeps): Promise<boolean> {
  const { config } = node;
  const note = (text: string): void => deps.note(text);
  const handlers = {
    shared: node.requestHandler.readBuffer,
    accept: node.accept.bind(node),
    received: node.received.bind(node),
    ended: node.ended.bind(node),
    gone: (node.disconnected ?? node.gone).bind(node),
  };
  const keepAlive = new KeepAlive(() => config.tcpKeepalive);
  const arrivals = deps.isEmbedded ? UNQUEUED : new Arrivals(handlers.shared);
  const context = { handlers, arrivals, keepAlive, unixPath: '' };
  const acceptor = new TlsAcceptor(deps.tls, {
    clientAuth: () => config.tlsAuthClients,
    admits: (inProgress) => node.clients.allowsHandshake(inProgress),
    timeoutMs: HANDSHAKE_MS,
    onSecure: (socket) => admit(socket, context),
    failed: handshakeReporter(config, note),
  });
  const ports = new ClientPorts(
    config,
    [
      { directive: 'port', kind: 'TCP', wanted: () => config.port, make: () => plaintextListener(context, deps) },
      {
        directive: 'tls-port',
        kind: 'TLS',
        wanted: () => config.tlsPort,
        make: () =>
          made(
            createTlsServer((socket) => acceptor.accept(socket)),
            deps,
          ),
        prepare: () => deps.tls.prepare(),
      },
    ],
    note,
  );
  if (!(await ports.open())) return false;
  if (config.unixsocket === '') {
    if (ports.count === 0) note('Configured to not listen anywhere, exiting. Set port, tls-port or unixsocket.');
    return ports.count > 0;
  }
  const atPath = plaintextListener({ ...context, unixPath: config.unixsocket }, deps);
  const listening = await listenOnPath(config, atPath, note);
  if (!listening.ok) note(listening.line);
  return listening.ok;
}

function plaintextListener(context: ListenerContext, deps: ListenerDeps): Server {
  const listener = createServer(context);
  return made(deps.isEmbedded ? listener : acceptBare(listener, context), deps);
}

function made(listener: Server, deps: ListenerDeps): Server {
  deps.opened(listener);
  return listener;
}

/** The part of a node that accepts bus connections. */
export interface BusHost {
  readonly config: Config;
  readonly membership: Pick<Membership, 'accept'> | null;
  /** Present if the node can have faults. */
  readonly network?: Pick<NodeNetwork, 'acceptLink'>;
}

/** Opens the cluster bus port on the same addresses as the client port. */
export async function openBusPort({ config, membership, network }: BusHost, deps: ListenerDeps): Promise<boolean> {
  if (membership === null) return true;
  const note = (text: string): void => deps.note(text);
  const port = busPortOf(config);
  if (port > 65_535) {
    note(PORT_TOO_HIGH);
    return false;
  }
  const enter = busConnectionHandler(
    (link) => network?.acceptLink(link, (delayed) => membership.accept(delayed)) ?? membership.accept(link),
    () => config.clusterNodeTimeout,
  );
  const acceptor = new TlsAcceptor(deps.tls, {
    clientAuth: () => 'yes',
    admits: (inProgress) => inProgress < config.maxclients,
    timeoutMs: HANDSHAKE_MS,
    onSecure: enter,
    failed: (reason) => deps.note(`Refused a cluster bus connection: ${reason}`, 'verbose'),
  });
  const take = (socket: Socket): void => (config.tlsCluster ? acceptor.accept(socket) : enter(socket));
  const make = (): Server => made(createBusServer(take), deps);
  const listening = await listenOn(config.bind, port, config.tcpBacklog, make, note);
  if (!listening.ok) note(listening.line);
  return listening.ok;
}
