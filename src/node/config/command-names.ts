/** The names of all commands, for validating `rename-command` before a node and its command table exist. */
import { ALL_GROUPS } from '../../modules/builtin.js';

let names: ReadonlySet<string> | null = null;

/**
 * Returns true if `name` is a known command. `name` must be lower case, and a subcommand is written as `config|get`.
 */
export function isCommandName(name: string): boolean {
  names ??= new Set(ALL_GROUPS.flatMap(({ rows }) => rows.map((row) => row[0])));
  return names.has(name);
}
