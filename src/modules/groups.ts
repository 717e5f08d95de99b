import { MODULES } from '../base/modules.js';
import { GROUPS } from '../commands/groups.js';
import type { CommandGroup } from '../commands/table.js';
import type { BuiltinModule } from './module.js';

/** The command table caches its parsed rows by the identity of the list of groups. */
const LISTS = new WeakMap<readonly BuiltinModule[], readonly CommandGroup[]>();

/** Returns the command groups of the core, followed by those of the modules. */
export function groupsWith(modules: readonly BuiltinModule[]): readonly CommandGroup[] {
  if (modules.length === 0) return GROUPS;
  const groups = LISTS.get(modules) ?? [...GROUPS, ...modules.map(groupOf)];
  LISTS.set(modules, groups);
  return groups;
}

function groupOf({ name, commands }: BuiltinModule): CommandGroup {
  const isNative = MODULES[name].name === '';
  return isNative ? commands : { ...commands, module: name };
}
