/**
 * Invariants 1, 2 and 10 to 12: epochs never decrease, and indirect or outdated information changes no node's role,
 * slots or epoch.
 */
import { type CoreStep, isHeartbeat, packetOf, type NodeEntry } from './core-step.js';
import type { Sender } from '../../gossip/bus/packet-codec.js';
import type { NodeId } from '../../gossip/node-table.js';

const isHardReset = ({ event }: CoreStep): boolean =>
  event.kind === 'AdminCommand' && event.command.name === 'RESET' && event.command.hard;

/** Invariant 1: a node's currentEpoch never decreases, except through CLUSTER RESET HARD. */
export function currentEpochGrows(step: CoreStep): string | null {
  const { before, after } = step;
  if (after.currentEpoch >= before.currentEpoch || isHardReset(step)) return null;
  return `currentEpoch decreased from ${before.currentEpoch} to ${after.currentEpoch}`;
}

/**
 * Invariant 2: config epochs never decrease, and the node's own config epoch and lastVoteEpoch never exceed
 * currentEpoch.
 */
export function configEpochsGrow(step: CoreStep): string | null {
  const { before, after } = step;
  if (isHardReset(step)) return null;
  for (const [id, entry] of before.nodes) {
    const now = id === before.myId ? after.me : after.table.get(id);
    if (now !== null && now.configEpoch < entry.configEpoch)
      return `the config epoch of ${id} decreased from ${entry.configEpoch} to ${now.configEpoch}`;
  }
  const { me, currentEpoch, lastVoteEpoch } = after;
  if (me.configEpoch > currentEpoch) return `its config epoch ${me.configEpoch} exceeds currentEpoch ${currentEpoch}`;
  return lastVoteEpoch > currentEpoch ? `lastVoteEpoch ${lastVoteEpoch} exceeds currentEpoch ${currentEpoch}` : null;
}

/**
 * Returns the replica that a primary names as its own new primary, or null. Valkey's `clusterProcessPacket` takes that
 * header as news of a failover, unless its config epoch is outdated.
 */
function announcedSuccessor({ before, after }: CoreStep, { senderId, primaryId, configEpoch }: Sender): NodeId | null {
  const old = before.nodes.get(senderId);
  if (after.profile.server !== 'valkey' || old?.role !== 'primary' || configEpoch < old.configEpoch) return null;
  return before.nodes.get(primaryId)?.primaryId === senderId ? primaryId : null;
}

/** Invariant 10: the gossip section of a heartbeat never changes the role, slots or config epoch of a third node. */
export function gossipChangesNoOwnership(step: CoreStep): string | null {
  const packet = packetOf(step);
  if (packet === null || !isHeartbeat(packet)) return null;
  const { before, after } = step;
  const { senderId } = packet.sender;
  const successor = announcedSuccessor(step, packet.sender);
  for (const [id, entry] of before.nodes) {
    if (id === senderId || id === successor || id === before.myId) continue;
    const node = after.table.get(id);
    if (node === null) continue;
    if (node.role !== entry.role || node.configEpoch !== entry.configEpoch)
      return `${id} changed from ${describe(entry)} to ${describe(node)}`;
    if (node.primaryId !== entry.primaryId && node.primaryId !== null) return `the primary of ${id} changed`;
  }
  for (const { slot, from, to } of step.changes) {
    if (from === senderId && to === successor) continue;
    if (to !== null && to !== senderId && to !== before.myId) return `slot ${slot} was assigned to ${to}`;
  }
  return null;
}

/**
 * Invariant 11: an UPDATE packet moves slots only if it names another known node and carries a higher config epoch than
 * the receiver has recorded for that node.
 */
export function outdatedUpdateIsIgnored(step: CoreStep): string | null {
  const packet = packetOf(step);
  if (packet?.type !== 'UPDATE') return null;
  const { nodeId, configEpoch } = packet.body;
  const known = step.before.nodes.get(nodeId);
  const isNews = known !== undefined && nodeId !== step.before.myId && configEpoch > known.configEpoch;
  if (isNews) return null;
  const changed = step.changes.length;
  return changed > 0 ? `an outdated UPDATE moved ${changed} slots` : null;
}

/**
 * Invariant 12: if a heartbeat has an older epoch than an earlier packet from the same sender, it changes neither the
 * role nor the slots recorded for that sender.
 */
export function staleIsIgnored(step: CoreStep): string | null {
  const packet = packetOf(step);
  if (packet === null || !isHeartbeat(packet)) return null;
  const { senderId, currentEpoch } = packet.sender;
  const known = step.before.nodes.get(senderId);
  if (known === undefined || senderId === step.before.myId || currentEpoch >= known.heardEpoch) return null;
  if (roleChanged(step, senderId, known)) return `a stale packet of epoch ${currentEpoch} changed its sender's role`;
  for (const { slot, from, to } of step.changes)
    if (from === senderId || to === senderId) return `a stale packet of epoch ${currentEpoch} moved slot ${slot}`;
  return null;
}

function roleChanged({ after }: CoreStep, id: NodeId, before: NodeEntry): boolean {
  const node = after.table.get(id);
  return node !== null && (node.role !== before.role || node.primaryId !== before.primaryId);
}

function describe({ role, configEpoch }: Pick<NodeEntry, 'role' | 'configEpoch'>): string {
  return `${role} in epoch ${configEpoch}`;
}
