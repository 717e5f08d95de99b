/** `appendfsync always` on a running node: until the first rewrite ends, no file has the data. */
import { expect, test } from 'vitest';
import { durableCluster, text } from './cluster.js';

function withKeys() {
  const cluster = durableCluster(['appendfsync always', 'cluster-replica-no-failover yes']);
  for (let i = 0; i < 10; i++) cluster.call(cluster.primary, 'SET', `{b}${i}`, '1');
  return cluster;
}

const turnOn = (machine) => text(machine, 'CONFIG', 'SET', 'rdb-key-save-delay', '200000', 'appendonly', 'yes');

test.each([
  [[['SET', 'b', 'kept']], '+OK\r\n'],
  [[['MULTI'], ['SET', 'b', 'kept'], ['EXEC']], '*1\r\n+OK\r\n'],
])('%j is acknowledged only when it survives a power failure of the shard', (commands, reply) => {
  const { primary, replica, send, call, until } = withKeys();
  for (const machine of [primary, replica]) turnOn(machine);
  const writer = send(primary, ...commands);
  expect(call(primary, 'GET', '{b}1')).toBe('$1\r\n1\r\n');
  expect(primary.node.storage.aof.state).toBe('waiting');
  until(() => writer.read().endsWith(reply));
  for (const machine of [primary, replica]) machine.losePower();
  for (const machine of [primary, replica]) {
    machine.conf = [...machine.conf, 'appendonly yes'];
    machine.boot();
  }
  until(() => text(primary, 'CLUSTER', 'INFO').includes('cluster_state:ok'));
  expect(call(primary, 'GET', 'b')).toBe('$4\r\nkept\r\n');
});

test('writes get an error if the rewrite fails, and resume when the AOF is turned off', () => {
  const { primary, call } = withKeys();
  turnOn(primary);
  primary.disk.freeBytes = 0;
  expect(call(primary, 'SET', 'b', '1')).toMatch(/^-MISCONF .*first AOF rewrite/);
  call(primary, 'CONFIG', 'SET', 'appendonly', 'no');
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
});

test('an in-sync replica accepts TAKEOVER, and acknowledges writes after the rewrite', () => {
  const { primary, replica, call, until } = withKeys();
  turnOn(replica);
  primary.kill('test');
  expect(call(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK/);
  until(() => replica.node.durable.state.isServing);
  expect(call(replica, 'SET', 'b', '1')).toBe('+OK\r\n');
  expect(replica.node.storage.aof.state).toBe('on');
});
