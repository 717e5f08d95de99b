/**
 * The memory layout of an entry: a key with its value, or a member of a large set, hash or sorted set.
 *
 *   byte  0      4      8      12     14
 *         │ next │ hash │ meta │ lens │ key bytes │ value bytes or record │
 *
 *   byte  0      4      8      12     14  16            (24)          (32)
 *         │ next │ hash │ meta │ lens │ - │ [ f64 ]     │ [ long ]    │ key bytes │ value bytes or record │
 *                         │      │          │             └ only with LONG: key length u32, value length u32, record
 *                         │      │          └ only with EXTRA: the expire time in ms, or a member's score
 *                         │      └ key length (8 bits; 255 = see long) | value length << 8 (8 bits)
 *                         └ bit 0 FIELD_TTLS · 1 EMITTED · 2 LONG · 3 EXTRA · 4–7 kind · 8–31 LRU or LFU clock
 *
 * The value of a collection is a fixed-size record, 8-byte aligned after the key; `types/` defines what it points to.
 * A hash table's record is a separate block, and the entry holds its address instead (types/record.ts).
 * With LONG the record comes before the key, because an address cannot reach past a key longer than 16 MiB. An entry
 * moves when it outgrows its block, so an address is valid until the next write.
 *
 * HOT path (benchmarks: SET, GET). Variables: `w` is the Int32Array of a segment, and `i` is the index of the entry's
 * first word in `w`.
 */

export const SEG_SHIFT = 21;
export const SEG_MASK = 0x1fffff;

/** Indexes of the 32-bit words in the header. */
export const NEXT = 0;
export const HASH = 1;
export const META = 2;
/** The upper half of this word may hold the first two bytes of the key. */
export const LENS = 3;
export const VALUE_LENGTH_MASK = 0xff00;
/** A volatile key keeps the number of its leaf in the expiry index in the two bytes after `lens`. */
export const LEAF_NUMBER_OFFSET = 14;
/** The size of the header when an optional field follows it, and when the key does. */
export const HEADER_BYTES = 16;
const SHORT_HEADER_BYTES = 14;

/**
 * Flag bits in `meta`. EXTRA equals the size in bytes of its optional field, so `meta & EXTRA` can be used as an
 * offset.
 */
export const LONG = 4;
export const EXTRA = 8;
/**
 * The bit that marks keys the running snapshot need not write. The value that means "marked" alternates with each
 * snapshot (snapshot-scan.ts).
 */
export const EMITTED = 2;
/** Marks a key whose hash has at least one field with a TTL. `Database.trackFieldTtls` maintains it. */
export const FIELD_TTLS = 1;
/** The size of the two 32-bit lengths of a LONG entry. */
export const LONG_BYTES = 8;
export const KIND_SHIFT = 4;
export const KIND_MASK = 15;

/** The byte offset of the key in an entry with this `meta` word. The record of a LONG entry is not included. */
export function keyStart(meta: number): number {
  return (meta & (EXTRA | LONG)) === 0 ? SHORT_HEADER_BYTES : HEADER_BYTES + (meta & EXTRA) + ((meta & LONG) << 1);
}

/** A kind is a value type and its encoding in one number. */
export const STRING = 0; // int, embstr or raw, depending on the bytes
export const STRING_RAW = 1; // modified in place, so always raw
export const STRING_EMBSTR = 2; // the result of INCRBYFLOAT, so never int
export const LIST = 3;
export const SET_INTSET = 4;
export const SET_TABLE = 5;
export const HASH_LISTPACK = 6;
export const HASH_TABLE = 7;
export const ZSET_LISTPACK = 8;
export const ZSET_TREE = 9;
export const STREAM = 10;
export const SET_LISTPACK = 11;
export const LIST_LISTPACK = 12; // stored like LIST, but small enough for one node
export const HASH_LISTPACK_TTL = 13;
export const HASH_TABLE_TTL = 14;
export const MODULE = 15; // the record names the type (types/modules/module-type.ts)

/**
 * Value types. The numbers match Redis' OBJ_STRING, OBJ_LIST and so on, because DEBUG DIGEST includes them in its hash.
 */
export const TYPE_STRING = 0;
export const TYPE_LIST = 1;
export const TYPE_SET = 2;
export const TYPE_ZSET = 3;
export const TYPE_HASH = 4;
export const TYPE_MODULE = 5;
export const TYPE_STREAM = 6;

/** The type names that the TYPE command returns. */
export const TYPE_NAMES = {
  [TYPE_STRING]: 'string',
  [TYPE_LIST]: 'list',
  [TYPE_SET]: 'set',
  [TYPE_ZSET]: 'zset',
  [TYPE_HASH]: 'hash',
  [TYPE_MODULE]: 'module', // TYPE returns the name of the module type instead (`Database.typeName`)
  [TYPE_STREAM]: 'stream',
} as const;

export type ValueType = keyof typeof TYPE_NAMES;

interface KindInfo {
  readonly type: ValueType;
  /** The name that OBJECT ENCODING returns. For strings, `encodingOf` may choose another name based on the value. */
  readonly encoding: string;
  /** The bytes in the entry for a collection's record or its address. It is 0 for strings. */
  readonly recordBytes: number;
  /** The size in bytes of the record if it is a separate block, otherwise 0. */
  readonly separate: number;
  /** True if the collection's record starts with a hash table that stores each member as a separate entry. */
  readonly hasMembers: boolean;
}

/**
 * Describes every kind of value. Each layer that treats kinds differently has a `Record<Kind, …>` or
 * `Record<ValueType, …>`. After you add a row here, the compiler reports every such table that needs a matching row.
 */
// biome-ignore format: a table
export const KINDS = {
  [STRING]:            { type: TYPE_STRING, encoding: 'raw',        recordBytes: 0,   separate: 0,  hasMembers: false },
  [STRING_RAW]:        { type: TYPE_STRING, encoding: 'raw',        recordBytes: 0,   separate: 0,  hasMembers: false },
  [STRING_EMBSTR]:     { type: TYPE_STRING, encoding: 'embstr',     recordBytes: 0,   separate: 0,  hasMembers: false },
  [LIST]:              { type: TYPE_LIST,   encoding: 'quicklist',  recordBytes: 16,  separate: 0,  hasMembers: false },
  [SET_INTSET]:        { type: TYPE_SET,    encoding: 'intset',     recordBytes: 8,   separate: 0,  hasMembers: false },
  [SET_TABLE]:         { type: TYPE_SET,    encoding: 'hashtable',  recordBytes: 8,   separate: 16, hasMembers: true },
  [HASH_LISTPACK]:     { type: TYPE_HASH,   encoding: 'listpack',   recordBytes: 8,   separate: 0,  hasMembers: false },
  [HASH_TABLE]:        { type: TYPE_HASH,   encoding: 'hashtable',  recordBytes: 8,   separate: 16, hasMembers: true },
  [ZSET_LISTPACK]:     { type: TYPE_ZSET,   encoding: 'listpack',   recordBytes: 8,   separate: 0,  hasMembers: false },
  [ZSET_TREE]:         { type: TYPE_ZSET,   encoding: 'skiplist',   recordBytes: 8,   separate: 24, hasMembers: true },
  [STREAM]:            { type: TYPE_STREAM, encoding: 'stream',     recordBytes: 104, separate: 0,  hasMembers: false },
  [SET_LISTPACK]:      { type: TYPE_SET,    encoding: 'listpack',   recordBytes: 8,   separate: 0,  hasMembers: false },
  [LIST_LISTPACK]:     { type: TYPE_LIST,   encoding: 'listpack',   recordBytes: 16,  separate: 0,  hasMembers: false },
  [HASH_LISTPACK_TTL]: { type: TYPE_HASH,   encoding: 'listpackex', recordBytes: 32,  separate: 0,  hasMembers: false },
  [HASH_TABLE_TTL]:    { type: TYPE_HASH,   encoding: 'hashtable',  recordBytes: 32,  separate: 0,  hasMembers: true },
  [MODULE]:            { type: TYPE_MODULE, encoding: 'raw',        recordBytes: 32,  separate: 0,  hasMembers: false },
} as const satisfies Record<number, KindInfo>;

export type Kind = keyof typeof KINDS;
/** The kinds for which `hasMembers` is true. */
export type MemberKind = { [K in Kind]: (typeof KINDS)[K]['hasMembers'] extends true ? K : never }[Kind];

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
export const SEPARATE_BYTES = column((info) => info.separate);
const HAS_MEMBERS = column((info) => Number(info.hasMembers));

export function hasMembers(kind: Kind): kind is MemberKind {
  return HAS_MEMBERS[kind] === 1;
}

/** True for the kinds of hash whose fields can have a TTL. */
export function canHaveFieldTtls(kind: Kind): boolean {
  return kind === HASH_LISTPACK_TTL || kind === HASH_TABLE_TTL;
}

/** The smallest key length and value length that need the LONG layout. */
export const LONG_KEY = 255;
export const LONG_VALUE = 256;

/** The expire time of a key without a TTL. */
export const NO_EXPIRY = Number.POSITIVE_INFINITY;
/** The maximum string length. Typed arrays and the arena cannot hold anything longer. */
export const MAX_STRING = 0x7fff0000;

/** The null address. */
export const NONE = 0;
/**
 * Returned by a lookup when the key holds a value of the wrong type. The WRONGTYPE error has already been written to
 * the reply.
 */
export const WRONG = -1;
