/**
 * A cluster of a test, wherever its nodes run.
 *
 * They need not be introduced: each begins with a nodes.conf that has all of them, as after a restart.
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
/** Time between two looks, and for all of them: a failover with the usual timeouts takes twenty seconds. */
const LOOK_EVERY_MS = 100;
/** The same while it begins: a primary serves after two seconds at the earliest. */
const BORN_LOOK_MS = 550;
const SETTLED_IN_MS = 60_000;
/** Nodes give up a failover by hand after five seconds, too few for a very busy machine: then it is repeated. */
const GIVEN_UP_MS = 6000;
/** Keys that are moved at once. */
const KEYS_AT_ONCE = 100;
const MIGRATE_TIMEOUT_MS = 60_000;
const CLEARED_IN_MS = 1000;

/** A node, wherever it runs, as its cluster needs it. */
export interface Member extends Claimant {
  port: number;
  busPort: number;
  readonly isAwake: boolean;
  readonly primaryId: string | null;
  rawCommand(...words: readonly Word[]): Promise<RawReply>;
  /** The cluster as it sees it; null while it does not serve, lacks the data of its primary, or takes a dead node for
   *  alive. */
  picture(dead: readonly string[]): string | null;
  /** Gives it its nodes.conf, before it starts. */
  remember(nodesConf: string): void;
  start(): Promise<void>;
  calm(): void;
}

/** Lines of redis.conf that make a node of a server. */
export function clusterLines({ busPort }: Member): readonly string[] {
  return ['cluster-enabled yes', `cluster-port ${busPort}`, 'repl-diskless-sync-delay 0'];
}

export abstract class TestCluster<N extends Member = Member> implements Cluster {
  abstract readonly nodes: readonly N[];
  /** Ids of the nodes. */
  protected readonly ids: readonly string[];
  private readonly primaries: number;
  private readonly listeners = new EventEmitter().setMaxListeners(0);
  /** Null until somebody listens. */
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
  /** The time in which the nodes live. */
  protected abstract nowMs(): number;
  /** Resolves when so much of it has passed, and it is known what the nodes are then. */
  protected abstract pass(ms: number): Promise<void>;
  /** Calls `look` again and again in that time, when it is known what the nodes are. */
  protected abstract lookEvery(ms: number, look: () => void): Timer;

  /** Between a look at the ports and the last node somebody may have taken one: then all begin at others. */
  async start(): Promise<void> {
    for (let tries = 1; ; tries++) {
      const failures = await this.begin();
      if (failures.length === 0) return awake(this.untilSettled(BORN_LOOK_MS));
      await this.close();
      if (tries === TRIES || !failures.every(isTaken)) throw failures[0];
    }
  }

  /** Starts all nodes at free ports, and returns why some did not. */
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

  // ── who is who ────────────────────────────────────────────────────────────

  get addresses(): { host: string; port: number }[] {
    return this.nodes.map(({ host, port }) => ({ host, port }));
  }

  get rootNodes(): { url: string }[] {
    return this.nodes.map(({ url }) => ({ url }));
  }

  primaryOf(key: string): N {
    const slot = slotOf(key);
    // Some may not know yet that they no longer have it.
    const owners = this.nodes.filter(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to));
    const [owner] = owners.sort((a, b) => b.epoch - a.epoch);
    if (owner === undefined) throw new TestError(`no running node serves slot ${slot}`);
    return owner;
  }

  replicasOf({ id }: ClusterNode): N[] {
    return this.nodes.filter((node) => node.role === 'replica' && node.primaryId === id);
  }

  protected known({ id }: ClusterNode): N {
    const node = this.nodes.find((each) => each.id === id);
    if (node === undefined) throw new TestError(`${id} is no node of this cluster`);
    return node;
  }

  // ── looking in ────────────────────────────────────────────────────────────

  async keys(): Promise<Map<string, KeyType>> {
    const shards = await Promise.all(this.awakePrimaries.map((node) => node.keys()));
    return new Map(shards.flatMap((keys) => [...keys]));
  }

  on<Name extends keyof ClusterEvents>(name: Name, listener: (event: ClusterEvents[Name]) => void): () => void {
    if (!EVENTS.includes(name)) throw new TestError(`there is no event '${name}', only ${EVENTS.join(', ')}`);
    this.watch ??= { lookout: new Lookout(this.nodes), timer: this.lookEvery(LOOK_EVERY_MS, () => this.tellNews()) };
    this.listeners.on(name, listener);
    return () => void this.listeners.off(name, listener);
  }

  /** Tells of changes when the look is over: a listener may cause the next ones. */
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

  // ── time ──────────────────────────────────────────────────────────────────

  settle(): Promise<void> {
    return awake(this.untilSettled(LOOK_EVERY_MS));
  }

  private async untilSettled(lookEveryMs: number): Promise<void> {
    if (await this.comesTrue(() => this.isSettled, SETTLED_IN_MS, lookEveryMs)) return;
    throw new TestError(`the cluster has not settled\n${await this.explanation()}`);
  }

  async waitFor(wanted: Wanted, { withinMs = SETTLED_IN_MS } = {}): Promise<void> {
    const isState = wanted === 'ok' || wanted === 'fail';
    if (!isState && typeof wanted !== 'function') throw new TestError("waitFor takes 'ok', 'fail' or a function");
    const allHaveIt = (): boolean =>
      this.awakeNodes.length > 0 && this.awakeNodes.every(({ state }) => state === wanted);
    if (await awake(this.comesTrue(isState ? allHaveIt : wanted, withinMs, LOOK_EVERY_MS))) return;
    throw new TestError(`not within ${withinMs} ms: ${isState ? 'state ' : ''}${wanted}\n${await this.explanation()}`);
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

  // ── trouble ───────────────────────────────────────────────────────────────

  async failover(replica: ClusterNode): Promise<void> {
    for (let waited = 0; waited === 0 || replica.role === 'replica'; waited += LOOK_EVERY_MS) {
      if (waited > SETTLED_IN_MS) throw new TestError(`${replica.url} has not taken over\n${await this.explanation()}`);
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

  // ── the end ───────────────────────────────────────────────────────────────

  fill(data: Data): Promise<void> {
    return fill(data, (key) => this.primaryOf(key));
  }

  async clear(): Promise<void> {
    this.endWatch();
    for (const node of this.nodes) node.calm();
    await Promise.all(this.awakePrimaries.map((node) => this.clearShard(node)));
  }

  /** Replicas are empty, too, when this is over, unless they cannot be reached. */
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
