import { expect, test } from 'vitest';
import { durableCluster } from './cluster.js';

/** A shard whose replica is silent for the next 500 ms. */
function stalledShard() {
  const cluster = durableCluster([], { primaries: 1, replicasEach: 2 });
  cluster.replica.pause(500);
  return cluster;
}

test('a blocked client that disconnects while a reply is withheld takes no element, and is closed', () => {
  const { sim, primary, send, call } = stalledShard();
  const { client, read } = send(primary, ['SET', 'b', '1'], ['BLPOP', 'list', '0']);
  sim.pass(50);
  primary.deliver(primary.instance, () => primary.node.ended(client));
  call(primary, 'RPUSH', 'list', 'x');
  expect(call(primary, 'LLEN', 'list')).toBe(':1\r\n');
  expect([read(), client.gone]).toEqual(['+OK\r\n', true]);
});

test.each(['OFF', 'SKIP'])('the first reply after a write under CLIENT REPLY %s waits for the replicas', (mode) => {
  const { sim, primary, send, until } = stalledShard();
  const { read, write } = send(primary, ['CLIENT', 'REPLY', mode], ['SET', 'b', '1']);
  sim.pass(100);
  write(['CLIENT', 'REPLY', 'ON']);
  sim.pass(100);
  expect(read()).toBe('');
  until(() => read() === '+OK\r\n');
});

test('a forked debugging session does not discard a withheld reply', () => {
  const { primary, send, until } = stalledShard();
  const { read } = send(primary, ['INCR', 'b'], ['SCRIPT', 'DEBUG', 'YES'], ['EVAL', 'return 1', '0']);
  until(() => read().includes('-ERR'));
  expect(read()).toContain(':1\r\n+OK\r\n-ERR Wait for the earlier replies');
});
