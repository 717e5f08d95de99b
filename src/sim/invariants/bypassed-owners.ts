/**
 * An allowance of invariant 43: a key-by-key migration loses the writes of a primary that has replaced its source.
 *
 * CLUSTER SETSLOT NODE makes the target claim the slot, whichever node owns it by then. That owner has not been asked
 * for its keys, and deletes them when it hears of the claim, as in Redis. The source may have been replaced during the
 * migration, or before it without knowing.
 */
import type { ClusterState } from '../../gossip/cluster-state.js';
import type { Event } from '../../gossip/step.js';
import { isIn, type Key, type Ledger } from '../clients/ledger.js';
import type { SlotMigrator } from '../clients/slot-migrator.js';
import { storedValue } from '../clients/values.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher } from '../simulation/simulation.js';
import { counts } from './placement.js';

export class BypassedOwnerWatcher implements Watcher {
  /** Each machine's last cluster state, because an owner that is down loses its keys too. */
  private readonly views = new Map<Machine, Readonly<ClusterState>>();

  constructor(
    private readonly ledger: Ledger,
    private readonly migrator: SlotMigrator,
  ) {}

  stepped(machine: Machine, event: Event): void {
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined) return;
    this.views.set(machine, view);
    if (event.kind !== 'AdminCommand' || event.command.name !== 'SETSLOT' || event.command.move.to !== 'node') return;
    const { slot } = event.command;
    const assignment = this.migrator.assignments.get(slot);
    if (assignment?.to !== machine || !view.slots.isMine(slot)) return;
    for (const key of this.ledger.keys) if (key.slot === slot) this.excuse(key, assignment.from, machine);
  }

  /**
   * A third owner with a newer epoch than the source's may be down, so its keys are not read. One with an older epoch
   * is usually a replaced primary, and explains only the loss of the writes that it has.
   */
  private excuse(key: Key, source: Machine, target: Machine): void {
    const sourceEpoch = this.views.get(source)?.me.configEpoch ?? Number.POSITIVE_INFINITY;
    for (const [owner, { me, slots }] of this.views) {
      if (owner === source || owner === target || me.role !== 'primary' || !slots.isMine(key.slot)) continue;
      const [kept, bypassed] = [storedValue(target.node!, key), owner.node && storedValue(owner.node, key)];
      for (const write of key.writes.filter((each) => counts(each) && !isIn(kept, each)))
        if (me.configEpoch >= sourceEpoch || (owner.node && isIn(bypassed, write))) write.excuse = 'diverged-migration';
    }
  }
}
