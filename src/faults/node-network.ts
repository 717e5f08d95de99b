/**
 * Applies the faults of the network to the connections of one server or sentinel.
 *
 * A partition, a cut and a slow link between two members act at the end that has opened the connection, because only
 * that end knows both names. An unreachable host needs no help from its peers: it holds back everything itself.
 *
 * A partition silences open links, as a network that drops packets does. If it closed them, a primary would know at
 * once that its replica is gone, and `min-replicas-to-write` would seem to prevent losses that it allows in production.
 */
import type { ByteLink, LinkEvents, StreamAddress } from '../base/host.js';
import type { BaseClient, Connection } from '../node/connections/base-client.js';
import { DelayedConnection } from './delayed-connection.js';
import { DelayedLink } from './delayed-link.js';
import { type LaneHost, SILENT } from './lane.js';
import { canConnect, isCut, isPartitioned, type Latency, latencyBetween, nameAt, type NetworkView } from './network.js';
import { MARKS, openerOf, removeMark } from './openers.js';

/** A link that never connects. */
export const DEAD_LINK: ByteLink = {
  write: () => {},
  queuedBytes: () => 0,
  close: () => {},
  pauseReading: () => {},
  resumeReading: () => {},
  remoteHost: '',
  remotePort: 0,
  localHost: '',
  localPort: 0,
};

/** The server, as the receiver of its clients' input. */
export interface Receiver<C extends BaseClient> {
  readonly readBuffer: Buffer;
  received(client: C, length: number): void;
}

export class NodeNetwork {
  isUnreachable = false;
  /** The mark of the connections that this member opens. */
  role: 'node' | 'sentinel' = 'node';
  /** The destination port of each link, or null for one that a peer has opened. */
  private readonly links = new Map<DelayedLink, number | null>();
  /** The client connections that have lanes. They may have left the server, with their last bytes still on the way. */
  private readonly delayed = new Set<DelayedConnection>();
  /** The server sets this. */
  clients: () => Iterable<BaseClient> = () => [];

  constructor(
    private readonly host: LaneHost,
    private readonly view: () => NetworkView,
    /** Called before each input of a link, so that the owner can bring the view up to date. */
    private readonly beforeInput: () => void = () => {},
  ) {}

  /** Call it after a change of the view or of `isUnreachable`. */
  refresh(): void {
    const view = this.view();
    for (const [link, port] of this.links) {
      link.setLatency(this.latencyTo(view, port));
      if (port !== null && isCut(view.faults, view.name, nameAt(view, port))) link.sever();
    }
    const connections = new Set(this.delayed);
    for (const { link, isReplica } of this.clients()) {
      if (!(link instanceof DelayedConnection)) continue;
      if (isReplica) link.opener = 'node'; // a real server sends no mark
      connections.add(link);
    }
    for (const connection of connections) {
      connection.isSpared &&= this.isUnreachable;
      this.applyTo(connection);
    }
  }

  // ── links ─────────────────────────────────────────────────────────────────

  connect({ port }: StreamAddress, events: LinkEvents, open: (events: LinkEvents) => ByteLink): ByteLink {
    const view = this.view();
    if (this.isUnreachable || !canConnect(view.faults, view.name, nameAt(view, port))) return this.refusedLink(events);
    const link = this.newLink(view, port);
    link.receiver = events;
    link.link = open(link.events);
    if (view.members.some(({ clientPorts }) => clientPorts.includes(port)))
      link.link.write(Buffer.from(MARKS[this.role]));
    return link;
  }

  /** Returns the events for a link of the cluster bus that a peer has opened. */
  acceptLink(accepted: ByteLink, meet: (link: ByteLink) => LinkEvents): LinkEvents {
    const link = this.newLink(null, null);
    link.link = accepted;
    link.receiver = meet(link);
    return link.events;
  }

  private newLink(view: NetworkView | null, port: number | null): DelayedLink {
    const link = new DelayedLink(this.host, { beforeInput: this.beforeInput, onClosed: () => this.links.delete(link) });
    this.links.set(link, port);
    link.setLatency(this.latencyTo(view, port));
    return link;
  }

  private latencyTo(view: NetworkView | null, port: number | null): Latency | null {
    if (this.isUnreachable) return SILENT;
    if (view === null || port === null) return null;
    const { faults, name } = view;
    const peer = nameAt(view, port);
    return isPartitioned(faults, name, peer) ? SILENT : latencyBetween(faults, name, peer);
  }

  /** Returns a link that fails as if there were no route. */
  refusedLink(events: LinkEvents): ByteLink {
    this.host.endOfIteration(() => events.onDown('No route to host'));
    return DEAD_LINK;
  }

  // ── clients ───────────────────────────────────────────────────────────────

  wrap(link: Connection): DelayedConnection {
    return new DelayedConnection(link, this.host);
  }

  private applyTo(connection: DelayedConnection): void {
    const latency = this.latencyOf(connection);
    connection.setLatency(latency);
    if (latency === null) this.delayed.delete(connection);
    else this.delayed.add(connection);
  }

  private latencyOf({ opener, isSpared }: DelayedConnection): Latency | null {
    if (opener === 'api' || opener === 'tool') return null;
    if (this.isUnreachable && !isSpared) return SILENT;
    if (opener !== 'application') return null;
    const { faults, name } = this.view();
    return latencyBetween(faults, name, null);
  }

  /** HOT. Passes the first `length` bytes of the read buffer on to the receiver, now or later. */
  received<C extends BaseClient>(to: Receiver<C>, client: C, length: number): void {
    const { link } = client;
    if (link instanceof DelayedConnection && (link.opener === null || link.input !== null))
      this.receiveWithFaults(to, client, link, length);
    else to.received(client, length);
  }

  private receiveWithFaults<C extends BaseClient>(
    to: Receiver<C>,
    client: C,
    link: DelayedConnection,
    read: number,
  ): void {
    const { readBuffer } = to;
    let length = read;
    if (link.opener === null) {
      link.opener = openerOf(readBuffer, length);
      length = removeMark(link.opener, readBuffer, length);
      this.applyTo(link);
    }
    if (length === 0) return;
    if (link.input === null || link.input.isDirect) return to.received(client, length);
    const bytes = Buffer.from(readBuffer.subarray(0, length));
    link.input.add(() => {
      if (!client.gone) to.received(client, bytes.copy(readBuffer));
      link.checkWindow();
    }, length);
    link.checkWindow();
  }

  /** Reports the end of a client's input, or of its connection, after the requests that are still on their way. */
  afterInput({ link }: BaseClient, report: () => void): void {
    if (link instanceof DelayedConnection && link.input !== null) link.input.add(report);
    else report();
  }

  /** Call it when the socket of a client has closed. */
  forget({ link }: BaseClient): void {
    if (link instanceof DelayedConnection) this.delayed.delete(link);
  }
}
