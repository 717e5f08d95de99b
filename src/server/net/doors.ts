/**
 * Opens a node's client listeners and its cluster bus listener.
 *
 *   port, tls-port, bind, unixsocket ──▶ clients ──▶ Node.accept, received, ended, gone
 *   port + 10000                     ──▶ peers   ──▶ Membership.accept
 */
import type { Server, Socket } from 'node:net';
import type { LogLevel } from '../../base/host.js';
import type { Membership } from '../../node/cluster/membership.js';
import { busPortOf } from '../../node/config/announced.js';
import type { Config } from '../../node/config/config.js';
import type { BaseClient } from '../../node/connections/base-client.js';
import type { RespServer } from '../../node/connections/resp-server.js';
import { Arrivals } from './arrivals.js';
import { acceptBare } from './bare-sockets.js';
import { busEntrance, createBusServer } from './bus-links.js';
import { ClientPorts } from './client-ports.js';
import type { Entrance } from './connection.js';
import { KeepAlive } from './keep-alive.js';
import { listenOn, listenOnPath } from './listeners.js';
import { type Tls, TlsGreeter } from '../tls/tls.js';
import { admit, createServer, createTlsServer } from './sockets.js';

const PORT_TOO_HIGH =
  'Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. ' +
  'Your Redis port number must be 55535 or less.';

/** The TLS handshake timeout. It suits any network and still frees idle probe connections. */
const HANDSHAKE_MS = 120_000;

/** The dependencies of the listeners. `opened` receives each server before it starts listening. */
export interface Porter {
  readonly tls: Tls;
  /** True if each client must be a net.Socket, announced by the server's 'connection' event. */
  readonly needsSockets: boolean;
  note(text: string, level?: LogLevel): void;
  opened(door: Server): void;
}

/** Opens the client listeners. On failure, logs the reason and returns false. */
export async function openClientPorts(node: RespServer<BaseClient, unknown>, porter: Porter): Promise<boolean> {
  const { config } = node;
  const note = (text: string): void => porter.note(text);
  const reception = {
    shared: node.requestHandler.readBuffer,
    accept: node.accept.bind(node),
    received: node.received.bind(node),
    ended: node.ended.bind(node),
    gone: node.gone.bind(node),
  };
  const keepAlive = new KeepAlive(() => config.tcpKeepalive);
  const arrivals = new Arrivals(reception.shared);
  const entrance = { reception, arrivals, keepAlive, unixPath: '' };
  const greeter = new TlsGreeter(porter.tls, {
    asks: () => config.tlsAuthClients,
    admits: (underWay) => node.clients.allowsHandshake(underWay),
    patienceMs: HANDSHAKE_MS,
    welcome: (socket) => admit(socket, entrance),
    failed: (reason) => note(`Error accepting a client connection: ${reason}`),
  });
  const ports = new ClientPorts(
    config,
    [
      { directive: 'port', kind: 'TCP', wanted: () => config.port, make: () => plainDoor(entrance, porter) },
      {
        directive: 'tls-port',
        kind: 'TLS',
        wanted: () => config.tlsPort,
        make: () =>
          made(
            createTlsServer((socket) => greeter.greet(socket)),
            porter,
          ),
        prepare: () => porter.tls.prepare(),
      },
    ],
    note,
  );
  if (!(await ports.open())) return false;
  if (config.unixsocket === '') {
    if (ports.count === 0) note('Configured to not listen anywhere, exiting.');
    return ports.count > 0;
  }
  const atPath = plainDoor({ ...entrance, unixPath: config.unixsocket }, porter);
  const listening = await listenOnPath(config, atPath, note);
  if (!listening.ok) note(listening.line);
  return listening.ok;
}

function plainDoor(entrance: Entrance, porter: Porter): Server {
  const door = createServer(entrance);
  return made(porter.needsSockets ? door : acceptBare(door, entrance), porter);
}

function made(door: Server, porter: Porter): Server {
  porter.opened(door);
  return door;
}

/** The part of a node that accepts bus connections. */
export interface BusHost {
  readonly config: Config;
  readonly membership: Pick<Membership, 'accept'> | null;
}

/** Opens the cluster bus port on the same addresses as the client port. */
export async function openBusPort({ config, membership }: BusHost, porter: Porter): Promise<boolean> {
  if (membership === null) return true;
  const note = (text: string): void => porter.note(text);
  const port = busPortOf(config);
  if (port > 65_535) {
    note(PORT_TOO_HIGH);
    return false;
  }
  const enter = busEntrance(
    (link) => membership.accept(link),
    () => config.clusterNodeTimeout,
  );
  const greeter = new TlsGreeter(porter.tls, {
    asks: () => 'yes',
    admits: (underWay) => underWay < config.maxclients,
    patienceMs: HANDSHAKE_MS,
    welcome: enter,
    failed: (reason) => porter.note(`Error accepting cluster node connection: ${reason}`, 'verbose'),
  });
  const take = (socket: Socket): void => (config.tlsCluster ? greeter.greet(socket) : enter(socket));
  const make = (): Server => made(createBusServer(take), porter);
  const listening = await listenOn(config.bind, port, config.tcpBacklog, make, note);
  if (!listening.ok) note(listening.line);
  return listening.ok;
}
