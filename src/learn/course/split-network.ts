/**
 * A partition made of suspended processes, and its timeline.
 *
 * The sides run in turns. To the running side, the other is silent. The kernel keeps the packets for a suspended node,
 * which reads them when it resumes, so a partition delays packets and drops none.
 */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import type { NodeProcess } from './node-process.js';
import type { Finding, Session } from './session.js';

/** Six nodes format their slots for each look, so the usual rate of polling would slow a small machine down. */
const LOOK_PAUSE_MS = 100;
const NO_FAIL = 'every FAIL cleared';

/** CLUSTER NODES of each running node. */
export type Views = ReadonlyMap<NodeProcess, readonly NodeLine[]>;

export class SplitNetwork {
  private running: readonly NodeProcess[];
  /** What each node has last said, by node and subject. */
  private readonly statements = new Map<string, string>();

  /** The timeline follows the owner of `slot`. */
  constructor(
    private readonly session: Session,
    readonly nodes: readonly NodeProcess[],
    readonly slot: number,
  ) {
    this.running = nodes;
    for (const node of nodes) node.prepareSuspension();
  }

  /** Suspends before it resumes, so that the two sides never run together. */
  runOnly(side: readonly NodeProcess[]): void {
    const cutOff = this.nodes.filter((node) => !side.includes(node));
    for (const node of cutOff) node.setSuspended(true);
    for (const node of side) node.setSuspended(false);
    this.running = this.nodes.filter((node) => side.includes(node));
    const split = `Running: ${namesOf(this.running)}. Cut off: ${namesOf(cutOff)}.`;
    this.note(cutOff.length === 0 ? 'The network heals.' : split);
  }

  cutOff(...nodes: NodeProcess[]): void {
    this.runOnly(this.nodes.filter((node) => !nodes.includes(node)));
  }

  heal(): void {
    this.runOnly(this.nodes);
  }

  note(event: string): void {
    const seconds = this.session.trace.seconds.toFixed(1).padStart(5);
    this.session.timeline.push(`${seconds} s  ${event}`);
    this.session.trace.record(event);
  }

  /** Asks the running nodes for their views, and adds what has changed to the timeline. */
  async look(): Promise<Views> {
    const views = new Map<NodeProcess, NodeLine[]>();
    for (const node of this.running) views.set(node, await node.view());
    const news = new Map<string, NodeProcess[]>();
    for (const [node, view] of views)
      for (const [subject, statement] of Object.entries(this.describe(node, view))) {
        const key = `${node.name} ${subject}`;
        if (statement !== (this.statements.get(key) ?? NO_FAIL))
          news.set(statement, [...(news.get(statement) ?? []), node]);
        this.statements.set(key, statement);
      }
    for (const [statement, nodes] of news) this.note(`  ${namesOf(nodes)}: ${statement}`);
    return views;
  }

  async eventually(holds: (views: Views) => Finding | Promise<Finding>, protocolMs: number): Promise<void> {
    await this.session.eventually(async () => {
      const finding = await holds(await this.look());
      if (finding !== true) await this.session.pause(LOOK_PAUSE_MS);
      return finding;
    }, protocolMs);
  }

  /** Looks until `ms` have passed, and once more. Load can hide a violation, but cannot cause one. */
  async throughout(ms: number, holds: (views: Views) => Finding | Promise<Finding>): Promise<void> {
    const endsAt = performance.now() + ms;
    for (let isLast = false; !isLast; ) {
      await this.session.pause(LOOK_PAUSE_MS);
      isLast = performance.now() >= endsAt;
      this.session.check(await holds(await this.look()));
    }
  }

  ownerIn(view: readonly NodeLine[]): NodeLine | undefined {
    return view.find(({ slots }) => slots.some(({ from, to }) => from <= this.slot && this.slot <= to));
  }

  nameOf(line: { readonly id: string } | undefined): string {
    return line ? this.session.trace.nameOf(line.id) : 'no node';
  }

  private describe(node: NodeProcess, view: readonly NodeLine[]): Record<string, string> {
    const primaryId = view.find(({ id }) => id === node.id)?.primaryId;
    const owner = this.ownerIn(view);
    const claim =
      owner?.id === node.id ? `claims slot ${this.slot}` : `gives slot ${this.slot} to ${this.nameOf(owner)}`;
    const failed = view.filter(({ flags }) => flags.includes('fail')).map((line) => this.nameOf(line));
    return {
      role: primaryId ? `replica of ${this.nameOf({ id: primaryId })}` : 'primary',
      owner: owner ? `${claim}, config epoch ${owner.configEpoch}` : `waiting for a claim of slot ${this.slot}`,
      failed: failed.length === 0 ? NO_FAIL : `FAIL for ${failed.sort().join(', ')}`,
    };
  }
}

function namesOf(nodes: readonly NodeProcess[]): string {
  return nodes.map(({ name }) => name).join(', ');
}
