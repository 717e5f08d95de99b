/**
 * The names of all commands, for a configuration: it may rename them.
 *
 * It is read before there is a node, and its table of commands.
 */
import { GROUPS } from '../../commands/groups.js';

let names: ReadonlySet<string> | null = null;

/** Tells whether there is a command of this name. It is in lower case; a sub-command is `config|get`. */
export function isCommandName(name: string): boolean {
  names ??= new Set(GROUPS.flatMap(({ rows }) => rows.map((row) => row[0])));
  return names.has(name);
}
