/** Connects the built-in modules (base/modules.ts) to a node's configuration, log and INFO. */
import type { LogLevel } from '../base/host.js';
import {
  describeModuleOff,
  type LoadedModule,
  MODULE_NAMES,
  MODULES,
  moduleFile,
  moduleOfPath,
  moduleVersionIn,
} from '../base/modules.js';
import type { Profile } from '../base/profiles.js';
import type { Engine } from '../keyspace/engine.js';
import { MODULE_TYPES } from '../keyspace/types/modules/module-type.js';
import type { BuiltinModule } from '../modules/module.js';

/** Returns the log lines that explain why the `loadmodule` directives prevent the start, or null if they are valid. */
export function moduleRefusal(
  directives: readonly (readonly string[])[],
  builtin: readonly BuiltinModule[],
): string[] | null {
  for (const [i, [path = '', ...args]] of directives.entries()) {
    const module = moduleOfPath(path);
    let reason = builtin.find(({ name }) => name === module)?.argumentError?.(args) ?? null;
    if (module === null) reason = `only ${MODULE_NAMES.map(moduleFile).join(', ')} are built in`;
    else if (directives.slice(0, i).some(([earlier = '']) => moduleOfPath(earlier) === module))
      reason = `the ${module} module is already loaded`;
    if (reason !== null) return [`Module ${path} failed to load: ${reason}`, `Can't start without the module ${path}`];
  }
  return null;
}

/** Logs the modules that are on, and later each type of value that arrives while its module is off. */
export function logModules(
  modules: readonly LoadedModule[],
  { values, profile }: Engine,
  log: (level: LogLevel, text: string) => void,
): void {
  for (const { module, path } of modules)
    if (path !== '') log('notice', `Module '${MODULES[module].name}' loaded from ${path}`);
  values.modules.onFirstUse = (type) => {
    const { name, module } = MODULE_TYPES[type]!;
    if (MODULES[module].partOf !== profile.name && !modules.some((loaded) => loaded.module === module))
      log('warning', describeModuleOff(`Using the keys of type ${name}`, module));
  };
}

/** The fields of INFO modules. */
export function moduleFields(modules: readonly LoadedModule[], profile: Profile): [name: string, value: string][] {
  return modules.map(({ module }) => {
    const { name, options } = MODULES[module];
    const version = moduleVersionIn(profile, module);
    return ['module', `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[${options}]`];
  });
}
