/** Where the queries of Search 8, which redis-8 follows, differ from those of Search 2.10. */
import { createClient } from 'redis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../src/package/start.js';
import { startSearch } from './start.js';

const SETUP = [
  ['FT.CREATE i SCHEMA t TEXT name TEXT NOSTEM f TAG n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2'],
  ['HSET a n 1 v 1 name walk t', 'green tea', 'f', 'out of the way'],
  ['HSET b n 2 v 2 name walking t', 'brewing green mint tea leaves'],
  ['FT.CREATE parts PREFIX 1 p: SCHEMA fast TEXT WITHSUFFIXTRIE slow TEXT'],
  ['FT.CREATE j ON JSON SCHEMA $.notes[*] AS many TEXT $.notes AS list TEXT'],
] as const;

function start(profile: string) {
  const server = startSearch(profile, 'search-default-dialect 2');
  for (const [line, ...more] of SETUP) server.call(line, ...more);
  const search = (query: string, options = '', index = 'i'): string => {
    const args = [query, 'NOCONTENT', ...options.split(' ').filter(Boolean)];
    const text = server.raw(`FT.SEARCH ${index}`, ...args);
    return text[0] === '-'
      ? text.slice(1, -2)
      : server
          .call(`FT.SEARCH ${index}`, ...args)
          .slice(1)
          .sort()
          .join();
  };
  return { ...server, search };
}

test.each([
  ['@titel:tea', '', 'SEARCH_SYNTAX Unknown field at offset 0 near titel'],
  ['tea @t|nmae:walk', '', 'Unknown field at offset 7 near nmae'],
  ['-@m:[1 2]', '', 'Unknown field at offset 1 near m'],
  ['ismissing(@g)', '', 'Unknown field at offset 10 near g'],
  ['@f:tea', '', 'SEARCH_SYNTAX Expected a TEXT field at offset 0 near f'],
  ['@t:{tea}', '', 'Expected a TAG field'],
  ['@t != 1', '', 'Expected a NUMERIC field'],
  ['@n:[1 2 3 km]', '', 'Expected a GEO field'],
  ['*', 'FILTER m 1 2', 'Unknown Field'],
  ['*', 'GEOFILTER n 1 2 3 km', 'Field is not a geo field, field: n'],
  ['@n:[2 1]', '', 'SEARCH_SYNTAX Invalid numeric range (min > max): @n:[2.000000 1.000000]'],
  ['@n:[--$x 2]', 'PARAMS 2 x 1', 'Syntax error'],
  ['*', 'LIMIT 1 0', 'SEARCH_LIMIT_OVER The `offset` of the LIMIT must be 0'],
  ['@slow:*int', '', 'without WITHSUFFIXTRIE', 'parts'],
  ['@many:(a1 a2)', 'SLOP 1', 'SEARCH_ORDER_OPTION_BAD', 'j'],
  ['(a1 a2)=>{$inorder: true}', '', 'undefined ordering `many`', 'j'],
  ['tea', 'HIGHLIGHT', 'not supported with JSON', 'j'],
])('%s %s is an error only in redis-8', (query, options, error, index = 'i') => {
  expect(start('redis-8').search(query, options, index)).toContain(error);
  expect(start('valkey-9').search(query, options, index)).toMatch(/^[ab,]*$/);
});

test.each([
  ['-brews', '', 'a,b', 'a'],
  ['brews=>[KNN 2 @v $x]', 'PARAMS 2 x 1', '', 'b'],
  ['@name:walking', '', 'a,b', 'b'],
  ['@f:{out of the way}', '', '', 'a'],
  ["'green tea'", '', 'Syntax error at offset 0 near green tea', 'a'],
  ["@f:{'out of'*}", '', 'Syntax error at offset 4 near out of', 'a'],
  ['@n:[-.5 .15e1]', '', 'a,b', 'a'],
  ['@n:[1.e0 1.5]', '', 'Syntax error at offset 6 near e0', 'a'],
  ['@titel:tea | @m:[1 2]', 'DIALECT 1', '', ''],
  ['green (mint tea)', 'INORDER', 'b', 'b'],
  ['(green (mint tea))=>{$inorder: true}', '', 'b', 'b'],
  ['green (tea mint)=>{$slop: 0}', '', 'b', 'b'],
])('%s %s finds %j before Search 8, and %j in it', (query, options, before, after) => {
  expect([start('valkey-9').search(query, options), start('redis-8').search(query, options)]).toEqual([before, after]);
});

test('the empty word works in fuzzy words, parameters and highlighting', () => {
  const { call, raw, search } = start('redis-8');
  call('FT.CREATE e PREFIX 1 e: SCHEMA t TEXT INDEXEMPTY f TAG');
  call('HSET e:1 t', '');
  expect([search('%""%', '', 'e'), search('%x%', '', 'e'), search('%x%', 'DIALECT 1', 'e')]).toEqual([
    'e:1',
    'e:1',
    '',
  ]);
  expect(call('FT.SEARCH e @f:{$x} PARAMS 2 x', '')).toEqual([0]);
  expect(raw('FT.SEARCH e @t:"" HIGHLIGHT')).toContain('<b></b>');
  expect(search('tea=>{$weight: ""}')).toContain('Invalid value () for `weight`');
});

test('LOAD lets FT.SEARCH sort by the key and return it', () => {
  const [, key, fields] = start('redis-8').call('FT.SEARCH i tea LOAD 1 @__key SORTBY __key DESC');
  expect([key, ...fields.slice(0, 2)]).toEqual(['b', '__key', 'b']);
});

test('a suffix finds no stems in an index with WITHSUFFIXTRIE', () => {
  const { call, search } = start('redis-8');
  call('HSET p:1 fast carelessness');
  expect([search('*less', '', 'parts'), search('*ness', '', 'parts')]).toEqual(['', 'p:1']);
});

test('FT.EXPLAIN shows merged groups and INKEYS', () => {
  const { call } = start('redis-8');
  const explain = (...args: string[]) =>
    call('FT.EXPLAINCLI i', ...args, 'VERBATIM')
      .join('')
      .replace(/ +/g, ' ');
  expect(explain('x (y z)')).toBe('INTERSECT { y z x}');
  expect(explain('x|(y|z)')).toBe('UNION { y z x}');
  expect(explain('x', 'INKEYS', '2', 'a', 'b')).toBe('INTERSECT { IDS {a,b} x}');
  expect(explain('@g:{x}', 'DIALECT', '1')).toBe('<empty>');
});

describe('scores', () => {
  const scoreOf = (profile: string, query: string, ...options: string[]) =>
    start(profile).call('FT.SEARCH i', query, 'NOCONTENT', 'WITHSCORES', ...options)[2];

  test('the default is Okapi BM25 with k1 1.2 and b 0.75', () => {
    // One of two documents has the word. It has 6 words, and the other has 3.
    const expected = (Math.log(1 + 1.5 / 1.5) * 2.2) / (1 + 1.2 * (0.25 + (0.75 * 6) / 4.5));
    expect(Number(scoreOf('redis-8', '"mint"'))).toBeCloseTo(expected, 7);
    expect(JSON.stringify(scoreOf('redis-8', 'min*', 'EXPLAINSCORE'))).toContain(
      '["mint: (0.61 = Weight 1.00 * IDF 0.69 * (F 1.00 * (k1 1.2 + 1)) / (F 1.00 + k1 1.2 * (1 - b 0.75 + b 0.75 * ',
    );
  });

  test('BM25 counts the weight of a word only in redis-8', () => {
    const ratio = (profile: string) =>
      scoreOf(profile, '"mint"=>{$weight: 3}', 'SCORER', 'BM25', 'DIALECT', '1') /
      scoreOf(profile, '"mint"', 'SCORER', 'BM25', 'DIALECT', '1');
    expect(ratio('valkey-9')).toBe(1);
    expect(ratio('redis-8')).toBeCloseTo(3);
  });

  test.each([
    ['BM25STD.NORM', 'Final BM25STD.NORM: 1.00 = Original Score: 0.61 / Max Score: 0.61'],
    ['BM25STD.TANH', 'Final Normalized BM25 : tanh(stretch factor 1/4 * Final BM25 0.61)'],
  ])('%s explains its normalization', (scorer, text) => {
    expect(scoreOf('redis-8', '"mint"', 'EXPLAINSCORE', 'SCORER', scorer)[1][0]).toBe(text);
  });

  test('a rare tag does not rank first in an index without text', () => {
    const { call } = startSearch('redis-8');
    call('FT.CREATE i SCHEMA f TAG');
    for (const [key, tag] of Object.entries({ a: 'common', b: 'common', c: 'rare' })) call(`HSET ${key} f ${tag}`);
    expect(call('FT.SEARCH i @f:{rare|common} NOCONTENT')).toEqual([3, 'a', 'b', 'c']);
  });

  test('TFIDF is 0 for a document without text', () => {
    const { call } = start('redis-8');
    call('HSET p:1 other 1');
    const [, , score] = call('FT.SEARCH parts * WITHSCORES EXPLAINSCORE SCORER TFIDF');
    expect(score).toEqual(['0', 'Document max frequency is 0']);
  });
});

test('a pattern with too many terms gives a warning in RESP3, and fails in RESP2', () => {
  const { raw } = start('redis-8');
  raw('CONFIG SET search-max-prefix-expansions 1');
  expect(raw('FT.SEARCH i wal*')).toMatch(/^-The pattern `wal` matches more than 1 terms/);
  raw('HELLO 3');
  expect(raw('FT.SEARCH i wal*')).toContain('+warning\r\n*1\r\n+Max prefix expansions limit was reached\r\n');
  expect(raw('FT.SEARCH i min*')).toContain('+warning\r\n*0\r\n');
  expect(raw('FT.AGGREGATE i wal*')).toContain('+warning\r\n*1\r\n');
  expect(raw('FT.AGGREGATE i wal* WITHCURSOR')).toMatch(/^-The pattern/);
  expect(raw('INFO MODULES')).toContain('search_coord_total_query_warnings_max_prefix_expansions:2');
});

test('a cluster has the scores of one server, and passes on the warnings of its shards', async () => {
  const config = { 'search-default-dialect': '2' };
  const cluster = await startCluster({ replicas: 0, modules: 'all', compat: 'redis-8', clock: 'manual', config });
  onTestFinished(() => cluster.close());
  for (const [line, ...more] of SETUP) await cluster.command(...line.split(' '), ...more);
  const query = 'FT.SEARCH i tea|wal*|min* NOCONTENT WITHSCORES EXPLAINSCORE';
  expect(await cluster.command(...query.split(' '))).toEqual(start('redis-8').call(query));

  const [node] = cluster.primaries;
  await cluster.command('HSET', 'b', 't', 'walks');
  await node.command('CONFIG', 'SET', 'search-max-prefix-expansions', '1');
  const client = await createClient({ url: node.url, RESP: 3 }).connect();
  onTestFinished(() => client.destroy());
  for (const command of ['FT.SEARCH', 'FT.AGGREGATE'])
    expect((await client.sendCommand([command, 'i', 'wal*'])).warning).toEqual([
      'Max prefix expansions limit was reached',
    ]);
});

test.each([
  ['valkey-9', 1],
  ['redis-8', 0],
])('in %s, EXISTS is %i after the last suggestion is deleted', (profile, exists) => {
  const { call } = startSearch(profile);
  call('FT.SUGADD s tea 1');
  call('FT.SUGDEL s tea');
  expect([call('EXISTS s'), call('FT.SUGGET s t')]).toEqual([exists, []]);
});
