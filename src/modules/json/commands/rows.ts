/**
 * The command table rows of the JSON module. See row.ts for the columns. The arities, flags and key specs are those
 * that RedisJSON declares: the handlers check the number of arguments, and JSON.MGET names only its first key.
 */
import type { Row } from '../../../commands/row.js';
import { jsonArrappend, jsonArrindex, jsonArrinsert, jsonArrpop, jsonArrtrim } from './arrays.js';
import { jsonGet, jsonMget } from './get.js';
import { jsonArrlen, jsonDebug, jsonObjkeys, jsonObjlen, jsonResp, jsonStrlen, jsonType } from './inspect.js';
import { jsonClear, jsonDel } from './remove.js';
import { jsonNumincrby, jsonNummultby, jsonNumpowby, jsonStrappend, jsonToggle } from './scalars.js';
import { jsonMerge, jsonMset, jsonSet } from './set.js';

// biome-ignore format: a table
export const JSON_ROWS: readonly Row[] = [
  // name            arity flags                 keys                          since    handler        summary
  ['json.arrappend', -1, 'write denyoom module', 'RW access update @1',       '1.0.0', jsonArrappend, 'Appends values to the arrays at a path.'],
  ['json.arrindex',  -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonArrindex,  'Returns the first position of a value in the arrays at a path.'],
  ['json.arrinsert', -1, 'write denyoom module', 'RW access update @1',       '1.0.0', jsonArrinsert, 'Inserts values into the arrays at a path.'],
  ['json.arrlen',    -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonArrlen,    'Returns the lengths of the arrays at a path.'],
  ['json.arrpop',    -1, 'write module',         'RW access update @1',       '1.0.0', jsonArrpop,    'Removes and returns an element of the arrays at a path.'],
  ['json.arrtrim',   -1, 'write module',         'RW access update @1',       '1.0.0', jsonArrtrim,   'Keeps only a range of the arrays at a path.'],
  ['json.clear',     -1, 'write module',         'RW access update @1',       '2.0.0', jsonClear,     'Empties the containers and zeroes the numbers at a path.'],
  ['json.debug',     -1, 'readonly module',      'RW access update @2',       '1.0.0', jsonDebug,     'Reports the memory usage of the values at a path.'],
  ['json.del',       -1, 'write module',         'RW access update @1',       '1.0.0', jsonDel,       'Deletes the values at a path.'],
  ['json.forget',    -1, 'write module',         'RW access update @1',       '1.0.0', jsonDel,       'An alias of JSON.DEL.'],
  ['json.get',       -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonGet,       'Returns the values at one or more paths.'],
  ['json.merge',     -1, 'write denyoom module', 'RW access update @1',       '2.6.0', jsonMerge,     'Applies a merge patch to the values at a path.'],
  ['json.mget',      -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonMget,      'Returns the values at a path in several documents.'],
  ['json.mset',      -1, 'write denyoom module', 'RW access update @1..-1/3', '2.6.0', jsonMset,      'Sets values in several documents.'],
  ['json.numincrby', -1, 'write module',         'RW access update @1',       '1.0.0', jsonNumincrby, 'Adds to the numbers at a path.'],
  ['json.nummultby', -1, 'write module',         'RW access update @1',       '1.0.0', jsonNummultby, 'Multiplies the numbers at a path.'],
  ['json.numpowby',  -1, 'write module',         'RW access update @1',       '2.0.0', jsonNumpowby,  'Raises the numbers at a path to a power.'],
  ['json.objkeys',   -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonObjkeys,   'Returns the member names of the objects at a path.'],
  ['json.objlen',    -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonObjlen,    'Returns the sizes of the objects at a path.'],
  ['json.resp',      -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonResp,      'Returns the values at a path as nested RESP arrays.'],
  ['json.set',       -1, 'write denyoom module', 'RW access update @1',       '1.0.0', jsonSet,       'Sets the values at a path, or creates a document.'],
  ['json.strappend', -1, 'write denyoom module', 'RW access update @1',       '1.0.0', jsonStrappend, 'Appends to the strings at a path.'],
  ['json.strlen',    -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonStrlen,    'Returns the lengths in bytes of the strings at a path.'],
  ['json.toggle',    -1, 'write denyoom module', 'RW access update @1',       '2.0.0', jsonToggle,    'Inverts the booleans at a path.'],
  ['json.type',      -1, 'readonly module',      'RW access update @1',       '1.0.0', jsonType,      'Returns the types of the values at a path.'],
];
