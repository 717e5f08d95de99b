/**
 * DEBUG DROP-CLUSTER-PACKET-FILTER and CLUSTERLINK KILL, which inject faults into the cluster bus.
 *
 * After a link is killed, the node that opened the link reconnects. A dropped packet has no effect on the receiver.
 */
import { ERRORS, wrongSubcommand } from '../../../base/errors.js';
import { readInteger } from '../../arguments.js';
import type { BusSwitch } from '../../cluster/api.js';
import type { Handler } from '../../handler.js';
import { clusterRulesOf } from '../../../gossip/rules.js';

/** Drops incoming packets of the given type. An invalid type such as -1 turns the filter off. */
export const debugDropPackets: Handler = (request, reply, _db, session) => {
  const type = readInteger(request, 2, reply);
  if (Number.isNaN(type)) return;
  session.node.clusterApi?.dropPackets(type);
  reply.ok();
};

const DIRECTIONS = ['to', 'from', 'all'] as const;

export const debugClusterLink: Handler = (request, reply, _db, session) => {
  const { clusterApi: cluster } = session.node;
  if (!request.is(2, 'kill')) return reply.error(ERRORS.SYNTAX);
  if (cluster === null) return reply.error('ERR Debug option only available for cluster mode enabled setup!');
  const id = request.text(4);
  if (!cluster.describe().nodes.some((node) => node.id === id)) return reply.error(`ERR Unknown node ${id}`);
  const direction = DIRECTIONS.find((each) => request.is(3, each));
  if (direction === undefined) reply.error(`ERR Unknown direction ${request.text(3)}`);
  else cluster.killLinks(id, direction);
  reply.ok(); // Redis sends OK even after the error
};

/** Valkey's DEBUG SLOTMIGRATION PREVENT-PAUSE and PREVENT-FAILOVER, which stop atomic slot migrations at that step. */
export const debugSlotMigration: Handler = (request, reply, _db, session) => {
  if (session.node.profile.slotMigration === null) return reply.error(wrongSubcommand('DEBUG', request.text(1)));
  const debug = session.node.clusterApi?.migrations.debug;
  if (debug === undefined) return reply.error(ERRORS.CLUSTER_DISABLED);
  if (request.is(2, 'prevent-pause')) debug.preventsPause = !request.is(3, '0');
  else if (request.is(2, 'prevent-failover')) debug.preventsFailover = !request.is(3, '0');
  else return reply.error(ERRORS.SYNTAX);
  reply.ok();
};

/** Redis 8's DEBUG INTERNAL_SECRET. Its cluster tests wait until all nodes give the same reply. */
export const debugInternalSecret: Handler = (request, reply, _db, { node }) => {
  if (!node.profile.internalSecret) return reply.error(wrongSubcommand('DEBUG', request.text(1)));
  if (node.clusterApi === null) return reply.error(ERRORS.CLUSTER_DISABLED);
  reply.integer(node.clusterApi.migrations.secretChecksum());
};

/** Returns the handler of one of Valkey's switches for the cluster bus. */
export function debugBusSwitch(name: BusSwitch): Handler {
  return (request, reply, _db, { node }) => {
    if (!clusterRulesOf(node.profile).busSwitches) return reply.error(wrongSubcommand('DEBUG', request.text(1)));
    node.clusterApi?.setBusSwitch(name, !request.is(2, '0'));
    reply.ok();
  };
}
