/**
 * Checks invariants after each step of a node's cluster core.
 *
 * `CoreWatcher` keeps a snapshot of each node's state. An invariant compares the snapshot from before the step with the
 * event and the state after it.
 */
import type { ClusterState } from '../../gossip/cluster-state.js';
import type { Health, Node, NodeId, Role } from '../../gossip/node-table.js';
import type { Packet } from '../../gossip/bus/packet-codec.js';
import type { Effect, Event } from '../../gossip/step.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';

/** A copy of one entry in a node's table of known nodes. `isSameEntry` must compare every field. */
export interface NodeEntry {
  readonly role: Role;
  readonly primaryId: NodeId | null;
  readonly configEpoch: number;
  readonly heardEpoch: number;
  readonly health: Health;
  readonly failedAt: number;
  readonly inHandshake: boolean;
}

export interface StateSnapshot {
  readonly myId: NodeId;
  readonly currentEpoch: number;
  readonly lastVoteEpoch: number;
  readonly nodes: ReadonlyMap<NodeId, NodeEntry>;
  readonly slotsVersion: number;
  readonly owners: (NodeId | null)[];
  readonly abandoned: ReadonlySet<number>;
  readonly importing: ReadonlySet<number>;
}

export interface CoreStep {
  readonly sim: Simulation;
  readonly machine: Machine;
  readonly event: Event;
  readonly effects: readonly Effect[];
  readonly before: StateSnapshot;
  readonly after: Readonly<ClusterState>;
  readonly nodeTimeoutMs: number;
  /** The slots whose owner changed in this step. */
  readonly changes: readonly SlotChange[];
}

export interface SlotChange {
  readonly slot: number;
  readonly from: NodeId | null;
  readonly to: NodeId | null;
}

const NO_CHANGES: readonly SlotChange[] = [];

/** Returns a description of the violation, or null if the step is valid. */
export type StepInvariant = (step: CoreStep) => string | null;

const NO_SLOTS: ReadonlySet<number> = new Set();

export class CoreWatcher implements Watcher {
  private readonly snapshots = new Map<Machine, StateSnapshot>();

  constructor(
    private readonly sim: Simulation,
    private readonly invariants: readonly (readonly [name: string, check: StepInvariant])[],
    private readonly nodeTimeoutMs: number,
  ) {}

  booted(machine: Machine): void {
    const view = machine.node?.membership?.cluster.view;
    if (view !== undefined) this.snapshots.set(machine, takeSnapshot(view, null));
  }

  stepped(machine: Machine, event: Event, effects: readonly Effect[]): void {
    const after = machine.node?.membership?.cluster.view;
    const before = this.snapshots.get(machine);
    if (after === undefined || before === undefined) return;
    const { sim, nodeTimeoutMs } = this;
    const changes = before.slotsVersion === after.slots.version ? NO_CHANGES : changesOf(before, after);
    const step: CoreStep = { sim, machine, event, effects, before, after, nodeTimeoutMs, changes };
    for (const [name, invariant] of this.invariants) {
      const what = invariant(step);
      if (what !== null) sim.violate(name, `${machine.name}, on ${describeEvent(event)}: ${what}`);
    }
    for (const { slot, to } of changes) before.owners[slot] = to; // the next snapshot reuses this array
    this.snapshots.set(machine, takeSnapshot(after, before));
  }
}

function takeSnapshot(view: Readonly<ClusterState>, before: StateSnapshot | null): StateSnapshot {
  const all = view.table.all();
  const isSame = before !== null && hasSameNodes(before, all);
  const nodes = isSame ? before.nodes : new Map(all.map((node) => [node.id, entryOf(node)]));
  const { version } = view.slots;
  return {
    myId: view.me.id,
    currentEpoch: view.currentEpoch,
    lastVoteEpoch: view.lastVoteEpoch,
    nodes,
    slotsVersion: version,
    owners: before?.owners ?? ownersOf(view),
    abandoned: view.abandoned.size === 0 ? NO_SLOTS : new Set(view.abandoned),
    importing: view.moves.isEmpty ? NO_SLOTS : importingOf(view),
  };
}

function entryOf({ role, primaryId, configEpoch, heardEpoch, health, failedAt, inHandshake }: Node): NodeEntry {
  return { role, primaryId, configEpoch, heardEpoch, health, failedAt, inHandshake };
}

/** Most steps change no entry, and comparing the entries is much cheaper than copying them. */
function hasSameNodes({ nodes }: StateSnapshot, all: readonly Node[]): boolean {
  return nodes.size === all.length && all.every((node) => isSameEntry(nodes.get(node.id), node));
}

function isSameEntry(entry: NodeEntry | undefined, node: Node): boolean {
  return (
    entry !== undefined &&
    entry.role === node.role &&
    entry.primaryId === node.primaryId &&
    entry.configEpoch === node.configEpoch &&
    entry.heardEpoch === node.heardEpoch &&
    entry.health === node.health &&
    entry.failedAt === node.failedAt &&
    entry.inHandshake === node.inHandshake
  );
}

function ownersOf(view: Readonly<ClusterState>): (NodeId | null)[] {
  const owners = new Array<NodeId | null>(SLOT_COUNT).fill(null);
  for (const id of view.slots.holders)
    for (const { from, to } of view.slots.rangesOf(id)) owners.fill(id, from, to + 1);
  return owners;
}

function changesOf(before: StateSnapshot, { slots }: Readonly<ClusterState>): SlotChange[] {
  const changes: SlotChange[] = [];
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const from = before.owners[slot] ?? null;
    const to = slots.ownerOf(slot);
    if (from !== to) changes.push({ slot, from, to });
  }
  return changes;
}

function importingOf(view: Readonly<ClusterState>): Set<number> {
  return new Set(view.moves.imports().map(({ slot }) => slot));
}

// ── helpers for invariants ──────────────────────────────────────────────────

/** Returns the packet that caused the step, or null for other events. */
export function packetOf({ event }: CoreStep): Packet | null {
  return event.kind === 'Received' ? event.packet : null;
}

export function isHeartbeat(packet: Packet): boolean {
  return packet.type === 'PING' || packet.type === 'PONG' || packet.type === 'MEET';
}

export function isPromotion({ effects }: CoreStep): boolean {
  return effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary');
}

export function describeEvent(event: Event): string {
  if (event.kind === 'Received') return `${event.packet.type} of ${event.packet.sender.senderId}`;
  return event.kind === 'AdminCommand' ? `CLUSTER ${event.command.name}` : event.kind;
}
