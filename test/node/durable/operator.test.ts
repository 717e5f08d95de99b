import { expect, test, vi } from 'vitest';
import { ALWAYS, CONF, durableCluster, idOf, info, text } from './cluster.js';

test('operations that would break the promise are refused with the reason', () => {
  const { sim, machines, primary, replica, call } = durableCluster(['cluster-replica-no-failover yes']);
  const other = idOf(machines[1]);
  call(primary, 'SET', 'b', '1');
  expect(call(primary, 'CLUSTER', 'SETSLOT', '3300', 'MIGRATING', other)).toMatch(/open slot.*compat valkey-9/);
  expect(call(primary, 'CLUSTER', 'DELSLOTS', '3300')).toContain('would be lost');
  expect(call(primary, 'CLUSTER', 'DELSLOTS', '16000')).toContain('only the leader');
  expect(call(primary, 'CLUSTER', 'FORGET', other)).toContain('a shard with slots');
  expect(call(primary, 'CONFIG', 'SET', 'no-appendfsync-on-rewrite', 'yes')).toContain('would lose writes');
  expect(call(replica, 'CONFIG', 'SET', 'replica-read-only', 'no')).toContain('must equal its primary');
  expect(call(primary, 'CONFIG', 'SET', 'durability', 'async')).toContain('immutable');
  primary.kill('test');
  sim.pass(100);
  expect(call(replica, 'CLUSTER', 'REPLICATE', other)).toContain('last complete copy');
  expect(call(replica, 'CLUSTER', 'RESET')).toContain('last complete copy');
});

test('a node joins as a voter and an in-sync replica, and leaves with a new ID', () => {
  const { sim, machines, primary, call, until } = durableCluster();
  const added = sim.addMachine(7006, CONF);
  const counts = () => `${info(primary, 'durability_voters')} ${info(primary, 'in_sync_replicas')}`;
  added.boot();
  call(added, 'CLUSTER', 'MEET', primary.address, '7000');
  until(() => call(added, 'CLUSTER', 'REPLICATE', idOf(primary)) === '+OK\r\n');
  until(() => counts() === '7 2');
  call(primary, 'SET', 'b', '1');
  const id = idOf(added);
  for (const machine of machines) call(machine, 'CLUSTER', 'FORGET', id);
  until(() => counts() === '6 1');
  expect(call(added, 'CLUSTER', 'RESET', 'SOFT')).toBe('+OK\r\n');
  expect(idOf(added)).not.toBe(id);
});

test('a node without the mode cannot join from either side', () => {
  const { sim, primary, call } = durableCluster();
  const plain = sim.addMachine(7006, ['cluster-node-timeout 2000']);
  plain.boot();
  call(plain, 'CLUSTER', 'MEET', primary.address, '7000');
  call(primary, 'CLUSTER', 'MEET', plain.address, '7006');
  sim.pass(6000);
  expect(text(primary, 'CLUSTER', 'INFO')).toContain('cluster_known_nodes:6');
  expect(text(plain, 'CLUSTER', 'INFO')).toContain('cluster_known_nodes:1');
});

test('a slot that two shards take at once is contested until one of them deletes it', () => {
  const { sim, machines, primary, call, until, healed } = durableCluster();
  call(primary, 'CLUSTER', 'DELSLOTS', '0');
  sim.pass(500);
  for (const machine of machines.slice(0, 2)) expect(text(machine, 'CLUSTER', 'ADDSLOTS', '0')).toBe('+OK\r\n');
  until(() => info(primary, 'durability_state') === 'slots-contested');
  expect(call(primary, 'GET', 'b')).toMatch(/^-CLUSTERDOWN/);
  call(primary, 'CLUSTER', 'DELSLOTS', '0');
  healed();
});

test('a shard that meets a newer claim keeps its keys until CLUSTER DELSLOTS gives up the contested slot', () => {
  const { sim, primary, call, until } = durableCluster([], { primaries: 1, replicasEach: 1 });
  const rival = sim.addMachine(7006, CONF);
  rival.boot();
  for (const slot of ['3300', '3301']) call(rival, 'CLUSTER', 'ADDSLOTS', slot);
  for (const key of ['b', 'f']) call(primary, 'SET', key, '1');
  call(rival, 'CLUSTER', 'MEET', primary.address, '7000');
  until(() => info(primary, 'durability_state') === 'slots-contested');
  sim.pass(1000);
  expect(text(primary, 'CLUSTER', 'EXPLAIN')).toContain('CLUSTER DELSLOTS on this node');
  expect(call(primary, 'DBSIZE')).toBe(':2\r\n');
  expect(call(primary, 'CLUSTER', 'DELSLOTS', '3168')).toContain('would be lost');
  expect(call(primary, 'CLUSTER', 'DELSLOTS', '3300', '3301')).toBe('+OK\r\n');
  until(() => call(primary, 'GET', 'f') === '$1\r\n1\r\n');
  expect(call(primary, 'DBSIZE')).toBe(':1\r\n');
});

/** Moves the slot of `b` from the first shard to the second, while the machine with this index is down. */
function missMigration(index: number) {
  const cluster = durableCluster([...ALWAYS, 'compat valkey-9']);
  const { sim, machines, primary, call, until } = cluster;
  const [absent, target] = [machines[index], machines[1]];
  for (const key of ['b', 'f']) call(primary, 'SET', key, 'old');
  absent.kill('test');
  until(() => info(machines[index - 3], 'in_sync_replicas') === '0');
  call(primary, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '3300', '3300', 'NODE', idOf(target));
  until(() => call(target, 'SET', 'b', 'new') === '+OK\r\n');
  sim.pass(500);
  absent.boot();
  expect(text(absent, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK/);
  return { ...cluster, absent, target };
}

test('TAKEOVER on a replica that missed an export leaves the slot to its new owner', () => {
  const { absent, target, primary, call, healed } = missMigration(3);
  healed();
  expect(call(absent, 'GET', 'f')).toBe('$3\r\nold\r\n');
  expect(call(absent, 'GET', 'b')).toMatch(/^-MOVED 3300 .*:7001/);
  expect(call(target, 'GET', 'b')).toBe('$3\r\nnew\r\n');
  for (const machine of [absent, primary]) expect(call(machine, 'DBSIZE')).toBe(':1\r\n');
});

test('TAKEOVER on a replica that missed an import leaves the slot free for CLUSTER ADDSLOTS', () => {
  const { absent, primary, call, until, healed } = missMigration(4);
  until(() => text(primary, 'CLUSTER', 'EXPLAIN').includes('unassigned slots: 1'));
  expect(call(absent, 'CLUSTER', 'ADDSLOTS', '3300')).toBe('+OK\r\n');
  healed();
  expect(call(absent, 'GET', 'b')).toBe('$-1\r\n');
});

test.each([
  ['appendfsync', 'no'],
  ['appendonly', 'no'],
])('after CONFIG SET %s %s, a crashed node does not vouch for its files', (...setting) => {
  const { sim, primary, replica, call } = durableCluster(ALWAYS);
  call(primary, 'CONFIG', 'SET', ...setting);
  replica.kill('test');
  expect(call(primary, 'SET', 'b', '1')).toBe('+OK\r\n');
  primary.losePower();
  primary.boot();
  sim.pass(5000);
  expect(text(primary, 'CLUSTER', 'EXPLAIN')).toContain('no copy with every acknowledged write is left');
});

test('a published message waits for the round, on this node and on the bus', () => {
  const { sim, machines, primary, replica, send, until } = durableCluster();
  const subscribers = machines.slice(0, 2).map((machine) => send(machine, ['SUBSCRIBE', 'news']));
  sim.pass(100);
  replica.pause(500);
  send(primary, ['PUBLISH', 'news', 'hello']);
  sim.pass(400);
  for (const { read } of subscribers) expect(read()).not.toContain('hello');
  until(() => subscribers.every(({ read }) => read().includes('hello')));
});

test('the keys that CLUSTER RESET has deleted do not return from the AOF', () => {
  const { primary, replica, call, until } = durableCluster(ALWAYS, { primaries: 1, replicasEach: 2 });
  const serves = () => until(() => text(replica, 'CLUSTER', 'INFO').includes('cluster_state:ok'));
  call(primary, 'SET', 'b', 'old');
  call(replica, 'CLUSTER', 'RESET');
  call(replica, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  serves();
  expect(call(replica, 'APPEND', 'b', 'new')).toBe(':3\r\n');
  replica.losePower();
  replica.boot();
  serves();
  expect(call(replica, 'GET', 'b')).toBe('$3\r\nnew\r\n');
});

test('a replica that is reset during a slot import can load its AOF', () => {
  const { machines, primary, call, until } = durableCluster([...ALWAYS, 'compat valkey-9']);
  const [target, follower] = [machines[1], machines[4]];
  for (let i = 0; i < 20; i++) call(primary, 'SET', `{b}${i}`, '1');
  call(primary, 'CONFIG', 'SET', 'rdb-key-save-delay', '200000');
  call(primary, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', '3300', '3300', 'NODE', idOf(target));
  until(() => follower.node.engine.size > 0);
  call(follower, 'CLUSTER', 'RESET');
  follower.kill('test');
  follower.boot();
  expect(text(follower, 'DBSIZE')).toBe(':0\r\n');
});

test('an empty node can take over a shard that has lost all its nodes', () => {
  const { sim, machines, primary, replica, call, until } = durableCluster();
  const lostId = idOf(primary);
  for (const machine of [primary, replica]) machine.kill('test');
  sim.pass(6000);
  const added = sim.addMachine(7006, CONF);
  added.boot();
  call(added, 'CLUSTER', 'MEET', machines[1].address, '7001');
  sim.pass(10_000);
  expect(call(added, 'CLUSTER', 'REPLICATE', lostId)).toBe('+OK\r\n');
  expect(call(added, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK/);
  until(() => [added, machines[1]].every((machine) => text(machine, 'CLUSTER', 'INFO').includes('cluster_state:ok')));
  expect(call(added, 'SET', 'b', '1')).toBe('+OK\r\n');
});

test('two nodes that take over one shard in the same term end with one leader', () => {
  const { sim, machines, primary, call, until } = durableCluster(['cluster-replica-no-failover yes'], {
    replicasEach: 2,
  });
  const rivals = [machines[3], machines[6]];
  primary.kill('test');
  for (const machine of rivals) {
    const random = vi.spyOn(machine.node.membership.cluster.state, 'random').mockReturnValue(0);
    expect(text(machine, 'CLUSTER', 'FAILOVER', 'TAKEOVER')).toMatch(/^\+OK/);
    random.mockRestore();
  }
  const [first, second] = rivals.map(({ node }) => node.membership.cluster.view.durable.own.record.term);
  expect(first).toBe(second);
  sim.pass(5000);
  const leaders = rivals.filter(({ node }) => !node.isReplica);
  expect(leaders).toHaveLength(1);
  until(() => info(leaders[0], 'in_sync_replicas') === '1');
  expect(call(leaders[0], 'SET', 'b', '1')).toBe('+OK\r\n');
});
