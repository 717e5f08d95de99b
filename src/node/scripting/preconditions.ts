/**
 * Decides whether a script may start, by checking its shebang flags against the node's state. Corresponds to Redis'
 * `scriptPrepareForRun`.
 *
 * A script without a shebang is rejected only on a stale replica. Otherwise it starts, and each command that it calls
 * is checked individually.
 */
import { ERRORS } from '../../base/errors.js';
import type { ScriptCall } from '../../commands/scripts/api.js';
import { SCRIPT_FLAG, UNDECLARED } from '../../scripting/shebang.js';
import type { Node } from '../node.js';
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
  const { isStale } = context.conditions;
  if ((flags & UNDECLARED) !== 0) return isStale ? ERRORS.MASTER_DOWN : null;
  if ((flags & SCRIPT_FLAG['no-cluster']) !== 0 && node.isCluster) return NO_CLUSTER;
  if (isStale && (flags & SCRIPT_FLAG['allow-stale']) === 0) return STALE;
  if ((flags & SCRIPT_FLAG['no-writes']) !== 0) return null;
  return (
    writerRefusal(isReadOnly, context) ??
    (context.wasOutOfMemory && !context.ignoresMemory ? ERRORS.OUT_OF_MEMORY : null)
  );
}

function writerRefusal(readsOnly: boolean, { caller, conditions }: RunContext): string | null {
  if (!caller.fromPrimary) {
    if (conditions.isReadOnlyReplica) return ON_REPLICA;
    const { diskError } = conditions;
    if (diskError === ERRORS.CANNOT_SAVE) return CANNOT_SAVE;
    if (diskError !== null) return `${AOF_ERROR}${diskError.split(': ').at(-1)}`;
  }
  if (readsOnly) return WRITE_IN_RO_COMMAND;
  return conditions.hasGoodReplicas ? null : ERRORS.NO_REPLICAS;
}
