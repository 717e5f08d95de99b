/** Finds the module of an aux record, and converts records to commands. */
import { MODULES } from '../base/modules.js';
import type { AuxRecord } from '../persistence/module-aux.js';
import type { BuiltinModule, Definition, OnSkipped } from './module.js';

export function moduleOfAux(modules: readonly BuiltinModule[], name: string): BuiltinModule | undefined {
  return modules.find(({ aux }) => aux?.names.includes(name));
}

export function definitionsOf(
  modules: readonly BuiltinModule[],
  records: readonly AuxRecord[],
  skipped: OnSkipped,
  withInternal = false,
): Definition[] {
  return records
    .flatMap((record) => moduleOfAux(modules, record.name)?.aux?.definitions(record, skipped) ?? [])
    .filter(({ isInternal }) => withInternal || !isInternal);
}

/** The commands that read the aux records of a server, given its reply to INFO modules. */
export function dumpCommandsOf(modules: readonly BuiltinModule[], info: string): string[] {
  return modules.flatMap(({ name, aux }) =>
    aux && info.includes(`module:name=${MODULES[name].name},`) ? [aux.dumpCommand] : [],
  );
}
