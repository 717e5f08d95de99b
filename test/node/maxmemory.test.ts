/**
 * maxmemory on a node: which commands are rejected, which keys are evicted, and what clients observe.
 *
 * test/keyspace/ covers the sampling algorithm.
 */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../support/test-node.js';

const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
/** An empty server reports 384 KB, and the slot directory of a database takes 256 KB. */
const LIMIT = 1408 * 1024;
const VALUE = 'v'.repeat(1000);

function serverOf(policy: string) {
  const server = new TestNode(`maxmemory ${LIMIT}`, `maxmemory-policy ${policy}`);
  return { server, client: server.connect() };
}

function used(client: TestConnection): number {
  return Number(/used_memory:(\d+)/.exec(client.cmd('INFO memory'))?.[1]);
}

/** Writes up to 2000 keys, stopping at the first OOM error. Returns the number written. */
function fill(client: TestConnection, ...how: readonly string[]): number {
  for (let i = 0; i < 2000; i++) if (client.run('SET', `key:${i}`, VALUE, ...how) === OOM) return i;
  return 2000;
}

test.each(['noeviction', 'allkeys-lru', 'volatile-ttl'])('maxmemory 1mb has room for keys under %s', (policy) => {
  const client = new TestNode('maxmemory 1mb', `maxmemory-policy ${policy}`).connect();
  expect(fill(client, 'EX', '100') < 2000).toBe(policy === 'noeviction');
  expect(Number(client.cmd('DBSIZE').slice(1))).toBeGreaterThan(200);
});

describe('noeviction', () => {
  test('rejects only the commands that need memory', () => {
    const { client } = serverOf('noeviction');
    expect(fill(client)).toBeLessThan(1000);
    expect(client.cmd('LPUSH l a')).toBe(OOM);
    expect(client.cmd('GET nothing')).toBe('$-1\r\n');
    expect(client.cmd('MULTI')).toBe('+OK\r\n');
    expect(client.cmd('SET k v')).toBe(OOM);
    expect(client.cmd('EXEC')).toContain('-EXECABORT');
    expect(client.cmd('DEL key:0 key:1 key:2 key:3')).toBe(':4\r\n');
    expect(client.cmd('SET k v')).toBe('+OK\r\n');
  });

  // biome-ignore format: a table
  test.each<[string, string]>([
    ['GET k',   OOM],
    ['MULTI',   OOM],
    ['WATCH k', OOM],
    ['EXEC',    '*1\r\n+PONG\r\n'],
    ['DISCARD', '+OK\r\n'],
    ['RESET',   '+RESET\r\n'],
    ['QUIT',    '+OK\r\n'],
  ])('above maxmemory, %s is accepted inside MULTI only if it ends the transaction', (command, reply) => {
    const { server, client } = serverOf('noeviction');
    const other = server.connect();
    other.cmd('MULTI');
    expect(other.cmd('PING')).toBe('+QUEUED\r\n');
    fill(client);
    expect(other.cmd(command)).toBe(reply);
  });
});

describe('eviction', () => {
  test.each(['allkeys-lru', 'allkeys-lfu', 'allkeys-random'])('%s keeps memory usage within the limit', (policy) => {
    const { client } = serverOf(policy);
    expect(fill(client)).toBe(2000);
    expect(used(client)).toBeLessThan(LIMIT + 4096);
    expect(client.cmd('INFO stats')).toMatch(/evicted_keys:[1-9]/);
  });

  test.each(['volatile-lru', 'volatile-lfu', 'volatile-random', 'volatile-ttl'])(
    '%s evicts only volatile keys, and rejects writes when there are none',
    (policy) => {
      const { client } = serverOf(policy);
      client.cmd('SET immortal v');
      expect(fill(client, 'EX', '10000')).toBe(2000);
      expect(client.cmd('EXISTS immortal')).toBe(':1\r\n');
      expect(used(client)).toBeLessThan(LIMIT + 4096);
      client.cmd('FLUSHALL');
      expect(fill(client)).toBeLessThan(1000);
    },
  );
});

describe('a huge value that is freed incrementally counts as freed immediately', () => {
  const members = Array.from({ length: 20_000 }, (_, i) => `member:${i}`);

  test.each(['DEL huge', 'PEXPIRE huge -1', 'XTRIM log MAXLEN 0'])(
    'writes are accepted again immediately after %s',
    (command) => {
      const client = new TestNode('maxmemory-policy noeviction', 'stream-node-max-entries 1').connect();
      client.run('SET', 'key', VALUE);
      client.cmd('XGROUP CREATE log readers $ MKSTREAM');
      const before = used(client);
      if (command.includes('log')) for (const value of members) client.run('XADD', 'log', '*', 'f', value);
      else client.run('SADD', 'huge', ...members);
      client.cmd(`CONFIG SET maxmemory ${used(client)}`);
      expect(client.cmd('SETRANGE other 99999 v')).toBe(':100000\r\n');
      expect(client.cmd('SET more v')).toBe(OOM);
      client.cmd(command);
      expect(client.cmd('SET more v')).toBe('+OK\r\n');
      client.cmd('DEL other more');
      expect(used(client) - before).toBeLessThan(1000);
      expect(client.cmd('INFO memory')).toMatch(/lazyfree_pending_objects:0\r\nlazyfreed_objects:0/);
    },
  );

  test('evicting the huge value causes no further evictions', () => {
    const client = new TestNode('maxmemory-policy allkeys-random').connect();
    client.run('SADD', 'huge', ...members);
    client.cmd(`CONFIG SET maxmemory ${used(client) - 1000}`);
    client.cmd('SET small v');
    expect(client.cmd('INFO stats')).toContain('evicted_keys:1\r\n');
  });
});

describe('choice of the evicted key', () => {
  /** Creates two keys with a long idle time and one with a short TTL. */
  const filled = (policy: string) => {
    const server = new TestNode(`maxmemory-policy ${policy}`, 'maxmemory-samples 20');
    const client = server.connect();
    const value = 'v'.repeat(200_000);
    for (const key of ['old', 'older']) client.run('SET', key, value, 'EX', '100000');
    server.advance(100_000);
    client.run('SET', 'mayfly', value, 'EX', '100');
    const evictOne = (): void => {
      client.cmd(`CONFIG SET maxmemory ${used(client) - 100_000}`);
      client.cmd('CONFIG SET maxmemory 0');
    };
    const remaining = (): string[] =>
      ['old', 'older', 'mayfly'].filter((key) => client.cmd(`EXISTS ${key}`) === ':1\r\n');
    return { client, evictOne, left: remaining };
  };

  test('changing maxmemory-policy discards the eviction candidates of the previous policy', () => {
    const { client, evictOne, left: remaining } = filled('volatile-lru');
    evictOne();
    expect(remaining()).toContain('mayfly');
    expect(remaining()).toHaveLength(2);
    client.cmd('CONFIG SET maxmemory-policy volatile-ttl');
    evictOne();
    expect(remaining()).toHaveLength(1);
    expect(remaining()).not.toContain('mayfly');
  });

  test('a policy change discards old eviction candidates even if the new policy does not sample those keys', () => {
    const { client, evictOne, left: remaining } = filled('volatile-lru');
    evictOne();
    for (let i = 0; i < 1000; i++) client.run('SET', `brief:${i}`, VALUE.repeat(60), 'EX', '10');
    client.cmd('CONFIG SET maxmemory-policy volatile-ttl maxmemory-samples 3');
    evictOne();
    expect(remaining()).toHaveLength(2);
  });

  test.each(['ttl', 'lru'])('volatile-%s spares a key without a TTL that reuses the address of a candidate', (kind) => {
    const server = new TestNode(`maxmemory-policy volatile-${kind}`);
    const client = server.connect();
    client.run('SET', 'first', VALUE.repeat(200), 'EX', '10');
    server.advance(2000);
    client.run('SET', 'again', VALUE, 'EX', '20');
    server.advance(2000);
    client.run('SET', 'last', VALUE, 'EX', '30');
    client.cmd(`CONFIG SET maxmemory ${used(client) - 100_000}`);
    client.cmd('DEL again');
    client.run('SET', 'again', `${VALUE}12345678`);
    server.advance(4000); // a key that is less idle than the candidate would be spared for that reason
    client.cmd('TOUCH last');
    client.cmd('CONFIG SET maxmemory 1');
    expect(client.cmd('KEYS *')).toBe('*1\r\n$5\r\nagain\r\n');
  });

  test('a volatile policy does not evict a candidate after PERSIST', () => {
    const { client, evictOne, left: remaining } = filled('volatile-lru');
    evictOne();
    const [old = ''] = remaining();
    client.cmd(`PERSIST ${old}`);
    evictOne();
    expect(remaining()).toEqual([old]);
  });
});

test('the slot directory of an empty database is freed within two minutes', () => {
  const server = new TestNode();
  const client = server.connect();
  client.cmd('SET k v');
  const before = used(client);
  client.cmd('SELECT 1');
  for (const command of ['SET k v', 'DEL k']) client.cmd(command);
  expect(used(client)).toBeGreaterThan(before + 200_000);
  server.advance(120_000);
  expect(used(client)).toBe(before);
});

describe('shared small integers', () => {
  test.each([
    ['0', 'allkeys-lru', 2147483647],
    ['1gb', 'noeviction', 2147483647],
    ['1gb', 'allkeys-random', 2147483647],
    ['1gb', 'volatile-ttl', 2147483647],
    ['1gb', 'allkeys-lru', 1],
    ['1gb', 'volatile-lfu', 1],
  ])('with maxmemory %s and %s, OBJECT REFCOUNT is %i', (maxmemory, policy, count) => {
    const client = new TestNode(`maxmemory ${maxmemory}`, `maxmemory-policy ${policy}`).connect();
    client.cmd('SET a 1');
    expect(client.cmd('OBJECT REFCOUNT a')).toBe(`:${count}\r\n`);
  });
});

test('lowering maxmemory inside EXEC evicts keys after the transaction, without waiting for another command', () => {
  const { server, client } = serverOf('allkeys-random');
  for (const line of ['MULTI', 'SET a 1', 'CONFIG SET maxmemory 1', 'GET a']) client.cmd(line);
  expect(client.cmd('EXEC')).toBe('*3\r\n+OK\r\n+OK\r\n$1\r\n1\r\n');
  server.advance(1);
  expect(server.node.engine.database(0).size).toBe(0);
});

describe.each(['allkeys-lru', 'volatile-lru', 'volatile-ttl'])('%s evicts the older keys first', (policy) => {
  test.each([
    ['the keys are spread over all slots', 'old', 'new'],
    ['all keys are in one slot', '{a}old', '{a}new'],
    ['the old keys are in one slot', '{a}old', 'new'],
    ['the new keys are in one slot', 'old', '{a}new'],
  ])('when %s', (_, old, fresh) => {
    const server = new TestNode(`maxmemory-policy ${policy}`);
    const client = server.connect();
    const keysOf = (prefix: string) => Array.from({ length: 500 }, (_, i) => `${prefix}:${i}`);
    for (const prefix of [old, fresh]) {
      for (const key of keysOf(prefix)) client.run('SET', key, VALUE, 'EX', '1000');
      server.advance(3000);
    }
    client.cmd(`CONFIG SET maxmemory ${used(client) - 250_000}`);
    const lost = (prefix: string) => 500 - Number(client.run('EXISTS', ...keysOf(prefix)).slice(1));
    expect(lost(old)).toBeGreaterThan(180);
    expect(lost(fresh)).toBeLessThan(20);
  });
});

test('a large database evicts the older keys first, also after its keys have moved to other slots', () => {
  const server = new TestNode('maxmemory-policy allkeys-lru');
  const client = server.connect();
  for (const tag of ['', '{a}']) {
    const keysOf = (age: string) => Array.from({ length: 9000 }, (_, i) => `${tag}${age}:${i}`);
    for (const age of ['old', 'new']) {
      client.run('MSET', ...keysOf(age).flatMap((key) => [key, 'v']));
      server.advance(3000);
    }
    client.cmd(`CONFIG SET maxmemory ${used(client) - 30_000} maxmemory-eviction-tenacity 100`);
    client.cmd('CONFIG SET maxmemory 0'); // evicts before it runs
    const lost = (age: string) => 9000 - Number(client.run('EXISTS', ...keysOf(age)).slice(1));
    expect(lost('old')).toBeGreaterThan(500);
    expect(lost('new')).toBeLessThan(lost('old') / 10);
    client.cmd('FLUSHALL');
  }
});

test.each(['allkeys-lru', 'allkeys-random'])(
  'with %s, an expired key with a blocked client counts as expired, not evicted',
  (policy) => {
    const server = new TestNode(`maxmemory-policy ${policy}`, 'enable-debug-command yes');
    const [client, reader] = [server.connect(), server.connect()];
    for (const line of ['DEBUG SET-ACTIVE-EXPIRE 0', 'XGROUP CREATE x g 0 MKSTREAM', 'PEXPIRE x 5']) client.cmd(line);
    reader.cmd('XREADGROUP GROUP g c BLOCK 0 STREAMS x >');
    server.advance(10);
    client.cmd('CONFIG SET maxmemory 1');
    expect(client.cmd('DBSIZE')).toBe(':0\r\n');
    expect(client.cmd('INFO stats').match(/(expired|evicted)_keys:\d+/g)).toEqual(['expired_keys:1', 'evicted_keys:0']);
    expect(reader.take()).toMatch(/^-UNBLOCKED/);
  },
);
