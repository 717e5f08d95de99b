/**
 * Invariants 15 to 19: which nodes enter the node table, and when FAIL is set and cleared. The conditions are
 * recomputed from the node's state, independently of the code under test.
 */
import type { NodeId } from '../../gossip/node-table.js';
import { type CoreStep, packetOf } from './core-step.js';

const REPORT_VALIDITY = 2; // in multiples of the node timeout
const FAIL_UNDO = 2; // in multiples of the node timeout
export const BAN_MS = 60_000;

/**
 * Invariant 15: a packet from an unknown node changes nothing, unless it is a MEET or the reply to a handshake that the
 * receiver started.
 */
export function unknownSenderIsIgnored(step: CoreStep): string | null {
  const packet = packetOf(step);
  if (packet === null || packet.type === 'MEET') return null;
  const { before, after, event } = step;
  const { senderId } = packet.sender;
  const sender = before.nodes.get(senderId);
  if (sender !== undefined && !sender.inHandshake) return null;
  if (event.kind === 'Received' && event.link > 0) return null; // on an outbound link, this node started the handshake
  if (after.table.size > before.nodes.size) return 'an unknown sender added a node';
  if (after.slots.version !== before.slotsVersion) return 'an unknown sender moved slots';
  return after.currentEpoch !== before.currentEpoch ? 'an unknown sender changed currentEpoch' : null;
}

/** Invariant 16: a node of another cluster is never added to the node table, even if it reuses a known address. */
export function clustersDoNotMerge({ sim, machine, before, after }: CoreStep): string | null {
  if (after.table.size <= before.nodes.size) return null;
  for (const { id } of after.table.all()) {
    const other = sim.machineOf(id);
    if (other !== null && other.cluster !== machine.cluster) return `${other.name} belongs to another cluster`;
  }
  return null;
}

/**
 * Invariant 17: a node is marked FAIL only if a majority reports it, if a known node sends a FAIL packet about it, or
 * if it has lost its address and timed out. A node never marks itself FAIL.
 */
export function failNeedsAQuorum(step: CoreStep): string | null {
  const { before, after, event, nodeTimeoutMs, machine } = step;
  if (after.me.health === 'failed') return 'it marked itself FAIL';
  const packet = packetOf(step);
  for (const [id, entry] of before.nodes) {
    const node = after.table.get(id);
    if (node === null || entry.health === 'failed' || node.health !== 'failed') continue;
    if (packet?.type === 'FAIL' && packet.body.nodeId === id) {
      if (before.nodes.has(packet.sender.senderId)) continue;
      return `${id} was marked FAIL by an unknown sender`;
    }
    const now = Math.floor((machine.instance?.monotonicMs() ?? 0) as number);
    if (node.noAddress && now - node.heardAt > nodeTimeoutMs) continue;
    // In Valkey, a primary without slots has no say.
    const hasSay = after.profile.server !== 'valkey' || after.slots.countOf(after.me.id) > 0;
    let reports = after.me.role === 'primary' && hasSay ? 1 : 0;
    for (const at of node.failReports.values()) if (now - at <= nodeTimeoutMs * REPORT_VALIDITY) reports++;
    const quorum = Math.floor(after.voters().length / 2) + 1;
    if (reports < quorum) return `${id} was marked FAIL with ${reports} of ${quorum} reports, on ${event.kind}`;
  }
  return null;
}

/**
 * Invariant 18: the FAIL flag is cleared only by a packet from the failed node. If that node owns slots, two node
 * timeouts must also have passed.
 */
export function failIsClearedCorrectly(step: CoreStep): string | null {
  const { before, after, nodeTimeoutMs, machine } = step;
  const now = Math.floor((machine.instance?.monotonicMs() ?? 0) as number);
  for (const [id, entry] of before.nodes) {
    const node = after.table.get(id);
    if (node === null || entry.health !== 'failed' || node.health === 'failed') continue;
    if (packetOf(step)?.sender.senderId !== id) return `FAIL was cleared for ${id} without a packet from it`;
    if (node.role === 'replica' || !before.owners.includes(id)) continue;
    if (now - entry.failedAt <= nodeTimeoutMs * FAIL_UNDO) return `FAIL was cleared too early for slot owner ${id}`;
  }
  return null;
}

/** Invariant 19: after CLUSTER FORGET, gossip does not re-add the node for one minute. */
export class ForgottenNodesWatcher {
  private readonly bans = new Map<string, number>();

  readonly check = (step: CoreStep): string | null => {
    const { event, machine, sim, before, after } = step;
    const { now } = sim.clock;
    if (event.kind === 'AdminCommand' && event.command.name === 'FORGET' && isGone(step, event.command.nodeId))
      this.bans.set(`${machine.name} ${machine.instanceCount} ${event.command.nodeId}`, now + BAN_MS);
    if (this.bans.size === 0 || after.table.size <= before.nodes.size) return null;
    const isBack = ({ id }: { id: NodeId }): boolean =>
      !before.nodes.has(id) && (this.bans.get(`${machine.name} ${machine.instanceCount} ${id}`) ?? 0) > now;
    const found = after.table.all().find(isBack);
    return found === undefined || packetOf(step)?.sender.senderId === found.id ? null : `${found.id} was re-added`;
  };
}

function isGone({ before, after }: CoreStep, id: NodeId): boolean {
  return before.nodes.has(id) && after.table.get(id) === null;
}
