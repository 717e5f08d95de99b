/** Nothing that leaves a node shows a write before the in-sync replicas have it. */
import { expect, test, vi } from 'vitest';
import { BUILTIN_MODULES } from '../../../src/modules/builtin.js';
import { LUA_MODULE } from '../../scripting/lua-module.js';
import { ALWAYS, durableCluster, info, text } from './cluster.js';

const MODULES = ['loadmodule redisearch.so', 'loadmodule redistimeseries.so'];
const LONG = "redis.call('SET','b','1') redis.call('PUBLISH','news','early') for i=1,1e7 do end";

function withIndex() {
  const cluster = durableCluster(MODULES, { modules: BUILTIN_MODULES });
  expect(cluster.call(cluster.primary, 'FT.CREATE', 'ix', 'SCHEMA', 't', 'TEXT')).toBe('+OK\r\n');
  return cluster;
}

test('FT.DROPINDEX DD is not acknowledged before the replica of another shard has the deletions', () => {
  const { sim, machines, primary, replica, send, call, until } = withIndex();
  call(primary, 'HSET', 'b', 't', 'x');
  sim.network.cut(primary.name, replica.name);
  const { read } = send(machines[1], ['FT.DROPINDEX', 'ix', 'DD']);
  sim.pass(400);
  expect(read()).toBe('');
  until(() => read() !== '');
  expect([read(), info(primary, 'in_sync_replicas')]).toEqual(['+OK\r\n', '0']);
});

test.each([
  [
    ['HSET', 'b', 't', 'x'],
    ['FT.SEARCH', 'ix', 'x'],
  ],
  [
    ['TS.CREATE', 'b', 'LABELS', 'l', 'v'],
    ['TS.QUERYINDEX', 'l=v'],
  ],
])('the answer of a shard does not show %j before its replica has it', (write, query) => {
  const { sim, machines, primary, replica, send, call, until } = withIndex();
  for (const machine of machines.slice(0, 3)) call(machine, ...query);
  replica.pause(500);
  send(primary, write);
  const { read } = send(machines[1], query);
  sim.pass(400);
  expect(read()).toBe('');
  until(() => read().includes('$1\r\nb\r\n'));
});

test('FT.DROPINDEX DD is not undone by a failover that happens while it runs', () => {
  const { sim, machines, primary, replica, send, call, until } = withIndex();
  call(primary, 'HSET', 'b', 't', 'x');
  sim.network.cut(primary.name, replica.name);
  const { read } = send(machines[1], ['FT.DROPINDEX', 'ix', 'DD']);
  sim.pass(100);
  text(replica, 'CLUSTER', 'FAILOVER', 'FORCE');
  until(() => read() !== '' && primary.node.isReplica, 5000);
  expect([read(), call(replica, 'EXISTS', 'b')]).toEqual(['+OK\r\n', ':0\r\n']);
});

test('a shard without replicas has a change on its disk before it answers', () => {
  const { machines } = durableCluster([...MODULES, ...ALWAYS], { modules: BUILTIN_MODULES, replicasEach: 0 });
  const { disk, node } = machines[0];
  const isOnDisk = () => disk.paths().some((path) => path.endsWith('incr.aof') && disk.inode(path).bytes.length > 0);
  const { responder } = node.engine.moduleInstance('search').shards;
  const request = {
    kind: 'call',
    question: { body: { kind: 'change', args: ['FT.DICTADD', 'd', 'w'] }, readable: null, writes: true },
  };
  const seen = [isOnDisk()];
  machines[0].deliver(machines[0].instance, () => responder.serve('test:', request, () => seen.push(isOnDisk())));
  expect(seen).toEqual([false, true]);
});

test('MIGRATE does not send a value before the replica has it', () => {
  const { sim, primary, replica, send, until } = durableCluster();
  const target = sim.addMachine(7100, []);
  target.boot();
  target.command('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  sim.pass(2500);
  replica.pause(500);
  const { read } = send(primary, ['SET', 'b', '1'], ['MIGRATE', target.address, '7100', 'b', '0', '5000']);
  sim.pass(400);
  expect(text(target, 'DBSIZE')).toBe(':0\r\n');
  until(() => read().length > 5);
  expect(read()).toBe('+OK\r\n+OK\r\n');
  expect(text(target, 'DBSIZE')).toBe(':1\r\n');
});

/** A script that has written and published, and stays suspended until `resume`. */
function suspendedScript() {
  const cluster = durableCluster(['busy-reply-threshold 10']); // echoes are read only from then on
  const { sim, machines, primary, send } = cluster;
  sim.lua = LUA_MODULE;
  const subscribers = machines.slice(0, 2).map((machine) => send(machine, ['SUBSCRIBE', 'news']));
  sim.pass(100);
  const { migration } = primary.node;
  const spy = vi.spyOn(migration, 'resumeExecSoon').mockImplementation(() => {});
  const { client } = send(primary, ['EVAL', `${LONG} redis.call('PUBLISH','news','late')`, '0']);
  sim.pass(100);
  expect([migration.isExecSuspended, client.waiting]).toEqual([true, true]);
  const resume = (): void => {
    spy.mockRestore();
    migration.resumeExecSoon();
  };
  return { ...cluster, resume, heard: () => subscribers.map(({ read }) => /early|late/.test(read())) };
}

test('the messages of a suspended script wait for its writes', () => {
  const { sim, until, resume, heard } = suspendedScript();
  sim.pass(100);
  expect(heard()).toEqual([false, false]);
  resume();
  until(() => !heard().includes(false));
});

test('a script that is suspended when its node steps down publishes nothing', () => {
  const { sim, primary, replica, until, heard } = suspendedScript();
  text(replica, 'CLUSTER', 'FAILOVER', 'FORCE');
  until(() => primary.node.isReplica);
  sim.pass(500);
  expect(heard()).toEqual([false, false]);
});
