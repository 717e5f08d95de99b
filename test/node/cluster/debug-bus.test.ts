/**
 * DEBUG DROP-CLUSTER-PACKET-FILTER and DEBUG CLUSTERLINK KILL on two nodes. The expected texts are from Redis 7.0.15.
 */
import { expect, test } from 'vitest';
import { TestNetwork } from '../../support/test-network.js';

const PING_PACKET = '0';

function two(): TestNetwork {
  const sim = new TestNetwork(2, 1, 'cluster-node-timeout 2000\nenable-debug-command yes');
  sim.node(0).run('CLUSTER', 'MEET', '127.0.0.1', '7001');
  sim.advance(3000);
  return sim;
}

/** Extracts the last PONG time of node 7001 from CLUSTER NODES. */
function lastPong(text: string): number {
  return Number(/7001@17001 \S+ - \d+ (\d+)/.exec(text)?.[1]);
}

test('DROP-CLUSTER-PACKET-FILTER drops PINGs until it is set to -1', () => {
  const sim = two();
  const [a, b] = [sim.node(0), sim.node(1)];
  expect(b.run('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', PING_PACKET)).toBe('+OK\r\n');
  sim.advance(1000);
  const heard = lastPong(a.text('CLUSTER', 'NODES'));
  sim.advance(6000);
  expect(lastPong(a.text('CLUSTER', 'NODES'))).toBe(heard);
  expect(b.log.some((line) => line.includes('DEBUG DROP-CLUSTER-PACKET-FILTER discarded a packet'))).toBe(true);
  expect(b.run('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '-1')).toBe('+OK\r\n');
  sim.advance(6000);
  expect(lastPong(a.text('CLUSTER', 'NODES'))).toBeGreaterThan(heard);
  expect(b.run('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', 'x')).toBe('-ERR value is not an integer or out of range\r\n');
});

test('links closed by CLUSTERLINK KILL are reopened', () => {
  const sim = two();
  const [a, b] = [sim.node(0), sim.node(1)];
  const created = () => [...a.text('CLUSTER', 'LINKS').matchAll(/create-time\r\n:(\d+)/g)].map((match) => match[1]);
  const before = created();
  expect(before).toHaveLength(2);
  expect(a.run('DEBUG', 'CLUSTERLINK', 'KILL', 'all', b.text('CLUSTER', 'MYID'))).toBe('+OK\r\n');
  sim.advance(3000);
  const after = created();
  expect(after).toHaveLength(2);
  expect(after.filter((time) => before.includes(time))).toEqual([]);
});

test('CLUSTERLINK KILL rejects an unknown node and an unknown direction', () => {
  const a = two().node(0);
  const id = a.text('CLUSTER', 'MYID');
  expect(a.run('DEBUG', 'CLUSTERLINK', 'KILL', 'all', 'nobody')).toBe('-ERR Unknown node nobody\r\n');
  expect(a.run('DEBUG', 'CLUSTERLINK', 'KILL', 'up', id)).toBe('-ERR Unknown direction up\r\n+OK\r\n');
});
