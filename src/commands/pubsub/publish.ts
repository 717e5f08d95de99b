/**
 * PUBLISH and SPUBLISH.
 *
 * In cluster mode, a message reaches other nodes over the cluster bus. Otherwise it reaches replicas through the
 * replication stream. Using both would deliver it twice on a cluster replica.
 */
import type { Handler, Session } from '../handler.js';

export const publish: Handler = (request, reply, _db, session) => {
  propagateToReplicas(session);
  reply.integer(session.node.pubsub.publish(request));
};

export const spublish: Handler = (request, reply, _db, session) => {
  propagateToReplicas(session);
  reply.integer(session.node.pubsub.publishToShard(request));
};

function propagateToReplicas({ node }: Session): void {
  if (!node.isCluster) node.engine.changes?.force('replicas');
}
