/** The sections of Search in INFO. Monitors expect Redis' fields, so those for threads and garbage collection are 0. */
import { moduleVersionIn } from '../../base/modules.js';
import type { InfoSection } from '../module.js';
import type { FieldIndex } from './index/field-index.js';
import type { SearchIndex } from './index/search-index.js';
import type { Field, FieldType } from './schema/definition.js';
import type { SettingName } from './schema/settings.js';
import type { Search } from './search.js';
import { ERROR_KINDS } from './usage.js';

type Fields = Record<string, string | number>;

const TYPE_LABELS: Record<FieldType, string> = {
  TEXT: 'Text',
  NUMERIC: 'Numeric',
  TAG: 'Tag',
  GEO: 'Geo',
  VECTOR: 'Vector',
  GEOSHAPE: 'Geoshape',
};

const SHOWN_SETTINGS: Record<string, SettingName> = {
  default_scorer: 'search-default-scorer',
  minimal_term_prefix: 'search-min-prefix',
  minimal_stem_length: 'search-min-stem-len',
  maximal_prefix_expansions: 'search-max-prefix-expansions',
  query_timeout_ms: 'search-timeout',
  timeout_policy: 'search-on-timeout',
  oom_policy: 'search-on-oom',
  cursor_max_idle_time: 'search-cursor-max-idle',
  max_doc_table_size: 'search-max-doctablesize',
  max_search_results: 'search-max-search-results',
  max_aggregate_results: 'search-max-aggregate-results',
  gc_scan_size: 'search-gc-scan-size',
  min_phonetic_term_length: 'search-min-phonetic-term-len',
  bm25std_tanh_factor: 'search-bm25std-tanh-factor',
};

const GC_FIELDS = [
  'bytes_collected',
  'total_cycles',
  'total_ms_run',
  'total_docs_not_collected',
  'marked_deleted_vectors',
];
const THREAD_FIELDS = [
  'uv_threads_running_queries',
  'uv_threads_running_topology_update',
  'active_worker_threads',
  'active_coord_threads',
  'workers_low_priority_pending_jobs',
  'workers_high_priority_pending_jobs',
  'workers_admin_priority_pending_jobs',
  'coord_high_priority_pending_jobs',
];
const WARNING_KINDS = ['timeout', 'oom', 'max_prefix_expansions'];

const sum = <T>(items: readonly T[], count: (item: T) => number): number =>
  items.reduce((total, item) => total + count(item), 0);
const zeros = (prefix: string, names: readonly string[]): Fields =>
  Object.fromEntries(names.map((name) => [prefix + name, 0]));

export function infoSections(search: Search): InfoSection[] {
  const { context, scans } = search;
  const indexes = [...search.indexes.values()];
  const fields = indexes.flatMap((index) => index.fields);
  const counts = {
    number_of_indexes: indexes.length,
    number_of_active_indexes_indexing: scans.size,
    vectors_waiting: sum(fields, ({ vectors }) => vectors?.waiting ?? 0),
    queries_waiting: search.waiting.size,
  };
  if (!context.engine.profile.searchInfoSections)
    return [section('', { ...counts, used_memory_indexes: search.memoryBytes(), ...dialects(indexes) })];
  const showsAll = Boolean(context.setting('search-_info-on-zero-indexes'));
  const version = moduleVersionIn(context.engine.profile, 'search');
  const sections = {
    version: { version: [Math.floor(version / 10_000), Math.floor(version / 100) % 100, version % 100].join('.') },
    indexes: {
      ...counts,
      number_of_active_indexes: scans.size,
      total_active_write_threads: Math.min(scans.size, 1),
      total_indexing_time: sum(indexes, ({ usage }) => usage.indexingMs),
      total_num_docs_in_indexes: sum(indexes, ({ documents }) => documents.size),
    },
    ...(showsAll || indexes.length > 0 ? statistics(search, indexes, fields) : {}),
    runtime_configurations: {
      ...Object.fromEntries(Object.entries(SHOWN_SETTINGS).map(([name, each]) => [name, context.settingText(each)])),
      info_on_zero_indexes: showsAll ? 'ON' : 'OFF',
    },
  };
  return Object.entries(sections).map(([name, values]) => section(`_${name}`, values));
}

function section(suffix: string, fields: Fields): InfoSection {
  return [`search${suffix}`, Object.entries(fields).map(([name, value]) => [`search_${name}`, value])];
}

function statistics(search: Search, indexes: SearchIndex[], fields: FieldIndex[]): Record<string, Fields> {
  const { cursors, usage } = search;
  const failures = indexes.map((index) => index.failures.count);
  const errorsOf = (side: string, count: (kind: (typeof ERROR_KINDS)[number]) => number): Fields => ({
    ...Object.fromEntries(ERROR_KINDS.map((kind) => [`${side}_total_query_errors_${kind}`, count(kind)])),
    ...zeros(`${side}_total_query_warnings_`, WARNING_KINDS),
  });
  return {
    fields_statistics: describeFields(search, fields),
    memory: describeMemory(search, indexes),
    vector_index: {
      used_memory_vector_index: sum(fields, ({ vectors }) => vectors?.bytes ?? 0),
      hnsw_direct_main_thread_insertions: 0,
      tiered_index_frontend_buffer_size: sum(fields, ({ vectors }) => vectors?.waiting ?? 0),
    },
    cursors: {
      global_idle_user: cursors.size,
      global_total_user: cursors.size,
      ...zeros('global_', ['idle_internal', 'total_internal']),
    },
    garbage_collector: zeros('gc_', GC_FIELDS),
    queries: {
      total_queries_processed: usage.queries,
      total_query_commands: usage.commands,
      total_query_execution_time_ms: Math.floor(usage.queryMs),
    },
    warnings_and_errors: {
      errors_indexing_failures: sum(failures, (count) => count),
      errors_for_index_with_max_failures: Math.max(0, ...failures),
      ...errorsOf('shard', () => 0),
    },
    coordinator_warnings_and_errors: {
      ...errorsOf('coord', (kind) => usage.errors[kind]),
      coord_total_query_warnings_oom: usage.oomWarnings,
      coord_total_query_warnings_max_prefix_expansions: usage.expansionWarnings,
    },
    multi_threading: zeros('', THREAD_FIELDS),
    dialect_statistics: dialects(indexes),
  };
}

function dialects(indexes: readonly SearchIndex[]): Fields {
  const used = indexes.reduce((bits, { usage }) => bits | usage.dialects, 0);
  return Object.fromEntries([1, 2, 3, 4].map((n) => [`dialect_${n}`, (used >> n) & 1]));
}

function describeMemory(search: Search, indexes: readonly SearchIndex[]): Fields {
  const sizes = indexes.map(({ arena }) => arena.used);
  const bytes = {
    used_memory_indexes: search.memoryBytes(),
    smallest_memory_index: sizes.length === 0 ? 0 : Math.min(...sizes),
    largest_memory_index: Math.max(0, ...sizes),
  };
  return Object.fromEntries(
    Object.entries(bytes).flatMap(([name, size]) => [
      [name, size],
      [`${name}_human`, size / 2 ** 20],
    ]),
  );
}

function describeFields({ usage }: Search, all: readonly FieldIndex[]): Fields {
  const described: Fields = {};
  for (const [type, label] of Object.entries(TYPE_LABELS)) {
    const fields = all.filter(({ field }) => field.type === type);
    const counts = new Map([[label, fields.length]]);
    for (const trait of fields.flatMap(({ field }) => traitsOf(field))) counts.set(trait, 1 + (counts.get(trait) ?? 0));
    counts.set(
      'IndexErrors',
      sum(fields, ({ failures }) => failures.count),
    );
    if (fields.length > 0) described[`fields_${type.toLowerCase()}`] = [...counts].map((pair) => pair.join('=')).join();
  }
  for (const [type, count] of Object.entries(usage.indexed))
    described[`total_indexing_ops_${type.toLowerCase()}_fields`] = count;
  return described;
}

function traitsOf(field: Field): string[] {
  const traits = {
    Sortable: field.sortable,
    NoIndex: field.noIndex,
    CaseSensitive: field.type === 'TAG' && field.caseSensitive,
    Flat: field.type === 'VECTOR' && field.vector.algorithm === 'FLAT',
    HNSW: field.type === 'VECTOR' && field.vector.algorithm === 'HNSW',
    SVS_VAMANA: field.type === 'VECTOR' && field.vector.algorithm === 'SVS-VAMANA',
    SVS_VAMANA_Compressed: field.type === 'VECTOR' && field.vector.compression !== undefined,
  };
  return Object.entries(traits).flatMap(([name, isSet]) => (isSet ? [name] : []));
}
