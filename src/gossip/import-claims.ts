/**
 * Announces imported slots. Redis broadcasts a PONG for each slot, which during a resharding costs every node thousands
 * of packets and saves. Here the slots of a burst share a broadcast:
 *
 *    imports      1 2 3 4 5 │ 6 7 8 │       │ 9          │ is a tick
 *    broadcasts   1         5       8         9
 *
 * A node that waits only redirects clients to the source for up to one more tick. These nodes never wait:
 *
 *   - The replicas of the target and of the source. One that is promoted must claim the right slots, and the source's
 *     would answer reads of the moved keys with nil.
 *   - Redis nodes. Redis 7.0 keeps a slot with an owner that no longer claims it. If the source raised its config epoch
 *     meanwhile, our claim would never win there.
 *   - Any node, if the claim has a new config epoch.
 */

import { type BodyOf, packetSize } from './bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG } from './bus/packet-layout.js';
import type { ClusterState } from './cluster-state.js';
import { extensionsFor } from './extensions.js';
import { buildHeader } from './heartbeat.js';
import type { Node, NodeId } from './node-table.js';
import type { StepContext } from './step.js';

/** `begun`: there was a broadcast at or after the last tick. `owed`: a slot has been imported since then. */
export type ImportBurst = 'none' | 'begun' | 'owed';

export function announceImport(state: ClusterState, sourceId: NodeId, isNewEpoch: boolean, ctx: StepContext): void {
  const isShared = state.importBurst !== 'none' && !isNewEpoch;
  state.importBurst = isShared ? 'owed' : 'begun';
  const members = state.table.members();
  sendClaims(state, isShared ? members.filter((node) => !mayWait(state, node, sourceId)) : members, ctx);
}

/** Call on each tick. */
export function announceOwedImports(state: ClusterState, ctx: StepContext): void {
  const isOwed = state.importBurst === 'owed';
  state.importBurst = isOwed ? 'begun' : 'none';
  if (isOwed) sendClaims(state, state.table.members(), ctx);
}

function mayWait(state: ClusterState, node: Node, sourceId: NodeId): boolean {
  if (node.primaryId === state.me.id || node.primaryId === sourceId) return false;
  const isValkey = (node.capabilities & FLAG.supportsExtensions) !== 0;
  const isSextet = node.link !== null && state.links.get(node.link)?.readsLight === true;
  return isValkey || isSextet;
}

/** These PONGs are frequent, so they carry no gossip. */
function sendClaims(state: ClusterState, nodes: readonly Node[], ctx: StepContext): void {
  const sender = buildHeader(state);
  if (state.profile.shardIds) sender.messageFlags |= MESSAGE_FLAG.extensions;
  for (const node of nodes) {
    if (node.link === null) continue;
    const body: BodyOf<'PONG'> = { kind: 'gossip', entries: [], extensions: extensionsFor(state, node, ctx) };
    state.countSent('PONG', 1, packetSize(body));
    ctx.sendClaim(node.link, { type: 'PONG', sender, body });
  }
}
