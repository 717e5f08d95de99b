/** The command table rows of Search. See row.ts for the columns. As in Redis 8, the name of an index is not a key. */
import type { Row } from '../../../commands/row.js';
import { ftAggregate } from './aggregate.js';
import { ftCursor } from './cursor.js';
import { ftHybrid } from '../hybrid/command.js';
import { ftSpellcheck } from '../spelling/spellcheck.js';
import { ftDump } from '../storage/dump.js';
import { ftSugadd, ftSugdel, ftSugget, ftSuglen } from '../suggestions/commands.js';
import { ftConfig } from './config.js';
import { ftAliasAdd, ftAliasDel, ftAliasUpdate, ftAlter, ftCreate, ftList } from './definitions.js';
import { ftAdd, ftDel, ftGet, ftMget } from './documents.js';
import { ftDrop } from './drop.js';
import { ftExplain, ftExplainCli } from './explain.js';
import { handler } from './handler.js';
import { ftInfo } from './info.js';
import { ftProfile } from './profile.js';
import { ftSearch } from './search.js';
import { ftDictChange, ftDictDump, ftSynDump, ftSynUpdate, ftTagVals } from './words.js';

/** Redis 8 has many of these only in `@search`. Here `-@write` denies every change, and `+@read` allows every read. */
const READ = 'readonly module @read @search';
const WRITE = 'write module @write @search';
const GROW = 'write denyoom module @write @search';
const ADMIN = 'admin module @admin @dangerous @search';
const DROP = `${WRITE} @slow @dangerous`;
const LIST = `${READ} @admin @slow`;
const TAGS = `${READ} @slow @dangerous`;

// biome-ignore format: a table
export const SEARCH_ROWS: readonly Row[] = [
  ['ft.create',        -1, GROW,  '', '1.0.0', handler(ftCreate),      'Creates an index.'],
  ['ft.alter',         -1, GROW,  '', '1.0.0', handler(ftAlter),       'Adds fields to an index.'],
  ['ft.dropindex',     -1, DROP,  '', '2.0.0', handler(ftDrop),        'Deletes an index.'],
  ['ft.drop',          -1, DROP,  '', '1.0.0', handler(ftDrop),        'Deletes an index and its documents.'],
  ['ft._list',         -1, LIST,  '', '2.0.0', handler(ftList),        'Returns the names of all indexes.'],
  ['ft.info',          -1, READ,  '', '1.0.0', handler(ftInfo),        'Returns the definition and statistics of an index.'],
  ['ft.search',        -1, READ,  '', '1.0.0', handler(ftSearch),      'Returns the documents that match a query.'],
  ['ft.aggregate',     -1, READ,  '', '1.1.0', handler(ftAggregate),   'Groups, sorts and transforms the matches of a query.'],
  ['ft.hybrid',        -1, READ,  '', '8.4.0', handler(ftHybrid),      'Fuses the results of a text query and a vector query.'],
  ['ft.cursor',        -1, READ,  '', '1.1.0', handler(ftCursor),      'Reads or deletes a cursor of FT.AGGREGATE.'],
  ['ft.explain',       -1, READ,  '', '1.0.0', handler(ftExplain),     'Returns the syntax tree of a query.'],
  ['ft.explaincli',    -1, READ,  '', '1.0.0', handler(ftExplainCli),  'Returns the syntax tree of a query, line by line.'],
  ['ft.profile',       -1, READ,  '', '2.2.0', handler(ftProfile),     'Runs a query and reports where its time went.'],
  ['ft.tagvals',       -1, TAGS,  '', '1.0.0', handler(ftTagVals),     'Returns the distinct values of a TAG field.'],
  ['ft.aliasadd',      -1, GROW,  '', '1.0.0', handler(ftAliasAdd),    'Adds an alias to an index.'],
  ['ft.aliasupdate',   -1, GROW,  '', '1.0.0', handler(ftAliasUpdate), 'Adds an alias, or moves it to another index.'],
  ['ft.aliasdel',      -1, WRITE, '', '1.0.0', handler(ftAliasDel),    'Deletes an alias.'],
  ['ft.synupdate',     -1, GROW,  '', '1.2.0', handler(ftSynUpdate),   'Adds terms to a synonym group.'],
  ['ft.syndump',       -1, READ,  '', '1.2.0', handler(ftSynDump),     'Returns the synonym groups of each term.'],
  ['ft.dictadd',       -1, GROW,  '', '1.4.0', handler(ftDictChange),  'Adds words to a dictionary.'],
  ['ft.dictdel',       -1, WRITE, '', '1.4.0', handler(ftDictChange),  'Deletes words from a dictionary.'],
  ['ft.dictdump',      -1, READ,  '', '1.4.0', handler(ftDictDump),    'Returns the words of a dictionary.'],
  ['ft.spellcheck',    -1, READ,  '', '1.4.0', handler(ftSpellcheck),  'Returns corrections for the words of a query.'],
  ['ft.sugadd',        -1, GROW,  'RW access update @1', '1.0.0', ftSugadd, 'Adds a suggestion, or changes its score.'],
  ['ft.sugdel',        -1, WRITE, 'RW access update @1', '1.0.0', ftSugdel, 'Deletes a suggestion.'],
  ['ft.sugget',        -1, READ,  'RO access @1',        '1.0.0', ftSugget, 'Returns the best suggestions for a prefix.'],
  ['ft.suglen',        -1, READ,  'RO access @1',        '1.0.0', ftSuglen, 'Returns the number of suggestions.'],
  ['ft.add',           -4, GROW,  'RW access update @2', '1.0.0', handler(ftAdd), 'Writes a document as a hash.'],
  ['ft.del',           -3, WRITE, 'RM delete @2',        '1.0.0', handler(ftDel), 'Deletes the key of a document.'],
  ['ft.get',           3,  READ,  'RO access @2',        '1.0.0', handler(ftGet), 'Returns the fields of a document.'],
  ['ft.mget',          -3, READ,  'RO access @2..-1',    '1.0.0', handler(ftMget), 'Returns the fields of several documents.'],
  ['ft._dump',         -1, `${READ} extension`, '', '2.10.0', handler(ftDump), 'Returns all definitions in the form of an RDB file.'],
  ['ft.config',        -1, ADMIN, '', '1.0.0', handler(ftConfig),      'Reads or changes an option of Search.'],
  ['ft._createifnx',   -1, GROW,  '', '2.0.0', handler(ftCreate),      'The replicated form of FT.CREATE.'],
  ['ft._alterifnx',    -1, GROW,  '', '2.0.0', handler(ftAlter),       'The replicated form of FT.ALTER.'],
  ['ft._dropindexifx', -1, DROP,  '', '2.0.0', handler(ftDrop),        'The replicated form of FT.DROPINDEX.'],
  ['ft._dropifx',      -1, DROP,  '', '2.0.0', handler(ftDrop),        'The replicated form of FT.DROP.'],
  ['ft._aliasaddifnx', -1, GROW,  '', '2.0.0', handler(ftAliasAdd),    'The replicated form of FT.ALIASADD.'],
  ['ft._aliasdelifx',  -1, WRITE, '', '2.0.0', handler(ftAliasDel),    'The replicated form of FT.ALIASDEL.'],
];
