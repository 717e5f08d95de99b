/** The fields of a series and of a chunk header. esbuild inlines constants only from a file without imports. */

// ── series ──────────────────────────────────────────────────────────────────

// Doubles
export const RETENTION = 0;
export const IGNORE_TIME = 1;
export const IGNORE_VALUE = 2;
// Words. NAME and SOURCE own a text. WAS_UNLINKED tells a renamed series from a copied or restored one.
export const CHUNK_SIZE = 6;
export const UNCOMPRESSED = 7;
export const POLICY = 8;
export const NAME = 9;
export const SOURCE = 10;
export const RULES = 11;
export const LABELS = 12;
export const LABEL_COUNT = 13;
export const WAS_UNLINKED = 14;
export const DIRECTORY = 15;
export const FIRST_CHUNK = 16;
export const CHUNK_COUNT = 17;
export const SERIES_LENGTH = 9;

// ── chunk header ────────────────────────────────────────────────────────────

// Doubles. The UNDO fields are the state before the last value, so that it can be replaced without decoding.
export const FIRST_TIME = 0;
export const FIRST_VALUE = 1;
export const LAST_TIME = 2;
export const LAST_VALUE = 3;
export const INTERVAL = 4;
export const UNDO_VALUE = 5;
// Words. A window is its leading zeros × 256 + its trailing zeros. SIZE is the byte limit for appending.
export const DATA = 12;
export const COUNT = 13;
export const BITS = 14;
export const SIZE = 15;
export const WINDOW = 16;
export const UNDO_BITS = 17;
export const UNDO_WINDOW = 18;
export const IS_PLAIN = 19;
/** The size of the data block. It is 0 while a snapshot owns the block, so that the next write makes a copy. */
export const CAPACITY = 20;
export const HEADER_LENGTH = 11;

export const PLAIN_BITS = 128;
export const NO_WINDOW = 32 * 256 + 32;
export const NO_LIMIT = 0x3fff_ffff;
export const WINDOW_BITS = 11;
/** The last index of TIME_WIDTHS in chunk.ts. */
export const WIDEST = 6;
export const TWO_32 = 0x1_0000_0000;
