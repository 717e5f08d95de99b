/** Runs every operation that depends on a value's type or encoding against every kind of value. */
import { describe, expect, test } from 'vitest';
import {
  HASH_LISTPACK,
  HASH_LISTPACK_TTL,
  HASH_TABLE,
  HASH_TABLE_TTL,
  type Kind,
  KINDS,
  LIST,
  type MODULE,
  LIST_LISTPACK,
  SET_INTSET,
  SET_LISTPACK,
  SET_TABLE,
  STREAM,
  STRING,
  STRING_EMBSTR,
  STRING_RAW,
  TYPE_NAMES,
  ZSET_LISTPACK,
  ZSET_TREE,
} from '../../../src/keyspace/entry.js';
import { eachKey } from '../../../src/keyspace/scan.js';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { serverWithAof } from './aof/aof-server.js';

interface Sample {
  /** Commands that create the key `k` with this kind. */
  readonly create: readonly string[];
  /** A command that returns the whole value of `k` in a fixed order. */
  readonly read: string;
  /** A command that changes the content of `k`. */
  readonly change: string;
  /** The profile that has this kind. Default: redis-7.0. */
  readonly compat?: string;
}

const repeat = (item: (i: number) => string) => Array.from({ length: 600 }, (_, i) => item(i)).join(' ');
const fieldNames = repeat((i) => `f${i}`);
const asString = { read: 'GET k', change: 'APPEND k 0' };
const asSet = { read: 'SORT k ALPHA', change: 'SADD k 0' };
const asSortedSet = { read: 'ZRANGE k 0 -1 WITHSCORES', change: 'ZINCRBY k 1 m1' };

/** Module values are covered by test/modules/values.test.ts. */
const SAMPLES: Record<Exclude<Kind, typeof MODULE>, Sample> = {
  [STRING]: { create: ['SET k value'], ...asString },
  [STRING_RAW]: { create: ['SET k val', 'APPEND k ue'], ...asString },
  [STRING_EMBSTR]: { create: ['INCRBYFLOAT k 1.5'], ...asString },
  [LIST]: { create: [`RPUSH k ${repeat((i) => `element-number-${i}`)}`], read: 'LRANGE k 0 -1', change: 'LSET k 9 x' },
  [SET_INTSET]: { create: ['SADD k 1 -70000 5000000000'], ...asSet },
  [SET_TABLE]: { create: [`SADD k ${fieldNames}`], ...asSet },
  [HASH_LISTPACK]: { create: ['HSET k f1 v f2 7'], read: 'HGETALL k', change: 'HSET k f1 x' },
  [HASH_TABLE]: {
    create: [`HSET k ${repeat((i) => `f${i} v${i}`)}`],
    read: `HMGET k ${fieldNames}`,
    change: 'HSET k f1 x',
  },
  [SET_LISTPACK]: { create: ['SADD k b 1 a'], read: 'SMEMBERS k', change: 'SADD k 0', compat: 'valkey-9' },
  [LIST_LISTPACK]: { create: ['RPUSH k b 1 a'], read: 'LRANGE k 0 -1', change: 'LSET k 1 x', compat: 'redis-8' },
  [HASH_LISTPACK_TTL]: {
    create: ['HSET k f1 v f2 7', 'HPEXPIREAT k 3000000000000 FIELDS 1 f2'],
    read: 'HPEXPIRETIME k FIELDS 2 f1 f2',
    change: 'HSET k f2 x',
    compat: 'redis-8',
  },
  [HASH_TABLE_TTL]: {
    create: [`HSETEX k PXAT 3000000000000 FIELDS 600 ${repeat((i) => `f${i} v${i}`)}`, 'HPERSIST k FIELDS 1 f7'],
    read: `HPEXPIRETIME k FIELDS 600 ${fieldNames}`,
    change: 'HSET k f1 x',
    compat: 'valkey-9',
  },
  [ZSET_LISTPACK]: { create: ['ZADD k 0.1 m1 -inf m2'], ...asSortedSet },
  [ZSET_TREE]: { create: [`ZADD k ${repeat((i) => `${i / 3} m${i}`)}`], ...asSortedSet },
  [STREAM]: {
    create: ['XADD k 1-1 a b', 'XADD k 2-1 c d', 'XGROUP CREATE k g 0', 'XREADGROUP GROUP g c COUNT 1 STREAMS k >'],
    read: 'XINFO STREAM k FULL',
    change: 'XADD k 3-1 e f',
  },
};

const EXPIRE_AT = 4_000_000_000_000;
const OK = '+OK\r\n';

const kinds = (Object.keys(SAMPLES).map(Number) as (keyof typeof SAMPLES)[]).map((kind) => ({
  kind,
  type: TYPE_NAMES[KINDS[kind].type],
  encoding: KINDS[kind].encoding,
}));

describe.each(kinds)('a $type with encoding $encoding (kind $kind)', ({ kind, type }) => {
  const { create, read, change, compat = 'redis-7.0' } = SAMPLES[kind];
  const baseConfig = ['enable-debug-command yes', `compat ${compat}`];
  type Server = ReturnType<typeof serverWithAof>;

  function serverWithKey(...config: string[]): Server {
    const server = serverWithAof([...baseConfig, ...config]);
    for (const command of [...create, `PEXPIREAT k ${EXPIRE_AT}`]) expect(server.cmd(command)).not.toMatch(/^-/);
    return server;
  }

  function stateOf(server: Server, key = 'k'): string[] {
    const commands = ['TYPE k', 'PEXPIRETIME k', 'DEBUG DIGEST-VALUE k', read];
    return commands.map((command) => server.cmd(command.replace(/ k\b/, ` ${key}`)));
  }

  test('the sample commands create a value of this type and encoding', () => {
    const server = serverWithKey();
    const db = server.node.engine.database(0);
    const found: Kind[] = [];
    eachKey(db, (e) => void found.push(db.kind(e)));
    expect(found).toEqual([kind]);
    expect(stateOf(server).slice(0, 2)).toEqual([`+${type}\r\n`, `:${EXPIRE_AT}\r\n`]);
    expect(server.cmd(read)).not.toMatch(/^-/);
  });

  test('DUMP followed by RESTORE preserves the value', () => {
    const server = serverWithKey();
    const reply = server.cmd('DUMP k');
    const payload = Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1');
    const client = server.connect();
    client.send(encodeRequest(['RESTORE', 'restored', String(EXPIRE_AT), payload, 'ABSTTL']));
    expect(client.take()).toBe(OK);
    expect(stateOf(server, 'restored')).toEqual(stateOf(server));
  });

  test('DEBUG RELOAD preserves the value', () => {
    const server = serverWithKey();
    const before = stateOf(server);
    expect(server.cmd('DEBUG RELOAD')).toBe(OK);
    expect(stateOf(server)).toEqual(before);
  });

  test.each(['yes', 'no'])('an AOF rewrite with aof-use-rdb-preamble %s preserves the value', (preamble) => {
    const server = serverWithKey(`aof-use-rdb-preamble ${preamble}`);
    const before = stateOf(server);
    server.cmd('BGREWRITEAOF');
    server.pass(200);
    expect(server.cmd('INFO persistence')).toMatch(/aof_rewrite_in_progress:0.*aof_rewrites:1/s);
    const restarted = serverWithAof(baseConfig, server.disk);
    // The restarted server has its own virtual clock, and XCLAIM clamps stream delivery times to that clock. Mask them.
    const stable = (state: string[]) => state.map((text) => text.replace(/:170000000000\d/g, ':now'));
    expect(stable(stateOf(restarted))).toEqual(stable(before));
  });

  test('COPY creates an equal value that shares no memory with the source', () => {
    const server = serverWithKey();
    const before = stateOf(server);
    expect(server.cmd('COPY k copy')).toBe(':1\r\n');
    server.cmd(change);
    expect(stateOf(server, 'copy')).toEqual(before);
  });

  test('DEBUG DIGEST changes when the value changes', () => {
    const server = serverWithKey();
    const before = server.cmd('DEBUG DIGEST');
    server.cmd(change);
    expect(server.cmd('DEBUG DIGEST')).not.toBe(before);
  });

  test('UNLINK frees all memory of the value', () => {
    const server = serverWithKey();
    const { arena } = server.node.engine;
    const usedAfterUnlink = () => {
      expect(server.cmd('UNLINK k')).toBe(':1\r\n');
      server.pass(200);
      return arena.used;
    };
    const empty = usedAfterUnlink();
    for (const command of create) server.cmd(command);
    expect(arena.used).toBeGreaterThan(empty);
    expect(usedAfterUnlink()).toBe(empty);
  });
});

test('a small set of Redis 7.0 is stored as a listpack, and reported and dumped as a hash table', () => {
  const [server, valkey] = ['redis-7.0', 'valkey-9'].map((compat) =>
    serverWithAof(['enable-debug-command yes', `compat ${compat}`]),
  );
  for (const each of [server, valkey]) each.cmd('SADD k b 1 a');
  expect(server.cmd('DEBUG RELOAD')).toBe(OK);
  expect(server.cmd('MEMORY USAGE k')).toBe(valkey.cmd('MEMORY USAGE k'));
  expect(server.cmd('SMEMBERS k')).toBe(valkey.cmd('SMEMBERS k'));
  expect(server.cmd('OBJECT ENCODING k')).toBe('$9\r\nhashtable\r\n');
  expect(server.cmd('DUMP k')).toContain('\n\x02\x03\x01b\xc0\x01\x01a\x0a\x00');
  expect(server.cmd('DEBUG HTSTATS-KEY k')).toContain('number of elements: 3');
});

describe.each(['valkey-9', 'redis-8'])('hashes with shared field names (%s)', (compat) => {
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  const pairs = ['first_name Ada', 'last_name Lovelace', 'year_of_birth 1815'];
  const newServer = () => serverWithAof(['enable-debug-command yes', `compat ${compat}`]);

  test.each([
    ['DEBUG RELOAD'],
    ['FLUSHALL'],
    ['FLUSHALL ASYNC'],
    ['BGSAVE', 'HDEL k19 last_name', 'FLUSHDB'],
    ['COPY k19 k0 REPLACE', 'RENAME k18 k1', 'EXPIRE k17 100', 'SET k16 x', 'UNLINK k16'],
    ['HDEL k19 last_name', 'HSET k19 a b', 'HPEXPIREAT k19 3000000000000 FIELDS 1 year_of_birth'],
  ])('equal ordinary hashes and leak nothing after %s', (...commands) => {
    const [shared, plain] = [newServer(), newServer()];
    const used = (server: typeof shared) => server.node.engine.arena.used;
    const onBoth = (command: string) => expect(shared.cmd(command)).toBe(plain.cmd(command));
    for (let round = 0; round < 2; round++) {
      for (const key of keys) {
        shared.cmd(`HSET ${key} ${pairs.join(' ')}`);
        for (const pair of pairs) plain.cmd(`HSET ${key} ${pair}`);
      }
      expect(used(shared)).toBeLessThan(used(plain));
      for (const command of commands) onBoth(command);
      for (const server of [shared, plain]) server.pass(200);
      for (const key of keys) for (const command of ['OBJECT ENCODING', 'DUMP', 'DEL']) onBoth(`${command} ${key}`);
      expect(used(shared)).toBe(used(plain));
    }
  });

  test('a snapshot has the fields of its start, even if all users of the names are deleted', () => {
    const server = newServer();
    for (const key of keys) server.cmd(`HSET ${key} ${pairs.join(' ')}`);
    const before = server.cmd('DEBUG DIGEST');
    for (const command of ['BGSAVE', 'HDEL k19 last_name', 'DEL k18', 'FLUSHDB']) server.cmd(command);
    server.pass(200);
    expect(server.cmd('DEBUG RELOAD NOSAVE')).toBe(OK);
    expect(server.cmd('DEBUG DIGEST')).toBe(before);
  });
});
