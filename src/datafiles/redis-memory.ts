/**
 * Computes a key's MEMORY USAGE … SAMPLES 0 as reported by 64-bit redis-server 7.0 with jemalloc.
 *
 *   dict entry + key + object │ string: embedded in the object up to 44 bytes, otherwise a separate allocation
 *                             │ listpack, intset: one allocation     list: a header, and nodes with a listpack each
 *                             │ set, hash: a dict, and an entry and strings per member
 *                             │ sorted set: the same, and a skiplist node per member
 *
 * Allocations are rounded up to jemalloc's size classes. Skiplist levels are random in Redis, so their average is used.
 * test/conformance/rdb/memory.ts compares the results with Debian's server: totals differ by 0.1 % for sorted sets and
 * by 0.3 % for hashes with long values, which Redis may still be rehashing. Everything else is exact. For streams,
 * Redis itself only estimates (stream-memory.ts).
 */
import { encodingOf } from '../commands/keys/object.js';
import { Slice } from '../base/slice.js';
import {
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  type Kind,
  LIST,
  MODULE,
  LIST_LISTPACK,
  SET_INTSET,
  SET_LISTPACK,
  SET_TABLE,
  STREAM,
  STRING,
  STRING_EMBSTR,
  STRING_RAW,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import { LISTPACK_FRAME } from '../keyspace/types/structures/listpack.js';
import { TableCursor } from '../keyspace/types/structures/members.js';
import type { TypeValues } from '../keyspace/types/values.js';
import type { ContentSize } from '../persistence/inspect/module-value.js';
import { RIGHT } from '../keyspace/types/common.js';
import { blockBytes } from './jemalloc.js';
import { StreamMemory } from './stream-memory.js';

const OBJECT = 16;
const TABLE_ENTRY = 24;
const POINTER = 8;
const TABLE = 56;
const MIN_BUCKETS = 4;
const LIST_HEAD = 40;
const LIST_NODE = 40;
/** The fixed size of a sorted set: the zset, the skiplist and its header node, which has all levels. */
const SORTED_SET = 16 + 32 + 640;
/**
 * The size of a skiplist node without its levels: member, score and backward pointer. Each level adds 16 bytes, and a
 * node has a further level with probability 1/4.
 */
const SKIPLIST_NODE = 24;
const LEVEL = 16;
const LEVELS = [1, 2, 3, 4, 5, 6, 7, 8];
const NEXT_LEVEL = 1 / 4;

/** The estimated overhead per string in a value that sextet cannot load. */
const STRING_OVERHEAD = 16;

/** Returns the allocation size of an sds string, including its header and terminator. */
function sdsBytes(length: number): number {
  if (length < 1 << 5) return blockBytes(length + 2);
  if (length < 1 << 8) return blockBytes(length + 4);
  return blockBytes(length + (length < 1 << 16 ? 6 : 10));
}

const AVERAGE_SKIPLIST_NODE = LEVELS.reduce(
  (sum, n) => sum + blockBytes(SKIPLIST_NODE + LEVEL * n) * NEXT_LEVEL ** (n - 1) * (1 - NEXT_LEVEL),
  0,
);

function tableBytes(count: number): number {
  return TABLE + POINTER * Math.max(MIN_BUCKETS, 2 ** Math.ceil(Math.log2(count)));
}

export class RedisMemory {
  private readonly one = new Slice();
  private readonly table = new TableCursor();
  private readonly streams = new StreamMemory();
  private readonly valueBytes: Record<Kind, (db: Database, e: number) => number> = {
    [STRING]: stringBytes,
    [STRING_RAW]: stringBytes,
    [STRING_EMBSTR]: stringBytes,
    [LIST]: (db, e) => this.listBytes(db.engine.values, db.record(e)),
    [SET_INTSET]: (db, e) => blockBytes(db.engine.values.intsets.size(db.record(e))),
    [SET_TABLE]: setTableBytes,
    [HASH_LISTPACK]: (db, e) => this.hashListpackBytes(db.engine.values, e),
    [HASH_TABLE]: (db, e) => this.memberBytes(db.engine.values, HASH_TABLE, db.record(e)),
    [SET_LISTPACK]: (db, e) => (db.engine.values.sets.emulatesTable(e) ? setTableBytes(db, e) : listpackBytes(db, e)),
    [LIST_LISTPACK]: (db, e) => this.listBytes(db.engine.values, db.record(e)) - LIST_HEAD - LIST_NODE,
    [HASH_LISTPACK_TTL]: listpackBytes,
    [HASH_TABLE_TTL]: (db, e) => this.memberBytes(db.engine.values, HASH_TABLE, db.record(e)),
    [ZSET_LISTPACK]: listpackBytes,
    [ZSET_TREE]: (db, e) => this.memberBytes(db.engine.values, ZSET_TREE, db.record(e)),
    [MODULE]: (db, e) => db.engine.values.memory(MODULE, db.record(e)),
    [STREAM]: (db, e) => this.streams.of(db.engine.values.streams, e),
  };

  of(db: Database, e: number): number {
    return TABLE_ENTRY + sdsBytes(db.keyLength(e)) + OBJECT + this.valueBytes[db.kind(e)](db, e);
  }

  /**
   * Estimates the memory usage of a key that sextet cannot load, as the content size plus a fixed overhead per string.
   */
  estimate(keyLength: number, { bytes, texts }: Readonly<ContentSize>): number {
    return TABLE_ENTRY + sdsBytes(keyLength) + OBJECT + bytes + STRING_OVERHEAD * texts;
  }

  private hashListpackBytes({ hashes }: TypeValues, e: number): number {
    hashes.serialize(e, this.one);
    return blockBytes(this.one.len + LISTPACK_FRAME);
  }

  private listBytes({ lists }: TypeValues, r: number): number {
    const { nodes } = lists.lists;
    let sum = LIST_HEAD;
    for (let node = nodes.end(r, 0); node !== 0; node = nodes.neighbour(node, RIGHT))
      sum += LIST_NODE + blockBytes(nodes.bytes(node) + LISTPACK_FRAME);
    return sum;
  }

  private memberBytes({ members }: TypeValues, kind: Kind, r: number): number {
    const { one, table } = this;
    const count = members.count(r);
    let sum = tableBytes(count) + count * TABLE_ENTRY;
    if (kind === ZSET_TREE) sum += SORTED_SET + count * AVERAGE_SKIPLIST_NODE;
    members.start(table);
    for (let m = members.next(r, table); m !== 0; m = members.next(r, table)) {
      members.key(m, one);
      sum += sdsBytes(one.len);
      if (kind !== HASH_TABLE) continue;
      members.value(m, one);
      sum += sdsBytes(one.len);
    }
    return Math.round(sum);
  }
}

/**
 * Returns the size of a string value, excluding its object header. An embstr shares the allocation of the object, and
 * an integer needs no allocation.
 */
function stringBytes(db: Database, e: number): number {
  const encoding = encodingOf(db, e);
  const length = db.valueLength(e);
  if (encoding === 'int') return 0;
  return encoding === 'embstr' ? blockBytes(OBJECT + length + 4) - OBJECT : sdsBytes(length);
}

function setTableBytes(db: Database, e: number): number {
  const { sets } = db.engine.values;
  const { cursor } = sets;
  let sum = tableBytes(sets.count(e));
  for (sets.start(e, cursor); sets.next(cursor); ) sum += TABLE_ENTRY + sdsBytes(cursor.member.len);
  return sum;
}

function listpackBytes(db: Database, e: number): number {
  return blockBytes(db.engine.values.listpacks.size(db.record(e)));
}
