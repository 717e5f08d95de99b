/** What FT.CREATE and FT.ALTER accept, which keys become documents, and how FT.INFO and INFO report them. */
import { expect, test } from 'vitest';
import { startSearch } from './start.js';

const PROFILES = ['redis-7.0', 'redis-8'];
const valueIn = (list, name) => list[list.indexOf(name) + 1];

test.each(PROFILES)('$name is $.name, and an invalid JSONPath is refused in %s', (profile) => {
  const { call, raw } = startSearch(profile);
  call('FT.CREATE i ON JSON SCHEMA $k AS k TAG');
  call('JSON.SET d $ {"k":"x"}');
  expect(call('FT.SEARCH i @k:{x} NOCONTENT')).toEqual([1, 'd']);
  for (const type of ['TEXT', 'TAG', 'NUMERIC', 'GEO'])
    for (const start of ['FT.CREATE j ON JSON SCHEMA', 'FT.ALTER i SCHEMA ADD'])
      expect(raw(`${start} $.a[ AS a ${type}`)).toContain("Invalid JSONPath '$.a[' in attribute 'a' in index");
  expect(raw('FT.CREATE j ON JSON SCORE_FIELD $[ SCHEMA $.a TAG')).toContain("Invalid JSONPath '$[' in SCORE_FIELD");
});

test.each(PROFILES)('contradictory definitions are refused only under redis-8: %s', (profile) => {
  const { raw } = startSearch(profile);
  for (const name of 'ij') expect(raw(`FT.CREATE ${name} NOSCOREIDX SCHEMA t TEXT`)).toBe('+OK\r\n');
  for (const line of ['FT.ALIASADD j i', 'FT.CREATE k NOFIELDS MAXTEXTFIELDS SCHEMA t TEXT'])
    expect(raw(line)[0], line).toBe(profile === 'redis-8' ? '-' : '+');
  expect(raw('FT.CREATE l LANGUAGE SCHEMA t TEXT')).toContain('Invalid language');
  raw('FT.CREATE', 'two\nlines', 'SCHEMA', 't', 'TEXT');
  expect(raw('FT._LIST')).toContain('+two\\nlines\r\n');
});

test.each(['yes', 'no'])('a stored definition with an invalid path loads, with aof-use-rdb-preamble %s', (preamble) => {
  const { node, call } = startSearch('redis-8', 'enable-debug-command yes', `aof-use-rdb-preamble ${preamble}`);
  call('FT._CREATEIFNX i ON JSON SCHEMA $.a[ AS a TAG $.b AS b TAG');
  call('JSON.SET d $ {"b":"x"}');
  call('CONFIG SET appendonly yes');
  node.advance(500);
  for (const reload of ['DEBUG LOADAOF', 'DEBUG RELOAD']) {
    call(reload);
    expect(call('FT.SEARCH i @b:{x} NOCONTENT'), reload).toEqual([1, 'd']);
  }
  expect(String(call('FT.ALTER i SCHEMA ADD $.c AS c TAG'))).toContain('OK');
});

test.each([
  ['@rank>5', ['high']],
  ['!(@rank>5)', ['low']],
  ['@rank!=9', ['low', 'word']],
  ['@rank>5||@t=="b"', ['high', 'none']],
  ['!(@t=="a"&&@rank>5)', ['low', 'none']],
  ['!exists(@rank)', ['none']],
])('FILTER %s admits the same keys before and after FT.CREATE', (filter, keys) => {
  const { call } = startSearch('redis-7.0', 'search-tie-order key');
  call(`FT.CREATE before FILTER ${filter} SCHEMA t TAG`);
  for (const line of ['high t a rank 9', 'low t a rank 1', 'none t b', 'word t a rank x']) call(`HSET ${line}`);
  call(`FT.CREATE after FILTER ${filter} SCHEMA t TAG`);
  for (const index of ['before', 'after']) expect(call(`FT.SEARCH ${index} * NOCONTENT`).slice(1)).toEqual(keys);
});

test.each(PROFILES)('the IF of FT.ADD is false for a missing value in %s', (profile) => {
  const { call, raw } = startSearch(profile);
  call('FT.CREATE i SCHEMA a NUMERIC b NUMERIC');
  call('HSET d a 1 c 1');
  const add = (condition) => raw(`FT.ADD i d 1 REPLACE PARTIAL IF ${condition} FIELDS a 1`);
  expect(['@a>@b', '!(@a>@b)', '@a||@b'].map(add)).toEqual(['+NOADD\r\n', '+NOADD\r\n', '+OK\r\n']);
  expect(add('@c==1')).toMatch(profile === 'redis-8' ? /^-SEARCH_PROP_NOT_FOUND/ : /OK/);
});

test.each(PROFILES)('FT.INFO reports a document that was left out in %s', (profile) => {
  const { call } = startSearch(profile);
  call('FT.CREATE i INDEXALL ENABLE SCHEMA n NUMERIC');
  call('HSET d n one');
  const info = JSON.parse(JSON.stringify(call('FT.INFO i')));
  const [errors, definition] = ['Index Errors', 'index_definition'].map((name) => valueIn(info, name));
  const isNew = profile === 'redis-8';
  const code = isNew ? 'SEARCH_NUMERIC_VALUE_INVALID ' : '';
  expect(valueIn(errors, 'last indexing error')).toBe(`${code}Invalid numeric value: 'one'`);
  call('HSET e n 1');
  expect(Number(valueIn(call('FT.INFO i'), 'key_table_size_mb'))).toBeGreaterThan(0);
  expect(errors.slice(6)).toEqual(isNew ? ['background indexing status', 'OK'] : []);
  expect(definition.slice(6)).toEqual(isNew ? ['indexes_all', 'true'] : []);
});

test('under redis-8, FT.ALTER goes beyond 32 TEXT fields only in an index that was created wide', () => {
  const texts = (count: number): string => Array.from({ length: count }, (_, i) => `t${i} TEXT`).join(' ');
  for (const [profile, definition, alter, reply] of [
    ['redis-8', `SCHEMA ${texts(31)}`, 'FT.ALTER i SCHEMA ADD x TEXT y TEXT NOINDEX', '+OK'],
    ['redis-8', `SCHEMA ${texts(32)}`, 'FT.ALTER i SCHEMA ADD x TEXT', 'Cannot add more fields'],
    ['redis-8', `SCHEMA ${texts(32)}`, 'FT._ALTERIFNX i SCHEMA ADD x TEXT', '+OK'],
    ['redis-8', `MAXTEXTFIELDS SCHEMA ${texts(32)}`, 'FT.ALTER i SCHEMA ADD x TEXT', '+OK'],
    ['redis-8', `SCHEMA ${texts(33)}`, 'FT.ALTER i SCHEMA ADD x TEXT', '+OK'],
    ['redis-7.0', `SCHEMA ${texts(32)}`, 'FT.ALTER i SCHEMA ADD x TEXT', '+OK'],
  ]) {
    const { raw } = startSearch(profile);
    raw(`FT.CREATE i ${definition}`);
    expect(raw(alter)).toContain(reply);
  }
});

test('under redis-8, a term is in at most 4,096 synonym groups', () => {
  const { raw } = startSearch('redis-8');
  raw('FT.CREATE i SCHEMA t TEXT');
  for (let i = 0; i < 4096; i++) raw(`FT.SYNUPDATE i g${i} oak`);
  expect(raw('FT.SYNUPDATE i more elm OAK')).toContain('Maximum group IDs per term limit reached');
  expect(raw('FT.SYNDUMP i')).not.toContain('elm');
  expect(raw('FT.SYNUPDATE i g4095 elm oak')).toBe('+OK\r\n');
});

test('INFO has the sections of Search 8, and counts fields, documents and queries', () => {
  const { call, raw } = startSearch('redis-8');
  const titles = (section) => raw(`INFO ${section}`).match(/(?<=# )search\w*/g);
  expect(titles('search')).toEqual(['search_version', 'search_indexes', 'search_runtime_configurations']);
  call('FT.CREATE i SCHEMA t TEXT SORTABLE u TEXT g TAG n NUMERIC');
  for (const line of ['HSET a t red g x', 'HSET b t red,tan g y', 'HSET c n x', 'FT.SEARCH i red', 'FT.SEARCH i (red'])
    call(line);
  call('FT.AGGREGATE i * BOGUS');
  call('FT.CONFIG SET ON_OOM fail');
  call('CONFIG SET maxmemory 1');
  expect(raw('FT.SEARCH i red')).toContain('Not enough memory available to execute the query');
  expect(titles('search_memory')).toEqual(['search_memory']);
  const lines = raw('INFO modules').split('\r\n');
  for (const line of [
    'fields_text:Text=2,Sortable=1,IndexErrors=0',
    'fields_numeric:Numeric=1,IndexErrors=1',
    'total_num_docs_in_indexes:2',
    'total_indexing_ops_text_fields:2',
    'total_indexing_ops_tag_fields:2',
    'total_queries_processed:1',
    'coord_total_query_errors_syntax:1',
    'coord_total_query_errors_arguments:1',
    'coord_total_query_errors_oom:1',
  ])
    expect(lines).toContain(`search_${line}`);
  expect(
    startSearch('redis-7.0')
      .raw('INFO modules')
      .match(/# search\w*/g),
  ).toEqual(['# search']);
});

test('FT.CONFIG and module arguments are logged as deprecated under redis-8', () => {
  const { node, call } = startSearch('redis-8');
  call('FT.CONFIG SET WORKERS 2');
  expect(node.log.join()).toContain('please use CONFIG SET search-workers instead');
  call('FT.CONFIG SET ON_TIMEOUT RETURN');
  expect(node.log.join()).toContain("'search-on-timeout' is set but not supported");
});

test('COMMAND and ACL spell the commands of Search in upper case, as the real module does', () => {
  const { raw } = startSearch('redis-8');
  raw('ACL SETUSER default -ft.search');
  for (const line of [
    'COMMAND DOCS ft.search',
    'COMMAND INFO ft.search',
    'ft.search i *',
    'ACL DRYRUN default ft.search',
  ])
    expect(raw(line), line).toContain('FT.SEARCH');
});
