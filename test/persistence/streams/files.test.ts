/**
 * Streams in RDB and AOF files. Streams from Redis 7.0 are written back byte for byte, and streams from other versions
 * can be loaded.
 */
import { describe, expect, test } from 'vitest';
import { eachKey } from '../../../src/keyspace/scan.js';
import { AofWriter } from '../../../src/persistence/aof/aof-writer.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import type { KeyWriter } from '../../../src/persistence/key-writer.js';
import type { CommandRunner } from '../../support/command-runner.js';
import { golden, readAof } from '../aof/files.js';
import { contentOf, keyOf } from '../content.js';
import { feedAll, goldenFile, quietServer, startLoading } from '../files.js';

const { bytes, digest } = goldenFile('streams.rdb');

function loaded(file: Uint8Array, size = 1 << 20): CommandRunner {
  const { server, loader } = startLoading();
  expect(feedAll(loader, file, size)).toEqual({ kind: 'done', rest: 0 });
  return server;
}

/** Serializes each key separately. */
function written({ db }: CommandRunner, writer: KeyWriter): Map<string, Buffer> {
  const keys = new Map<string, Buffer>();
  eachKey(db, (e) => {
    writer.entry(db, e);
    keys.set(keyOf(db, e), Buffer.from(writer.take()));
  });
  return keys;
}

test.each([1, 7, 64, 1 << 20])('streams from redis-server 7.0.15 load in chunks of %i bytes', (size) => {
  const server = loaded(bytes, size);
  expect([server.run('DEBUG', 'DIGEST'), server.engine.size]).toEqual([digest, 7]);
  expect(contentOf(server.engine)).toEqual(contentOf(loaded(bytes).engine));
});

test.each<[string, Buffer, () => KeyWriter]>([
  ['file', bytes, () => new RdbWriter({ compress: true, checksum: true, usage: 'none' })],
  ['rewriting', golden('streams.aof'), () => new AofWriter(null)],
])('each stream is encoded exactly as Redis encoded it (golden %s)', (_, file, writer) => {
  const keys = written(loaded(bytes), writer());
  expect(keys.size).toBe(7);
  for (const [key, own] of keys) expect(file.includes(own), key).toBe(true);
});

/** Redis rejects the XSETID in its own AOF here, because the last ID is below the max deleted ID. */
test("an AOF rewrite restores a last ID that XSETID has lowered, and Redis' own restores the entries", () => {
  const server = quietServer();
  for (const line of golden('set-back.txt').toString().split('\n'))
    if (line !== '' && !line.startsWith('#')) server.run(...line.split(' '));
  const keys = written(server, new AofWriter(null));
  expect(keys.size).toBe(3);
  const [fromOwn, fromRedis] = [quietServer(), quietServer()];
  for (const own of keys.values())
    for (const command of readAof(own, [4096]).commands) expect(fromOwn.run(...command)).not.toMatch(/^-/);
  for (const command of readAof(golden('set-back.aof'), [4096]).commands) fromRedis.run(...command);
  const infoOf = (of: typeof server, key: string): string =>
    of.run('XINFO', 'STREAM', key).replace(/radix.*(?=last-gen)/s, '');
  for (const key of keys.keys()) {
    expect(infoOf(fromOwn, key)).toBe(infoOf(server, key));
    expect(fromRedis.run('XRANGE', key, '-', '+')).toBe(server.run('XRANGE', key, '-', '+'));
  }
});

describe('streams from other Redis versions load', () => {
  const here = contentOf(loaded(bytes).engine)[0];
  /** Masks timestamps, because the files were recorded at different times. */
  const timeless = (text = ''): string => text.replaceAll(/\b1[78]\d{11}\b/g, 'T');

  test.each(['of-7.4-streams.rdb', 'of-6.2-streams.rdb'])('%s', (name) => {
    const file = goldenFile(name);
    for (const size of [1, 1 << 20]) {
      const server = loaded(file.bytes, size);
      expect([server.run('DEBUG', 'DIGEST'), server.engine.size]).toEqual([file.digest, 7]);
      if (name.includes('6.2')) continue;
      for (const [key, text] of contentOf(server.engine)[0] ?? [])
        expect(timeless(text), key).toBe(timeless(here?.get(key)));
    }
  });

  test('stream counters that a Redis 6.2 file lacks are derived from the entries', () => {
    const keys = contentOf(loaded(goldenFile('of-6.2-streams.rdb').bytes).engine)[0];
    expect(keys?.get('trimmed')).toContain('length 3 last 6-0 first 4-0 deleted 0-0 added 3');
    expect(keys?.get('work')).toMatch(/group 123 300-0 4 .*group idle 300-0 4 .*group workers 3-1 -1 /);
  });
});
