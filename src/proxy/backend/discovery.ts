/**
 * Keeps the cluster map current, over control connections that carry no client requests.
 *
 * Each refresh asks the next node in turn, so a node that is cut off from the others cannot keep the proxy on an old
 * view. A refresh runs every second, and more often while requests are failing.
 */
import type { Host, Timer } from '../../base/host.js';
import type { Address } from '../../parsers/address.js';
import { ConnectionError, RespConnection } from '../../resp/connection.js';
import { type Reply, ReplyError } from '../../resp/reply-parser.js';
import { fieldsOf, listOf, textOf } from '../frames.js';
import type { Catalog } from '../routing/catalog.js';
import { describeNodes, formatEntryPoint, type NodeDescription } from '../routing/topology.js';
import type { BackendNode, ClusterMap } from './cluster-map.js';
import { authCommand, type Login } from './link.js';

const REFRESH_MS = 1000;
const URGENT_REFRESH_MS = 50;
const TIMEOUT_MS = 5000;
/** After this many views in a row with an older epoch, the cluster is assumed to have been recreated. */
const MAX_STALE_VIEWS = 20;
const MAX_REPLY_BYTES = 256 * 1024 * 1024;

export interface DiscoveryOptions {
  readonly entryPoints: readonly Address[];
  readonly login: Login;
  readonly isSecure: boolean;
  onUpdate(): void;
}

type Answer = Reply | ConnectionError;

export class Discovery {
  /** The entry point that answered at startup. */
  entryPoint = '';
  /** The `server` and `version` fields of the cluster's HELLO reply, and its modules. */
  hello = new Map<string, Reply>();
  status: 'updated' | 'updating' | 'broken' = 'updating';
  /** The addresses whose latest refresh failed. An idle proxy has no other sign that a node is down. */
  readonly silent = new Set<string>();
  private readonly connections = new Map<string, RespConnection>();
  private timer: Timer | null = null;
  private isUrgent = false;
  private isStopped = false;
  /** The latest error reply to CLUSTER NODES. It is logged only once. */
  private refusal = '';
  /** The NOPERM replies that have been logged. A refused CLIENT UNBLOCK is repeated many times per second. */
  private readonly denials = new Set<string>();
  private turn = 0;
  private epoch = 0;
  private staleViews = 0;

  constructor(
    private readonly host: Host,
    private readonly map: ClusterMap,
    private readonly catalog: Catalog,
    private readonly options: DiscoveryOptions,
  ) {}

  /** Tries the entry points in order. `done` receives null, or the reason why each one failed. */
  start(done: (problems: string[] | null) => void, problems: string[] = []): void {
    const address = this.options.entryPoints[problems.length];
    if (address === undefined || this.isStopped) return done(problems);
    const fail = (reason: string): void => this.start(done, [...problems, `${formatEntryPoint(address)}: ${reason}`]);
    this.ask(address, ['CLUSTER', 'NODES'], (nodes) => {
      if (!Buffer.isBuffer(nodes)) return fail(describeAnswer(nodes));
      this.ask(address, ['HELLO', '2'], (hello) => (this.hello = fieldsOf(hello)));
      this.ask(address, ['COMMAND'], (commands) => {
        if (!Array.isArray(commands)) return fail(describeAnswer(commands));
        this.catalog.learn(commands);
        if (!this.accept(nodes, address)) return fail('the cluster has no slots assigned');
        this.entryPoint = formatEntryPoint(address);
        this.schedule(REFRESH_MS);
        done(null);
      });
    });
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    for (const connection of this.connections.values()) connection.close();
  }

  refreshSoon(): void {
    if (this.isUrgent) return;
    this.isUrgent = true;
    this.status = 'updating';
    this.schedule(URGENT_REFRESH_MS);
  }

  /** Reads the view of one node. `done` receives false if the view is unusable. */
  refresh(address: Address, done: (isUpdated: boolean) => void = () => {}): void {
    this.ask(address, ['CLUSTER', 'NODES'], (reply) => {
      const isUpdated = Buffer.isBuffer(reply) && this.accept(reply, address);
      if (!isUpdated) this.status = 'broken';
      if (isUpdated) this.silent.delete(formatEntryPoint(address));
      else this.silent.add(formatEntryPoint(address));
      const refusal = reply instanceof ReplyError ? describeAnswer(reply) : this.refusal;
      if (refusal !== this.refusal) this.host.log.log('warning', `Cannot refresh the slot map: ${refusal}`);
      this.refusal = refusal;
      done(isUpdated);
    });
  }

  /**
   * Asks a node whether a new connection must authenticate. `done` receives null if the node does not answer. RESET
   * returns a connection to its initial state.
   */
  askForPassword(address: Address, done: (isRequired: boolean | null) => void): void {
    if (this.isStopped) return done(null);
    const connection = this.connect(address, 'anonymous');
    connection.send(['RESET'], () => {});
    connection.send(['PING'], (reply) =>
      done(reply instanceof ConnectionError ? null : reply instanceof ReplyError && reply.code === 'NOAUTH'),
    );
    connection.flush();
  }

  /** Runs a command as the proxy's own user. */
  ask(address: Address, args: readonly (string | Uint8Array)[], done: (answer: Answer) => void): void {
    if (this.isStopped) return done(new ConnectionError('closed', 'connecting', 'the proxy is stopping'));
    const connection = this.connect(address, 'control');
    connection.send(args, (answer) => {
      if (answer instanceof ReplyError && answer.code === 'NOPERM' && !this.denials.has(answer.text)) {
        this.denials.add(answer.text);
        this.host.log.log('warning', `${formatEntryPoint(address)} refused the proxy's own user: ${answer.text}`);
      }
      done(answer);
    });
    connection.flush();
  }

  private connect({ host, port }: Address, purpose: 'control' | 'anonymous'): RespConnection {
    const key = `${purpose} ${host} ${port}`;
    const open = this.connections.get(key);
    if (open !== undefined && open.state !== 'closed') return open;
    const connection: RespConnection = new RespConnection(
      this.host,
      { host, port, isSecure: this.options.isSecure && port !== 0 },
      {
        maxReplyBytes: MAX_REPLY_BYTES,
        onClose: () => this.connections.get(key) === connection && this.connections.delete(key),
      },
    );
    connection.setTimeout(TIMEOUT_MS);
    this.connections.set(key, connection);
    for (const auth of authCommand(this.options.login))
      connection.send(auth, (reply) => {
        if (reply instanceof ReplyError) this.host.log.log('warning', `${host}:${port} refused --auth: ${reply.text}`);
      });
    return connection;
  }

  private schedule(ms: number): void {
    this.timer?.cancel();
    if (this.isStopped) return;
    this.timer = this.host.after(ms, () => {
      this.isUrgent = false;
      this.schedule(REFRESH_MS);
      // The entry points are the way back to a cluster whose nodes have all changed their addresses.
      const usable = this.map.nodes.filter((node) => node.isUsable).map((node) => node.description);
      const addresses = this.status === 'updated' ? usable : [...usable, ...this.options.entryPoints];
      if (addresses.length > 0) this.refresh(addresses[this.turn++ % addresses.length]);
    });
  }

  private accept(reply: Buffer, from: Address): boolean {
    const nodes = describeNodes(textOf(reply), from.port === 0 ? '127.0.0.1' : from.host);
    if (!nodes.some(({ slots }) => slots.length > 0)) return false;
    if (this.isStale(nodes)) return true;
    const source = this.map.primaries.find((node) => node.isUsable && node.isReachable && node.firstSlot >= 0);
    const before = this.map.checksum;
    const added = this.map.update(nodes);
    if (source !== undefined) for (const node of added) this.copyFunctions(source, node);
    if (this.map.checksum !== before) {
      const addresses = this.map.primaries.map((node) => node.address).join(', ');
      this.host.log.log('verbose', `The slot map has changed. Primaries: ${addresses}`);
    }
    this.status = 'updated';
    this.options.onUpdate();
    return true;
  }

  private isStale(nodes: readonly NodeDescription[]): boolean {
    const epoch = nodes.reduce((max, node) => Math.max(max, node.configEpoch), 0);
    if (epoch < this.epoch && ++this.staleViews < MAX_STALE_VIEWS) return true;
    this.epoch = epoch;
    this.staleViews = 0;
    return false;
  }

  /** Gives a new primary the libraries that it lacks. A promoted replica already has them through replication. */
  private copyFunctions(source: BackendNode, target: BackendNode): void {
    target.isPreparing = true;
    this.ask(source.description, ['FUNCTION', 'LIST', 'WITHCODE'], (libraries) => {
      let missing = listOf(libraries).length;
      target.isPreparing = missing > 0;
      for (const library of listOf(libraries))
        this.ask(target.description, ['FUNCTION', 'LOAD', textOf(fieldsOf(library).get('library_code'))], (reply) => {
          target.isPreparing = --missing > 0;
          if (Buffer.isBuffer(reply) || describeAnswer(reply).endsWith('already exists')) return;
          this.host.log.log('warning', `Cannot copy a function library to ${target.address}: ${describeAnswer(reply)}`);
        });
    });
  }
}

function describeAnswer(answer: Answer): string {
  if (answer instanceof ReplyError)
    return answer.code === 'NOAUTH' ? 'the cluster requires a password; check --auth and --auth-user' : answer.text;
  if (!(answer instanceof ConnectionError)) return 'unexpected reply';
  return answer.kind === 'timeout' ? 'no reply' : answer.reason || 'the connection was closed';
}
