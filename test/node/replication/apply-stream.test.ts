/** How a replica applies its primary's stream: expiry, errors, memory limits and local writes. */
import { describe, expect, test } from 'vitest';
import { viewOf } from '../../../src/base/bytes.js';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { expectSame, field, follow, standaloneNodes, pair, primaryWithReplicas } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';
import { TestNode } from '../../support/test-node.js';

describe('expiry on a replica', () => {
  test("expired keys are hidden from clients but stay visible to the primary's commands", () => {
    const { all, primary, replica } = pair();
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    primary.run('SET', 'n', '41', 'PX', '50');
    all.advance(500);
    expect(replica.run('GET', 'n')).toBe('$-1\r\n');
    expect(replica.run('EXISTS', 'n')).toBe(':0\r\n');
    expect(replica.run('TTL', 'n')).toBe(':-2\r\n');
    expect(replica.run('DBSIZE')).toBe(':2\r\n');
    expect(replica.run('DEBUG', 'OBJECT', 'n')).toContain('encoding:int');
    expect(replica.run('DEBUG', 'DIGEST')).toBe(primary.run('DEBUG', 'DIGEST'));
    primary.run('DEBUG', 'REPLICATE', 'INCR', 'n');
    primary.run('DEBUG', 'REPLICATE', 'PERSIST', 'n');
    all.advance(10);
    expect(replica.run('GET', 'n')).toBe('$2\r\n42\r\n');
  });

  test('an expired key is deleted when the primary propagates the deletion', () => {
    const { all, primary, replica } = pair();
    primary.run('SET', 'n', '41', 'PX', '50');
    all.advance(500);
    expect(replica.run('DBSIZE')).toBe(':1\r\n');
    expect(replica.run('DEBUG', 'DIGEST')).toBe(primary.run('DEBUG', 'DIGEST'));
  });

  test('a key given an expire time in the past is hidden but not deleted', () => {
    const { all, primary, replica } = pair();
    primary.run('DEBUG', 'REPLICATE', 'PEXPIREAT', 'k', '1000');
    all.advance(500);
    expect(replica.run('DBSIZE')).toBe(':1\r\n');
    expect(replica.run('GET', 'k')).toBe('$-1\r\n');
  });
});

describe('CLIENT PAUSE on a replica', () => {
  function paused(mode = 'WRITE') {
    const nodes = pair('repl-timeout 3', 'repl-ping-replica-period 1');
    nodes.replica.run('CLIENT', 'PAUSE', '10000', mode);
    return nodes;
  }

  test('WRITE lets pings pass and holds the stream at the first write, also beyond repl-timeout', () => {
    const { all, primary, replica } = paused();
    all.advance(2050);
    expect(field(replica, 'slave_repl_offset')).toBe(field(primary, 'master_repl_offset'));
    primary.run('INCR', 'n');
    all.advance(6000);
    expect(replica.run('EXISTS', 'n')).toBe(':0\r\n');
    expect(field(replica, 'slave_read_repl_offset')).toBe(field(primary, 'master_repl_offset'));
    expect(replica.text('CLIENT', 'LIST', 'TYPE', 'master')).toContain('flags=Mb');
    expect([field(replica, 'blocked_clients'), field(primary, 'sync_partial_ok')]).toEqual(['1', '0']);
    replica.run('CLIENT', 'UNPAUSE');
    all.advance(10);
    expectSame(primary, replica);
  });

  test('ALL holds pings too, until the pause expires', () => {
    const { all, primary, replica } = paused('ALL');
    const { offset } = replica.node.replication.history;
    all.advance(5000);
    primary.run('INCR', 'n');
    expect(replica.node.replication.history.offset).toBe(offset);
    all.advance(5250);
    expectSame(primary, replica);
  });

  test('a held transaction reaches a sub-replica once', () => {
    const { all, nodes } = primaryWithReplicas(3);
    const [primary, replica, last] = nodes as [PeerNode, PeerNode, PeerNode];
    follow(last, replica);
    all.advance(2000);
    replica.run('CLIENT', 'PAUSE', '1000', 'WRITE');
    for (let i = 0; i < 3; i++) {
      for (const args of [['MULTI'], ['INCR', 'n'], ['APPEND', 's', 'x'.repeat(50_000)], ['EXEC']])
        primary.run(...args);
      all.advance(10);
    }
    expect(last.run('EXISTS', 'n')).toBe(':0\r\n');
    all.advance(1200);
    expectSame(primary, last);
    expect(field(replica, 'sync_full')).toBe('0');
  });

  test('a promotion drops the held writes', () => {
    const { all, primary, replica } = paused();
    primary.run('INCR', 'n');
    all.advance(50);
    replica.run('REPLICAOF', 'NO', 'ONE');
    expect(field(replica, 'blocked_clients')).toBe('0');
    all.advance(11_000);
    expect(replica.run('EXISTS', 'n')).toBe(':0\r\n');
  });

  test('a new link continues before the held write', () => {
    const { all, primary, replica } = paused();
    primary.run('INCR', 'n');
    all.advance(50);
    primary.run('CLIENT', 'KILL', 'TYPE', 'replica');
    all.advance(2000);
    expect([field(primary, 'sync_partial_ok'), replica.run('EXISTS', 'n')]).toEqual(['1', ':0\r\n']);
    all.advance(9000);
    expectSame(primary, replica);
  });
});

test("ACL rules on a replica do not apply to the primary's stream", () => {
  const { all, primary, replica } = pair();
  const client = replica.run('ACL', 'SETUSER', 'default', 'resetkeys', '-@all', '+get', '~k');
  primary.run('SET', 'k', 'v');
  primary.run('SET', 'list', 'v');
  primary.run('MULTI');
  primary.run('INCR', 'n');
  primary.run('COPY', 'n', 'k', 'REPLACE');
  primary.run('EXEC');
  all.advance(50);
  expect([client, replica.run('GET', 'k')]).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
  expect(replica.run('GET', 'n')).toMatch(/^-NOPERM/);
});

describe('a writable replica', () => {
  test("expires its own keys but not the primary's", () => {
    const { all, primary, replica } = pair('replica-read-only no');
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    primary.run('SET', 'theirs', 'v', 'PX', '50');
    all.advance(10);
    replica.run('SET', 'own', 'v', 'PX', '50');
    replica.run('SET', 'renamed', 'v', 'PX', '50');
    replica.run('RENAME', 'renamed', 'other');
    replica.run('SET', 'kept', 'v', 'PX', '50');
    replica.run('PERSIST', 'kept');
    for (let i = 0; i < 50; i++) replica.run('SET', `long:${i}`, 'v', 'EX', '1000');
    expect(field(replica, 'slave_expires_tracked_keys')).toBe('54');
    all.advance(5000);
    expect(replica.run('EXISTS', 'own', 'other', 'kept')).toBe(':1\r\n');
    expect(replica.run('DBSIZE')).toBe(':53\r\n'); // k, theirs, kept and the fifty long-lived keys
    expect(field(replica, 'slave_expires_tracked_keys')).toBe('50');
  });

  test('forgets its tracked keys in the first active expiry after a promotion', () => {
    const { all, replica } = pair('replica-read-only no');
    replica.run('SET', 'before', 'v', 'EX', '1000');
    replica.run('REPLICAOF', 'NO', 'ONE');
    replica.run('SET', 'after', 'v', 'EX', '1000');
    expect(field(replica, 'slave_expires_tracked_keys')).toBe('1');
    all.advance(100);
    expect(field(replica, 'slave_expires_tracked_keys')).toBe('0');
  });

  test('treats an expired key as missing on a write', () => {
    const { all, primary, replica } = pair('replica-read-only no');
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    primary.run('SET', 'n', '41', 'PX', '50');
    all.advance(500);
    expect(replica.run('INCR', 'n')).toBe(':1\r\n');
    expect(replica.run('DBSIZE')).toBe(':2\r\n');
  });
});

describe('errors on the replication link', () => {
  const critical = (text: string, name: string) =>
    `warning: == CRITICAL == This replica is sending an error to its master: '${text}' after processing the command ` +
    `'${name}'`;

  test.each([
    [['fake-command-1'], critical("unknown command 'fake-command-1', with args beginning with: ", '<unknown>')],
    [['INCR', 'k'], critical('value is not an integer or out of range', 'incr')],
    [['LPUSH', 'k', 'x'], critical('-WRONGTYPE Operation against a key holding the wrong kind of value', 'lpush')],
  ])('a failure of %j on the replica is logged and counted, and causes a full sync', (command, line) => {
    const { all, primary, replica } = pair();
    primary.run('DEBUG', 'REPLICATE', ...command);
    primary.run('SET', 'after', 'v');
    all.advance(100);
    expect(field(primary, 'sync_full')).toBe('2');
    expect(replica.log.filter((each) => each.includes('CRITICAL'))).toEqual([line]);
    expect(field(replica, 'unexpected_error_replies')).toBe('1');
    expect(replica.run('GET', 'after')).toBe('$1\r\nv\r\n');
  });

  test.each([
    ['panic', 'yes', true],
    ['panic-on-replicas', 'yes', true],
    ['ignore', 'yes', false],
    ['panic', 'no', false],
  ])(
    'a failed write crashes the replica only if configured (propagation-error-behavior %s, replica-read-only %s)',
    (behavior, readOnly, stops) => {
      const { all, primary, replica } = pair(`propagation-error-behavior ${behavior}`, `replica-read-only ${readOnly}`);
      const fatal: string[] = [];
      replica.node.fatal = (reason) => void fatal.push(reason);
      primary.run('DEBUG', 'REPLICATE', 'INCR', 'k');
      all.advance(10);
      const text = "This replica panicked sending an error to its master after processing the command 'incr'";
      expect(fatal).toEqual(stops ? [text] : []);
    },
  );

  test.each([
    ['PING', []],
    ['GET k', ["'Replica can't interact with the keyspace' after processing the command 'get'"]],
    ['RESET', ["'can only reset normal client connections' after processing the command 'reset'"]],
    ['NOSUCH', ["'unknown command 'NOSUCH', with args beginning with: ' after processing the command '<unknown>'"]],
  ])('a replica that sends %s is disconnected', (command, errors) => {
    const server = new TestNode('repl-diskless-sync-delay 100');
    const other = server.connect();
    const replica = server.connect();
    replica.cmd('PSYNC replicationid -1');
    replica.cmd('REPLCONF ACK 0');
    expect(replica.open).toBe(true);
    replica.take();
    expect(replica.cmd(command)).toBe('');
    expect(replica.open).toBe(false);
    const name = command === 'NOSUCH' ? '<unknown>' : (command.split(' ')[0] ?? '').toLowerCase();
    const line = `Replica generated a reply to command '${name}', disconnecting it: id=`;
    expect(server.log.filter((each) => each.includes(line))).toHaveLength(1);
    expect(server.log.filter((each) => each.includes('== CRITICAL == This master is sending'))).toEqual(
      errors.map((text) => `warning: == CRITICAL == This master is sending an error to its replica: ${text}`),
    );
    expect(other.cmd('PING')).toBe('+PONG\r\n');
  });
});

describe('a corrupt replication stream', () => {
  test.each([
    ['an inline command', 'SET torn x\r\n'],
    ['a non-numeric length', '*2\r\n$x\r\n'],
  ])('%s is not executed and causes a full sync', (_, text) => {
    const { all, primary, replica } = pair();
    const bytes = Buffer.from(text);
    primary.node.replication.append(bytes, 0, bytes.length, viewOf(bytes));
    primary.run('SET', 'after', 'v');
    all.advance(1);
    expect(replica.run('GET', 'torn')).toBe('$-1\r\n');
    expect(field(replica, 'slave_repl_offset')).toBe('1'); // Redis reports 1 when there is no cached master
    expect(replica.log.filter((line) => line.includes('Got inline protocol from master'))).toHaveLength(
      text.startsWith('*') ? 0 : 1,
    );
    expect(replica.log.filter((line) => line.includes('Keeping the replication offset'))).toEqual([]);
    all.advance(1500);
    expectSame(primary, replica);
    expect(field(primary, 'sync_full')).toBe('2');
  });

  test('bare newlines are accepted as keepalives', () => {
    const { all, primary, replica } = pair();
    const bytes = Buffer.from('\n\r\n');
    primary.node.replication.append(bytes, 0, bytes.length, viewOf(bytes));
    primary.run('SET', 'after', 'v');
    all.advance(50);
    expectSame(primary, replica);
    expect(field(primary, 'sync_full')).toBe('1');
  });
});

test.each([1, 7, 1000, 30_000])(
  'the backlog of a replica equals the stream, received in chunks of %i bytes',
  (size) => {
    const { replica } = pair('repl-backlog-size 10mb');
    const { replication } = replica.node;
    const set = (length: number) => encodeRequest(['SET', 'k', 'v'.repeat(length)]);
    const transaction = [encodeRequest(['MULTI']), set(3), set(20_000), set(50), encodeRequest(['EXEC'])];
    const stream = Buffer.concat([set(900), ...transaction, Buffer.from('\n'), set(1), ...transaction, ...transaction]);
    const start = replication.history.offset;
    for (let at = 0; at < stream.length; at += size)
      replication.primaryLink.stream!.feed(stream.subarray(at, at + size));
    expect(replication.history.offset).toBe(start + stream.length);
    expect(stream.equals(replication.backlog!.read(start))).toBe(true);
  },
);

describe('a replica with a disk error', () => {
  test.each([
    ['no', ['The disk has failed, and replica-ignore-disk-write-errors is off.'], 0],
    ['yes', [], 1],
  ])(
    'exits on a write from the primary unless configured to continue: replica-ignore-disk-write-errors %s',
    (ignores, ends, lines) => {
      const { all, primary, replica } = pair('save 3600 1', `replica-ignore-disk-write-errors ${ignores}`);
      const fatal: string[] = [];
      replica.node.fatal = (reason) => void fatal.push(reason);
      replica.node.storage.saving.notSaved({ kind: 'failed', path: 'temp-1.rdb', step: 'write', reason: 'No space' });
      expect(replica.run('PING')).toMatch(/^-MISCONF/);
      primary.run('PING');
      primary.run('SET', 'after', 'v');
      all.advance(10);
      expect(fatal).toEqual(ends);
      expect(replica.log.filter((line) => line.includes('in memory only'))).toHaveLength(lines);
      expect(replica.run('GET', 'after')).toBe('$1\r\nv\r\n');
      expect(replica.log.filter((line) => line.includes('CRITICAL'))).toEqual([]);
    },
  );
});

describe("Nagle's algorithm on the replica's socket", () => {
  test.each(['yes', 'no'])('is enabled only if TCP_NODELAY is disabled (repl-disable-tcp-nodelay %s)', (gathers) => {
    const all = standaloneNodes(2, `repl-disable-tcp-nodelay ${gathers}`);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    let told = 0;
    const accept = primary.node.accept.bind(primary.node);
    primary.node.accept = (link) => accept(Object.assign(link, { enableNagle: () => void told++ }));
    follow(replica, primary);
    all.advance(50);
    expectSame(primary, replica);
    expect(told).toBe(gathers === 'yes' ? 1 : 0);
  });
});

describe('memory limits on a replica', () => {
  test.each([
    ['yes', true],
    ['no', false],
  ])('a replica evicts keys only if it enforces maxmemory (replica-ignore-maxmemory %s)', (ignores, keepsAll) => {
    const { all, primary, replica } = pair(`replica-ignore-maxmemory ${ignores}`, 'maxmemory-policy allkeys-lru');
    replica.run('CONFIG', 'SET', 'maxmemory', '3mb');
    for (let i = 0; i < 300; i++) primary.run('SET', `k${i}`, 'x'.repeat(10_000));
    all.advance(50);
    expect(replica.run('DBSIZE') === primary.run('DBSIZE')).toBe(keepsAll);
  });

  const VALUE = 'v'.repeat(100_000);

  test.each<[string, readonly (readonly string[])[]]>([
    ['a command', [['SET', 'big', VALUE]]],
    ['a command in EXEC', [['MULTI'], ['SET', 'big', VALUE], ['EXEC']]],
    ['a script of an older primary', [['EVAL', "return redis.call('SET', KEYS[1], ARGV[1])", '1', 'big', VALUE]]],
  ])('a replica exits instead of losing a key when %s runs out of memory', (_, commands) => {
    const { all, primary, replica } = pair();
    const fatal: string[] = [];
    replica.node.fatal = (reason) => void fatal.push(reason);
    replica.node.engine.arena.pool.canAllocate = () => false;
    for (let i = 0; i < 30 && fatal.length === 0; i++) {
      for (const command of commands)
        primary.run('DEBUG', 'REPLICATE', ...command.map((word) => word.replace('big', `big:${i}`)));
      all.advance(60);
      if (fatal.length === 0) expect(replica.run('STRLEN', `big:${i}`)).toBe(`:${VALUE.length}\r\n`);
    }
    expect(fatal[0]).toBe(
      "Out of memory while applying 'set' from the primary: the operating system refused to allocate more memory",
    );
  });
});
