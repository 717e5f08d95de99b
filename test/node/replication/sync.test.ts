/** Full syncs and partial resyncs between nodes. */
import { describe, expect, test } from 'vitest';
import { expectSame, FULL_SYNCS, field, fillNextLink, follow, standaloneNodes } from '../../support/replication.js';
import { PeerNode, type TestNetwork } from '../../support/test-network.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';
import { some } from '../../support/tries.js';

/** Creates keys of various types and sizes in two databases, including a volatile one. */
function fill(node: PeerNode): void {
  for (let i = 0; i < 200; i++) node.run('SET', `key:${i}`, `value ${i}`.repeat(1 + (i % 7)));
  node.run('SET', 'mortal', 'v', 'PX', '3600000');
  node.run('RPUSH', 'list', ...Array.from({ length: 600 }, (_, i) => `element ${i}`));
  node.run('HSET', 'hash', ...Array.from({ length: 400 }, (_, i) => `f${i}`));
  node.run('SADD', 'set', '1', '2', '3');
  node.run('SADD', 'words', 'one', 'two');
  node.run('ZADD', 'zset', '1', 'a', '2.5', 'b', '-inf', 'c');
  node.run('SELECT', '5');
  node.run('SET', 'elsewhere', 'x');
  node.run('SELECT', '0');
}

describe.each(FULL_SYNCS)('a full sync, %s', (_, conf) => {
  test('copies all keys, and later writes arrive through the stream', () => {
    const all = standaloneNodes(2, ...conf);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    replica.run('SET', 'stale', 'x');
    follow(replica, primary);
    all.advance(50);
    expect(field(replica, 'master_link_status')).toBe('up');
    expectSame(primary, replica);
    primary.run('SET', 'after', 'x');
    primary.run('INCR', 'n');
    primary.run('SELECT', '3');
    primary.run('RPUSH', 'l', 'a', 'b');
    all.advance(10);
    expectSame(primary, replica);
    expect(replica.run('GET', 'stale')).toBe('$-1\r\n');
    expect([...replica.host.pages.keys(), ...primary.host.pages.keys()].filter((name) => name.includes('rdb'))).toEqual(
      [],
    );
  });

  test('leaves the replica identical to the primary when clients write during the sync', () => {
    const all = standaloneNodes(2, ...conf);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    follow(replica, primary);
    for (let i = 0; i < 40; i++) {
      all.advance(1);
      primary.run('SET', `key:${i}`, 'changed');
      primary.run('DEL', `key:${100 + i}`);
      primary.run('HSET', 'hash', `f${i}`, 'changed');
    }
    all.advance(20);
    expectSame(primary, replica);
  });
});

test('a replica loads a small RDB without yielding, so clients never get LOADING, even on a slow machine', () => {
  const all = standaloneNodes(2);
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  fill(primary);
  let received = '';
  const client = replica.connect();
  const ask = (): unknown => (received += client.cmd('GET mortal'));
  follow(replica, primary);
  const later = replica.host.endOfIteration.bind(replica.host);
  replica.host.endOfIteration = (run) =>
    later(() => {
      ask(); // a client sends a command whenever the node yields
      run();
    });
  replica.host.clockReadMicros = 20_000;
  for (let i = 0; i < 200; i++) {
    all.advance(1);
    ask();
  }
  replica.host.clockReadMicros = 0;
  expect(received.endsWith('$1\r\nv\r\n')).toBe(true);
  expect(received).not.toContain('LOADING');
});

const filesOf = (node: PeerNode): string[] => [...node.host.pages.keys()].filter((name) => name.includes('rdb'));

describe.each([
  ['disk-based', 'no', '1'],
  ['diskless', 'yes', '0'],
])('INFO during a full sync, %s', (_, diskless, saves) => {
  const stats = (node: PeerNode): readonly string[] =>
    ['bgsave_in_progress', 'current_bgsave_time_sec', 'last_bgsave_time_sec', 'saves'].map((name) =>
      field(node, `rdb_${name}`),
    );

  function slowly(): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
    const all = standaloneNodes(2, `repl-diskless-sync ${diskless}`, 'rdb-key-save-delay 30000');
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    for (let i = 0; i < 100; i++) primary.run('SET', `k${i}`, 'v');
    follow(replica, primary);
    all.advance(20);
    return { all, primary, replica };
  }

  test('reports the elapsed time of a running snapshot, and its total duration once it ends', () => {
    const { all, primary, replica } = slowly();
    expect(stats(primary)).toEqual(['1', '0', '-1', saves]);
    all.advance(2000);
    expect(stats(primary)).toEqual(['1', '2', '-1', saves]);
    all.advance(1500);
    expectSame(primary, replica);
    expect(stats(primary)).toEqual(['0', '-1', '3', saves]);
  });

  test('reports the duration of a snapshot that is aborted', () => {
    const { all, primary, replica } = slowly();
    all.advance(2000);
    primary.run('CONFIG', 'SET', 'save', '');
    replica.run('REPLICAOF', 'NO', 'ONE');
    all.advance(20);
    expect(stats(primary)).toEqual(['0', '-1', '2', saves]);
  });
});

describe('the RDB file of a disk-based sync', () => {
  function synced(...conf: readonly string[]): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
    const all = standaloneNodes(2, 'repl-diskless-sync no', ...conf);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    follow(replica, primary);
    all.advance(50);
    expectSame(primary, replica);
    return { all, primary, replica };
  }

  test('becomes dump.rdb on both the primary and the replica', () => {
    const { primary, replica } = synced('save 3600 1');
    for (const node of [primary, replica]) {
      expect(filesOf(node)).toEqual(['dump.rdb']);
      const later = new ServerWithFiles(node.host.pages);
      later.pass(50);
      expect(later.cmd('DEBUG DIGEST')).toBe(primary.run('DEBUG', 'DIGEST'));
    }
    expect(field(primary, 'rdb_changes_since_last_save')).toBe('0');
    expect(field(primary, 'rdb_saves')).toBe('1');
    expect(primary.log.filter((line) => line.includes('Background saving started'))).toHaveLength(1);
  });

  test('does not replace a newer SAVE made during the transfer', () => {
    const { all, primary, replica } = synced('save 3600 1');
    replica.run('REPLICAOF', 'NO', 'ONE');
    replica.run('SET', 'mine', 'x');
    const unblock = fillNextLink(primary);
    follow(replica, primary);
    all.advance(20);
    expect(field(primary, 'slave0')).toContain('state=send_bulk');
    primary.run('SET', 'later', 'x');
    expect(primary.run('SAVE')).toBe('+OK\r\n');
    expect(filesOf(primary)).toHaveLength(2);
    unblock();
    all.advance(50);
    expectSame(primary, replica);
    expect(filesOf(primary)).toEqual(['dump.rdb']);
    const later = new ServerWithFiles(primary.host.pages);
    later.pass(50);
    expect(later.cmd('EXISTS later')).toBe(':1\r\n');
  });

  test.each(['yes', 'no'])('is always deleted without persistence (rdb-del-sync-files %s)', (removes) => {
    const { primary, replica } = synced(`rdb-del-sync-files ${removes}`);
    expect(filesOf(primary)).toEqual([]);
    expect(filesOf(replica)).toEqual([]);
  });

  test('is shared with a replica that connects during the save, even if the first replica then disconnects', () => {
    const all = standaloneNodes(3, 'repl-diskless-sync no', 'rdb-key-save-delay 5000');
    const [primary, one, other] = all.nodes as [PeerNode, PeerNode, PeerNode];
    fill(primary);
    follow(one, primary);
    all.advance(20);
    primary.run('SET', 'in between', 'x');
    follow(other, primary);
    all.advance(20);
    expect(field(primary, 'slave1')).toContain('state=wait_bgsave');
    one.run('REPLICAOF', 'NO', 'ONE');
    all.advance(3000);
    expectSame(primary, other);
    expect(other.run('GET', 'in between')).toBe('$1\r\nx\r\n');
    expect(primary.log.filter((line) => line.includes('Starting BGSAVE for SYNC'))).toHaveLength(1);
    expect(primary.log.join('\n')).toContain('The replica shares the snapshot that is being saved');
  });

  test.each([
    ['made', 5000, 20],
    ['sent', 0, 20],
  ])('is deleted at shutdown while it is being %s', (_, delay, ms) => {
    const all = standaloneNodes(2, 'repl-diskless-sync no', `rdb-key-save-delay ${delay}`);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    const accept = primary.node.accept.bind(primary.node);
    const queuedBytes = (): number => (primary.node.replication.replicas.size > 0 ? 2 ** 30 : 0);
    primary.node.accept = (link) => accept(Object.assign(link, { queuedBytes }));
    primary.node.machine = { block: () => {}, crash: () => {}, cleanUp: () => {}, exit: () => {} };
    follow(replica, primary);
    all.advance(ms);
    expect(filesOf(primary)).toHaveLength(1);
    primary.run('SHUTDOWN', 'NOSAVE', 'NOW');
    all.advance(1);
    expect(filesOf(primary)).toEqual([]);
  });

  test('is not written until a running BGSAVE ends', () => {
    const all = standaloneNodes(2, 'repl-diskless-sync no', 'save 3600 1', 'rdb-key-save-delay 1000');
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    primary.run('BGSAVE');
    follow(replica, primary);
    all.advance(20);
    expect(primary.log.join('\n')).toContain(
      'The running snapshot does not suit this replica. Waiting for next BGSAVE',
    );
    all.advance(3000);
    expectSame(primary, replica);
  });

  test('causes the replica to abort a running BGSAVE of its old data', () => {
    const { all, primary, replica } = synced('save 3600 1');
    replica.run('REPLICAOF', 'NO', 'ONE');
    replica.run('CONFIG', 'SET', 'rdb-key-save-delay', '10000');
    replica.run('SET', 'mine', 'x');
    replica.run('BGSAVE');
    expect(field(replica, 'rdb_bgsave_in_progress')).toBe('1');
    follow(replica, primary);
    all.advance(100);
    expectSame(primary, replica);
    expect(field(replica, 'rdb_bgsave_in_progress')).toBe('0');
    expect(replica.log.join('\n')).toContain('the data that is being saved. Canceling save');
    expect(filesOf(replica)).toEqual(['dump.rdb']);
  });
});

const SLOW = ['repl-ping-replica-period 1', 'key-load-delay 20000'];

test.each(['disabled', 'on-empty-db', 'swapdb'])(
  'loading an RDB for longer than repl-timeout does not time out: repl-diskless-load %s',
  (mode) => {
    const all = standaloneNodes(2, `repl-diskless-load ${mode}`, 'repl-timeout 3', ...SLOW);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    follow(replica, primary);
    all.advance(10_000);
    expect(replica.log.filter((line) => /imeout/.test(line))).toEqual([]);
    expect(field(replica, 'master_link_status')).toBe('up');
  },
);

test.each([
  ['allkeys-lru', 'IDLETIME', 100],
  ['allkeys-lfu', 'FREQ', 10],
])('a full sync preserves the LRU or LFU data of keys with maxmemory-policy %s', (policy, word, least) => {
  const all = standaloneNodes(2, `maxmemory-policy ${policy}`, 'lfu-log-factor 0');
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  primary.run('SET', 'k', 'v');
  for (let i = 0; i < 10; i++) primary.run('GET', 'k');
  primary.host.nowMs += 100_000;
  follow(replica, primary);
  all.advance(50);
  const used = primary.run('OBJECT', word, 'k');
  expect(Number(used.slice(1))).toBeGreaterThanOrEqual(least);
  expect(replica.run('OBJECT', word, 'k')).toBe(used);
});

describe('after the replication link breaks', () => {
  function synced(...conf: readonly string[]): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
    const all = standaloneNodes(2, ...conf);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    fill(primary);
    follow(replica, primary);
    all.advance(50);
    expect(field(replica, 'master_link_status')).toBe('up');
    return { all, primary, replica };
  }

  test('the replica reconnects with a partial resync', () => {
    const { all, primary, replica } = synced();
    all.breakLinks();
    primary.run('SET', 'meanwhile', 'x');
    all.advance(50);
    expect(field(primary, 'sync_partial_ok')).toBe('1');
    expect(field(primary, 'sync_full')).toBe('1');
    expectSame(primary, replica);
    const log = replica.log.join('\n');
    expect(log).toContain('Successful partial resynchronization with master.');
    expect(log).toContain('The replication stream continues without a full sync.');
  });

  test('the replica does not apply any part of a transaction twice', () => {
    const { all, primary, replica } = synced();
    for (let i = 0; i < 30; i++) {
      primary.run('MULTI');
      primary.run('INCR', 'n');
      primary.run('APPEND', 'long', 'x'.repeat(3000));
      primary.run('INCR', 'n');
      primary.run('EXEC');
      all.advance(1);
      if (i % 3 === 0) all.breakLinks();
    }
    all.advance(1500);
    expect(field(primary, 'sync_full')).toBe('1');
    expect(replica.run('GET', 'n')).toBe('$2\r\n60\r\n');
    expectSame(primary, replica);
  });

  test('the replica needs a full sync if its offset is no longer in the backlog', () => {
    const { all, primary, replica } = synced('repl-backlog-size 16kb');
    replica.isUp = false;
    all.breakLinks();
    for (let i = 0; i < 100; i++) primary.run('SET', 'big', 'x'.repeat(2000));
    all.advance(5);
    replica.isUp = true;
    all.advance(50);
    expect(field(primary, 'sync_partial_err')).toBe('2'); // one is from the first sync
    expect(field(primary, 'sync_full')).toBe('2');
    expectSame(primary, replica);
    expect(primary.log.join('\n')).toMatch(/Unable to partial resync with replica 127.0.0.1:7001 for lack of backlog/);
  });

  test('the primary keeps trimming the backlog while no replica is connected', () => {
    const { all, primary, replica } = synced('repl-backlog-size 16kb');
    replica.isUp = false;
    all.breakLinks();
    all.advance(5);
    expect(field(primary, 'connected_slaves')).toBe('0');
    for (let i = 0; i < 100; i++) primary.run('SET', 'big', 'x'.repeat(2000));
    expect(Number(field(primary, 'repl_backlog_histlen'))).toBeLessThan(40_000);
  });

  test.each(some(Array.from({ length: 20 }, (_, ms) => ms)))(
    'the replica completes its sync if the link broke %i ms after REPLICAOF',
    (ms) => {
      const all = standaloneNodes(2);
      const [primary, replica] = all.nodes as [PeerNode, PeerNode];
      fill(primary);
      follow(replica, primary);
      all.advance(ms);
      all.breakLinks();
      all.advance(1500);
      expect(field(replica, 'master_link_status')).toBe('up');
      expectSame(primary, replica);
    },
  );
});

test('a sub-replica gets the same stream and replication ID', () => {
  const all = standaloneNodes(3);
  const [top, middle, bottom] = all.nodes as [PeerNode, PeerNode, PeerNode];
  fill(top);
  follow(middle, top);
  all.advance(50);
  follow(bottom, middle);
  all.advance(50);
  top.run('SET', 'k', 'v');
  all.advance(10);
  expectSame(top, middle);
  expectSame(top, bottom);
  expect(field(bottom, 'master_replid')).toBe(field(top, 'master_replid'));
});

test('a sub-replica gets the new dataset after a full sync of its primary', () => {
  const all = standaloneNodes(3);
  const [top, middle, bottom] = all.nodes as [PeerNode, PeerNode, PeerNode];
  fill(top);
  follow(bottom, middle);
  all.advance(50);
  follow(middle, top);
  all.advance(2500);
  expectSame(top, bottom);
});

test.each(['0', '3'])('a replica that restarts from its RDB file resumes the stream in database %s', (database) => {
  const all = standaloneNodes(2);
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  follow(replica, primary);
  all.advance(50);
  primary.run('SELECT', database);
  primary.run('SET', 'k', 'saved');
  all.advance(10);
  replica.run('SAVE');
  all.breakLinks();
  primary.run('SET', 'k', 'missed');
  const restarted = new PeerNode(all, 1, ['cluster-enabled no', `replicaof 127.0.0.1 ${primary.port}`]);
  all.nodes[1] = restarted;
  restarted.host.pages.set('dump.rdb', replica.host.pages.get('dump.rdb'));
  restarted.node.loading.begin(() => {});
  all.advance(1200);
  restarted.run('SELECT', database);
  expect([restarted.text('GET', 'k'), field(primary, 'sync_partial_ok')]).toEqual(['missed', '1']);
});

test('two replicas that connect within repl-diskless-sync-delay share one snapshot', () => {
  const all = standaloneNodes(3, 'repl-diskless-sync-delay 2');
  const [primary, one, other] = all.nodes as [PeerNode, PeerNode, PeerNode];
  fill(primary);
  follow(one, primary);
  all.advance(1000);
  follow(other, primary);
  all.advance(3000);
  expectSame(primary, one);
  expectSame(primary, other);
  expect(primary.log.filter((line) => line.includes('Starting BGSAVE for SYNC'))).toHaveLength(1);
});
