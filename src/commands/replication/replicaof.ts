/** REPLICAOF host port and REPLICAOF NO ONE. Cluster mode uses CLUSTER REPLICATE instead. */
import { ERRORS } from '../../base/errors.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';

const PORT_MAX = 65_535;

export const replicaOf: Handler = (request, reply, _db, session) => {
  const { node } = session;
  const api = node.replicationApi;
  if (node.isCluster) return reply.error(ERRORS.REPLICAOF_IN_CLUSTER);
  if (api.isFailingOver) return reply.error(ERRORS.REPLICAOF_IN_FAILOVER);
  if (request.is(1, 'no') && request.is(2, 'one')) {
    api.becomePrimary(session);
    return reply.ok();
  }
  if (session.isReplica) return reply.error(ERRORS.REPLICAOF_BY_REPLICA);
  const port = integerAt(request, 2);
  if (!(port >= 0 && port <= PORT_MAX)) return reply.error(ERRORS.INVALID_MASTER_PORT);
  const host = request.text(1);
  const { primary } = api;
  if (primary !== null && primary.host.toLowerCase() === host.toLowerCase() && primary.port === port) {
    const line = 'This server already replicates that primary.';
    node.log('notice', `${line} REPLICAOF changes nothing.`);
    return reply.simple('OK Already connected to specified master');
  }
  api.replicaOf(host, port, session);
  reply.ok();
};
