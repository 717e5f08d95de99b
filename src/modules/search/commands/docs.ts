/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../../../commands/docs-syntax.js';

const CREATE =
  'index ON=type? prefixes{PREFIX=count:integer prefix*}? option?* SCHEMA fields{field AS=alias? type option?*}*';
const ALTER = 'index SKIPINITIALSCAN? SCHEMA ADD fields{field AS=alias? type option?*}*';
const PER_KEY = 'O(N) for N keys, in the background';
const PER_DOCUMENT = 'O(1), or O(N) to delete N documents';
const PER_POSTING = 'O(N) for the N documents of the terms and ranges';
const PER_WORD = 'O(N) for N words';

export const searchDocs = (): readonly DocRow[] => [
  ['ft.create', PER_KEY, CREATE],
  ['ft.alter', PER_KEY, ALTER],
  ['ft.dropindex', PER_DOCUMENT, 'index DD?'],
  ['ft.drop', PER_DOCUMENT, 'index KEEPDOCS?'],
  ['ft._list', 'O(N) for N indexes', ''],
  ['ft.info', 'O(1)', 'index'],
  [
    'ft.search',
    PER_POSTING,
    'index query NOCONTENT? WITHSCORES? return{RETURN=count:integer field*}? SORTBY=field? option?*',
  ],
  ['ft.aggregate', PER_POSTING, 'index query load{LOAD=count:integer field*}? step?*'],
  ['ft.hybrid', PER_POSTING, 'index SEARCH=query SCORER=scorer? VSIM=field vector option?*'],
  ['ft.cursor', 'O(N) for N rows', 'action(READ | DEL | GC) index cursor:integer COUNT=count:integer?'],
  ['ft.explain', PER_WORD, 'index query option?*'],
  ['ft.explaincli', PER_WORD, 'index query option?*'],
  ['ft.profile', PER_POSTING, 'index command(SEARCH | AGGREGATE) LIMITED? QUERY=query option?*'],
  ['ft.tagvals', 'O(N) for N tags', 'index field'],
  ['ft.aliasadd', 'O(1)', 'alias index'],
  ['ft.aliasupdate', 'O(1)', 'alias index'],
  ['ft.aliasdel', 'O(1)', 'alias'],
  ['ft.synupdate', PER_KEY, 'index group SKIPINITIALSCAN? term*'],
  ['ft.syndump', PER_WORD, 'index'],
  ['ft.dictadd', PER_WORD, 'dictionary word*'],
  ['ft.dictdel', PER_WORD, 'dictionary word*'],
  ['ft.dictdump', PER_WORD, 'dictionary'],
  [
    'ft.spellcheck',
    'O(N) for N terms, per word',
    'index query DISTANCE=distance:integer? terms{TERMS mode(INCLUDE | EXCLUDE) dictionary}?* DIALECT=dialect:integer?',
  ],
  ['ft.sugadd', 'O(log N) for N suggestions', 'key#0 string score:double INCR? PAYLOAD=payload?'],
  ['ft.sugdel', 'O(log N) for N suggestions', 'key#0 string'],
  ['ft.sugget', 'O(N) at most, for N matches', 'key#0 prefix FUZZY? TRIM? WITHSCORES? WITHPAYLOADS? MAX=max:integer?'],
  ['ft.suglen', 'O(1)', 'key#0'],
  ['ft.add', PER_WORD, 'index key#0 score:double REPLACE? PARTIAL? NOCREATE? option?* FIELDS data{field value}*'],
  ['ft.del', PER_WORD, 'index key#0 DD?'],
  ['ft.get', 'O(N) for N fields', 'index key#0'],
  ['ft.mget', 'O(N) for N fields', 'index key#0*'],
  ['ft._dump', 'O(N) for N fields and words', ''],
  ['ft.config', 'O(1)', 'action(GET | SET | HELP) option value?'],
  ['ft._createifnx', PER_KEY, CREATE],
  ['ft._alterifnx', PER_KEY, ALTER],
  ['ft._dropindexifx', PER_DOCUMENT, 'index DD?'],
  ['ft._dropifx', PER_DOCUMENT, 'index KEEPDOCS?'],
  ['ft._aliasaddifnx', 'O(1)', 'alias index'],
  ['ft._aliasdelifx', 'O(1)', 'alias'],
];
