/** A replica reads a busy stream in batches only while nothing can notice the delay. */
import { expect, test } from 'vitest';
import { TestNetwork } from '../../support/test-network.js';

function pair(...conf) {
  const network = new TestNetwork(2, 1, 'cluster-enabled no', 'repl-diskless-sync-delay 0', ...conf);
  const [primary, replica] = network.nodes;
  const { primaryLink, history } = replica.node.replication;
  primaryLink.mayBatchReads = true;
  if (primary.node.isCluster) {
    primary.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    primary.run('CLUSTER', 'MEET', '127.0.0.1', '7001');
    network.advance(3000);
    replica.run('CLUSTER', 'REPLICATE', primary.text('CLUSTER', 'MYID'));
  } else replica.run('REPLICAOF', '127.0.0.1', '7000');
  network.advance(3000);
  const lags = () => history.offset < primary.node.replication.history.offset;
  /** Writes once per millisecond, and returns how many writes had arrived but were not applied. */
  const write = (count, command = ['INCR', 'n']) => {
    let delayed = 0;
    for (let i = 0; i < count; i++) {
      expect(primary.run(...command)).not.toMatch(/^-/);
      network.advance(1);
      if (lags()) delayed++;
    }
    return delayed;
  };
  const writeUntilDelayed = () => {
    for (let i = 0; i < 400 && !lags(); i++) write(1);
    expect(lags()).toBe(true);
  };
  return { network, primary, replica, primaryLink, lags, write, writeUntilDelayed };
}

test.each(['no', 'yes'])('a busy stream is applied every 5 ms until it is idle (cluster-enabled %s)', (isCluster) => {
  const { network, write, lags } = pair(`cluster-enabled ${isCluster}`);
  write(200);
  expect(write(100)).toBeGreaterThanOrEqual(80);
  network.advance(5);
  expect(lags()).toBe(false);
  network.advance(30);
  expect(write(10)).toBe(0);
});

test('a command on the replica sees every write that has arrived, and ends the batching', () => {
  const { primary, replica, write, writeUntilDelayed } = pair();
  writeUntilDelayed();
  for (let i = 0; i < 10; i++) {
    expect(replica.run('GET', 'n')).toBe(primary.run('GET', 'n'));
    expect(write(50)).toBe(0);
  }
});

test('REPLICAOF NO ONE keeps the writes that had not been read', () => {
  const { primary, replica, writeUntilDelayed } = pair();
  writeUntilDelayed();
  replica.run('REPLICAOF', 'NO', 'ONE');
  expect(replica.run('GET', 'n')).toBe(primary.run('GET', 'n'));
});

test('a shutdown by signal keeps the writes that had not been read', () => {
  const { replica, lags, writeUntilDelayed } = pair();
  const { shutdown } = replica.node.server;
  writeUntilDelayed();
  shutdown.signal('SIGTERM');
  expect(() => shutdown.tick()).toThrow('exit with code 0');
  expect(lags()).toBe(false);
});

test('the replica reads before it acknowledges, because a write to a dead primary closes the socket', () => {
  const { primaryLink, lags, writeUntilDelayed } = pair();
  writeUntilDelayed();
  primaryLink.sendAck();
  expect(lags()).toBe(false);
});

test.each(['SUBSCRIBE news', 'MONITOR', 'XREAD BLOCK 0 STREAMS s $', 'CLIENT TRACKING on BCAST', 'PSYNC ? -1'])(
  'nothing is delayed while a client of the replica is in %s',
  (command) => {
    const { replica, write } = pair();
    replica.run(...command.split(' '));
    expect(write(500)).toBe(0);
  },
);

test('WAIT beside a busy stream ends the batching for a minute', () => {
  const { network, primary, write, writeUntilDelayed } = pair();
  writeUntilDelayed();
  primary.run('WAIT', '1', '0');
  network.advance(7);
  expect(primary.take()).toBe(':1\r\n');
  network.advance(58_000);
  expect(write(500)).toBe(0);
  network.advance(2000);
  writeUntilDelayed();
});

test('nothing is delayed under durability quorum, where each reply waits for a replica', () => {
  const { replica, write } = pair('cluster-enabled yes', 'durability quorum');
  expect(write(400)).toBe(0);
  expect(replica.run('DBSIZE')).toBe(':1\r\n');
});

test('large writes are not delayed, because they would fill the socket', () => {
  expect(pair().write(400, ['SET', 'k', 'x'.repeat(20_000)])).toBe(0);
});

test('nothing is delayed while the replica suspects its primary', () => {
  const { primary, replica, write } = pair('cluster-enabled yes', 'cluster-node-timeout 500', 'compat valkey-9');
  primary.node.membership.droppedType = -2;
  primary.node.server.debug.cronPaused = true;
  primary.node.membership.wakeIfLate = () => {};
  write(2000);
  expect(replica.text('CLUSTER', 'NODES')).toContain('fail?');
  expect(write(500)).toBe(0);
});
