/**
 * The command-format AOF writer: its output matches redis-server, does not depend on chunking, and is a point-in-time
 * snapshot.
 */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import { HASH_TABLE, SET_TABLE, STRING_EMBSTR, ZSET_TREE } from '../../../src/keyspace/entry.js';
import type { Database } from '../../../src/keyspace/database.js';
import { eachKey } from '../../../src/keyspace/scan.js';
import { AofWriter, timestampAnnotation } from '../../../src/persistence/aof/aof-writer.js';
import type { KeyWriter } from '../../../src/persistence/key-writer.js';
import { Snapshot } from '../../../src/persistence/snapshot.js';
import { CommandRunner } from '../../support/command-runner.js';
import { aDraw, anyWrite, aTurn, isFlush } from '../any-write.js';
import { contentOf, keyOf } from '../content.js';
import { goldenServer, quietServer, writtenBy } from '../files.js';
import { golden, goldenDigest, readAof, serverOf } from './files.js';

const UNORDERED = [SET_TABLE, HASH_TABLE, ZSET_TREE];

/** Returns the commands that recreate all keys of a server. */
function written(server: CommandRunner): string {
  const writer = new AofWriter(null);
  eachKey(server.db, (e) => writer.entry(server.db, e));
  return Buffer.from(writer.take()).toString('latin1');
}

describe('an AOF base file written by redis-server', () => {
  test('matches the output of AofWriter byte for byte for values with a defined element order', () => {
    const { engine } = goldenServer();
    const bytes = golden('base.aof');
    let compared = 0;
    for (const index of [0, 9]) {
      const db = engine.database(index);
      eachKey(db, (e) => {
        if (UNORDERED.includes(db.kind(e))) return;
        const writer = new AofWriter(null);
        writer.entry(db, e);
        expect(bytes.includes(Buffer.from(writer.take())), keyOf(db, e)).toBe(true);
        compared++;
      });
    }
    expect(compared).toBe(20);
  });

  test('has the same commands and total size as the output of AofWriter', () => {
    const sorted = (bytes: Uint8Array) =>
      readAof(bytes, [1000])
        .commands.map(([name, key, ...rest]) => `${name} ${key} ${rest.length}`)
        .sort();
    const ours = writtenBy(new AofWriter(1_700_000_000), goldenServer(), 1e9);
    expect(sorted(ours)).toEqual(sorted(golden('base.aof')));
    expect(ours.length).toBe(golden('base.aof').length);
  });

  test('produces the recorded DEBUG DIGEST when it is replayed', () => {
    expect(serverOf(golden('base.aof')).run('DEBUG', 'DIGEST')).toBe(goldenDigest('base.aof'));
    expect(serverOf(golden('first.aof')).run('DEBUG', 'DIGEST')).toBe(goldenDigest('base.aof'));
    expect(serverOf(golden('base.aof'), golden('incr.aof')).run('DEBUG', 'DIGEST')).toBe(goldenDigest('incr.aof'));
  });
});

describe('a dataset with all types', () => {
  const server = goldenServer();

  test.each([1, 100, 1e9])('produces the same AOF when written in chunks of %i bytes', (bytes) => {
    const file = writtenBy(new AofWriter(null), server, bytes);
    expect(file.equals(writtenBy(new AofWriter(null), server, 1e9))).toBe(true);
    expect(serverOf(file).run('DEBUG', 'DIGEST')).toBe(server.run('DEBUG', 'DIGEST'));
  });
});

const EXPIRE_AT = 1_800_000_000_123;
const PEXPIREAT = `*3 $9 PEXPIREAT $1 k $13 ${EXPIRE_AT}`;

// biome-ignore format: a table
test.each<[string, string[], string]>([
  ['a string',             ['SET k v'],                       '*3 $3 SET $1 k $1 v'],
  ['an integer',           ['SET k 12345'],                   '*3 $3 SET $1 k $5 12345'],
  ['a volatile string',    [`SET k v PXAT ${EXPIRE_AT}`],         `*3 $3 SET $1 k $1 v ${PEXPIREAT}`],
  ['a list',               ['RPUSH k a 1 b'],                 '*5 $5 RPUSH $1 k $1 a $1 1 $1 b'],
  ['a set of integers',    ['SADD k 300 -5'],                 '*4 $4 SADD $1 k $2 -5 $3 300'],
  ['a set',                ['SADD k a'],                      '*3 $4 SADD $1 k $1 a'],
  ['a hash',               ['HSET k f v g 2'],                '*6 $5 HMSET $1 k $1 f $1 v $1 g $1 2'],
  ['a sorted set',         ['ZADD k 0.5 a -inf b'],           '*6 $4 ZADD $1 k $4 -inf $1 b $3 0.5 $1 a'],
  ['an inexact score',     ['ZADD k 0.1 a'],                  '*4 $4 ZADD $1 k $19 0.10000000000000001 $1 a'],
  ['a volatile list', ['RPUSH k a', `PEXPIREAT k ${EXPIRE_AT}`], `*3 $5 RPUSH $1 k $1 a ${PEXPIREAT}`],
])('AofWriter writes the expected commands for %s', (_, commands, expected) => {
  const server = quietServer();
  for (const command of commands) server.run(...command.split(' '));
  expect(written(server)).toBe(`${expected} `.replaceAll(' ', '\r\n'));
});

test.each([
  [63, [63]],
  [64, [64]],
  [65, [64, 1]],
  [200, [64, 64, 64, 8]],
])('a collection with %i elements is split into commands of at most 64 elements', (count, expected) => {
  const elements = Array.from({ length: count }, (_, i) => `e${i}`);
  const pairs = elements.flatMap((element, i) => [String(i), element]);
  for (const [width, ...command] of [
    [1, 'RPUSH', 'k', ...elements],
    [1, 'SADD', 'k', ...elements],
    [2, 'HSET', 'k', ...pairs],
    [2, 'ZADD', 'k', ...pairs],
  ] as const) {
    const server = quietServer();
    server.run(...command);
    server.run('PEXPIREAT', 'k', '1800000000000');
    const commands = readAof(Buffer.from(written(server)), [1e6]).commands;
    expect(commands.map(({ length }) => (length - 2) / width).slice(0, -1)).toEqual(expected);
    expect(commands.at(-1)?.join(' ')).toBe('PEXPIREAT k 1800000000000');
  }
});

/** Longer than a batch of elements, and no multiple of a string's chunks. */
const LONG_VALUE = 'abcdefg'.repeat(50_000);
const DELIVERED = ['XADD k 1-1 f v', 'XADD k 2-1 f v', 'XGROUP CREATE k g 0', 'XREADGROUP GROUP g c STREAMS k >'];

test.each([
  ['a string that ends inside a chunk', [`SET k ${LONG_VALUE}`], 'GET k'],
  ['a long element among short ones', [`RPUSH k a ${LONG_VALUE} b`], 'LRANGE k 0 -1'],
  ['the last ID of an empty stream', ['XADD k 5-1 f v', 'XDEL k 5-1'], 'XADD k 5-* f v'],
  ['the TTL of a stream', ['XADD k 1-1 f v', `PEXPIREAT k ${EXPIRE_AT}`], 'PEXPIRETIME k'],
  ['an entry that XNACK has released', [...DELIVERED, 'XNACK k g FAIL IDS 1 1-1'], 'XPENDING k g - + 10'],
  ['an idempotent ID', ['XADD k IDMP p i * f v'], 'XADD k IDMP p i * f v'],
  ['the idempotency settings', ['XADD k 1-1 f v', 'XCFGSET k IDMP-DURATION 7 IDMP-MAXSIZE 9'], 'XINFO STREAM k'],
])('a rewrite keeps %s', (_, commands, query) => {
  const [before, after] = [0, 1].map(() => new CommandRunner(1, { profile: PROFILES['redis-8'] }));
  for (const command of commands) expect(before.run(...command.split(' '))).not.toMatch(/^-/);
  const file = readAof(Buffer.from(written(before), 'latin1'), [1e6]);
  expect(file.damage).toBeNull();
  for (const command of file.commands) after.run(...command);
  expect(after.run(...query.split(' '))).toBe(before.run(...query.split(' ')));
});

test('a 3 MiB string is written in chunks', () => {
  const server = quietServer();
  const value = 'x'.repeat(3 << 20);
  server.run('SET', 'k', value);
  server.run('PEXPIREAT', 'k', '1800000000000');
  const writer = new AofWriter(null);
  let pieces = 0;
  eachKey(server.db, (e) => {
    expect(writer.isHuge(server.db, e)).toBe(true);
    const all = writer.startEntry(server.db, e);
    while (!all.writeChunk(1000)) pieces++;
  });
  expect(pieces).toBeGreaterThan(10);
  expect(writer.pendingBytes).toBe(value.length + 78);
  const { commands, damage } = readAof(writer.take(), [1e5]);
  expect(damage).toBeNull();
  expect(commands[0]?.[2]?.toString()).toBe(value);
  expect(writer.pendingBytes).toBe(0);
});

test('AofWriter starts the file with a timestamp annotation if timestamps are enabled', () => {
  expect(timestampAnnotation(1_700_000_000)).toBe('#TS:1700000000\r\n');
  const writer = new AofWriter(1_700_000_000);
  writer.begin();
  writer.selectDatabase(12);
  expect(Buffer.from(writer.take()).toString()).toBe('#TS:1700000000\r\n*2\r\n$6\r\nSELECT\r\n$2\r\n12\r\n');
});

// ── snapshots ───────────────────────────────────────────────────────────────

/** Uses tiny thresholds, so that chunked and open values occur often. */
class SmallAofWriter extends AofWriter {
  override readonly openAbove = 6;

  override createSideWriter(): KeyWriter {
    return new SmallAofWriter(null);
  }

  override isHuge(db: Database, e: number): boolean {
    const kind = db.kind(e);
    if (kind <= STRING_EMBSTR) return db.valueLength(e) > 40;
    return db.engine.values.count(kind, db.record(e)) > 3;
  }
}

const DATABASES = 3;

/**
 * Removes the data that the command format cannot preserve, in Redis or here: the seen times of consumers, and pending
 * entries that were deleted from the stream.
 */
function toldByCommands(keys: Map<string, string>): Map<string, string> {
  const told = (text: string): string => text.replaceAll(/(│ group \S+ \S+ \S+)[^│]*/g, '$1 ');
  return new Map([...keys].map(([key, text]) => [key, told(text)]));
}

test('an AOF snapshot contains the data as it was at the start, regardless of concurrent writes', () => {
  const runs = fc.tuple(
    fc.array(aDraw, { minLength: 20, maxLength: 300, size: 'max' }),
    fc.array(aTurn, { minLength: 20, maxLength: 200, size: 'max' }),
    fc.integer({ min: 1, max: 100 }),
  );
  fc.assert(
    fc.property(runs, ([before, turns, bytes]) => {
      const server = new CommandRunner(DATABASES);
      const { limits } = server.engine.values;
      // Low limits make more values use the hash table encoding.
      limits.hashMaxListpackEntries = limits.zsetMaxListpackEntries = limits.setMaxIntsetEntries = 4;
      limits.streamNodeMaxEntries = 3;
      for (const draw of before) if (!isFlush(draw)) anyWrite(server, draw);
      const expected = contentOf(server.engine);
      const writer = new SmallAofWriter(1_700_000_000);
      const snapshot = new Snapshot(server.engine, writer, []);
      const file: Uint8Array[] = [];
      for (const turn of turns) {
        if (turn !== null) anyWrite(server, turn);
        else if (snapshot.step(bytes) === 'more') file.push(writer.take());
      }
      while (snapshot.step(bytes) === 'more') file.push(writer.take());
      const loaded = serverOf(Buffer.concat([...file, writer.take()]));
      expect(contentOf(loaded.engine).slice(0, DATABASES).map(toldByCommands)).toEqual(expected.map(toldByCommands));
    }),
    { numRuns: 15 },
  );
});
