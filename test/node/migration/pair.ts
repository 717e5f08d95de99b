/**
 * Two nodes connected by a fault-injecting network in virtual time, for MIGRATE tests.
 *
 *   const pair = new Pair();             pair.source and pair.target; the target is 127.0.0.1:7001
 *   pair.network.cutAfter = 2            the link breaks after the second reply
 */
import type { ByteLink, LinkEvents, StreamAddress } from '../../../src/base/host.js';
import type { Node } from '../../../src/node/node.js';
import { nodeOn, TestConnection, TestHost } from '../../support/test-node.js';

export const TARGET_ADDRESS = ['127.0.0.1', '7001'] as const;

/** The network faults to inject. */
export class Network {
  /** Connection attempts to these hosts hang. */
  readonly silent = new Set<string>();
  /** The number of replies to deliver before links break, or null for no limit. */
  cutAfter: number | null = null;
  /** If true, written bytes stay in the send queue. */
  blocksWrites = false;
  /** If true, replies are dropped while the link stays open. */
  dropsReplies = false;
  /** The number of links opened so far. */
  opened = 0;
  readonly servers = new Map<number, Server>();
}

class NetHost extends TestHost {
  constructor(private readonly network: Network) {
    super();
  }

  override connect({ host, port }: StreamAddress, events: LinkEvents): ByteLink {
    const { network } = this;
    const link = new NetLink(network, this, events);
    network.opened++;
    if (network.silent.has(host)) return link;
    const server = network.servers.get(port);
    this.after(1, () => (server?.isUp ? link.up(server) : link.end('Connection refused')));
    return link;
  }
}

/** The source's end of a link. The other end is a client connection of the target. */
class NetLink implements ByteLink {
  readonly remoteHost = '127.0.0.1';
  readonly remotePort = 0;
  readonly localHost = '127.0.0.1';
  readonly localPort = 0;
  private far: FarEnd | null = null;
  private isOpen = true;
  private unsent: Buffer[] = [];

  constructor(
    private readonly network: Network,
    readonly host: TestHost,
    private readonly events: LinkEvents,
  ) {}

  up(server: Server): void {
    if (!this.isOpen) return;
    this.far = new FarEnd(server, (bytes) => this.receive(bytes));
    this.far.client = server.node.accept(this.far);
    this.events.onUp();
  }

  write(bytes: Uint8Array): void {
    if (!this.isOpen) return;
    if (this.network.blocksWrites) this.unsent.push(Buffer.from(bytes));
    else this.host.after(1, () => this.isOpen && this.far?.send(Buffer.from(bytes)));
  }

  /** Delivers replies in chunks of three bytes. The link may break between two replies. */
  private receive(bytes: Buffer): void {
    if (this.network.dropsReplies) return;
    const replies = bytes.toString('latin1').split(/(?<=\r\n)/);
    for (const reply of replies) {
      if (this.network.cutAfter === 0) return this.end('Connection reset by peer');
      if (this.network.cutAfter !== null) this.network.cutAfter--;
      for (let at = 0; at < reply.length; at += 3)
        this.host.after(1, () => this.isOpen && this.events.onBytes(Buffer.from(reply.slice(at, at + 3), 'latin1')));
    }
  }

  end(reason: string): void {
    this.host.after(1, () => {
      if (!this.isOpen) return;
      this.isOpen = false;
      this.events.onDown(reason);
    });
  }

  queuedBytes(): number {
    return this.unsent.reduce((sum, { length }) => sum + length, 0);
  }

  close(): void {
    if (!this.isOpen) return;
    this.far?.close();
    this.end('');
  }

  pauseReading(): void {}
  resumeReading(): void {}
}

class FarEnd extends TestConnection {
  constructor(
    server: Server,
    private readonly deliver: (bytes: Buffer) => void,
  ) {
    super(server, '127.0.0.1:49999', 99);
  }

  override write(bytes: Buffer): void {
    if (this.open) this.deliver(Buffer.from(bytes));
  }
}

export class Server {
  readonly host: TestHost;
  readonly node: Node;
  isUp = true;
  private clients = 0;

  constructor(network: Network, port: number, conf: readonly string[]) {
    this.host = new NetHost(network);
    this.node = nodeOn(this.host, [`port ${port}`, ...conf]);
    this.node.start();
    network.servers.set(port, this);
  }

  connect(): TestConnection {
    const connection = new TestConnection(this, `127.0.0.1:${50_000 + this.clients}`, this.clients++);
    connection.client = this.node.accept(connection);
    return connection;
  }
}

export class Pair {
  readonly network = new Network();
  readonly source: Server;
  readonly target: Server;
  /** Clients of the source and of the target. */
  readonly a: TestConnection;
  readonly b: TestConnection;

  constructor(targetConf: readonly string[] = [], sourceConf: readonly string[] = []) {
    this.source = new Server(this.network, 7000, sourceConf);
    this.target = new Server(this.network, 7001, targetConf);
    this.a = this.source.connect();
    this.b = this.target.connect();
  }

  pass(ms: number): void {
    for (let i = 0; i < ms; i++) {
      this.source.host.advance(1);
      this.target.host.advance(1);
    }
  }

  /** Runs MIGRATE with a key and options, waits 1.5 seconds, and returns the reply. */
  migrate(args: string, auth = ''): string {
    const [key, ...rest] = args.split(' ').map((arg) => (arg === '""' ? '' : arg));
    this.a.sendCommand([
      'MIGRATE',
      ...TARGET_ADDRESS,
      key ?? '',
      '0',
      '1000',
      ...rest,
      ...auth.split(' ').filter((arg) => arg !== ''),
    ]);
    this.pass(1500);
    return this.a.take();
  }

  /** Returns the sorted keys as `source | target`. */
  keys(): string {
    const of = (client: TestConnection): string =>
      client
        .cmd('KEYS *')
        .split('\r\n')
        .filter((line) => line !== '' && !'*$'.includes(line.charAt(0)))
        .sort()
        .join(' ');
    return `${of(this.a)} | ${of(this.b)}`;
  }
}
