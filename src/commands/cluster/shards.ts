/**
 * CLUSTER SLOTS and SHARDS: the slot map that clients use for routing.
 *
 *    SLOTS   per range:    from, to, primary, replica …          node: host, port, id, {metadata}
 *    SHARDS  per shard:    slots: [from, to, from, to …], nodes: [{…}, {…}]
 */
import type { Node } from '../../gossip/node-table.js';
import type { NodeView } from '../../gossip/operator/views.js';
import { clusterRulesOf } from '../../gossip/rules.js';
import { preferredHost } from '../../slots/endpoint.js';
import type { SlotRange } from '../../slots/slot-set.js';
import type { Handler } from '../handler.js';
import { type ClusterCall, type Fields, inCluster, replicasOf, writeFields } from './in-cluster.js';

type LiveNode = Readonly<Node>;

export const slots: Handler = inCluster((call) => {
  call.cluster.writeSlots(call.session, call.reply, () => writeRuns(call));
});

function writeRuns(call: ClusterCall): void {
  const { reply, cluster } = call;
  const nodes = cluster.nodes();
  const runs: { range: SlotRange; owner: LiveNode; replicas: LiveNode[] }[] = [];
  for (const owner of nodes) {
    const ranges = cluster.slots.rangesOf(owner.id);
    if (ranges.length === 0) continue;
    const replicas = replicasOf(owner.id, nodes, call).filter(canServeReads);
    for (const range of ranges) runs.push({ range, owner, replicas });
  }
  runs.sort(byFirstSlot);
  reply.arrayHeader(runs.length);
  for (const { range, owner, replicas } of runs) {
    reply.arrayHeader(3 + replicas.length);
    reply.integer(range.from);
    reply.integer(range.to);
    writeEndpoint(owner, call);
    for (const replica of replicas) writeEndpoint(replica, call);
  }
}

function byFirstSlot(a: { range: SlotRange }, b: { range: SlotRange }): number {
  return a.range.from - b.range.from;
}

/** CLUSTER SLOTS omits replicas that have failed or have not replicated anything yet. */
function canServeReads(node: LiveNode): boolean {
  return node.health !== 'failed' && node.replOffset !== 0;
}

function writeEndpoint(node: LiveNode, { reply, cluster, session }: ClusterCall): void {
  const preferred = cluster.preferredEndpoint;
  const addresses = cluster.addressesOf(node, session);
  reply.arrayHeader(4);
  if (preferred === 'unknown-endpoint') reply.nil();
  else reply.bulkText(preferredHost(addresses, preferred));
  reply.integer(addresses.port);
  reply.bulkText(node.id);
  const others: [string, string][] = [];
  if (preferred !== 'ip') others.push(['ip', addresses.ip]);
  if (preferred !== 'hostname' && addresses.hostname !== '') others.push(['hostname', addresses.hostname]);
  if (node.details.availabilityZone !== undefined) others.push(['availability-zone', node.details.availabilityZone]);
  writeFields(reply, others);
}

export const myShardId: Handler = inCluster(({ reply, cluster }) => {
  reply.bulkText(cluster.describe().nodes.find((node) => node.myself)?.shardId ?? '');
});

/** With shard IDs, a failed primary stays in the shard of the replica that replaced it. */
export const shards: Handler = inCluster((call) => {
  const { nodes } = call.cluster.describe();
  const { shardIds } = call.session.node.profile;
  const members = new Map<string, NodeView[]>();
  for (const node of nodes.filter(({ role }) => role === 'primary')) {
    const id = shardIds ? node.shardId : node.id;
    members.set(id, [...(members.get(id) ?? []), node]);
  }
  for (const node of nodes.filter(({ role }) => role === 'replica'))
    members.get(shardIds ? node.shardId : (node.primaryId ?? ''))?.push(node);
  call.reply.arrayHeader(members.size);
  for (const [id, shard] of members) writeShard(id, shard, call);
});

function writeShard(id: string, members: readonly NodeView[], call: ClusterCall): void {
  const { reply, session } = call;
  const hasId = clusterRulesOf(session.node.profile).listsShardIds;
  const ranges = members.find((node) => node.slots.length > 0)?.slots ?? [];
  reply.mapHeader(hasId ? 3 : 2);
  reply.bulkText('slots');
  reply.arrayHeader(ranges.length * 2);
  for (const { from, to } of ranges) {
    reply.integer(from);
    reply.integer(to);
  }
  reply.bulkText('nodes');
  reply.arrayHeader(members.length);
  for (const node of members) writeFields(reply, fieldsOf(node, call));
  if (!hasId) return;
  reply.bulkText('id');
  reply.bulkText(id);
}

function fieldsOf(node: NodeView, { cluster, session }: ClusterCall): Fields {
  const addresses = cluster.addressesOf(node, session);
  const fields: [string, string | number][] = [['id', node.id]];
  if (addresses.tcpPort !== 0) fields.push(['port', addresses.tcpPort]);
  if (addresses.tlsPort !== 0) fields.push(['tls-port', addresses.tlsPort]);
  fields.push(['ip', addresses.ip], ['endpoint', preferredHost(addresses, cluster.preferredEndpoint)]);
  if (addresses.hostname !== '') fields.push(['hostname', addresses.hostname]);
  fields.push(
    ['role', node.role === 'replica' ? 'replica' : 'master'],
    ['replication-offset', node.replOffset],
    ['health', healthOf(node)],
  );
  if (node.details.availabilityZone !== undefined) fields.push(['availability-zone', node.details.availabilityZone]);
  return fields;
}

function healthOf(node: NodeView): string {
  if (node.health === 'failed') return 'fail';
  return node.role === 'replica' && node.replOffset === 0 ? 'loading' : 'online';
}
