/** HOTKEYS. golden/replies/redis-8.txt has its errors, and the official unit `hotkeys` its options. */
import { expect, test } from 'vitest';
import { HeavyHitters } from '../../src/node/diagnosis/heavy-hitters.js';
import { seeded } from '../golden/seeded.mjs';
import { decode } from '../support/resp.mjs';
import { TestNode } from '../support/test-node.js';

test('the traffic of keys equals what Redis 8.8 reports, and the fast path returns after DURATION', () => {
  const server = new TestNode('compat redis-8');
  const client = server.connect();
  const { alert } = server.node.checks;
  client.cmd('HOTKEYS START METRICS 1 NET DURATION 1');
  for (const line of [
    'SET a 1',
    'MGET b c d',
    'PING',
    'LPOP a',
    'EVAL redis.call("get","inner") 1 outer',
    'SPUBLISH ch m',
  ])
    client.cmd(line);
  server.advance(1000);
  client.cmd('GET late');
  const [fields] = decode(client.runBytes(['HOTKEYS', 'GET']));
  expect(fields.slice(0, 2)).toEqual(['tracking-active', 0]);
  expect(fields.at(-1)).toEqual(['a', 121, 'outer', 69, 'b', 18, 'c', 18, 'd', 18]);
  expect(fields.slice(-4, -2)).toEqual(['total-net-bytes', 244]);
  expect(server.node.checks.alert).toBe(alert);
});

test('with more names than fit, totals stay within their bound, also for a name that becomes hot late', () => {
  const [random, hitters, exact] = [seeded(1), new HeavyHitters(256), new Map()];
  let all = 0;
  for (let i = 0; i < 50_000; i++) {
    const name = i > 40_000 && i % 10 === 0 ? 'late' : String(Math.floor(100_000 ** random()));
    const weight = Math.ceil(random() * 100);
    hitters.add(name, weight);
    exact.set(name, (exact.get(name) ?? 0) + weight);
    all += weight;
  }
  const found = new Map(hitters.top(Infinity));
  const errors = [...exact].map(([name, total]) => total - (found.get(name) ?? 0));
  expect(found.size).toBeLessThanOrEqual(256);
  expect(Math.min(...errors)).toBe(0);
  expect(Math.max(...errors)).toBeLessThanOrEqual(all / 128);
  expect(new Map(hitters.top(10)).has('late')).toBe(true);
});
