/** FT.INFO. Clients expect all fields of Redis, so those for structures that do not exist here are 0. */
import type { Profile } from '../../../base/profiles.js';
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { KeyPermission } from '../../module.js';
import { checkArity } from '../arguments.js';
import { errorText } from '../error-texts.js';
import { IndexView } from '../execution/index-view.js';
import type { Scope } from '../execution/scope.js';
import type { Failures } from '../index/field-index.js';
import type { SearchIndex } from '../index/search-index.js';
import { double, record, type ReplyValue, simple, writeValue } from '../reply-value.js';
import { INDEX_FLAGS } from '../schema/create.js';
import type { Field, IndexDefinition } from '../schema/definition.js';
import { fieldFlags } from '../schema/fields.js';
import type { Search } from '../search.js';
import { vectorInfo } from '../vector/options.js';

/** FT.INFO works this long on an index that is being built, so that a small one is reported as complete. */
const BUILD_MS = 20;
const GC_FIELDS = [
  'bytes_collected',
  'total_ms_run',
  'total_cycles',
  'average_cycle_time_ms',
  'last_run_time_ms',
  'gc_numeric_trees_missed',
  'gc_blocks_denied',
];

export function ftInfo(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 2);
  writeValue(
    reply,
    describeIndex(search, args[1], (options) => search.scopeOf(session, options), reply.resp),
  );
}

export function describeIndex(
  search: Search,
  name: string,
  scopeOf: (options: { timeoutMs: number }) => Scope,
  resp: number,
): ReplyValue {
  const index = search.open(name, 'Unknown index name');
  const { definition, usage } = index;
  const { budget } = scopeOf({ timeoutMs: BUILD_MS });
  if (search.scans.get(index)?.run(() => budget.isOver())) search.scans.delete(index);
  const scan = search.scans.get(index);
  const scope = scopeOf({ timeoutMs: 0 });
  const view = new IndexView(search, index, scope, 'counts');
  const { profile } = search.context.engine;
  const isDetailed = profile.searchDetailedIndexInfo;
  const flags = INDEX_FLAGS.filter(([, flag]) => definition[flag] && flag !== 'skipInitialScan');
  return record({
    index_name: simple(definition.name),
    index_options: flags.map(([keyword]) => simple(keyword)),
    index_definition: describeRule(definition, isDetailed),
    attributes: definition.fields.map((field) => describeField(field, resp)),
    num_docs: view.documents,
    ...describeSize(index),
    hash_indexing_failures: index.failures.count,
    total_indexing_time: double(usage.indexingMs),
    indexing: scan === undefined ? 0 : 1,
    percent_indexed: double(scan?.progress ?? 1),
    number_of_uses: usage.count,
    cleaning: 0,
    gc_stats: record(Object.fromEntries(GC_FIELDS.map((name) => [name, double(0)]))),
    cursor_stats: record({
      global_idle: search.cursors.size,
      global_total: search.cursors.size,
      index_capacity: search.limit('search-index-cursor-limit'),
      index_total: search.cursors.countOf(index.definition.name),
    }),
    stopwords_list: definition.stopWords ?? undefined,
    dialect_stats: record(Object.fromEntries([1, 2, 3, 4].map((n) => [`dialect_${n}`, (usage.dialects >> n) & 1]))),
    'Index Errors': record({
      ...describeFailures(index.failures, scope.mayRead, profile),
      'background indexing status': isDetailed ? simple(index.isBroken ? 'OOM failure' : 'OK') : undefined,
    }),
    'field statistics': index.fields.map(({ field, failures, vectors }) =>
      record({
        identifier: simple(field.path),
        attribute: simple(field.name),
        'Index Errors': record(describeFailures(failures, scope.mayRead, profile)),
        ...(isDetailed && vectors !== null
          ? { memory: vectors.bytes, marked_deleted: 0, direct_hnsw_insertions: 0, flat_buffer_size: vectors.waiting }
          : {}),
      }),
    ),
  });
}

function describeRule(definition: IndexDefinition, isDetailed: boolean): ReplyValue {
  const optional = (text: string | null): ReplyValue | undefined => (text === null ? undefined : simple(text));
  return record({
    key_type: simple(definition.on),
    prefixes: definition.prefixes.map(simple),
    filter: optional(definition.filter),
    default_language: definition.language === 'english' ? undefined : simple(definition.language),
    language_field: optional(definition.languageField),
    default_score: definition.score === 0 ? undefined : double(definition.score),
    score_field: optional(definition.scoreField),
    payload_field: optional(definition.payloadField),
    indexes_all: isDetailed ? simple(String(definition.indexAll)) : undefined,
  });
}

function describeField(field: Field, resp: number): ReplyValue {
  const { map } = record({
    identifier: simple(field.path),
    attribute: simple(field.name),
    type: simple(field.type),
    WEIGHT: field.type === 'TEXT' ? double(field.weight) : undefined,
    SEPARATOR: field.type === 'TAG' ? simple(field.separator) : undefined,
    coord_system: field.type === 'GEOSHAPE' ? simple(field.coordinates) : undefined,
  });
  const vector = field.type === 'VECTOR' ? vectorInfo(field.vector) : [];
  const pairs = [...map, ...vector.map((value) => (typeof value === 'string' ? simple(value) : value))];
  const flags = fieldFlags(field).map(simple);
  return resp === 3 ? { map: [...pairs, simple('flags'), flags] } : [...pairs, ...flags];
}

function describeSize({ arena, documents, fields, postings, terms, writes }: SearchIndex): Record<string, ReplyValue> {
  const mib = (bytes: number): ReplyValue => double(bytes / 2 ** 20);
  const sum = (part: 'vectors' | 'shapes' | 'sortColumn'): number =>
    fields.reduce((bytes, field) => bytes + (field[part]?.bytes ?? 0), 0);
  const inverted = arena.used - sum('vectors') - sum('shapes') - sum('sortColumn') - documents.bytes;
  return {
    max_doc_id: writes,
    num_terms: terms.names.size,
    num_records: postings.records,
    inverted_sz_mb: mib(inverted),
    vector_index_sz_mb: mib(sum('vectors')),
    total_inverted_index_blocks: 0,
    offset_vectors_sz_mb: mib(0),
    doc_table_size_mb: mib(documents.bytes - documents.keyBytes),
    sortable_values_size_mb: mib(sum('sortColumn')),
    key_table_size_mb: mib(documents.keyBytes),
    tag_overhead_sz_mb: mib(0),
    text_overhead_sz_mb: mib(0),
    total_index_memory_sz_mb: mib(arena.used),
    geoshapes_sz_mb: mib(sum('shapes')),
    records_per_doc_avg: double(postings.records / documents.size),
    bytes_per_record_avg: double(postings.records === 0 ? Number.NaN : inverted / postings.records),
    offsets_per_term_avg: double(0),
    offset_bits_per_record_avg: double(0),
  };
}

/** An error can quote a value, so it is shown only to a user who may read the key. */
function describeFailures(
  { count, lastError, lastKey }: Failures,
  mayRead: KeyPermission | null,
  profile: Profile,
): Record<string, ReplyValue> {
  const isShown = mayRead === null || mayRead(Buffer.from(lastKey, 'latin1'), 0, lastKey.length);
  return {
    'indexing failures': count,
    'last indexing error': simple(isShown ? errorText(profile, lastError, ['FT.INFO']) : 'N/A'),
    'last indexing error key': isShown ? lastKey : 'N/A',
  };
}
