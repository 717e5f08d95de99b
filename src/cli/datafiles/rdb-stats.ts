/**
 * Aggregates the keys of an RDB file by database and type, slot, key prefix and TTL.
 *
 * Memory usage is bounded regardless of the number of keys: prefixes beyond MAX_PREFIXES share one entry.
 */
import { SLOT_COUNT } from '../../slots/role-plan.js';
import type { RdbKey } from '../../datafiles/rdb-file.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';

export interface Sum {
  keys: number;
  volatileKeys: number;
  elements: number;
  /** Bytes in the file. */
  bytes: number;
  /** Bytes in memory after loading into sextet. */
  memory: number;
  /** Bytes after loading into redis-server 7.0, as its MEMORY USAGE reports them. */
  redisMemory: number;
}

/** The totals for keys with the same database, type and encoding. `example` is the first such key. */
type Group = Sum & { readonly example: RdbKey };

const MAX_PREFIXES = 20_000;
const MAX_PREFIX_BYTES = 64;
const COLON = 0x3a;
const OTHERS = '(others)';
const NO_PREFIX = '(no colon)';

const HOUR = 3_600_000;
/**
 * The TTL buckets, each with its exclusive upper bound in milliseconds. A key is counted in the first bucket that fits.
 */
// biome-ignore format: a table
export const TTL_BUCKETS: readonly (readonly [upTo: number, name: string])[] = [
  [0,           'already expired'],
  [HOUR,        'within an hour'],
  [24 * HOUR,   'within a day'],
  [168 * HOUR,  'within a week'],
  [Number.POSITIVE_INFINITY, 'later'],
];

export class RdbStats {
  keys = 0;
  volatileKeys = 0;
  expired = 0;
  bytes = 0;
  memory = 0;
  redisMemory = 0;
  /** Totals by database, type, encoding and RDB type, in order of first appearance. */
  readonly groups = new Map<string, Group>();
  readonly prefixes = new Map<string, Sum>();
  readonly ttlBuckets = new Map<string, Sum>();
  readonly slotKeys = new Uint32Array(SLOT_COUNT);
  readonly slotMemory = new Float64Array(SLOT_COUNT);

  /** Caches the group of the previous key, because consecutive keys are usually in the same group. */
  private last: Group | null = null;

  constructor(private readonly now: number) {}

  add(key: RdbKey): void {
    this.keys++;
    this.bytes += key.bytes;
    this.memory += key.memory ?? 0;
    this.redisMemory += key.redisMemory;
    if (key.expireAt !== null) this.volatileKeys++;
    if (key.expireAt !== null && key.expireAt < this.now) this.expired++;
    if (this.last === null || !isSameGroup(this.last.example, key)) this.last = this.groupOf(key);
    count(this.last, key);
  }

  private groupOf(key: RdbKey): Group {
    const name = `${key.database} ${key.type} ${key.encoding} ${key.form}`;
    const known = this.groups.get(name);
    if (known !== undefined) return known;
    const kind: Group = { ...emptySum(), example: { ...key, key: new Uint8Array(0) } };
    this.groups.set(name, kind);
    return kind;
  }

  /** Adds a key to the totals that only `--stats` shows. */
  addDetails(key: RdbKey): void {
    count(this.sumOf(this.prefixes, prefixOf(key.key)), key);
    count(this.sumOf(this.ttlBuckets, this.ttlBucketOf(key)), key);
    this.slotKeys[key.slot] = (this.slotKeys[key.slot] ?? 0) + 1;
    this.slotMemory[key.slot] = (this.slotMemory[key.slot] ?? 0) + sizeOf(key);
  }

  private sumOf(sums: Map<string, Sum>, name: string): Sum {
    const sum = sums.get(name);
    if (sum !== undefined) return sum;
    if (sums.size >= MAX_PREFIXES && name !== OTHERS) return this.sumOf(sums, OTHERS);
    const fresh = emptySum();
    sums.set(name, fresh);
    return fresh;
  }

  private ttlBucketOf({ expireAt }: RdbKey): string {
    if (expireAt === null) return 'never';
    const left = expireAt - this.now;
    return TTL_BUCKETS.find(([upTo]) => left < upTo)?.[1] ?? 'later';
  }
}

/** Returns a key's memory usage, or its size in the file if the memory usage is unknown. */
export function sizeOf({ memory, bytes }: RdbKey): number {
  return memory ?? bytes;
}

function isSameGroup(a: RdbKey, b: RdbKey): boolean {
  return a.database === b.database && a.rdbType === b.rdbType && a.type === b.type && a.encoding === b.encoding;
}

function emptySum(): Sum {
  return { keys: 0, volatileKeys: 0, elements: 0, bytes: 0, memory: 0, redisMemory: 0 };
}

function count(sum: Sum, key: RdbKey): void {
  sum.keys++;
  if (key.expireAt !== null) sum.volatileKeys++;
  sum.elements += key.length ?? 0;
  sum.bytes += key.bytes;
  sum.memory += sizeOf(key);
  sum.redisMemory += key.redisMemory;
}

/** Returns the key up to and including its first colon, as latin1: `user:` for `user:17:name`. */
function prefixOf(key: Uint8Array): string {
  const at = key.subarray(0, MAX_PREFIX_BYTES).indexOf(COLON);
  return at < 0 ? NO_PREFIX : Buffer.from(key.subarray(0, at + 1)).toString('latin1');
}

const HEADER = [
  'database',
  'type',
  'encoding',
  'rdb type',
  'keys',
  'expiring',
  'length',
  'bytes',
  'memory',
  'in redis',
];

export function statsTable(stats: RdbStats, terminal: Terminal): string {
  const rows = [...stats.groups.values()].map(
    ({ example, keys, volatileKeys, elements, bytes, memory, redisMemory }): Cell[] => [
      `${example.database}`,
      example.type,
      example.encoding ?? '-',
      example.form,
      `${keys}`,
      `${volatileKeys}`,
      `${elements}`,
      `${bytes}`,
      example.memory === null ? '-' : `${memory}`,
      `${example.isEstimate ? '~' : ''}${redisMemory}`,
    ],
  );
  return terminal.table(HEADER, rows);
}

/**
 * Returns warnings about keys that would prevent the file from loading: keys of unsupported types, and keys outside
 * database 0, which cluster mode rejects.
 */
export function describeUnloadable(stats: RdbStats): string[] {
  const groups = [...stats.groups.values()];
  const unsupported = groups.filter(({ example }) => example.memory === null);
  const inOtherDatabases = groups.filter(({ example }) => example.database > 0);
  const lines: string[] = [];
  if (unsupported.length > 0) {
    const forms = unsupported.map(({ example, keys }) => `${keys} ${example.form}`).join(', ');
    lines.push(`${keysOf(unsupported)} keys cannot be loaded by sextet: ${forms}`);
  }
  if (inOtherDatabases.length > 0)
    lines.push(`${keysOf(inOtherDatabases)} keys are in databases other than 0, which cluster mode does not support`);
  return lines;
}

const TABLE_ENTRY = 32;
/** The extra bytes that jemalloc allocates for each dict entry, beyond the size that MEMORY USAGE counts. */
const ENTRY_OVERHEAD = 8;

/** Estimates the memory that redis-server 7.0 needs for these keys, including the main and expires dicts. */
export function totalRedisMemory({ keys, groups, volatileKeys, redisMemory }: RdbStats): number {
  let entries = keys;
  for (const { elements, example } of groups.values())
    if (example.encoding === 'hashtable' || example.encoding === 'skiplist') entries += elements;
  return (
    redisMemory + ENTRY_OVERHEAD * entries + bucketBytes(keys) + TABLE_ENTRY * volatileKeys + bucketBytes(volatileKeys)
  );
}

function bucketBytes(count: number): number {
  return count === 0 ? 0 : 8 * 2 ** Math.ceil(Math.log2(count));
}

function keysOf(groups: readonly Sum[]): number {
  return groups.reduce((sum, { keys }) => sum + keys, 0);
}
