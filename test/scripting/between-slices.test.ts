/** What can change while a script is suspended: the table in src/node/migration/suspended-exec.ts. */
import { describe, expect, test } from 'vitest';
import { keySlot } from '../../src/slots/key-slot.js';
import { TestNetwork } from '../support/test-network.js';
import { TestNode } from '../support/test-node.js';

const SLOT = String(keySlot(Buffer.from('b'), 0, 1));
const LOOP = 'for i=1,2e6 do end';
const BOTH = `redis.call('DECR','{b}1') ${LOOP} return redis.call('INCR','{b}2')`;
const LATE = `${LOOP} return redis.call('INCR','{b}2')`;
const WRITER = "#!lua\nreturn redis.call('INCR','{b}3')";
const LIBRARY = `#!lua name=lib\nredis.register_function('both', function() ${BOTH} end)`;

/** Sends the commands, of which the last one is suspended. `finish` returns its reply. */
function suspend(server, commands: string[][]) {
  const client = server.connect();
  server.host.clockReadMicros = 5000;
  const replies = commands.map((args) => client.run(...args));
  expect([replies.at(-1), server.node.migration.isExecSuspended]).toEqual(['', true]);
  return (): string => {
    server.host.clockReadMicros = 0;
    server.host.finishIteration();
    server.host.advance(5);
    return client.take();
  };
}

/** Two primaries. The first has all slots but one. */
function twoPrimaries(...conf: string[]) {
  const network = new TestNetwork(2, 1, ...conf);
  const [server, other] = network.nodes;
  server.run('CLUSTER', 'ADDSLOTSRANGE', '1', '16383');
  other.run('CLUSTER', 'ADDSLOTS', '0');
  server.run('CLUSTER', 'MEET', '127.0.0.1', String(other.port));
  network.advance(2500);
  const { membership } = server.node;
  const otherId = other.node.membership.cluster.myId;
  return { server, otherId, membership, state: membership.cluster.view };
}

const STEPS: [string, string[][], string][] = [
  ['a script', [['EVAL', BOTH, '1', 'b']], ':1\r\n'],
  [
    'a function',
    [
      ['FUNCTION', 'LOAD', LIBRARY],
      ['FCALL', 'both', '1', 'b'],
    ],
    ':1\r\n',
  ],
  [
    'a transaction with two scripts',
    [['MULTI'], ['DECR', '{b}1'], ['EVAL', LATE, '1', 'b'], ['EVAL', WRITER, '1', 'b'], ['EXEC']],
    '*3\r\n:-1\r\n:1\r\n:1\r\n',
  ],
];

describe.each(STEPS)('%s runs to its end', (_, commands, reply) => {
  test('and all its slices count in the slow log, INFO and CLUSTER SLOT-STATS', () => {
    const { server } = twoPrimaries('compat valkey-9', 'cluster-slot-stats-enabled yes');
    expect(suspend(server, commands)()).toBe(reply);
    const name = commands.at(-1)[0].toLowerCase();
    const [, micros] = new RegExp(`cmdstat_${name}:calls=1,usec=(\\d+)`).exec(server.run('INFO', 'commandstats'));
    expect(Number(micros)).toBeGreaterThan(10_000); // The virtual clock advances in the first slice only.
    expect(server.run('SLOWLOG', 'GET')).toMatch(/EVAL|FCALL/);
    const stats = () => server.run('CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', SLOT, SLOT).split('network-bytes-in');
    const [cpu, bytes] = stats();
    expect(cpu).toContain(`cpu-usec\r\n:${micros}\r\n`);
    for (const args of [['FLUSHALL'], ['CONFIG', 'RESETSTAT'], ...commands]) server.run(...args);
    expect(bytes).toBe(stats()[1]);
  });

  test('when the cluster goes down, and the next script is refused', () => {
    const { server, membership } = twoPrimaries();
    const finish = suspend(server, commands);
    membership.adminCommand({ name: 'DELSLOTS', slots: [0] });
    expect(membership.cluster.health.state).toBe('fail');
    expect(finish()).toBe(reply);
    expect(server.run('EVAL', BOTH, '0')).toContain('the cluster is down');
  });

  test('when its slot is opened', () => {
    const { server, state, otherId } = twoPrimaries();
    const finish = suspend(server, commands);
    state.moves.migrate(Number(SLOT), otherId);
    expect(finish()).toBe(reply);
  });

  test('before its slot is lost', () => {
    const { server, state, otherId } = twoPrimaries();
    const finish = suspend(server, commands);
    state.slots.assign(Number(SLOT), otherId);
    server.node.slotsLost([Number(SLOT)]);
    expect(finish()).toBe(reply);
  });

  test('when the last good replica leaves', () => {
    const network = new TestNetwork(2, 1, 'cluster-enabled no', 'repl-diskless-sync-delay 0');
    const [server, replica] = network.nodes;
    replica.run('REPLICAOF', '127.0.0.1', String(server.port));
    network.advance(2500);
    server.run('CONFIG', 'SET', 'min-replicas-to-write', '1');
    const finish = suspend(server, commands);
    for (const client of server.node.clients.all.values()) if (client.isReplica) server.node.gone(client);
    expect(finish()).toBe(reply);
    expect(server.run('EVAL', BOTH, '0')).toContain('NOREPLICAS');
  });

  test('when the disk fails', () => {
    const server = new TestNode('appendonly yes');
    const finish = suspend(server, commands);
    Object.defineProperty(server.node.storage.aof, 'error', { value: 'No space left on device' });
    expect(finish()).toBe(reply);
    expect(server.connect().run('EVAL', BOTH, '0')).toContain('MISCONF');
  });
});

test('a script in the debugger runs to its end when the cluster goes down', () => {
  for (const mode of ['SYNC', 'YES']) {
    const { server, membership } = twoPrimaries();
    const client = server.connect();
    client.run('SCRIPT', 'DEBUG', mode);
    client.run('EVAL', "redis.call('DECR','{b}1')\nreturn redis.call('INCR','{b}2')", '1', 'b');
    membership.adminCommand({ name: 'DELSLOTS', slots: [0] });
    server.host.advance(5);
    const reply = client.run('continue');
    server.host.advance(5);
    expect(reply + client.take()).toMatch(/:1\r\n$/);
  }
});

test('a script on a replica runs to its end when the link to the primary breaks', () => {
  const network = new TestNetwork(2, 1, 'cluster-enabled no', 'repl-diskless-sync-delay 0');
  const [primary, server] = network.nodes;
  server.run('REPLICAOF', '127.0.0.1', String(primary.port));
  network.advance(2500);
  server.run('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
  const finish = suspend(server, [['EVAL', `${LOOP} return redis.call('EXISTS','b')`, '0']]);
  server.node.replication.primaryLink.onProtocolError('test');
  expect(server.node.replication.isConnected).toBe(false);
  expect(finish()).toBe(':0\r\n');
});

test('a failover does not abort a script whose transaction writes', () => {
  const server = new TestNode();
  const finish = suspend(server, [['MULTI'], ['DECR', 'a'], ['EVAL', LATE, '0'], ['EXEC']]);
  server.host.clockReadMicros = 600_000;
  server.node.writesPaused(1e12);
  expect(finish()).toBe('*2\r\n:-1\r\n:1\r\n');
});

test('no client is redirected for a key of an open slot that a transaction deletes and creates again', () => {
  const { server, otherId } = twoPrimaries();
  server.run('SET', 'b', 'old');
  server.run('CLUSTER', 'SETSLOT', SLOT, 'MIGRATING', otherId);
  const finish = suspend(server, [['MULTI'], ['DEL', 'b'], ['EVAL', LOOP, '0'], ['SET', 'b', 'new'], ['EXEC']]);
  const early = server.run('GET', 'b');
  finish();
  expect(early + server.take()).toBe('$3\r\nnew\r\n');
});

test('commands that change ACL rules, the memory limit or the pause wait', () => {
  const server = new TestNode();
  const finish = suspend(server, STEPS[2][1]);
  const commands = ['ACL SETUSER default -incr', 'CONFIG SET maxmemory 1', 'CLIENT PAUSE 100000 WRITE'];
  expect(commands.map((command) => server.connect().run(...command.split(' ')))).toEqual(['', '', '']);
  expect(finish()).toBe(STEPS[2][2]);
});
