/**
 * Tests how a blocked client is released by CLIENT UNBLOCK, slot loss, a role change or a disconnect, and how INFO,
 * CLIENT LIST, the slow log and the latency monitor report blocking. Expected values come from Redis 7.0.15.
 */
import { describe, expect, test } from 'vitest';
import { TestNetwork } from '../../support/test-network.js';
import { TestNode, type TestConnection } from '../../support/test-node.js';

const UNBLOCKED = '-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)\r\n';

function field(client: TestConnection, section: string, name: string): string {
  const line = client
    .run('INFO', section)
    .split('\r\n')
    .find((each) => each.startsWith(`${name}:`));
  return line?.slice(name.length + 1) ?? '';
}

function flagsOf(client: TestConnection, id: number): string {
  return /flags=(\S+)/.exec(client.run('CLIENT', 'LIST', 'ID', String(id)))?.[1] ?? '';
}

function blocked(...request: readonly string[]) {
  const server = new TestNode('save ""');
  const [waiter, other] = [server.connect(), server.connect()];
  expect(waiter.run(...request)).toBe('');
  const id = waiter.client?.id ?? 0;
  return { server, waiter, other, id };
}

describe('CLIENT UNBLOCK', () => {
  test.each<[string, readonly string[], string]>([
    ['with a timeout reply by default', [], '*-1\r\n'],
    ['with a timeout reply when TIMEOUT is given', ['TIMEOUT'], '*-1\r\n'],
    ['with an error reply when ERROR is given', ['error'], '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n'],
  ])('unblocks a client %s', (_, how, expected) => {
    const { waiter, other, id } = blocked('BLPOP', 'k', '0');
    expect(other.run('CLIENT', 'UNBLOCK', String(id), ...how)).toBe(':1\r\n');
    expect(waiter.take()).toBe(expected);
    expect(other.run('CLIENT', 'UNBLOCK', String(id))).toBe(':0\r\n');
    expect(other.run('RPUSH', 'k', 'a')).toBe(':1\r\n');
    expect(waiter.run('LLEN', 'k')).toBe(':1\r\n');
    expect(field(other, 'commandstats', 'cmdstat_blpop')).toMatch(/^calls=1,.*failed_calls=1$/);
  });

  test('does not release a paused client', () => {
    const server = new TestNode('save ""');
    const [waiter, other] = [server.connect(), server.connect()];
    other.run('CLIENT', 'PAUSE', '1000', 'WRITE');
    expect(waiter.run('RPUSH', 'k', 'a')).toBe('');
    expect(other.run('CLIENT', 'UNBLOCK', String(waiter.client?.id))).toBe(':0\r\n');
    server.advance(1200);
    expect(waiter.take()).toBe(':1\r\n');
  });

  test('commands sent while blocked run after the unblock', () => {
    const { waiter, other, id } = blocked('BLPOP', 'k', '0');
    expect(waiter.run('PING')).toBe('');
    other.run('CLIENT', 'UNBLOCK', String(id));
    expect(waiter.take()).toBe('*-1\r\n+PONG\r\n');
  });
});

describe('timeouts of blocking commands', () => {
  test.each<[string, number]>([
    ['0.001', 1],
    ['1e-9', 1],
    ['0x.1p-4', 4],
    ['0.25', 250],
    ['1.0000001', 1001],
  ])('a timeout of %s seconds expires after %i ms', (timeout, ms) => {
    const { server, waiter } = blocked('BLPOP', 'k', timeout);
    server.advance(ms - 0.5);
    expect(waiter.take()).toBe('');
    server.advance(1);
    expect(waiter.take()).toBe('*-1\r\n');
  });

  test('a timeout above the setTimeout limit is split across several timers', () => {
    const server = new TestNode('save ""');
    const timers: { ms: number; run: () => void }[] = [];
    server.host.after = (ms, run) => {
      timers.push({ ms, run });
      return { cancel: () => {} };
    };
    const waiter = server.connect();
    waiter.run('BLPOP', 'k', '3000000'); // 35 days
    server.host.nowMs = 2 ** 31 - 1;
    timers[0]?.run();
    server.host.finishIteration();
    expect(timers.map(({ ms }) => ms)).toEqual([2 ** 31 - 1, 3e9 - (2 ** 31 - 1)]);
    expect(waiter.take()).toBe('');
  });

  test('the timer of a served command does not time out the next blocking command', () => {
    const { server, waiter, other } = blocked('BLPOP', 'k', '0.1');
    other.run('RPUSH', 'k', 'a');
    expect(waiter.take()).toBe('*2\r\n$1\r\nk\r\n$1\r\na\r\n');
    expect(waiter.run('BLPOP', 'k', '0')).toBe('');
    server.advance(1000);
    expect(waiter.take()).toBe('');
  });
});

describe('statistics for blocked clients', () => {
  test('INFO counts blocked clients and clients with a timeout', () => {
    const { waiter, other } = blocked('BLPOP', 'k', '10');
    expect(field(other, 'clients', 'blocked_clients')).toBe('1');
    expect(field(other, 'clients', 'clients_in_timeout_table')).toBe('1');
    waiter.close();
    expect(other.run('PING')).toBe('+PONG\r\n');
    expect(field(other, 'clients', 'blocked_clients')).toBe('0');
    expect(field(other, 'clients', 'clients_in_timeout_table')).toBe('0');
  });

  test('CLIENT LIST shows the b flag, and CLIENT KILL closes a blocked client', () => {
    const { waiter, other, id } = blocked('BZPOPMIN', 'k', '0');
    expect(flagsOf(other, id)).toBe('b');
    expect(other.run('CLIENT', 'KILL', 'ID', String(id))).toBe(':1\r\n');
    expect(waiter.open).toBe(false);
    expect(other.run('ZADD', 'k', '1', 'm')).toBe(':1\r\n');
    expect(other.run('ZCARD', 'k')).toBe(':1\r\n');
  });

  test('a served client is no longer reported as blocked', () => {
    const { other, id } = blocked('BLPOP', 'k', '0');
    other.run('RPUSH', 'k', 'a');
    expect(flagsOf(other, id)).toBe('N');
    expect(field(other, 'clients', 'blocked_clients')).toBe('0');
    expect(field(other, 'commandstats', 'cmdstat_blpop')).toMatch(/^calls=1,.*failed_calls=0$/);
  });

  test('a blocked command enters the slow log when it is served', () => {
    const { other } = blocked('BLPOP', 'k', '0');
    other.run('CONFIG', 'SET', 'slowlog-log-slower-than', '0');
    other.run('SLOWLOG', 'RESET');
    const late = other.run('RPUSH', 'k', 'a');
    expect(late).toBe(':1\r\n');
    expect(other.run('SLOWLOG', 'GET', '1')).toContain('*3\r\n$5\r\nBLPOP\r\n$1\r\nk\r\n$1\r\n0\r\n');
  });

  test('the latency monitor records the command-unblocking event', () => {
    const { server, other } = blocked('BLPOP', 'k', '0');
    other.run('CONFIG', 'SET', 'latency-monitor-threshold', '1');
    server.host.clockReadMicros = 2000;
    other.run('RPUSH', 'k', 'a');
    expect(other.run('LATENCY', 'LATEST')).toContain('command-unblocking');
  });

  test('an error while serving a blocked command counts against that command', () => {
    const { waiter, other } = blocked('BLMOVE', 's', 'd', 'LEFT', 'LEFT', '0');
    other.run('SET', 'd', 'v');
    other.run('RPUSH', 's', 'a');
    expect(waiter.take()).toMatch(/^-WRONGTYPE /);
    expect(field(other, 'commandstats', 'cmdstat_blmove')).toMatch(/failed_calls=1$/);
    expect(field(other, 'commandstats', 'cmdstat_rpush')).toMatch(/failed_calls=0$/);
    expect(field(other, 'errorstats', 'errorstat_WRONGTYPE')).toBe('count=1');
    expect(field(other, 'stats', 'total_error_replies')).toBe('1');
  });

  test('CLIENT UNBLOCK ERROR counts one error reply, and both it and the blocked command count as failed calls', () => {
    const { other, id } = blocked('BLPOP', 'k', '0');
    other.run('CLIENT', 'UNBLOCK', String(id), 'ERROR');
    expect(field(other, 'errorstats', 'errorstat_UNBLOCKED')).toBe('count=1');
    expect(field(other, 'commandstats', 'cmdstat_client|unblock')).toMatch(/failed_calls=1$/);
    expect(field(other, 'commandstats', 'cmdstat_blpop')).toMatch(/failed_calls=1$/);
    expect(field(other, 'stats', 'total_error_replies')).toBe('1');
  });

  test('LATENCY HISTOGRAM counts a served command but not one that timed out', () => {
    const { server, waiter, other } = blocked('BZPOPMIN', 'k', '0.1');
    server.advance(200);
    expect(other.run('LATENCY', 'HISTOGRAM', 'bzpopmin')).toBe('*0\r\n');
    waiter.run('BZPOPMIN', 'k', '0');
    other.run('ZADD', 'k', '1', 'm');
    expect(other.run('LATENCY', 'HISTOGRAM', 'bzpopmin')).toContain('$5\r\ncalls\r\n:1\r\n');
  });

  test('a pop for a blocked client counts in rdb_changes_since_last_save', () => {
    const { other } = blocked('BLPOP', 'k', '0');
    const before = Number(field(other, 'persistence', 'rdb_changes_since_last_save'));
    other.run('RPUSH', 'k', 'a');
    expect(Number(field(other, 'persistence', 'rdb_changes_since_last_save'))).toBe(before + 2);
  });

  test('the key observer is removed when no client is blocked', () => {
    const { server, other } = blocked('BLPOP', 'k', '0');
    expect(server.node.engine.observer).not.toBeNull();
    other.run('RPUSH', 'k', 'a');
    other.run('RPUSH', 'k', 'b');
    expect(server.node.engine.observer).toBeNull();
  });
});

describe('blocking stream commands', () => {
  test('XREADGROUP is unblocked when its stream expires between commands', () => {
    const { server, waiter, other } = blocked('BLPOP', 'other', '0.001');
    server.advance(10);
    waiter.take();
    other.run('XGROUP', 'CREATE', 's', 'g', '0', 'MKSTREAM');
    expect(waiter.run('XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', '0', 'STREAMS', 's', '>')).toBe('');
    other.run('PEXPIRE', 's', '50');
    server.advance(1000);
    expect(waiter.take()).toBe('-UNBLOCKED the stream key no longer exists\r\n');
  });

  test('XREAD BLOCK on a replica is served by a replicated XADD', () => {
    const sim = new TestNetwork(2, 1, 'cluster-enabled no', 'repl-diskless-sync-delay 0');
    const [primary, replica] = [sim.node(0), sim.node(1)];
    replica.run('REPLICAOF', '127.0.0.1', String(primary.port));
    sim.advance(5000);
    const waiter = replica.connect();
    expect(waiter.run('XREAD', 'BLOCK', '0', 'STREAMS', 's', '$')).toBe('');
    primary.run('XADD', 's', '1-1', 'f', 'v');
    sim.advance(100);
    expect(waiter.take()).toContain('$3\r\n1-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n');
  });
});

describe('role change', () => {
  test('REPLICAOF sends -UNBLOCKED to blocked clients and closes them', () => {
    const sim = new TestNetwork(2, 1, 'cluster-enabled no', 'repl-diskless-sync-delay 0');
    const [primary, other] = [sim.node(0), sim.node(1)];
    const waiter = primary.connect();
    expect(waiter.run('BLPOP', 'k', '0')).toBe('');
    primary.run('REPLICAOF', '127.0.0.1', String(other.port));
    expect(waiter.take()).toBe(UNBLOCKED);
    expect(waiter.open).toBe(false);
  });
});

describe('in a cluster', () => {
  const SLOT_OF_K = '7629';

  function pair(...conf: readonly string[]) {
    const sim = new TestNetwork(2, 3, 'cluster-node-timeout 2000', ...conf);
    const [here, there] = [sim.node(0), sim.node(1)];
    here.run('CLUSTER', 'MEET', '127.0.0.1', String(there.port));
    here.run('CLUSTER', 'ADDSLOTSRANGE', '0', '10000');
    there.run('CLUSTER', 'ADDSLOTSRANGE', '10001', '16383');
    sim.advance(5000);
    const waiter = here.connect();
    expect(waiter.run('BLPOP', 'k', '0')).toBe('');
    return { world: sim, here, there, waiter };
  }

  test('blocked clients get MOVED when their slot is assigned to another node', () => {
    const { world: sim, here, there, waiter } = pair();
    const reader = here.connect();
    expect(reader.run('XREAD', 'BLOCK', '0', 'STREAMS', 'k', '$')).toBe('');
    here.run('CLUSTER', 'SETSLOT', SLOT_OF_K, 'NODE', there.text('CLUSTER', 'MYID'));
    sim.advance(1000);
    expect(reader.take()).toBe(`-MOVED ${SLOT_OF_K} 127.0.0.1:${there.port}\r\n`);
    expect(waiter.take()).toBe(`-MOVED ${SLOT_OF_K} 127.0.0.1:${there.port}\r\n`);
    expect(waiter.run('PING')).toBe('+PONG\r\n');
  });

  test('a client stays blocked while its slot is migrating', () => {
    const { world: sim, here, there, waiter } = pair();
    here.run('CLUSTER', 'SETSLOT', SLOT_OF_K, 'MIGRATING', there.text('CLUSTER', 'MYID'));
    sim.advance(1000);
    expect(waiter.take()).toBe('');
  });

  test('a blocked client gets CLUSTERDOWN when its slot becomes unassigned', () => {
    const { world: sim, here, waiter } = pair('cluster-require-full-coverage no');
    here.run('CLUSTER', 'DELSLOTS', SLOT_OF_K);
    sim.advance(1000);
    expect(waiter.take()).toBe('-CLUSTERDOWN Hash slot not served\r\n');
  });

  test('a blocked client gets CLUSTERDOWN when the cluster goes down', () => {
    const { world: sim, here, waiter } = pair('cluster-allow-reads-when-down yes');
    here.run('CLUSTER', 'DELSLOTS', '1');
    sim.advance(1000);
    expect(waiter.take()).toBe('-CLUSTERDOWN The cluster is down\r\n');
  });
});
