/**
 * RDB files from Redis 7.4 and Valkey 9: supported data loads, and unsupported data is rejected with a specific error.
 */
import { describe, expect, test } from 'vitest';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { isTooNew, readHeader } from '../../src/persistence/versions/rdb-versions.js';
import { feedAll, goldenFile, handMade, NOW, quietServer, startLoading } from './files.js';

/** A time after all field TTLs in the golden files have expired. */
const LATER = 4_102_444_900_000;

describe.each(['of-7.4', 'of-valkey-9'])('%s', (name) => {
  const { bytes, digest } = goldenFile(`${name}.rdb`);

  test.each([1, 7, 1 << 20])('loads completely in chunks of %i bytes', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, bytes, size)).toEqual({ kind: 'done', rest: 0 });
    expect([loader.keysLoaded, server.run('DEBUG', 'DIGEST')]).toEqual([11, digest]);
  });

  test.each([1, 1 << 20])('a hash keeps its field TTLs when it is loaded in chunks of %i bytes', (size) => {
    const { server, loader } = startLoading();
    expect(feedAll(loader, goldenFile(`${name}-mortal.rdb`).bytes, size).kind).toBe('done');
    expect(server.engine.database(0).volatileHashCount).toBe(2);
    expect(server.run('HEXISTS', 'small', 'b')).toBe(':1\r\n');
    server.now = LATER;
    expect(server.run('HKEYS', 'small')).toMatch(/^\*2\r\n\$1\r\n[ac]\r\n\$1\r\n[ac]\r\n$/);
  });

  test('a hash whose field TTLs have all expired loads without those fields', () => {
    const { server, loader } = startLoading({ now: LATER });
    expect(feedAll(loader, goldenFile(`${name}-mortal.rdb`).bytes, 7).kind).toBe('done');
    expect(server.run('HGETALL', 'small')).toBe('*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nc\r\n$1\r\n3\r\n');
    expect(server.run('HMGET', 'big', 'b', 'c', 'd')).toBe('*3\r\n$-1\r\n$-1\r\n$1\r\n4\r\n');
  });
});

/** The Redis 7.4 release candidates store an absolute expiry time with each field. */
describe('hashes from the Redis 7.4 release candidates', () => {
  const moment = 2; // long expired
  const table = [22, 1, 104, 2, moment, 1, 97, 1, 120, 0, 1, 98, 1, 121];
  const entries = [0x81, 97, 2, 0x81, 120, 2, moment, 1, 0x81, 98, 2, 0x81, 121, 2, 0, 1];
  const pack = [23, 1, 104, entries.length + 7, entries.length + 7, 0, 0, 0, 6, 0, ...entries, 255];

  test.each([
    ['table', table],
    ['listpack', pack],
  ])('a hash encoded as a %s loads without its expired fields', (_, bytes) => {
    const { server, loader } = startLoading();
    expect(loader.feed(handMade(bytes)).kind).toBe('done');
    expect(server.run('HGETALL', 'h')).toBe('*2\r\n$1\r\nb\r\n$1\r\ny\r\n');
  });

  test('a hash with only expired fields is skipped', () => {
    const { server, loader } = startLoading();
    expect(loader.feed(handMade([22, 1, 104, 1, moment, 1, 97, 1, 120])).kind).toBe('done');
    expect([server.run('DBSIZE'), loader.emptyKeysSkipped]).toEqual([':0\r\n', 1]);
  });

  test.each<[string, number[]]>([
    ['a listpack without expire times', [23, 1, 104, 13, 13, 0, 0, 0, 2, 0, 0x81, 97, 2, 0x81, 120, 2, 255]],
    ['a duplicate field', [22, 1, 104, 2, 0, 1, 97, 1, 120, 0, 1, 97, 1, 121]],
  ])('%s is reported as corrupt', (_, bytes) => {
    const { loader } = startLoading();
    expect([loader.feed(handMade(bytes)).kind, loader.isUnsupported]).toEqual(['broken', false]);
  });
});

test.each<[string, number[], string]>([
  ['REDIS0013', [243, 1], 'The file contains module key metadata (since Redis 8.6), which'],
  ['VALKEY081', [23, 1, 97], 'Values of type 23 (path hash, since Valkey 9.2) cannot be loaded.'],
])('the load error for a %s file names the unsupported data (bytes %j)', (magic, bytes, words) => {
  const { loader } = startLoading();
  const fed = loader.feed(Buffer.concat([Buffer.from(magic), Buffer.from(bytes)]));
  expect(fed).toEqual({ kind: 'broken', reason: expect.stringContaining(words) });
  expect(loader.isUnsupported).toBe(true);
});

test.each([
  ['REDIS0001', true, false],
  ['REDIS0010', true, false],
  ['REDIS0015', true, false],
  ['REDIS0016', false, true],
  ['REDIS0080', false, true],
  ['VALKEY080', true, false],
  ['VALKEY079', false, false],
  ['VALKEY083', false, true],
  ['REDIS001\xb0', false, false],
])('readHeader() and isTooNew() classify the RDB header %s (readable: %s, too new: %s)', (magic, isRead, isNew) => {
  const bytes = Buffer.from(magic, 'latin1').subarray(0, 9);
  expect([typeof readHeader(bytes) !== 'string', isTooNew(bytes)]).toEqual([isRead, isNew]);
});

test('loading a key outside database 0 in cluster mode fails with an error that explains the cause', () => {
  const { engine } = quietServer();
  const target = { databaseCount: 1, database: () => engine.database(0) };
  const loader = new RdbLoader(target, { checksum: true, isPrimary: true, now: NOW });
  const reason = expect.stringMatching(
    /^Error: .* the 1 configured\. It has keys in database 3, and a cluster .* cluster-databases to at least 4/,
  );
  expect(loader.feed(handMade([254, 3], [0, 1, 97, 1, 120]))).toEqual({ kind: 'broken', reason });
});
