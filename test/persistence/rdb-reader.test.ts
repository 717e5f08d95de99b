/** The RDB loader: files from redis-server in any chunking, error messages, and corrupt input. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { eachKey } from '../../src/keyspace/scan.js';
import { describeValue } from './content.js';
import { feedAll, fileOf, goldenFile, handMade, NOW, quietServer, startLoading } from './files.js';
import { sealed } from './fuzz/payloads.js';
import { tries } from '../support/tries.js';

const KEY_A = [0, 1, 97, 1, 120]; // key a with the string value x

describe('an RDB file from redis-server 7.0.15', () => {
  const { bytes, digest } = goldenFile('seven.rdb');

  test.each([1, 2, 7, 64, 1000, 1 << 20])('loads in chunks of %i bytes', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, bytes, size)).toEqual({ kind: 'done', rest: 0 });
    expect(server.run('DEBUG', 'DIGEST')).toBe(digest);
    expect([loader.keysLoaded, loader.bytesLoaded, loader.aux.get('redis-ver')]).toEqual([26, bytes.length, '7.0.15']);
  });

  test('reports the bytes after the end of the file as `rest`', () => {
    const { loader } = startLoading();
    expect(loader.feed(Buffer.concat([bytes, Buffer.from('PING\r\n')]))).toEqual({ kind: 'done', rest: 6 });
  });

  test('leaves the loader waiting for more bytes when truncated at any offset, and the load can be aborted', () => {
    const server = quietServer();
    for (let end = 0; end < bytes.length; end += 997) {
      const { loader } = startLoading({}, server);
      expect(feedAll(loader, bytes.subarray(0, end), 5000).kind).toBe('more');
      loader.abandon();
      expect(loader.feed(Buffer.from('x')).kind).toBe('broken');
    }
  });

  test('fails to load after any single bit flip', () => {
    const server = quietServer();
    for (let at = 0; at < bytes.length; at += 487) {
      const corrupted = Buffer.from(bytes);
      corrupted[at] = (corrupted[at] ?? 0) ^ (1 << (at % 8));
      expect(feedAll(startLoading({}, server).loader, corrupted, 100_000).kind, `byte ${at}`).not.toBe('done');
    }
  });

  test('does not make the loader throw when corrupted with checksums off, and the loaded keys are readable', () => {
    const byte = fc.nat(bytes.length - 1);
    const server = quietServer();
    fc.assert(
      fc.property(fc.array(fc.tuple(byte, fc.nat(255)), { minLength: 1, maxLength: 4 }), (turns) => {
        const corrupted = Buffer.from(bytes);
        for (const [at, value] of turns) corrupted[at] = value;
        const { loader } = startLoading({ checksum: false }, server);
        feedAll(loader, corrupted, 5000);
        loader.abandon();
        for (const index of [0, 9]) {
          const db = server.engine.database(index);
          eachKey(db, (e) => expect(describeValue(db, e)).toContain(' '));
        }
      }),
      { numRuns: tries(80) },
    );
  });

  test('is loaded with its LFU counters', () => {
    const { server, loader } = startLoading();
    server.engine.usage = 'lfu';
    expect(feedAll(loader, goldenFile('lfu.rdb').bytes, 999).kind).toBe('done');
    expect(server.run('DEBUG', 'DIGEST')).toBe(digest);
    expect(server.run('OBJECT', 'FREQ', 'text')).toBe(':5\r\n');
  });
});

/**
 * Encodings that Redis 2.6 to 6.2 wrote and Redis 7.0 no longer writes. The files are handmade, and the digests come
 * from redis-server.
 */
describe.each([
  ['of-2.6.rdb', 21],
  ['of-3.2.rdb', 2],
])('an RDB file from an older Redis version (%s)', (name, keys) => {
  const { bytes, digest } = goldenFile(name);

  test.each([1, 7, 1000, 1 << 20])('loads in chunks of %i bytes', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, bytes, size)).toEqual({ kind: 'done', rest: 0 });
    expect([loader.keysLoaded, server.run('DEBUG', 'DIGEST')]).toEqual([keys, digest]);
  });

  test('leaves the loader waiting for more bytes when truncated at any offset', () => {
    const server = quietServer();
    for (let end = 0; end < bytes.length; end += bytes.length > 1000 ? 97 : 1) {
      const { loader } = startLoading({}, server);
      expect(loader.feed(bytes.subarray(0, end))).toEqual({ kind: 'more' });
      loader.abandon();
    }
  });
});

describe('loading keys with expiry times', () => {
  const file = handMade([252, ...moment(NOW - 1), ...KEY_A], [252, ...moment(NOW)], [0, 1, 98, 1, 120]);

  test('a primary drops expired keys but keeps one that expires exactly now', () => {
    const { server, loader } = startLoading();
    expect(loader.feed(file).kind).toBe('done');
    expect([loader.keysLoaded, loader.keysExpired, server.run('DBSIZE')]).toEqual([1, 1, ':1\r\n']);
  });

  test('a replica keeps expired keys', () => {
    const { server, loader } = startLoading({ isPrimary: false });
    loader.feed(file);
    expect([loader.keysLoaded, loader.keysExpired, server.run('DBSIZE')]).toEqual([2, 0, ':2\r\n']);
  });

  test('an expire time of -1 means no TTL', () => {
    const { server, loader } = startLoading();
    loader.feed(handMade([252, ...moment(-1), ...KEY_A]));
    expect(server.run('PEXPIRETIME', 'a')).toBe(':-1\r\n');
  });

  test('an expire time in seconds, as written by Redis 2.4, is converted', () => {
    const { server, loader } = startLoading();
    loader.feed(handMade([253, 0, 0, 0, 0x70, ...KEY_A]));
    expect(server.run('PEXPIRETIME', 'a')).toBe(`:${0x70000000 * 1000}\r\n`);
  });
});

/** A file with a listpack-encoded set under the key s. */
function smallSet(...members: string[]): Buffer {
  const entries = members.flatMap((text) => [0x80 + text.length, ...Buffer.from(text), text.length + 1]);
  const size = entries.length + 7;
  return handMade([20, 1, 115, size, size, 0, 0, 0, members.length, 0, ...entries, 255]);
}

function codeOf(x: number | string): number {
  return typeof x === 'number' ? x : x.charCodeAt(0);
}

function moment(ms: number): number[] {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(ms));
  return [...bytes];
}

describe('the loader rejects', () => {
  const cases: [string, Buffer, string][] = [
    ['a file with a wrong signature', Buffer.from('RUBIS0010'), 'Wrong signature trying to load DB from file'],
    [
      'a newer RDB version',
      Buffer.from('REDIS0099'),
      "Can't handle RDB format version 99. To try a newer version, start the server with 'rdb-version-check relaxed'.",
    ],
    ['a version with a flipped bit', Buffer.from('REDIS001\xb0', 'latin1'), "Can't handle RDB format version 1"],
    ['a non-numeric version', Buffer.from('REDISabcd'), "Can't handle RDB format version 0"],
    ['a duplicate key', handMade(KEY_A, KEY_A), "RDB has duplicated key 'a' in DB 0"],
    ['a length with a string encoding', handMade([254, 0xc0, 1]), 'Invalid length.'],
    ['a library without a shebang line', handMade([245, 1, 120]), 'Failed loading library, Missing library metadata'],
    ['an unknown value type', handMade([33, 1, 97, 0]), "Unknown RDB encoding type 33 (key 'a' in DB 0, type 33)"],
    [
      'too many databases',
      handMade([254, 16]),
      "Error: the snapshot uses a database beyond the 16 configured. Raise 'databases'. Exiting",
    ],
    [
      'module aux data with an unknown tag',
      handMade([247, 0x81, ...Buffer.from('00100000000ffc01', 'hex'), 2, 2, 9]),
      'Invalid length.',
    ],
    ['a set with a duplicate member', handMade([2, 1, 97, 2, 1, 120, 1, 120]), 'Duplicate set members detected'],
    ['a listpack set with a duplicate member', smallSet('a', 'a'), 'Set listpack integrity check failed.'],
    ['a corrupt listpack set', handMade([20, 1, 97, 1, 2]), 'Set listpack integrity check failed.'],
    ['a corrupt list', handMade([18, 1, 97, 1, 2, 1, 120]), 'Listpack integrity check failed.'],
    ['a corrupt list in database 3', handMade([254, 3, 18, 1, 97, 1, 2, 1, 120]), "(key 'a' in DB 3, type 18)"],
    ['an LZF string shorter than declared', handMade([0, 1, 97, 0xc3, 2, 4, 0, 97]), 'Invalid length or string.'],
    ['an LZF string with an impossible length', handMade([0, 1, 97, 0xc3, 1, 0x44, 0]), 'Invalid length or string.'],
    ['a string with an unknown encoding', handMade([0, 1, 97, 0xff]), 'Invalid length or string.'],
    ['an oversized string', handMade([0, 1, 97, 0x81, 1, 0, 0, 0, 0, 0, 0, 0]), 'Invalid length or string.'],
    [
      'a long key with odd bytes',
      handMade([33, 0x40, 200, 10, ...'a'.repeat(199)].map(codeOf)),
      `(key '\\n${'a'.repeat(127)}' in`,
    ],
    ['a wrong checksum', Buffer.from('REDIS0010\xff12345678', 'latin1'), 'Wrong RDB checksum: the content gives '],
  ];

  test.each(cases)('%s', (_, file, reason) => {
    for (const size of [1, 1000]) {
      const { server, loader } = startLoading();
      const fed = feedAll(loader, file, size);
      expect(fed).toEqual({ kind: 'broken', reason: expect.stringContaining(reason) });
      expect(server.engine.size).toBeLessThanOrEqual(1);
    }
  });
});

test('a listpack-encoded set from Redis 7.2 loads', () => {
  const { server, loader } = startLoading();
  const file = smallSet('a', '12', 'bc');
  file.write('0011', 5);
  expect(loader.feed(file).kind).toBe('done');
  server.run('SADD', 'same', 'bc', '12', 'a');
  expect(server.run('SDIFF', 's', 'same')).toBe('*0\r\n');
  expect([server.run('SCARD', 's'), server.run('OBJECT', 'ENCODING', 's')]).toEqual([':3\r\n', '$9\r\nhashtable\r\n']);
  expect(startLoading().loader.feed(smallSet()).kind).toBe('done');
});

test('an empty collection is skipped and counted', () => {
  const { server, loader } = startLoading();
  expect(loader.feed(handMade([2, 1, 98, 0], KEY_A)).kind).toBe('done');
  expect([loader.emptyKeysSkipped, loader.keysLoaded, server.run('DBSIZE')]).toEqual([1, 1, ':1\r\n']);
});

test('a file without a checksum loads and sets checksumMissing', () => {
  const { loader } = startLoading();
  expect(loader.feed(handMade(KEY_A)).kind).toBe('done');
  expect(loader.checksumMissing).toBe(true);
});

test('a long string is loaded incrementally, and freed if the load is aborted', () => {
  const from = quietServer();
  const value = Buffer.from(Array.from({ length: (1 << 20) + 5 }, (_, i) => Math.imul(i, i) >>> 11));
  from.run('SET', 'before', 'x');
  from.run('SET', 'long', value);
  from.run('PEXPIREAT', 'long', '4102444800000');
  const file = fileOf(from, 1e9);
  for (const size of [7000, 70_000, 1 << 20, 1 << 23]) {
    const { server, loader } = startLoading();
    expect(feedAll(loader, file, size)).toEqual({ kind: 'done', rest: 0 });
    expect(server.run('DEBUG', 'DIGEST')).toBe(from.run('DEBUG', 'DIGEST'));
  }
  const { server, loader } = startLoading();
  const { used } = server.engine.arena;
  feedAll(loader, file.subarray(0, 1 << 19), 50_000);
  loader.abandon();
  server.run('DEL', 'before');
  expect(server.engine.arena.used - used).toBeLessThan(1 << 19);
});

test('a huge declared length allocates no memory before the data arrives', () => {
  const promises: number[][] = [
    [0, 0x80, 0x40, 0, 0, 0, 97],
    [2, 1, 97, 0x81, 16, 0, 0, 0, 0, 0, 0, 0, 1, 120],
    [0, 1, 97, 0x80, 0x7f, 0, 0, 0, 120],
  ];
  for (const promise of promises) {
    const { server, loader } = startLoading();
    const before = server.engine.arena.reserved;
    expect(loader.feed(Buffer.concat([Buffer.from('REDIS0010'), Buffer.from(promise)])).kind).toBe('more');
    expect(server.engine.arena.reserved - before).toBeLessThanOrEqual(1 << 24);
  }
});

const SET_OF_X = Buffer.from(sealed(Uint8Array.of(2, 1, 1, 120)));

test('a sorted set that is loaded in chunks is not affected by a RESTORE between two chunks', () => {
  const maker = quietServer();
  maker.run('ZADD', 'big', ...Array.from({ length: 500 }, (_, i) => [String(i), `member ${i}`]).flat());
  const file = fileOf(maker, 1 << 20);
  const { loader, server } = startLoading();
  for (let at = 0; at < file.length; at += 1000) {
    loader.feed(file.slice(at, at + 1000));
    expect(server.run('RESTORE', 'set', '0', SET_OF_X, 'REPLACE')).toBe('+OK\r\n');
  }
  const all = ['ZRANGE', 'big', '0', '-1', 'WITHSCORES'];
  expect(server.run(...all)).toBe(maker.run(...all));
});
