/**
 * CLUSTER NODES, REPLICAS, MYID, COUNT-FAILURE-REPORTS and LINKS, which report the cluster state known to this node.
 */
import { ERRORS, quotedLast } from '../../base/errors.js';
import type { NodeView } from '../../gossip/operator/views.js';
import { flagsOfNode, formatNodeLine, type NodeLine } from '../../gossip/text/node-line.js';
import type { Handler } from '../handler.js';
import type { LinkReport } from './api.js';
import { type ClusterCall, inCluster, replicasOf, writeFields } from './in-cluster.js';

export const myId: Handler = inCluster(({ reply, cluster }) => reply.bulkText(cluster.myId));

export const nodes: Handler = inCluster((call) => {
  const { nodes: known, migrating, importing } = call.cluster.describe();
  const lines = known.map((node) => {
    const [out, coming] = node.myself ? [migrating, importing] : [[], []];
    return `${formatNodeLine(lineOf(node, call), out, coming)}\n`;
  });
  call.reply.verbatim(lines.join(''));
});

/** CLUSTER REPLICAS and its alias CLUSTER SLAVES. */
export const replicas: Handler = inCluster((call) => {
  const { request, reply, cluster } = call;
  const { nodes: known } = cluster.describe();
  const id = request.text(2);
  const primary = known.find((node) => node.id === id);
  if (primary === undefined) return reply.error(`ERR Unknown node ${quotedLast(id)}`);
  if (primary.role === 'replica') return reply.error(ERRORS.NOT_A_PRIMARY);
  const replicaNodes = replicasOf(id, known, call);
  reply.arrayHeader(replicaNodes.length);
  for (const node of replicaNodes) reply.bulkText(formatNodeLine(lineOf(node, call), [], []));
});

function lineOf(node: NodeView, { cluster, session }: ClusterCall): NodeLine {
  const { ip, port, hostname } = cluster.addressesOf(node, session);
  return { ...node, ip, port, hostname, busPort: node.address.busPort, flags: flagsOfNode(node) };
}

export const countFailureReports: Handler = inCluster(({ request, reply, cluster }) => {
  const count = cluster.failureReportCount(request.text(2));
  if (count === null) reply.error(`ERR Unknown node ${quotedLast(request.text(2))}`);
  else reply.integer(count);
});

export const links: Handler = inCluster(({ reply, cluster }) => {
  const reports = cluster.links();
  reply.arrayHeader(reports.length);
  for (const report of reports) writeFields(reply, fieldsOf(report));
});

/**
 * Returns the CLUSTER LINKS fields of a link. Each queued packet has a buffer of exactly its size, so the allocated and
 * used sizes are equal.
 */
function fieldsOf({ direction, nodeId, createdMs, queuedBytes }: LinkReport): [string, string | number][] {
  return [
    ['direction', direction],
    ['node', nodeId],
    ['create-time', createdMs],
    ['events', queuedBytes > 0 ? 'rw' : 'r'],
    ['send-buffer-allocated', queuedBytes],
    ['send-buffer-used', queuedBytes],
  ];
}
