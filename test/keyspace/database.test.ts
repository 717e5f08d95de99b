/**
 * Model test of Database against a Map. After random operations both must have the same keys, values, expire times and
 * counts, and no memory may leak.
 *
 * Keys come from a small pool of edge cases (empty, 255 bytes or longer, in one slot, binary), so that operations often
 * hit the same key. Each test title contains its seed.
 */
import { describe, expect, test } from 'vitest';
import { SLOT_COUNT } from '../../src/slots/slot-set.js';
import { EMITTED, NO_EXPIRY, LONG_KEY, LONG_VALUE, NONE, STRING, STRING_RAW } from '../../src/keyspace/entry.js';
import { setInteger } from '../../src/commands/strings/counters.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { seeded } from '../golden/seeded.mjs';
import { newEngine, request, START, textOf, ModelledDatabase } from './model.js';
import { FORCES_COMPACTION, LONG, seeds } from '../support/tries.js';

const LONG_NAME = 'L'.repeat(LONG_KEY);
const KEYS = [
  ...['', 'a', 'b', '{', '{}', '\0', '\xff\xfe', 'k'.repeat(254), LONG_NAME, `${LONG_NAME}x`, 'y'.repeat(5000)],
  ...Array.from({ length: 30 }, (_, i) => `{tag}${i}`),
  ...Array.from({ length: 20 }, (_, i) => `user:${i}`),
];
const LENGTHS = [0, 1, 2, 3, 4, 7, 8, 20, 44, 45, 64, 100, 191, 192, 255, 256, 260, 1000, 5000, 16_000, 40_000];

function runModel(seed: number, steps: number): void {
  const random = seeded(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const engine = newEngine(seed);
  const twins = [0, 1].map((index) => new ModelledDatabase(engine, engine.database(index)));
  const text = () => String.fromCharCode(97 + Math.floor(random() * 26)).repeat(pick(LENGTHS));
  const expireTime = () => engine.now + Math.floor(random() * 200) - 20;
  const operations: ((twin: ModelledDatabase) => void)[] = [
    (twin) => twin.get(pick(KEYS)),
    (twin) => twin.set(pick(KEYS), text(), NO_EXPIRY),
    (twin) => twin.set(pick(KEYS), text(), expireTime()),
    (twin) => twin.incr(pick(KEYS), Math.floor((random() - 0.5) * 10 ** Math.floor(random() * 16))),
    (twin) => twin.append(pick(KEYS), text()),
    (twin) => twin.cut(pick(KEYS), pick(LENGTHS)),
    (twin) => twin.remove(pick(KEYS)),
    (twin) => twin.relocate(pick(KEYS)),
    (twin) => twin.expire(pick(KEYS), expireTime()),
    (twin) => twin.expire(pick(KEYS), NO_EXPIRY),
    (twin) => twin.rename(pick(KEYS), pick(KEYS), twin),
    (twin) => twin.rename(pick(KEYS), pick(KEYS), pick(twins)),
    (twin) => twin.copy(pick(KEYS), pick(KEYS), pick(twins)),
  ];
  for (let step = 0; step < steps; step++) {
    if (FORCES_COMPACTION) engine.compactor.forceStep();
    pick(operations)(pick(twins));
    if (step % 10 === 0) engine.setClock(engine.now + Math.floor(random() * 10));
    if (step % 197 !== 0) continue;
    for (const twin of twins) twin.compareCounts();
    for (const twin of twins) twin.compare();
  }
  for (const twin of twins) for (const key of KEYS) twin.remove(key);
  for (const twin of twins) twin.compareCounts();
  const kept = engine.arena.used;
  const fresh = newEngine(seed);
  for (const index of [0, 1]) {
    const twin = new ModelledDatabase(fresh, fresh.database(index));
    twin.set('a', 'b', NO_EXPIRY);
    twin.remove('a');
  }
  expect(kept, 'leaked bytes').toBe(fresh.arena.used);
}

describe('random Database operations give the same results as a Map', () => {
  test.each(seeds(4))('seed %i', (seed) => runModel(seed, 3000));
});

test.each([5, 400, 20_000])('SET of %i bytes reuses the entry of a volatile or saved key of that size', (n) => {
  const engine = newEngine(1);
  const db = engine.database(0);
  const set = (letter: string, length: number, at: number) => {
    const args = request('SET', 'key', letter.repeat(length));
    const e = db.setString(db.find(args, 1), args, 1, 2, at);
    expect([textOf(db, e), db.expireAt(e)]).toEqual([letter.repeat(length), at]);
    expect(db.volatileCount).toBe(at === NO_EXPIRY ? 0 : 1);
    return e;
  };
  db.mark = EMITTED;
  const volatile = set('a', n, START + 10);
  expect(set('b', n, START + 20)).toBe(volatile);
  const persistent = set('c', n, NO_EXPIRY);
  expect(set('d', n, NO_EXPIRY)).toBe(persistent);
  expect(db.isMarked(persistent)).toBe(true);
  expect(set('e', n * 2 + 8, NO_EXPIRY)).not.toBe(persistent);
});

describe('key and value sizes', () => {
  function roundTrip(key: string, text: string): void {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    const before = engine.arena.used;
    twin.set(key, 'small', NO_EXPIRY);
    twin.set(key, text, NO_EXPIRY);
    twin.get(key);
    twin.append(key, 'tail');
    twin.expire(key, START + 1000);
    twin.get(key);
    twin.rename(key, 'other', twin);
    twin.get('other');
    twin.copy('other', key, twin);
    twin.cut(key, 3);
    twin.get(key);
    twin.compare();
    twin.set(key, 'small again', NO_EXPIRY);
    twin.remove(key);
    twin.remove('other');
    twin.compareCounts();
    expect(engine.arena.used - before).toBe(SLOT_COUNT * 16);
  }

  test('values just below, at and above 16 MiB are stored intact', () => {
    for (const n of [(1 << 24) - 1, 1 << 24, (1 << 24) + 5]) roundTrip('big', 'v'.repeat(n));
  });

  test('values around the limit of the short header are stored intact', () => {
    for (let n = LONG_VALUE - 6; n <= LONG_VALUE + 1; n++) roundTrip('\xff\xfekey', 'v'.repeat(n));
  });

  test('a short key and value take 14 bytes more than their length', () => {
    const db = newEngine().database(0);
    const e = db.setString(NONE, request('SET', 'key:1', 'value'), 1, 2, NO_EXPIRY);
    expect(db.arena.capacity(e)).toBe(14 + 5 + 5);
  });

  test.each([10, 1000])('SET overwrites a value of %d bytes in place', (n) => {
    const db = newEngine().database(0);
    const e = db.setString(NONE, request('SET', 'key', 'a'.repeat(n)), 1, 2, NO_EXPIRY);
    const set = request('SET', 'key', 'b'.repeat(n - 1));
    expect(db.setString(db.find(set, 1), set, 1, 2, NO_EXPIRY)).toBe(e);
    expect(textOf(db, db.find(set, 1))).toBe('b'.repeat(n - 1));
  });

  test('keys with the same hash are told apart by any one byte', () => {
    const engine = newEngine();
    engine.hasher.hash = () => 1;
    const twin = new ModelledDatabase(engine, engine.database(0));
    const keys = [1, 2, 3, 4, 5, 7, 8, 9, 300].flatMap((length) =>
      Array.from({ length }, (_, at) => `${'a'.repeat(at)}b`.padEnd(length, 'a')),
    );
    for (const [i, key] of keys.entries()) twin.set(key, String(i), i % 2 === 0 ? NO_EXPIRY : START + 1000);
    for (const key of keys) twin.get(key);
  });

  test('keys of 254, 255 and 256 bytes are stored intact', () => {
    for (const n of [LONG_KEY - 1, LONG_KEY, LONG_KEY + 1]) roundTrip('k'.repeat(n), 'value');
  });

  test.runIf(LONG)('a 17 MiB key with a 17 MiB value is stored intact', () =>
    roundTrip('k'.repeat(17 << 20), 'v'.repeat(17 << 20)),
  );

  test('a collection with a 17 MiB key keeps its value when a TTL is set', () => {
    const engine = newEngine();
    const db = engine.database(0);
    const push = request('LPUSH', 'k'.repeat(17 << 20));
    const e = db.create(push, 1, 3, 0);
    const record = (at: number) => (db.arena.i32[at >>> 21] ?? new Int32Array(0)).subarray((at & 0x1fffff) << 1);
    expect([...record(db.record(e)).subarray(0, 4)]).toEqual([0, 0, 0, 0]);
    record(db.record(e)).set([11, 12, 13, 14]);
    const moved = db.setExpire(e, START + 5);
    expect(moved).not.toBe(e);
    expect([...record(db.record(moved)).subarray(0, 4)]).toEqual([11, 12, 13, 14]);
    expect(db.find(push, 1)).toBe(moved);
  });

  test('appending byte by byte reallocates the entry only a few times', () => {
    const engine = newEngine();
    const db = engine.database(0);
    const append = request('APPEND', 'k', 'x');
    let e = db.setString(NONE, append, 1, 2, NO_EXPIRY);
    let moves = 0;
    for (let n = 2; n < 100_000; n++) {
      const to = db.resize(e, n);
      if (to !== e) moves++;
      e = to;
    }
    expect(moves).toBeLessThan(25);
  });

  test('overwriting a long string with a short one frees the memory', () => {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    twin.set('k', 'x'.repeat(10_000), NO_EXPIRY);
    const before = engine.arena.used;
    twin.set('k', 'x', NO_EXPIRY);
    expect(engine.arena.used).toBeLessThan(before - 9000);
  });
});

describe('expiry', () => {
  test('a key is still valid during the millisecond of its expire time', () => {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    twin.set('k', 'v', START + 5);
    engine.setClock(START + 5);
    expect(engine.database(0).peek(request('GET', 'k'), 1)).not.toBe(NONE);
    engine.setClock(START + 6);
    expect(engine.database(0).peek(request('GET', 'k'), 1)).toBe(NONE);
    expect([engine.expiredKeys, engine.size]).toEqual([1, 0]);
  });

  test('on a replica, an expired key is hidden from reads and replaced by a write', () => {
    const engine = newEngine();
    const db = engine.database(0);
    new ModelledDatabase(engine, db).set('k', 'old', START + 5);
    engine.setClock(START + 10);
    engine.mayExpire = false;
    expect(db.lookup(request('GET', 'k'), 1)).toBe(NONE);
    expect([engine.expiredKeys, db.size, engine.misses]).toEqual([0, 1, 1]);
    const set = request('SET', 'k', 'new');
    db.setString(db.find(set, 1), set, 1, 2, NO_EXPIRY);
    expect(db.size).toBe(1);
    expect(textOf(db, db.find(set, 1))).toBe('new');
  });

  test('setExpire() and adopt() preserve the LRU clock when they move an entry', () => {
    const engine = newEngine();
    const db = engine.database(0);
    const set = request('SET', 'k', 'v', 'to');
    const e = db.setString(NONE, set, 1, 2, NO_EXPIRY);
    const bits = db.meta(e) >>> 8;
    engine.setClock(START + 100_000);
    const moved = db.setExpire(e, START + 1e6);
    expect(db.meta(moved) >>> 8).toBe(bits);
    db.unlink(moved, db.tableOf(moved));
    expect(db.meta(db.adopt(moved, set, 3, NO_EXPIRY)) >>> 8).toBe(bits);
    expect(db.meta(db.lookup(set, 3)) >>> 8).toBe(bits + 100);
  });
});

describe('databases', () => {
  test('Engine.swap() exchanges the keys and counters of two databases', () => {
    const engine = newEngine();
    const [a, b] = [new ModelledDatabase(engine, engine.database(0)), new ModelledDatabase(engine, engine.database(1))];
    for (let i = 0; i < 100; i++) a.set(`a${i}`, `${i}`, i % 3 === 0 ? START + 50 : NO_EXPIRY);
    b.set('b', '1', NO_EXPIRY);
    engine.swap(0, 1);
    expect([engine.database(0).size, engine.database(1).size, engine.database(1).volatileCount]).toEqual([1, 100, 34]);
    const swapped = new ModelledDatabase(engine, engine.database(1));
    for (const [key, value] of a.model.keys) swapped.model.keys.set(key, value);
    swapped.compare();
    swapped.compareCounts();
    engine.swap(1, 1);
    swapped.compareCounts();
    engine.swap(0, 2);
    expect([engine.database(0).size, engine.database(2).size]).toEqual([0, 1]);
    new ModelledDatabase(engine, engine.database(0)).set('c', '1', START + 5);
    expect(engine.database(0).volatileCount).toBe(1);
  });

  test('Engine.flushAll() resets the arena and leaves the databases usable', () => {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    for (let i = 0; i < 1000; i++) twin.set(`k${i}`, 'v'.repeat(i * 20), i % 2 === 0 ? START + 50 : NO_EXPIRY);
    engine.flushAll();
    expect([engine.size, engine.arena.used, engine.arena.reserved]).toEqual([0, 0, 0]);
    const again = new ModelledDatabase(engine, engine.database(0));
    again.get('k1');
    again.set('k1', 'x', START + 1);
    again.compare();
    again.compareCounts();
  });

  test('setKind() changes the encoding of a string and keeps its expire time', () => {
    const engine = newEngine();
    const db = engine.database(0);
    const set = request('SET', 'k', '1');
    const e = db.setString(NONE, set, 1, 2, START + 5);
    db.setKind(e, STRING_RAW);
    expect([db.kind(e), db.expireAt(e)]).toEqual([STRING_RAW, START + 5]);
    expect(db.kind(setInteger(db, e, set, 12345))).toBe(STRING);
  });
});

describe('bulk deletion', () => {
  const fill = (twin: ModelledDatabase): void => {
    for (let i = 0; i < 500; i++)
      twin.set(i % 2 === 0 ? `{tag}${i}` : `k${i}`, 'v'.repeat(i), i % 3 ? NO_EXPIRY : START);
  };

  test('Database.clear() frees all memory of a database and leaves it usable', () => {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    new ModelledDatabase(engine, engine.database(1)).set('elsewhere', 'v', NO_EXPIRY);
    const before = engine.arena.used;
    fill(twin);
    engine.database(0).clear();
    expect([engine.database(0).size, engine.database(0).volatileCount, engine.arena.used]).toEqual([0, 0, before]);
    twin.model.keys.clear();
    twin.compare();
    fill(twin);
    twin.compare();
    twin.compareCounts();
  });

  test('Engine.dropSlot() deletes only the keys of the given slot', () => {
    const engine = newEngine();
    const twin = new ModelledDatabase(engine, engine.database(0));
    fill(twin);
    engine.dropSlot(keySlot(Buffer.from('{tag}'), 0, 5));
    for (const key of [...twin.model.keys.keys()]) if (key.startsWith('{tag}')) twin.model.keys.delete(key);
    twin.compare();
    twin.compareCounts();
    expect(engine.size).toBe(250);
  });
});
