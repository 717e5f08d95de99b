/**
 * The built-in modules. `loadmodule` switches one on by the file name of the real module, and reads no file.
 *
 * The values of a module can be loaded, saved and replicated while the module is off. Only its commands are hidden.
 */

interface ModuleInfo {
  /** The name, version and options that MODULE LIST and INFO report. */
  readonly name: string;
  readonly version: number;
  readonly options: string;
  /** The names of the module's file in the known distributions, without the extension. The first is the usual one. */
  readonly files: readonly string[];
}

// biome-ignore format: a table
export const MODULES = {
  json:  { name: 'ReJSON', version: 20803, options: 'handle-io-errors', files: ['rejson', 'librejson', 'libjson'] },
  bloom: { name: 'bf',     version: 20802, options: '', files: ['redisbloom', 'rebloom', 'libvalkey_bloom'] },
} as const satisfies Record<string, ModuleInfo>;

export type ModuleName = keyof typeof MODULES;
export const MODULE_NAMES = Object.keys(MODULES) as readonly ModuleName[];

/** A `loadmodule` directive that names a built-in module. */
export interface LoadedModule {
  readonly module: ModuleName;
  readonly path: string;
  readonly args: readonly string[];
}

export function isModuleName(name: string): name is ModuleName {
  return Object.hasOwn(MODULES, name);
}

/** The argument of `loadmodule` that switches a module on. */
export function moduleFile(module: ModuleName): string {
  return `${MODULES[module].files[0]}.so`;
}

/** Returns the module that a path such as `/opt/redis-stack/lib/rejson.so` stands for, or null. */
export function moduleOfPath(path: string): ModuleName | null {
  const file = path.slice(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1).toLowerCase();
  const stem = file.split('.')[0];
  return MODULE_NAMES.find((module) => MODULES[module].files.some((name) => name === stem)) ?? null;
}

/** Converts the arguments of the `loadmodule` directives. Unknown modules are left out; they prevent the start. */
export function loadedModules(directives: readonly (readonly string[])[]): LoadedModule[] {
  return directives.flatMap(([path, ...args]) => {
    const module = moduleOfPath(path);
    return module === null ? [] : [{ module, path, args }];
  });
}

/** Returns a log message that says how to switch a module on. `subject` is what needs the module. */
export function describeModuleOff(subject: string, module: ModuleName): string {
  return (
    `${subject} needs the built-in ${module} module, which is off. ` +
    `Start the server with 'loadmodule ${moduleFile(module)}'; no such file is needed.`
  );
}

/** The defaults of the bloom module, which its `loadmodule` arguments can change. */
export interface BloomSettings {
  readonly initialSize: number;
  readonly errorRate: number;
  readonly maxCuckooFilters: number;
}

export const BLOOM_DEFAULTS: BloomSettings = { initialSize: 100, errorRate: 0.01, maxCuckooFilters: 32 };

/** Parses `[INITIAL_SIZE n] [ERROR_RATE p] [CF_MAX_EXPANSIONS n]`. Returns the settings, or the reason for refusal. */
export function parseBloomSettings(args: readonly string[]): BloomSettings | string {
  const settings = { ...BLOOM_DEFAULTS };
  for (let i = 0; i < args.length; i += 2) {
    const name = args[i].toUpperCase();
    const value = Number(args[i + 1]);
    const isCount = Number.isSafeInteger(value) && value > 0;
    if (name === 'INITIAL_SIZE' && isCount) settings.initialSize = value;
    else if (name === 'CF_MAX_EXPANSIONS' && isCount) settings.maxCuckooFilters = value;
    else if (name === 'ERROR_RATE' && value > 0 && value < 1) settings.errorRate = value;
    else return `'${args.slice(i, i + 2).join(' ')}' is not INITIAL_SIZE n, ERROR_RATE p or CF_MAX_EXPANSIONS n`;
  }
  return settings;
}
