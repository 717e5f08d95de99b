/**
 * Watches the shard records and copy IDs of all nodes. It checks the invariants that fail before a client can notice,
 * and reports the protocol's steps so that faults can be aimed at them.
 */
import type { CopyId, Position, ShardId, ShardRecord } from '../../gossip/durable/record.js';
import type { DurableState } from '../../gossip/durable/state.js';
import { formatRanges, type SlotRange } from '../../slots/slot-set.js';
import { readDirectly } from '../invariants/read-directly.js';
import type { Instance } from '../simulation/instance.js';
import type { Machine, RunningMachine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import type { KeyHistory } from './history.js';
import { INVARIANTS } from './invariants.js';
import type { Persistence } from './setting.js';
import { Takeovers } from './takeovers.js';

export const HANDOFF_STEPS = ['requested', 'offered', 'received', 'given'] as const;
export const SHARD_STEPS = ['voted', 'elected', 'listed', 'unlisted', 'voters', 'committed', 'copy'] as const;
export type ProtocolStep = (typeof HANDOFF_STEPS)[number] | (typeof SHARD_STEPS)[number];

export const stateOf = ({ node }: Machine): DurableState | null => node?.membership?.cluster.view.durable ?? null;
export const comparePositions = (a: Position, b: Position): number => a.term - b.term || a.version - b.version;
export const covers = (ranges: readonly SlotRange[], slot: number): boolean =>
  ranges.some(({ from, to }) => from <= slot && slot <= to);

interface Seen {
  record: ShardRecord | undefined;
  promised: number | undefined;
  copy: CopyId | null;
  handoffs: number;
}

export class Observer implements Watcher {
  /** The newest record of each shard that its leader has committed. */
  readonly committed = new Map<ShardId, ShardRecord>();
  /** The node ID of each machine that has one, even while it is down. */
  readonly ids = new Map<Machine, string>();
  /** The copy IDs with which stopped machines must return. */
  readonly savedCopies = new Map<Machine, CopyId>();
  readonly counts = { elections: 0, handoffs: 0 };
  readonly takeovers = new Takeovers();
  /** True once the cluster has recovered from its takeovers. Until then, two leaders of such a shard can serve. */
  hasRecovered = false;
  onStep: (step: ProtocolStep, machine: Machine) => void = () => {};
  private readonly seen = new Map<Machine, Seen>();
  /** The process that has led each term of each shard. */
  private readonly leaders = new Map<string, Instance | null>();
  private readonly written = new Set<string>();
  private isCheckDue = false;

  constructor(
    private readonly sim: Simulation,
    private readonly histories: readonly KeyHistory[],
    private readonly persistence: Persistence,
  ) {
    sim.watchers.push(this);
  }

  /** The shards that own slots. */
  get shards(): ShardRecord[] {
    return [...this.committed.values()].filter(({ slots }) => slots.length > 0);
  }

  /** The running machines with a copy that the record lists. */
  holdersOf({ inSync }: ShardRecord): RunningMachine[] {
    return this.sim.running.filter((machine) => inSync.some(({ copy }) => copy === stateOf(machine)?.copy));
  }

  stepped(machine: Machine): void {
    const state = stateOf(machine)!;
    const { own, copy, leadership } = state;
    const before = this.seen.get(machine);
    const handoffs = leadership?.handoffs.size ?? 0;
    this.seen.set(machine, { record: own?.record, promised: own?.promised, copy, handoffs });
    this.ids.set(machine, state.cluster.me.id);
    if (copy !== null && copy !== before?.copy) this.onCopy(machine, copy);
    if (own === undefined) return;
    if (own.promised !== before?.promised && own.promised > own.record.term) this.onStep('voted', machine);
    if (handoffs > (before?.handoffs ?? 0)) this.onStep('requested', machine);
    if (leadership !== null && own.record !== before?.record) this.onWritten(machine, own.record, before?.record);
    // A sole voter's record is committed only after the fsync that follows this step.
    if (own.committed !== null && own.committed.voters.length > 1) this.onCommitted(machine, own.committed);
  }

  ran(machine: Machine): void {
    const committed = stateOf(machine)?.own?.committed;
    if (committed) this.onCommitted(machine, committed);
    if (!this.isCheckDue) return;
    this.isCheckDue = false;
    for (const history of this.histories) this.checkCopies(history);
  }

  died(machine: Machine, { node }: Instance, reason: string): void {
    const copy = node?.durable?.state.copy;
    // A shutdown on a full disk counts as a crash.
    const isClean = reason === 'exit 0' && !machine.disk.lacksSpace;
    const isSaved = this.persistence === 'always' || (this.persistence !== 'none' && isClean);
    const isListed = this.shards.some(({ inSync }) => inSync.some((each) => each.copy === copy));
    if (copy && isSaved && isListed) this.savedCopies.set(machine, copy);
    else if (this.persistence !== 'always') this.savedCopies.delete(machine);
    this.seen.delete(machine);
  }

  checkCopies({ key, slot, confirmed }: KeyHistory): void {
    if (!this.hasRecovered && this.takeovers.affectsSlot(slot)) return;
    const [owner, rival] = this.shards.filter(({ slots }) => covers(slots, slot));
    if (rival !== undefined) this.sim.violate(INVARIANTS.records, `two shards own slot ${slot}`);
    for (const { name, node } of owner === undefined ? [] : this.holdersOf(owner)) {
      const length = readDirectly(node, key)?.length ?? 0;
      if (length < confirmed)
        this.sim.violate(INVARIANTS.copies, `${name} has ${length} bytes of ${key}, and a reply showed ${confirmed}`);
    }
  }

  private onCopy(machine: Machine, copy: CopyId): void {
    if ((this.savedCopies.get(machine) ?? copy) !== copy)
      this.sim.violate(INVARIANTS.restarts, `${machine.name} has lost its copy ID`);
    this.savedCopies.delete(machine);
    this.isCheckDue = true;
    this.onStep('copy', machine);
  }

  private onWritten(machine: Machine, record: ShardRecord, base: ShardRecord | undefined): void {
    const { sim } = this;
    const name = `${record.shard} ${record.term}.${record.version} ${record.primary}`;
    if (record.primary !== this.ids.get(machine) && this.written.has(name)) return; // stored for another leader
    this.written.add(name);
    if (sim.trace.isEnabled) sim.trace.note(`${machine.name} writes ${describeRecord(record)}`);
    this.takeovers.onRecord(record);
    const isChecked = this.hasRecovered || !this.takeovers.affectsShard(record.shard);
    const term = `term ${record.term} of ${record.shard}`;
    if (isChecked && (this.leaders.get(term) ?? machine.instance) !== machine.instance)
      sim.violate(INVARIANTS.records, `${machine.name} is the second leader of ${term}`);
    if (isChecked && record.voters.length > 1) this.leaders.set(term, machine.instance);
    if (base === undefined) return;
    const last = this.committed.get(record.shard) ?? base;
    if (isChecked && record.term > last.term && comparePositions(base, last) < 0)
      sim.violate(INVARIANTS.records, `${machine.name} has won ${term} without ${describeRecord(last)}`);
    this.onStep(stepBetween(base, record), machine);
  }

  private onCommitted(machine: Machine, record: ShardRecord): void {
    const last = this.committed.get(record.shard);
    if (last !== undefined && comparePositions(record, last) <= 0) return;
    this.committed.set(record.shard, record);
    this.sim.trace.note(`${machine.name} commits record ${record.term}.${record.version}`);
    const step = last && stepBetween(last, record);
    if (step === 'elected') this.counts.elections++;
    if (step === 'given') this.counts.handoffs++;
    this.isCheckDue = true;
    this.onStep('committed', machine);
  }
}

function stepBetween(before: ShardRecord, after: ShardRecord): ProtocolStep {
  if (after.term > before.term) return 'elected';
  if (after.inSync.length > before.inSync.length) return 'listed';
  if (after.inSync.length < before.inSync.length) return 'unlisted';
  if (after.voters.length !== before.voters.length) return 'voters';
  return after.transfers.find((each) => !before.transfers.includes(each))?.state ?? 'committed';
}

function describeRecord({ term, version, inSync, voters, transfers }: ShardRecord): string {
  return [
    `record ${term}.${version}: in sync ${inSync.map(({ node }) => node).join(' ')}`,
    `${voters.length} voters`,
    ...transfers.map(({ state, slots }) => `${state} ${formatRanges(slots)}`),
  ].join(', ');
}
