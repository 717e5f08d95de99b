/** Compares the replication stream with recordings of the real servers. Random commands have their own tests. */
import { describe, expect, test } from 'vitest';
import { isProfileName } from '../../src/base/profiles.js';
import { FLAG } from '../../src/commands/row.js';
import { GENERATORS, Random } from '../golden/random.js';
import { seeded } from '../golden/seeded.mjs';
import { TestNode } from '../support/test-node.js';
import { propagationGroups, readPropagation } from '../support/propagation-file.js';
import { commandsIn, linesOf } from '../support/stream-text.js';
import { seeds } from '../support/tries.js';

/** Collects the propagated bytes. */
class RecordingSink {
  private bytes = Buffer.alloc(0);

  append(bytes: Uint8Array, from: number, to: number): void {
    this.bytes = Buffer.concat([this.bytes, bytes.subarray(from, to)]);
  }

  take(): Buffer {
    const { bytes } = this;
    this.bytes = Buffer.alloc(0);
    return bytes;
  }

  raw(): string {
    return this.take().toString('latin1');
  }
}

function started(...conf: string[]) {
  const server = new TestNode('enable-debug-command yes', ...conf);
  const sink = new RecordingSink();
  server.node.dispatcher.propagation.setSink('stream', sink);
  const lines = () => linesOf(sink.take(), server.node.engine.now);
  return { server, reader: sink, lines, client: server.connect() };
}

describe.each(propagationGroups())('the replication stream matches the one recorded from Redis: %s', (group) => {
  test.each(readPropagation(group).map((each) => [each.title, each] as const))('%s', (_title, { steps }) => {
    const { server, lines, client } = started(...(isProfileName(group) ? [`compat ${group}`] : []));
    const clients = [client, server.connect()];
    client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    client.cmd('FLUSHALL');
    expect(lines()).toEqual(['SELECT 0', 'FLUSHALL']);
    for (const step of steps) {
      if (step.waitMs > 0) server.advance(step.waitMs);
      else clients[step.client]?.runBytes(step.args);
      expect({ line: step.line, text: step.text, stream: lines() }).toEqual({
        line: step.line,
        text: step.text,
        stream: step.stream,
      });
    }
  });
});

describe('verbatim propagation', () => {
  test('a write is propagated unchanged, after a SELECT', () => {
    const { client, reader: sink } = started();
    client.run('set', 'k', 'v');
    client.run('GET', 'k');
    client.run('sEt', 'k', 'w');
    expect(sink.raw()).toBe(
      '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nset\r\n$1\r\nk\r\n$1\r\nv\r\n*3\r\n$3\r\nsEt\r\n$1\r\nk\r\n$1\r\nw\r\n',
    );
  });
});

describe('an extension command that writes', () => {
  const runAsExtension = (name: string, ...args: string[]): string => {
    const { server, client, lines } = started();
    const { table } = server.node;
    table.flags[table.byName(Buffer.from(name))!.id]! |= FLAG.EXTENSION;
    client.run(name, ...args);
    return lines().join(', ');
  };

  test('is propagated as the Redis command that its handler specifies', () => {
    expect(runAsExtension('incrbyfloat', 'n', '1.5')).toBe('SELECT 0, SET n 1.5 KEEPTTL');
  });

  test('throws if its handler specifies no Redis command to propagate', () => {
    expect(() => runAsExtension('set', 'k', 'v')).toThrow('changes.instead');
  });
});

describe('encoding of the replication stream', () => {
  test('inline commands and requests with malformed line endings are re-encoded as canonical RESP', () => {
    const { client, reader: sink } = started();
    client.cmd('SET k 0');
    sink.take();
    client.send(Buffer.from('  SET  k "a b"\r\n'));
    expect(sink.raw()).toBe('*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\na b\r\n');
    client.send(Buffer.from('*3\r\n$3\r\nSET\r\n$1\r\nkxx$1\r\nvxx'));
    expect(sink.raw()).toBe('*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n');
    client.send(Buffer.from('*3\r\n$3\r\nSET\r\n$1\rxk\r\n$1\r\nv\r\n'));
    expect(sink.raw()).toBe('*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n');
  });

  test('a command that arrives byte by byte is propagated once and in full', () => {
    const { client, reader: sink } = started();
    const whole = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nhello\r\n';
    client.cmd('SET k 0');
    sink.take();
    for (const byte of whole) client.send(Buffer.from(byte));
    expect(sink.raw()).toBe(whole);
  });

  test('a value larger than the buffer is propagated in full, also inside a transaction', () => {
    const { client, lines } = started();
    const value = 'x'.repeat(3_000_000);
    client.run('SET', 'k', value);
    client.cmd('MULTI');
    client.run('SET', 'a', value);
    client.run('SET', 'b', value);
    client.cmd('EXEC');
    expect(lines()).toEqual(['SELECT 0', `SET k ${value}`, 'MULTI', `SET a ${value}`, `SET b ${value}`, 'EXEC']);
  });

  test('forceSelect() emits a SELECT before the next command', () => {
    const { server, client, lines } = started();
    client.cmd('SET k v');
    lines();
    server.node.dispatcher.propagation.forceSelect('stream');
    client.cmd('SET k v');
    expect(lines()).toEqual(['SELECT 0', 'SET k v']);
  });

  test('PING and REPLCONF GETACK generated by the node are not preceded by a SELECT', () => {
    const { server, client, lines } = started();
    server.node.dispatcher.propagation.command('PING');
    client.cmd('SELECT 1');
    client.cmd('SET k v');
    server.node.dispatcher.propagation.command('REPLCONF', 'GETACK', Buffer.from('*'));
    client.cmd('SET k w');
    expect(lines()).toEqual(['PING', 'SELECT 1', 'SET k v', 'REPLCONF GETACK *', 'SET k w']);
  });

  test('changes made while no sink is attached are not propagated after one is attached', () => {
    const { server, client, reader: sink, lines } = started();
    server.node.dispatcher.propagation.setSink('stream', null);
    expect(server.node.engine.changes).toBeNull();
    client.cmd('SET k v PX 1');
    server.advance(20);
    client.cmd('INCR k');
    server.node.dispatcher.propagation.setSink('stream', sink);
    client.cmd('SET k v');
    expect(lines()).toEqual(['SELECT 0', 'SET k v']);
  });
});

describe('the AOF and the replication stream', () => {
  const both = () => {
    const { server, client, lines } = started();
    const log = new RecordingSink();
    const { propagation } = server.node.dispatcher;
    propagation.setSink('log', log);
    return { client, propagation, stream: lines, log: () => linesOf(log.take(), server.node.engine.now) };
  };

  test('the AOF and the stream each track their own selected database', () => {
    const { client, propagation, stream, log } = both();
    client.cmd('SET k v');
    expect([stream(), log()]).toEqual([
      ['SELECT 0', 'SET k v'],
      ['SELECT 0', 'SET k v'],
    ]);
    propagation.forceSelect('log');
    client.cmd('SET k w');
    expect([stream(), log()]).toEqual([['SET k w'], ['SELECT 0', 'SET k w']]);
    client.cmd('SET k x');
    expect([stream(), log()]).toEqual([['SET k x'], ['SET k x']]);
  });

  test.each<[string, string[], string[]]>([
    ['PUBLISH c m', ['PUBLISH c m'], []],
    [
      'MULTI|SET a 1|PUBLISH c m|SET b 2|EXEC',
      ['MULTI', 'SET a 1', 'PUBLISH c m', 'SET b 2', 'EXEC'],
      ['MULTI', 'SET a 1', 'SET b 2', 'EXEC'],
    ],
    [
      'MULTI|PUBLISH c m|SELECT 2|PUBLISH c n|SET b 2|EXEC',
      ['MULTI', 'PUBLISH c m', 'SELECT 2', 'PUBLISH c n', 'SET b 2', 'EXEC'],
      ['MULTI', 'SELECT 2', 'SET b 2', 'EXEC'],
    ],
    ['FLUSHALL', ['FLUSHALL'], ['FLUSHALL']],
  ])('the AOF and the stream each receive the expected commands for %s', (input, actual, logged) => {
    const { client, stream, log } = both();
    client.cmd('SET k v');
    stream();
    log();
    for (const line of input.split('|')) client.cmd(line);
    expect([stream(), log()]).toEqual([actual, logged]);
  });

  test('the AOF receives writes when there is no replication stream, and does not receive PING', () => {
    const { client, propagation, stream, log } = both();
    propagation.setSink('stream', null);
    propagation.command('PING');
    client.cmd('SET k v');
    expect([stream(), log()]).toEqual([[], ['SELECT 0', 'SET k v']]);
  });

  test('neither the AOF nor the stream receives changes while propagation is muted', () => {
    const { client, propagation, stream, log } = both();
    propagation.mute(true);
    client.cmd('SET k v');
    propagation.mute(false);
    expect([stream(), log()]).toEqual([[], []]);
    client.cmd('SET k v');
    expect([stream(), log()]).toEqual([
      ['SELECT 0', 'SET k v'],
      ['SELECT 0', 'SET k v'],
    ]);
  });
});

describe('propagation of keys that the server deletes', () => {
  test.each([
    ['no', 'DEL'],
    ['yes', 'UNLINK'],
  ])('with "lazyfree-lazy-expire %s", active expiry propagates %s', (lazily, word) => {
    const { server, client, lines } = started(`lazyfree-lazy-expire ${lazily}`);
    for (const key of ['a', 'b', 'c']) client.cmd(`SET ${key} v PX 50`);
    client.cmd('SELECT 3');
    client.cmd('SET d v PX 50');
    lines();
    server.advance(300);
    const actual = lines();
    expect(actual).not.toContain('MULTI');
    expect(actual.filter((line) => line.startsWith('SELECT'))).toEqual(['SELECT 0', 'SELECT 3']);
    expect(actual.filter((line) => line.startsWith(word)).sort()).toEqual(
      ['a', 'b', 'c', 'd'].map((k) => `${word} ${k}`),
    );
  });

  test.each([
    ['no', 'DEL'],
    ['yes', 'UNLINK'],
  ])('with "lazyfree-lazy-eviction %s", eviction propagates %s', (lazily, word) => {
    const { client, lines } = started('maxmemory-policy allkeys-lru', `lazyfree-lazy-eviction ${lazily}`);
    const value = 'x'.repeat(10_000);
    client.cmd('CONFIG SET maxmemory 3mb');
    const alive = new Set<string>();
    for (let i = 0; i < 300; i++) client.run('SET', `k${i}`, value);
    const size = client.cmd('DBSIZE'); // DBSIZE itself may evict keys
    for (const line of lines()) {
      const [name = '', key = ''] = line.split(' ');
      expect(['SELECT', 'SET', word]).toContain(name);
      if (name === 'SET') alive.add(key);
      else if (name === word) expect(alive.delete(key)).toBe(true);
    }
    expect(size).toBe(`:${alive.size}\r\n`);
    expect(alive.size).toBeLessThan(300);
  });

  test('eviction triggered inside a transaction is propagated after the transaction', () => {
    const { client, lines } = started('maxmemory-policy allkeys-lru');
    const value = 'x'.repeat(100_000);
    for (let i = 0; i < 20; i++) client.run('SET', `k${i}`, value);
    lines();
    client.cmd('MULTI');
    client.cmd('SET a 1');
    client.cmd('CONFIG SET maxmemory 2mb');
    client.cmd('SET b 1');
    client.cmd('EXEC');
    expect(lines()).toEqual(['MULTI', 'SET a 1', 'SET b 1', 'EXEC']);
    client.cmd('PING');
    expect(lines().some((line) => line.startsWith('DEL k'))).toBe(true);
  });

  test('WATCH on an expired key propagates nothing, and the later DEL does not abort EXEC', () => {
    const { server, client, lines } = started();
    client.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    client.cmd('SET a v PX 1');
    lines();
    server.advance(20);
    client.cmd('WATCH a');
    expect(lines()).toEqual([]);
    client.cmd('GET a');
    expect(lines()).toEqual(['DEL a']);
    client.cmd('MULTI');
    client.cmd('SET b v');
    expect(client.cmd('EXEC')).toBe('*1\r\n+OK\r\n');
  });

  test('a node that loses a slot propagates DEL for each key in the slot', () => {
    const { server, client, lines } = started();
    client.cmd('SET {a}1 v');
    client.cmd('SET {a}2 v');
    lines();
    server.node.slotsLost([15495]);
    expect(lines().sort()).toEqual(['DEL {a}1', 'DEL {a}2']);
  });
});

describe('propagation of non-deterministic commands', () => {
  test('SPOP with a count is propagated as SREM commands in one transaction', () => {
    const { client, lines } = started();
    client.run('SADD', 's', ...Array.from({ length: 50 }, (_, i) => `m${i}`));
    lines();
    const taken = client.cmd('SPOP s 3').match(/m\d+/g);
    expect(lines()).toEqual(['MULTI', ...(taken ?? []).map((member) => `SREM s ${member}`), 'EXEC']);
  });

  test('SPOP of an integer member is propagated as SREM', () => {
    const { client, lines } = started();
    client.cmd('SADD s 1 22 333');
    lines();
    const taken = client.cmd('SPOP s').split('\r\n')[1];
    expect(lines()).toEqual([`SREM s ${taken}`]);
  });

  test.each(seeds(10))('replaying the stream reproduces the same data (seed %i)', (seed) => {
    const random = new Random(seeded(seed));
    const makers = [...GENERATORS.values()].flat();
    const { server, client, reader: sink } = started();
    const replica = new TestNode('enable-debug-command yes');
    const replicaClient = replica.connect();
    for (let step = 0; step < 400; step++) {
      const args = random.below(20) === 0 ? ['SPOP', random.some('key'), '3'] : random.pick(makers)(random);
      if (random.below(15) === 0) client.cmd('MULTI');
      client.runBytes(args);
      if (random.below(5) === 0) client.cmd('EXEC');
      server.advance(random.below(30));
    }
    client.cmd('DISCARD');
    const stream = sink.take();
    replica.node.engine.suspendExpiry(true);
    for (const args of commandsIn(stream)) expect(replicaClient.runBytes(args).toString('latin1')).not.toMatch(/^-/);
    replica.node.engine.suspendExpiry(false);
    expect(replicaClient.cmd('DEBUG DIGEST')).toBe(client.cmd('DEBUG DIGEST'));
  });
});
