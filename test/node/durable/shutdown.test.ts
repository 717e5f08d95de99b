/** Nodes that are stopped together exit in any order. Each that was in sync must stay electable. */
import { expect, test } from 'vitest';
import { ALWAYS, durableCluster, info, text } from './cluster.js';

/** Makes the shutdown of a primary wait for its paused replica. */
function beginShutdown({ sim, primary, replica, send }) {
  replica.pause(60_000);
  send(primary, ['SET', 'b', '1']);
  sim.pass(10);
  primary.deliver(primary.instance, () => primary.node.server.shutdown.signal('SIGTERM'));
}

test('a primary that is shutting down keeps its replica in the in-sync set, until the shutdown is aborted', () => {
  const cluster = durableCluster(ALWAYS);
  const { sim, primary, call, until } = cluster;
  beginShutdown(cluster);
  sim.pass(5000);
  expect(info(primary, 'in_sync_replicas')).toBe('1');
  expect(call(primary, 'SHUTDOWN', 'ABORT')).toBe('+OK\r\n');
  until(() => info(primary, 'in_sync_replicas') === '0');
});

test('a replica that is shutting down does not run for election, until the shutdown is aborted', () => {
  const { sim, primary, replica, until } = durableCluster(ALWAYS);
  const { shutdown } = replica.node.server;
  // A signal takes effect at the next tick, which comes late on a busy machine.
  shutdown.tick = () => {};
  replica.deliver(replica.instance, () => shutdown.signal('SIGTERM'));
  primary.kill('test');
  sim.pass(5000);
  expect(info(replica, 'role')).toBe('slave');
  expect(text(replica, 'SHUTDOWN', 'ABORT')).toBe('+OK\r\n');
  until(() => info(replica, 'role') === 'master');
});
