/**
 * Announces imported slots. Redis broadcasts a PONG for each slot, which during a resharding costs every node thousands
 * of packets and saves. Here a tick that has seen many imports lets the next ones share a broadcast:
 *
 *    imports      a b c d e │ f g h i j │ k l      │ m          │ is a tick
 *    broadcasts   a b c d e             j       l    m
 *                                               ▲ the tool disconnects
 *
 * A few slots, and any slots on a clock that stands still, are therefore announced as in Redis. The broadcast at a
 * disconnection is for scripts: their next `redis-cli --cluster` command refuses nodes that disagree.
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

/** Fewer imports in a tick cost too little to be worth a delay. */
const BURST_IMPORTS = 5;

export interface ImportBurst {
  /** The imports since the last tick. */
  count: number;
  isShared: boolean;
  /** True if some nodes have not been told of the last import. */
  isOwed: boolean;
}

export function announceImport(state: ClusterState, sourceId: NodeId, isNewEpoch: boolean, ctx: StepContext): void {
  const burst = state.importBurst;
  const members = state.table.members();
  burst.count++;
  burst.isOwed = burst.isShared && !isNewEpoch;
  sendClaims(state, burst.isOwed ? members.filter((node) => !mayWait(state, node, sourceId)) : members, ctx);
}

export function announceOwedImports(state: ClusterState, ctx: StepContext): void {
  if (state.importBurst.isOwed) sendClaims(state, state.table.members(), ctx);
  state.importBurst.isOwed = false;
}

export function tickImports(state: ClusterState, ctx: StepContext): void {
  const burst = state.importBurst;
  announceOwedImports(state, ctx);
  burst.isShared = burst.count >= BURST_IMPORTS;
  burst.count = 0;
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
