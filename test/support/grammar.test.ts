/** The mutations of the fuzzers' requests. */
import { expect, test } from 'vitest';
import { makeRequest, parseLine, Random } from '../conformance/differential/grammar.mjs';

test.each(['DEBUG SLEEP', 'DEBUG SLEEP 0.06', 'BLPOP k 0.01', 'WAIT 0 0', 'XREAD BLOCK 1 STREAMS k 0'])(
  'a mutation of %s does not add a long wait',
  (line) => {
    const random = new Random(1);
    const pools = { odd: () => Buffer.from('1e3') };
    const requests = Array.from({ length: 1000 }, () => makeRequest(parseLine(line), random, pools).join(' '));
    expect(new Set(requests).size).toBeGreaterThan(1);
    expect(requests.filter((request) => request.includes('1e3'))).toEqual([]);
  },
);

test('a mutation of DEBUG OBJECT does not name a key that may exist', () => {
  const random = new Random(1);
  const pools = { odd: () => Buffer.from('z1') };
  const tree = parseLine('DEBUG OBJECT nosuch');
  const requests = Array.from({ length: 1000 }, () => makeRequest(tree, random, pools).join(' '));
  expect(new Set(requests).size).toBeGreaterThan(1);
  expect(requests.filter((request) => request.includes('z1'))).toEqual([]);
});
