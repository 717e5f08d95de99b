/**
 * Rebuilds the cluster state from the content of nodes.conf.
 *
 * A node that is only mentioned there, as a primary or as the peer of a slot migration, has no address until gossip
 * provides one. A FAIL flag is dated at the restart. No ping is pending and no link is open.
 */

import { detailsIn, SHARD_ID_FIELD, TCP_PORT_FIELD, TLS_PORT_FIELD } from '../node-details.js';
import { announcedAddress, type ClusterOptions, ClusterState } from '../cluster-state.js';
import { highestEpoch } from '../epochs.js';
import type { BusAddress, Millis, NodeId, SavedCluster, SavedNode } from '../node-table.js';
import { newNode } from '../node-table.js';
import { IP_FIELD_SIZE } from '../bus/packet-layout.js';

/** Placeholder details for a replication halt from before the restart. nodes.conf stores only the offset. */
const EARLIER_HALT = { command: 'unknown', error: 'see the log from before the restart' };

export function restore(saved: SavedCluster, options: ClusterOptions, random: () => number, now: Millis): ClusterState {
  const myself = saved.nodes.find((node) => node.myself);
  if (!myself) throw new Error('the saved cluster has no node flagged myself');
  const state = new ClusterState(options, myself.id, random, now);
  for (const node of saved.nodes) restoreNode(state, node, now);
  for (const { primaryId } of saved.nodes) if (primaryId !== null) getOrAddNode(state, primaryId, now);
  for (const node of saved.nodes) restoreRole(state, node);
  state.restoreSlots(saved.nodes);
  for (const { slot, with: to } of saved.migrating) state.moves.migrate(slot, getOrAddNode(state, to, now).id);
  for (const { slot, with: from } of saved.importing) state.moves.import(slot, getOrAddNode(state, from, now).id);
  state.lastVoteEpoch = saved.lastVoteEpoch;
  state.emptiedEpoch = saved.emptiedEpoch ?? 0;
  if (saved.haltedOffset !== undefined) state.halt = { ...EARLIER_HALT, offset: saved.haltedOffset };
  state.currentEpoch = saved.currentEpoch;
  state.currentEpoch = highestEpoch(state); // the file may have been edited by hand
  return state;
}

function restoreNode(state: ClusterState, saved: SavedNode, now: Millis): void {
  const node = getOrAddNode(state, saved.id, now);
  const aux = new Map(saved.aux);
  // Earlier releases saved a cluster-announce-ip of any length. Discard an address that is too long for the packet's
  // `ip` field, so that it is learned again.
  const ip = saved.address.ip.length > IP_FIELD_SIZE ? '' : saved.address.ip;
  node.address = saved.myself ? announcedAddress(state.options, ip) : { ...withPorts(state, saved.address, aux), ip };
  if (state.profile.shardIds) {
    node.shardId = aux.get(SHARD_ID_FIELD) ?? node.shardId;
    if (!saved.myself) node.details = detailsIn(aux);
  }
  node.hostname = saved.myself ? state.options.hostname : saved.hostname;
  node.noFailover = saved.myself ? state.options.noFailover : saved.noFailover;
  node.noAddress = saved.noAddress || (!saved.myself && ip !== saved.address.ip);
  node.health = saved.health;
  if (saved.health === 'failed') node.failedAt = now;
  node.configEpoch = saved.role === 'replica' && saved.primaryId !== null ? 0 : saved.configEpoch;
  if (saved.pongReceivedMs > 0) node.pongReceivedAt = now;
}

/** Redis 7.2 and later save one client port in the address and the other as an aux field. */
function withPorts({ options, profile }: ClusterState, address: BusAddress, aux: Map<string, string>): BusAddress {
  if (!aux.has(TLS_PORT_FIELD) && !aux.has(TCP_PORT_FIELD)) return address;
  const tlsPort = Number(aux.get(TLS_PORT_FIELD) ?? address.port);
  const tcpPort = Number(aux.get(TCP_PORT_FIELD) ?? address.port);
  if (options.usesTls) return { ...address, port: tlsPort, plainPort: tcpPort };
  return { ...address, port: tcpPort, plainPort: profile.shardIds ? tlsPort : 0 };
}

function restoreRole(state: ClusterState, { id, role, primaryId }: SavedNode): void {
  const node = state.table.get(id)!;
  const primary = primaryId === null ? null : state.table.get(primaryId);
  node.role = role;
  if (primary && primary !== node) state.table.setPrimaryOf(node, primary);
}

function getOrAddNode(state: ClusterState, id: NodeId, now: Millis) {
  return state.table.get(id) ?? state.table.add(newNode(id, { ip: '', port: 0, busPort: 0, plainPort: 0 }, now));
}
