/**
 * CLUSTER EXPLAIN, a sextet extension. Reports why the cluster is down, a node is failing or a replica is not promoted.
 *
 *   CLUSTER EXPLAIN              this node: whether it can serve or be promoted, and how it voted
 *   CLUSTER EXPLAIN <node-id>    a node's health with the reasons, and its replicas as failover candidates
 *   CLUSTER EXPLAIN <slot>       the node that serves a slot, or why none does
 *
 * The reply is a map. Each verdict has a `reason` code and a sentence in `words`. docs/learn/EXPLAIN.md lists the
 * fields.
 */
import { quotedLast } from '../../base/errors.js';
import type { ExplainSubject, ExplainValue } from '../../gossip/operator/explain.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { inCluster, wrongSubcommandForm } from './in-cluster.js';

export const explain: Handler = inCluster((call) => {
  const { request, reply, cluster } = call;
  if (request.argc > 3) return wrongSubcommandForm(call);
  const value = cluster.explain(subjectOf(request));
  if (value === null) return reply.error(`ERR Unknown node ${quotedLast(request.text(2))}`);
  write(value, reply);
});

/** Parses the optional argument as a slot or a node ID. A node ID has 40 characters, so the two cannot be confused. */
function subjectOf(request: Request): ExplainSubject {
  if (request.argc === 2) return { kind: 'cluster' };
  const slot = integerAt(request, 2);
  return slot >= 0 && slot < SLOT_COUNT ? { kind: 'slot', slot } : { kind: 'node', id: request.text(2) };
}

function write(value: ExplainValue, reply: ReplyWriter): void {
  if (value === null) return reply.nil();
  if (typeof value === 'number') return reply.integer(value);
  if (typeof value === 'string') return reply.bulkText(value);
  if (value instanceof Map) return writeMap(value, reply);
  reply.arrayHeader(value.length);
  for (const item of value) write(item, reply);
}

function writeMap(map: ReadonlyMap<string, ExplainValue>, reply: ReplyWriter): void {
  reply.mapHeader(map.size);
  for (const [name, value] of map) {
    reply.bulkText(name);
    write(value, reply);
  }
}
