/**
 * The CLUSTER subcommands that change membership, roles and epochs.
 *
 * In Redis 7.0, FORGET is local. To remove a node, send it to every other node within a minute, or gossip adds the node
 * again. Later versions spread it in their heartbeats (extensions.ts).
 */

import { SLOT_COUNT } from '../../slots/slot-set.js';
import { COVERAGE } from '../members/coverage.js';
import { type ClusterState, randomId } from '../cluster-state.js';
import { bumpEpochWithoutConsensus, takeNextEpoch } from '../epochs.js';
import { advanceElection, replacePrimary } from '../failover/candidate.js';
import { beginManualFailover, endManualFailover } from '../failover/manual-failover.js';
import { forgetNode, startHandshake } from '../members/handshake.js';
import { cancelMeeting, recordMeeting } from '../members/meetings.js';
import { becomeReplicaOf } from '../members/roles.js';
import { sendPongs } from '../heartbeat.js';
import { NEVER } from '../node-table.js';
import type { StepContext } from '../step.js';
import { normalizeIp } from '../../base/ip-address.js';
import { ACCEPTED, type AdminCommand, type AdminReply, refuse } from './admin-command.js';

type CommandNamed<N extends AdminCommand['name']> = Extract<AdminCommand, { name: N }>;

/** Gossip cannot add a forgotten node for this long, which gives the operator time to send FORGET to all nodes. */
const FORGOTTEN_FOR_MS = 60_000;

export function meet(
  state: ClusterState,
  { ip, port, busPort, given }: CommandNamed<'MEET'>,
  ctx: StepContext,
): AdminReply {
  const normal = normalizeIp(ip);
  if (state.rules.meetChecksPorts && !(isPort(port) && isPort(busPort)))
    return refuse({ why: 'bad-port', isBus: isPort(port) });
  if (normal === null || !isPort(port) || !isPort(busPort)) return refuse({ why: 'bad-address', ...given });
  const address = { ip: normal, port, busPort, plainPort: 0 };
  startHandshake(state, address, ctx);
  recordMeeting(state, null, address, ctx.now);
  return ACCEPTED;
}

export function forget(state: ClusterState, nodeId: string, ctx: StepContext): AdminReply {
  const node = state.table.get(nodeId);
  cancelMeeting(state, nodeId, node?.address ?? null); // also if the reply is an error: the node must not join later
  // Gossip may have been faster than the tool that sends FORGET to every node.
  if (!node && state.profile.shardIds && (state.forgotten.get(nodeId) ?? NEVER) >= ctx.now) return ACCEPTED;
  if (!node) return refuse({ why: 'node-unknown', nodeId });
  if (node === state.me) return refuse({ why: 'forget-myself' });
  if (state.me.role === 'replica' && state.me.primaryId === nodeId) return refuse({ why: 'forget-my-primary' });
  state.forgotten.set(nodeId, ctx.now + (state.options.forgottenForMs ?? FORGOTTEN_FOR_MS));
  forgetNode(state, node, ctx);
  ctx.save('a node was forgotten');
  return ACCEPTED;
}

export function replicate(state: ClusterState, nodeId: string, holdsKeys: boolean, ctx: StepContext): AdminReply {
  const { me } = state;
  const primary = state.table.get(nodeId);
  if (!primary) return refuse({ why: 'node-unknown', nodeId });
  if (primary === me) return refuse({ why: 'replicate-myself' });
  if (primary.role === 'replica') return refuse({ why: 'replicate-a-replica' });
  const occupied = state.slotCount(me) > 0 || (me.role === 'primary' && holdsKeys);
  if (occupied) return refuse({ why: 'replicate-with-data' });
  if (state.rules.keepsSamePrimary && me.primaryId === nodeId) return ACCEPTED;
  becomeReplicaOf(state, primary, 'none', ctx);
  const isAnnounced = state.rules.broadcastsNewPrimary; // by becomeReplicaOf
  if ((state.profile.shardIds || isFormingLate(state, ctx)) && !isAnnounced)
    sendPongs(state, state.table.members(), ctx);
  return ACCEPTED;
}

/**
 * In Redis 7.0, nodes that get their slots after the startup delay wait for the rejoin delay, and heartbeats spread the
 * roles meanwhile. Ours serve at once, so a client could take an unannounced replica for a primary.
 */
function isFormingLate({ slots, me }: ClusterState, { now }: StepContext): boolean {
  return slots.assignedCount < SLOT_COUNT && now - me.createdAt > COVERAGE.afterStartMs;
}

/** Implements CLUSTER REPLICATE NO ONE, which turns a replica into an empty primary in a shard of its own. */
export function detach(state: ClusterState, ctx: StepContext): AdminReply {
  if (state.me.role === 'primary') return ACCEPTED;
  becomeEmptyPrimary(state, ctx);
  state.healthIsStale = true;
  ctx.saveDurably('this replica left its shard');
  sendPongs(state, state.table.members(), ctx);
  return ACCEPTED;
}

/**
 * Implements CLUSTER SET-CONFIG-EPOCH, which lets a new cluster start without epoch collisions. Fails if this node
 * already knows other nodes.
 */
export function setConfigEpoch(state: ClusterState, epoch: number, ctx: StepContext): AdminReply {
  if (epoch < 0) return refuse({ why: 'epoch-negative', epoch });
  if (state.table.size > 1) return refuse({ why: 'epoch-among-others' });
  if (state.me.configEpoch !== 0) return refuse({ why: 'epoch-already-set' });
  state.me.configEpoch = epoch;
  state.currentEpoch = Math.max(state.currentEpoch, epoch);
  state.healthIsStale = true;
  ctx.log('warning', `configEpoch set to ${epoch} by an operator`);
  ctx.saveDurably('my config epoch was set');
  return ACCEPTED;
}

export function bumpEpoch(state: ClusterState, ctx: StepContext): AdminReply {
  const bumped = bumpEpochWithoutConsensus(state, ctx);
  return { ok: true, text: `${bumped ? 'BUMPED' : 'STILL'} ${state.me.configEpoch}` };
}

/** CLUSTER RESET forgets all nodes and slots. HARD also generates a new node ID and sets the epochs to 0. */
export function reset(state: ClusterState, hard: boolean, holdsKeys: boolean, ctx: StepContext): AdminReply {
  const { me } = state;
  if (me.role === 'primary' && holdsKeys) return refuse({ why: 'reset-with-keys' });
  if (me.role === 'primary' && !hard && state.profile.shardFailovers) state.startNewShard();
  becomeEmptyPrimary(state, ctx);
  state.unassignSlots(me);
  for (const node of state.table.others()) forgetNode(state, node, ctx);
  state.meetings = [];
  state.resetAt = ctx.now;
  if (hard) resetIdentity(state, ctx);
  state.healthIsStale = true;
  ctx.saveAndConfirm('this node was reset');
  return ACCEPTED;
}

function becomeEmptyPrimary(state: ClusterState, ctx: StepContext): void {
  const { me } = state;
  endManualFailover(state, ctx);
  if (me.role === 'replica') {
    state.table.setPrimaryOf(me, null);
    state.startNewShard();
    state.following = null;
    ctx.emit({ kind: 'RoleChanged', role: 'primary' });
    ctx.emit({ kind: 'KeysOutdated' });
  }
  state.election = null;
  state.promotion = null;
  state.rescue = null;
  state.stall = null;
  state.data = 'synced'; // the node is now an empty primary
  state.inheritance = 'unproven';
  state.emptiedEpoch = 0;
  state.moves.closeAll();
}

function resetIdentity(state: ClusterState, ctx: StepContext): void {
  state.currentEpoch = 0;
  state.lastVoteEpoch = 0;
  state.me.configEpoch = 0;
  ctx.log('warning', 'configEpoch set to 0 by a hard reset');
  const id = randomId(state.random);
  state.slots.rename(state.me.id, id);
  state.table.rename(state.me, id);
  state.startNewShard();
  ctx.log('notice', `After the hard reset, the ID of this node is ${id}`);
}

export function failover(state: ClusterState, how: CommandNamed<'FAILOVER'>['how'], ctx: StepContext): AdminReply {
  const { me } = state;
  if (me.role === 'primary') return refuse({ why: 'failover-on-primary' });
  const primary = state.table.primaryOf(me);
  if (primary === null) return refuse({ why: 'failover-primary-unknown' });
  const unreachable = primary.health === 'failed' || primary.link === null;
  if (how === 'agreed' && unreachable) return refuse({ why: 'failover-primary-down' });
  // The nodes with the data keep it only if they know that this node was a replica in their shard (failover/rescue.ts).
  if (how !== 'agreed' && state.inheritance === 'none') sendPongs(state, state.table.members(), ctx);
  if (how === 'takeover') {
    ctx.log('warning', 'CLUSTER FAILOVER TAKEOVER: becoming the primary without votes.');
    // Redis keeps a config epoch that is already the highest. The other nodes have recorded that epoch, so a primary
    // that we cannot reach would ignore every UPDATE about us and go on accepting writes.
    takeNextEpoch(state, ctx);
    replacePrimary(state, 'takeover', ctx);
    return ACCEPTED;
  }
  beginManualFailover(state, how, primary, ctx);
  advanceElection(state, ctx);
  return ACCEPTED;
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= 65535;
}
