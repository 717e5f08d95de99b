/**
 * SCAN returns every key that exists for the whole scan, despite concurrent writes. RANDOMKEY weights slots by size and
 * always terminates.
 */
import { describe, expect, test } from 'vitest';
import { Engine } from '../../src/keyspace/engine.js';
import { NO_EXPIRY, NONE } from '../../src/keyspace/entry.js';
import type { Database } from '../../src/keyspace/database.js';
import { expireIfNeeded, eachKey, KeyScan, keysOfSlot, randomKey } from '../../src/keyspace/scan.js';
import { Request } from '../../src/resp/request.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { seeded } from '../golden/seeded.mjs';
import { seeds } from '../support/tries.js';

const START = 1_700_000_000_000;

function newDatabase(seed = 1): Database {
  const engine = new Engine({ databaseCount: 1, hashKey: [seed, ~seed], random: seeded(seed) });
  engine.setClock(START);
  return engine.database(0);
}

function add(db: Database, key: string, at: number = NO_EXPIRY): void {
  const set = Request.of('SET', key, 'v');
  db.setString(db.find(set, 1), set, 1, 2, at);
}

function drop(db: Database, key: string): void {
  const e = db.find(Request.of('DEL', key), 1);
  if (e !== NONE) db.remove(e);
}

function keyOf(db: Database, e: number): string {
  const from = db.keyOffset(e);
  return Buffer.from(db.bytes(e).subarray(from, from + db.keyLength(e))).toString();
}

/** Runs a full SCAN and calls `between` after each step. */
function scanAll(db: Database, count: number, between: () => void): Map<string, number> {
  const scan = new KeyScan();
  const seen = new Map<string, number>();
  let cursor = 0;
  do {
    cursor = scan.step(db, cursor, count);
    for (const e of scan.found) if (!expireIfNeeded(db, e)) seen.set(keyOf(db, e), (seen.get(keyOf(db, e)) ?? 0) + 1);
    between();
  } while (cursor !== 0);
  return seen;
}

describe('SCAN', () => {
  test.each([1, 3, 10, 1000])(
    'returns each key exactly once with COUNT %i if the database does not change',
    (count) => {
      const db = newDatabase();
      for (let i = 0; i < 500; i++) add(db, i % 2 === 0 ? `{one slot}${i}` : `key:${i}`);
      const seen = scanAll(db, count, () => {});
      expect([seen.size, Math.max(...seen.values())]).toEqual([500, 1]);
    },
  );

  const NAMES: Record<string, (i: number) => string> = {
    'in one slot': (i) => `{tag}${i}`,
    'spread over all slots': (i) => `key:${i}`,
    'in three slots': (i) => `{${i % 3}}${i}`,
  };

  describe.each(Object.entries(NAMES))('returns every key that exists throughout the scan, with keys %s', (_, name) => {
    test.each(seeds(4))('seed %i', (seed) => {
      const db = newDatabase(seed);
      const random = seeded(seed);
      for (let i = 0; i < 1000; i++) add(db, name(i));
      // Alternate inserts and deletes, so that tables grow and shrink several times during one scan.
      let next = 1000;
      let oldest = 300;
      const seen = scanAll(db, 1 + Math.floor(random() * 20), () => {
        const grows = random() < 0.5;
        for (let n = Math.floor(random() * 200); n > 0; n--) {
          if (grows && next < 20_000) add(db, name(next++));
          else if (oldest < next) drop(db, name(oldest++));
        }
      });
      const missed = Array.from({ length: 300 }, (_, i) => name(i)).filter((key) => !seen.has(key));
      expect(missed).toEqual([]);
    });
  });

  test('deletes expired keys and does not return them', () => {
    const db = newDatabase();
    for (let i = 0; i < 1000; i++) add(db, `{tag}${i}`, i % 4 === 0 ? NO_EXPIRY : START + 5);
    db.engine.setClock(START + 100);
    const seen = scanAll(db, 10, () => {});
    expect([seen.size, db.size, db.engine.expiredKeys]).toEqual([250, 250, 750]);
  });

  test('hides expired keys on a replica without deleting them', () => {
    const db = newDatabase();
    for (let i = 0; i < 100; i++) add(db, `${i}`, START + 5);
    db.engine.setClock(START + 100);
    db.engine.mayExpire = false;
    expect([scanAll(db, 10, () => {}).size, db.size]).toEqual([0, 100]);
  });

  test('returns a valid next cursor for any input cursor', () => {
    const db = newDatabase();
    for (let i = 0; i < 100; i++) add(db, `{tag}${i}`);
    const scan = new KeyScan();
    for (let bits = 0; bits <= 45; bits++) {
      for (const cursor of [2 ** bits, 2 ** bits - 1]) {
        const next = scan.step(db, cursor, 5);
        expect(Number.isSafeInteger(next) && next >= 0).toBe(true);
      }
    }
  });

  test('still returns a small batch for COUNT 1 after most keys of a table were deleted', () => {
    const db = newDatabase();
    for (let i = 0; i < 4000; i++) add(db, `{tag}${i}`);
    for (let i = 0; i < 3000; i++) drop(db, `{tag}${i}`);
    const scan = new KeyScan();
    scan.step(db, 0, 1);
    expect(scan.found.length).toBeLessThan(20);
    expect(scanAll(db, 1, () => {}).size).toBe(1000);
  });

  test('returns cursor 0 for an empty database', () => {
    expect(new KeyScan().step(newDatabase(), 0, 10)).toBe(0);
  });
});

describe('KEYS', () => {
  test('visits each key once and skips expired keys', () => {
    const db = newDatabase();
    for (let i = 0; i < 300; i++) add(db, `${i}`, i % 3 === 0 ? START + 5 : NO_EXPIRY);
    db.engine.setClock(START + 6);
    const seen: string[] = [];
    eachKey(db, (e) => seen.push(keyOf(db, e)));
    expect([seen.length, new Set(seen).size]).toEqual([200, 200]);
  });
});

describe('keysOfSlot', () => {
  test('returns the keys of one slot, up to the limit', () => {
    const db = newDatabase();
    for (let i = 0; i < 50; i++) add(db, `{tag}${i}`);
    add(db, 'elsewhere');
    const slot = keySlot(Buffer.from('{tag}'), 0, 5);
    expect(keysOfSlot(db, slot, 1000)).toHaveLength(50);
    expect(keysOfSlot(db, slot, 7)).toHaveLength(7);
    expect(keysOfSlot(db, (slot + 1) % 16384, 7)).toHaveLength(0);
  });
});

describe('RANDOMKEY', () => {
  test('picks a slot with a probability proportional to its number of keys', () => {
    const db = newDatabase();
    for (let i = 0; i < 300; i++) add(db, `{big}${i}`);
    for (let i = 0; i < 100; i++) add(db, `small:${i}`);
    let big = 0;
    for (let i = 0; i < 4000; i++) if (keyOf(db, randomKey(db)).startsWith('{big}')) big++;
    expect(big).toBeGreaterThan(2850);
    expect(big).toBeLessThan(3150);
  });

  test('eventually returns every key', () => {
    const db = newDatabase();
    for (let i = 0; i < 20; i++) add(db, i < 10 ? `{tag}${i}` : `key${i}`);
    const named = new Set(Array.from({ length: 1000 }, () => keyOf(db, randomKey(db))));
    expect(named.size).toBe(20);
  });

  test('returns no key if all keys have expired', () => {
    const db = newDatabase();
    for (let i = 0; i < 100; i++) add(db, `${i}`, START + 5);
    db.engine.setClock(START + 100);
    expect(randomKey(db)).toBe(NONE);
    expect([db.size, db.engine.expiredKeys]).toEqual([0, 100]);
  });

  test('returns an expired key on a replica only if there is no other key', () => {
    const db = newDatabase();
    add(db, 'dead', START + 5);
    db.engine.setClock(START + 100);
    db.engine.mayExpire = false;
    expect(keyOf(db, randomKey(db))).toBe('dead');
    add(db, 'alive');
    expect(keyOf(db, randomKey(db))).toBe('alive');
  });
});
