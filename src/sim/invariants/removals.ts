/**
 * Invariant 53: a retry may complete an operator's command, but never undoes a later one.
 *
 * After CLUSTER RESET a node stays alone, and after CLUSTER FORGET it does not know the forgotten node for a minute.
 * Only a CLUSTER MEET ends that: one that the node runs later, or one whose packet had not reached it yet. Each command
 * counts for one packet, however many the sender sends.
 */
import type { ClusterState } from '../../gossip/cluster-state.js';
import type { NodeId } from '../../gossip/node-table.js';
import type { AdminCommand } from '../../gossip/operator/admin-command.js';
import type { Effect, Event } from '../../gossip/step.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { describeEvent } from './core-step.js';
import { BAN_MS } from './members.js';

const INVARIANT = '53: a retry does not undo RESET or FORGET';

interface Removals {
  isReset: boolean;
  readonly bannedUntil: Map<NodeId, number>;
}

export class RemovalWatcher implements Watcher {
  private readonly removals = new Map<Machine, Removals>();
  /** The commands whose MEET has not arrived. */
  private readonly undelivered: { readonly from: NodeId; readonly to: Machine | undefined }[] = [];

  constructor(private readonly sim: Simulation) {}

  /** A restart ends the bans, and a power failure can lose a reset that was not acknowledged yet. */
  booted(machine: Machine): void {
    const isAlone = machine.node?.membership?.cluster.view.table.size === 1;
    if (isAlone) this.removals.get(machine)?.bannedUntil.clear();
    else this.removals.delete(machine);
  }

  stepped(machine: Machine, event: Event, effects: readonly Effect[]): void {
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined) return;
    if (event.kind === 'AdminCommand' && effects.some((effect) => effect.kind === 'Reply' && effect.reply.ok))
      this.onCommand(machine, view, event.command);
    if (event.kind === 'Received' && event.packet.type === 'MEET') this.onMeet(machine, event.packet.sender.senderId);
    const undone = this.undoneRemoval(machine, view);
    if (undone !== null) this.sim.violate(INVARIANT, `${machine.name}, on ${describeEvent(event)}: ${undone}`);
  }

  private onCommand(machine: Machine, view: Readonly<ClusterState>, command: AdminCommand): void {
    const { sim, removals } = this;
    if (command.name === 'RESET') removals.set(machine, { isReset: true, bannedUntil: new Map() });
    // As in Redis, a handshake that is under way completes in spite of a ban.
    if (command.name === 'FORGET' && !view.table.all().some(({ inHandshake }) => inHandshake)) {
      const own = removals.get(machine) ?? { isReset: false, bannedUntil: new Map() };
      own.bannedUntil.set(command.nodeId, sim.clock.now + BAN_MS);
      removals.set(machine, own);
    }
    if (command.name !== 'MEET') return;
    const { ip, port } = command;
    const to = [...sim.machines, ...sim.outsiders].find((each) => each.address === ip && each.port === port);
    this.undelivered.push({ from: view.me.id, to });
    this.admit(machine, to?.node?.membership?.cluster.myId);
  }

  private onMeet(machine: Machine, senderId: NodeId): void {
    const index = this.undelivered.findIndex(({ from, to }) => from === senderId && to === machine);
    if (index < 0) return;
    this.undelivered.splice(index, 1);
    this.admit(machine, senderId);
  }

  /** `id` is undefined if the peer is down, so that it could be any node. */
  private admit(machine: Machine, id: NodeId | undefined): void {
    const own = this.removals.get(machine);
    if (own === undefined) return;
    own.isReset = false;
    if (id === undefined) own.bannedUntil.clear();
    else own.bannedUntil.delete(id);
  }

  private undoneRemoval(machine: Machine, { table }: Readonly<ClusterState>): string | null {
    const own = this.removals.get(machine);
    if (own === undefined) return null;
    if (own.isReset && table.size > 1) return 'it is no longer alone after CLUSTER RESET';
    for (const [id, until] of own.bannedUntil)
      if (this.sim.clock.now < until && table.get(id) !== null) return `${id} is back after CLUSTER FORGET`;
    return null;
  }
}
