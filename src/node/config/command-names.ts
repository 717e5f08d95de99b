/** The names of all commands, for validating `rename-command` before a node and its command table exist. */
import { GROUPS } from '../../commands/groups.js';

let names: ReadonlySet<string> | null = null;

/**
 * Returns true if `name` is a known command. `name` must be lower case, and a subcommand is written as `config|get`.
 */
export function isCommandName(name: string): boolean {
  names ??= new Set(GROUPS.flatMap(({ rows }) => rows.map((row) => row[0])));
  return names.has(name);
}
