/**
 * CLUSTER SLOTS and SHARDS: the slot map that clients use for routing.
 *
 *    SLOTS   per range:    from, to, primary, replica …          node: host, port, id, {metadata}
 *    SHARDS  per shard:    slots: [from, to, from, to …], nodes: [{…}, {…}]
 */
import type { NodeView } from '../../gossip/operator/views.js';
import { clusterRulesOf } from '../../gossip/rules.js';
import { preferredHost } from '../../slots/endpoint.js';
import type { Handler } from '../handler.js';
import { type ClusterCall, type Fields, inCluster, replicasOf, writeFields } from './in-cluster.js';

export const slots: Handler = inCluster((call) => {
  const view = call.cluster.describe();
  const runs = view.nodes.flatMap((owner) => owner.slots.map((range) => ({ range, owner })));
  runs.sort((a, b) => a.range.from - b.range.from);
  call.reply.arrayHeader(runs.length);
  for (const { range, owner } of runs) {
    const replicaNodes = replicasOf(owner.id, view.nodes, call).filter(canServeReads);
    call.reply.arrayHeader(3 + replicaNodes.length);
    call.reply.integer(range.from);
    call.reply.integer(range.to);
    for (const node of [owner, ...replicaNodes]) writeEndpoint(node, call);
  }
});

/** CLUSTER SLOTS omits replicas that have failed or have not replicated anything yet. */
function canServeReads(node: NodeView): boolean {
  return node.health !== 'failed' && node.replOffset !== 0;
}

function writeEndpoint(node: NodeView, { reply, cluster, session }: ClusterCall): void {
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
  writeFields(reply, [...others, ...zoneOf(node)]);
}

function zoneOf({ details }: NodeView): Fields {
  return details.availabilityZone === undefined ? [] : [['availability-zone', details.availabilityZone]];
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
  return [...fields, ...zoneOf(node)];
}

function healthOf(node: NodeView): string {
  if (node.health === 'failed') return 'fail';
  return node.role === 'replica' && node.replOffset === 0 ? 'loading' : 'online';
}
