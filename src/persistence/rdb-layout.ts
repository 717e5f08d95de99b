/**
 * The constants of the RDB format. versions/formats.ts lists the versions that sextet writes.
 *
 *   REDIS0010 │ AUX name value … │ per database: SELECTDB n, RESIZEDB keys expires, keys … │ EOF │ CRC64 (8 bytes)
 *
 *   key       │ EXPIRETIME_MS at? │ IDLE seconds? │ FREQ count? │ type │ key │ value │
 *
 *   length    00xxxxxx                 up to 63               10000000 xxxx      32 bits, big endian
 *             01xxxxxx x               up to 16383            10000001 xxxxxxxx  64 bits, big endian
 *   string    length, bytes; or        11000000 x  11000001 xx  11000010 xxxx    an integer, little endian
 *                                      11000011 compressed length, length, bytes LZF
 */

/** The first version whose files end with a checksum. */
export const CHECKSUM_SINCE = 5;
export const MAGIC = 'REDIS';
export const MAGIC_BYTES = 9;
export const CHECKSUM_BYTES = 8;

/** Opcodes. In a file, an opcode appears where a value's type byte would otherwise be. */
export const OPCODE = {
  FUNCTION2: 245,
  FUNCTION_PRE_GA: 246,
  MODULE_AUX: 247,
  IDLE: 248,
  FREQ: 249,
  AUX: 250,
  RESIZEDB: 251,
  EXPIRETIME_MS: 252,
  EXPIRETIME: 253,
  SELECTDB: 254,
  EOF: 255,
} as const;

/** Value types. Each identifies a data type and its encoding. */
export const TYPE = {
  STRING: 0,
  LIST: 1,
  SET: 2,
  ZSET: 3,
  HASH: 4,
  ZSET_2: 5,
  MODULE: 6,
  MODULE_2: 7,
  HASH_ZIPMAP: 9,
  LIST_ZIPLIST: 10,
  SET_INTSET: 11,
  ZSET_ZIPLIST: 12,
  HASH_ZIPLIST: 13,
  LIST_QUICKLIST: 14,
  STREAM_LISTPACKS: 15,
  HASH_LISTPACK: 16,
  ZSET_LISTPACK: 17,
  LIST_QUICKLIST_2: 18,
  STREAM_LISTPACKS_2: 19,
  SET_LISTPACK: 20,
  STREAM_LISTPACKS_3: 21,
  // Hashes with field TTLs: Redis 7.4 release candidates, Redis 7.4, and Valkey 9 (type 22 in its files).
  HASH_FIELDS_TTL_RC: 22,
  HASH_LISTPACK_TTL_RC: 23,
  HASH_FIELDS_TTL: 24,
  HASH_LISTPACK_TTL: 25,
  VALKEY_HASH_TTL: 278,
  // Streams with idempotent producers (Redis 8.6), and also with entries released by XNACK (Redis 8.8).
  STREAM_LISTPACKS_4: 26,
  STREAM_LISTPACKS_5: 27,
  ARRAY: 28,
} as const;

/** Types encoded as a count followed by elements. */
export const COUNTED: ReadonlySet<number> = new Set([
  TYPE.LIST,
  TYPE.SET,
  TYPE.ZSET,
  TYPE.HASH,
  TYPE.ZSET_2,
  TYPE.LIST_QUICKLIST,
  TYPE.LIST_QUICKLIST_2,
  TYPE.HASH_FIELDS_TTL_RC,
  TYPE.HASH_FIELDS_TTL,
  TYPE.VALKEY_HASH_TTL,
]);

/** Types encoded as a single string. */
export const SINGLE_STRING: ReadonlySet<number> = new Set([
  TYPE.STRING,
  TYPE.HASH_ZIPMAP,
  TYPE.LIST_ZIPLIST,
  TYPE.SET_INTSET,
  TYPE.ZSET_ZIPLIST,
  TYPE.HASH_ZIPLIST,
  TYPE.HASH_LISTPACK,
  TYPE.ZSET_LISTPACK,
  TYPE.SET_LISTPACK,
  TYPE.HASH_LISTPACK_TTL_RC,
  TYPE.HASH_LISTPACK_TTL,
]);

/** Descriptions of the types that cannot be loaded, for the error message. */
export const UNSUPPORTED_TYPES: ReadonlyMap<number, string> = new Map([
  [TYPE.MODULE, 'module'],
  [29, 'template hash, since Redis 8.10'],
  [30, 'template hash, since Redis 8.10'],
  [31, 'template hash, since Redis 8.10'],
  [32, 'template hash, since Redis 8.10'],
  [279, 'path hash, since Valkey 9.2'],
  [280, 'set with member TTLs, since Valkey 10.0'],
]);

/** The first byte of an integer-encoded or compressed string. */
export const STRING_ENCODING = { INT8: 0xc0, INT16: 0xc1, INT32: 0xc2, LZF: 0xc3 } as const;
/** The marker bytes that precede a 32-bit length and a 64-bit length. */
export const LENGTH_32 = 0x80;
export const LENGTH_64 = 0x81;

/** The container of a quicklist node: a single plain element or a listpack. */
export const CONTAINER = { PLAIN: 1, PACKED: 2 } as const;

/**
 * The writer tries the integer encoding for strings of up to INTEGER_CHARS bytes, and LZF compression for strings
 * longer than COMPRESS_ABOVE bytes.
 */
export const INTEGER_CHARS = 11;
export const COMPRESS_ABOVE = 20;
/** A string is stored compressed only if that saves at least this many bytes. */
export const COMPRESS_GAIN = 4;

/** In the old text encoding of scores, these values of the length byte stand for NaN and ±infinity. */
export const SCORE_ENCODING = { NAN: 253, INFINITE: 254, MINUS_INFINITE: 255 } as const;

/** The type names printed by redis-check-rdb, including those of Redis 7.4 and Valkey. */
export const RDB_TYPE_NAMES: ReadonlyMap<number, string> = new Map([
  [TYPE.STRING, 'string'],
  [TYPE.LIST, 'list-linked'],
  [TYPE.SET, 'set-hashtable'],
  [TYPE.ZSET, 'zset-v1'],
  [TYPE.HASH, 'hash-hashtable'],
  [TYPE.ZSET_2, 'zset-v2'],
  [TYPE.MODULE, 'module-pre-release'],
  [TYPE.MODULE_2, 'module-value'],
  [TYPE.HASH_ZIPMAP, 'hash-zipmap'],
  [TYPE.LIST_ZIPLIST, 'list-ziplist'],
  [TYPE.SET_INTSET, 'set-intset'],
  [TYPE.ZSET_ZIPLIST, 'zset-ziplist'],
  [TYPE.HASH_ZIPLIST, 'hash-ziplist'],
  [TYPE.LIST_QUICKLIST, 'quicklist'],
  [TYPE.STREAM_LISTPACKS, 'stream'],
  [TYPE.HASH_LISTPACK, 'hash-listpack'],
  [TYPE.ZSET_LISTPACK, 'zset-listpack'],
  [TYPE.LIST_QUICKLIST_2, 'quicklist-v2'],
  [TYPE.STREAM_LISTPACKS_2, 'stream-v2'],
  [TYPE.SET_LISTPACK, 'set-listpack'],
  [TYPE.STREAM_LISTPACKS_3, 'stream-v3'],
  [TYPE.STREAM_LISTPACKS_4, 'stream-v4'],
  [TYPE.STREAM_LISTPACKS_5, 'stream-v5'],
  [TYPE.ARRAY, 'array'],
  [TYPE.HASH_FIELDS_TTL_RC, 'hash-hashtable-md-pre-release'],
  [TYPE.HASH_LISTPACK_TTL_RC, 'hash-listpack-md-pre-release'],
  [TYPE.HASH_FIELDS_TTL, 'hash-hashtable-md'],
  [TYPE.HASH_LISTPACK_TTL, 'hash-listpack-md'],
  [TYPE.VALKEY_HASH_TTL, 'hash-volatile-items'],
]);
