/**
 * Decides whether a script may start, by checking its shebang flags against the node's state. Corresponds to Redis'
 * `scriptPrepareForRun`.
 *
 * A script without a shebang is rejected only on a stale replica. Otherwise it starts, and each command that it calls
 * is checked individually.
 */
import { aofWriteError, ERRORS } from '../../base/errors.js';
import type { ScriptCall } from '../../commands/scripts/api.js';
import { SCRIPT_FLAG, UNDECLARED } from '../../scripting/shebang.js';
import type { Node } from '../node.js';
import { hasGoodReplicas } from '../replication/refusals.js';
import type { RunContext } from './calls.js';

const NO_CLUSTER = "ERR Can not run script on cluster, 'no-cluster' flag is set.";
const STALE =
  "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and 'allow-stale' flag is not set on " +
  'the script.';
const ON_REPLICA = 'READONLY Can not run script with write flag on readonly replica';
const WRITE_IN_RO_COMMAND = 'ERR Can not execute a script with write flag using *_ro command.';
const CANNOT_SAVE =
  "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Writable scripts are " +
  "blocked. Use 'no-writes' flag for read only scripts.";
const AOF_ERROR =
  "MISCONF Redis is configured to persist data to AOF, but it's currently unable to persist to disk. Writable scripts are " +
  "blocked. Use 'no-writes' flag for read only scripts. AOF error: ";

export function refusalOf(node: Node, { program, isReadOnly }: ScriptCall, context: RunContext): string | null {
  const { flags } = program;
  const { replication, config } = node;
  const isStale = replication.isReplica && !replication.isConnected && !config.replicaServeStaleData;
  if ((flags & UNDECLARED) !== 0) return isStale ? ERRORS.MASTER_DOWN : null;
  if ((flags & SCRIPT_FLAG['no-cluster']) !== 0 && node.isCluster) return NO_CLUSTER;
  if (isStale && (flags & SCRIPT_FLAG['allow-stale']) === 0) return STALE;
  if ((flags & SCRIPT_FLAG['no-writes']) !== 0) return null;
  return (
    writerRefusal(node, isReadOnly, context) ??
    (context.wasOutOfMemory && !context.ignoresMemory ? ERRORS.OUT_OF_MEMORY : null)
  );
}

function writerRefusal(node: Node, readsOnly: boolean, { caller }: RunContext): string | null {
  const { storage, replication, config } = node;
  if (!caller.fromPrimary) {
    if (replication.isReplica && config.replicaReadOnly) return ON_REPLICA;
    if (storage.saving.refusesWrites) return CANNOT_SAVE;
    const { error } = storage.aof;
    if (error !== null) return `${AOF_ERROR}${aofWriteError(error).split(': ').at(-1)}`;
  }
  if (readsOnly) return WRITE_IN_RO_COMMAND;
  return hasGoodReplicas(node) ? null : ERRORS.NO_REPLICAS;
}
