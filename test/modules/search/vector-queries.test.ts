import { expect, test } from 'vitest';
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
