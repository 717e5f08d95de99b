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
import { TestError } from './error.js';
import { type Claimant, Lookout } from './lookout.js';
import type { Cluster, ClusterEvents, ClusterNode, ClusterOptions, Data, KeyType, Wanted } from './public.js';
import { freePorts } from './ports.js';
import { awake, isTaken, type Word } from './server.js';

const EVENTS: readonly (keyof ClusterEvents)[] = ['failover', 'moved', 'state'];
const ID_LETTERS = 40;
const TRIES = 3;
/** The interval at which the nodes are polled. */
const LOOK_EVERY_MS = 100;
/** The polling interval during start-up. It is longer because a primary waits two seconds before it serves. */
const BORN_LOOK_MS = 550;
const SETTLED_IN_MS = 60_000;
/**
 * The interval at which CLUSTER FAILOVER is repeated. A manual failover times out after 5 s, which a busy machine hits.
 */
const GIVEN_UP_MS = 6000;
/** The maximum number of keys in one MIGRATE. */
const KEYS_AT_ONCE = 100;
const MIGRATE_TIMEOUT_MS = 60_000;
const CLEARED_IN_MS = 1000;

/** What a cluster needs from its nodes. */
export interface Member extends Claimant {
  port: number;
  busPort: number;
  readonly isAwake: boolean;
  readonly primaryId: string | null;
  rawCommand(...words: readonly Word[]): Promise<RawReply>;
  /**
   * Returns the node's view of the cluster as a comparable string. Returns null while the node is not in state `ok`, is
   * disconnected from its primary, or has not marked all of `downIds` as FAIL.
   */
  picture(dead: readonly string[]): string | null;
  /** Writes the node's nodes.conf. Call it before `start`. */
  remember(nodesConf: string): void;
  start(): Promise<void>;
  calm(): void;
}

/** The redis.conf lines that turn a server into a cluster node. */
export function clusterLines({ busPort }: Member): readonly string[] {
  return ['cluster-enabled yes', `cluster-port ${busPort}`, 'repl-diskless-sync-delay 0'];
}

export abstract class TestCluster<N extends Member = Member> implements Cluster {
  abstract readonly nodes: readonly N[];
  protected readonly ids: readonly string[];
  private readonly primaries: number;
  private readonly listeners = new EventEmitter().setMaxListeners(0);
  /** Null until the first listener is added. */
  private watch: { lookout: Lookout; timer: Timer } | null = null;

  constructor(
    private readonly random: () => number,
    options: ClusterOptions,
  ) {
    this.primaries = options.primaries ?? 3;
    const count = this.primaries * (1 + (options.replicas ?? 0));
    const letter = (): string => Math.floor(random() * 16).toString(16);
    this.ids = Array.from({ length: count }, () => Array.from({ length: ID_LETTERS }, letter).join(''));
  }

  abstract advance(ms: number): Promise<void>;
  abstract partition(...groups: readonly (readonly ClusterNode[])[]): void;
  abstract cut(from: ClusterNode, to: ClusterNode): void;
  abstract heal(): void;
  /** The current time on the nodes' clock. */
  protected abstract nowMs(): number;
  /** Lets `ms` pass on that clock, then refreshes the state of the nodes. */
  protected abstract pass(ms: number): Promise<void>;
  /** Calls `poll` at an interval on that clock, and keeps the state of the nodes up to date. */
  protected abstract lookEvery(ms: number, look: () => void): Timer;

  /** Retries with other ports if another process takes one between the port check and a node's start. */
  async start(): Promise<void> {
    for (let tries = 1; ; tries++) {
      const failures = await this.begin();
      if (failures.length === 0) return awake(this.untilSettled(BORN_LOOK_MS));
      await this.close();
      if (tries === TRIES || !failures.every(isTaken)) throw failures[0];
    }
  }

  /** Starts all nodes on free ports. Returns the errors of the nodes that failed to start. */
  private async begin(): Promise<unknown[]> {
    const ports = await freePorts(2 * this.nodes.length, this.random);
    for (const node of this.nodes) [node.port = 0, node.busPort = 0] = ports.splice(0, 2);
    for (const node of this.nodes) node.remember(this.confOf(node));
    const starts = await Promise.allSettled(this.nodes.map((node) => node.start()));
    return starts.flatMap((start) => (start.status === 'rejected' ? [start.reason] : []));
  }

  private confOf(myself: N): string {
    return formatNodesConf({
      nodes: this.nodes.map((node, i) => this.savedNode(node, i, node === myself)),
      currentEpoch: this.primaries,
      lastVoteEpoch: 0,
      migrating: [],
      importing: [],
    });
  }

  private savedNode({ busPort, host, id, port }: N, i: number, myself: boolean): SavedNode {
    const mine = i % this.primaries;
    const isPrimary = i === mine;
    return {
      ...nodeWithoutLine(id),
      myself,
      address: { ip: host, port, busPort, plainPort: 0 },
      role: isPrimary ? 'primary' : 'replica',
      primaryId: isPrimary ? null : (this.nodes[mine]?.id ?? null),
      configEpoch: mine + 1,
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
    // A former owner may still claim the slot, so the highest config epoch wins.
    const owners = this.nodes.filter(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to));
    const [owner] = owners.sort((a, b) => b.epoch - a.epoch);
    if (owner === undefined) throw new TestError(`No running node serves slot ${slot}`);
    return owner;
  }

  replicasOf({ id }: ClusterNode): N[] {
    return this.nodes.filter((node) => node.role === 'replica' && node.primaryId === id);
  }

  protected known({ id }: ClusterNode): N {
    const node = this.nodes.find((each) => each.id === id);
    if (node === undefined) throw new TestError(`Node ${id} does not belong to this cluster`);
    return node;
  }

  async keys(): Promise<Map<string, KeyType>> {
    const shards = await Promise.all(this.awakePrimaries.map((node) => node.keys()));
    return new Map(shards.flatMap((keys) => [...keys]));
  }

  on<Name extends keyof ClusterEvents>(name: Name, listener: (event: ClusterEvents[Name]) => void): () => void {
    if (!EVENTS.includes(name)) throw new TestError(`Unknown event '${name}'. Use one of: ${EVENTS.join(', ')}`);
    this.watch ??= { lookout: new Lookout(this.nodes), timer: this.lookEvery(LOOK_EVERY_MS, () => this.tellNews()) };
    this.listeners.on(name, listener);
    return () => void this.listeners.off(name, listener);
  }

  /** Emits events only after the poll has finished, because a listener may cause further changes. */
  private tellNews(): void {
    const news: [string, unknown][] = [];
    this.watch?.lookout.look((...event) => void news.push(event));
    for (const event of news) this.listeners.emit(...event);
  }

  private endWatch(): void {
    this.watch?.timer.cancel();
    this.watch = null;
    this.listeners.removeAllListeners();
  }

  settle(): Promise<void> {
    return awake(this.untilSettled(LOOK_EVERY_MS));
  }

  private async untilSettled(lookEveryMs: number): Promise<void> {
    if (await this.comesTrue(() => this.isSettled, SETTLED_IN_MS, lookEveryMs)) return;
    throw new TestError(`The cluster did not settle in time\n${await this.explanation()}`);
  }

  async waitFor(wanted: Wanted, { withinMs = SETTLED_IN_MS } = {}): Promise<void> {
    const isState = wanted === 'ok' || wanted === 'fail';
    if (!isState && typeof wanted !== 'function') throw new TestError("waitFor() expects 'ok', 'fail' or a function");
    const allHaveIt = (): boolean =>
      this.awakeNodes.length > 0 && this.awakeNodes.every(({ state }) => state === wanted);
    if (await awake(this.comesTrue(isState ? allHaveIt : wanted, withinMs, LOOK_EVERY_MS))) return;
    throw new TestError(
      `Timed out after ${withinMs} ms waiting for ${isState ? 'state ' : ''}${wanted}\n${await this.explanation()}`,
    );
  }

  private async comesTrue(isSo: Exclude<Wanted, string>, withinMs: number, lookEveryMs: number): Promise<boolean> {
    const end = this.nowMs() + withinMs;
    let stepMs = 0;
    do {
      await this.pass(stepMs);
      this.tellNews();
      if (await isSo()) return true;
      stepMs = lookEveryMs;
    } while (this.nowMs() <= end);
    return false;
  }

  private get awakePrimaries(): N[] {
    return this.awakeNodes.filter(({ role }) => role === 'primary');
  }

  private get awakeNodes(): N[] {
    return this.nodes.filter(({ isAwake }) => isAwake);
  }

  private get isSettled(): boolean {
    const dead = this.nodes.filter(({ isAwake }) => !isAwake).map(({ id }) => id);
    const pictures = this.awakeNodes.map((node) => node.picture(dead));
    return pictures.length > 0 && pictures.every((picture) => picture !== null && picture === pictures[0]);
  }

  private async explanation(): Promise<string> {
    const { awakeNodes } = this;
    const said = await Promise.all(awakeNodes.map((node) => node.command('CLUSTER', 'EXPLAIN')));
    return awakeNodes.map((node, i) => `${node.url}: ${[said[i]].flat(9).join('\n')}`).join('\n');
  }

  async failover(replica: ClusterNode): Promise<void> {
    for (let waited = 0; waited === 0 || replica.role === 'replica'; waited += LOOK_EVERY_MS) {
      if (waited > SETTLED_IN_MS)
        throw new TestError(`The replica ${replica.url} was not promoted in time\n${await this.explanation()}`);
      if (waited % GIVEN_UP_MS === 0) await replica.command('CLUSTER', 'FAILOVER');
      await awake(this.pass(LOOK_EVERY_MS));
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
    this.endWatch();
    for (const node of this.nodes) node.calm();
    await Promise.all(this.awakePrimaries.map((node) => this.clearShard(node)));
  }

  /** Also waits until the reachable replicas are empty. */
  private async clearShard(primary: N): Promise<void> {
    await primary.clear();
    await primary.command('WAIT', this.replicasOf(primary).length, CLEARED_IN_MS);
  }

  async close(): Promise<void> {
    this.endWatch();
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
    batchSize: KEYS_AT_ONCE,
    timeoutMs: MIGRATE_TIMEOUT_MS,
  };
}

async function runMigration(migration: Migration<Buffer>, source: Member, target: ClusterNode): Promise<void> {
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
