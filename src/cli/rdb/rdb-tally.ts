/**
 * Aggregates the keys of an RDB file by database and type, slot, key prefix and TTL.
 *
 * Memory usage is bounded regardless of the number of keys: prefixes beyond MAX_PREFIXES share one entry.
 */
import { SLOT_COUNT } from '../../tools/plan.js';
import type { RdbKey } from '../../tools/rdb/rdb-file.js';
import type { Cell, Terminal } from '../terminal.js';

export interface Sum {
  keys: number;
  mortals: number;
  elements: number;
  /** Bytes in the file. */
  bytes: number;
  /** Bytes in memory after loading into sextet. */
  memory: number;
  /** Bytes after loading into redis-server 7.0, as its MEMORY USAGE reports them. */
  redisMemory: number;
}

/** Totals for keys with the same database, type and encoding, and one such key as an example. */
type Kind = Sum & { readonly example: RdbKey };

const MAX_PREFIXES = 20_000;
const MAX_PREFIX_BYTES = 64;
const COLON = 0x3a;
const OTHERS = '(others)';
const NO_PREFIX = '(no colon)';

const HOUR = 3_600_000;
/** TTL buckets. A key belongs to the first bucket whose limit, in milliseconds, is greater than its TTL. */
// biome-ignore format: a table
export const LIFETIMES: readonly (readonly [upTo: number, name: string])[] = [
  [0,           'already expired'],
  [HOUR,        'within an hour'],
  [24 * HOUR,   'within a day'],
  [168 * HOUR,  'within a week'],
  [Number.POSITIVE_INFINITY, 'later'],
];

export class Tally {
  keys = 0;
  mortals = 0;
  expired = 0;
  bytes = 0;
  memory = 0;
  redisMemory = 0;
  /** Totals by database, type, encoding and RDB type, in order of first appearance. */
  readonly kinds = new Map<string, Kind>();
  readonly prefixes = new Map<string, Sum>();
  readonly lifetimes = new Map<string, Sum>();
  readonly slotKeys = new Uint32Array(SLOT_COUNT);
  readonly slotMemory = new Float64Array(SLOT_COUNT);

  /** Caches the group of the previous key, because consecutive keys are usually in the same group. */
  private last: Kind | null = null;

  constructor(private readonly now: number) {}

  add(key: RdbKey): void {
    this.keys++;
    this.bytes += key.bytes;
    this.memory += key.memory ?? 0;
    this.redisMemory += key.redisMemory;
    if (key.expireAt !== null) this.mortals++;
    if (key.expireAt !== null && key.expireAt < this.now) this.expired++;
    if (this.last === null || !isAlike(this.last.example, key)) this.last = this.kindOf(key);
    count(this.last, key);
  }

  private kindOf(key: RdbKey): Kind {
    const name = `${key.database} ${key.type} ${key.encoding} ${key.form}`;
    const known = this.kinds.get(name);
    if (known !== undefined) return known;
    const kind: Kind = { ...emptySum(), example: { ...key, key: new Uint8Array(0) } };
    this.kinds.set(name, kind);
    return kind;
  }

  /** Adds a key to the totals that only `--stats` shows. */
  addDetails(key: RdbKey): void {
    count(this.sumOf(this.prefixes, prefixOf(key.key)), key);
    count(this.sumOf(this.lifetimes, this.lifetimeOf(key)), key);
    this.slotKeys[key.slot] = (this.slotKeys[key.slot] ?? 0) + 1;
    this.slotMemory[key.slot] = (this.slotMemory[key.slot] ?? 0) + weightOf(key);
  }

  private sumOf(sums: Map<string, Sum>, name: string): Sum {
    const sum = sums.get(name);
    if (sum !== undefined) return sum;
    if (sums.size >= MAX_PREFIXES && name !== OTHERS) return this.sumOf(sums, OTHERS);
    const fresh = emptySum();
    sums.set(name, fresh);
    return fresh;
  }

  private lifetimeOf({ expireAt }: RdbKey): string {
    if (expireAt === null) return 'never';
    const left = expireAt - this.now;
    return LIFETIMES.find(([upTo]) => left < upTo)?.[1] ?? 'later';
  }
}

/** Returns the memory usage of a key, or its size in the file if that is unknown. */
export function weightOf({ memory, bytes }: RdbKey): number {
  return memory ?? bytes;
}

function isAlike(a: RdbKey, b: RdbKey): boolean {
  return a.database === b.database && a.rdbType === b.rdbType && a.type === b.type && a.encoding === b.encoding;
}

function emptySum(): Sum {
  return { keys: 0, mortals: 0, elements: 0, bytes: 0, memory: 0, redisMemory: 0 };
}

function count(sum: Sum, key: RdbKey): void {
  sum.keys++;
  if (key.expireAt !== null) sum.mortals++;
  sum.elements += key.length ?? 0;
  sum.bytes += key.bytes;
  sum.memory += weightOf(key);
  sum.redisMemory += key.redisMemory;
}

/** Returns the key up to and including its first colon, as latin1: `user:` for `user:17:name`. */
function prefixOf(key: Uint8Array): string {
  const at = key.subarray(0, MAX_PREFIX_BYTES).indexOf(COLON);
  return at < 0 ? NO_PREFIX : Buffer.from(key.subarray(0, at + 1)).toString('latin1');
}

const HEAD = ['database', 'type', 'encoding', 'rdb type', 'keys', 'expiring', 'length', 'bytes', 'memory', 'in redis'];

export function tallyTable(tally: Tally, terminal: Terminal): string {
  const rows = [...tally.kinds.values()].map(
    ({ example, keys, mortals, elements, bytes, memory, redisMemory }): Cell[] => [
      `${example.database}`,
      example.type,
      example.encoding ?? '-',
      example.form,
      `${keys}`,
      `${mortals}`,
      `${elements}`,
      `${bytes}`,
      example.memory === null ? '-' : `${memory}`,
      `${example.isEstimate ? '~' : ''}${redisMemory}`,
    ],
  );
  return terminal.table(HEAD, rows);
}

/** Returns warnings about keys that prevent loading: unsupported types, and databases other than 0 in a cluster. */
export function describeUnloadable(tally: Tally): string[] {
  const kinds = [...tally.kinds.values()];
  const foreign = kinds.filter(({ example }) => example.memory === null);
  const elsewhere = kinds.filter(({ example }) => example.database > 0);
  const lines: string[] = [];
  if (foreign.length > 0) {
    const forms = foreign.map(({ example, keys }) => `${keys} ${example.form}`).join(', ');
    lines.push(`${keysOf(foreign)} keys cannot be loaded by sextet: ${forms}`);
  }
  if (elsewhere.length > 0)
    lines.push(`${keysOf(elsewhere)} keys are in databases other than 0, which cluster mode does not support`);
  return lines;
}

const TABLE_ENTRY = 32;
/** The bytes by which jemalloc's allocation for a dict entry exceeds what MEMORY USAGE reports. */
const MORE_AN_ENTRY = 8;

/** Estimates the memory that redis-server 7.0 needs for these keys, including the main and expires dicts. */
export function allInRedis({ keys, kinds, mortals, redisMemory }: Tally): number {
  let entries = keys;
  for (const { elements, example } of kinds.values())
    if (example.encoding === 'hashtable' || example.encoding === 'skiplist') entries += elements;
  return redisMemory + MORE_AN_ENTRY * entries + bucketBytes(keys) + TABLE_ENTRY * mortals + bucketBytes(mortals);
}

function bucketBytes(count: number): number {
  return count === 0 ? 0 : 8 * 2 ** Math.ceil(Math.log2(count));
}

function keysOf(kinds: readonly Sum[]): number {
  return kinds.reduce((sum, { keys }) => sum + keys, 0);
}
