/** An operator who keeps the membership in order: forgets lost nodes, introduces new ones, and makes them replicas. */
import { clearRange, emptyBitmap, rangesIn, SLOT_COUNT, setRange } from '../../slots/slot-set.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';
import { type Observer, stateOf } from './observer.js';

/** Runs a command on a machine, and notes it in the trace. Returns the note. */
export function operate(machine: Machine, ...args: readonly string[]): string {
  const reply = machine.command(...args)?.toString() || 'no reply';
  const note = `${args.join(' ')} at ${machine.name}: ${reply.trim()}`;
  machine.sim.trace.note(note);
  return note;
}

/** `spares` stay primaries, so that a migration can make them a new shard. */
export function repairMembership(sim: Simulation, observer: Observer, spares: readonly Machine[] = []): void {
  const ids = [...observer.ids.values()];
  const [smallest] = observer.shards.sort((a, b) => a.inSync.length - b.inSync.length);
  for (const machine of sim.running.filter((each) => stateOf(each) !== null && !each.isPaused)) {
    const { table, me, slots } = stateOf(machine)!.cluster;
    for (const { id, inHandshake } of table.all())
      if (!inHandshake && !ids.includes(id) && slots.countOf(id) === 0) operate(machine, 'CLUSTER', 'FORGET', id);
    for (const [other, id] of observer.ids)
      if (other.isRunning && table.get(id) === null) operate(machine, 'CLUSTER', 'MEET', other.address, other.name);
    const isUnused = !observer.shards.some(({ shard }) => shard === stateOf(machine)?.shardId);
    if (!isUnused || !smallest || me.primaryId === smallest.primary || spares.includes(machine)) continue;
    // A node that has left its shard loads the old keys again if it crashes before it has saved.
    if (me.role === 'primary' && stateOf(machine)?.shardId === null && machine.node?.engine.size)
      operate(machine, 'FLUSHALL');
    operate(machine, 'CLUSTER', 'REPLICATE', smallest.primary);
  }
}

/** Does what the manual advises after a TAKEOVER on a node that missed the import of a slot. */
export function assignLostSlots(sim: Simulation, { shards }: Observer): void {
  const [first] = shards.sort((a, b) => (a.shard < b.shard ? -1 : 1));
  const primary = sim.machineOf(first?.primary ?? '');
  if (primary === null || shards.some(({ transfers }) => transfers.length > 0)) return;
  const lost = emptyBitmap();
  setRange(lost, { from: 0, to: SLOT_COUNT - 1 });
  for (const range of shards.flatMap(({ slots }) => slots)) clearRange(lost, range);
  for (const { from, to } of rangesIn(lost)) operate(primary, 'CLUSTER', 'ADDSLOTSRANGE', String(from), String(to));
}
