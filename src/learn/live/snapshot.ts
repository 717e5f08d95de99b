/** Converts the nodes of a survey into the snapshots that the page draws. */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { count, field } from '../../parsers/info.js';
import type { NodeSnapshot, OpenSlots } from '../playback/types.js';
import { isFailing } from '../../admin/doctor/finding.js';
import { countSlots, SLOT_COUNT, type SlotRange } from '../../slots/role-plan.js';
import type { View } from '../../parsers/topology.js';
import { counted } from '../../system/user-error.js';
import { electionIn, reasonIn } from './explained.js';
import type { NameOf } from './names.js';
import type { ObservedNode } from './surveyor.js';

export function snapshotOf(node: ObservedNode, slots: readonly SlotRange[], nameOf: NameOf): NodeSnapshot {
  const { id, name, line, usage, server, explained } = node;
  const { view, cluster, info } = server;
  const others = [...(view?.lines.values() ?? [])].filter((one) => one.id !== id && !one.flags.includes('handshake'));
  const flagged = (flag: string) => others.filter(({ flags }) => flags.includes(flag)).map((one) => nameOf(one.id));
  return {
    id,
    name,
    ...(line === null ? { life: 'dead', isUnreachable: true } : { life: 'runs' }),
    role: line?.role ?? null,
    primary: line?.primaryId ? nameOf(line.primaryId) : null,
    state: line === null || isDown(node) ? 'fail' : 'ok',
    why: isDown(node) ? whyDown(node, nameOf) : null,
    currentEpoch: count(cluster, 'cluster_current_epoch'),
    configEpoch: line?.configEpoch ?? 0,
    slots: slots.map(({ from, to }) => [from, to]),
    openSlots: line?.role === 'primary' ? openSlotsOf(line, nameOf) : [],
    offset: count(info, 'master_repl_offset'),
    keys: usage?.keys ?? 0,
    knows: others.map((one) => nameOf(one.id)),
    suspects: flagged('fail?'),
    failed: flagged('fail'),
    election: electionIn(explained),
    // These faults are among the doctor's findings.
    clockErrorMs: 0,
    diskIsFull: false,
  };
}

/** True if the node replies CLUSTERDOWN. */
export function isDown({ server }: ObservedNode): boolean {
  return field(server.cluster, 'cluster_state') === 'fail';
}

export function whyDown({ server, explained }: ObservedNode, nameOf: NameOf): string {
  return reasonIn(explained, nameOf) ?? reasonOf(server.view, nameOf);
}

/** Derives the reason for CLUSTERDOWN from CLUSTER NODES, for servers without CLUSTER EXPLAIN. */
function reasonOf(view: View | null, nameOf: NameOf): string {
  const owners = [...(view?.lines.values() ?? [])].filter(({ slots }) => slots.length > 0);
  const unassigned = SLOT_COUNT - countSlots(owners.flatMap(({ slots }) => slots));
  const failed = owners.find(({ flags }) => flags.includes('fail'));
  if (2 * owners.filter(isFailing).length >= Math.max(owners.length, 1))
    return 'this node cannot reach a majority of the primaries';
  if (unassigned > 0) return `${counted(unassigned, 'slot has', 'slots have')} no owner`;
  if (failed) return `the slots of ${nameOf(failed.id)} are not served because it is marked FAIL`;
  return 'this node has just started, or has just regained a majority of the primaries';
}

function openSlotsOf({ moves }: NodeLine, nameOf: NameOf): OpenSlots[] {
  const groups = new Map<string, OpenSlots>();
  for (const { slot, way, peerId } of moves) {
    const known = groups.get(way + peerId);
    const state = way === 'to' ? 'MIGRATING' : 'IMPORTING';
    groups.set(way + peerId, {
      state,
      peer: nameOf(peerId),
      first: known?.first ?? slot,
      count: (known?.count ?? 0) + 1,
    });
  }
  return [...groups.values()];
}
