/**
 * Classifies the error of a command that fails in the replication stream or in an AOF.
 *
 * Only commands that succeeded are propagated, so an error normally means that this node has missed a write. This file
 * lists the errors that are known to be harmless. Every other error counts as a lost write, because commands from a
 * newer server can fail in ways that we cannot predict.
 */
import { BEYOND_LIMIT } from '../base/errors.js';

export interface FailedCommand {
  /** The command name in lowercase, as in the command table. */
  readonly name: string;
  /** The error reply, without the leading dash. */
  readonly error: string;
  readonly changedData: boolean;
}

/**
 * The kind of failure. `harmless` means that no write was lost. `conflict` means that the command is supported, but a
 * key's value differs from its value when the command first ran. `unsupported` means that this server cannot run the
 * command. `limit` means that it has run, but without an item that exceeds a limit of a module.
 */
export type ApplyError = 'harmless' | 'conflict' | 'limit' | 'unsupported';

/** Commands in the replication stream that neither change data nor affect later commands. */
const NO_DATA: ReadonlySet<string> = new Set([
  'ping',
  'replconf',
  'publish',
  'spublish',
  'cluster|setslot',
  'cluster|syncslots',
  'cluster|failover',
]);
const SCRIPTS: ReadonlySet<string> = new Set(['eval', 'evalsha']);

/** Prefixes of the error replies that indicate a conflict with the existing data. */
const CONFLICTS: readonly string[] = [
  'WRONGTYPE ',
  'BUSYKEY ',
  'BUSYGROUP ',
  'NOGROUP ',
  'INVALIDOBJ ',
  'ERR value is not a',
  'ERR hash value is not a',
  'ERR increment ',
  'ERR resulting score ',
  'ERR no such key',
  'ERR index out of range',
  'ERR The ID specified in XADD is equal or smaller',
  'ERR The ID specified in XSETID is smaller',
  'ERR The entries_added specified in XSETID is smaller',
  'ERR The XGROUP subcommand requires the key to exist',
  "ERR Library '",
  'ERR Library not found',
];

/** Error substrings that indicate that a script used a feature that this server does not support. */
const UNSUPPORTED_IN_SCRIPT = [
  'Unknown Redis command',
  'Wrong number of args',
  'syntax error',
  'DB index',
  'DUMP payload',
];

export function classifyApplyError({ name, error, changedData }: FailedCommand): ApplyError {
  if (NO_DATA.has(name)) return 'harmless';
  // Before Redis 7.0, a script that had made a write was propagated verbatim even if it failed afterwards. The same
  // failure is then expected here.
  if (SCRIPTS.has(name) && changedData && !UNSUPPORTED_IN_SCRIPT.some((part) => error.includes(part)))
    return 'harmless';
  if (error.startsWith(BEYOND_LIMIT)) return 'limit';
  return CONFLICTS.some((start) => error.startsWith(start)) ? 'conflict' : 'unsupported';
}
