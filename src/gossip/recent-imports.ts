/**
 * The slots that this node has recently imported key by key. Redis 7.0 has none of these rules.
 *
 * A heartbeat that the source sent before its CLUSTER SETSLOT NODE still claims the slot, possibly with a config epoch
 * that we did not know when we chose ours. If that claim won, we would delete the keys, and no node would own the slot.
 * The source's claims are therefore ignored for one node timeout. A partition or a pause can delay a packet for any
 * length of time, so that period starts with the source's next PONG, and cannot end while we wait for a PONG.
 *
 * A restart loses these records. It also ends the connections with the source's old heartbeats, but a third node can
 * still pass the old claim on in an UPDATE. A restarted primary therefore holds such a message back, so that the
 * source's own heartbeat can make it obsolete. The primary serves no requests meanwhile.
 *
 * Only this file changes these fields of the state:
 *
 *   imported      set when an import ends; cleared when its period ends, when the slot is handed off atomically, or
 *                 when the source becomes our replica
 *   heldUpdates   set in the first second after a restart; cleared when they are processed, or by a demotion
 */

import { firstCommonSlot, SLOT_COUNT, type SlotRange } from '../slots/slot-set.js';
import type { ClusterState, SlotUpdate } from './cluster-state.js';
import { type Millis, NEVER, type Node, type NodeId } from './node-table.js';

/** Half of a primary's startup delay. In the other half, it can learn of further changes before it serves. */
export const HOLD_UPDATES_MS = 1000;

export function recordImport(state: ClusterState, slot: number, sourceId: NodeId): void {
  state.imported.set(slot, { sourceId, answeredAt: null });
}

/**
 * After an import key by key, the former owner's claims count as delayed packets for a node timeout. If that node is
 * now the target, its claim is new. A source that ignored it would serve the slots again beside the target.
 */
export function forgetImports(state: ClusterState, ranges: readonly SlotRange[]): void {
  for (const { from, to } of ranges) for (let slot = from; slot <= to; slot++) state.imported.delete(slot);
}

/** A source that has become our replica claims the slots again only when it has replaced us. */
export function forgetImportsFrom(state: ClusterState, source: Node): void {
  for (const [slot, { sourceId }] of state.imported) if (sourceId === source.id) state.imported.delete(slot);
}

/** Returns true if we have just imported `slot` from `source` and are not migrating it back. */
export function isJustImported(state: ClusterState, slot: number, source: Node, now: Millis): boolean {
  const arrival = state.imported.get(slot);
  if (arrival?.sourceId !== source.id || state.moves.migratingTo(slot) === source.id) return false;
  return !hasExpired(state, arrival.answeredAt, source, now);
}

/**
 * Call for each PONG, before its ping counts as answered. A PONG that was overdue starts the period again, because
 * packets that were delayed with it may still arrive on the other link.
 */
export function ageImports(state: ClusterState, source: Node, now: Millis): void {
  for (const [slot, arrival] of state.imported) {
    const { sourceId, answeredAt } = arrival;
    if (sourceId !== source.id) continue;
    if (hasExpired(state, answeredAt, source, now)) state.imported.delete(slot);
    else if (answeredAt === null || now - answeredAt >= state.options.nodeTimeoutMs) arrival.answeredAt = now;
  }
}

function hasExpired(state: ClusterState, answeredAt: Millis | null, source: Node, now: Millis): boolean {
  const reachableUntil = source.pingSentAt === NEVER ? now : source.pingSentAt;
  return answeredAt !== null && reachableUntil - answeredAt >= state.options.nodeTimeoutMs;
}

/** Returns true if a claim that a third node reports for `claimant` may predate an import that we have forgotten. */
export function mayUndoImport(state: ClusterState, claimant: Node, slots: Uint8Array, now: Millis): boolean {
  if (!holdsUpdates(state, now) || state.slotCount(claimant) === 0) return false; // a promoted replica is no source
  return firstCommonSlot(slots, state.slots.bitmapOf(state.me.id), state.abandoned) < SLOT_COUNT;
}

export function holdsUpdates(state: ClusterState, now: Millis): boolean {
  return state.health.state === 'fail' && now - (state.startedAt ?? now) < HOLD_UPDATES_MS;
}

export function holdUpdate({ heldUpdates }: ClusterState, { nodeId, configEpoch, slots }: SlotUpdate): void {
  if (configEpoch > (heldUpdates.get(nodeId)?.configEpoch ?? 0))
    heldUpdates.set(nodeId, { nodeId, configEpoch, slots: Uint8Array.from(slots) });
}

export function forgetHeldUpdates(state: ClusterState): void {
  state.heldUpdates.clear();
}
