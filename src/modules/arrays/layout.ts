/**
 * The layout of an array in the arena. The indexes are divided into pages, which ARINFO calls slices.
 *
 *   record        │ type │ root │ cursor high, low │ count f64 │ bytes f64 │
 *   node          │ size │ height │ pages │ page bits │ entry │ entry │ …      a node of the directory
 *   entry         │ first index high, low │ block │ count │ used slots │ capacity and flags │
 *   dense block   │ cell │ cell │ …                                 a cell's slot is its offset in the page
 *   sparse block  │ cell │ cell │ … │ offset u16 │ offset u16 │ …   sorted by offset
 *
 * A cell has two words. The second one is its tag:
 *
 *   empty     │ any                       │ 0                                         │
 *   short     │ up to 7 bytes                         │ 1 + length                    │
 *   number    │ the digits, a signed 56-bit integer   │ INTEGER + the decimal places  │
 *   long      │ address of the bytes      │ ~length                                   │
 *
 * This file has no imports, because esbuild inlines only the constants of such files.
 */
export const RECORD_ROOT = 1;
/** In the arena's units of 8 bytes. */
export const RECORD_UNITS = 4;
export const CURSOR_UNIT = 1;
export const TOTAL_COUNT = 2;
export const TOTAL_BYTES = 3;

export const NODE_SIZE = 0;
export const NODE_HEIGHT = 1;
export const ROOT_PAGES = 2;
export const ROOT_PAGE_BITS = 3;
export const HEADER_UNITS = 2;
export const ENTRY_UNITS = 3;
export const FANOUT_BITS = 8;

export const HIGH = 0;
export const LOW = 1;
/** In an inner node, the child. */
export const BLOCK = 2;
export const COUNT = 3;
export const USED = 4;
export const SHAPE = 5;
export const CAPACITY_MASK = 0xf_ffff;
export const DENSE = 0x10_0000;
/** The page has held a long value. Other pages are copied and freed without visiting their cells. */
export const HAS_LONG = 0x20_0000;

export const CELL_BYTES = 8;
export const OFFSET_BYTES = 2;
export const MAX_SHORT = 7;
export const FORM_SHIFT = 24;
export const INTEGER = 16;

/** The tags of values in an RDB file. */
export const TAG_STRING = 0;
export const TAG_INTEGER = 1;
export const TAG_DOUBLE = 2;
export const TAG_SHORT_STRING = 3;

export const NO_PAGE = 0;
export const NO_CELL = 0;
