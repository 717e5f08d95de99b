/**
 * Tests what clients see during a failover, a process stall and the restart of an empty primary. The tests run complete
 * nodes, not just the cluster core.
 */

import { expect, test } from 'vitest';
import { libraryOf } from '../../persistence/functions/samples.js';
import { TestNetwork } from '../../support/test-network.js';

const SLOTS = [
  ['0', '5460'],
  ['5461', '10922'],
  ['10923', '16383'],
] as const;

/** Three primaries; node 3 is the replica of node 0. */
function fourNodes(...conf: string[]): TestNetwork {
  const sim = new TestNetwork(4, 1, 'cluster-node-timeout 1000', 'repl-diskless-sync-delay 0', ...conf);
  for (let i = 1; i < 4; i++) sim.node(0).run('CLUSTER', 'MEET', '127.0.0.1', String(7000 + i));
  for (const [i, [from, to]] of SLOTS.entries()) {
    sim.node(i).run('CLUSTER', 'SET-CONFIG-EPOCH', String(i + 1));
    sim.node(i).run('CLUSTER', 'ADDSLOTSRANGE', from, to);
  }
  sim.advance(3000);
  expect(sim.node(3).run('CLUSTER', 'REPLICATE', sim.node(0).text('CLUSTER', 'MYID'))).toBe('+OK\r\n');
  sim.advance(3000);
  expect(sim.node(3).text('INFO', 'replication')).toContain('master_link_status:up');
  return sim;
}

const set = (sim: TestNetwork, i: number, key: string) => sim.node(i).run('SET', `{3}${key}`, 'v'); // slot 1584

test('CLUSTER FAILOVER keeps every acknowledged write on both nodes', () => {
  const sim = fourNodes();
  for (let i = 0; i < 20; i++) expect(set(sim, 0, `a${i}`)).toBe('+OK\r\n');
  expect(sim.node(3).run('CLUSTER', 'FAILOVER')).toBe('+OK\r\n');
  let acknowledged = 20;
  const writer = sim.node(0).connect();
  for (let i = 0; i < 200; i++) {
    if (writer.run('SET', `{3}b${i}`, 'v') === '+OK\r\n') acknowledged++;
    sim.advance(2);
  }
  sim.advance(3000);
  expect(sim.node(3).text('INFO', 'replication')).toContain('role:master');
  expect(sim.node(0).text('INFO', 'replication')).toContain('master_link_status:up');
  for (const i of [0, 3]) expect(Number(sim.node(i).run('DBSIZE').slice(1))).toBeGreaterThanOrEqual(acknowledged);
  expect(sim.node(0).run('DBSIZE')).toBe(sim.node(3).run('DBSIZE'));
  expect(set(sim, 0, 'c')).toMatch(/^-MOVED 1584 127.0.0.1:7003/);
});

test('after a process stall, a primary holds the first command and answers it 20 ms later', () => {
  const sim = fourNodes();
  expect(set(sim, 0, 'a')).toBe('+OK\r\n');
  sim.node(0).host.nowMs += 700; // more than half of the node timeout
  expect(set(sim, 0, 'b')).toBe('');
  sim.advance(20);
  expect(sim.node(0).take()).toBe('+OK\r\n');
});

test('CLUSTER EXPLAIN replies with a map in RESP3 and a flat array in RESP2', () => {
  const sim = fourNodes();
  const me = sim.node(0).text('CLUSTER', 'MYID');
  const head = `$4\r\nnode\r\n$40\r\n${me}\r\n$4\r\nrole\r\n$7\r\nprimary\r\n$5\r\nstate\r\n$2\r\nok\r\n`;
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN').startsWith(`*22\r\n${head}`)).toBe(true);
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN', '7').startsWith('*14\r\n$4\r\nslot\r\n:7\r\n')).toBe(true);
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN', me).startsWith('*28\r\n')).toBe(true);
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN', '99999')).toBe('-ERR Unknown node 99999\r\n');
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN', 'a', 'b')).toMatch(/^-ERR unknown subcommand or wrong number/);
  sim.node(0).run('HELLO', '3');
  expect(sim.node(0).run('CLUSTER', 'EXPLAIN').startsWith(`%11\r\n${head}`)).toBe(true);
});

test.each([10, 200_000])(
  'a replica that has keys refuses a full sync with no keys, even if the RDB has a function library of %d bytes',
  (bytes) => {
    const sim = fourNodes('rdbcompression no');
    const [primary, replica] = [sim.node(0), sim.node(3)];
    expect(set(sim, 0, 'a')).toBe('+OK\r\n');
    sim.advance(100);
    primary.node.engine.flushAll();
    primary.node.storage.libraries.load(libraryOf('a', 'x'.repeat(bytes)), 'append');
    primary.node.replication.beginNewHistory();
    sim.advance(100);
    expect(primary.log.join('\n')).toMatch(/Synchronization with replica \S+ succeeded/);
    expect(replica.node.storage.libraries.size).toBe(0);
    expect(replica.node.engine.size).toBe(1);
  },
);
