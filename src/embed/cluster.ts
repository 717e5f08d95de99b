/**
 * The base class of embedded clusters, for both in-process and subprocess nodes.
 *
 * No CLUSTER MEET is needed: each node starts with a nodes.conf that lists all nodes, as it would after a restart.
 */
import { EventEmitter } from 'node:events';
import type { Timer } from '../base/host.js';
import { formatNodesConf, nodeWithoutLine } from '../gossip/nodes-conf.js';
import type { SavedNode } from '../gossip/node-table.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { keySlot } from '../slots/key-slot.js';
import { type Migration, type MigrationPlan, migrateSlots, openSlots } from '../slots/slot-migration.js';
import { divideSlots } from '../slots/slot-set.js';
import { fill } from './data.js';
import { SextetError } from './error.js';
import { type SlotClaimer, EventPoller } from './event-poller.js';
import type { Cluster, ClusterEvents, ClusterNode, ClusterOptions, Data, KeyType, Wanted } from './public.js';
import { freePorts } from './ports.js';
import { keepAlive, isPortInUse, type CommandArg } from './server.js';

const EVENTS: readonly (keyof ClusterEvents)[] = ['failover', 'moved', 'state'];
const NODE_ID_LENGTH = 40;
const MAX_ATTEMPTS = 3;
/** The interval at which the nodes are polled. */
const POLL_INTERVAL_MS = 100;
/**
 * The polling interval during startup. It is longer than usual, because a new primary waits two seconds before it
 * accepts commands.
 */
const STARTUP_POLL_INTERVAL_MS = 550;
const SETTLE_TIMEOUT_MS = 60_000;
/**
 * The interval for retrying CLUSTER FAILOVER. A manual failover times out after 5 seconds, which can happen on a busy
 * machine.
 */
const FAILOVER_RETRY_MS = 6000;
/** The maximum number of keys in one MIGRATE. */
const MIGRATE_BATCH_SIZE = 100;
const MIGRATE_TIMEOUT_MS = 60_000;
const CLEAR_TIMEOUT_MS = 1000;

/** The interface that `TestCluster` requires of its nodes. */
export interface TestClusterNode extends SlotClaimer {
  port: number;
  busPort: number;
  readonly isActive: boolean;
  readonly primaryId: string | null;
  rawCommand(...args: readonly CommandArg[]): Promise<RawReply>;
  /**
   * Returns this node's view of the cluster as a string that is equal on all nodes once they agree. Returns null if the
   * node is not in state `ok`, is disconnected from its primary, or has not yet marked all of `downIds` as FAIL.
   */
  clusterView(downIds: readonly string[]): string | null;
  /** Writes the node's nodes.conf. Must be called before `start`. */
  writeNodesConf(nodesConf: string): void;
  start(): Promise<void>;
  clearDisturbances(): void;
}

/** The redis.conf lines that turn a server into a cluster node. */
export function clusterLines({ busPort }: TestClusterNode): readonly string[] {
  return ['cluster-enabled yes', `cluster-port ${busPort}`, 'repl-diskless-sync-delay 0'];
}

export abstract class TestCluster<N extends TestClusterNode = TestClusterNode> implements Cluster {
  abstract readonly nodes: readonly N[];
  protected readonly ids: readonly string[];
  private readonly primaries: number;
  private readonly listeners = new EventEmitter().setMaxListeners(0);
  /** The event poller and its timer. Null until the first listener is added. */
  private polling: { poller: EventPoller; timer: Timer } | null = null;

  constructor(
    private readonly random: () => number,
    options: ClusterOptions,
  ) {
    this.primaries = options.primaries ?? 3;
    const count = this.primaries * (1 + (options.replicas ?? 0));
    const hexDigit = (): string => Math.floor(random() * 16).toString(16);
    this.ids = Array.from({ length: count }, () => Array.from({ length: NODE_ID_LENGTH }, hexDigit).join(''));
  }

  abstract advance(ms: number): Promise<void>;
  abstract partition(...groups: readonly (readonly ClusterNode[])[]): void;
  abstract cut(from: ClusterNode, to: ClusterNode): void;
  abstract heal(): void;
  /** The current time on the nodes' clock. */
  protected abstract nowMs(): number;
  /** Waits for `ms` milliseconds on the nodes' clock, then refreshes each node's state. */
  protected abstract elapse(ms: number): Promise<void>;
  /** Calls `poll` every `ms` milliseconds on the nodes' clock, and keeps each node's state up to date. */
  protected abstract pollEvery(ms: number, poll: () => void): Timer;

  /** Starts the cluster. Retries with different ports if another process takes one of them before the node binds it. */
  async start(): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const failures = await this.startNodes();
      if (failures.length === 0) return keepAlive(this.untilSettled(STARTUP_POLL_INTERVAL_MS));
      await this.close();
      if (attempt === MAX_ATTEMPTS || !failures.every(isPortInUse)) throw failures[0];
    }
  }

  /** Starts all nodes on free ports. Returns the errors of the nodes that failed to start. */
  private async startNodes(): Promise<unknown[]> {
    const ports = await freePorts(2 * this.nodes.length, this.random);
    for (const node of this.nodes) [node.port = 0, node.busPort = 0] = ports.splice(0, 2);
    for (const node of this.nodes) node.writeNodesConf(this.nodesConfOf(node));
    const starts = await Promise.allSettled(this.nodes.map((node) => node.start()));
    return starts.flatMap((start) => (start.status === 'rejected' ? [start.reason] : []));
  }

  private nodesConfOf(myself: N): string {
    return formatNodesConf({
      nodes: this.nodes.map((node, i) => this.savedNode(node, i, node === myself)),
      currentEpoch: this.primaries,
      lastVoteEpoch: 0,
      migrating: [],
      importing: [],
    });
  }

  private savedNode({ busPort, host, id, port }: N, i: number, myself: boolean): SavedNode {
    const shard = i % this.primaries;
    const isPrimary = i === shard;
    return {
      ...nodeWithoutLine(id),
      myself,
      address: { ip: host, port, busPort, plainPort: 0 },
      role: isPrimary ? 'primary' : 'replica',
      primaryId: isPrimary ? null : (this.nodes[shard]?.id ?? null),
      configEpoch: shard + 1,
      connected: true,
      slots: isPrimary ? divideSlots(this.primaries).slice(i, i + 1) : [],
    };
  }

  get addresses(): { host: string; port: number }[] {
    return this.nodes.map(({ host, port }) => ({ host, port }));
  }

  get rootNodes(): { url: string }[] {
    return this.nodes.map(({ url }) => ({ url }));
  }

  primaryOf(key: string): N {
    const slot = slotOf(key);
    // A former owner may still claim the slot, so pick the claimant with the highest config epoch.
    const owners = this.nodes.filter(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to));
    const [owner] = owners.sort((a, b) => b.epoch - a.epoch);
    if (owner === undefined) throw new SextetError('NOT_RUNNING', `No running node serves slot ${slot}`);
    return owner;
  }

  replicasOf({ id }: ClusterNode): N[] {
    return this.nodes.filter((node) => node.role === 'replica' && node.primaryId === id);
  }

  protected ownNode({ id }: ClusterNode): N {
    const node = this.nodes.find((each) => each.id === id);
    if (node === undefined) throw new SextetError('INVALID_ARGUMENT', `Node ${id} does not belong to this cluster`);
    return node;
  }

  async keys(): Promise<Map<string, KeyType>> {
    const shards = await Promise.all(this.activePrimaries.map((node) => node.keys()));
    return new Map(shards.flatMap((keys) => [...keys]));
  }

  on<Name extends keyof ClusterEvents>(name: Name, listener: (event: ClusterEvents[Name]) => void): () => void {
    if (!EVENTS.includes(name))
      throw new SextetError('INVALID_ARGUMENT', `Unknown event '${name}'. Use one of: ${EVENTS.join(', ')}`);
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

  settle(): Promise<void> {
    return keepAlive(this.untilSettled(POLL_INTERVAL_MS));
  }

  private async untilSettled(intervalMs: number): Promise<void> {
    if (await this.pollUntil(() => this.isSettled, SETTLE_TIMEOUT_MS, intervalMs)) return;
    throw new SextetError('TIMEOUT', `The cluster did not settle in time\n${await this.explanation()}`);
  }

  async waitFor(wanted: Wanted, { withinMs = SETTLE_TIMEOUT_MS } = {}): Promise<void> {
    const isState = wanted === 'ok' || wanted === 'fail';
    if (!isState && typeof wanted !== 'function')
      throw new SextetError('INVALID_ARGUMENT', "waitFor() expects 'ok', 'fail' or a function");
    const allInState = (): boolean =>
      this.activeNodes.length > 0 && this.activeNodes.every(({ state }) => state === wanted);
    if (await keepAlive(this.pollUntil(isState ? allInState : wanted, withinMs, POLL_INTERVAL_MS))) return;
    throw new SextetError(
      'TIMEOUT',
      `Timed out after ${withinMs} ms waiting for ${isState ? 'state ' : ''}${wanted}\n${await this.explanation()}`,
    );
  }

  private async pollUntil(condition: Exclude<Wanted, string>, withinMs: number, intervalMs: number): Promise<boolean> {
    const end = this.nowMs() + withinMs;
    let stepMs = 0;
    do {
      await this.elapse(stepMs);
      this.emitEvents();
      if (await condition()) return true;
      stepMs = intervalMs;
    } while (this.nowMs() <= end);
    return false;
  }

  private get activePrimaries(): N[] {
    return this.activeNodes.filter(({ role }) => role === 'primary');
  }

  private get activeNodes(): N[] {
    return this.nodes.filter(({ isActive }) => isActive);
  }

  private get isSettled(): boolean {
    const downIds = this.nodes.filter(({ isActive }) => !isActive).map(({ id }) => id);
    const views = this.activeNodes.map((node) => node.clusterView(downIds));
    return views.length > 0 && views.every((view) => view !== null && view === views[0]);
  }

  private async explanation(): Promise<string> {
    const { activeNodes } = this;
    const replies = await Promise.all(activeNodes.map((node) => node.command('CLUSTER', 'EXPLAIN')));
    return activeNodes.map((node, i) => `${node.url}: ${[replies[i]].flat(9).join('\n')}`).join('\n');
  }

  async failover(replica: ClusterNode): Promise<void> {
    for (let waited = 0; waited === 0 || replica.role === 'replica'; waited += POLL_INTERVAL_MS) {
      if (waited > SETTLE_TIMEOUT_MS)
        throw new SextetError(
          'TIMEOUT',
          `The replica ${replica.url} was not promoted in time\n${await this.explanation()}`,
        );
      if (waited % FAILOVER_RETRY_MS === 0) await replica.command('CLUSTER', 'FAILOVER');
      await keepAlive(this.elapse(POLL_INTERVAL_MS));
    }
    await this.settle();
  }

  async halfMoveSlot(key: string, to: ClusterNode): Promise<void> {
    const from = this.primaryOf(key);
    await runMigration(openSlots(migrationPlan(key, from, to)), from, to);
  }

  async moveSlot(key: string, to: ClusterNode): Promise<void> {
    const from = this.primaryOf(key);
    if (from.id === to.id) return;
    await runMigration(migrateSlots(migrationPlan(key, from, to)), from, to);
    await this.settle();
  }

  fill(data: Data): Promise<void> {
    return fill(data, (key) => this.primaryOf(key));
  }

  async clear(): Promise<void> {
    this.stopPolling();
    for (const node of this.nodes) node.clearDisturbances();
    await Promise.all(this.activePrimaries.map((node) => this.clearShard(node)));
  }

  /** Clears the primary, then waits until its reachable replicas are empty too. */
  private async clearShard(primary: N): Promise<void> {
    await primary.clear();
    await primary.command('WAIT', this.replicasOf(primary).length, CLEAR_TIMEOUT_MS);
  }

  async close(): Promise<void> {
    this.stopPolling();
    await Promise.all(this.nodes.map((node) => node.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function migrationPlan(key: string, source: ClusterNode, target: ClusterNode): MigrationPlan {
  return {
    slots: [slotOf(key)],
    sourceId: source.id,
    targetId: target.id,
    target,
    batchSize: MIGRATE_BATCH_SIZE,
    timeoutMs: MIGRATE_TIMEOUT_MS,
  };
}

async function runMigration(migration: Migration<Buffer>, source: TestClusterNode, target: ClusterNode): Promise<void> {
  for (let next = migration.next(); !next.done; ) {
    const { kind, node, commands } = next.value;
    let keys: Buffer[] | undefined;
    for (const args of commands) {
      if (kind === 'list-keys') {
        const reply = await source.rawCommand(...args); // raw, because key names may be binary
        keys = Array.isArray(reply) ? reply : [];
      } else await (node === 'source' ? source : target).command(...args);
    }
    next = migration.next(keys);
  }
}

function slotOf(key: string): number {
  const bytes = Buffer.from(key);
  return keySlot(bytes, 0, bytes.length);
}
