/** A replica that cannot apply a write of its primary stops at that offset, reports it, and recovers by a full sync. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { viewOf } from '../../../src/base/bytes.js';
import { candidacy } from '../../../src/gossip/failover/candidate.js';
import { ineligibility } from '../../../src/gossip/failover/election.js';
import { NONE } from '../../../src/keyspace/entry.js';
import { replicationFields } from '../../../src/node/admin/info-replication.js';
import { auxOf } from '../../../src/node/persistence/rdb-file.js';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { goldenFile } from '../../persistence/files.js';
import { expectSame, field, follow, standaloneNodes, pair } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';
import { nodeOn } from '../../support/test-node.js';
import { connectedReplica, OneLinkHost } from '../../support/one-link.js';
import { sixNodes } from '../../support/six-nodes.js';

const ID = 'a'.repeat(40);
const EMPTY_RDB = Buffer.from(`REDIS0010\xff${'\0'.repeat(8)}`, 'latin1');
const resp = (...lines: string[]): string => lines.map((line) => encodeRequest(line.split(' '))).join('');

/** Creates a replica whose primary is simulated by the test. */
function replicaOfTest(...conf: string[]) {
  return playPrimary(connectedReplica(...conf));
}

function playPrimary({ host, node }: ReturnType<typeof connectedReplica>) {
  const handshake = (): void => {
    host.events?.onUp();
    const before = host.sent.length;
    host.receive('+PONG\r\n');
    host.receive('+OK\r\n'.repeat(host.sent.includes('version', before) ? 3 : 2));
  };
  const sync = (rdb: Uint8Array = EMPTY_RDB): void => {
    handshake();
    host.receive(`+FULLRESYNC ${ID} 0\r\n$${rdb.length}\r\n`);
    host.events?.onBytes(rdb);
    host.advance(20);
  };
  const info = () => Object.fromEntries(replicationFields(node));
  /** Whole seconds until the replica connects again. */
  const waitForRetry = (): number => {
    const seconds = Number(info().master_sync_retry_in_seconds ?? 0);
    if (seconds === 0) return 0;
    const { events } = host;
    host.advance(seconds * 1000 - 100);
    expect(host.events).toBe(events);
    host.advance(1200);
    expect(host.events).not.toBe(events);
    return seconds;
  };
  return { host, node, handshake, sync, info, waitForRetry };
}

describe('streams recorded from Valkey 9.1 and Redis 8.8', () => {
  const path = new URL('../../golden/modern-streams/streams.json', import.meta.url);
  const recorded: { server: string; name: string; stream: string }[] = JSON.parse(readFileSync(path, 'utf8'));
  const HALTS_AT: Readonly<Record<string, string>> = {
    'SELECT 1': 'select',
    'SELECT 1 in MULTI': 'select',
  };

  const halting = recorded.filter(({ name }) => name in HALTS_AT);
  const applied = recorded.filter(({ name }) => !(name in HALTS_AT));

  test.each(applied)('a replica in the default profile applies every write from $server: $name', ({ stream }) => {
    const { host, node, sync, info } = replicaOfTest('databases 1');
    sync();
    host.receive(stream);
    expect([info().slave_halted_command, node.replication.history.offset]).toEqual([undefined, stream.length]);
    const key = Buffer.from('{b}after');
    expect(node.engine.database(0).peekBytes(key, viewOf(key), 0, key.length)).not.toBe(NONE);
  });

  test.each(halting)('replication stops at an unsupported write from $server: $name', ({ name, stream }) => {
    for (const chunkBytes of [stream.length, 7]) {
      const { host, node, sync, info } = replicaOfTest('databases 1');
      sync();
      for (let at = 0; at < stream.length && node.replication.isConnected; at += chunkBytes)
        host.receive(stream.slice(at, at + chunkBytes));
      const command = HALTS_AT[name];
      expect(info()).toMatchObject({ slave_halted_command: command, master_link_status: 'down' });
      const offset = Number(info().slave_halted_offset);
      expect(stream.slice(offset)).toMatch(new RegExp(`^\\*\\d+\r\n\\$\\d+\r\n(MULTI|${command})\r\n`, 'i'));
      expect([node.replication.history.offset, node.replication.backlog?.end]).toEqual([offset, offset]);
      const has = (key: string) => {
        const bytes = Buffer.from(key);
        return node.engine.database(0).peekBytes(bytes, viewOf(bytes), 0, bytes.length) !== NONE;
      };
      expect([has('{b}before'), has('{b}after')]).toEqual([true, false]);
    }
  });
});

test('after a failed write, a replica reports slave_priority 0 and no offset in ACK, PSYNC, RDB or gossip', () => {
  const { host, node, handshake, sync, info } = replicaOfTest();
  sync();
  host.sent = '';
  host.receive(resp('SET a 1', 'XNEW h secret', 'REPLCONF GETACK *'));
  handshake();
  host.advance(2000);
  expect(host.sent).not.toContain('ACK');
  expect(host.sent).toContain(resp('PSYNC ? -1'));
  expect(auxOf(node).map(([name]) => name)).not.toContain('repl-offset');
  expect(node.replication.clusterInfo).toMatchObject({ offset: 0, synced: false, halt: { command: 'xnew' } });
  expect(info()).toMatchObject({
    slave_priority: 0,
    slave_halted_error: "ERR unknown command 'XNEW'",
    slave_halted_offset: resp('SET a 1').length,
  });
  expect(host.lines.filter((line) => line.includes('XNEW'))).toHaveLength(1);
});

test('after three lost full syncs a replica announces Valkey 9, which is what Valkey needs to send field TTLs', () => {
  const { host, handshake, waitForRetry } = replicaOfTest();
  const announced = Array.from({ length: 4 }, () => {
    host.sent = '';
    handshake();
    host.receive(`+FULLRESYNC ${ID} 0\r\n`);
    host.events?.onDown('');
    waitForRetry();
    return host.sent.includes(resp('REPLCONF version 9.1.0'));
  });
  expect(announced).toEqual([false, false, false, true]);
});

test('a replica promoted after a failed write drops its replication ID, as it may hold a partial transaction', () => {
  const { host, node, sync } = replicaOfTest();
  sync();
  host.receive(resp('MULTI', 'SET a 1', 'SET a 2 UNKNOWN 1', 'EXEC'));
  node.replication.promote();
  expect([node.replication.history.id, node.replication.history.secondId]).not.toContain(ID);
});

test.each([
  ['an unknown REPLCONF option', 'yes', ['REPLCONF', 'future', '1'], true],
  ['a script that writes and then fails', 'yes', ['EVAL', "redis.call('set','b',1) redis.call('incr','a')", '0'], true],
  ['a script that fails before it writes', 'yes', ['EVAL', "redis.call('incr','a')", '0'], false],
  ['a script with an unknown command', 'yes', ['EVAL', "redis.call('set','b',1) redis.call('xnew')", '0'], false],
  ['an unknown script', 'yes', ['EVALSHA', ID, '0'], false],
  ['a conflict', 'yes', ['INCR', 'a'], false],
  ['a conflict', 'no', ['INCR', 'a'], true],
  ['an unknown option', 'no', ['SET', 'a', '1', 'UNKNOWN', 'x'], false],
])(
  'a failed command causes a full sync only if a write may be lost: %s, with replica-read-only %s',
  (_, readOnly, command, keepsFollowing) => {
    const { all, primary } = pair(`replica-read-only ${readOnly}`);
    primary.run('SET', 'a', 'text');
    primary.run('DEBUG', 'REPLICATE', ...command);
    all.advance(100);
    expect(field(primary, 'sync_full')).toBe(keepsFollowing ? '1' : '2');
  },
);

test('WAIT ignores a replica that failed to apply a write; its sub-replica gets no more writes; both resync', () => {
  const all = standaloneNodes(3);
  const [primary, replica, subReplica] = all.nodes as [PeerNode, PeerNode, PeerNode];
  follow(replica, primary);
  all.advance(100);
  follow(subReplica, replica);
  all.advance(100);
  primary.run('CONFIG', 'SET', 'repl-diskless-sync-delay', '3');
  primary.run('DEBUG', 'REPLICATE', 'FUTURE.SET', 'k');
  primary.run('SET', 'after', 'v');
  primary.run('WAIT', '1', '500');
  all.advance(1000);
  expect(primary.take()).toBe(':0\r\n');
  expect([subReplica.run('EXISTS', 'after'), field(subReplica, 'master_link_status')]).toEqual([':0\r\n', 'down']);
  primary.run('CONFIG', 'SET', 'repl-ping-replica-period', '3600');
  all.advance(6000);
  expectSame(primary, subReplica);
  expect([field(replica, 'slave_halted_command'), field(replica, 'slave_priority')]).toEqual(['', '100']);
});

test('a replica that fails to apply a write announces offset 0 at once, and CLUSTER EXPLAIN names the command', () => {
  const all = sixNodes(1);
  all.advance(10_000);
  const replica = all.nodes.find(({ node }) => node.isReplica) as PeerNode;
  const primary = all.nodes.find(({ port }) => port === replica.node.replication.primary?.port) as PeerNode;
  primary.run('CONFIG', 'SET', 'repl-diskless-sync-delay', '100');
  primary.node.dispatcher.propagation.command('FUTURE.SET', 'k');
  primary.host.finishIteration();
  all.advance(5);
  expect(replica.run('CLUSTER', 'EXPLAIN')).toMatch(/replication-halted.*'future.set' could not be applied/s);
  expect(replica.node.membership?.cluster.view.announcedOffset()).toBe(0);
});

test('a replica that cannot load a function library in a full sync stops replicating until a sync succeeds', () => {
  const { host, sync, info } = replicaOfTest();
  const code = '#!lua name=future\nredis.future_api()';
  const library = `\xf5${String.fromCharCode(code.length)}${code}`;
  sync(Buffer.from(`REDIS0010${library}\xff${'\0'.repeat(8)}`, 'latin1'));
  expect(info()).toMatchObject({
    slave_halted_command: 'function|load',
    master_link_status: 'down',
    slave_priority: 0,
  });
  expect(host.sent).not.toContain('ACK');
  sync();
  expect(info()).toMatchObject({ master_link_status: 'up', slave_priority: 100 });
});

test('a replica that failed to apply a write cannot fail over until it resyncs, even after a restart', () => {
  const all = sixNodes(1);
  const [primary, replica] = [all.node(0), all.node(3)];
  all.advance(10_000);
  primary.run('CONFIG', 'SET', 'repl-diskless-sync-delay', '3');
  primary.node.dispatcher.propagation.command('FUTURE.SET', 'k');
  primary.host.finishIteration();
  all.advance(100);
  const savedText = () => Buffer.from(replica.host.pages.get('nodes.conf') ?? []).toString('latin1');
  expect(savedText()).toMatch(/^vars .* haltedOffset \d+$/m);

  const host = new OneLinkHost();
  for (const [path, bytes] of replica.host.pages) host.pages.set(path, Buffer.from(bytes));
  const conf = [`port ${replica.port}`, 'cluster-enabled yes', 'cluster-replica-validity-factor 0'];
  const restarted = nodeOn(host, conf);
  expect(restarted.join()).toBeNull();
  restarted.start();
  host.advance(500);
  const afterFailure = candidacy(restarted.membership!.cluster.view, host.monotonicMs());
  afterFailure.primary!.health = 'failed';
  expect(ineligibility(afterFailure)?.why).toBe('replication-halted');
  expect(ineligibility({ ...afterFailure, halt: null })).toBeNull();
  const info = Object.fromEntries(replicationFields(restarted));
  expect(info).toMatchObject({ slave_halted_command: 'unknown', slave_priority: 0 });

  all.advance(6000);
  expect(savedText()).not.toContain('haltedOffset');
});

describe('outside a cluster, a restart', () => {
  const REPLICAOF = 'replicaof 10.0.0.1 6379';

  function halted(...conf: string[]) {
    const replica = replicaOfTest(...conf);
    replica.sync();
    replica.host.receive(resp('SET a 1'));
    replica.host.advance(2000);
    replica.host.receive(resp('FUTURE.SET k'));
    return replica;
  }

  function restart(old: { host: OneLinkHost }, ...conf: string[]) {
    const host = new OneLinkHost();
    for (const [path, bytes] of old.host.pages) host.pages.set(path, Buffer.from(bytes));
    const node = nodeOn(host, conf);
    node.start();
    host.advance(2000);
    return playPrimary({ host, node });
  }

  test.each(['save ""', 'save 1 1', 'appendonly yes'])('keeps a halt until a full sync succeeds: %s', (conf) => {
    const replica = restart(restart(halted(conf), REPLICAOF, conf), REPLICAOF, conf);
    expect(replica.info()).toMatchObject({
      slave_priority: 0,
      slave_halted_command: 'future.set',
      slave_halted_error: "ERR unknown command 'FUTURE.SET'",
      slave_halted_offset: resp('SET a 1').length,
    });
    replica.sync();
    expect(replica.host.sent).toContain(resp('PSYNC ? -1'));
    expect([replica.info().slave_priority, restart(replica, REPLICAOF, conf).info().slave_priority]).toEqual([
      100, 100,
    ]);
  });

  test.each([REPLICAOF, 'save ""'])('does not bring back a halt that REPLICAOF NO ONE has ended: %s', (conf) => {
    const replica = restart(halted(), conf);
    replica.node.replication.promote();
    expect(restart(replica, REPLICAOF).info().slave_priority).toBe(100);
  });

  test('as a primary keeps the halt, unless the server gets a replica of its own', () => {
    for (const hasReplica of [false, true]) {
      const { node, info } = restart(halted());
      if (hasReplica) node.replication.openBacklog();
      node.replication.follow('10.0.0.1', 6379, false);
      expect(info().slave_priority).toBe(hasReplica ? 100 : 0);
    }
  });

  test('takes a damaged file for a halt', () => {
    const replica = halted();
    replica.host.pages.set('dump.rdb.halted', Buffer.from('\0'));
    expect(restart(replica, REPLICAOF).info()).toMatchObject({ slave_priority: 0, slave_halted_command: 'unknown' });
  });
});

describe('back-off between full syncs', () => {
  test('the retry delay doubles with each failed write, up to 60 s, and resets after 60 s without a failure', () => {
    const { host, sync, waitForRetry } = replicaOfTest('repl-timeout 600');
    const haltAfter = (ms: number): number => {
      sync();
      host.advance(ms);
      host.receive(resp('FUTURE.SET k'));
      return waitForRetry();
    };
    expect(Array.from({ length: 10 }, () => haltAfter(0))).toEqual([0, 0, 1, 2, 4, 8, 16, 32, 60, 60]);
    expect(haltAfter(60_000)).toBe(0);
  });

  test.each(['disabled', 'swapdb'])(
    'an RDB that cannot be loaded leaves the old data in place: repl-diskless-load %s',
    (mode) => {
      const { host, node, sync, waitForRetry } = replicaOfTest(`repl-diskless-load ${mode}`);
      sync(goldenFile('of-7.4.rdb').bytes);
      host.events?.onDown('closed');
      const delays = Array.from({ length: 4 }, () => {
        sync(Buffer.from('REDIS0014\x1c\x01k\x00', 'latin1')); // an array
        return waitForRetry();
      });
      expect([delays, node.engine.size]).toEqual([[0, 0, 1, 2], 11]);
    },
  );

  test.each([
    ['disabled', [0, 0, 1, 2]],
    ['swapdb', [0, 0, 0, 0]],
  ])(
    'repeated aborted transfers cause a back-off, except during a diskless load: repl-diskless-load %s',
    (mode, expected) => {
      const { host, handshake, waitForRetry } = replicaOfTest(`repl-diskless-load ${mode}`);
      const delays = Array.from({ length: 4 }, () => {
        handshake();
        host.receive(`+FULLRESYNC ${ID} 0\r\n$100\r\nREDIS0010`);
        host.events?.onDown('');
        return waitForRetry();
      });
      expect(delays).toEqual(expected);
    },
  );
});
