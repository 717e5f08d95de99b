/**
 * Collects which keys have changed at the source. It does no I/O.
 *
 * A follower does not replay commands. It reads each changed key again and replaces it in the target, which is safe to
 * repeat, works between releases, and cannot take a moved key for a deleted one.
 *
 * That would be slow for a large collection that changes often. For such a key, simple commands are kept and replayed,
 * but only from a known position in one primary's stream. In every case of doubt the key is read again.
 */
import { databasesNamedBy } from '../commands/arguments.js';
import { findKeys, KeyPositions } from '../commands/keys.js';
import { CommandTable } from '../commands/table.js';
import type { StreamPosition } from './core/follow-state.js';
import { ALL_GROUPS } from '../modules/builtin.js';
import type { Request } from '../resp/request.js';
import type { Selection } from './job.js';

/** Commands with one key that set no TTL and have the same effect in every supported release. */
export const REPLAYABLE: ReadonlySet<string> = new Set(
  `append setrange setbit lpush rpush lpushx rpushx lpop rpop lset lrem ltrim linsert sadd srem hset hmset hsetnx hdel
   hincrby zadd zincrby zrem zpopmin zpopmax zremrangebyrank zremrangebyscore zremrangebylex geoadd xadd xdel xtrim xack
   xclaim xgroup|setid xgroup|createconsumer`.split(/\s+/),
);
/** The commands that treat each key on its own, with their number of arguments per key. */
export const SPLITTABLE: ReadonlyMap<string, number> = new Map(Object.entries({ del: 1, unlink: 1, mset: 2 }));
const IGNORED: ReadonlySet<string> = new Set('ping replconf multi exec publish spublish script'.split(' '));
/** If one of these commands is replicated, the source has had both of its keys. */
const MOVING: ReadonlySet<string> = new Set('rename renamenx lmove rpoplpush smove'.split(' '));
/** The estimated memory for a key or an argument, beyond its bytes. */
const OVERHEAD_BYTES = 80;

export interface StreamCommand extends StreamPosition {
  /** In lower case, without a subcommand. */
  readonly name: string;
  readonly args: readonly Buffer[];
}

/** A key is identified as `database:key`, with the key as a byte string. */
export function idOf(database: number, key: Buffer): string {
  return `${database}:${key.toString('latin1')}`;
}

export function parseId(id: string): { database: number; key: Buffer } {
  const colon = id.indexOf(':');
  return { database: Number(id.slice(0, colon)), key: Buffer.from(id.slice(colon + 1), 'latin1') };
}

/** The changes since the last round. */
export class Changes {
  readonly keys = new Set<string>();
  /** Those of the keys that the source may never have had. `DEL a b` is replicated whole if only `a` existed. */
  readonly unproven = new Set<string>();
  /** The time series that were written to, selected or not. Their rules change keys that no command names. */
  readonly series = new Set<string>();
  /** The replayable commands on large keys, in order. */
  readonly commands = new Map<string, StreamCommand[]>();
  /** Commands that sextet does not know. The source must name their keys. */
  readonly unknown: { readonly database: number; readonly args: readonly Buffer[] }[] = [];
  hasFunctions = false;
  /** The commands that have changed the state of a module outside keys, as byte strings. */
  readonly definitionCommands: string[][] = [];
  /** Keys were deleted without being named. */
  hasFlush = false;
  /** Databases were swapped, so any key may have changed. */
  hasSwap = false;
  /** Slots were moved atomically, so a position in a primary's stream says nothing about their keys. */
  hasSlotMove = false;
  bytes = 0;

  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  addSeries(id: string): void {
    if (!this.series.has(id)) this.bytes += id.length + OVERHEAD_BYTES;
    this.series.add(id);
  }

  addKey(id: string, hasExisted: boolean): void {
    if (hasExisted) this.unproven.delete(id);
    if (this.keys.has(id)) return;
    if (!hasExisted) this.unproven.add(id);
    this.bytes += id.length + OVERHEAD_BYTES;
    this.keys.add(id);
  }
}

export class ChangeCollector {
  private changes = new Changes();
  private readonly table = new CommandTable(ALL_GROUPS);
  private readonly positions = new KeyPositions();

  constructor(
    private readonly selection: Selection,
    private readonly isLarge: (id: string) => boolean,
  ) {}

  get bytes(): number {
    return this.changes.bytes;
  }

  take(): Changes {
    const { changes } = this;
    this.changes = new Changes();
    return changes;
  }

  /** Returns true if the key is selected and was not among the changes yet. */
  addKey(database: number, key: Buffer, hasExisted: boolean): boolean {
    const { size } = this.changes.keys;
    if (this.selects(database, key)) this.changes.addKey(idOf(database, key), hasExisted);
    return this.changes.keys.size > size;
  }

  private selects(database: number, key: Buffer): boolean {
    return this.selection.databaseFor(database) !== null && this.selection.hasKey(key);
  }

  /** Notes a command of a primary's stream that ends at `offset`. */
  addCommand(request: Request, database: number, replid: string, offset: number): void {
    const { changes, positions, table } = this;
    const command = table.commands[(request.command = table.findAny(request))];
    const name = command?.name.split('|')[0] ?? request.text(0).toLowerCase();
    if (IGNORED.has(name)) return;
    if (name === 'function') changes.hasFunctions = true;
    else if (name === 'swapdb') changes.hasSwap = true;
    else if (name === 'flushall' || name === 'flushdb') changes.hasFlush = true;
    else if (name === 'cluster' || name === 'trimslots' || name === 'sflush') {
      changes.hasSlotMove = true;
      changes.hasFlush ||= name === 'sflush' || command?.name === 'cluster|flushslot';
    } else if (command === undefined) changes.unknown.push({ database, args: this.copyOf(request) });
    else if (command.module !== null && command.keySpecs.length === 0)
      changes.definitionCommands.push(this.copyOf(request).map((arg) => arg.toString('latin1')));
    else {
      const count = findKeys(command, request, positions);
      const keyAt = (i: number): Buffer => request.bytes(positions.at[i] as number);
      const isReplayable =
        REPLAYABLE.has(command.name) || name === 'persist' || (name === 'pexpireat' && request.argc === 3);
      const id = count === 1 && isReplayable ? idOf(database, keyAt(0)) : null;
      if (id !== null && this.isLarge(id)) {
        if (!changes.commands.has(id)) changes.commands.set(id, []);
        changes.commands.get(id)?.push({ name, args: this.copyOf(request), replid, offset });
        return;
      }
      // A command is replicated only if it has changed something, which must then be its only key.
      const isProven = (count === 1 && !name.startsWith('eval')) || MOVING.has(name);
      for (let i = 0; i < count; i++) this.addKey(database, keyAt(i), isProven);
      if (command.module === 'timeseries' && this.selection.databaseFor(database) !== null)
        for (let i = 0; i < count; i++) changes.addSeries(idOf(database, keyAt(i)));
      if (name === 'move') this.addKey(Number(request.text(2)), keyAt(0), true);
      const destination = name === 'copy' ? databasesNamedBy(name, request).at(-1) : undefined;
      if (destination !== undefined) this.addKey(destination, keyAt(1), true);
      return;
    }
    changes.bytes += OVERHEAD_BYTES;
  }

  private copyOf(request: Request): Buffer[] {
    this.changes.bytes += request.totalBytes() + request.argc * OVERHEAD_BYTES;
    return Array.from({ length: request.argc }, (_, i) => Buffer.from(request.bytes(i)));
  }
}
