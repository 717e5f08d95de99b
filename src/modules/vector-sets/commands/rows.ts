/** The command table rows of vector sets. See row.ts for the columns. */
import type { Row } from '../../../commands/row.js';
import { vcard, vdim, vemb, vgetattr, vinfo, vismember, vlinks, vrandmember, vrange } from './read.js';
import { vsim } from './similar.js';
import { vadd, vrem, vsetattr } from './write.js';

/** Redis gives these commands no category, so that `-@write` does not protect a vector set. */
const WRITE = 'write module @write';
const READ = 'readonly module @read';
const FAST_READ = 'readonly module fast @read';
const RO = 'RO access @1';
const RW = 'RW access update @1';
const RO_ELEMENT = `${RO} member@2`;
const RW_ELEMENT = `${RW} member@2`;

// biome-ignore format: a table
export const VECTOR_SET_ROWS: readonly Row[] = [
  ['vadd',        -5, `denyoom ${WRITE}`, RW,         '8.0.0', vadd,        'Adds an element or replaces its vector.'],
  ['vcard',        2, FAST_READ,          RO,         '8.0.0', vcard,       'Counts the elements of a vector set.'],
  ['vdim',         2, FAST_READ,          RO,         '8.0.0', vdim,        'Returns the dimension of a vector set.'],
  ['vemb',        -3, FAST_READ,          RO,         '8.0.0', vemb,        'Returns the vector of an element.'],
  ['vgetattr',     3, FAST_READ,          RO_ELEMENT, '8.0.0', vgetattr,    'Returns the attributes of an element.'],
  ['vinfo',        2, FAST_READ,          RO,         '8.0.0', vinfo,       'Describes a vector set.'],
  ['vismember',    3, READ,               RO_ELEMENT, '8.2.0', vismember,   'Tests whether an element exists.'],
  ['vlinks',      -3, FAST_READ,          RO,         '8.0.0', vlinks,      'Lists the graph neighbors of an element.'],
  ['vrandmember', -2, READ,               RO,         '8.0.0', vrandmember, 'Returns random elements of a vector set.'],
  ['vrange',      -4, READ,               RO,         '8.4.0', vrange,      'Lists the elements between two names.'],
  ['vrem',         3, WRITE,              RW,         '8.0.0', vrem,        'Deletes one vector with its attributes.'],
  ['vsetattr',     4, `fast ${WRITE}`,    RW_ELEMENT, '8.0.0', vsetattr,    'Sets the attributes of an element.'],
  ['vsim',        -4, READ,               RO,         '8.0.0', vsim,        'Finds the most similar elements.'],
];
