/** PUBLISH and SPUBLISH. */
import type { ConnectionHandler } from '../handler.js';

export const publish: ConnectionHandler = (request, reply, _db, session) => {
  reply.integer(session.node.pubsub.publish(request));
};

export const spublish: ConnectionHandler = (request, reply, _db, session) => {
  reply.integer(session.node.pubsub.publishToShard(request));
};
