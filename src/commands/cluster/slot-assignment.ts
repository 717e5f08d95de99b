/**
 * The CLUSTER subcommands that assign slots: ADDSLOTS, DELSLOTS, their RANGE variants, FLUSHSLOTS and SETSLOT.
 *
 * This file parses the arguments. The cluster core in src/gossip validates and applies the commands.
 */
import { ERRORS, wrongArity } from '../../base/errors.js';
import type { SetSlotAction } from '../../gossip/operator/admin-command.js';
import { describeAdminRefusal } from '../../gossip/operator/admin-command.js';
import type { Handler } from '../handler.js';
import { type ClusterCall, runAdminCommand, inCluster, readSlot } from './in-cluster.js';

type Change = 'ADDSLOTS' | 'DELSLOTS';

export const addSlots: Handler = inCluster((call) => changeSlots(call, 'ADDSLOTS'));
export const deleteSlots: Handler = inCluster((call) => changeSlots(call, 'DELSLOTS'));
export const addSlotsRange: Handler = inCluster((call) => changeRanges(call, 'ADDSLOTS'));
export const deleteSlotsRange: Handler = inCluster((call) => changeRanges(call, 'DELSLOTS'));

function changeSlots(call: ClusterCall, name: Change): void {
  const { request, reply } = call;
  const slots: number[] = [];
  for (let i = 2; i < request.argc; i++) {
    const slot = readSlot(request, i, reply);
    if (Number.isNaN(slot)) return;
    slots.push(slot);
  }
  runAdminCommand(call, { name, slots });
}

function changeRanges(call: ClusterCall, name: Change): void {
  const { request, reply } = call;
  if (request.argc % 2 === 1) return reply.error(wrongArity(`cluster|${name.toLowerCase()}range`));
  const slots: number[] = [];
  const seen = new Set<number>();
  for (let i = 2; i < request.argc; i += 2) {
    const from = readSlot(request, i, reply);
    if (Number.isNaN(from)) return;
    const to = readSlot(request, i + 1, reply);
    if (Number.isNaN(to)) return;
    if (from > to) return reply.error(`ERR start slot number ${from} is greater than end slot number ${to}`);
    for (let slot = from; slot <= to; slot++) {
      if (rejectsSlot(call, name, slot, seen)) return;
      slots.push(slot);
    }
  }
  runAdminCommand(call, { name, slots });
}

/**
 * Replies with an error and returns true if the slot cannot be added or deleted. Slots are validated during parsing, so
 * that an error in one range is reported before a syntax error in a later range.
 */
function rejectsSlot({ reply, cluster }: ClusterCall, name: Change, slot: number, seen: Set<number>): boolean {
  const ownerId = cluster.slots.ownerOf(slot);
  if (name === 'ADDSLOTS' && ownerId !== null) return refuse(describeAdminRefusal({ why: 'slot-busy', slot, ownerId }));
  if (name === 'DELSLOTS' && ownerId === null) return refuse(describeAdminRefusal({ why: 'slot-unassigned', slot }));
  if (seen.has(slot)) return refuse(describeAdminRefusal({ why: 'slot-repeated', slot }));
  seen.add(slot);
  return false;

  function refuse(message: string): true {
    reply.error(`ERR ${message}`);
    return true;
  }
}

export const flushSlots: Handler = inCluster((call) => {
  runAdminCommand(call, { name: 'FLUSHSLOTS', holdsKeys: call.db.size > 0 });
});

export const setSlot: Handler = inCluster((call) => {
  const { request, reply, cluster } = call;
  if (cluster.role === 'replica') return reply.error(`ERR ${describeAdminRefusal({ why: 'setslot-on-replica' })}`);
  const slot = readSlot(request, 2, reply);
  if (Number.isNaN(slot)) return;
  const move = readMove(call, slot);
  if (move === null) return reply.error(ERRORS.SETSLOT_SYNTAX);
  runAdminCommand(call, { name: 'SETSLOT', slot, move });
});

function readMove({ request, db }: ClusterCall, slot: number): SetSlotAction | null {
  if (request.argc === 4) return request.is(3, 'stable') ? { to: 'stable' } : null;
  if (request.argc !== 5) return null;
  const nodeId = request.text(4);
  if (request.is(3, 'migrating')) return { to: 'migrating', nodeId };
  if (request.is(3, 'importing')) return { to: 'importing', nodeId };
  return request.is(3, 'node') ? { to: 'node', nodeId, keysInSlot: db.keysInSlot(slot) } : null;
}
