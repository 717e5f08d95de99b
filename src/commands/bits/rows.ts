/** The command table rows for bitmap commands. See row.ts for the columns. Bitmaps are ordinary strings. */
import type { Row } from '../row.js';
import { bitfield, bitfieldReadOnly } from './bitfield.js';
import { bitop } from './bitop.js';
import { bitcount, bitpos, getbit, setbit } from './bits.js';

// biome-ignore format: a table
export const BIT_ROWS: readonly Row[] = [
  // name           arity flags and categories           keys                                  since    handler           summary
  ['bitcount',      -2,   'readonly @bitmap',            'RO access @1',                       '2.6.0', bitcount,         'Counts the bits that are set in a string.'],
  ['bitfield',      -2,   'write denyoom @bitmap',       'RW access update variable_flags @1', '3.2.0', bitfield,         'Reads and writes integers of any width at any bit offset of a string.'],
  ['bitfield_ro',   -2,   'readonly fast @bitmap',       'RO access @1',                       '6.0.0', bitfieldReadOnly, 'Reads integers of any width at any bit offset of a string.'],
  ['bitop',         -4,   'write denyoom @bitmap',       'OW update @2; RO access @3..-1',     '2.6.0', bitop,            'Stores the bitwise AND, OR, XOR or NOT of strings.'],
  ['bitpos',        -3,   'readonly @bitmap',            'RO access @1',                       '2.8.7', bitpos,           'Finds the first 0 or 1 bit in a string.'],
  ['getbit',        3,    'readonly fast @bitmap',       'RO access @1',                       '2.2.0', getbit,           'Returns the bit at an offset.'],
  ['setbit',        4,    'write denyoom @bitmap',       'RW access update @1',                '2.2.0', setbit,           'Sets or clears the bit at an offset and returns its old value.'],
];
