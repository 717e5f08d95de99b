/**
 * Divides the keys of an AOF into groups that can be loaded independently of each other. It does no I/O.
 *
 * Each key name hashes to a cell of a table with a fixed size. A command that involves several keys, such as RENAME,
 * joins their cells (union-find). Keys that share a cell by chance only make a group larger than necessary.
 */
import { quote } from '../../base/quoting.js';
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { CommandTable } from '../../commands/table.js';
import { ALL_GROUPS } from '../../modules/builtin.js';
import { TYPE } from '../../persistence/rdb-layout.js';
import type { Request } from '../../resp/request.js';
import { UserError } from '../../system/user-error.js';
import { SPLITTABLE } from '../changes.js';
import { isSeries } from '../series-rules.js';
import { readStringHeader } from '../string-chunks.js';
import { type Entry, sizeOf } from '../value.js';
import { ValueCommands } from '../value-commands.js';
import type { AofObserver } from './source.js';

const CELLS = 1 << 22;
/** The estimated memory for a key or a command, beyond its bytes. */
const OVERHEAD_BYTES = 48;
/** The flags of a cell. */
const IN_BASE = 1;
const IN_COMMAND = 2;
const JOINED = 4;

/** The group of the function libraries, and of everything if the AOF cannot be divided. */
export const FIRST_GROUP = 0;

/** What a command reads and changes. `keys` are argument indexes. */
export type Scope =
  | { readonly of: 'keys'; readonly name: string; readonly keys: readonly number[] }
  | { readonly of: 'databases' | 'no data' | 'unnamed keys'; readonly name: string };

export class AofPlan implements AofObserver {
  /** The approximate number of keys. */
  keys = 0;
  /** A command whose keys are not all known, such as EVAL. It prevents any division. */
  indivisibleBy: string | null = null;
  private changesDatabases = false;
  private baseBytes = 0;
  private commandBytes = 0;
  private readonly flags = new Uint8Array(CELLS);
  private readonly bytes = new Float32Array(CELLS);
  /** The parent of each cell plus 1, or 0 for the root of a group. */
  private readonly parents = new Int32Array(CELLS);
  private readonly table = new CommandTable(ALL_GROUPS);
  private readonly positions = new KeyPositions();
  private converter: ValueCommands | null = null;

  /** `groupBytes` is the intended size of a group. A key with a quarter of that is large. */
  constructor(private readonly groupBytes: number) {}

  entry(entry: Entry): void {
    const { key, value } = entry;
    const size = value.type === TYPE.STRING ? readStringHeader(value).length : sizeOf(value);
    const bytes = key.length + size + OVERHEAD_BYTES;
    this.keys++;
    this.baseBytes += bytes;
    this.add(cellOf(key), IN_BASE, bytes);
    const links = isSeries(entry) ? (this.converter ??= new ValueCommands()).linksOf(value) : null;
    if (links === null || (links.source === null && links.rules.length === 0)) return;
    // A compaction rule writes to a key that no command names.
    this.commandBytes += bytes;
    this.add(cellOf(key), IN_COMMAND | JOINED, 0);
    for (const { destination } of links.rules) this.join(cellOf(key), cellOf(destination));
  }

  command(request: Request): void {
    const scope = this.scopeOf(request);
    if (scope.of === 'databases') this.changesDatabases = true;
    if (scope.of === 'unnamed keys') this.indivisibleBy ??= scope.name;
    if (scope.of !== 'keys') return;
    const cells = scope.keys.map((i) => cellOf(request.bytes(i)));
    const bytes = request.totalBytes() / cells.length + OVERHEAD_BYTES;
    const joins = cells.length > 1 && !SPLITTABLE.has(scope.name);
    for (const cell of cells) {
      if (this.flags[cell] === 0) this.keys++;
      this.commandBytes += bytes + (this.flags[cell] === IN_BASE ? (this.bytes[cell] as number) : 0);
      this.add(cell, joins ? IN_COMMAND | JOINED : IN_COMMAND, bytes);
      if (joins) this.join(cell, cells[0] as number);
    }
  }

  private add(cell: number, flags: number, bytes: number): void {
    this.flags[cell] = (this.flags[cell] as number) | flags;
    this.bytes[cell] = (this.bytes[cell] as number) + bytes;
  }

  scopeOf(request: Request): Scope {
    const { table, positions } = this;
    const command = table.commands[table.findAny(request)];
    if (command === undefined)
      throw new UserError(
        `The AOF has the command ${quote(request.bytes(0).subarray(0, 100))}, which sextet does not know. ` +
          'Load the AOF with the server that wrote it, and copy from that server.',
      );
    const { name } = command;
    if (/^(flushall|flushdb|swapdb)$/.test(name)) return { of: 'databases', name };
    if (/^(function\||script\||s?publish$|ping$)/.test(name)) return { of: 'no data', name };
    const count = findKeys(command, request, positions);
    if (count === 0 && command.module !== null) return { of: 'no data', name }; // a definition, such as an index
    if (count === 0 || command.group === 'scripting' || (name === 'sort' && hasPattern(request)))
      return { of: 'unnamed keys', name };
    return { of: 'keys', name, keys: [...positions.at.subarray(0, count)] };
  }

  /** Returns the number of a key's group, 'alone' for a large key of its own, or null if no command concerns it. */
  groupOf(key: Buffer): number | 'alone' | null {
    if (this.indivisibleBy !== null) return FIRST_GROUP;
    const cell = cellOf(key);
    const flags = this.flags[cell] as number;
    if ((flags & IN_COMMAND) === 0 && !this.changesDatabases) return null;
    if ((flags & JOINED) === 0 && (this.bytes[cell] as number) >= this.groupBytes / 4) return 'alone';
    const bytes = this.commandBytes + (this.changesDatabases ? this.baseBytes : 0);
    return this.rootOf(cell) % Math.ceil(bytes / this.groupBytes);
  }

  /** False if the key's history cannot affect any other key. */
  mayAffectOthers(key: Buffer): boolean {
    return this.indivisibleBy !== null || ((this.flags[cellOf(key)] as number) & JOINED) !== 0;
  }

  private join(a: number, b: number): void {
    const [rootA, rootB] = [this.rootOf(a), this.rootOf(b)];
    if (rootA !== rootB) this.parents[rootA] = rootB + 1;
  }

  private rootOf(cell: number): number {
    const { parents } = this;
    let root = cell;
    while (parents[root] !== 0) root = (parents[root] as number) - 1;
    for (let at = cell; at !== root; ) {
      const next = (parents[at] as number) - 1;
      parents[at] = root + 1;
      at = next;
    }
    return root;
  }
}

/** The BY and GET options of SORT read other keys through a pattern with an asterisk. */
function hasPattern(sort: Request): boolean {
  for (let i = 2; i + 1 < sort.argc; i++)
    if ((sort.is(i, 'by') || sort.is(i, 'get')) && sort.text(i + 1).includes('*')) return true;
  return false;
}

/** FNV-1a, folded to the size of the table. */
function cellOf(key: Buffer): number {
  let hash = 0x811c9dc5;
  for (const byte of key) hash = Math.imul(hash ^ byte, 0x01000193);
  return (hash ^ (hash >>> 22)) & (CELLS - 1);
}
