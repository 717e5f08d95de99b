/**
 * A cluster inside the test process. Its nodes share only the process and a virtual clock, so the test can read their
 * state directly and partition the network between them.
 */
import { type Fields, parseInfo } from '../../parsers/info.js';
import type { Timer } from '../../base/host.js';
import { configFingerprint } from '../../gossip/text/fingerprint.js';
import type { RealHost } from '../../server/real-host.js';
import type { SlotRange } from '../../slots/slot-set.js';
import type { Transport, TransportEvents } from '../../client/client-host.js';
import { TestCluster } from '../cluster.js';
import type { TestClusterNode } from '../cluster-node.js';
import type { CommandArgs } from '../connection.js';
import { nodeOptionsOf } from '../options.js';
import type { BufferReply, ClusterOptions, Data, KeyType, NodeState, Reply, ServerOptions } from '../public.js';
import { type LastingFault, undisturbedBy } from './lasting-fault.js';
import { EmbeddedServer } from './server.js';
import { VirtualClock } from './virtual-clock.js';

/** The virtual clock advances in at least this many steps per node timeout, so that heartbeats arrive in time. */
const STEPS_PER_NODE_TIMEOUT = 20;
/** The default value of `cluster-node-timeout`. */
const NODE_TIMEOUT_MS = 15_000;

export class EmbeddedNode extends EmbeddedServer implements TestClusterNode {
  override readonly kind = 'cluster';
  readonly adminPassword = null;

  constructor(
    readonly id: string,
    cluster: EmbeddedCluster,
    realHost: RealHost,
    options: ClusterOptions,
  ) {
    super({ realHost, cluster, clock: cluster.clock }, nodeOptionsOf(options));
  }

  writeNodesConf(nodesConf: string): void {
    this.files.write('nodes.conf', Buffer.from(nodesConf));
  }

  private get core() {
    return this.instance?.node.membership?.cluster ?? null;
  }

  get role(): 'primary' | 'replica' {
    return this.core?.role === 'replica' ? 'replica' : 'primary';
  }

  get primaryId(): string | null {
    return this.core?.view.table.me.primaryId ?? null;
  }

  get epoch(): number {
    return this.core?.view.table.me.configEpoch ?? 0;
  }

  get slots(): readonly SlotRange[] {
    return this.role === 'primary' ? (this.core?.view.slots.rangesOf(this.id) ?? []) : [];
  }

  get state(): NodeState {
    return (this.isActive && this.core?.health.state) || 'down';
  }

  get replicationInfo(): Fields {
    return parseInfo(this.instance?.node.server.info(['replication']) ?? '');
  }

  get unlistedReplicas(): string[] {
    const known = this.core?.view.table.all() ?? [];
    return known.filter(({ role, replOffset }) => role === 'replica' && replOffset === 0).map(({ id }) => id);
  }

  get imports(): TestClusterNode['imports'] {
    return this.core?.moves.imports().map((move) => ({ slot: move.slot, peerId: move.with })) ?? [];
  }

  dialAsAdmin(events: TransportEvents): Transport {
    return this.running.dialAsAdmin(events);
  }

  knows(id: string): boolean {
    return Boolean(this.core?.view.table.get(id));
  }

  hasLinkTo(id: string): boolean {
    return (this.core?.view.table.get(id)?.link ?? null) !== null;
  }

  hasMarkedFailed(id: string): boolean {
    return this.core?.view.table.get(id)?.health === 'failed';
  }

  clusterView(downIds: readonly string[]): string | null {
    const { instance, core } = this;
    if (instance === null || core === null) return null;
    if (this.role === 'replica' && !instance.node.replication.isConnected) return null;
    if (core.view.doubt !== null) return null; // held commands would wait for a clock that may stand still
    const missesFailure = core.view.table.all().some(({ health, id }) => health !== 'failed' && downIds.includes(id));
    return missesFailure ? null : configFingerprint(core);
  }
}

export class EmbeddedCluster extends TestCluster<EmbeddedNode> {
  readonly clock: VirtualClock;
  protected override readonly hasVirtualClock = true;
  lastingFault: LastingFault | null = null;

  constructor(
    private readonly realHost: RealHost,
    options: ClusterOptions,
  ) {
    super(() => realHost.random(), options);
    this.clock = new VirtualClock(
      (this.configuredNodeTimeoutMs ?? NODE_TIMEOUT_MS) / STEPS_PER_NODE_TIMEOUT,
      options.clock,
    );
  }

  get configuredNodeTimeoutMs(): number | null {
    const value = this.options.config?.['cluster-node-timeout'];
    return value === undefined ? null : Number(value);
  }

  override command(...args: CommandArgs): Promise<Reply> {
    return undisturbedBy(this.lastingFault, () => super.command(...args));
  }

  override commandBuffer(...args: CommandArgs): Promise<BufferReply> {
    return undisturbedBy(this.lastingFault, () => super.commandBuffer(...args));
  }

  override commandAll(...args: CommandArgs): Promise<Reply[]> {
    return undisturbedBy(this.lastingFault, () => super.commandAll(...args));
  }

  override keys(): Promise<Map<string, KeyType>> {
    return undisturbedBy(this.lastingFault, () => super.keys());
  }

  override fill(data: Data): Promise<void> {
    return undisturbedBy(this.lastingFault, () => super.fill(data));
  }

  protected override createNode(id: string): EmbeddedNode {
    return new EmbeddedNode(id, this, this.realHost, this.options);
  }

  protected override createServer(options: ServerOptions): EmbeddedServer {
    return new EmbeddedServer({ realHost: this.realHost, clock: this.clock }, options);
  }

  protected override advanceClock(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }

  protected override nowMs(): number {
    return this.clock.monotonicMs();
  }

  protected override elapse(ms: number): Promise<void> {
    return this.clock.advance(ms, 1);
  }

  protected override pollEvery(ms: number, poll: () => void): Timer {
    return this.clock.every(ms, poll);
  }
}
