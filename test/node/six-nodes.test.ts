/** Six nodes in one process, on an in-memory network and in virtual time, form a cluster and serve requests. */
import { describe, expect, test } from 'vitest';
import { seeds } from '../support/tries.js';
import { sixNodes } from '../support/six-nodes.js';

describe.each(seeds(5))('a simulated six-node cluster with seed %i', (seed) => {
  test('six nodes agree on slots and roles, and serve or redirect requests', () => {
    const sim = sixNodes(seed);
    for (const node of sim.nodes) {
      expect(node.text('CLUSTER', 'INFO')).toMatch(/^cluster_state:ok\r\ncluster_slots_assigned:16384\r\n/);
      expect(node.text('CLUSTER', 'NODES').match(/ (myself,)?slave /g)).toHaveLength(3);
    }
    expect(sim.node(2).run('SET', 'foo', 'bar')).toBe('+OK\r\n');
    expect(sim.node(0).run('GET', 'foo')).toBe('-MOVED 12182 127.0.0.1:7002\r\n');
    expect(sim.node(5).run('GET', 'foo')).toBe('-MOVED 12182 127.0.0.1:7002\r\n');
    expect(sim.node(2).run('MSET', 'foo', '1', 'bar', '2')).toMatch(/^-CROSSSLOT /);
  });

  test('all nodes mark a crashed primary as failed', () => {
    const sim = sixNodes(seed);
    sim.node(1).isUp = false;
    sim.advance(8000);
    for (const node of sim.nodes.filter(({ isUp }) => isUp)) {
      expect(node.text('CLUSTER', 'NODES')).toMatch(/127\.0\.0\.1:7001@17001 master,fail /);
    }
    const marked = sim.nodes.filter(({ log }) => log.some((line) => line.includes('(quorum reached)')));
    expect(marked.length).toBeGreaterThan(0);
  });
});

test('two runs with the same seed produce identical logs', () => {
  const logsOf = (seed: number): string => JSON.stringify(sixNodes(seed).nodes.map(({ log }) => log));
  expect(logsOf(7)).toBe(logsOf(7));
});
