/**
 * The layout of an entry: a key with its value, or a member of a big set, hash or sorted set. Stated here once.
 *
 *   byte  0      4      8      12     16            (24)          (32)
 *         │ next │ hash │ meta │ lens │ [ f64 ]     │ [ long ]    │ key bytes │ value bytes or record │
 *                   │      │             │             └ only with LONG: key length u32, value length u32, record
 *                   │      │             └ only with EXTRA: the time of death in ms, or a member's score
 *                   │      └ key length (8 bits; 255 = see long) | value length << 8 (24 bits)
 *                   └ bit 1 EMITTED · bit 2 LONG · bit 3 EXTRA · bits 4–7 kind · bits 8–31 LRU or LFU clock
 *
 * A collection's value is a record of fixed size, 8-byte aligned behind the key; what it points to is the
 * business of `types/`. With LONG it stands in front of the key instead: behind one of more than 16 MiB no address
 * would reach it. Entries move when they outgrow their block, so an address is good until the next write.
 *
 * HOT. `w` is the Int32Array of a segment, `i` the index of the entry's first word in it. bench: SET, GET
 */

export const SEG_SHIFT = 21;
export const SEG_MASK = 0x1fffff;

/** Words of the header. */
export const NEXT = 0;
export const HASH = 1;
export const META = 2;
export const LENS = 3;
export const HEADER_BYTES = 16;

/** Bits of `meta`. EXTRA and LONG are chosen so that they turn into byte counts by a shift. */
export const LONG = 4;
export const EXTRA = 8;
/** The bit for keys that a snapshot has emitted, or need not: which of its two values says so changes (marks.ts). */
export const EMITTED = 2;
/** Bytes of the two long lengths. */
export const LONG_BYTES = 8;
export const KIND_SHIFT = 4;
export const KIND_MASK = 15;

/** Kinds of entries: type and encoding in one number. */
export const STRING = 0; // int, embstr or raw, by its bytes
export const STRING_RAW = 1; // changed in place since: never int or embstr again
export const STRING_EMBSTR = 2; // made by arithmetic on floats: not int even if it looks so
export const LIST = 3;
export const SET_INTSET = 4;
export const SET_TABLE = 5;
export const HASH_PACK = 6;
export const HASH_TABLE = 7;
export const ZSET_PACK = 8;
export const ZSET_TREE = 9;
export const STREAM = 10;

/** Value types, numbered as Redis numbers them (OBJ_STRING and so on): DEBUG DIGEST hashes the number. */
export const TYPE_STRING = 0;
export const TYPE_LIST = 1;
export const TYPE_SET = 2;
export const TYPE_ZSET = 3;
export const TYPE_HASH = 4;
export const TYPE_STREAM = 6;

/** The reply of TYPE. */
export const TYPE_NAMES = {
  [TYPE_STRING]: 'string',
  [TYPE_LIST]: 'list',
  [TYPE_SET]: 'set',
  [TYPE_ZSET]: 'zset',
  [TYPE_HASH]: 'hash',
  [TYPE_STREAM]: 'stream',
} as const;

export type ValueType = keyof typeof TYPE_NAMES;

interface KindInfo {
  readonly type: ValueType;
  /** The reply of OBJECT ENCODING. For strings, `encodingOf` refines it from the bytes. */
  readonly encoding: string;
  /** Size of the record. 0 for strings, whose bytes are stored in the entry. */
  readonly recordBytes: number;
  /** True if the record starts with a hash table in which each member is an entry of its own. */
  readonly hasMembers: boolean;
}

/**
 * Every kind of value. Each layer that treats kinds differently has a `Record<Kind, …>` or `Record<ValueType, …>`, so
 * after adding a row here the compiler names the tables that lack it.
 */
// biome-ignore format: a table
export const KINDS = {
  [STRING]:        { type: TYPE_STRING, encoding: 'raw',       recordBytes: 0,  hasMembers: false },
  [STRING_RAW]:    { type: TYPE_STRING, encoding: 'raw',       recordBytes: 0,  hasMembers: false },
  [STRING_EMBSTR]: { type: TYPE_STRING, encoding: 'embstr',    recordBytes: 0,  hasMembers: false },
  [LIST]:          { type: TYPE_LIST,   encoding: 'quicklist', recordBytes: 16, hasMembers: false },
  [SET_INTSET]:    { type: TYPE_SET,    encoding: 'intset',    recordBytes: 16, hasMembers: false },
  [SET_TABLE]:     { type: TYPE_SET,    encoding: 'hashtable', recordBytes: 16, hasMembers: true },
  [HASH_PACK]:     { type: TYPE_HASH,   encoding: 'listpack',  recordBytes: 16, hasMembers: false },
  [HASH_TABLE]:    { type: TYPE_HASH,   encoding: 'hashtable', recordBytes: 16, hasMembers: true },
  [ZSET_PACK]:     { type: TYPE_ZSET,   encoding: 'listpack',  recordBytes: 24, hasMembers: false },
  [ZSET_TREE]:     { type: TYPE_ZSET,   encoding: 'skiplist',  recordBytes: 24, hasMembers: true },
  [STREAM]:        { type: TYPE_STREAM, encoding: 'stream',    recordBytes: 96, hasMembers: false },
} as const satisfies Record<number, KindInfo>;

export type Kind = keyof typeof KINDS;

/** Copies one column of KINDS into a typed array for the hot path. */
function column(read: (info: KindInfo) => number): Uint8Array {
  const values = new Uint8Array(KIND_MASK + 1);
  for (const [kind, info] of Object.entries(KINDS)) {
    if (Number(kind) > KIND_MASK) throw new Error(`kind ${kind} does not fit into the header of an entry`);
    values[Number(kind)] = read(info);
  }
  return values;
}

export const TYPE_OF_KIND = column((info) => info.type) as ArrayLike<ValueType>;
export const RECORD_BYTES = column((info) => info.recordBytes);
const HAS_MEMBERS = column((info) => Number(info.hasMembers));

export function hasMembers(kind: Kind): boolean {
  return HAS_MEMBERS[kind] === 1;
}

/** The first key length, and the first value length, that need the long words. */
export const LONG_KEY = 255;
export const LONG_VALUE = 1 << 24;

/** The time of expiry of keys that never expire. */
export const IMMORTAL = Number.POSITIVE_INFINITY;

/** The address of no entry. */
export const NONE = 0;
/** The key holds another type, and the client was told so. */
export const WRONG = -1;
