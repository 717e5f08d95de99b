/** BulkInserter: batched inserts, duplicate keys and memory leaks. */
import { expect, test } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { NO_EXPIRY, NONE, STRING } from '../../src/keyspace/entry.js';
import { BulkInserter } from '../../src/keyspace/bulk-inserter.js';
import type { Database } from '../../src/keyspace/database.js';
import { seeded } from '../golden/seeded.mjs';
import { CommandRunner } from '../support/command-runner.js';

function entry(db: Database, key: string, at = NO_EXPIRY): number {
  const bytes = Buffer.from(key);
  return db.newEntry(bytes, viewOf(bytes), 0, bytes.length, STRING, at, 0);
}

test('BulkInserter inserts each of 5,000 keys into the correct database', () => {
  const server = new CommandRunner();
  const inserter = new BulkInserter(server.engine);
  const random = seeded(7);
  const keys = new Map<string, number>();
  for (let i = 0; i < 5000; i++) {
    const index = random() < 0.5 ? 0 : 3;
    const key = `${index}:${random()}`;
    keys.set(key, index);
    expect(inserter.add(server.engine.database(index), entry(server.engine.database(index), key, i + 1e13))).toBe(true);
  }
  expect(inserter.flush()).toBe(true);
  for (const [key, index] of keys) {
    const bytes = Buffer.from(key);
    expect(server.engine.database(index).peekBytes(bytes, viewOf(bytes), 0, bytes.length)).not.toBe(NONE);
  }
  const [a, b] = [server.engine.database(0), server.engine.database(3)];
  expect([a.size + b.size, a.volatileCount + b.volatileCount]).toEqual([5000, 5000]);
});

test('BulkInserter.flush() stops at a duplicate key, keeps the earlier entries and frees the later ones', () => {
  for (const duplicate of ['old', 'k1']) {
    const server = new CommandRunner();
    const db = server.engine.database(0);
    server.run('SET', 'old', 'v');
    const inserter = new BulkInserter(server.engine);
    for (const key of ['k1', 'k2', duplicate, 'k3']) inserter.add(db, entry(db, key));
    expect(inserter.flush()).toBe(false);
    expect(Buffer.from(db.bytes(inserter.duplicate)).toString('latin1', db.keyOffset(inserter.duplicate))).toMatch(
      duplicate,
    );
    db.release(inserter.duplicate);
    expect(server.run('DBSIZE')).toBe(':3\r\n');
    server.run('DEL', 'old', 'k1', 'k2');
    const fresh = new CommandRunner();
    fresh.run('SET', 'old', 'v');
    fresh.run('DEL', 'old');
    expect(server.engine.arena.used).toBe(fresh.engine.arena.used);
  }
});

test('BulkInserter.abandon() frees the entries that were not flushed', () => {
  const server = new CommandRunner();
  const db = server.engine.database(0);
  const { used } = server.engine.arena;
  const inserter = new BulkInserter(server.engine);
  inserter.add(db, entry(db, 'k'));
  inserter.abandon();
  expect([inserter.flush(), db.size, server.engine.arena.used]).toEqual([true, 0, used]);
});
