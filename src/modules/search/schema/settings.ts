/** The directives of Search, and their names in FT.CONFIG and in the arguments of `loadmodule`. */
import type { ModuleSetting } from '../../module.js';

const INT_MAX = 2 ** 31 - 1;
const SCORERS = ['tfidf', 'tfidf.docnorm', 'bm25', 'bm25std', 'bm25std.norm', 'bm25std.tanh', 'dismax', 'docscore'];

// biome-ignore format: a table
export const SETTINGS = [
  ['search-min-prefix',            'integer', 2,         [1, INT_MAX], 'The fewest characters before or after the * of a pattern.'],
  ['search-max-search-results',    'integer', 1_000_000, [0, INT_MAX], 'The largest LIMIT of FT.SEARCH.'],
  ['search-max-aggregate-results', 'integer', INT_MAX,   [0, INT_MAX], 'The largest LIMIT of FT.AGGREGATE.'],
  ['search-max-prefix-expansions', 'integer', 100_000,   [1, INT_MAX], 'A query fails if a pattern matches more terms than this.'],
  ['search-timeout',               'integer', 500,       [0, INT_MAX], 'The default TIMEOUT, in milliseconds.'],
  ['search-max-timeout',           'integer', 5000,      [1, INT_MAX], 'The milliseconds that replace TIMEOUT 0 and any longer TIMEOUT.'],
  ['search-on-timeout',            'one of',  'fail',    ['fail'],     'A query that times out fails. Partial results are not supported.'],
  ['search-default-dialect',       'integer', 1,         [1, 4],       'The dialect of a query without DIALECT.'],
  ['search-default-scorer',        'one of',  'tfidf',   SCORERS,      'The scorer of a query without SCORER.'],
  ['search-tie-order',             'one of',  'indexed', ['indexed', 'key'], 'Orders equal results by the time of indexing, or by key.'],
] as const satisfies readonly ModuleSetting[];

export type SettingName = (typeof SETTINGS)[number][0];

/** These shape the stored terms. They are fixed, so that an index always equals a rebuilt one. */
export const MIN_STEM_LENGTH = 4;
export const MIN_PHONETIC_LENGTH = 3;
/** The distance in words between the values of a JSON array, which keeps a phrase from spanning two of them. */
export const MULTI_TEXT_SLOP = 100;

/** The directive of each option, or its fixed value. */
export const OPTIONS: ReadonlyMap<string, SettingName | number> = new Map<string, SettingName | number>([
  ['MINPREFIX', 'search-min-prefix'],
  ['MINSTEMLEN', MIN_STEM_LENGTH],
  ['MAXSEARCHRESULTS', 'search-max-search-results'],
  ['MAXAGGREGATERESULTS', 'search-max-aggregate-results'],
  ['MAXEXPANSIONS', 'search-max-prefix-expansions'],
  ['MAXPREFIXEXPANSIONS', 'search-max-prefix-expansions'],
  ['TIMEOUT', 'search-timeout'],
  ['ON_TIMEOUT', 'search-on-timeout'],
  ['MIN_PHONETIC_TERM_LEN', MIN_PHONETIC_LENGTH],
  ['DEFAULT_DIALECT', 'search-default-dialect'],
  ['DEFAULT_SCORER', 'search-default-scorer'],
  ['MULTI_TEXT_SLOP', MULTI_TEXT_SLOP],
]);

/** Stands for -1 and `unlimited` in the two limits on results. */
export const UNLIMITED = INT_MAX;
