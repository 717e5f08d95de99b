/**
 * The error texts of Search 8. The module throws the texts of Search 2.10, and they are reworded on their way to the
 * client, so the shards of a cluster need not agree on a profile. A text without a row stays as it is. An error that
 * only Search 8 has may be thrown with its code.
 */
import type { Profile } from '../../base/profiles.js';

/** A text that gets the code in front, or a text and its new wording. `{}` stands for any part, which is kept. */
type Row = string | readonly [before: string, after: string];

const vectorParameter = (before: string, after = before): Row => [
  `Error parsing vector similarity parameters: ${before}`,
  `${after} (Error parsing vector similarity parameters)`,
];

// biome-ignore format: a table
const ROWS: Record<string, readonly Row[]> = {
  SEARCH_INDEX_NOT_FOUND: ['Unknown index name (or name is an alias itself)'],
  SEARCH_INDEX_EXISTS: ['Index already exists', 'Alias already exists', 'Property `{}` already exists in schema'],
  SEARCH_SYNTAX: [
    'Syntax error at offset {}', 'Syntax error: {}', 'Invalid GeoFilter {}', 'Invalid value ({}',
    'Unknown field at offset {}', 'Expected a {} field at offset {}', "'ismissing' requires {}", 'Unknown Field {}',
    'Field is not a {}', 'Invalid numeric range {}', 'Numeric/Geo filter value/s cannot be empty',
    ['The query is nested more than {}', 'Parser stack overflow. The query is nested more than {}'],
  ],
  SEARCH_PARAM_NOT_FOUND: [['No such parameter {}', 'Parameter not found {}']],
  SEARCH_ARG_UNRECOGNIZED: ['Unknown argument {}', 'Unknown keyword {}'],
  SEARCH_VALUE_BAD: [vectorParameter('Invalid value was given')],
  SEARCH_PARAM_DUP: [vectorParameter('Parameter was specified twice')],
  SEARCH_HYBRID_ATTR_NON_HYBRID: [vectorParameter('hybrid query attributes {}')],
  SEARCH_RANGE_ATTR_NON_RANGE: [vectorParameter('range query attributes {}')],
  SEARCH_ADHOC_BATCH_SIZE_IRRELEVANT: [
    vectorParameter("'batch size' {} 'ADHOC_BF' policy", "'batch size' {} the selected policy"),
  ],
  SEARCH_ADHOC_EF_RUNTIME_IRRELEVANT: [
    vectorParameter("'EF_RUNTIME' {} 'ADHOC_BF' policy", "'EF_RUNTIME' {} the selected policy"),
  ],
  SEARCH_OPTION_INVALID: [vectorParameter('Invalid option'), 'Invalid attribute {}'],
  SEARCH_ATTR_BAD: ['No such field', 'Not a tag field', 'Count accepts 0 values only'],
  SEARCH_NUMERIC_VALUE_INVALID: ['Invalid numeric value{}', 'Could not convert value to a number'],
  SEARCH_EXPR: ['Unknown symbol {}', 'Unknown function name {}'],
  SEARCH_VALUE_NOT_FOUND: [[
    '{}: has no value, consider using EXISTS if applicable',
    'Could not find the value for a parameter name, consider using EXISTS if applicable for {}',
  ]],
  SEARCH_FIELD_DUP: ['Distance field was specified twice {}', 'Property `{}` specified more than once'],
  SEARCH_ADD_ARGS: [
    'Invalid language', 'Invalid score', 'Invalid rule type: {}', 'Duplicate parameter {}',
    'Parameters must be specified in PARAM VALUE pairs', 'Fields must be specified in FIELD VALUE pairs',
  ],
  SEARCH_QUERY_BAD: [
    'Error parsing vector similarity query: {}',
    'No such language', 'No such scorer {}', 'Duplicate field in schema - {}', 'field does not support phonetics',
    'Use `INDEXEMPTY` {}', 'Cannot use highlight/summarize {}', 'HIGHLIGHT/SUMMARIZE is not supported {}',
  ],
  SEARCH_PROP_NOT_FOUND: [
    'Property `{}` not loaded nor in schema', 'No such property {}',
    ['Property `{}` not loaded nor in pipeline', 'Property not loaded nor in pipeline: `{}`'],
  ],
  SEARCH_REDUCER_NOT_FOUND: ['No such reducer: {}'],
  SEARCH_DOC_NOT_FOUND: ['Document does not exist'],
  SEARCH_DOCUMENT_EXISTS: ['Document already exists'],
  SEARCH_REDIS_KEY_TYPE_BAD: ['Invalid Redis key'],
  SEARCH_LIMIT_OVER: [
    'LIMIT exceeds maximum of {}', 'OFFSET exceeds maximum of {}',
    'The `offset` of the LIMIT must be 0 when `num` is 0',
    'Schema is limited to {}', '{} query string is too long. {}',
    'Cannot add more fields. {}', 'Maximum group IDs per term limit reached',
  ],
  SEARCH_OUT_OF_MEMORY: ['Not enough memory available to execute the query'],
  SEARCH_OPTION_BAD: ['Not modifiable at runtime'],
  SEARCH_VECTOR_BLOB_SIZE_MISMATCH: ['Could not add vector with blob size {}'],
  SEARCH_VECTOR_LEN_BAD: ['Invalid vector length. {}'],
  SEARCH_PATH_BAD: ['Invalid JSONPath {}'],
  SEARCH_JSON_TYPE_INVALID: ['Invalid JSON type: {}'],
  SEARCH_GEO_COORDINATES_INVALID: ['Invalid geo coordinates: {}'],
  SEARCH_ORDER_OPTION_BAD: ['slop/inorder are not supported {}'],
  SEARCH_TIMEOUT: ['Timeout limit was reached'],
  SEARCH_PARSE_ARGS: [
    'Bad arguments for {}', 'Bad SORTBY arguments', 'Bad lower range: {}', 'Bad upper range: {}',
    'LIMIT requires two arguments', 'LIMIT needs two numeric arguments',
    'Need an argument for {}', 'Need argument for {}',
    'DIALECT requires {}', 'TIMEOUT requires {}', 'FILTER requires 3 arguments', 'GEOFILTER requires 5 arguments',
    'Unknown distance unit {}', 'Multiple SORTBY steps {}', 'Multiple PARAMS {}', 'EXPLAINSCORE must be {}',
    'Alias for RETURN {}', 'RETURN path AS name {}', 'LOAD path AS name {}', 'BM25STD_TANH_FACTOR must be {}',
    '{} is not supported on FT.{}', 'SORTBY MAX is not supported by FT.SEARCH',
    'Could not convert argument to expected type', 'Value is outside acceptable bounds',
    [
      "'Field `{}` cannot be defined with both `NOINDEX` and `INDEXMISSING`'",
      'Field cannot be defined with both `NOINDEX` and `INDEXMISSING` `{}`',
    ],
    'Invalid geo string', 'Geo string cannot be longer than {}',
    'Invalid field type for field {}', 'Fields arguments are missing', 'Tag separator must be {}',
  ],
};

const RULES = Object.entries(ROWS).flatMap(([code, rows]) =>
  rows.map((row) => {
    const [before, after] = typeof row === 'string' ? [row, row] : row;
    return { before: before.split('{}'), after: `${code} ${after}`.split('{}') };
  }),
);

const NO_SUCH_INDEX = ['', ': no such index'];

/** Returns the profile's wording of an error of the command `args`. */
export function errorText(profile: Profile, text: string, args: readonly string[]): string {
  if (!profile.searchErrorCodes || text.startsWith('SEARCH_')) return text;
  for (const { before, after } of RULES) {
    const parts = match(text, before);
    if (parts !== null) return after.map((literal, i) => literal + (parts[i] ?? '')).join('');
  }
  const index = text.toLowerCase() === 'unknown index name' ? args[1] : match(text, NO_SUCH_INDEX)?.[0];
  if (index === undefined) return text;
  const command = args[0].toUpperCase();
  // Redis OM for Node compares the whole error of FT.DROPINDEX, and LangGraph.js looks for these words in FT.SEARCH's.
  if (command === 'FT.DROPINDEX') return text;
  return `SEARCH_INDEX_NOT_FOUND Index not found: ${index}${command === 'FT.SEARCH' ? ' (no such index)' : ''}`;
}

/** Returns the parts of the text between the literals, or null if the text has another form. */
function match(text: string, literals: readonly string[]): string[] | null {
  if (!text.startsWith(literals[0])) return null;
  const parts: string[] = [];
  let at = literals[0].length;
  for (let i = 1; i < literals.length; i++) {
    const start = i < literals.length - 1 ? text.indexOf(literals[i], at) : text.length - literals[i].length;
    if (start < at || !text.startsWith(literals[i], start)) return null;
    parts.push(text.slice(at, start));
    at = start + literals[i].length;
  }
  return at === text.length ? parts : null;
}
