/**
 * The built-in modules. `loadmodule` switches one on by the file name of the real module, and reads no file.
 *
 * The values of a module can be loaded, saved and replicated while the module is off. Only its commands are hidden.
 */
import type { Profile, ProfileName } from './profiles.js';

/** What the core knows about a module without loading its code (modules/module.ts). */
export interface ModuleInfo {
  /** The name, version and options that MODULE LIST and INFO report. A native feature has the name ''. */
  readonly name: string;
  readonly version: number;
  readonly options: string;
  /** The names of the module's file in the known distributions, without the extension. The first is the usual one. */
  readonly files: readonly string[];
  /** For a module without files: the profile in which it is on. The rows of a native feature name it too. */
  readonly partOf?: ProfileName;
  /** True if COMMAND, ACL CAT and errors spell the module's commands in upper case. */
  readonly isUpperCase?: boolean;
  readonly types: readonly ValueTypeInfo[];
  /** Keyspace events, by their class character. */
  readonly events: Readonly<Record<string, readonly string[]>>;
  /** ACL categories, each with the prefix of its commands. */
  readonly categories: Readonly<Record<string, string>>;
}

export interface ValueTypeInfo {
  /** The reply of TYPE. Unless the type is native, these nine characters also identify it in an RDB file. */
  readonly name: string;
  /** The encoding version that is written, and the others that can be loaded. */
  readonly version: number;
  readonly otherVersions?: readonly number[];
  /** A native type has its own type byte in RDB version 14, untagged fields, and its own OBJECT ENCODING. */
  readonly native?: { readonly rdbType: number; readonly encoding: string };
}

// biome-ignore format: a table
const TABLE = {
  json: {
    name: 'ReJSON', version: 20803, options: 'handle-io-errors', files: ['rejson', 'librejson', 'libjson'],
    types: [{ name: 'ReJSON-RL', version: 3 }],
    events: {
      d: [
        'json.set', 'json.mset', 'json.merge', 'json.del', 'json.clear', 'json.numincrby', 'json.nummultby',
        'json.numpowby', 'json.toggle', 'json.strappend', 'json.arrappend', 'json.arrinsert', 'json.arrpop',
        'json.arrtrim',
      ],
    },
    categories: { json: 'json.' },
  },
  bloom: {
    name: 'bf', version: 20802, options: '', files: ['redisbloom', 'rebloom', 'libvalkey_bloom'],
    types: [
      { name: 'MBbloom--', version: 4 }, { name: 'MBbloomCF', version: 4 }, { name: 'CMSk-TYPE', version: 0 },
      { name: 'TopK-TYPE', version: 0 }, { name: 'TDIS-TYPE', version: 0 },
    ],
    events: {},
    categories: { bloom: 'bf.', cuckoo: 'cf.', cms: 'cms.', topk: 'topk.', tdigest: 'tdigest.' },
  },
  search: {
    name: 'search', version: 21005, options: 'handle-io-errors', files: ['redisearch', 'libsearch'],
    types: [{ name: 'trietype0', version: 1 }],
    events: {},
    categories: { search: 'ft.' },
    isUpperCase: true,
  },
  timeseries: {
    name: 'timeseries', version: 11202, options: '', files: ['redistimeseries'],
    types: [{ name: 'TSDB-TYPE', version: 8, otherVersions: [7] }],
    events: {
      g: ['ts.incrby', 'ts.decrby'],
      d: [
        'ts.create', 'ts.alter', 'ts.add', 'ts.add:dest', 'ts.del', 'ts.createrule:src',
        'ts.createrule:dest', 'ts.deleterule:src', 'ts.deleterule:dest',
      ],
    },
    categories: { timeseries: 'ts.' },
  },
  'vector-sets': {
    name: 'vectorset', version: 1, options: 'handle-io-errors|handle-repl-async-load', files: [], partOf: 'redis-8',
    isUpperCase: true,
    types: [{ name: 'vectorset', version: 0 }],
    events: {},
    categories: {},
  },
  arrays: {
    name: '', version: 0, options: '', files: [], partOf: 'redis-8',
    types: [{ name: 'array', version: 0, native: { rdbType: 28, encoding: 'sliced-array' } }],
    events: { a: ['arset', 'armset', 'ardel', 'ardelrange', 'arinsert', 'arring', 'arseek'] },
    categories: {},
  },
} as const satisfies Record<string, ModuleInfo>;

type Table = typeof TABLE;
type ValuesOf<T> = T extends unknown ? T[keyof T] : never;
export type ModuleName = keyof Table;
export type LoadableModuleName = { [N in ModuleName]: Table[N]['files'] extends readonly [] ? never : N }[ModuleName];
export type ModuleTypeName = Table[ModuleName]['types'][number]['name'];
export type ModuleEventName = ValuesOf<Table[ModuleName]['events']>[number];

export const MODULES: Readonly<Record<ModuleName, ModuleInfo>> = TABLE;
export const ALL_MODULE_NAMES = Object.keys(MODULES) as readonly ModuleName[];
/** The modules that `loadmodule` can switch on. */
export const MODULE_NAMES = ALL_MODULE_NAMES.filter(
  (module): module is LoadableModuleName => MODULES[module].files.length > 0,
);

/** A `loadmodule` directive that names a built-in module. */
export interface LoadedModule {
  readonly module: ModuleName;
  readonly path: string;
  readonly args: readonly string[];
}

export function isModuleName(name: string): name is LoadableModuleName {
  return MODULE_NAMES.some((module) => module === name);
}

/** Replaces `all` by every module, and removes duplicates. */
export function expandModules(names: readonly (LoadableModuleName | 'all')[]): LoadableModuleName[] {
  return [...new Set(names.flatMap((name) => (name === 'all' ? MODULE_NAMES : [name])))];
}

/** Parses names that are separated by commas, such as `json,search` or `all`. Returns null if one is unknown. */
export function parseModules(text: string): LoadableModuleName[] | null {
  const names = text.split(',').map((name) => name.trim());
  return names.every((name) => name === 'all' || isModuleName(name)) ? expandModules(names) : null;
}

/** The version that MODULE LIST, HELLO and INFO report. */
export function moduleVersionIn(profile: Profile, module: ModuleName): number {
  return (isModuleName(module) ? profile.moduleVersion : null) ?? MODULES[module].version;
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

/** The modules that a profile lists without a `loadmodule` directive. */
export function modulesOfProfile(profile: ProfileName): LoadedModule[] {
  const names = ALL_MODULE_NAMES.filter((module) => MODULES[module].partOf === profile && MODULES[module].name !== '');
  return names.map((module) => ({ module, path: '', args: [] }));
}

/** Returns a log message that says how to switch a module on. `subject` is what needs the module. */
export function describeModuleOff(subject: string, module: ModuleName, advice = ''): string {
  const { partOf } = MODULES[module];
  const start = `${advice} Start the server with`.trimStart();
  if (partOf !== undefined) return `${subject} needs another profile. ${start} 'compat ${partOf}'.`;
  return (
    `${subject} needs the built-in ${module} module, which is off. ` +
    `${start} 'loadmodule ${moduleFile(module)}'; no such file is needed.`
  );
}
