/** A zero vector has no cosine distance. The texts are those of RediSearch 2.10.5. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startCluster, startServer } from '../../../src/package/start.js';
import { startSearch } from './start.js';

const blob = (point: number[]) => Buffer.from(new Float32Array(point).buffer);
/** In a cluster, each shard has a zero vector, which is indexed first, and one other vector. */
const POINTS = { '{a}0': [0, 0], '{b}0': [0, 0], '{c}0': [0, 0], '{a}': [-1, 0], '{b}': [0, 1], '{c}': [1, 0] };
const OPTIONS = { modules: ['search'], clock: 'manual', config: { 'search-tie-order': 'key' } };
const ORDERED = ['0', '1', '2', '-nan', '-nan', '-nan'];

describe.each([
  ['one server', () => startServer(OPTIONS)],
  ['a cluster', () => startCluster({ ...OPTIONS, replicas: 0 })],
])('on %s', (_, start) => {
  let target = null;
  const run = (line: string, ...more) => target.command(...line.split(' ').filter(Boolean), ...more);
  const knn = async (command: string, options: string, k = 9) => {
    const rest = [...options.split(' ').filter(Boolean), 'DIALECT', 2, 'PARAMS', 2, 'q', blob([1, 0])];
    return (await run(`${command} i`, `*=>[KNN ${k} @v $q AS d]`, ...rest)).slice(1);
  };
  const lastValues = async (steps: string, k?: number) =>
    (await knn('FT.AGGREGATE', steps, k)).map((row) => row.at(-1));

  beforeAll(async () => {
    target = await start();
    await run('FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE');
    for (const [key, point] of Object.entries(POINTS)) await run(`HSET ${key} v`, blob(point));
  });
  afterAll(() => target?.close());

  test('FT.SEARCH returns -nan after every number', async () => {
    expect(await knn('FT.SEARCH', 'SORTBY d WITHSORTKEYS RETURN 1 d', 4)).toEqual(
      ['{c}', '{b}', '{a}', '{a}0'].flatMap((key, i) => [key, `#${ORDERED[i]}`, ['d', ORDERED[i]]]),
    );
  });

  test('FT.AGGREGATE returns -nan after every number', async () => {
    expect(await lastValues('')).toEqual(ORDERED);
    expect(await lastValues('', 3)).toEqual(ORDERED.slice(0, 3));
    expect(await lastValues('SORTBY 2 @d ASC')).toEqual(ORDERED);
    expect(await lastValues('SORTBY 2 @d DESC')).toEqual(ORDERED.toReversed());
    expect(await lastValues('GROUPBY 1 @d SORTBY 2 @d ASC')).toEqual(ORDERED.slice(0, 4));
  });

  test('expressions and reducers see NaN', async () => {
    expect(await lastValues('APPLY 1-@d AS similarity', 4)).toEqual(['1', '0', '-1', 'nan']);
    expect(await lastValues('FILTER @d>1')).toEqual(['2']);
    expect(await lastValues('FILTER @d<1')).toEqual(['0']);
    expect(await lastValues('GROUPBY 0 REDUCE SUM 1 @d')).toEqual(['nan']);
  });

  test('FT.HYBRID gives the vector score 0', async () => {
    const query = 'SEARCH none VSIM @v $q COMBINE LINEAR 4 ALPHA 1 BETA 1';
    const [, , , rows] = await run(`FT.HYBRID i ${query} PARAMS 2 q`, blob([1, 0]));
    expect(rows.map((row) => row.at(-1))).toEqual(['1', '0.5', '0', '0', '0', '0']);
  });
});

test.each(['FT.SEARCH', 'FT.AGGREGATE'])('%s with FORMAT EXPAND returns a double', (command) => {
  const { call, raw } = startSearch('redis-7.0');
  call('FT.CREATE i ON JSON SCHEMA $.v AS v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE_METRIC COSINE');
  call('JSON.SET zero $ {"v":[0]}');
  raw('HELLO 3');
  const options = 'PARAMS 2 q a DIALECT 3 FORMAT EXPAND'.split(' ');
  expect(raw(`${command} i`, '*=>[KNN 1 @v $q AS d]', ...options)).toContain('d\r\n,nan\r\n');
});
