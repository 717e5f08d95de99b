/**
 * Runs several complete nodes on a reliable in-memory network, in one process and in virtual time.
 *
 *   const network = new TestNetwork(6, 1);        six nodes on ports 7000 … 7005 (bus: 17000 …), seed 1
 *   new TestNetwork(2, 1, 'cluster-enabled no')   two standalone nodes
 *   network.node(0).run('CLUSTER', 'MEET', …)     → the reply
 *   network.advance(2000)                         advances two seconds, in steps of 1 ms
 *
 * Bytes arrive after 1 ms, split into chunks of seeded random sizes. No real socket, file or clock is used.
 */
import type { ByteLink, LinkEvents, StreamAddress } from '../../src/base/host.js';
import type { Connection } from '../../src/node/connections/base-client.js';
import { busPortOf } from '../../src/node/config/announced.js';
import type { Node } from '../../src/node/node.js';
import { seeded } from '../golden/seeded.mjs';
import { nodeOn, TestConnection, TestHost } from './test-node.js';

const FIRST_PORT = 7000;
const LOOPBACK = '127.0.0.1';

/** A host that can connect to the other nodes of its network. */
class PeerHost extends TestHost {
  override readonly random: () => number;

  constructor(
    private readonly network: TestNetwork,
    seed: number,
  ) {
    super();
    this.random = seeded(seed);
  }

  override connect(address: StreamAddress, events: LinkEvents): ByteLink {
    const link = new NetworkLink(this, address.port, this.network.chunk);
    this.after(1, () => this.network.open(address.port, link, events));
    return link;
  }
}

/** One end of a link. `other` is the remote end once the link is up. */
class NetworkLink implements ByteLink {
  readonly remoteHost = LOOPBACK;
  readonly localHost = LOOPBACK;
  readonly localPort = 0;
  other: NetworkLink | null = null;
  events: LinkEvents | null = null;
  private early: Uint8Array[] = [];
  private held: Uint8Array[] | null = null;

  constructor(
    readonly host: TestHost,
    readonly remotePort: number,
    private readonly chunk: () => number,
  ) {}

  write(bytes: Uint8Array): void {
    const { other } = this;
    if (other === null) {
      this.early.push(bytes);
      return;
    }
    for (let at = 0; at < bytes.length; ) {
      const piece = bytes.slice(at, (at += this.chunk()));
      other.host.after(1, () => other.deliver(piece));
    }
  }

  queuedBytes(): number {
    return 0;
  }

  up(other: NetworkLink, events: LinkEvents): void {
    this.other = other;
    this.events = events;
    for (const bytes of this.early.splice(0)) this.write(bytes);
    events.onUp();
  }

  private deliver(piece: Uint8Array): void {
    if (this.held === null) this.events?.onBytes(piece);
    else this.held.push(piece);
  }

  pauseReading(): void {
    this.held ??= [];
  }

  resumeReading(): void {
    const { held } = this;
    this.held = null;
    for (const piece of held ?? []) this.deliver(piece);
  }

  readNow(): number {
    const bytes = Buffer.concat(this.held?.splice(0) ?? []);
    if (bytes.length > 0) this.events?.onBytes(bytes);
    return bytes.length;
  }

  close(): void {
    for (const end of [this, this.other]) {
      const events = end?.events ?? null;
      if (end === null || events === null) continue;
      end.events = null;
      end.host.after(1, () => events.onDown('closed'));
    }
  }
}

/** The server side of a link to a client port. */
class InboundConnection implements Connection {
  readonly kind = 'tcp';
  readonly descriptor = 7;
  readonly unsentBytes = 0;
  readonly local: string;

  constructor(
    private readonly link: NetworkLink,
    readonly remote: string,
    port: number,
  ) {
    this.local = `${LOOPBACK}:${port}`;
  }

  write(bytes: Buffer): void {
    this.link.write(Buffer.from(bytes));
  }
  queuedBytes(): number {
    return 0;
  }
  /** Closes the link after the pending writes have arrived. */
  end(): void {
    this.link.host.after(2, () => this.link.close());
  }
  close(): void {
    this.link.close();
  }
}

export class PeerNode {
  readonly host: TestHost;
  readonly node: Node;
  readonly port: number;
  isUp = true;
  private inboundCount = 0;
  private readonly client: TestConnection;
  private connections = 0;

  constructor(network: TestNetwork, index: number, conf: readonly string[], previous?: TestHost) {
    this.port = FIRST_PORT + index;
    this.host = new PeerHost(network, 100 + index + (previous?.nowMs ?? 0));
    this.host.nowMs = previous?.nowMs ?? 0;
    for (const [path, bytes] of previous?.pages ?? []) this.host.pages.set(path, bytes);
    this.node = nodeOn(this.host, [`port ${this.port}`, 'cluster-enabled yes', 'save ""', ...conf]);
    if (this.node.config.clusterEnabled && this.node.join() !== null)
      throw new Error('The node cannot join the cluster');
    this.node.start();
    this.client = this.connect();
  }

  /** Connects another client to this node. */
  connect(): TestConnection {
    const number = this.connections++;
    const connection = new TestConnection(this, `${LOOPBACK}:${50_000 + number}`, number);
    connection.client = this.node.accept(connection);
    return connection;
  }

  get busPort(): number {
    return busPortOf(this.node.config);
  }

  get log(): string[] {
    return this.host.lines;
  }

  run(...args: readonly string[]): string {
    return this.client.run(...args);
  }

  /** Removes and returns the output that the default client has received. */
  take(): string {
    return this.client.take();
  }

  /** Accepts a link to the client port. */
  acceptLink(link: NetworkLink): LinkEvents {
    const { node, host } = this;
    const connection = new InboundConnection(link, `${LOOPBACK}:${40_000 + this.inboundCount++}`, this.port);
    const client = node.accept(connection);
    return {
      onUp: () => {},
      onBytes: (bytes) => {
        if (client === null || client.gone) return;
        const { readBuffer } = node.requestHandler;
        for (let at = 0; at < bytes.length; at += readBuffer.length) {
          readBuffer.set(bytes.subarray(at, at + readBuffer.length));
          node.received(client, Math.min(readBuffer.length, bytes.length - at));
        }
        host.finishIteration();
      },
      onDown: () => client !== null && !client.gone && node.gone(client),
    };
  }

  /** Runs a command and returns the content of its bulk string reply. */
  text(...args: readonly string[]): string {
    const reply = this.run(...args);
    return reply.slice(reply.indexOf('\r\n') + 2, -2);
  }
}

export class TestNetwork {
  readonly nodes: PeerNode[];
  private readonly random: () => number;
  private readonly links = new Set<NetworkLink>();

  constructor(count: number, seed: number, ...conf: readonly string[]) {
    this.random = seeded(seed);
    this.nodes = Array.from({ length: count }, (_, i) => new PeerNode(this, i, conf));
  }

  /** Returns the size of the next chunk. Chunks are small enough that most packets are split. */
  readonly chunk = (): number => 1 + Math.floor(this.random() * 4000);

  node(index: number): PeerNode {
    const node = this.nodes[index];
    if (node === undefined) throw new Error(`There is no node ${index}`);
    return node;
  }

  open(port: number, link: NetworkLink, events: LinkEvents): void {
    const target = this.nodes.find((node) => node.isUp && (node.busPort === port || node.port === port));
    if (target === undefined) return events.onDown('Connection refused');
    const far = new NetworkLink(target.host, 0, this.chunk);
    far.other = link;
    far.events = target.port === port ? target.acceptLink(far) : (target.node.membership?.accept(far) ?? events);
    link.up(far, events);
    this.links.add(link);
  }

  /** Kills a node and starts it again on its files. This breaks the links of all nodes. */
  restart(index: number, ...conf: readonly string[]): PeerNode {
    this.breakLinks();
    return (this.nodes[index] = new PeerNode(this, index, conf, this.node(index).host));
  }

  /** Closes all open links. The nodes can reconnect. */
  breakLinks(): void {
    for (const link of this.links) link.close();
    this.links.clear();
  }

  /** Advances the clocks of the nodes that are up. */
  advance(ms: number): void {
    for (let i = 0; i < ms; i++) for (const node of this.nodes) if (node.isUp) node.host.advance(1);
  }
}
