import { expect, test } from 'vitest';
import { NO_NETWORK_FAULTS, type NetworkFaults } from '../../../src/faults/network.js';
import { faultsIn } from '../../../src/learn/lab/page/controls/faults.js';
import { linksOf } from '../../../src/learn/live/link-changes.js';

function labelsOf(faults: Partial<NetworkFaults>): string[] {
  const ways = linksOf({ ...NO_NETWORK_FAULTS, ...faults }, ['a', 'b', 'c', 'd']);
  return faultsIn({ atMs: 0, nodes: [], clients: [], flights: [], ways }).map(({ label }) => label);
}

test('a partition with three sides is not listed as cuts in one direction', () => {
  expect(labelsOf({ groups: [['a'], ['b']] })).toEqual(['a is cut off from b, c, d', 'b is cut off from c, d']);
});

test('a cut in one direction is listed apart from a partition', () => {
  expect(labelsOf({ groups: [['a']], cuts: [['b', 'c']] })).toEqual([
    'a is cut off from b, c, d',
    'b cannot send to c',
  ]);
});
