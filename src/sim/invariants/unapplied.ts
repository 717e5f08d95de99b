/**
 * Invariant 41: a replica stops replicating at a write that it cannot apply. Only a full sync advances the replica's
 * offset past that write, and the replica cannot win an election before that sync.
 */
import type { Effect } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import type { History } from '../../replication/history.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

const INVARIANT = '41: no write is skipped';

interface UnknownWrite {
  readonly replicationId: string;
  readonly endOffset: number;
}

export class SkippedWriteWatcher implements Watcher {
  private readonly writes: UnknownWrite[] = [];
  /**
   * Replicas that have received an unsupported write command since their last full sync. The set is derived from log
   * lines, so that it does not depend on the state under test.
   */
  private readonly incomplete = new Set<Machine>();
  private readonly forced = new Set<Machine>();

  constructor(private readonly sim: Simulation) {}

  replicatedUnknownWrite({ replication: { history } }: Node): void {
    this.writes.push({ replicationId: history.id, endOffset: history.offset });
  }

  booted(machine: Machine): void {
    this.incomplete.delete(machine);
  }

  logged(machine: Machine, _level: string, text: string): void {
    if (this.writes.length === 0) return;
    // A replica refuses SETSLOT if its view of the other node's role lags. That command changes no data.
    if (text.startsWith('== CRITICAL == This replica') && !text.endsWith("'cluster|setslot'"))
      this.incomplete.add(machine);
    else if (text.endsWith('sync: Finished with success')) this.incomplete.delete(machine);
  }

  stepped(machine: Machine, event: { readonly kind: string }, effects: readonly Effect[]): void {
    if (this.writes.length === 0) return;
    const isPromoted = effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary');
    const isByOperator = event.kind === 'AdminCommand' || this.forced.has(machine);
    if (isPromoted && this.incomplete.delete(machine) && !isByOperator)
      this.sim.violate(INVARIANT, `${machine.name} is elected without a write that it could not apply`);
    if (machine.node?.membership?.cluster.view.manualFailover?.agreed) this.forced.add(machine);
    else this.forced.delete(machine);
  }

  ran({ node, name }: Machine): void {
    const stream = node?.replication.primaryLink.stream ?? null;
    if (node === null || stream === null) return;
    const { history } = node.replication;
    for (const write of this.writes)
      if (stream.startOffset < write.endOffset && contains(history, write))
        this.sim.violate(INVARIANT, `${name} is at ${history.offset}, past the write that ends at ${write.endOffset}`);
  }
}

function contains(history: History, { replicationId, endOffset }: UnknownWrite): boolean {
  if (history.id === replicationId) return endOffset <= history.offset;
  return history.secondId === replicationId && endOffset < history.secondOffset;
}
