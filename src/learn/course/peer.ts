/**
 * A scripted member of the student's cluster. By itself it only answers heartbeats. Everything else
 * goes over its one outbound link, so the node receives it in the order of the script.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import {
  type BodyOf,
  decodePacket,
  encodePacket,
  type GossipEntry,
  type Packet,
  type PacketOf,
  type PingExtension,
  type Sender,
} from '../../gossip/bus/packet-codec.js';
import { FLAG, type MessageName, STATE } from '../../gossip/bus/packet-layout.js';
import { PacketSplitter } from '../../gossip/bus/packet-splitter.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../system/user-error.js';
import { FIRST_EPOCH, Member } from './member.js';
import type { NodeProcess } from './node-process.js';
import { type Session, StageFailure } from './session.js';
import { describeField } from './trace.js';

/** Longer than the 100 ms tick of Redis and of the starters. */
const SETTLE_MS = 150;

export class Peer extends Member {
  currentEpoch = FIRST_EPOCH;
  isSilent = false;
  /** The number of PING and MEET packets on the node's own links. */
  heartbeats = 0;
  /** The number of links that the node has opened. */
  accepted = 0;
  replOffset = 0;
  /** The entries in this peer's PONGs. */
  gossip: GossipEntry[] = [];
  private readonly server: Server;
  private nodeLink: Socket | null = null;
  private readonly received = new Map<MessageName, Packet>();
  private readonly sockets = new Set<Socket>();
  private link: Socket | null = null;
  private onPong: (pong: PacketOf<'PONG'> | 'closed') => void = () => {};

  constructor(
    session: Session,
    name: string,
    private readonly node: Member,
  ) {
    super(session, name);
    const server = createServer((socket) => {
      this.accepted++;
      this.nodeLink = this.attach(socket);
    });
    this.server = server.listen(this.busPort, LOCALHOST);
    server.on('error', (error) => session.abort(new UserError(`Cannot start a peer: ${error.message}. Try again.`)));
    session.cleanups.push(() => {
      this.reset();
      return once(server.close(), 'close');
    });
  }

  /** The node's latest packet of this type, on any link. */
  last<T extends MessageName>(type: T): PacketOf<T> | undefined {
    return this.received.get(type) as PacketOf<T> | undefined;
  }

  /** Closes all links and forgets what they have delivered. */
  reset(): void {
    for (const socket of this.sockets) socket.destroy();
    this.received.clear();
    this.heartbeats = 0;
  }

  refuseConnections(): void {
    this.server.close();
    this.reset();
  }

  send<T extends MessageName>(type: T, body: BodyOf<T>, header: Partial<Sender> = {}): void {
    this.write(this.openLink(), { type, sender: { ...this.header(), ...header }, body } as Packet);
  }

  /** Redis votes on its own link, and counts a vote from either. */
  vote(currentEpoch: number, link: 'own link' | 'link of the request' = 'own link'): void {
    const socket = link === 'own link' ? this.openLink() : this.nodeLink!;
    const sender = { ...this.header(), currentEpoch };
    this.write(socket, { type: 'FAILOVER_AUTH_ACK', sender, body: { kind: 'empty' } });
  }

  async announceFailure(...members: Member[]): Promise<void> {
    for (const { id } of members) this.send('FAIL', { kind: 'fail', nodeId: id });
    await this.settle();
  }

  ping(
    entries: GossipEntry[] = [],
    type: 'PING' | 'MEET' = 'PING',
    extensions: PingExtension[] = [],
  ): Promise<PacketOf<'PONG'>> {
    return this.exchange(type, () => this.send(type, { kind: 'gossip', entries, extensions }));
  }

  /** Only for a stranger: a member's PONG could otherwise get between the two pieces. */
  pingInPieces(): Promise<PacketOf<'PONG'>> {
    const packet: Packet = {
      type: 'PING',
      sender: this.header(),
      body: { kind: 'gossip', entries: [], extensions: [] },
    };
    const [bytes, link] = [encodePacket(packet), this.openLink()];
    this.session.trace.addPacket(this.name, this.node.name, packet);
    return this.exchange('PING', async () => {
      link.write(bytes.subarray(0, bytes.length / 2));
      await this.session.pause(SETTLE_MS);
      link.write(bytes.subarray(bytes.length / 2));
    });
  }

  /**
   * A barrier. The first PONG shows that the node has read all that this peer sent. The pause lets it act in a timer or
   * on another link, and the second PONG shows its state after that.
   */
  async settle(): Promise<PacketOf<'PONG'>> {
    await this.ping();
    await this.session.pause(SETTLE_MS);
    return this.ping();
  }

  /** Pings until the header of the node's PONG meets the condition. */
  awaitHeader(holds: (header: Sender) => boolean): Promise<void> {
    return this.session.eventually(async () => {
      const pong = await this.ping();
      return holds(pong.sender) || `Your header says: ${this.session.trace.describeHeader(pong)}.`;
    });
  }

  async awaitPacket<T extends MessageName>(type: T): Promise<PacketOf<T>> {
    await this.session.eventually(() => this.received.has(type) || `${this.name} received no ${type}.`);
    return this.last(type)!;
  }

  awaitHeartbeats(count = 1): Promise<void> {
    const found = () =>
      `${this.name} received no ${this.heartbeats > 0 ? 'further ' : ''}PING on port ${this.busPort}.`;
    return this.session.eventually(() => this.heartbeats >= count || found());
  }

  /** Pings once. A node may gossip about a random sample, so a missing entry proves nothing. */
  async gossipAbout({ id }: Member): Promise<GossipEntry | undefined> {
    return (await this.ping()).body.entries.find(({ nodeId }) => nodeId === id);
  }

  private openLink(): Socket {
    if (this.link === null || this.link.destroyed) this.link = this.attach(connect(this.node.busPort, LOCALHOST));
    return this.link;
  }

  private async exchange(type: MessageName, send: () => void | Promise<void>): Promise<PacketOf<'PONG'>> {
    const answered = new Promise<PacketOf<'PONG'> | 'closed'>((resolve) => (this.onPong = resolve));
    await send();
    const pong = await this.session.answer(`The ${type} from ${this.name}`, answered);
    return pong === 'closed' ? this.session.connectionLost(`Your node closed the link from ${this.name}.`) : pong;
  }

  private header(): Sender {
    const { id, port, busPort, currentEpoch, replOffset, primary } = this;
    const { slots, configEpoch } = primary ?? this;
    const role = { primaryId: primary?.id ?? '', flags: this.entry().flags | FLAG.myself };
    const constants = { ip: '', plainPort: 0, clusterState: STATE.ok, messageFlags: 0 };
    return { senderId: id, port, busPort, currentEpoch, configEpoch, slots, replOffset, ...role, ...constants };
  }

  private write(socket: Socket, packet: Packet): void {
    this.session.trace.addPacket(this.name, this.node.name, packet);
    socket.write(encodePacket(packet));
  }

  private attach(socket: Socket): Socket {
    const splitter = new PacketSplitter();
    this.sockets.add(socket.setNoDelay());
    socket.on('error', () => {}); // 'close' follows
    socket.on('close', () => {
      this.sockets.delete(socket);
      if (socket === this.link) this.onPong('closed');
    });
    socket.on('drain', () => socket.resume());
    return socket.on('data', (chunk) => {
      for (const bytes of splitter.push(chunk)) {
        const decoded = decodePacket(bytes);
        if (!decoded.ok) return this.refuse(describeField(decoded.malformed));
        this.receive(decoded.packet, socket);
      }
      const { broken } = splitter;
      if (broken) this.refuse('stated' in broken ? `totalLength cannot be ${broken.stated}` : describeField(broken));
      if (socket.writableNeedDrain) socket.pause();
    });
  }

  private receive(packet: Packet, socket: Socket): void {
    const { id, name, port, busPort } = this.node;
    this.session.trace.addPacket(name, this.name, packet);
    const identity = { senderId: id, port, busPort };
    for (const field of ['senderId', 'port', 'busPort'] as const)
      if (packet.sender[field] !== identity[field])
        return this.refuse(`${field} is ${packet.sender[field]} instead of ${identity[field]}`);
    this.received.set(packet.type, packet);
    if (packet.type === 'PONG' && socket === this.link) this.onPong(packet);
    if (packet.type !== 'PING' && packet.type !== 'MEET') return;
    if (socket !== this.link) this.heartbeats++;
    if (this.isSilent) return;
    this.write(socket, {
      type: 'PONG',
      sender: this.header(),
      body: { kind: 'gossip', entries: this.gossip, extensions: [] },
    });
  }

  private refuse(problem: string): void {
    const why = 'Other nodes drop or misread such a packet. PROJECT-FORMATS.md has the layout.';
    this.session.abort(new StageFailure(`In a packet to ${this.name}, the field ${problem}.`, 'packet', why));
  }
}

/** Creates the node's peers. A name such as `A1` makes a replica of the earlier peer `A`. */
export function createPeers<Name extends string>(session: Session, node: Member, ...names: Name[]): Record<Name, Peer> {
  const peers: Record<string, Peer> = {};
  for (const name of names)
    peers[name] = Object.assign(new Peer(session, name, node), { primary: peers[name.slice(0, -1)] ?? null });
  return peers;
}

/** Redis drops a packet for a member to which it has no link yet, so a script starts only when all links are up. */
export async function awaitLinks(session: Session, peers: readonly Peer[]): Promise<void> {
  session.expect(
    'After it starts, your node connects to every member in nodes.conf and sends a PING at once.',
    'A node must find its cluster again without an operator. Save each member when you add it, and load them all.',
  );
  for (const peer of peers) await peer.awaitHeartbeats();
}

export async function startAmong(session: Session, node: NodeProcess, peers: readonly Peer[]): Promise<void> {
  await node.start(peers);
  await awaitLinks(session, peers);
}

/** Kills the node, and starts it with the files that it has saved. */
export async function restart(node: NodeProcess, peers: readonly Peer[]): Promise<void> {
  await node.kill();
  for (const peer of peers) peer.reset();
  await node.start();
}
