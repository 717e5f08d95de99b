/**
 * A cluster whose nodes run in child processes. Their state is polled, so synchronous accessors such as `role` and
 * `primaryOf` return the result of the latest poll.
 */
import type { Timer } from '../../base/host.js';
import { fieldOf } from '../../tools/manager.js';
import type { ServerCommand } from '../../tools/launch.js';
import { formatRanges } from '../../tools/plan.js';
import { type NodeLine, parseView, type View } from '../../tools/topology.js';
import { pause } from '../../tools/wait.js';
import type { SlotRange } from '../../slots/slot-set.js';
import { clusterLines, type Member, TestCluster } from '../cluster.js';
import type { ClusterOptions, NodeState } from '../public.js';
import { notApart } from './refusal.js';
import { ProcessServer } from './server.js';

const QUESTIONS = [['CLUSTER', 'NODES'], ['CLUSTER', 'INFO'], ['INFO']];

class ProcessNode extends ProcessServer implements Member {
  busPort = 0;
  /** True while a poll waits for its replies. */
  isAsked = false;
  private view: View | null = null;
  private serves = false;
  private isWhole = false;

  constructor(
    readonly id: string,
    program: ServerCommand,
    options: ClusterOptions,
  ) {
    super(program, options.config === undefined ? {} : { config: options.config });
  }

  protected override get lines(): readonly string[] {
    return clusterLines(this);
  }

  remember(nodesConf: string): void {
    this.lay('nodes.conf', nodesConf);
  }

  /** Refreshes the node's view of the cluster. A paused node keeps its last view. */
  async look(): Promise<void> {
    if (!this.isRunning) this.view = null;
    if (!this.isAwake) return;
    this.isAsked = true;
    const said = await Promise.all(QUESTIONS.map((words) => this.life?.say(words))).catch(() => null);
    this.isAsked = false;
    if (said === null) return; // the node has just exited; the next poll will notice
    const [nodes = '', cluster = '', info = ''] = said.map(String);
    this.view = parseView(nodes);
    this.serves = fieldOf(cluster, 'cluster_state') === 'ok';
    this.isWhole = this.serves && fieldOf(info, 'master_link_status') !== 'down';
  }

  private get self(): NodeLine | null {
    return (this.isRunning && this.view?.lines.get(this.id)) || null;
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
    if (!this.isAwake) return 'down';
    return this.serves ? 'ok' : 'fail';
  }

  picture(dead: readonly string[]): string | null {
    if (this.view === null || !this.isWhole) return null;
    const lines = [...this.view.lines.values()];
    const isDeceived = lines.some(({ flags, id }) => dead.includes(id) && !flags.includes('fail'));
    return isDeceived ? null : lines.map(pictureOf).sort().join('\n');
  }
}

function pictureOf({ configEpoch, flags, id, primaryId, slots }: NodeLine): string {
  const health = flags.filter((flag) => flag.startsWith('fail'));
  return `${id} ${primaryId} ${health} ${slots.length > 0 ? configEpoch : ''} ${formatRanges(slots)}`;
}

export class ProcessCluster extends TestCluster<ProcessNode> {
  readonly nodes: readonly ProcessNode[];

  constructor(program: ServerCommand, options: ClusterOptions) {
    super(Math.random, options);
    this.nodes = this.ids.map((id) => new ProcessNode(id, program, options));
  }

  protected override nowMs(): number {
    return performance.now();
  }

  protected override async pass(ms: number): Promise<void> {
    await pause(ms);
    await Promise.all(this.nodes.map((node) => node.look()));
  }

  protected override lookEvery(ms: number, look: () => void): Timer {
    const timer = setInterval(() => {
      look();
      for (const node of this.nodes) if (!node.isAsked) void node.look(); // a paused node must not delay the others
    }, ms).unref();
    return { cancel: () => clearInterval(timer) };
  }

  override async advance(): Promise<void> {
    throw notApart('advance');
  }

  override partition(): void {
    throw notApart('partition');
  }

  override cut(): void {
    throw notApart('cut');
  }

  /** Does nothing, because `partition` and `cut` are not supported. */
  override heal(): void {}
}
