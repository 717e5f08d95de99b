/**
 * A cluster whose nodes run in child processes. Their state is polled, so synchronous accessors such as `role` and
 * `primaryOf` return the result of the latest poll.
 */
import type { ServerCommand } from '../../deploy/spawn.js';
import type { Timer } from '../../base/host.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { fieldOf, type Fields, parseInfo } from '../../parsers/info.js';
import { unlistedReplicasIn } from '../../parsers/listed-replicas.js';
import { realInterval, realMonotonicMs } from '../../server/real-timers.js';
import { REAL_HOST, type Transport, type TransportEvents } from '../../client/client-host.js';
import { formatRanges } from '../../slots/role-plan.js';
import { parseView, type View } from '../../parsers/topology.js';
import { pause, within } from '../../system/wait.js';
import type { SlotRange } from '../../slots/slot-set.js';
import { TestCluster } from '../cluster.js';
import type { TestClusterNode } from '../cluster-node.js';
import { executeAll } from '../connection.js';
import { nodeOptionsOf } from '../options.js';
import type { ClusterOptions, NodeState, ServerOptions } from '../public.js';
import type { Announced } from '../server.js';
import { unsupportedError } from './unsupported.js';
import { ProcessServer } from './server.js';

const POLL_COMMANDS = [['CLUSTER', 'NODES'], ['CLUSTER', 'INFO'], ['INFO'], ['CLUSTER', 'SLOTS']];
const PAUSE_CHECK_MS = 100;

class ProcessNode extends ProcessServer implements TestClusterNode {
  override readonly kind = 'cluster';
  /** True while a poll is in progress. */
  isPolling = false;
  replicationInfo: Fields = new Map();
  unlistedReplicas: readonly string[] = [];
  private view: View | null = null;
  private serves = false;
  private isReady = false;

  constructor(
    readonly id: string,
    program: ServerCommand,
    options: ClusterOptions,
  ) {
    super(program, nodeOptionsOf(options));
  }

  writeNodesConf(nodesConf: string): void {
    this.writeFile('nodes.conf', Buffer.from(nodesConf));
  }

  /** Refreshes the cached cluster state from the node. A paused node is not queried and keeps its cached state. */
  async poll(): Promise<void> {
    if (!this.isRunning) this.view = null;
    if (!this.isActive) return;
    this.isPolling = true;
    const replies = await executeAll(this.running.poller, POLL_COMMANDS).catch(() => null);
    this.isPolling = false;
    if (replies === null) return; // the node has just exited; the next poll will notice
    const [nodes = '', cluster = '', info = ''] = replies.map(String);
    this.view = parseView(nodes);
    this.unlistedReplicas = unlistedReplicasIn(this.view.lines, replies.at(-1));
    this.serves = fieldOf(cluster, 'cluster_state') === 'ok';
    this.replicationInfo = parseInfo(info);
    this.isReady = this.serves && this.replicationInfo.get('master_link_status') !== 'down';
  }

  /** Like `poll`, but does not wait for a node that is paused in the meantime. */
  async refresh(): Promise<void> {
    const polled = this.poll().then(() => true);
    while ((await within(PAUSE_CHECK_MS, polled)) === null && this.isActive);
  }

  get imports(): TestClusterNode['imports'] {
    return this.self?.moves.filter(({ way }) => way === 'from') ?? [];
  }

  get adminPassword(): string | null {
    return this.instance?.login?.password ?? null;
  }

  dialAsAdmin(events: TransportEvents): Transport {
    return REAL_HOST.dial({ host: this.host, port: this.port }, this.running.login?.tls ?? null, events);
  }

  knows(id: string): boolean {
    return this.view?.lines.has(id) ?? false;
  }

  private get self(): NodeLine | null {
    return (this.isRunning && this.view?.lines.get(this.id)) || null;
  }

  protected override get announced(): Announced {
    const { self } = this;
    return self === null ? super.announced : { clientPorts: [self.port], busPort: self.busPort };
  }

  get role(): 'primary' | 'replica' {
    return this.self?.role ?? 'primary';
  }

  get primaryId(): string | null {
    return this.self?.primaryId ?? null;
  }

  get epoch(): number {
    return this.self?.configEpoch ?? 0;
  }

  get slots(): readonly SlotRange[] {
    return this.role === 'primary' ? (this.self?.slots ?? []) : [];
  }

  get state(): NodeState {
    if (!this.isActive) return 'down';
    return this.serves ? 'ok' : 'fail';
  }

  hasLinkTo(id: string): boolean {
    return this.view?.lines.get(id)?.linked ?? false;
  }

  clusterView(downIds: readonly string[]): string | null {
    if (this.view === null || !this.isReady) return null;
    const lines = [...this.view.lines.values()];
    const missesFailure = lines.some(({ flags, id }) => downIds.includes(id) && !flags.includes('fail'));
    return missesFailure ? null : lines.map(summarize).sort().join('\n');
  }
}

function summarize({ configEpoch, flags, id, primaryId, slots }: NodeLine): string {
  const health = flags.filter((flag) => flag.startsWith('fail'));
  return `${id} ${primaryId} ${health} ${slots.length > 0 ? configEpoch : ''} ${formatRanges(slots)}`;
}

export class ProcessCluster extends TestCluster<ProcessNode> {
  protected override readonly clock = { advancedMs: 0 };
  protected override readonly hasVirtualClock = false;

  constructor(
    private readonly program: ServerCommand,
    options: ClusterOptions,
  ) {
    super(Math.random, options);
  }

  protected override createNode(id: string): ProcessNode {
    return new ProcessNode(id, this.program, this.options);
  }

  protected override createServer(options: ServerOptions): ProcessServer {
    return new ProcessServer(this.program, options);
  }

  protected override nowMs(): number {
    return realMonotonicMs();
  }

  protected override async elapse(ms: number): Promise<void> {
    await pause(ms);
    await Promise.all(this.nodes.map((node) => node.refresh()));
  }

  protected override pollEvery(ms: number, poll: () => void): Timer {
    return realInterval(ms, () => {
      poll();
      // not awaited, so a paused node cannot delay the others
      for (const node of this.nodes) if (!node.isPolling) void node.poll();
    });
  }

  protected override async advanceClock(): Promise<void> {
    throw unsupportedError('advance');
  }
}
