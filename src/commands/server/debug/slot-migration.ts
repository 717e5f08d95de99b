/** Redis 8's DEBUG subcommands that inject faults into atomic slot migration and choose how slots are trimmed. */
import { ERRORS, wrongSubcommand } from '../../../base/errors.js';
import { FAILPOINT_STATES } from '../../../slots/atomic/redis.js';
import { readInteger } from '../../arguments.js';
import { TRIM_METHODS } from '../../cluster/api.js';
import type { Handler } from '../../handler.js';

// biome-ignore format: a table
const CHANNELS = [
  ['import-main-channel',  'target', 'main'],
  ['import-rdb-channel',   'target', 'snapshot'],
  ['migrate-main-channel', 'source', 'main'],
  ['migrate-rdb-channel',  'source', 'snapshot'],
] as const;

/** Two empty arguments remove the failpoint. */
export const debugAsmFailpoint: Handler = (request, reply, _db, { node }) => {
  if (node.clusterApi === null) return reply.error(ERRORS.CLUSTER_DISABLED);
  const row = CHANNELS.find(([name]) => request.is(2, name));
  const state = request.text(3).toLowerCase();
  const isValid = row === undefined ? request.len[2] === 0 && state === '' : FAILPOINT_STATES.has(state);
  if (!isValid) return reply.error('ERR Failed to set ASM fail point');
  node.clusterApi.migrations.debug.failpoint = row === undefined ? null : { side: row[1], channel: row[2], state };
  reply.ok();
};

export const debugAsmTrimMethod: Handler = (request, reply, _db, { node }) => {
  if (node.clusterApi === null) return reply.error(ERRORS.CLUSTER_DISABLED);
  const method = TRIM_METHODS.find((name) => request.is(2, name));
  if (method === undefined) return reply.error('ERR Failed to set ASM trim method');
  const delayMicros = request.argc === 4 ? readInteger(request, 3, reply) : 0;
  if (Number.isNaN(delayMicros)) return;
  Object.assign(node.clusterApi.trimmer.debug, { method, delayMicros });
  reply.ok();
};

/** Redis' other pause points belong to its fork and its second replication connection, which sextet does not have. */
export const debugReplPause: Handler = (request, reply, _db, { node }) => {
  const stops = request.is(2, 'on-streaming-repl-buf');
  if (!stops && !request.is(2, 'clear')) return reply.error(wrongSubcommand('DEBUG', request.text(1)));
  if (node.clusterApi !== null) node.clusterApi.migrations.debug.stopsWhenDraining = stops;
  else if (stops) return reply.error(ERRORS.CLUSTER_DISABLED);
  reply.ok();
};
