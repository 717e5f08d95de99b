/** The command table rows of arrays. See row.ts for the columns. */
import type { Row } from '../../../commands/row.js';
import { argrep } from './grep.js';
import { arcount, arget, argetrange, arinfo, arlastitems, arlen, armget, arnext, arscan } from './read.js';
import { arop } from './reduce.js';
import { ardel, ardelrange, arinsert, armset, arring, arseek, arset } from './write.js';

// biome-ignore format: a table
export const ARRAY_ROWS: readonly Row[] = [
  ['arcount',      2, 'readonly fast redis-8 @array',      'RO access @1', '8.8.0', arcount,     'Counts the elements of an array.'],
  ['ardel',       -3, 'write fast redis-8 @array',         'RW delete @1', '8.8.0', ardel,       'Deletes elements by index.'],
  ['ardelrange',  -4, 'write redis-8 @array',              'RW delete @1', '8.8.0', ardelrange,  'Deletes the elements in ranges.'],
  ['arget',        3, 'readonly fast redis-8 @array',      'RO access @1', '8.8.0', arget,       'Returns the element at an index.'],
  ['argetrange',   4, 'readonly redis-8 @array',           'RO access @1', '8.8.0', argetrange,  'Returns every position of a range.'],
  ['argrep',      -6, 'readonly redis-8 @array',           'RO access @1', '8.8.0', argrep,      'Finds elements by their text.'],
  ['arinfo',      -2, 'readonly redis-8 @array',           'RO access @1', '8.8.0', arinfo,      'Describes an array.'],
  ['arinsert',    -3, 'write denyoom fast redis-8 @array', 'RW update @1', '8.8.0', arinsert,    'Writes values at the insert cursor.'],
  ['arlastitems', -3, 'readonly redis-8 @array',           'RO access @1', '8.8.0', arlastitems, 'Returns the newest elements.'],
  ['arlen',        2, 'readonly fast redis-8 @array',      'RO access @1', '8.8.0', arlen,       'Returns the highest index plus one.'],
  ['armget',      -3, 'readonly fast redis-8 @array',      'RO access @1', '8.8.0', armget,      'Returns elements by index.'],
  ['armset',      -4, 'write denyoom fast redis-8 @array', 'RW update @1', '8.8.0', armset,      'Sets elements by index.'],
  ['arnext',       2, 'readonly fast redis-8 @array',      'RO access @1', '8.8.0', arnext,      'Returns the insert cursor.'],
  ['arop',        -5, 'readonly redis-8 @array',           'RO access @1', '8.8.0', arop,        'Reduces a range to one number.'],
  ['arring',      -4, 'write denyoom redis-8 @array',      'RW update @1', '8.8.0', arring,      'Writes values to a ring buffer.'],
  ['arscan',      -4, 'readonly redis-8 @array',           'RO access @1', '8.8.0', arscan,      'Lists the elements in a range.'],
  ['arseek',       3, 'write fast redis-8 @array',         'RW update @1', '8.8.0', arseek,      'Moves the insert cursor.'],
  ['arset',       -4, 'write denyoom fast redis-8 @array', 'RW update @1', '8.8.0', arset,       'Sets consecutive elements.'],
];
