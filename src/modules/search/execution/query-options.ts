/** The options that FT.SEARCH and FT.AGGREGATE share, and the query tree that they lead to. */
import { isStatic } from '../../json/document/path.js';
import { type Arguments, fail, toInteger } from '../arguments.js';
import type { SearchIndex } from '../index/search-index.js';
import { createNode, type QueryNode } from '../query/ast.js';
import { type Expander, expandQuery } from '../query/expand.js';
import { parseQuery, restrictToFields } from '../query/parser.js';
import { checkFilter, checkOrdering } from '../query/validate.js';
import type { Field } from '../schema/definition.js';
import type { Search } from '../search.js';
import { languageNamed, stemmerFor } from '../text/languages.js';
import { NO_STOP_WORDS } from '../text/stop-words.js';
import { SCORERS, type ScorerName } from './scorer.js';

export interface QueryOptions {
  text: string;
  dialect: number;
  /** The command has the option DIALECT. */
  hasDialect: boolean;
  params: Map<string, string> | null;
  verbatim: boolean;
  expander: Expander;
  noStopWords: boolean;
  language: string | null;
  /** -1 for none. */
  slop: number;
  inOrder: boolean;
  inFields: string[] | null;
  inKeys: string[] | null;
  /** The conditions of FILTER and GEOFILTER. */
  filters: QueryNode[];
  scorer: ScorerName;
  tanhFactor: number;
  payload: string | null;
  timeoutMs: number | null;
  /** FORMAT EXPAND: JSON values become nested replies. */
  expand: boolean;
  /** If the reply can show warnings, a pattern with too many terms adds one here instead of failing the query. */
  warnings: Set<string> | null;
  /** Changes the expanded query, for FT.HYBRID. */
  rewrite: ((root: QueryNode) => QueryNode) | null;
}

export function createQueryOptions(search: Search, text: string): QueryOptions {
  return {
    text,
    dialect: search.limit('search-default-dialect'),
    hasDialect: false,
    params: null,
    verbatim: false,
    expander: 'DEFAULT',
    noStopWords: false,
    language: null,
    slop: -1,
    inOrder: false,
    inFields: null,
    inKeys: null,
    filters: [],
    scorer: scorerNamed(String(search.setting('search-default-scorer')).toUpperCase()),
    tanhFactor: search.limit('search-bm25std-tanh-factor'),
    payload: null,
    timeoutMs: null,
    expand: false,
    warnings: null,
    rewrite: null,
  };
}

/** Call it only if the reply shows `options.warnings`. RESP2 has no place for them. */
export function allowWarnings(search: Search, options: QueryOptions, resp: number): void {
  if (resp === 3 && search.context.engine.profile.searchWarnsOfExpansions) options.warnings = new Set();
}

/** Returns the warnings for the reply, and counts them for INFO. */
export function takeWarnings({ usage }: Search, { warnings }: QueryOptions): string[] {
  usage.expansionWarnings += warnings?.size ?? 0;
  return [...(warnings ?? [])];
}

function scorerNamed(name: string): ScorerName {
  return SCORERS.find((scorer) => scorer === name) ?? fail(`No such scorer ${name}`);
}

/** Consumes one option. Returns false if the next argument is none of them. */
export function readQueryOption(reader: Arguments, options: QueryOptions): boolean {
  if (reader.accept('DIALECT')) {
    const dialect = toInteger(reader.next('Need an argument for DIALECT'));
    options.hasDialect = true;
    options.dialect =
      dialect >= 1 && dialect <= 4 ? dialect : fail('DIALECT requires a non negative integer >=1 and <= 4');
  } else if (reader.accept('TIMEOUT')) {
    const timeoutMs = toInteger(reader.next('Need argument for TIMEOUT'));
    options.timeoutMs = timeoutMs >= 0 ? timeoutMs : fail('TIMEOUT requires a non negative integer');
  } else if (reader.accept('FORMAT')) {
    options.expand = reader.accept('EXPAND');
    if (!options.expand && !reader.accept('STRING')) {
      fail(`FORMAT ${reader.next('Need an argument for FORMAT')} is not supported`);
    }
  } else if (reader.accept('EXPANDER')) {
    const name = reader.text('EXPANDER');
    if (['SBSTEM', 'SYNONYM', 'PHONETIC'].includes(name)) options.expander = name as Expander;
    // As in Redis, a name that is not known expands nothing.
    else if (name !== 'DEFAULT') options.verbatim = true;
  } else if (reader.accept('PARAMS')) readParams(reader.list('PARAMS'), options);
  else if (reader.accept('VERBATIM')) options.verbatim = true;
  else if (reader.accept('NOSTOPWORDS')) options.noStopWords = true;
  else if (reader.accept('LANGUAGE'))
    options.language = languageNamed(reader.text('LANGUAGE')) ?? fail('No such language');
  else if (reader.accept('SLOP')) options.slop = reader.integer('SLOP');
  else if (reader.accept('INORDER')) options.inOrder = true;
  else if (reader.accept('INFIELDS')) options.inFields = reader.list('INFIELDS');
  else if (reader.accept('INKEYS')) options.inKeys = reader.list('INKEYS');
  else if (reader.accept('SCORER')) options.scorer = scorerNamed(reader.text('SCORER'));
  else if (reader.accept('BM25STD_TANH_FACTOR'))
    options.tanhFactor = reader.unsigned('BM25STD_TANH_FACTOR') || fail('BM25STD_TANH_FACTOR must be at least 1');
  else if (reader.accept('PAYLOAD')) options.payload = reader.text('PAYLOAD');
  else return false;
  return true;
}

function readParams(list: readonly string[], options: QueryOptions): void {
  if (options.params !== null) fail('Multiple PARAMS are not allowed. Parameters can be defined only once');
  if (list.length === 0 || list.length % 2 !== 0) fail('Parameters must be specified in PARAM VALUE pairs');
  options.params = new Map();
  for (let i = 0; i < list.length; i += 2) {
    if (options.params.has(list[i])) fail(`Duplicate parameter \`${list[i]}\``);
    options.params.set(list[i], list[i + 1]);
  }
}

/** Parses the query, and adds the filters and the expansions of its words. */
export function prepareQuery(search: Search, index: SearchIndex, options: QueryOptions): QueryNode {
  const { definition, synonyms } = index;
  const { dialect, params, inOrder } = options;
  const { profile } = search.context.engine;
  if (profile.searchRefusesMore && options.expand && options.hasDialect && dialect < 3)
    fail('EXPAND format requires dialect 3 or greater');
  const stopWords = options.noStopWords ? NO_STOP_WORDS : index.stopWords;
  let root = parseQuery(options.text, { profile, definition, dialect, params, stopWords, inOrder });
  if (profile.searchChecksFields && dialect > 1) for (const filter of options.filters) checkFilter(filter, definition);
  const isPositional = inOrder || options.slop >= 0;
  if (profile.searchRefusesMore && (isPositional || options.text.includes('=>')))
    checkOrdering(root, unorderedFields(index), isPositional);
  index.usage.dialects |= 1 << dialect;
  if (options.filters.length > 0) root = withFilters(root, options.filters.slice().reverse());
  if (!options.verbatim) {
    const stem = stemmerFor(options.language ?? definition.language, search.context.library);
    root = expandQuery(root, { profile, definition, synonyms, stem, expander: options.expander });
  }
  // The real module checks and expands a query as if it had no INFIELDS.
  if (options.inFields?.length) restrictToFields(root, definition, options.inFields);
  return options.rewrite?.(root) ?? root;
}

/** The TEXT fields whose JSONPath can have several matches. Search 8 gives those no order. */
function unorderedFields({ definition, fields }: SearchIndex): Field[] {
  if (definition.on !== 'JSON' || definition.noOffsets) return [];
  return fields.filter(({ field, path }) => field.type === 'TEXT' && !isStatic(path.json)).map(({ field }) => field);
}

function withFilters(node: QueryNode | null, filters: QueryNode[]): QueryNode {
  if (node?.kind === 'knn') return { ...node, filter: withFilters(node.filter, filters) };
  if (node?.kind === 'intersect' || node?.kind === 'exact')
    return { ...node, children: [...filters, ...node.children] };
  return createNode({ kind: 'intersect', children: node === null ? filters : [...filters, node] });
}
