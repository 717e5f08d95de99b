/**
 * The command table. Looks up a command by the bytes of its name, without creating a string.
 *
 *   hash of the lower-case name ──▶ bucket in an open-addressing hash table
 *
 *   buckets  int16[4096]   │ -1 │ 7 │ -1 │ 12 │ …            command ID, or -1 if empty
 *   names    uint8[n × 24] │ g e t 0 0 … │ s e t 0 … │ …      24 bytes per command
 *
 * Subcommands share the table. A subcommand's name is hashed together with the ID of its container command, such as
 * CONFIG. A command's ID is its index in `commands`, in the typed arrays here and in the command statistics.
 *
 * A command is hidden if the profile lacks it or its module is off. It has an ID, but only `findHidden` returns it.
 *
 * HOT path (all benchmarks): `find` and the typed arrays are used for every command.
 */
import { type ModuleName, MODULES } from '../base/modules.js';
import { DEFAULT_PROFILE, type Profile, PROFILE_NAMES, type ProfileName } from '../base/profiles.js';
import type { Request } from '../resp/request.js';
import type { DocRow } from './docs-syntax.js';
import type { Handler } from './handler.js';
import { type ProfileChange, RowChanges } from './profile-rows.js';
import { FLAG, type Flags, KEY_FLAG, type KeySpec, parseFlags, parseKeys, profilesOf, type Row } from './row.js';

/** Returned by `find` when the command or subcommand name is unknown. */
export const UNKNOWN_COMMAND = -1;
export const UNKNOWN_SUBCOMMAND = -2;

/** The hash table has at least three buckets per command, to keep probe sequences short. */
const BUCKET_BITS = 12;
const BUCKETS = 1 << BUCKET_BITS;
/** The multiplier of Fibonacci hashing. */
const GOLDEN_RATIO = 0x9e3779b1 | 0;
/** The bytes reserved for each name. The longest name, `count-failure-reports`, has 21 characters. */
const NAME_MAX = 24;
const NO_CONTAINER = -1;
/**
 * The container ID that marks a renamed command. No lookup uses this ID, so the command's old name no longer matches.
 */
const RENAMED = -2;
/** Added to the container ID of a hidden command, so that ordinary lookups miss it. Larger than any command ID. */
const HIDDEN = 8192;

export interface CommandGroup<H = Handler> {
  /** The name of the group in COMMAND DOCS. */
  readonly name: string;
  readonly rows: readonly Row<H>[];
  readonly docs: () => readonly DocRow[];
  /** How the profiles change a module's rows. Those of the core are in profile-rows.ts. */
  readonly changes?: readonly ProfileChange[];
  /** The built-in module that must be on for clients to see the commands. */
  readonly module?: ModuleName;
}

/** The first key, last key and step that COMMAND INFO reports. A negative `last` counts from the end. */
export interface KeyRange {
  readonly first: number;
  readonly last: number;
  readonly step: number;
}

export interface Command<H = unknown> {
  readonly id: number;
  /** The full name, such as `get` or `config|get`. */
  readonly name: string;
  /** The name in the case in which the real server reports it. */
  readonly shownName: string;
  readonly group: string;
  readonly arity: number;
  /** The command's flags, as a bit mask of FLAG values. */
  readonly flags: number;
  /** The command's ACL categories, as a bit mask of CATEGORY values. */
  readonly categories: number;
  readonly keySpecs: readonly KeySpec[];
  readonly range: KeyRange;
  readonly memberArg: number;
  readonly since: string;
  readonly summary: string;
  readonly run: H;
  readonly container: Command | null;
  /** The subcommands that the profile has. */
  readonly subcommands: Command<H>[];
  /** The profile whose syntax the command has. */
  readonly profile: Profile;
  /** The profiles that have the command. */
  readonly profiles: readonly ProfileName[];
  readonly module: ModuleName | null;
  /** True if the table's profile lacks the command, or if its module is off. */
  readonly isHidden: boolean;
}

export class CommandTable<H = Handler> {
  /** All commands by ID, including hidden ones. */
  commands: readonly Command<H>[];
  /** The commands and subcommands that the profile has. */
  visible: readonly Command<H>[];
  /** The visible commands except subcommands. */
  topLevel: readonly Command[];
  /** The handlers by command ID. Fault injection can replace an entry temporarily. */
  readonly handlers: H[];

  /** Command properties, indexed by command ID. The dispatcher reads them before it runs a command. */
  readonly arity: Int16Array;
  readonly flags: Int32Array;
  readonly firstKey: Uint8Array;
  readonly lastKey: Int8Array;
  readonly keyStep: Uint8Array;
  readonly memberArg: Uint8Array;

  private buckets: Int16Array;
  private readonly names: Uint8Array;
  private readonly nameLengths: Uint8Array;
  private readonly containers: Int16Array;
  private readonly isContainer: Uint8Array;
  private readonly masks: Columns['masks'];
  private readonly docs = new Map<string, DocRow>();
  /** The lower-case names assigned by rename-command, or null if there are none. */
  private newNames: Map<string, number> | null = null;
  /** The IDs of the renamed commands, by their original names. */
  private readonly oldNames = new Map<string, number>();

  /**
   * Builds the table. A row without a handler is skipped, unless it is a container and one of its subcommands has a
   * handler.
   */
  constructor(
    private readonly groups: readonly CommandGroup<H>[],
    readonly profile: Profile = DEFAULT_PROFILE,
    modules: readonly ModuleName[] = [],
  ) {
    const commands = commandsOf(groups, profile, modules) as readonly Command<H>[];
    const columns = columnsOf(commands);
    this.commands = commands;
    this.handlers = columns.handlers.slice() as H[];
    this.containers = columns.containers.slice(); // changed by `rename`
    this.visible = columns.visible as readonly Command<H>[];
    this.topLevel = columns.topLevel;
    this.arity = columns.arity;
    this.flags = columns.flags.slice();
    this.firstKey = columns.firstKey;
    this.lastKey = columns.lastKey;
    this.keyStep = columns.keyStep;
    this.memberArg = columns.memberArg;
    this.buckets = columns.buckets;
    this.names = columns.names;
    this.nameLengths = columns.nameLengths;
    this.isContainer = columns.isContainer;
    this.masks = columns.masks;
  }

  /** Shows the commands of more modules. A hidden command already has its ID and its entries in the arrays. */
  showModules(modules: readonly ModuleName[]): void {
    this.commands = commandsOf(this.groups, this.profile, modules) as readonly Command<H>[];
    const { visible, topLevel, buckets, containers } = columnsOf(this.commands);
    this.visible = visible as readonly Command<H>[];
    this.topLevel = topLevel;
    this.buckets = buckets;
    for (const { id } of visible) if (this.containers[id] !== RENAMED) this.containers[id] = containers[id];
  }

  /**
   * Returns an array indexed by command ID, with 1 for each command that matches the predicate. Tables with the same
   * commands share the array for a given function, so neither the array nor the function's answers may change.
   */
  maskOf(isTrue: (command: Command) => boolean): Uint8Array {
    const mask = this.masks.get(isTrue) ?? new Uint8Array(this.commands.map(isTrue).map(Number));
    this.masks.set(isTrue, mask);
    return mask;
  }

  /** Returns the request's command ID, UNKNOWN_COMMAND or UNKNOWN_SUBCOMMAND. */
  find(request: Request): number {
    return this.findAt(request, 0);
  }

  /**
   * Like `find`, but first tries the previous request's command, because pipelines usually repeat one command. This
   * saves about 10 % of the cost of a list push.
   */
  findAfter(request: Request, before: Request): number {
    const id = before.command;
    const isPlain = id >= 0 && this.containers[id] === NO_CONTAINER && this.isContainer[id] === 0;
    return isPlain && request.sameAs(before, 0) ? id : this.find(request);
  }

  /** Like `find`, for a command that starts at argument `from`. */
  findAt(request: Request, from: number): number {
    const { buf, off, len } = request;
    let id = this.lookUp(NO_CONTAINER, buf, off[from], len[from]);
    if (id < 0 && this.newNames !== null) id = this.byNewName(buf, off[from], len[from]);
    if (id < 0 || this.isContainer[id] === 0 || request.argc === from + 1) return id;
    const sub = this.lookUp(id, buf, off[from + 1], len[from + 1]);
    return sub < 0 ? UNKNOWN_SUBCOMMAND : sub;
  }

  /** Returns the ID of the hidden command that a request names, or UNKNOWN_COMMAND. Call it after `find` has failed. */
  findHidden(request: Request): number {
    const { buf, off, len } = request;
    let id = this.lookUp(NO_CONTAINER, buf, off[0], len[0]);
    if (id < 0) id = this.lookUp(NO_CONTAINER + HIDDEN, buf, off[0], len[0]);
    if (id < 0 || this.isContainer[id] === 0 || request.argc === 1) return id;
    return this.lookUp(id + HIDDEN, buf, off[1], len[1]);
  }

  /** Like `find`, but includes hidden and renamed commands. For commands from a primary, an AOF or a slot import. */
  findAny(request: Request): number {
    const id = this.find(request);
    if (id >= 0) return id;
    const renamed = this.findRenamed(request);
    return renamed >= 0 ? renamed : this.findHidden(request);
  }

  /** Returns the ID of the renamed command whose original name a request has, or else UNKNOWN_COMMAND. */
  findRenamed({ buf, off, len, argc }: Request): number {
    if (this.newNames === null) return UNKNOWN_COMMAND;
    const id = this.oldNames.get(lowerCase(buf, off[0], len[0])) ?? UNKNOWN_COMMAND;
    return id < 0 || this.isContainer[id] === 0 || argc === 1 ? id : this.lookUp(id, buf, off[1], len[1]);
  }

  /** Looks up a full name such as `get`, `config` or `config|get`. Returns null if it is unknown. */
  byName(name: Uint8Array): Command<H> | null {
    const bar = name.indexOf(124);
    const end = bar < 0 ? name.length : bar;
    let id = this.lookUp(NO_CONTAINER, name, 0, end);
    if (id < 0) id = this.byNewName(name, 0, end);
    if (id < 0 || bar < 0) return id < 0 ? null : this.commands[id];
    const sub = this.lookUp(id, name, bar + 1, name.length - bar - 1);
    return sub < 0 ? null : this.commands[sub];
  }

  /** Implements rename-command. The old name stops working, and an empty new name disables the command. */
  rename(from: Uint8Array, to: Uint8Array): void {
    const command = this.byName(from);
    if (command === null) return; // sextet does not have this command
    this.containers[command.id] = RENAMED;
    this.oldNames.set(command.name, command.id);
    this.newNames ??= new Map();
    for (const [name, id] of this.newNames) if (id === command.id) this.newNames.delete(name);
    if (to.length > 0) this.newNames.set(lowerCase(to, 0, to.length), command.id);
  }

  private byNewName(buf: Uint8Array, at: number, length: number): number {
    return this.newNames?.get(lowerCase(buf, at, length)) ?? UNKNOWN_COMMAND;
  }

  /** Returns a command's docs row. Reads one group at a time, so that a module that is off stays unloaded. */
  docOf(command: Command): DocRow {
    if (!this.docs.has(command.name)) {
      const changes = new RowChanges(this.profile.name, this.groups);
      const group = this.groups.find(({ rows }) => rows.some((row) => row[0] === command.name));
      for (const row of group?.docs() ?? []) this.docs.set(row[0], changes.applyToDocs(row));
    }
    const doc = this.docs.get(command.name);
    if (doc === undefined) throw new Error(`no docs for '${command.name}'`);
    return doc;
  }

  private lookUp(container: number, buf: Uint8Array, at: number, length: number): number {
    let bucket = hashName(container, buf, at, length);
    for (;;) {
      const id = this.buckets[bucket];
      if (id < 0) return UNKNOWN_COMMAND;
      if (this.nameLengths[id] === length && this.containers[id] === container && this.isNamed(id, buf, at, length))
        return id;
      bucket = (bucket + 1) & (BUCKETS - 1);
    }
  }

  private isNamed(id: number, buf: Uint8Array, at: number, length: number): boolean {
    const name = id * NAME_MAX;
    for (let i = 0; i < length; i++) {
      const c = buf[at + i];
      if ((c >= 65 && c <= 90 ? c | 32 : c) !== this.names[name + i]) return false;
    }
    return true;
  }
}

const COLUMNS = new WeakMap<readonly Command[], Columns>();

function columnsOf(commands: readonly Command[]): Columns {
  if (!COLUMNS.has(commands)) COLUMNS.set(commands, new Columns(commands));
  return COLUMNS.get(commands)!;
}

/** The arrays of a table. They depend only on the commands, so all nodes in a process share them. */
class Columns {
  readonly visible: Command[] = [];
  readonly topLevel: Command[] = [];
  readonly handlers: unknown[] = [];
  readonly arity: Int16Array;
  readonly flags: Int32Array;
  readonly firstKey: Uint8Array;
  readonly lastKey: Int8Array;
  readonly keyStep: Uint8Array;
  readonly memberArg: Uint8Array;
  readonly buckets = new Int16Array(BUCKETS).fill(UNKNOWN_COMMAND);
  readonly names: Uint8Array;
  readonly nameLengths: Uint8Array;
  readonly containers: Int16Array;
  readonly isContainer: Uint8Array;
  readonly masks = new WeakMap<(command: Command) => boolean, Uint8Array>();

  constructor(private readonly commands: readonly Command[]) {
    if (commands.length * 3 > BUCKETS) throw new Error('too many commands for the command table');
    this.arity = new Int16Array(commands.length);
    this.flags = new Int32Array(commands.length);
    this.firstKey = new Uint8Array(commands.length);
    this.lastKey = new Int8Array(commands.length);
    this.keyStep = new Uint8Array(commands.length);
    this.memberArg = new Uint8Array(commands.length);
    this.names = new Uint8Array(commands.length * NAME_MAX);
    this.nameLengths = new Uint8Array(commands.length);
    this.containers = new Int16Array(commands.length);
    this.isContainer = new Uint8Array(commands.length);
    const names = commands.map(({ name }) => name.slice(name.indexOf('|') + 1).padEnd(NAME_MAX, '\0'));
    Buffer.from(this.names.buffer).write(names.join(''), 'latin1');
    for (const command of commands) this.register(command);
  }

  private register(command: Command): void {
    const { id, range, container, isHidden } = command;
    if (!isHidden) this.visible.push(command);
    if (!isHidden && container === null) this.topLevel.push(command);
    this.handlers.push(command.run);
    this.arity[id] = command.arity;
    this.flags[id] = command.flags;
    this.firstKey[id] = range.first;
    this.lastKey[id] = range.last;
    this.keyStep[id] = range.step;
    this.memberArg[id] = command.memberArg;
    this.containers[id] = (container?.id ?? NO_CONTAINER) + (isHidden ? HIDDEN : 0);
    if (container !== null) this.isContainer[container.id] = 1;
    this.registerName(command);
  }

  private registerName({ id, name, isHidden }: Command): void {
    const length = name.length - name.indexOf('|') - 1;
    if (length > NAME_MAX) throw new Error(`command name '${name}' is too long`);
    this.nameLengths[id] = length;
    let bucket = hashName(this.containers[id], this.names, id * NAME_MAX, length);
    for (; this.buckets[bucket] >= 0; bucket = (bucket + 1) & (BUCKETS - 1)) {
      const other = this.commands[this.buckets[bucket]];
      if (other.name === name && other.isHidden === isHidden) throw new Error(`two rows for '${name}'`);
    }
    this.buckets[bucket] = id;
  }
}

function lowerCase(buf: Uint8Array, at: number, length: number): string {
  return Buffer.from(buf.subarray(at, at + length))
    .toString('latin1')
    .toLowerCase();
}

/** Hashes the length and five characters, which tell nearly all names apart. */
function hashName(container: number, buf: Uint8Array, at: number, length: number): number {
  if (length < 2) return 0;
  const end = at + length;
  const ends = buf[at] | (buf[at + 1] << 8) | (buf[end - 2] << 16) | (buf[end - 1] << 24) | 0x20202020;
  const rest = (buf[at + (length >> 1)] | 0x20) + (length << 8) + (container << 16);
  return Math.imul(ends ^ Math.imul(rest, GOLDEN_RATIO), GOLDEN_RATIO) >>> (32 - BUCKET_BITS);
}

/** Caches the parsed rows. Commands are immutable, so all nodes in a process share them. */
const PARSED = new WeakMap<readonly CommandGroup<unknown>[], Map<string, readonly Command[]>>();

/** Parses all rows into commands, without building a lookup table. */
export function commandsOf(
  groups: readonly CommandGroup<unknown>[],
  profile = DEFAULT_PROFILE,
  modules: readonly ModuleName[] = [],
): readonly Command[] {
  const variant = [profile.name, ...modules].join(' ');
  const variants = PARSED.get(groups) ?? new Map<string, readonly Command[]>();
  const known = variants.get(variant);
  if (known !== undefined) return known;
  const reader = new RowReader(modules, profile, new RowChanges(profile.name, groups));
  for (const group of groups) reader.readGroup(group);
  PARSED.set(groups, variants.set(variant, reader.commands));
  return reader.commands;
}

class RowReader {
  readonly commands: Command[] = [];
  /** `container` is the most recent top-level row. `made` is the command built from that row, or null until then. */
  private container: Row<unknown> | null = null;
  private made: Command | null = null;
  // Many rows have identical columns, so each distinct column is parsed once.
  private readonly flags = new Map<string, Flags>();
  private readonly keys = new Map<string, KeyInfo>();

  private readonly profiles = new Map<string, readonly ProfileName[]>();

  private module: ModuleName | null = null;

  constructor(
    private readonly modules: readonly ModuleName[],
    private readonly profile: Profile,
    private readonly changes: RowChanges,
  ) {}

  /** Of several rows with one name, the profile's row is used. If the profile has none, the first row is. */
  readGroup({ rows, name, module }: CommandGroup<unknown>): void {
    this.module = module ?? null;
    for (let i = 0; i < rows.length; ) {
      let row = rows[i];
      let profiles = this.profilesOf(row);
      for (i++; i < rows.length && rows[i][0] === row[0]; i++) {
        const more = this.profilesOf(rows[i]);
        if (more.some((profile) => profiles.includes(profile))) throw new Error(`two rows for '${row[0]}'`);
        if (more.includes(this.profile.name)) row = rows[i];
        profiles = PROFILE_NAMES.filter((profile) => profiles.includes(profile) || more.includes(profile));
      }
      this.read(this.changes.applyTo(row), name, profiles);
    }
  }

  private profilesOf(row: Row<unknown>): readonly ProfileName[] {
    let read = this.profiles.get(row[2]);
    if (read === undefined) this.profiles.set(row[2], (read = profilesOf(row)));
    return read;
  }

  private read(row: Row<unknown>, group: string, profiles: readonly ProfileName[]): void {
    const name = row[0];
    const bar = name.indexOf('|');
    if (bar < 0) {
      this.container = row;
      this.made = row[5] === null ? null : this.add(row, group, null, profiles);
      return;
    }
    if (this.container === null || this.container[0] !== name.slice(0, bar))
      throw new Error(`the row of '${name}' must follow the row of its container`);
    if (row[5] === null) return;
    this.made ??= this.add(this.container, group, null, this.profilesOf(this.container));
    const subcommand = this.add(row, group, this.made, this.made.isHidden ? this.made.profiles : profiles);
    if (!subcommand.isHidden) this.made.subcommands.push(subcommand);
  }

  private add(row: Row<unknown>, group: string, container: Command | null, profiles: readonly ProfileName[]): Command {
    const { flags, categories } = this.flagsOf(row[2]);
    const { keySpecs, range, movable, memberArg } = this.keysOf(row[3]);
    const command: Command = {
      id: this.commands.length,
      name: row[0],
      shownName: this.module !== null && MODULES[this.module].isUpperCase ? row[0].toUpperCase() : row[0],
      group,
      arity: row[1],
      flags: flags | (movable ? FLAG.MOVABLEKEYS : 0),
      categories,
      keySpecs,
      range,
      memberArg,
      since: row[4],
      summary: row[6],
      run: row[5] ?? noHandler,
      container,
      subcommands: [],
      profile: this.profile,
      profiles,
      module: this.module,
      isHidden: !profiles.includes(this.profile.name) || (this.module !== null && !this.modules.includes(this.module)),
    };
    this.commands.push(command);
    return command;
  }

  private flagsOf(column: string): Flags {
    let read = this.flags.get(column);
    if (read === undefined) this.flags.set(column, (read = parseFlags(column)));
    return read;
  }

  private keysOf(column: string): KeyInfo {
    let read = this.keys.get(column);
    if (read === undefined) this.keys.set(column, (read = readKeys(column)));
    return read;
  }
}

/** The handler of a container command. It is unreachable, because a call without a subcommand fails the arity check. */
const noHandler: Handler = () => {
  throw new Error('a container command was executed');
};

interface KeyInfo {
  readonly keySpecs: readonly KeySpec[];
  readonly range: KeyRange;
  readonly movable: boolean;
  readonly memberArg: number;
}

function readKeys(column: string): KeyInfo {
  const { specs, memberArg } = parseKeys(column);
  const { range, movable } = legacyRange(specs);
  return { keySpecs: specs, range, movable, memberArg };
}

/**
 * Computes the legacy (first, last, step) key range, and whether any keys fall outside it. Several specs merge into one
 * range only if they are adjacent.
 */
function legacyRange(specs: readonly KeySpec[]): { range: KeyRange; movable: boolean } {
  let first = 0;
  let last = 0;
  let step = 0;
  let movable = false;
  for (const spec of specs) {
    const plain = spec.begin === 'index' && spec.find === 'range';
    const follows = first === 0 || (spec.step === 1 && last === spec.at - 1);
    if (!plain || (specs.length > 1 && spec.step !== 1) || !follows) {
      movable = true;
      continue;
    }
    if (spec.flags & KEY_FLAG.INCOMPLETE) movable = true;
    if (first === 0) first = spec.at;
    last = spec.last < 0 ? spec.last : spec.at + spec.last;
    step = spec.step;
  }
  return { range: { first, last, step }, movable };
}
