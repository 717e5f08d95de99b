/**
 * The CLUSTER subcommands that change membership and roles: MEET, FORGET, REPLICATE, FAILOVER, RESET, SET-CONFIG-EPOCH,
 * BUMPEPOCH and SAVECONFIG.
 *
 * This file parses the arguments. The cluster core in src/gossip validates and applies the commands.
 */
import { ERRORS, quotedLast } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import { integerAt, readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import { runAdminCommand, inCluster, wrongSubcommandForm } from './in-cluster.js';

/** The default bus port is the client port plus this offset. */
const BUS_PORT_OFFSET = 10_000;

export const meet: Handler = inCluster((call) => {
  const { request, reply } = call;
  if (request.argc > 5) return wrongSubcommandForm(call);
  const port = integerAt(request, 3);
  if (Number.isNaN(port)) return reply.error(`ERR Invalid TCP base port specified: ${quotedLast(request.text(3))}`);
  const busPort = request.argc === 5 ? integerAt(request, 4) : port + BUS_PORT_OFFSET;
  if (Number.isNaN(busPort)) return reply.error(`ERR Invalid TCP bus port specified: ${quotedLast(request.text(4))}`);
  const ip = request.text(2);
  runAdminCommand(call, { name: 'MEET', ip, port, busPort, given: { ip, port: request.text(3) } });
});

export const forget: Handler = inCluster((call) => {
  runAdminCommand(call, { name: 'FORGET', nodeId: call.request.text(2) });
});

export const replicate: Handler = inCluster((call) => {
  const { request, db } = call;
  if (request.argc === 4 && request.is(2, 'no') && request.is(3, 'one'))
    return runAdminCommand(call, { name: 'REPLICATE NO ONE' });
  if (request.argc > 3) return wrongSubcommandForm(call);
  runAdminCommand(call, { name: 'REPLICATE', nodeId: request.text(2), holdsKeys: db.engine.size > 0 });
});

export const reset: Handler = inCluster((call) => {
  const { request, reply, db } = call;
  if (request.argc > 3) return wrongSubcommandForm(call);
  const hard = request.argc === 3 && request.is(2, 'hard');
  if (request.argc === 3 && !hard && !request.is(2, 'soft')) return reply.error(ERRORS.SYNTAX);
  runAdminCommand(call, { name: 'RESET', hard, holdsKeys: db.engine.size > 0 });
});

/** Replies as soon as the failover starts. CLUSTER NODES or CLUSTER EXPLAIN shows the outcome. */
export const failover: Handler = inCluster((call) => {
  const { request, reply, session, cluster } = call;
  // A Valkey primary that shuts down sends this form to all its replicas, and names the one that takes over.
  const namesReplica = session.fromPrimary && request.argc === 5 && request.is(3, 'replicaid');
  if (namesReplica && request.text(4) !== cluster.myId) return reply.ok();
  if (request.argc > 3 && !namesReplica) return wrongSubcommandForm(call);
  const how = failoverMode(request);
  if (how === null) return reply.error(ERRORS.SYNTAX);
  runAdminCommand(call, { name: 'FAILOVER', how: how === 'forced' && namesReplica ? 'handed-over' : how });
});

function failoverMode(request: Request): 'agreed' | 'forced' | 'takeover' | null {
  if (request.argc === 2) return 'agreed';
  if (request.is(2, 'force')) return 'forced';
  return request.is(2, 'takeover') ? 'takeover' : null;
}

/** CLUSTER SET-CONFIG-EPOCH. Accepts epochs below 2⁵³, which a double represents exactly. Redis accepts up to 2⁶³. */
export const setConfigEpoch: Handler = inCluster((call) => {
  const { request, reply } = call;
  const epoch = readInteger(request, 2, reply);
  if (Number.isNaN(epoch)) return;
  if (epoch < 0) return reply.error(`ERR Invalid config epoch specified: ${quotedLast(request.text(2))}`);
  if (!Number.isSafeInteger(epoch)) return reply.error(ERRORS.NOT_INTEGER);
  runAdminCommand(call, { name: 'SET-CONFIG-EPOCH', epoch });
});

export const bumpEpoch: Handler = inCluster((call) => {
  runAdminCommand(call, { name: 'BUMPEPOCH' });
});

export const saveConfig: Handler = inCluster((call) => {
  runAdminCommand(call, { name: 'SAVECONFIG' });
});
