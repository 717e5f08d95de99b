import { describe, expect, test, vi } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { ALWAYS, durableCluster, idOf, info, text } from './cluster.js';

const ONE = '$1\r\n1\r\n';

test('replies to reads and writes wait for the replica, and other replies do not', () => {
  const { sim, primary, replica, send, until } = durableCluster();
  replica.pause(700);
  const [write, read] = [send(primary, ['SET', 'b', '1'], ['PING'], ['QUIT']), send(primary, ['GET', 'b'])];
  sim.pass(600);
  expect([write.read(), read.read(), text(primary, 'PING')]).toEqual(['', '', '+PONG\r\n']);
  expect(info(primary, 'durability_state')).toBe('awaiting-replica');
  until(() => write.client.gone);
  expect([write.read(), read.read()]).toEqual(['+OK\r\n+PONG\r\n+OK\r\n', ONE]);
});

test('CLUSTER EXPLAIN counts the voters of the shard on a node in a minority', () => {
  const { machines, replica, until } = durableCluster();
  for (const machine of machines.slice(1)) if (machine !== replica) machine.kill('test');
  until(() => text(replica, 'CLUSTER', 'INFO').includes('cluster_state:fail'));
  until(() => text(replica, 'CLUSTER', 'EXPLAIN').includes("reaches 2 of its shard's 6 voters, and the quorum is 4"));
});

test('a silent replica is removed, and is not elected with old data', () => {
  const { sim, primary, replica, call } = durableCluster();
  replica.pause(3000);
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
  expect(info(primary, 'in_sync_replicas')).toBe('0');
  primary.kill('test');
  sim.pass(10_000);
  expect(info(replica, 'durability_state')).toBe('no-leader');
  expect(text(replica, 'CLUSTER', 'FAILOVER', 'FORCE')).toContain('not in the in-sync set');
  expect(call(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK acknowledged writes .* are lost/);
  expect(call(replica, 'SET', 'b', '2')).toBe('+OK\r\n');
});

test('a write that CLIENT PAUSE holds on the replica is acknowledged only once that replica cannot be elected', () => {
  const { sim, primary, replica, call } = durableCluster();
  call(replica, 'CLIENT', 'PAUSE', '60000', 'WRITE');
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
  sim.pass(5000);
  expect(info(primary, 'in_sync_replicas')).toBe('0');
  primary.kill('test');
  sim.pass(10_000);
  expect(info(replica, 'durability_state')).toBe('no-leader');
});

test('a replica that is elected during CLIENT PAUSE has every acknowledged write', () => {
  const { sim, primary, replica, call, send, until } = durableCluster();
  call(primary, 'SET', 'b', '1');
  call(replica, 'CLIENT', 'PAUSE', '60000', 'WRITE');
  const held = send(primary, ['SET', 'b', '2']);
  sim.pass(300);
  expect(held.read()).toBe('');
  primary.kill('test');
  until(() => info(replica, 'role') === 'master' && info(replica, 'durability_state') === 'serving');
  expect(call(replica, 'GET', 'b')).toBe(ONE);
});

test('a primary that restarts empty serves nothing, and gets the data back', () => {
  const { primary, replica, call, healed } = durableCluster();
  call(primary, 'SET', 'b', '1');
  primary.kill('test');
  primary.boot();
  for (const args of [['GET', 'b'], ['DBSIZE'], ['FLUSHALL']]) expect(call(primary, ...args)).toMatch(/^-CLUSTERDOWN/);
  healed();
  expect([call(replica, 'GET', 'b'), call(primary, 'DBSIZE')]).toEqual([ONE, ':1\r\n']);
});

test('one shard with two replicas elects although no primary can report the failure', () => {
  const { machines, primary, call, until } = durableCluster([], { primaries: 1, replicasEach: 2 });
  call(primary, 'SET', 'b', '1');
  primary.kill('test');
  until(() => machines.slice(1).some((machine) => call(machine, 'GET', 'b') === ONE));
});

/** Elects the replica. The primary keeps its replication link, and hears nothing on the cluster bus. */
function electUnnoticed() {
  const cluster = durableCluster(ALWAYS, { primaries: 1, replicasEach: 2 });
  const { sim, primary, replica, until } = cluster;
  vi.spyOn(primary.node.membership, 'step').mockReturnValue([]);
  const voter = cluster.machines[2];
  sim.watchers.push({
    logged: (_machine, _level, line) => line.startsWith('Election won') && sim.network.cut(replica.name, voter.name),
  });
  replica.command('CLUSTER', 'FAILOVER', 'FORCE');
  until(() => replica.node.durable.state.leadership !== null);
  return cluster;
}

test('the winner of an election stops confirming the old leader before it is promoted', () => {
  const { sim, primary, replica, send } = electUnnoticed();
  const write = send(primary, ['SET', 'b', '1']);
  sim.pass(300);
  expect([info(replica, 'master_link_status'), text(replica, 'DBSIZE')]).toEqual(['up', ':1\r\n']);
  expect(write.read()).toBe('');
});

test('a leader without a majority closes the connections that wait', () => {
  const { machines, primary, send, until } = durableCluster();
  for (const machine of machines.slice(3)) machine.pause(60_000);
  const write = send(primary, ['SET', 'b', '1']);
  until(() => write.client.gone);
  expect(write.read()).toBe('');
});

test.each([
  ['a power failure with appendfsync always', ALWAYS, (machine) => machine.losePower(), true],
  ['SHUTDOWN SAVE', [], (machine) => machine.command('SHUTDOWN', 'SAVE', 'NOW'), true],
  ['SHUTDOWN with an AOF', ['appendonly yes'], (machine) => machine.command('SHUTDOWN', 'NOW'), true],
  ['a kill with appendfsync everysec', ['appendonly yes'], (machine) => machine.kill('test'), false],
])('after %s on all nodes, a shard serves only proven data', (_, lines, stop, serves) => {
  const { sim, machines, primary, call } = durableCluster(lines);
  call(primary, 'SET', 'b', '1');
  sim.pass(50);
  for (const machine of machines) stop(machine);
  for (const machine of machines) machine.boot();
  sim.pass(5000);
  expect(call(primary, 'GET', 'b')).toMatch(serves ? ONE : '-CLUSTERDOWN');
});

test('a manual failover redirects the commands that arrive during it', () => {
  const { sim, primary, replica, send, healed } = durableCluster();
  expect(text(replica, 'CLUSTER', 'FAILOVER')).toBe('+OK\r\n');
  const clients = Array.from({ length: 150 }, (_, i) => {
    sim.pass(2);
    return send(primary, i % 2 ? ['INCR', 'b'] : ['STRLEN', 'b']);
  });
  sim.pass(1000);
  healed();
  expect(info(replica, 'role')).toBe('master');
  for (const { read } of clients) expect(read()).toMatch(/^:|^-MOVED/);
});

test('min-replicas-to-write never acknowledges a write with fewer copies', () => {
  const { primary, replica, send, call, until } = durableCluster(['min-replicas-to-write 1']);
  replica.pause(60_000);
  const write = send(primary, ['SET', 'b', '1']);
  until(() => write.client.gone);
  expect(write.read()).toBe('');
  expect(call(primary, 'SET', 'b', '2')).toMatch(/^-NOREPLICAS/);
});

test.each(['valkey-9', 'redis-8'])('a slot moves by atomic migration under %s', (profile) => {
  const { sim, machines, primary, call, until } = durableCluster([`compat ${profile}`]);
  const target = machines[1];
  call(primary, 'SET', 'b', '1');
  sim.pass(2000);
  if (profile === 'redis-8') call(target, 'CLUSTER', 'MIGRATION', 'IMPORT', '3300', '3300');
  else call(primary, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '3300', '3300', 'NODE', idOf(target));
  until(() => call(target, 'GET', 'b') === ONE);
  expect(call(primary, 'DBSIZE')).toBe(':0\r\n');
  target.kill('test');
  until(() => call(machines[4], 'GET', 'b') === ONE);
});

describe.each(['valkey-9', 'redis-8'])('a source under %s', (profile) => {
  /** Strikes the target once the source has offered the slot, and sends a GET that the source holds. */
  function strikeInHandoff(fault) {
    const { sim, machines, primary, call, send, until } = durableCluster([
      `compat ${profile}`,
      'cluster-require-full-coverage no',
    ]);
    const target = machines[1];
    call(primary, 'SET', 'b', '1');
    sim.pass(2000);
    const strike = vi.fn(() => fault(target, sim));
    const hasOffered = () => primary.node.durable.state.transfers.length > 0;
    sim.watchers.push({ ran: () => strike.mock.calls.length === 0 && hasOffered() && strike() });
    if (profile === 'redis-8') send(target, ['CLUSTER', 'MIGRATION', 'IMPORT', '3300', '3300']);
    else send(primary, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '3300', '3300', 'NODE', idOf(target)]);
    until(() => strike.mock.calls.length > 0);
    const { read } = send(primary, ['GET', 'b']);
    expect(read()).toBe('');
    return { sim, primary, target, read, until };
  }

  test('cancels a handoff after a second if its target dies', () => {
    const { read, until } = strikeInHandoff((target) => target.kill('test'));
    until(() => read() === ONE, 1500);
  });

  test('cancels a handoff after five seconds if its target falls silent', () => {
    const { read, until } = strikeInHandoff((target) => target.pause(60_000));
    until(() => read() === ONE, 5500);
  });

  test('names the cancellation as the reason on the target', () => {
    const { sim, target, read, until } = strikeInHandoff((target, { network, machines }) => {
      for (const other of machines) {
        other.command('CONFIG', 'SET', 'cluster-node-timeout', '20000');
        network.cut(target.name, other.name);
      }
    });
    until(() => read() === ONE);
    for (const other of sim.machines) sim.network.heal(target.name, other.name);
    const job = () => target.node.clusterApi.migrations.records()[0];
    until(() => job().message !== '');
    expect(job().message).toContain('The handoff was cancelled');
  });

  test('completes a handoff whose messages are only delayed', () => {
    const { sim, primary, target, read, until } = strikeInHandoff((target, { network, machines }) =>
      network.cut(machines[0].name, target.name),
    );
    sim.pass(1500);
    expect(read()).toBe('');
    sim.network.heal(primary.name, target.name);
    until(() => read().startsWith('-MOVED'));
  });
});

test('a shard with a majority of all nodes serves while the other of two primaries cannot be replaced', () => {
  const { sim, machines, primary, call } = durableCluster(['cluster-require-full-coverage no'], { primaries: 2 });
  for (const machine of [machines[1], machines[3]]) machine.kill('test');
  machines[3].boot();
  sim.pass(6000);
  expect(info(machines[3], 'durability_state')).toBe('no-leader');
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
});

test('a replica that is promoted before it has followed its primary expires keys and starts a new history', () => {
  const { sim, primary, replica, call, until } = durableCluster(['save 3600 1']);
  call(primary, 'SET', 'b', '1', 'PX', '20000');
  const oldHistory = info(primary, 'master_replid');
  // The replica loses its primary's address when a node with another ID answers there.
  primary.kill('test');
  for (const path of primary.disk.paths()) primary.disk.remove(path);
  primary.boot();
  until(() => text(replica, 'CLUSTER', 'NODES').includes('noaddr'));
  replica.command('SHUTDOWN');
  until(() => replica.node === null);
  replica.boot();
  expect(replica.node.isReplica).toBe(true);
  until(() => !replica.node.isReplica);
  expect(call(replica, 'GET', 'b')).toBe(ONE);
  sim.pass(20_000);
  expect(call(replica, 'DBSIZE')).toBe(':0\r\n');
  expect(info(replica, 'master_replid2')).toBe(oldHistory);
});

describe('a replica that still rewrites its AOF after a full sync', () => {
  const REFUSAL = 'this node has not rewritten its AOF since its full sync';
  const isRewriting = (machine) => text(machine, 'INFO', 'persistence').includes('aof_rewrite_in_progress:1');

  /** Moves the replica of the first shard to the second, which has the key `c`. */
  function resynced() {
    const cluster = durableCluster([...ALWAYS, 'compat redis-8']);
    const { machines, replica, call, until } = cluster;
    call(machines[1], 'SET', 'c', 'old');
    text(replica, 'CONFIG', 'SET', 'rdb-key-save-delay', '1000000');
    until(() => text(replica, 'CLUSTER', 'REPLICATE', idOf(machines[1])) === '+OK\r\n');
    until(() => info(replica, 'master_link_status') === 'up' && isRewriting(replica));
    return cluster;
  }

  test('takes over only once a crash would keep its data', () => {
    const { machines, replica, call, until } = resynced();
    for (const machine of [machines[1], machines[4]]) machine.kill('a fault');
    expect(text(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toContain(REFUSAL);
    until(() => !isRewriting(replica));
    expect(text(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK/);
    until(() => call(replica, 'SET', 'c', 'new') === '+OK\r\n');
    replica.kill('a fault');
    replica.boot();
    until(() => call(replica, 'GET', 'c') === '$3\r\nnew\r\n');
  });

  test('starts that rewrite for a takeover if the sync broke off during the load, and survives a full disk', () => {
    const { sim, machines, replica, call, until } = durableCluster([...ALWAYS, 'repl-diskless-load swapdb']);
    for (let i = 0; i < 6; i++) call(machines[1], 'SET', `{c}${i}`, 'x'.repeat(70_000));
    text(machines[1], 'CONFIG', 'SET', 'rdb-key-save-delay', '500000', 'rdbcompression', 'no');
    until(() => text(replica, 'CLUSTER', 'REPLICATE', idOf(machines[1])) === '+OK\r\n');
    until(() => text(replica, 'INFO', 'persistence').includes('aof_enabled:0'));
    for (const machine of [machines[1], machines[4]]) machine.kill('a fault');
    sim.pass(3000);
    const fullDisk = vi.spyOn(replica.instance, 'ioStep').mockImplementation((_, path) => {
      if (/aof/.test(path)) throw new FileError('ENOSPC', 'No space left on device');
    });
    expect(text(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toContain(REFUSAL);
    sim.pass(12_000);
    expect(sim.running.includes(replica)).toBe(true);
    fullDisk.mockRestore();
    until(() => text(replica, 'CLUSTER', 'FAILOVER', 'TAKEOVER').startsWith('+OK'));
  });

  test('starts no shard after a reset until the rewrite has ended', () => {
    const { replica, call, until } = resynced();
    expect(call(replica, 'CLUSTER', 'RESET')).toBe('+OK\r\n');
    expect(text(replica, 'CLUSTER', 'ADDSLOTS', '1')).toContain(REFUSAL);
    until(() => text(replica, 'CLUSTER', 'ADDSLOTS', '1') === '+OK\r\n');
    expect(isRewriting(replica)).toBe(false);
  });
});
