/** Temporary databases for a full sync, and the incremental freeing of replaced databases. */
import { describe, expect, test } from 'vitest';
import type { Engine } from '../../src/keyspace/engine.js';
import { NO_EXPIRY } from '../../src/keyspace/entry.js';
import type { Database } from '../../src/keyspace/database.js';
import { Request } from '../../src/resp/request.js';
import { CommandRunner } from '../support/command-runner.js';
import { TestNode } from '../support/test-node.js';
import { newEngine } from './model.js';

function fill(db: Database, from: number, to: number): void {
  for (let i = from; i < to; i++) {
    const set = Request.of('SET', `k${i}`, `${i}`);
    db.setString(db.find(set, 1), set, 1, 2, NO_EXPIRY);
  }
}

function has(db: Database, key: string): boolean {
  return db.peek(Request.of('GET', key), 1) !== 0;
}

/** Runs all pending lazy freeing and returns the number of steps it took. */
function freeAll(engine: Engine): number {
  let slices = 1;
  while (engine.lazyFree.work(() => true)) slices++;
  return slices;
}

describe('temporary databases', () => {
  test('keys in temporary databases are invisible until swapInTempDatabases() is called', () => {
    const engine = newEngine();
    fill(engine.database(0), 0, 1000);
    fill(engine.database(2), 0, 10);
    const temp = engine.openTempDatabases();
    fill(temp.database(0), 500, 600);
    fill(temp.database(1), 0, 5);
    expect([engine.size, has(engine.database(0), 'k0'), has(engine.database(1), 'k0')]).toEqual([1010, true, false]);
    engine.swapInTempDatabases();
    expect([0, 1, 2].map((i) => engine.database(i).size)).toEqual([100, 5, 0]);
    expect([has(engine.database(0), 'k0'), has(engine.database(0), 'k599')]).toEqual([false, true]);
  });

  test('the keys replaced by swapInTempDatabases() are freed incrementally', () => {
    const engine = newEngine();
    fill(engine.database(0), 0, 10);
    const before = engine.arena.used;
    fill(engine.database(0), 10, 2000);
    fill(engine.openTempDatabases().database(0), 0, 10);
    engine.swapInTempDatabases();
    expect(engine.lazyFree.pending).toBe(2000);
    expect(freeAll(engine)).toBeGreaterThan(5);
    expect([engine.arena.used, engine.lazyFree.pending, engine.lazyFree.freed]).toEqual([before, 0, 2000]);
  });

  test('a large collection in a replaced database is freed incrementally', () => {
    const server = new CommandRunner();
    const before = server.engine.arena.used;
    server.run('SADD', 's', ...Array.from({ length: 5000 }, (_, i) => `m${i}`));
    server.engine.openTempDatabases();
    server.engine.swapInTempDatabases();
    expect(freeAll(server.engine)).toBeGreaterThan(10);
    expect([server.engine.arena.used, server.engine.lazyFree.freed]).toEqual([before, 1]);
  });

  test('FLUSHALL counts objects that were still queued for lazy freeing as freed', () => {
    const server = new CommandRunner();
    server.run('SADD', 's', ...Array.from({ length: 5000 }, (_, i) => `m${i}`));
    server.run('UNLINK', 's');
    const { lazyFree } = server.engine;
    expect([lazyFree.pending, lazyFree.freed]).toEqual([1, 0]);
    server.run('FLUSHALL');
    expect([lazyFree.pending, lazyFree.freed]).toEqual([0, 1]);
  });

  test('two flushed databases are fully freed if a snapshot of one ends while the other is being freed', () => {
    const engine = newEngine();
    engine.freeEmptyDirectories();
    const { arena, lazyFree } = engine;
    const before = arena.used;
    fill(engine.database(0), 0, 3000);
    const guard = { heldBytes: 0, progress: { keys: 0, keysAtBegin: 0, keysAhead: 0, peakBytes: 0 } };
    const scan = engine.beginSnapshot({
      ...guard,
      willChange: () => {},
      recordMoved: () => {},
      keeps: () => false,
      isOpenString: () => false,
      willOverwrite: () => {},
    });
    engine.flushAll(); // the snapshot still needs these keys
    fill(engine.database(0), 0, 3000);
    engine.flushAll(); // these keys can be freed
    for (let slices = 0; slices < 5; slices++) lazyFree.work(() => true);
    expect(lazyFree.pending).toBe(6000 - 5 * 128);
    engine.endSnapshot(scan, true);
    freeAll(engine);
    expect([arena.used, lazyFree.pending, lazyFree.freed]).toEqual([before, 0, 6000]);
  });

  test('dropTempDatabases() frees the temporary databases and keeps the current keys', () => {
    const engine = newEngine();
    fill(engine.database(0), 0, 100);
    const before = engine.arena.used;
    fill(engine.openTempDatabases().database(1), 0, 100);
    engine.dropTempDatabases();
    engine.dropTempDatabases();
    freeAll(engine);
    expect([engine.arena.used, engine.database(0).size, engine.database(1).size]).toEqual([before, 100, 0]);
    expect(engine.openTempDatabases().database(1).size).toBe(0);
  });

  test('flushAll() does not delete the keys of the temporary databases', () => {
    const engine = newEngine();
    fill(engine.database(0), 0, 100);
    fill(engine.openTempDatabases().database(0), 0, 50);
    engine.flushAll();
    expect([engine.size, engine.openTempDatabases().database(0).size]).toEqual([0, 50]);
    engine.swapInTempDatabases();
    expect([engine.size, has(engine.database(0), 'k49')]).toEqual([50, true]);
  });

  test('swapInTempDatabases() throws if there are no temporary databases', () => {
    expect(() => newEngine().swapInTempDatabases()).toThrow('there are no temporary databases');
  });

  test.each([
    ['exists only in the old data', 'old', true],
    ['exists only in the new data', 'new', true],
    ['exists in both', 'both', true],
    ['exists in neither', 'neither', false],
  ])(
    'swapInTempDatabases() aborts EXEC only if the watched key exists in the old or new data: the key %s',
    (_, key, touched) => {
      const server = new TestNode();
      const client = server.connect();
      client.cmd('MSET old 1 both 1');
      client.cmd(`WATCH ${key}`);
      client.cmd('MULTI');
      const temp = server.node.engine.openTempDatabases().database(0);
      for (const name of ['new', 'both']) {
        const set = Request.of('SET', name, '2');
        temp.setString(temp.find(set, 1), set, 1, 2, NO_EXPIRY);
      }
      server.node.engine.swapInTempDatabases();
      expect(client.cmd('EXEC')).toBe(touched ? '*-1\r\n' : '*0\r\n');
    },
  );
});

describe('freeEmptyDirectories', () => {
  test('frees the slot directory of every empty database except database 0', () => {
    const server = new CommandRunner();
    const none = server.engine.arena.used;
    for (const db of ['0', '3']) {
      server.run('SELECT', db);
      server.run('SET', 'k', 'v');
      server.run('DEL', 'k');
    }
    const two = server.engine.arena.used;
    server.engine.freeEmptyDirectories();
    expect((two - none) / 2).toBe(server.engine.arena.used - none);
    expect([server.run('GET', 'k'), server.run('SET', 'k', 'v'), server.run('GET', 'k')]).toEqual([
      '$-1\r\n',
      '+OK\r\n',
      '$1\r\nv\r\n',
    ]);
    server.engine.freeEmptyDirectories();
    expect(server.run('DBSIZE')).toBe(':1\r\n');
  });
});
