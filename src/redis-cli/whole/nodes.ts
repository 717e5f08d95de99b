/**
 * The connections of `sextet cli` to the nodes of a deployment. The `home` session answers the commands that any node
 * can answer, and has the user, the database and the protocol that a new connection copies.
 */
import { SERVICE_FIELD } from '../../base/services/own-connection.js';
import { type Address, formatAddress } from '../../parsers/address.js';
import { parseClusterNodes } from '../../parsers/cluster-nodes.js';
import { parseInfo } from '../../parsers/info.js';
import type { ClientSession } from '../session/client-session.js';
import { type Args, ConnectError, ConnectionLostError } from '../session/reply-stream.js';
import { errorTextOf, pairsOf, type TypedReply } from '../session/typed-reply.js';
import { acceptsConnections } from '../../client/access.js';
import { labelOf } from '../../client/client-host.js';
import type { Tls } from '../../client/tls.js';
import { sameRanges, successorOf } from '../../parsers/topology.js';
import { UserError } from '../../system/user-error.js';
import { within } from '../../system/wait.js';
import { clusterOf, type Member, memberAt, replicationGroupOf, singleServer, type Topology } from './topology.js';

export interface Target {
  readonly name: string;
  /** Nodes that were running at the start. */
  readonly entries: readonly Address[];
  readonly hasSentinels: boolean;
  /** The time in which a node must answer the client's own requests. The user's commands may take longer. */
  readonly timeoutMs: number;
  readonly tls: Tls | null;
  /** The ports of the deployment's servers, or null if they are unknown. */
  ports(): readonly number[] | null;
  /** Finds the primary again. */
  locate(): Promise<Address>;
}

/** A node's reply, or the reason why there is none. */
export type Attempt = { readonly node: Member } & (
  | { readonly reply: TypedReply; readonly failure?: undefined }
  | { readonly reply?: undefined; readonly failure: string }
);

/** The client's own requests. MONITOR shows a command as it was spelled, so this spelling lets the client omit them. */
export const OWN_REQUESTS = {
  info: ['Info'],
  hello: ['Hello'],
  nodes: ['Cluster', 'Nodes'],
  id: ['Cluster', 'Myid'],
  ping: ['Ping'],
  command: ['Command', 'Info'],
} as const;

export class Nodes {
  /** Increases at each `disconnect`, so that work in progress notices Ctrl-C. */
  epoch = 0;
  private known: Topology | null = null;
  private owners: (Member | undefined)[] = [];
  private readonly sessions = new Map<string, ClientSession>();
  /** Commands such as CLIENT SETNAME, which each new connection repeats. */
  private readonly settings = new Map<string, Args>();

  constructor(
    readonly home: ClientSession,
    readonly target: Target,
  ) {}

  /** The last view, or null before the first. */
  get topology(): Topology | null {
    return this.known;
  }

  get all(): ClientSession[] {
    return [this.home, ...this.sessions.values()];
  }

  disconnect(): void {
    this.epoch++;
    for (const session of this.all) session.disconnect();
    this.sessions.clear();
  }

  throwIfInterrupted(epoch: number): void {
    if (this.epoch !== epoch) throw new ConnectionLostError('The connection is closed');
  }

  /** For a slot without an owner, or for a negative one, returns the node of `home`. */
  ownerOf(slot: number): Member {
    return (slot >= 0 && this.owners[slot]) || this.memberAt(this.home.address as Address);
  }

  memberAt(address: Address): Member {
    const label = formatAddress(address);
    return this.known?.nodes.find((node) => node.label === label) ?? memberAt(address);
  }

  assign(slot: number, owner: Member): void {
    this.owners[slot] = owner;
  }

  /** Asks for the present nodes. Rejects if none answers. */
  async refresh(): Promise<Topology> {
    const { epoch } = this;
    const topology = await (this.known?.kind === 'standalone' ? this.readGroup() : this.readFromAny());
    this.throwIfInterrupted(epoch);
    this.known = topology;
    this.owners = new Array(16_384);
    for (const node of topology.primaries) for (const { from, to } of node.slots) this.owners.fill(node, from, to + 1);
    return topology;
  }

  /** Like `refresh`, for work that must not mistake one node for all. */
  async refreshAll(): Promise<Topology> {
    const topology = await this.refresh();
    if (topology.refusal === null) return topology;
    throw new UserError(`Cannot list the nodes of ${this.target.name}: ${topology.refusal}`);
  }

  /**
   * Call it after work that has visited `primaries` one by one. Returns a message if a key may have passed between two
   * of them meanwhile, or if one has been replaced.
   */
  async describeMoves(what: string, primaries: readonly Member[]): Promise<string | null> {
    const attempts = await Promise.all(
      primaries.map((node) => this.attempt(node, (session) => this.inspect(session, OWN_REQUESTS.nodes))),
    );
    const views = attempts.map(({ reply }) =>
      reply?.type === 'error' ? [] : parseClusterNodes(`${reply?.bytes ?? ''}`),
    );
    const hasMoved = views.some((lines, i) => {
      const own = lines.find(({ flags }) => flags.includes('myself'));
      if (own === undefined) return false;
      return own.moves.length > 0 || !sameRanges(own.slots, primaries[i]!.slots) || successorOf(own, views.flat());
    });
    return hasMoved
      ? `${what} may have missed or repeated keys, because slots of ${this.target.name} are changing their owner. ` +
          'Run it again when "sextet status" reports no problem.'
      : null;
  }

  /** During a failover no primary can be found, but the deployment is still there. */
  async isAnyRunning(): Promise<boolean> {
    const attempts = (this.known?.nodes ?? []).map(({ address }) => acceptsConnections(address, this.target.tls));
    return (await Promise.all(attempts)).includes(true);
  }

  private async readFromAny(): Promise<Topology> {
    const { epoch, home } = this;
    const others = this.known?.nodes ?? this.target.entries.map((address) => memberAt(address));
    const first = this.ownerOf(-1);
    let [refused, failure]: [Topology | null, unknown] = [null, null];
    for (const node of [first, ...others.filter(({ label }) => label !== first.label)]) {
      try {
        const topology = await this.read(node);
        if (!home.isConnected) this.moveHome(node.address);
        // A node that runs a script or loads its data cannot answer, but another can.
        if (!/^(BUSY|LOADING)/.test(topology.refusal ?? '')) return topology;
        refused ??= topology;
      } catch (error) {
        if (!(error instanceof UserError)) throw error;
        this.throwIfInterrupted(epoch);
        failure ??= error;
      }
    }
    if (refused === null) throw failure;
    return refused;
  }

  private async read(node: Member): Promise<Topology> {
    const { address } = node;
    const session = await this.connect(node);
    if (this.known?.kind !== 'cluster' || this.known.refusal !== null) {
      const reply = await this.inspect(session, OWN_REQUESTS.info);
      const info = parseInfo(reply.type === 'error' ? '' : reply.bytes.toString());
      if (info.get(SERVICE_FIELD)?.includes('serverless')) return singleServer('opaque', address);
      // No ACL denies HELLO. A standalone server would count CLUSTER NODES in its error statistics.
      const hello = reply.type === 'error' ? pairsOf(await this.inspect(session, OWN_REQUESTS.hello)) : [];
      const mode = hello.find(([name]) => name.bytes.toString() === 'mode')?.[1].bytes.toString();
      if (reply.type === 'error' ? mode === 'standalone' : info.get('cluster_enabled') !== '1')
        return replicationGroupOf(info, address, this.target.ports());
    }
    const reply = await this.inspect(session, OWN_REQUESTS.nodes);
    if (reply.type !== 'error') return clusterOf(reply.bytes.toString(), address);
    return singleServer('cluster', address, errorTextOf(reply));
  }

  /** A replica's own primary may be outside the deployment, so only the directory or a sentinel names the next one. */
  private async readGroup(): Promise<Topology> {
    const { home, target } = this;
    const readInfo = async () => {
      // The last view may have a promoted replica as a node that must not be contacted.
      const session = await this.connect(memberAt(home.address as Address));
      const { bytes } = await this.inspect(session, OWN_REQUESTS.info);
      return parseInfo(bytes.toString());
    };
    // After a Sentinel failover, the old primary keeps its role for some seconds.
    let info = target.hasSentinels || !home.isConnected ? null : await readInfo();
    if (info === null || info.get('role') === 'slave') {
      this.moveHome(await target.locate());
      info = await readInfo();
    }
    return replicationGroupOf(info, home.address as Address, target.ports());
  }

  private moveHome(address: Address): void {
    if (labelOf(address) !== labelOf(this.home.address)) this.home.moveTo(address);
  }

  /** Sends one of the client's own requests. */
  async inspect(session: ClientSession, args: Args): Promise<TypedReply> {
    const own = session.isInTransaction ? session.sibling(session.address) : session;
    try {
      return await this.inTime(own, own.call(args, false));
    } finally {
      if (own !== session) own.disconnect();
    }
  }

  private async inTime<T extends object>(session: ClientSession, work: Promise<T>): Promise<T> {
    const result = await within(this.target.timeoutMs, work);
    if (result !== null) return result;
    session.disconnect();
    throw new ConnectError(session.address, new Error(`no reply for ${this.target.timeoutMs / 1000} seconds`));
  }

  /** Returns the open session of a node, or null. */
  connected({ label }: Member): ClientSession | null {
    const own = this.sessions.get(label);
    const session = own?.isConnected || label !== labelOf(this.home.address) ? own : this.home;
    return session?.isConnected ? session : null;
  }

  /** Returns a node's session. A ConnectError means that none of the user's commands was sent. */
  async connect(node: Member): Promise<ClientSession> {
    const open = this.connected(node);
    if (open !== null) return open;
    if (node.label === labelOf(this.home.address)) return this.open(node, this.home);
    const session = this.home.sibling(node.address);
    this.sessions.set(node.label, session);
    return this.open(node, session);
  }

  /** Connects a session. Another project's server may have taken the port of a stopped node, so the ID is checked. */
  async open(node: Member, session: ClientSession): Promise<ClientSession> {
    const { epoch } = this;
    if (node.problem !== null) throw new ConnectError(node.address, new Error(node.problem));
    try {
      await this.inTime(session, session.connect());
      if (node.id !== '' || session !== this.home) {
        const reply = await this.inspect(session, node.id === '' ? OWN_REQUESTS.ping : OWN_REQUESTS.id);
        const isOther =
          reply.type === 'error' ? reply.bytes.includes('support disabled') : reply.bytes.toString() !== node.id;
        if (node.id !== '' && isOther) throw new ConnectError(node.address, new Error('another server has its port'));
      }
      for (const args of this.settings.values()) await this.inspect(session, args);
      this.throwIfInterrupted(epoch);
      return session;
    } catch (error) {
      session.disconnect();
      throw error;
    }
  }

  /** Runs `work` with a node's session, and turns a failure of the node into a result. */
  async attempt(node: Member, work: (session: ClientSession) => Promise<TypedReply>): Promise<Attempt> {
    const { epoch } = this;
    try {
      return { node, reply: await work(await this.connect(node)) };
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.throwIfInterrupted(epoch);
      return { node, failure: reasonOf(error) };
    }
  }

  callEach(nodes: readonly Member[], args: Args): Promise<Attempt[]> {
    return Promise.all(nodes.map((node) => this.attempt(node, (session) => session.call(args, false))));
  }

  /**
   * Repeats on the other connections a command that has changed the state of `source`. Later connections repeat it too
   * if it has a `setting`, which is a name for that state.
   */
  async share(source: ClientSession, args: Args, setting: string | null = null): Promise<void> {
    if (setting !== null) this.settings.set(setting, args);
    for (const session of this.all) {
      if (session === source || (session !== this.home && !session.isConnected)) continue;
      // The next command opens a new connection, and reports why that cannot get the state.
      const reply = await this.inspect(session, args).catch(() => null);
      if (reply === null || reply.type === 'error') session.disconnect();
    }
  }

  forgetSettings(): void {
    this.settings.clear();
  }
}

export function reasonOf(error: UserError): string {
  return error instanceof ConnectError ? error.reason : error.message;
}

/** Names the nodes on which something has failed, one per line. */
export function describeFailures(
  what: string,
  total: number,
  failures: readonly (readonly [Member, string])[],
): string {
  const lines = failures.map(([{ label }, reason]) => `\n  ${label}: ${reason}`);
  return `${what} failed on ${failures.length} of ${total} ${total === 1 ? 'node' : 'nodes'}:${lines.join('')}`;
}
