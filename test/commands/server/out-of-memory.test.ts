/** When the keyspace is out of memory, writes fail with OOM and change nothing, and other commands keep working. */
import { describe, expect, test } from 'vitest';
import { TestNode, type TestConnection } from '../../support/test-node.js';

const MIB = 1 << 20;
const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
const VALUE = Buffer.alloc(17 * MIB, 'v');

interface Full {
  server: TestNode;
  client: TestConnection;
}

/** Returns a server whose few arena segments are all filled with large values. */
function full(): Full {
  const server = new TestNode();
  const client = server.connect();
  server.node.engine.arena.segmentLimit = 9;
  client.run('RPUSH', 'list', 'a', 'b');
  client.run('RPUSH', 'long', VALUE);
  client.run('HSET', 'hash', 'f', 'v');
  for (let i = 0; client.run('SET', `big:${i}`, VALUE) === '+OK\r\n'; i++) expect(i).toBeLessThan(9);
  for (let i = 0; client.run('SETRANGE', `more:${i}`, `${VALUE.length}`, 'x') !== OOM; i++) expect(i).toBeLessThan(9);
  return { server, client };
}

const stateOf = (client: TestConnection): string => client.cmd('DEBUG DIGEST') + client.cmd('DBSIZE');

describe('a server that is out of memory', () => {
  test('rejects writes without changing data, and accepts them after memory is freed', () => {
    const { client } = full();
    const before = stateOf(client);
    expect(client.run('SET', 'other', VALUE)).toBe(OOM);
    expect(client.run('MSET', 'a', 'b', 'other', VALUE)).toBe(OOM);
    expect(client.run('RPUSH', 'list', 'c', VALUE)).toBe(OOM);
    expect(client.run('HSET', 'hash', 'f', 'w', 'g', VALUE)).toBe(OOM);
    expect(stateOf(client)).toBe(before);
    expect(client.cmd('GET nothing')).toBe('$-1\r\n');
    expect(client.cmd('DEL big:0 big:1 more:0 more:1')).toBe(':4\r\n');
    expect(client.run('SET', 'other', VALUE)).toBe('+OK\r\n');
  });

  // biome-ignore format: a table
  test.each([
    ['RENAME big:0 list'],         ['RENAMENX big:0 new'],      ['MOVE big:0 1'],
    ['COPY big:0 new'],            ['COPY big:0 list REPLACE'], ['COPY long list REPLACE'],
    ['EXPIRE big:0 1000'],         ['LMOVE long list LEFT RIGHT'],
    ['SETRANGE new 20000000 x'],   ['SETRANGE big:0 20000000 x'],
  ])('rejects a short command that needs a large allocation: %s', (line) => {
    const { client } = full();
    const before = stateOf(client);
    expect(client.cmd(line)).toBe(OOM);
    expect(stateOf(client)).toBe(before);
  });

  test('fails only the command that needs memory in a transaction, and runs the others', () => {
    const { client } = full();
    client.cmd('MULTI');
    client.cmd('COPY big:0 new');
    client.cmd('GET nothing');
    expect(client.cmd('EXEC')).toBe(`*2\r\n${OOM}$-1\r\n`);
  });

  test('evicts keys if maxmemory-policy allows eviction', () => {
    const server = new TestNode('maxmemory-policy allkeys-random');
    const client = server.connect();
    server.node.engine.arena.segmentLimit = 9;
    for (let i = 0; i < 20; i++) expect(client.run('SET', `big:${i}`, VALUE)).toBe('+OK\r\n');
    expect(client.cmd('INFO stats')).not.toContain('evicted_keys:0\r');
  });
});

describe('a reply that is too large to buffer', () => {
  test.each([
    ['SADD k member', 'SRANDMEMBER k -9223372036854775807'],
    ['HSET k field v', 'HRANDFIELD k -4611686018427387903 WITHVALUES'],
    ['ZADD k 1 member', 'ZRANDMEMBER k -4611686018427387903'],
  ])('disconnects the client at its output buffer limit (after %s, the client sends %s)', (setup, command) => {
    const client = new TestNode('client-output-buffer-limit normal 1mb 0 0').connect();
    client.cmd(setup);
    expect([client.cmd(command), client.open]).toEqual(['', false]);
  });

  test('disconnects a client that has no output buffer limit when the machine runs out of memory', () => {
    const server = new TestNode();
    const [client, other] = [server.connect(), server.connect()];
    client.cmd('SETRANGE k 1000000 x');
    server.host.freeMemoryBytes = 100_000_000;
    expect([client.cmd(`MGET${' k'.repeat(10_000)}`), client.open]).toEqual(['', false]);
    expect(server.log.at(-1)).toContain('Closing client: there is no memory for its replies');
    expect(other.cmd('PING')).toBe('+PONG\r\n');
  });
});
