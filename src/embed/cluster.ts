/** The base class of embedded clusters, for both in-process and subprocess nodes. */
import type { InspectOptions } from 'node:util';
import { EventEmitter } from 'node:events';
import { busPortOf, findPorts, isPortInUse } from '../deploy/ports.js';
import type { Timer } from '../base/host.js';
import { inSyncNodesOf } from '../parsers/durability.js';
import { announcementsFor } from '../parsers/listed-replicas.js';
import { parseRedirect } from '../parsers/redirect.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { rangeArguments } from '../slots/atomic/dialect.js';
import { keySlot } from '../slots/key-slot.js';
import { divideSlots, SLOT_COUNT } from '../slots/slot-set.js';
import { within } from '../system/wait.js';
import { Administration } from './administration.js';
import { apiCall, CallQueue, keepAlive } from './calls.js';
import {
  durabilityProblems,
  isInPlace,
  nodesConfOf,
  type Placement,
  placementOf,
  type TestClusterNode,
} from './cluster-node.js';
import { TestNetwork } from './network.js';
import { isSameSetup, withLike } from './restart.js';
import { nodeFinder, reportOn, viewOf } from './cluster-report.js';
import { checkCommand, type CommandArgs, executeAll, wireArguments } from './connection.js';
import { commandsFor } from './data.js';
import { bufferReply, decodeReply } from './decode-reply.js';
import { SextetError } from './error.js';
import { INSPECT, summary } from './inspect.js';
import { EventPoller } from './event-poller.js';
import { serviceOf } from './like.js';
import {
  ADD_NODE_RULES,
  clusterSpecOf,
  commonOptionsOf,
  hostOf,
  nodeOptionsOf,
  PORT,
  restOptionsOf,
  WAIT_RULES,
} from './options.js';
import { freePorts, requireUnshared } from './ports.js';
import { EmbeddedProxy } from './proxy.js';
import type * as api from './public.js';
import { type Relayed, Relays } from './relay/relays.js';
import type { AdvancedTime, NodeSnapshot, TestServer } from './server.js';
import { functionsCommand, restoreCommand } from './server-state.js';
import { Snapshots } from './snapshots.js';
import { checkArgument, checkOptions, DURATION, either, FUNCTION, KEY, oneOf } from './validate.js';
import { primaryCountOf } from '../deploy/spec.js';

type Key = string | Uint8Array;

interface ClusterSnapshot<N extends TestClusterNode> extends AdvancedTime {
  readonly layout: readonly (Placement<N> & NodeSnapshot)[];
}

const EVENTS: readonly (keyof api.ClusterEvents)[] = ['failover', 'moved', 'state'];
/** Commands that seem to cover the whole keyspace, but cover one node's part of it. */
const KEYSPACE_COMMANDS = ['FLUSHALL', 'FLUSHDB', 'DBSIZE', 'KEYS', 'SCAN'];
const NODE_ID_LENGTH = 40;
const MAX_ATTEMPTS = 3;
const MAX_REDIRECTS = 5;
/** The interval at which the nodes are polled. */
const POLL_INTERVAL_MS = 100;
/**
 * The polling interval during startup. It is longer than usual, because a new primary waits two seconds before it
 * accepts commands.
 */
const STARTUP_POLL_INTERVAL_MS = 550;
const SETTLE_TIMEOUT_MS = 60_000;
/** How long to wait, in real time, for the replicas that may be unreachable. */
const REPLICA_TIMEOUT_MS = 1000;

export abstract class TestCluster<N extends TestClusterNode = TestClusterNode> implements api.Cluster {
  readonly nodes: N[] = [];
  protected abstract readonly clock: AdvancedTime;
  protected abstract readonly hasVirtualClock: boolean;
  private readonly listeners = new EventEmitter().setMaxListeners(0);
  readonly relays = new Relays(() => this.checkNotClosed());
  readonly snapshots = new Snapshots<ClusterSnapshot<N>>();
  /** The event poller and its timer. Null until the first listener is added. */
  private polling: { poller: EventPoller; timer: Timer } | null = null;
  private runningProxy: EmbeddedProxy | null = null;
  /** Set by `close`, so that work which is still in progress starts no node. */
  isClosed = false;
  onClose: (() => void) | null = null;
  private hasWarned = false;
  /** Two nodes that sent MIGRATE to each other would block until its timeout, so changes do not overlap. */
  private readonly changes = new CallQueue();
  private loadedAdministration: Administration | null = null;
  /** The removed nodes by ID. A node that was down during a removal still lists one. */
  private readonly removed = new Map<string, N>();
  private createdNodes = 0;
  readonly network = new TestNetwork(
    () => this.nodes,
    (given) => this.ownNode(given as api.ClusterNode),
  );

  constructor(
    private readonly random: () => number,
    protected readonly options: api.ClusterOptions,
  ) {}

  protected abstract createNode(id: string): N;
  /** Creates a standalone server with the same isolation as the nodes. */
  protected abstract createServer(options: api.ServerOptions): TestServer;
  protected abstract advanceClock(ms: number): Promise<void>;
  /** The current time on the nodes' clock. */
  protected abstract nowMs(): number;
  /** Waits for `ms` milliseconds on the nodes' clock, then refreshes each node's state. */
  protected abstract elapse(ms: number): Promise<void>;
  /** Calls `poll` every `ms` milliseconds on the nodes' clock, and keeps each node's state up to date. */
  protected abstract pollEvery(ms: number, poll: () => void): Timer;

  // ── starting and stopping ─────────────────────────────────────────────────

  /** Starts the cluster. Retries with different ports if another process takes one of them before the node binds it. */
  async start(): Promise<void> {
    const { port = 0, ports, rdb, proxy = false } = this.options;
    const { shape } = clusterSpecOf(this.options);
    const primaries = primaryCountOf(shape);
    const nodes = Array.from({ length: shape.nodes }, () => this.newNode());
    const layout = nodes.map((node, i) => ({
      node,
      primaryId: i < primaries ? null : nodes[i % primaries]!.id,
      slots: divideSlots(primaries).slice(i, i + 1),
    }));
    for (let attempt = 1; ; attempt++) {
      await this.assignPorts(nodes, ports ?? (port === 0 ? [] : nodes.map((_, i) => port + i)));
      try {
        await this.startLayout(layout);
        break;
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !isPortInUse(error)) throw error;
        await Promise.all(nodes.map((node) => node.wipe()));
      }
    }
    this.clock.advancedMs = 0;
    if (rdb !== undefined) await this.loadRdb();
    const rest = restOptionsOf(this.options);
    if (proxy === false && rest === null) return;
    const { addresses, password } = this;
    this.runningProxy = new EmbeddedProxy(
      {
        addresses,
        host: hostOf(this.options),
        password,
        certificates: this.nodes[0]?.certificates?.files,
        port: typeof proxy === 'object' ? proxy.port : undefined,
        rest,
        command: async (name) => this.activePrimaries[0]?.withAdminConnection((runner) => runner.execute([name])),
      },
      this.options.onLog,
    );
    await this.runningProxy.start();
  }

  get rest(): api.RestEndpoint | undefined {
    return this.runningProxy?.rest;
  }

  get proxy(): api.ProxyEndpoint | undefined {
    return this.runningProxy?.endpoint;
  }

  get isDurable(): boolean {
    return this.options.durability === 'quorum';
  }

  private newNode(): N {
    const hexDigit = (): string => Math.floor(this.random() * 16).toString(16);
    const node = this.createNode(Array.from({ length: NODE_ID_LENGTH }, hexDigit).join(''));
    node.name = `node-${++this.createdNodes}`;
    node.network = this.network;
    node.optionsLike = (like) => nodeOptionsOf(withLike(this.options, like));
    node.onReturn = () => this.repairAfterReturn(node);
    return node;
  }

  /** `fixed` has the client ports, or is empty. Each gets its usual bus port if that is free. */
  private async assignPorts(nodes: readonly N[], fixed: readonly number[]): Promise<void> {
    await requireUnshared(fixed);
    const members = this.nodes.filter((node) => !nodes.includes(node));
    const reserved = [...fixed, ...members.flatMap(({ port, busPort }) => [port, busPort])];
    const usual = fixed.map((port) => busPortOf({ port }));
    const available = await findPorts(usual.filter(PORT.accepts), usual.length, reserved);
    const free = await freePorts(2 * nodes.length, this.random, [...reserved, ...available]);
    for (const [i, node] of nodes.entries()) {
      [node.port = 0, node.busPort = 0] = free.splice(0, 2);
      node.port = fixed[i] ?? node.port;
      node.busPort = available.find((port) => port === usual[i]) ?? node.busPort;
    }
  }

  private async startLayout(layout: readonly Placement<N>[]): Promise<void> {
    this.checkNotClosed();
    this.nodes.splice(0, this.nodes.length, ...layout.map(({ node }) => node));
    this.heal();
    for (const node of this.nodes) node.reopen();
    for (const node of this.nodes) node.writeNodesConf(nodesConfOf(node, layout, this.isDurable));
    for (const start of await Promise.allSettled(this.nodes.map((node) => node.start())))
      if (start.status === 'rejected') throw start.reason;
    for (const { node, slots } of layout)
      if (this.isDurable && slots.length > 0)
        await node.write([['CLUSTER', 'ADDSLOTSRANGE', ...rangeArguments(slots)]]);
    await this.untilSettled(STARTUP_POLL_INTERVAL_MS);
  }

  /** Loads the RDB file into a standalone server, and copies each key from there to the primary of its slot. */
  private async loadRdb(): Promise<void> {
    const server = this.createServer(commonOptionsOf(this.options));
    try {
      await server.start();
      const { state } = await server.capture();
      const other = state.keys.find(({ database }) => database !== 0);
      if (other !== undefined) {
        const problem = `it has keys in database ${other.database}, and a cluster has only database 0`;
        throw new SextetError('START_FAILED', `Cannot load ${this.options.rdb}: ${problem}`);
      }
      for (const primary of this.primaries) await primary.write([functionsCommand(state)]);
      await this.primaries[0]?.write(state.definitionCommands);
      await this.write(state.keys.map(restoreCommand));
    } finally {
      await server.close();
    }
  }

  private checkNotClosed(): void {
    if (this.isClosed) throw new SextetError('NOT_RUNNING', 'The cluster was closed');
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.onClose?.();
    this.relays.close();
    this.runningProxy?.stop();
    this.stopPolling();
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  [INSPECT](_depth: number, options: InspectOptions): string {
    return summary('Cluster', { nodes: this.nodes, proxy: this.proxy }, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ── nodes ─────────────────────────────────────────────────────────────────

  get addresses(): { host: string; port: number }[] {
    return this.nodes.map(({ host, port }) => ({ host, port }));
  }

  get rootNodes(): { url: string }[] {
    return this.nodes.map(({ url }) => ({ url }));
  }

  get password(): string | undefined {
    return this.options.password;
  }

  get tls(): { ca: string } | undefined {
    return this.nodes[0]?.tls;
  }

  get primaries(): N[] {
    return this.nodes.filter(({ isRunning, role }) => isRunning && role === 'primary');
  }

  private get activeNodes(): N[] {
    return this.nodes.filter(({ isActive }) => isActive);
  }

  private get activePrimaries(): N[] {
    return this.primaries.filter(({ isActive }) => isActive);
  }

  primaryOf(key: Key): N {
    const slot = slotOf(key);
    const owner = this.ownerOf(slot);
    if (owner === undefined) throw new SextetError('NOT_RUNNING', `No running node serves slot ${slot}`);
    return owner;
  }

  /** A former owner may still claim the slot, so this picks the claimant with the highest config epoch. */
  private ownerOf(slot: number): N | undefined {
    const owners = this.nodes.filter(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to));
    return owners.sort((a, b) => b.epoch - a.epoch)[0];
  }

  replicasOf(primary: api.ClusterNode): N[] {
    const { id } = this.ownNode(primary);
    return this.nodes.filter((node) => node.role === 'replica' && node.primaryId === id);
  }

  protected ownNode(given: api.ClusterNode | undefined): N {
    const node = this.nodes.find(({ id }) => id === given?.id);
    if (node !== undefined) return node;
    const name = typeof given?.id === 'string' ? `Node ${given.id}` : `The value ${String(given)}`;
    throw new SextetError('INVALID_ARGUMENT', `${name} does not belong to this cluster. Pass one of cluster.nodes.`);
  }

  private nodeInRole(given: api.ClusterNode, role: api.ClusterNode['role'], method: string): N {
    const node = this.ownNode(given);
    if (node.isRunning && node.role === role) return node;
    const actual = node.isRunning ? `a ${node.role}` : 'stopped';
    throw new SextetError('INVALID_ARGUMENT', `${method}() needs a ${role}, but ${node.address} is ${actual}`);
  }

  // ── changes ───────────────────────────────────────────────────────────────

  get administration(): Administration {
    const elapse = this.hasVirtualClock ? (ms: number) => this.elapse(ms) : null;
    this.loadedAdministration ??= new Administration({ nodes: this.nodes, nowMs: () => this.nowMs(), elapse });
    return this.loadedAdministration;
  }

  private change<T>(work: () => Promise<T>): Promise<T> {
    return apiCall(() =>
      this.changes.add(async () => {
        this.checkNotClosed();
        await this.refresh();
        return work();
      }),
    );
  }

  private changeLayout<T>(work: () => Promise<T>): Promise<T> {
    return this.change(() => {
      if (!this.hasFixedLayout) return work();
      const problem = `The nodes and slots of ${serviceOf(this.options)?.title} never change for its clients`;
      throw new SextetError('UNSUPPORTED', `${problem}. To imitate its failover, call dropConnections().`);
    });
  }

  get hasFixedLayout(): boolean {
    return serviceOf(this.options)?.isSingleShard === true;
  }

  /** Adds the cause to a timeout, such as a partition, of which the administration code knows nothing. */
  private explained(operation: Promise<void>): Promise<void> {
    return operation.catch(async (error) => {
      if (!(error instanceof SextetError) || error.code !== 'TIMEOUT') throw error;
      throw await this.timeoutError(error.message.replace(/:?\n.*/s, ''));
    });
  }

  private async refresh(): Promise<void> {
    if (!this.hasVirtualClock) await this.elapse(0);
  }

  addNode(options: api.AddNodeOptions = {}): Promise<N> {
    return this.changeLayout(async () => {
      checkOptions('addNode', options, ADD_NODE_RULES);
      const primary = options.replicaOf && requireActive(this.nodeInRole(options.replicaOf, 'primary', 'addNode'));
      await this.settle();
      const node = this.newNode();
      await this.assignPorts([node], options.port ? [options.port] : []);
      try {
        node.writeNodesConf(nodesConfOf(node, [{ node, primaryId: null, slots: [] }]));
        await node.start();
        this.checkNotClosed();
        this.nodes.push(node);
        this.network.membersChanged();
        await this.administration.addNode(node, primary);
      } catch (error) {
        // The caller gets no node, so a second call must not find half of one. An elected replica has to stay.
        await this.refresh();
        if (node.slots.length === 0) await this.discard(node);
        throw error;
      }
      await this.settle();
      return node;
    });
  }

  removeNode(given: api.ClusterNode): Promise<void> {
    return this.changeLayout(async () => {
      const node = this.ownNode(given);
      await this.settle();
      if (!this.activePrimaries.some((each) => each !== node && each.slots.length > 0))
        throw new SextetError('UNSUPPORTED', `Cannot remove ${node.address}: no other primary can take its slots`);
      const knowing = this.activeNodes.filter((each) => each !== node && each.knows(node.id));
      try {
        if (knowing.length > 0) await this.administration.removeNode(node);
      } catch (error) {
        // Once a node has forgotten it, the cluster cannot settle with it. `forgetRemoved` tells the others.
        await this.refresh();
        if (!knowing.some((each) => each.isActive && !each.knows(node.id))) throw error;
      }
      await this.discard(node);
      await this.settle();
    });
  }

  private async discard(node: N): Promise<void> {
    if (this.nodes.includes(node)) this.nodes.splice(this.nodes.indexOf(node), 1);
    this.removed.set(node.id, node);
    await node.close();
    this.network.membersChanged();
  }

  private async repairAfterReturn(node: N): Promise<void> {
    if (this.removed.size === 0 || !this.nodes.includes(node)) return;
    await keepAlive(this.refresh().then(() => this.forgetRemoved()));
  }

  /** A failure is left to the next poll. The node may not know its new primary yet. */
  private async forgetRemoved(): Promise<void> {
    // The test may have started a removed node again, and introduced it with its own commands.
    const isRemoved = (id: string): boolean => this.removed.get(id)?.isRunning === false;
    const isListed = (id: string): boolean => isRemoved(id) && this.activeNodes.some((node) => node.knows(id));
    if ([...this.removed.keys()].some(isListed)) await this.administration.forgetRemoved(isRemoved).catch(() => {});
  }

  /** A durable primary whose successor was removed in its absence has no slots, and would wait for it forever. */
  private async takeOverRemovedShards(): Promise<void> {
    for (const node of this.activePrimaries.filter(({ slots }) => slots.length === 0)) {
      const inSync = inSyncNodesOf(node.replicationInfo);
      if (inSync.length > 0 && inSync.every((id) => this.removed.has(id)))
        await node.withAdminConnection((runner) => runner.execute(['CLUSTER', 'FAILOVER', 'TAKEOVER'])).catch(() => {});
    }
  }

  /** A node ignores the gossip about a slot that it imports. After a failover of the source, it would never agree. */
  private async reopenMigrations(): Promise<void> {
    const isOrphaned = ({ slot, peerId }: N['imports'][number]): boolean =>
      this.ownerOf(slot)?.isActive === true && !this.activePrimaries.some(({ id }) => id === peerId);
    const slots = this.activePrimaries.flatMap(({ imports }) => imports.filter(isOrphaned).map(({ slot }) => slot));
    if (slots.length > 0) await this.administration.reopen(slots).catch(() => {}); // the next poll tries again
  }

  failover(given: api.ClusterNode): Promise<void> {
    return this.changeLayout(async () => {
      const replica = requireActive(this.ownNode(given));
      if (replica.role === 'primary') return replica.write([['CLUSTER', 'FAILOVER']]); // rejects with the node's reason
      // A manual failover needs the primary. If that is down, an election may promote this replica or another one.
      const isLinked = replica.replicationInfo.get('master_link_status') === 'up';
      if (!isLinked || !this.activeNodes.some(({ id }) => id === replica.primaryId)) await this.settle();
      if (requireActive(replica).role === 'replica') await this.explained(this.administration.failover(replica));
      await this.settle();
    });
  }

  halfMoveSlot(key: Key, to: api.ClusterNode): Promise<void> {
    return this.changeLayout(async () => {
      if (this.isDurable)
        throw new SextetError('UNSUPPORTED', "With durability: 'quorum', a slot moves in one step. Use moveSlot().");
      const [slot, target] = [slotOf(key), requireActive(this.nodeInRole(to, 'primary', 'halfMoveSlot'))];
      await this.administration.halfMoveSlot(slot, requireActive(this.primaryOf(key)), target);
      await this.refresh();
      // The owner's reply to CLUSTER SETSLOT IMPORTING. Programs match its code and its text.
      if (this.ownerOf(slot) === target)
        throw new SextetError('REPLY_ERROR', `ERR I'm already the owner of hash slot ${slot}`);
    });
  }

  moveSlot(key: Key, to: api.ClusterNode): Promise<void> {
    return this.changeLayout(async () => {
      const [slot, target] = [slotOf(key), requireActive(this.nodeInRole(to, 'primary', 'moveSlot'))];
      const source = requireActive(this.primaryOf(key));
      if (source === target && !(await this.hasOpenSlots())) return;
      // Slots move only while all of them are served, so a primary that is down must be replaced first.
      if (this.activeNodes.length < this.nodes.length && this.unservedSlot !== -1) await this.settle();
      await this.explained(this.administration.moveSlot(slot, target));
      await this.settle();
    });
  }

  /** The first slot that no active primary claims, or -1. */
  private get unservedSlot(): number {
    const served = new Uint8Array(SLOT_COUNT);
    for (const { from, to } of this.activePrimaries.flatMap(({ slots }) => slots)) served.fill(1, from, to + 1);
    return served.indexOf(0);
  }

  // ── commands and keys ─────────────────────────────────────────────────────

  command(...args: CommandArgs): Promise<api.Reply> {
    return apiCall(async () => decodeReply(await this.route('command', args)));
  }

  commandBuffer(...args: CommandArgs): Promise<api.BufferReply> {
    return apiCall(async () => bufferReply(await this.route('commandBuffer', args)));
  }

  commandAll(...args: CommandArgs): Promise<api.Reply[]> {
    return apiCall(async () => {
      checkCommand('commandAll', args);
      const { activePrimaries: primaries, unservedSlot } = this;
      if (unservedSlot !== -1) {
        const problem = `commandAll() cannot reach the primary of slot ${unservedSlot}`;
        throw new SextetError('NOT_RUNNING', `${problem}. Restart or resume it, or call settle() for a failover.`);
      }
      const replies = primaries.map((node) => node.command(...args));
      await Promise.allSettled(replies);
      return Promise.all(replies);
    });
  }

  private warnIfPartial(method: string, name: string): void {
    if (this.hasWarned || !KEYSPACE_COMMANDS.includes(name) || this.primaries.length < 2) return;
    this.hasWarned = true;
    const advice = 'Use cluster.commandAll() for all primaries, or node.command() for one.';
    process.emitWarning(`cluster.${method}('${name}') runs on one primary only. ${advice}`, 'SextetWarning');
  }

  /** The first argument is the key of most commands. For the others, the first node's redirection names the owner. */
  private async route(method: string, args: CommandArgs): Promise<RawReply> {
    checkCommand(method, args);
    this.warnIfPartial(method, String(args[0]).toUpperCase());
    const [, key] = wireArguments(args);
    const owner = key === undefined ? undefined : this.ownerOf(slotOf(key));
    const first = owner?.isActive ? owner : (this.activePrimaries[0] ?? owner);
    if (first === undefined) throw new SextetError('NOT_RUNNING', 'No primary of the cluster is running');
    let reply = first.execute(args);
    for (let i = 0; i < MAX_REDIRECTS; i++) {
      reply = reply.catch(async (error: Error) => {
        const { kind, to } = parseRedirect(error.message) ?? {};
        const next = to && (await nodeFinder(this.nodes))(to);
        if (next === undefined) throw error;
        return (await executeAll(next, kind === 'ASK' ? [['ASKING'], args] : [args])).at(-1) ?? null;
      });
    }
    return reply;
  }

  keys(): Promise<Map<string, api.KeyType>> {
    return apiCall(async () => {
      const shards = await Promise.all(this.activePrimaries.map((node) => node.keys()));
      return new Map(shards.flatMap((keys) => [...keys]));
    });
  }

  fill(data: api.Data): Promise<void> {
    return apiCall(() => this.write(commandsFor(data)));
  }

  /** Sends each command to the primary of its first argument. */
  async write(commands: readonly CommandArgs[]): Promise<void> {
    const owners = new Map<number, N>();
    const batches = new Map<N, CommandArgs[]>();
    for (const args of commands) {
      const key = args[1] as Key;
      const slot = slotOf(key);
      const owner = owners.get(slot) ?? this.primaryOf(key);
      owners.set(slot, owner);
      if (batches.get(owner)?.push(args) === undefined) batches.set(owner, [args]);
    }
    await Promise.all([...batches].map(([owner, batch]) => owner.write(batch)));
    await Promise.all([...batches.keys()].map((owner) => this.untilReplicated(owner)));
  }

  clear(): Promise<void> {
    return apiCall(async () => {
      this.stopPolling();
      for (const node of this.nodes) node.clearDisturbances();
      await Promise.all(this.activePrimaries.map((node) => node.clear().then(() => this.untilReplicated(node))));
    });
  }

  /** Waits until the reachable replicas have all writes of a primary. */
  async untilReplicated(primary: N): Promise<void> {
    const replicas = this.replicasOf(primary).filter((node) => node.isActive && this.canConnect(node, primary));
    if (replicas.length === 0) return;
    // WAIT covers the writes up to the connection's previous command. Its own timeout would be on the virtual clock.
    const commands = [['PING'], ['WAIT', replicas.length, 0]];
    await primary.withAdminConnection(async (runner) => {
      for (const args of commands) await within(REPLICA_TIMEOUT_MS, runner.execute(args));
    });
  }

  // ── events and waiting ────────────────────────────────────────────────────

  on<Name extends keyof api.ClusterEvents>(name: Name, listener: (event: api.ClusterEvents[Name]) => void): () => void {
    if (!EVENTS.includes(name))
      throw new SextetError('INVALID_ARGUMENT', `Unknown event '${name}'. Use one of: ${EVENTS.join(', ')}`);
    checkArgument('The listener of on()', listener, FUNCTION);
    this.polling ??= {
      poller: new EventPoller(this.nodes),
      timer: this.pollEvery(POLL_INTERVAL_MS, () => this.emitEvents()),
    };
    this.listeners.on(name, listener);
    return () => void this.listeners.off(name, listener);
  }

  /**
   * Polls the nodes and emits the resulting events. The events are collected first, because a listener could change the
   * cluster in the middle of the poll.
   */
  private emitEvents(): void {
    const events: [string, unknown][] = [];
    this.polling?.poller.poll((...event) => void events.push(event));
    for (const event of events) this.listeners.emit(...event);
  }

  private stopPolling(): void {
    this.polling?.timer.cancel();
    this.polling = null;
    this.listeners.removeAllListeners();
  }

  advance(ms: number): Promise<void> {
    return apiCall(() => {
      checkArgument('The argument of advance()', ms, DURATION);
      return this.advanceClock(ms);
    });
  }

  settle(): Promise<void> {
    return apiCall(() => this.untilSettled(POLL_INTERVAL_MS));
  }

  private async untilSettled(intervalMs: number): Promise<void> {
    const isAgreed = async (): Promise<boolean> => {
      await (this.isDurable ? this.takeOverRemovedShards() : this.reopenMigrations());
      return this.isAgreed;
    };
    if (!(await this.pollUntil(isAgreed, SETTLE_TIMEOUT_MS, intervalMs)))
      throw await this.timeoutError('The cluster did not settle in time');
    const isListed = async (): Promise<boolean> => this.isAgreed && !(await this.announceReplicas());
    // An announcement displaces the replica's link, and CLUSTER FAILOVER is refused until the next tick restores it.
    const isDone = async (): Promise<boolean> => (await isListed()) && this.isLinked;
    if ((await isDone()) || (await this.pollUntil(isDone, SETTLE_TIMEOUT_MS, POLL_INTERVAL_MS))) return;
    throw await this.timeoutError('The nodes did not list all replicas in CLUSTER SLOTS in time');
  }

  /** Returns false if clients already see all replicas. If a command fails, the usual heartbeats do its work later. */
  private async announceReplicas(): Promise<boolean> {
    const announcements = announcementsFor(this.activeNodes, (from, to) => this.canConnect(from, to));
    for (const [node, args] of announcements) {
      const reply = node.withAdminConnection((runner) => runner.execute(args)).catch(() => null);
      // WAIT ends only when the nodes' clock moves on.
      if (args[0] !== 'WAIT') await within(REPLICA_TIMEOUT_MS, reply);
    }
    return announcements.length > 0;
  }

  waitFor(wanted: api.Wanted, options: { readonly withinMs?: number } = {}): Promise<void> {
    return apiCall(async () => {
      checkArgument('The condition of waitFor()', wanted, either(oneOf('ok', 'fail'), FUNCTION));
      checkOptions('waitFor', options, WAIT_RULES);
      const { withinMs = SETTLE_TIMEOUT_MS } = options;
      const isState = typeof wanted === 'string';
      const allInState = (): boolean =>
        this.activeNodes.length > 0 && this.activeNodes.every(({ state }) => state === wanted);
      if (await this.pollUntil(isState ? allInState : wanted, withinMs, POLL_INTERVAL_MS)) return;
      throw await this.timeoutError(`Timed out after ${withinMs} ms waiting for ${isState ? 'state ' : ''}${wanted}`);
    });
  }

  private async pollUntil(
    condition: () => boolean | Promise<boolean>,
    withinMs: number,
    intervalMs: number,
  ): Promise<boolean> {
    const end = this.nowMs() + withinMs;
    let stepMs = 0;
    do {
      await this.elapse(stepMs);
      await this.forgetRemoved();
      this.emitEvents();
      if (await condition()) return true;
      stepMs = intervalMs;
    } while (this.nowMs() <= end);
    return false;
  }

  private get isAgreed(): boolean {
    if (this.isDurable && durabilityProblems(this.activeNodes).length > 0) return false;
    const downIds = this.nodes.filter(({ isActive }) => !isActive).map(({ id }) => id);
    // A node does not learn of one that was down when it joined, until that one returns.
    const withoutDown = (view: string | null): string | null =>
      view?.replace(/^(\w+) .*\n?/gm, (line, id) => (downIds.includes(id) ? '' : line)).trimEnd() ?? null;
    const views = this.activeNodes.map((node) => withoutDown(node.clusterView(downIds)));
    return views.length > 0 && views.every((view) => view !== null && view === views[0]);
  }

  private get isLinked(): boolean {
    const nodes = this.activeNodes;
    return nodes.every((from) =>
      nodes.every((to) => from === to || !this.canConnect(from, to) || from.hasLinkTo(to.id)),
    );
  }

  private async timeoutError(what: string): Promise<SextetError> {
    const { cause, details } = await reportOn(this.nodes, (from, to) => this.canConnect(from, to));
    return new SextetError('TIMEOUT', `${what}${this.isAgreed ? '' : `: ${cause}`}\n${details}`);
  }

  // ── faults ────────────────────────────────────────────────────────────────

  partition(...groups: readonly (readonly api.ClusterNode[])[]): void {
    this.network.partition(groups);
  }

  cut(from: api.ClusterNode, to: api.ClusterNode): void {
    this.network.cut(from, to);
  }

  slowLink(first: api.ClusterNode, second: api.ClusterNode, latency: api.Latency): void {
    this.network.slowLink(first, second, latency);
  }

  slowClients(latency: api.Latency): void {
    this.network.slowClients(this.nodes, latency);
  }

  heal(scope?: api.HealScope): void {
    this.network.heal(scope);
  }

  private canConnect(from: N, to: N): boolean {
    return this.network.canConnect(from, to);
  }

  disturb(command: string, disturbance: api.Disturbance): void {
    for (const node of this.nodes) if (node.isRunning) node.disturb(command, disturbance);
  }

  relay<T>(target: T): Promise<Relayed<T>> {
    return this.relays.open(target);
  }

  dropConnections(): Promise<number> {
    return apiCall(async () => {
      const counts = await Promise.all(this.activeNodes.map((node) => node.dropConnections()));
      return counts.reduce((sum, count) => sum + count, 0);
    });
  }

  // ── snapshots ─────────────────────────────────────────────────────────────

  snapshot(): Promise<api.Snapshot> {
    return this.change(async () => {
      await this.settle();
      if (await this.hasOpenSlots())
        throw new SextetError('UNSUPPORTED', 'Cannot take a snapshot during a migration. Complete it with moveSlot().');
      const { advancedMs } = this.clock;
      const layout = await Promise.all(
        this.nodes.map(async (node) => ({ ...placementOf(node), ...(await node.capture()) })),
      );
      const keyCount = layout.reduce((sum, { state }) => sum + state.keys.length, 0);
      return this.snapshots.add({ layout, advancedMs }, keyCount);
    });
  }

  restore(snapshot?: api.Snapshot): Promise<void> {
    return apiCall(async () => {
      const saved = this.snapshots.stateOf(snapshot);
      this.isClosed = false;
      this.stopPolling();
      this.heal();
      if (this.snapshots.untilAbandonedRunEnds !== null) await this.snapshots.untilAbandonedRunEnds();
      await this.changes.add(async () => {
        this.checkNotClosed();
        // An error means that the test has made a node unusable, which a new start repairs too.
        if (await this.restoreInPlace(saved).catch(() => false)) return;
        this.checkNotClosed();
        const members = saved.layout.map(({ node }) => node);
        this.removed.clear();
        await Promise.all([...new Set([...this.nodes, ...members])].map((node) => node.wipe()));
        for (const { node, setup } of saved.layout) node.setup = setup;
        await Promise.all(this.nodes.filter((node) => !members.includes(node)).map((node) => node.close()));
        await this.startLayout(saved.layout);
        await this.apply(saved);
      });
    });
  }

  /** Restores a snapshot without disconnecting clients. Returns false if nodes, roles or slots have changed. */
  private async restoreInPlace(saved: ClusterSnapshot<N>): Promise<boolean> {
    const { layout } = saved;
    if (layout.length !== this.nodes.length || layout.some(({ node }, i) => node !== this.nodes[i])) return false;
    if (!layout.every(({ node, setup }) => isSameSetup(setup, node.setup))) return false;
    if (!layout.every((placement) => !placement.node.isRunning || isInPlace(placement))) return false;
    await Promise.all(this.nodes.map((node) => node.revive()));
    await this.settle();
    if (!layout.every(isInPlace) || (await this.hasOpenSlots())) return false;
    await this.apply(saved);
    return true;
  }

  private async apply({ layout, advancedMs }: ClusterSnapshot<N>): Promise<void> {
    this.clock.advancedMs = advancedMs;
    const limits = await Promise.all(
      layout.map(({ node, state, ...saved }) =>
        node.apply({ ...saved, state: { ...state, definitionCommands: [] } }, node.restoreScope(this.replicasOf(node))),
      ),
    );
    // Definitions belong to the whole cluster, so they follow the last FLUSHALL, and one node passes them on.
    const holder = layout.find(({ state }) => state.definitionCommands.length > 0);
    await holder?.node.write(holder.state.definitionCommands);
    await Promise.all(this.primaries.map((primary) => this.untilReplicated(primary)));
    await Promise.all(layout.map(({ node }, i) => node.finish(limits[i]!)));
  }

  private async hasOpenSlots(): Promise<boolean> {
    const lines = await Promise.all(this.activePrimaries.map(async (node) => (await viewOf(node)).get(node.id)));
    return lines.some((line) => (line?.moves.length ?? 0) > 0);
  }
}

function requireActive<N extends TestClusterNode>(node: N): N {
  if (node.isActive) return node;
  const [state, remedy] = node.downState;
  throw new SextetError('NOT_RUNNING', `The server at ${node.address} is ${state}. Call ${remedy} first.`);
}

export function slotOf(key: Key): number {
  checkArgument('A key', key, KEY);
  const bytes = Buffer.from(key);
  return keySlot(bytes, 0, bytes.length);
}
