/**
 * The interface between a built-in module and the server.
 *
 *   base/modules.ts     one row with the names that the core knows: files, value types, events, ACL categories
 *   NAME/module.ts      a `BuiltinModule`, listed in builtin.ts
 *   NAME/external.ts    the only file of a module that code outside this directory and sim/ may import
 *
 * The build puts each module into a file of its own, which is loaded when one of its functions is first called. So a
 * `BuiltinModule` consists of plain data and functions only.
 *
 * - Boundary: A module brings its own settings, profile rows and ACL categories. A lint rule keeps their names out of
 *   `src/node` and `src/commands`.
 * - Values: All module types share the kind `MODULE`. They are saved, loaded and freed in steps.
 * - Key changes: `src/keyspace/key-feed.ts` reports writes, removals, loaded keys, dropped slots, flushes and swaps. It
 *   is null while nothing listens.
 * - State outside keys: It is stored in aux records before the keys (`src/persistence/module-aux.ts`), so a load builds
 *   an index as the keys arrive. The module converts the records to commands for an AOF without a preamble, `sextet
 *   copy` and `restore()`.
 * - Cluster-wide commands: `src/modules/shards/shards.ts` lets a command ask all shards, over connections of its own to
 *   their bus ports. `gather.ts` is the protocol, a state machine without I/O.
 */
import type { ByteLink, Host, LinkEvents, LogLevel } from '../base/host.js';
import type { ModuleName } from '../base/modules.js';
import type { Profile, ProfileName } from '../base/profiles.js';
import type { Session } from '../commands/handler.js';
import type { CommandGroup } from '../commands/table.js';
import type { Database } from '../keyspace/database.js';
import type { Engine } from '../keyspace/engine.js';
import type { KeyListener } from '../keyspace/key-feed.js';
import type { TypeProvider } from '../keyspace/types/modules/module-values.js';
import type { AuxRecord } from '../persistence/module-aux.js';
import type { Request } from '../resp/request.js';
import type { ShardNode } from './shards/shard-node.js';

export interface BuiltinModule extends TypeProvider {
  readonly name: ModuleName;
  /**
   * Rows name their ACL categories, such as `@read @search`, or `changes` adds them for some profiles. Handlers
   * propagate with `db.engine.changes`.
   */
  readonly commands: Omit<CommandGroup, 'module'>;
  /** Handlers on the hot path read the values from `engine.moduleSettings`. */
  readonly settings?: readonly ModuleSetting[];
  /** The profiles in which clients see the settings. Default: all. */
  readonly settingProfiles?: readonly ProfileName[];
  /** The settings that CONFIG SET refuses. */
  readonly startupSettings?: readonly string[];
  /** The defaults that depend on the profile, the machine or several arguments. Called only if the module is on. */
  readonly defaultsOf?: (profile: Profile, args: readonly string[], cpus: number) => Readonly<Record<string, string>>;
  /** The error for settings that contradict each other, or null. `changed` is a name of CONFIG SET; null at startup. */
  readonly conflictOf?: (setting: SettingOf, changed: string | null) => string | null;
  /** Why the arguments of `loadmodule` prevent the start, or null. */
  readonly argumentError?: (args: readonly string[]) => string | null;
  /** The directive for an argument of `loadmodule`, or null. The next argument is its value. */
  readonly directiveOf?: (argument: string) => string | null;
  /** Converts that value, if the directive spells it differently. */
  readonly directiveValue?: (directive: string, value: string) => string;
  readonly aux?: AuxFormat;
  /**
   * Creates the module's state for one server. Called at startup if `loadmodule` names the module, and otherwise when
   * its state is first needed, such as for a command from the primary.
   */
  readonly start?: (context: ModuleContext) => ModuleInstance;
}

/** The module's state outside keys. The instance saves and loads it, and deletes it when database 0 is flushed. */
export interface AuxFormat {
  /** The names of the record types. */
  readonly names: readonly string[];
  /** The command that returns the encoded records, for clients that cannot take a snapshot. */
  readonly dumpCommand: string;
  /** The first argument of the commands that replicate an internal definition. */
  readonly internalName?: string;
  /** Throws `MissingFeatureError` if `loadAux` would. */
  readonly check: (record: AuxRecord, library: ModuleContext['library']) => void;
  /** Converts a record to commands, for an AOF without a preamble and for tools. */
  readonly definitions: (record: AuxRecord, skipped: OnSkipped) => Definition[];
}

/** One named part of the state outside keys, such as an index. All strings are byte strings. */
export interface Definition {
  /** For messages, with the name quoted: `search index "books"`. */
  readonly label: string;
  /** True for the bookkeeping of a cluster, which stays in its own files. */
  readonly isInternal?: boolean;
  readonly create: readonly (readonly string[])[];
  /** Deletes the definition, but no keys. */
  readonly drop: readonly (readonly string[])[];
}

/** Receives a sentence about data that cannot be read. Such data does not keep the keys from loading. */
export type OnSkipped = (message: string) => void;

/** A directive. It can be set in the file, on the command line and, while the module is on, by CONFIG SET. */
export type ModuleSetting =
  | readonly [
      name: string,
      kind: 'integer' | 'unsigned',
      initial: number,
      range: readonly [number, number | bigint],
      summary: string,
      errorOf?: (value: bigint) => string | null,
    ]
  | readonly [name: string, kind: 'text', initial: string, errorOf: (value: string) => string | null, summary: string]
  | readonly [name: string, kind: 'one of', initial: string, choices: readonly string[], summary: string]
  | readonly [name: string, kind: 'yes/no', initial: 'yes' | 'no', none: null, summary: string]
  | readonly [name: string, kind: 'number', initial: number, parse: NumberParser, summary: string];

export type SettingOf = (name: string) => unknown;

/** Returns the value, or the error. */
export type NumberParser = (text: string, source: NumberSource) => number | string;

export interface NumberSource {
  readonly name: string;
  /** The text as an integer in Redis' syntax, or null. */
  readonly integer: number | null;
  /** True for an argument of `loadmodule`. */
  readonly isArgument: boolean;
  /** Null at startup, when other directives may not have been read yet. */
  readonly current: SettingOf | null;
}

/** A module owns no timers, sockets or files, so it has nothing to close when its server stops. */
export interface ModuleInstance {
  /** A `Shards` (shards/shards.ts), if the module has commands that cover the whole cluster. */
  readonly shards?: { accept(firstByte: number, link: ByteLink): LinkEvents | null; tick(): void };
  /** Called about ten times a second, except during the load at startup. */
  tick?(): void;
  /** Does background work, after `requestWork`, until `isOver` returns true. Returns true if work remains. */
  work?(isOver: () => boolean): boolean;
  /** Called after CONFIG SET or `changeSetting`. */
  settingsChanged?(): void;
  /** The bytes held outside `engine.arena`. They count in `used_memory`; with `maxmemory`, each command asks. */
  memoryBytes?(): number;
  /** Returns no record for an empty state, so that a server without the module can open the file. */
  saveAux?(): AuxRecord[];
  /** Returns the number of definitions loaded. */
  loadAux?(record: AuxRecord, skipped: OnSkipped): number;
  /** Called after CLUSTER RESET. Deletes the state that belongs to the former cluster, and propagates that. */
  leftCluster?(): void;
  /** Called when a node that knew no other node meets one. Returns true if it has deleted state for that reason. */
  joinedCluster?(): boolean;
  /** Each title starts with the module's name, which selects all of them in INFO. */
  info?(): readonly InfoSection[];
}

export type InfoSection = readonly [
  title: string,
  fields: readonly (readonly [name: string, value: string | number])[],
];

export interface ModuleContext {
  /** The databases, the cached time and the profile. FLUSHALL resets `engine.arena`, so only values may live there. */
  readonly engine: Engine;
  readonly host: Pick<Host, 'monotonicMs' | 'workMs' | 'random' | 'compileRegex'>;
  /** For `Shards`. */
  readonly node: ShardNode;
  /** The Unix time in milliseconds, with a fraction. */
  wallMs(): number;
  log(level: LogLevel, text: string): void;
  /** Returns true if the JavaScript heap has room for this many more bytes. V8 ends the process when it is full. */
  hasHeap(bytes: number): boolean;
  /** False if clients cannot run the module's commands, and it only keeps the data that it was given. */
  readonly isOn: boolean;
  /** The arguments of the module's `loadmodule` directive. */
  readonly args: readonly string[];
  setting(name: string): number | string;
  /** The value as CONFIG GET shows it, which is exact beyond 2^53. */
  settingText(name: string): string;
  /** Like CONFIG SET, but also for `startupSettings`. Returns the error, or null. */
  changeSetting(name: string, value: string): string | null;
  /** Starts the feed of key changes, or ends it with null. Writes cost nothing extra while no module listens. */
  listen(listener: KeyListener | null): void;
  /** Has `work` called in slices of about a millisecond. */
  requestWork(): void;
  /** Returns a test for the keys of a database that the user may read with this request, or null for all keys. */
  keyPermission(request: Request, session: Session, database: number): KeyPermission | null;
  /** Loads a large package on first use. Its name must be in LIBRARIES of scripts/build.mjs. */
  library(name: string): unknown;
}

/** Returns what the module's `start` returned for the server of `db`. */
export function instanceOf<T extends ModuleInstance>(db: Database, name: ModuleName): T {
  return db.engine.moduleInstance(name) as T;
}

export type KeyPermission = (bytes: Uint8Array, offset: number, length: number) => boolean;
