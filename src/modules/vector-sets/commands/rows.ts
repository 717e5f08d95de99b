/** The command table rows of vector sets. See row.ts for the columns. */
import type { Row } from '../../../commands/row.js';
import { vcard, vdim, vemb, vgetattr, vinfo, vismember, vlinks, vrandmember, vrange } from './read.js';
import { vsim } from './similar.js';
import { vadd, vrem, vsetattr } from './write.js';

const READ = 'readonly module';
const FAST_READ = 'readonly module fast';
/** Redis declares this for the commands that only read, too. */
const KEY = 'RW access update @1';

// biome-ignore format: a table
export const VECTOR_SET_ROWS: readonly Row[] = [
  ['vadd',        -5, 'write denyoom module', KEY, '8.0.0', vadd,        'Adds an element or replaces its vector.'],
  ['vcard',        2, FAST_READ,              KEY, '8.0.0', vcard,       'Counts the elements of a vector set.'],
  ['vdim',         2, FAST_READ,              KEY, '8.0.0', vdim,        'Returns the dimension of a vector set.'],
  ['vemb',        -3, FAST_READ,              KEY, '8.0.0', vemb,        'Returns the vector of an element.'],
  ['vgetattr',     3, FAST_READ,              KEY, '8.0.0', vgetattr,    'Returns the attributes of an element.'],
  ['vinfo',        2, FAST_READ,              KEY, '8.0.0', vinfo,       'Describes a vector set.'],
  ['vismember',    3, READ,                   KEY, '8.2.0', vismember,   'Tests whether an element exists.'],
  ['vlinks',      -3, FAST_READ,              KEY, '8.0.0', vlinks,      'Lists the graph neighbors of an element.'],
  ['vrandmember', -2, READ,                   KEY, '8.0.0', vrandmember, 'Returns random elements of a vector set.'],
  ['vrange',      -4, READ,                   KEY, '8.4.0', vrange,      'Lists the elements between two names.'],
  ['vrem',         3, 'write module',         KEY, '8.0.0', vrem,        'Removes an element from a vector set.'],
  ['vsetattr',     4, 'write module fast',    KEY, '8.0.0', vsetattr,    'Sets the attributes of an element.'],
  ['vsim',        -4, READ,                   KEY, '8.0.0', vsim,        'Finds the most similar elements.'],
];
