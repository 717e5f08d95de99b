/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const UNIT = 'index_unit(BYTE | BIT)?@7.0.0';

export const bitDocs = (): readonly DocRow[] => [
  [
    'bitcount',
    'O(N) for N bytes',
    `key#0 index{start:integer end:integer ${UNIT}}?`,
    { history: [['7.0.0', 'Adds the BYTE and BIT options.']] },
  ],
  [
    'bitfield',
    'O(N) for N operations',
    'key#0 operation(GET=encoding_offset{encoding offset:integer} | write{OVERFLOW=wrap_sat_fail(WRAP | SAT | FAIL)? write_operation(SET=encoding_offset_value{encoding offset:integer value:integer} | INCRBY=encoding_offset_increment{encoding offset:integer increment:integer})})?*',
    { keyNote: 'GET reads the key, and SET and INCRBY write it' },
  ],
  ['bitfield_ro', 'O(N) for N operations', 'key#0 GET=encoding_offset{encoding offset:integer}?*+'],
  ['bitop', 'O(N) for N bytes', 'operation destkey#0 key#1*'],
  [
    'bitpos',
    'O(N) for N bytes',
    `key#0 bit:integer index{start:integer end_index{end:integer ${UNIT}}?}?`,
    { history: [['7.0.0', 'Adds the BYTE and BIT options.']] },
  ],
  ['getbit', 'O(1)', 'key#0 offset:integer'],
  ['setbit', 'O(1)', 'key#0 offset:integer value:integer'],
];
