import { expect, test } from 'vitest';
import { startSearch } from './start.js';

const words = (reply: string): string => reply.replaceAll('\r\n', ' ').trim();

test('WITHSCORES puts the score before each row of FT.AGGREGATE, and 0 before a group', () => {
  const { call, raw } = startSearch('redis-7.0');
  call('FT.CREATE i SCHEMA t TEXT n NUMERIC SORTABLE');
  call('HSET a n 2 t', 'oak oak elm');
  call('HSET b n 1 t', 'oak elm elm');
  call('HSET c t ash');
  const aggregate = (steps: string): string => words(raw(`FT.AGGREGATE i oak WITHSCORES ${steps}`));
  expect(aggregate('WITHSORTKEYS SORTBY 1 @n')).toBe('*7 :2 $3 0.5 $2 #1 *2 $1 n $1 1 $1 1 $2 #2 *2 $1 n $1 2');
  expect(aggregate('GROUPBY 1 @n')).toBe('*5 :2 $1 0 *2 $1 n $1 2 $1 0 *2 $1 n $1 1');
  raw('HELLO 3');
  expect(aggregate('WITHSORTKEYS SORTBY 1 @n')).toContain('*2 %4 +score ,0.5 +sortkey $2 #1 +extra_attributes %1');
});

test.each([
  ['oak ismissing(@u)', '1'],
  ['oak ~ismissing(@u)', '2'],
  ['oak (~ismissing(@u))=>{$weight:3}', '4'],
  ['oak ~(oak=>{$weight:3})', '2'],
  ['oak (~(oak=>{$weight:3}))=>{$weight:2}', '3'],
  ['oak (~(~oak))=>{$weight:3}', '4'],
])('the weight of an optional clause replaces that of its child: %s scores %s', (query, score) => {
  const { call, raw } = startSearch('redis-7.0');
  call('FT.CREATE i SCHEMA t TEXT u TEXT INDEXMISSING');
  call('HSET a t oak');
  const options = 'NOCONTENT VERBATIM SCORER DISMAX WITHSCORES DIALECT 3'.split(' ');
  expect(words(raw('FT.SEARCH i', query, ...options))).toBe(`*3 :1 $1 a $1 ${score}`);
});

test('FT.SPELLCHECK skips an argument that it does not know', () => {
  const { call, raw } = startSearch('redis-8');
  call('FT.CREATE i SCHEMA t TEXT');
  call('FT.DICTADD trees oak');
  expect(raw('FT.SPELLCHECK i oxx TERMS INCLUDE trees elm DISTANCE 2')).toContain('oak');
});

test.each([
  ['redis-8', 2, 'y x'],
  ['redis-8', 3, 'x y'],
  ['redis-7.0', 2, 'x y'],
])('in %s and dialect %i, SORTBY orders the JSON arrays [9] and [10] as %s', (profile, dialect, order) => {
  const { call, raw } = startSearch(profile);
  for (const line of [
    'FT.CREATE j ON JSON SCHEMA $.v AS v NUMERIC',
    'JSON.SET x $ {"v":[9]}',
    'JSON.SET y $ {"v":[10]}',
  ])
    call(line);
  expect(raw(`FT.SEARCH j * NOCONTENT SORTBY v DIALECT ${dialect}`).match(/[xy]/g)).toEqual(order.split(' '));
});

// The results are those of RediSearch 2.10.5.
test.each([
  ['NOFIELDS SCHEMA', 'smyth', '*2 :1 $1 a'],
  ['NOFIELDS SCHEMA', 'smyth=>{$phonetic:true}', '*2 :1 $1 a'],
  ['SCHEMA', 'smyth', '*1 :0'],
  ['SCHEMA', 'smyth=>{$phonetic:true}', '*1 :0'],
])('INFIELDS applies after the expansion: %s, %s', (schema, query, reply) => {
  const { call, raw } = startSearch('redis-7.0');
  call(`FT.CREATE i ${schema} t TEXT PHONETIC dm:en u TEXT`);
  call('HSET a t smith u x');
  call('HSET b t x u smith');
  expect(words(raw(`FT.SEARCH i ${query} INFIELDS 1 u NOCONTENT DIALECT 2`))).toBe(reply);
});
