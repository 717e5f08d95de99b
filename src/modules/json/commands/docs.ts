/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../../../commands/docs-syntax.js';

const PER_MATCH = 'O(1) per match';
const PER_VALUE = 'O(N) for the size N of the matches';
const PER_ELEMENT = 'O(N) per match for N elements';

export const jsonDocs = (): readonly DocRow[] => [
  ['json.arrappend', PER_MATCH, 'key#0 path value*'],
  ['json.arrindex', PER_ELEMENT, 'key#0 path value range{start:integer stop:integer?}?'],
  ['json.arrinsert', PER_ELEMENT, 'key#0 path index:integer value*'],
  ['json.arrlen', PER_MATCH, 'key#0 path?'],
  ['json.arrpop', PER_ELEMENT, 'key#0 FORMAT=format? position{path index:integer?}?'],
  ['json.arrtrim', PER_ELEMENT, 'key#0 path start:integer stop:integer'],
  ['json.clear', PER_VALUE, 'key#0 path?'],
  ['json.debug', PER_VALUE, 'subcommand key#0? path?'],
  ['json.del', PER_VALUE, 'key#0 path?'],
  ['json.forget', PER_VALUE, 'key#0 path?'],
  ['json.get', PER_VALUE, 'key#0 INDENT=indent? NEWLINE=newline? SPACE=space? FORMAT=format? path?*'],
  ['json.merge', PER_VALUE, 'key#0 path value'],
  ['json.mget', PER_VALUE, 'key#0* path'],
  ['json.mset', PER_VALUE, 'writes{key#0 path value}*'],
  ['json.numincrby', PER_MATCH, 'key#0 path value:double'],
  ['json.nummultby', PER_MATCH, 'key#0 path value:double'],
  ['json.numpowby', PER_MATCH, 'key#0 path value:double'],
  ['json.objkeys', 'O(N) per match for N members', 'key#0 path?'],
  ['json.objlen', PER_MATCH, 'key#0 path?'],
  ['json.resp', PER_VALUE, 'key#0 path?'],
  ['json.set', PER_VALUE, 'key#0 path value condition(NX | XX)?'],
  ['json.strappend', PER_MATCH, 'key#0 path? value'],
  ['json.strlen', PER_MATCH, 'key#0 path?'],
  ['json.toggle', PER_MATCH, 'key#0 path'],
  ['json.type', PER_MATCH, 'key#0 path?'],
];
