/** The states of a node in which it refuses a command that a script calls. The errors are those of Redis 7.0.15. */
import { expect, test } from 'vitest';
import { follow, pair, standaloneNodes } from '../support/replication.js';
import { TestNetwork } from '../support/test-network.js';
import { TestNode } from '../support/test-node.js';

test('a script cannot write on a replica', () => {
  const { replica } = pair();
  expect(replica.run('EVAL', "return redis.call('set', 'k', 'w')", '0')).toMatch(/^-READONLY /);
});

test('a script with allow-stale runs on a stale replica, but cannot read keys', () => {
  const [primary, replica] = standaloneNodes(2, 'replica-serve-stale-data no').nodes;
  primary.isUp = false;
  follow(replica, primary);
  const call = (args) => replica.run('EVAL', `#!lua flags=no-writes,allow-stale\nreturn redis.call(${args})`, '0');
  expect(call("'get', 'k'")).toMatch(/^-ERR Can not execute the command on a stale replica/);
  expect(call("'echo', 'a'")).toBe('$1\r\na\r\n');
});

test('above maxmemory, a script is refused its first write but not a later one', () => {
  const client = new TestNode('maxmemory 1').connect();
  const set = "return redis.call('set', 'k', 'v')";
  expect(client.run('EVAL', set, '0')).toMatch(/^-OOM /);
  expect(client.run('EVAL', `redis.call('del', 'k') ${set}`, '0')).toBe('+OK\r\n');
});

test('a script with a shebang needs allow-cross-slot-keys to use two slots', () => {
  const network = new TestNetwork(1, 1);
  const [node] = network.nodes;
  node.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  network.advance(3000);
  const run = (flags) => node.run('EVAL', `#!lua${flags}\nredis.call('get', 'a') return redis.call('get', 'b')`, '0');
  expect(run('')).toMatch(/^-ERR Script attempted to access keys that do not hash to the same slot/);
  expect(run(' flags=allow-cross-slot-keys')).toBe('$-1\r\n');
});
