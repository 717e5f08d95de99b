import { expect, test } from 'vitest';
import { parseCreate } from '../../../src/modules/search/schema/create.js';
import { mOf } from '../../../src/modules/search/vector/options.js';
import { startSearch } from './start.js';

/** One byte for each vector, so that a letter is a vector. */
const FIELD = 'v VECTOR HNSW 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2';

function withLetters(profile: string) {
  const search = startSearch(profile);
  search.call(`FT.CREATE i SCHEMA ${FIELD} n NUMERIC`);
  for (const [n, letter] of [...'abc'].entries()) search.call(`HSET ${letter} v ${letter} n ${n}`);
  const find = (query: string, options = 'SORTBY n') =>
    search.call('FT.SEARCH i', query, ...`PARAMS 2 q a DIALECT 2 ${options}`.split(' '));
  return { ...search, find };
}

test('a range yields its distance only for the documents that its branch of the query matches', () => {
  const query = '(@v:[VECTOR_RANGE 9 $q]=>{$yield_distance_as: d} @n:[1 1]) | @n:[2 2]';
  expect(withLetters('redis-8').find(query, 'RETURN 1 d')).toEqual([2, 'b', ['d', '1'], 'c', []]);
});

test('the distance of KNN comes before that of a range in its filter', () => {
  const query = '(@v:[VECTOR_RANGE 9 $q]=>{$yield_distance_as: r})=>[KNN 1 @v $q AS k]';
  expect(withLetters('redis-8').find(query, 'RETURN 2 r k')).toEqual([1, 'a', ['k', '0', 'r', '0']]);
});

test('only redis-8 limits K', () => {
  const query = `*=>[KNN ${2n ** 60n} @v $q]`;
  expect(String(withLetters('redis-8').find(query))).toContain('K parameter is too large');
  expect(withLetters('redis-7.0').find(query)[0]).toBe(3);
});

test.each([
  ['*=>[KNN 1 @v $q EF_RUNTIME 0]', 'Invalid value was given', 'SEARCH_VALUE_BAD'],
  ['*=>[KNN 1 @v $q SEARCH_WINDOW_SIZE 5]', 'Invalid option', 'SEARCH_OPTION_INVALID'],
  ['*=>[KNN 1 @v $q EF_RUNTIME 1 EF_RUNTIME 2]', 'Parameter was specified twice', 'SEARCH_PARAM_DUP'],
])('%s is refused in the words of the profile', (query, reason, code) => {
  const topic = 'Error parsing vector similarity parameters';
  expect(String(withLetters('redis-7.0').find(query))).toContain(`${topic}: ${reason}`);
  expect(String(withLetters('redis-8').find(query))).toContain(`${code} ${reason} (${topic})`);
});

test('SHARD_K_RATIO is checked, and takes no neighbor away', () => {
  const { find } = withLetters('redis-8');
  expect(find('*=>[KNN 3 @v $q SHARD_K_RATIO 0.2]', 'NOCONTENT')[0]).toBe(3);
  expect(String(find('*=>[KNN 3 @v $q SHARD_K_RATIO 1.5]'))).toContain('Invalid shard k ratio');
});

function createField(profile: string, algorithm: string, options: string) {
  const search = startSearch(profile, 'enable-debug-command yes');
  const field = `v VECTOR ${algorithm} ${options.split(' ').length} ${options}`;
  return { ...search, reply: search.raw(`FT.CREATE i SCHEMA n NUMERIC ${field}`) };
}

const BASIC = 'TYPE FLOAT16 DIM 1 DISTANCE_METRIC L2';

test.each([
  ['redis-7.0', 'HNSW', `${BASIC} M many`, 'HNSW index m: Could not convert'],
  ['redis-8', 'HNSW', `${BASIC} M many`, 'HNSW index `M`: Could not convert'],
  ['redis-8', 'HNSW', `${BASIC} M 5000`, 'element size is too large'],
  ['redis-8', 'HNSW', `${BASIC} COMPRESSION LVQ8`, 'algorithm HNSW: COMPRESSION'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} M 8`, 'algorithm SVS-VAMANA: M'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} TYPE INT8`, 'Expected: FLOAT16, FLOAT32'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} COMPRESSION zip`, 'index `COMPRESSION`'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} COMPRESSION LVQ4 TRAINING_THRESHOLD 1023`, 'Invalid TRAINING_THRESHOLD'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} TRAINING_THRESHOLD 5000`, 'TRAINING_THRESHOLD is irrelevant'],
  ['redis-8', 'SVS-VAMANA', `${BASIC} COMPRESSION LVQ4 REDUCE 1`, 'REDUCE is irrelevant'],
])('%s refuses %s %s', (profile, algorithm, options, reason) => {
  expect(createField(profile, algorithm, options).reply).toContain(reason);
});

test.each([
  ['', 'graph_max_degree,32,construction_window_size,200,compression,NO_COMPRESSION'],
  [
    ' GRAPH_MAX_DEGREE 41 CONSTRUCTION_WINDOW_SIZE 90 EPSILON 0.3 ' +
      'COMPRESSION LeanVec8x8 TRAINING_THRESHOLD 3000 REDUCE 1',
    'graph_max_degree,41,construction_window_size,90,compression,GlobalSQ8,training_threshold,3000',
  ],
])('an SVS-VAMANA field with the options "%s" answers queries and survives a reload', (options, shown) => {
  const { node, call } = createField('redis-8', 'SVS-VAMANA', BASIC + options);
  const field = () => node.node.engine.moduleInstance('search').indexes.get('i').definition.fields[1];
  const before = field();
  call('HSET near v aa');
  call('HSET far v ab');
  expect(call('DEBUG RELOAD')).toBe('OK');
  expect(field()).toEqual(before);
  expect(String(call('FT.INFO i'))).toContain(`SVS-VAMANA,data_type,FLOAT16,dim,1,distance_metric,L2,${shown}`);
  const find = (attributes: string) =>
    call('FT.SEARCH i', `*=>[KNN 1 @v $q ${attributes}]`, ...'NOCONTENT PARAMS 2 q aa DIALECT 2'.split(' '));
  expect(find('SEARCH_WINDOW_SIZE 20 SEARCH_BUFFER_CAPACITY 30 USE_SEARCH_HISTORY auto')).toEqual([1, 'near']);
  expect(String(find('EF_RUNTIME 20'))).toContain('Invalid option');
});

test('small indexes share the memory of their vectors, and a dropped one leaves the others whole', () => {
  const { node, call } = startSearch('redis-8');
  for (let i = 0; i < 50; i++) call(`FT.CREATE i${i} PREFIX 1 ${i}: SCHEMA ${FIELD}`);
  for (let i = 0; i < 500; i++) call(`HSET ${i % 50}:${i} v ${i < 50 ? 'a' : 'b'}`);
  const indexes = [...node.node.engine.moduleInstance('search').indexes.values()];
  const { segment } = indexes[0].fields[0].vectors.exact;
  expect(indexes.every((index) => index.fields[0].vectors.exact.segment === segment)).toBe(true);
  expect(Math.max(...indexes.map(({ arena }) => arena.reserved))).toBeLessThan(128 << 10);
  for (let i = 0; i < 49; i++) call(`FT.DROPINDEX i${i}`);
  expect(call('FT.SEARCH i49', '*=>[KNN 1 @v $q]', ...'NOCONTENT PARAMS 2 q a DIALECT 2'.split(' '))).toEqual([
    1,
    '49:49',
  ]);
  call('FLUSHALL');
  expect(segment.arrays.size).toBe(0);
});

test('an SVS-VAMANA field is not stored with an M of 1, which crashes RediSearch', () => {
  const storedM = (degree: number) => {
    const options = `TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 GRAPH_MAX_DEGREE ${degree}`;
    const definition = parseCreate(`FT.CREATE i SCHEMA v VECTOR SVS-VAMANA 8 ${options}`.split(' '));
    return definition.fields.map((field) => field.type === 'VECTOR' && mOf(field.vector));
  };
  expect([1, 2, 5].flatMap(storedM)).toEqual([2, 2, 3]);
});
