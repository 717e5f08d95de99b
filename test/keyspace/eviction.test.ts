/** The quality of eviction. skewed-keys.test.ts checks that it is fair to hash tags. */
import { describe, expect, test } from 'vitest';
import { Eviction } from '../../src/keyspace/maintenance/eviction.js';
import { CommandRunner } from '../support/command-runner.js';
import { hitRateOfModel, hitRateOfSextet, TRACES, traceOf } from './eviction-model.js';

/** Where both are close to exact LRU, either may be ahead by chance. */
const NOISE = 0.001;
const plain = (key: number): string => `k${key}`;
/** Keys of similar popularity or age share a tag. */
const tagged = (key: number): string => `{${key < 1000 ? 'a' : key >> 7}}${key}`;

describe.each(['lru', 'lfu'] as const)('allkeys-%s', (usage) => {
  test.each(Object.keys(TRACES))("has at least the hit rate of Valkey's algorithm: %s", (name) => {
    const trace = traceOf(name);
    const expected = hitRateOfModel(trace, usage) - NOISE;
    for (const nameOf of [plain, tagged]) expect(hitRateOfSextet(trace, usage, nameOf)).toBeGreaterThan(expected);
  });
});

function lruCache() {
  const server = new CommandRunner(1);
  const eviction = new Eviction(server.engine);
  eviction.policy = 'allkeys-lru';
  const evict = (count: number): void => {
    for (let i = 0; i < count; i++) eviction.evictOne(false);
  };
  return { server, evict, countOf: (pattern: string) => Number.parseInt(server.run('KEYS', pattern).slice(1), 10) };
}

test('small and large values of the same ages are evicted equally', () => {
  const { server, evict, countOf } = lruCache();
  for (let i = 0; i < 2000; i++, server.now += 100) server.run('MSET', `small${i}`, 'v', `large${i}`, 'v'.repeat(2000));
  evict(1000);
  expect(Math.abs(countOf('large*') - 1500)).toBeLessThan(50);
});

test('the sweep adapts when all keys are replaced by keys in other slots', () => {
  const { server, evict, countOf } = lruCache();
  for (const tag of ['', '{tag}', '']) {
    server.run('FLUSHALL');
    for (let i = 0; i < 4000; i++, server.now += 100) server.run('SET', `${i < 3000 ? 'old' : 'new'}${tag}${i}`, 'v');
    evict(1000);
    expect(server.db.size).toBe(3000);
    expect(countOf('new*')).toBeGreaterThan(950);
  }
});

test('a candidate that is read after it was sampled is not evicted', () => {
  const { server, evict } = lruCache();
  for (const key of ['a', 'b', 'c']) {
    server.run('SET', key, 'v');
    server.now += 10_000;
  }
  evict(1);
  server.run('GET', 'b');
  evict(1);
  expect(server.run('KEYS', '*')).toBe('*1\r\n$1\r\nb\r\n');
});
