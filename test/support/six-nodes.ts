/**
 * Creates a cluster of three primaries with one replica each on a TestNetwork.
 *
 *   node 0 ◀─ 3   slots 0 … 5460        node 1 ◀─ 4   5461 … 10922        node 2 ◀─ 5   10923 … 16383
 */
import { expect } from 'vitest';
import { TestNetwork } from './test-network.js';

const SLOT_RANGES = [
  ['0', '5460'],
  ['5461', '10922'],
  ['10923', '16383'],
] as const;

export function sixNodes(seed: number, ...conf: readonly string[]): TestNetwork {
  const sim = new TestNetwork(6, seed, 'cluster-node-timeout 2000', ...conf);
  for (let i = 1; i < 6; i++) expect(sim.node(0).run('CLUSTER', 'MEET', '127.0.0.1', `${7000 + i}`)).toBe('+OK\r\n');
  SLOT_RANGES.forEach(([first, last], i) => {
    expect(sim.node(i).run('CLUSTER', 'ADDSLOTSRANGE', first, last)).toBe('+OK\r\n');
  });
  sim.advance(5000);
  for (let i = 3; i < 6; i++)
    expect(sim.node(i).run('CLUSTER', 'REPLICATE', sim.node(i - 3).text('CLUSTER', 'MYID'))).toBe('+OK\r\n');
  sim.advance(5000);
  return sim;
}
