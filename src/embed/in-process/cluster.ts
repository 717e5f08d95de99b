/**
 * A cluster inside the test process. Its nodes share only the process and a virtual clock, so the test can read their
 * state directly and partition the network between them.
 */
import type { Timer } from '../../base/host.js';
import { pictureOf } from '../../gossip/text/picture.js';
import type { RealHost } from '../../server/real-host.js';
import type { SlotRange } from '../../slots/slot-set.js';
import { clusterLines, type Member, TestCluster } from '../cluster.js';
import type { ClusterNode, ClusterOptions, NodeState } from '../public.js';
import { awake } from '../server.js';
import { EmbeddedServer } from './server.js';
import { Time } from './time.js';

/** The clock takes at least this many steps per node timeout, so that heartbeats arrive in time. */
const STEPS_A_TIMEOUT = 20;
/** The default of `cluster-node-timeout`. */
const NODE_TIMEOUT_MS = 15_000;

class EmbeddedNode extends EmbeddedServer implements Member {
  group = 0;
  /** Nodes that this node cannot reach even if they are in its partition. */
  readonly cutFrom = new Set<ClusterNode>();
  busPort = 0;

  constructor(
    readonly id: string,
    cluster: EmbeddedCluster,
    machine: RealHost,
    options: ClusterOptions,
  ) {
    const around = { machine, time: cluster.time, reaches: (port: number) => cluster.reaches(this, port) };
    super(around, options.config === undefined ? {} : { config: options.config });
  }

  protected override get lines(): readonly string[] {
    return clusterLines(this);
  }

  remember(nodesConf: string): void {
    this.files.write('nodes.conf', Buffer.from(nodesConf));
  }

  private get core() {
    return this.life?.node.membership?.cluster ?? null;
  }

  get role(): 'primary' | 'replica' {
    return this.core?.role === 'replica' ? 'replica' : 'primary';
  }

  get primaryId(): string | null {
    return this.core?.facts.table.me.primaryId ?? null;
  }

  get epoch(): number {
    return this.core?.facts.table.me.configEpoch ?? 0;
  }

  get slots(): readonly SlotRange[] {
    return this.role === 'primary' ? (this.core?.facts.slots.rangesOf(this.id) ?? []) : [];
  }

  get state(): NodeState {
    return (this.isAwake && this.core?.health.state) || 'down';
  }

  picture(dead: readonly string[]): string | null {
    const { life, core } = this;
    if (life === null || core === null) return null;
    if (this.role === 'replica' && !life.node.replication.isConnected) return null;
    const isDeceived = core.facts.table.all().some(({ health, id }) => health !== 'failed' && dead.includes(id));
    return isDeceived ? null : pictureOf(core);
  }
}

export class EmbeddedCluster extends TestCluster<EmbeddedNode> {
  readonly time: Time;
  readonly nodes: readonly EmbeddedNode[];

  constructor(machine: RealHost, options: ClusterOptions) {
    super(() => machine.random(), options);
    this.time = new Time(Number(options.config?.['cluster-node-timeout'] ?? NODE_TIMEOUT_MS) / STEPS_A_TIMEOUT);
    this.nodes = this.ids.map((id) => new EmbeddedNode(id, this, machine, options));
  }

  advance(ms: number): Promise<void> {
    return awake(this.time.advance(ms));
  }

  protected override nowMs(): number {
    return this.time.monotonicMs();
  }

  protected override pass(ms: number): Promise<void> {
    return this.time.advance(ms, 1);
  }

  protected override lookEvery(ms: number, look: () => void): Timer {
    return this.time.every(ms, look);
  }

  partition(...groups: readonly (readonly ClusterNode[])[]): void {
    for (const node of this.nodes) {
      node.group = 0;
      node.cutFrom.clear();
    }
    for (const [i, group] of groups.entries()) for (const node of group) this.known(node).group = i + 1;
    for (const node of this.nodes) node.networkChanged();
  }

  cut(from: ClusterNode, to: ClusterNode): void {
    this.known(from).cutFrom.add(to);
    this.known(from).networkChanged();
  }

  heal(): void {
    this.partition();
  }

  reaches(from: EmbeddedNode, port: number): boolean {
    const to = this.nodes.find((node) => node.port === port || node.busPort === port);
    return to !== undefined && to.group === from.group && !from.cutFrom.has(to);
  }
}
