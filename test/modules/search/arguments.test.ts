import { expect, test } from 'vitest';
import { BUILTIN_MODULES } from '../../../src/modules/builtin.js';
import { Config } from '../../../src/node/config/config.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';
import { TestNode } from '../../support/test-node.js';

test('the arguments of loadmodule are the defaults of their directives', () => {
  const args = 'TIMEOUT 7 NOGC minprefix 3 MAXSEARCHRESULTS -1 ON_TIMEOUT RETURN';
  const client = new TestNode(`loadmodule redisearch.so ${args}`, 'search-timeout 9').connect();
  for (const [name, value] of Object.entries({ TIMEOUT: '9', MINPREFIX: '3', MAXSEARCHRESULTS: 'unlimited' }))
    expect(client.run('FT.CONFIG', 'GET', name)).toContain(`\n${value}\r`);
});

const REDIS_8 = ['compat redis-8', 'loadmodule redisearch.so'];

test('the tuning directives of Redis 8 are checked, stored and shown under both names', () => {
  const node = new TestNode(
    ...REDIS_8,
    'search-workers 6',
    'search-no-gc yes',
    'search-max-aggregate-results 2147483648',
  );
  const client = node.connect();
  const long = '9223372036854775807';
  for (const [line, reply] of [
    ['FT.CONFIG GET WORKERS', '\n6\r'],
    ['FT.CONFIG GET NOGC', '\ntrue\r'],
    ['FT.CONFIG GET MAXAGGREGATERESULTS', 'unlimited'],
    ['CONFIG SET search-workers 17', 'between 0 and 16'],
    ['FT.CONFIG SET WORKERS 17', 'cannot exceed 16'],
    ['FT.CONFIG SET WORKERS many', 'Could not convert'],
    ['CONFIG SET search-no-gc no', 'immutable'],
    ['FT.CONFIG SET NOGC', 'Not modifiable at runtime'],
    [`FT.CONFIG SET UNION_ITERATOR_HEAP ${long}`, 'OK'],
    ['CONFIG GET search-union-iterator-heap', long],
    ['FT.CONFIG SET _NUMERIC_COMPRESS true', 'OK'],
    ['CONFIG GET search-_numeric-compress', 'yes'],
    ['FT.CONFIG SET _MIN_TRIM_DELAY_MS 5000', 'must be less than'],
    ['FT.CONFIG SET DEFAULT_SCORER best', 'Invalid default scorer'],
    ['CONFIG GET search-default-scorer', 'BM25STD'],
    ['FT.CONFIG RESET all', "unknown subcommand 'RESET'"],
  ])
    expect(client.run(...line.split(' ')), line).toContain(reply);
});

test('a change of search-min-stem-len applies to the documents that are already indexed', () => {
  const client = new TestNode(...REDIS_8).connect();
  client.run('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT');
  client.run('HSET', 'k', 't', 'boats');
  expect(client.run('FT.SEARCH', 'i', 'boating', 'NOCONTENT')).toContain(':1');
  client.run('CONFIG', 'SET', 'search-min-stem-len', '6');
  expect(client.run('FT.SEARCH', 'i', 'boating', 'NOCONTENT')).toContain(':0');
});

test.each([
  ['0', ':1'],
  ['100', ':0'],
])('search-multi-text-slop %s decides whether a phrase spans the values of an array', (slop, total) => {
  const client = new TestNode(...REDIS_8, 'loadmodule rejson.so', `search-multi-text-slop ${slop}`).connect();
  client.cmd('FT.CREATE i ON JSON SCHEMA $[*] AS t TEXT');
  client.cmd('JSON.SET k $ ["green","tea"]');
  expect(client.run('FT.SEARCH', 'i', '"green tea"', 'NOCONTENT')).toContain(total);
});

test('WORKER_THREADS and MT_MODE stand for the directives that replaced them', () => {
  const client = new TestNode('loadmodule redisearch.so WORKER_THREADS 7 MT_MODE MT_MODE_FULL').connect();
  expect(client.cmd('CONFIG GET search-workers')).toContain('\n7\r');
});

test.each([
  ['redis-8', '', 3, '3'],
  ['redis-8', '', 64, '16'],
  ['redis-8', 'MT_MODE MT_MODE_OFF', 3, '0'],
  ['redis-7.0', '', 3, '0'],
])('in %s with the arguments "%s" and %i CPUs, search-workers is %s', (profile, args, cpus, workers) => {
  const config = new Config({ ...inMemoryEnv(() => null, BUILTIN_MODULES), cpuCount: () => cpus });
  config.set(config.find('compat')!, [profile], { inFile: true, atStartup: true });
  config.modules.push(`redisearch.so ${args}`.trim().split(' '));
  config.applyModuleArguments();
  expect(config.show(['search-workers'])).toEqual([['search-workers', workers]]);
});

test('INDEXALL survives a reload, and INFO reports the dialects in use', () => {
  const client = new TestNode(...REDIS_8, 'enable-debug-command yes').connect();
  expect(client.run('FT.CREATE', 'i', 'INDEXALL', 'yes', 'SCHEMA', 't', 'TEXT')).toContain('use ENABLE/DISABLE');
  expect(client.run('FT.CREATE', 'i', 'ASYNC', 'INDEXALL', 'ENABLE', 'SCHEMA', 't', 'TEXT')).toBe('+OK\r\n');
  client.run('DEBUG', 'RELOAD');
  expect(client.run('FT._DUMP')).toContain('INDEXALL');
  client.run('FT.SEARCH', 'i', '*', 'DIALECT', '3');
  expect(client.run('INFO', 'modules')).toContain('search_dialect_2:0\r\nsearch_dialect_3:1');
});
