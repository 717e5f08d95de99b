/** The layouts of FT.PROFILE. */
import { expect, test } from 'vitest';
import { startSearch } from './start.js';

function start(profile = 'redis-8') {
  const search = startSearch(profile, 'search-_print-profile-clock no', 'search-default-dialect 2');
  search.call('FT.CREATE i SCHEMA t TEXT n NUMERIC v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC L2');
  for (const [n, text] of ['oak', 'oak elm', 'ash'].entries()) search.call(`HSET d${n} n ${n} v ${n} t`, text);
  return search;
}

const { call } = start();
const member = (list, name: string) => list[list.indexOf(name) + 1];
const stagesOf = (report) => member(report, 'Result processors profile').map(([, type, , count]) => `${type} ${count}`);
const shardOf = (line: string) => call(`FT.PROFILE i ${line} PARAMS 2 q 0`).at(-1)[1][0];
const READS = 'Number of reading operations';

test('redis-8 reports by shard, and the older profiles in a flat list', () => {
  const line = 'FT.PROFILE i SEARCH QUERY ash LIMIT 0 0';
  const term = ['Type', 'TEXT', 'Term', 'ash', READS, 1, 'Estimated number of matches', 1];
  const stages = ['Index', 'Counter'].map((type) => ['Type', type, 'Results processed', 1]);
  const shard = ['Warning', ['None'], 'Iterators profile', term, 'Result processors profile', stages];
  expect(call(line)).toEqual([[1], ['Shards', [shard], 'Coordinator', []]]);
  expect(start('valkey-9').call(line)[1][1]).toEqual([
    'Iterators profile',
    ['Type', 'TEXT', 'Term', 'ash', 'Counter', 1, 'Size', 1],
  ]);
});

test('RESP3 pairs the result with the profile, and adds the profile to that of FT.HYBRID', () => {
  const { call } = start();
  call('HELLO 3');
  const namesOf = (line: string) => call(`FT.PROFILE i ${line}`).filter((_, i) => i % 2 === 0);
  expect(namesOf('AGGREGATE QUERY *')).toEqual(['Results', 'Profile']);
  expect(namesOf('HYBRID QUERY SEARCH * VSIM @v $q PARAMS 2 q 0').slice(3)).toEqual(['execution_time', 'Profile']);
});

test.each([
  ['as*', 'TEXT'],
  ['oak\tfir', 'EMPTY'],
  ['oak\t-fir', 'TEXT'],
  ['oak|ash', 'UNION'],
  ['* INKEYS 1 d1', 'ID-LIST-SORTED'],
  ['@v:[VECTOR_RANGE\t1\t$q]', 'METRIC SORTED BY ID - VECTOR DISTANCE'],
])('the iterator of %j is %s', (query, type) => {
  expect(member(shardOf(`SEARCH QUERY ${query}`), 'Iterators profile')[1]).toBe(type);
});

test('FT.SEARCH lists the stages for distances and normalized scores', () => {
  const stages = stagesOf(shardOf('SEARCH QUERY oak=>[KNN\t1\t@v\t$q] SCORER BM25STD.NORM NOCONTENT'));
  expect(stages).toEqual(['Index 1', 'Metrics Applier 1', 'Scorer 1', 'Score Max Normalizer 1', 'Sorter 1']);
});

test('the steps of an aggregation name their expressions', () => {
  expect(stagesOf(shardOf('AGGREGATE QUERY * LOAD 1 n FILTER @n>0 APPLY sqrt(@n) AS r GROUPBY 1 @t'))).toEqual([
    'Index 3',
    'Loader 3',
    'Filter - Predicate > 2',
    'Projector - Function sqrt 2',
    'Loader 2',
    'Grouper 2',
  ]);
});

test.each(['redis-7.0', 'redis-8'])('FT.HYBRID has a report for each query in %s', (profile) => {
  const reply = start(profile).call('FT.PROFILE i HYBRID QUERY SEARCH oak VSIM @v $q KNN 2 K 1 LIMIT 0 1 PARAMS 2 q 2');
  const [, [[, text, , vector]], , coordinator] = reply[8];
  expect([text, vector].map((report) => stagesOf(report)[0])).toEqual(['Index 2', 'Index 1']);
  expect(member(vector, 'Iterators profile')).toEqual([
    'Type',
    'VECTOR',
    READS,
    1,
    'Vector search mode',
    'STANDARD_KNN',
  ]);
  expect(stagesOf(coordinator)).toEqual(['Hybrid Merger 3', 'Sorter 1']);
});

test('a query that times out has an error in place of its result, and a profile', () => {
  const { node, call } = start();
  let now = node.host.monotonicMs();
  node.host.monotonicMs = () => now++;
  const [result, [, [shard]]] = call(`FT.PROFILE i AGGREGATE QUERY * APPLY "${'x'.repeat(200_000)}" TIMEOUT 1`);
  expect(result.message).toBe('SEARCH_TIMEOUT Timeout limit was reached');
  expect(member(shard, 'Warning')).toEqual(['Timeout limit was reached']);
});
