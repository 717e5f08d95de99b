/**
 * Model tests of the tables for client-side caching. One table records which clients have read each key, and the other
 * records the modified keys for BCAST mode.
 */
import { describe, expect, test } from 'vitest';
import { viewOf } from '../../src/base/bytes.js';
import { ChangedKeys } from '../../src/keyspace/tracking/changed-keys.js';
import { TrackingTable } from '../../src/keyspace/tracking/tracking-table.js';
import { Request } from '../../src/resp/request.js';
import { seeded } from '../golden/seeded.mjs';
import { seeds } from '../support/tries.js';

const STEPS = 3000;

/** A request whose only argument is the key. */
function requestFor(key: string): Request {
  const buf = Buffer.from(`..${key}..........`, 'latin1');
  const request = new Request(buf, viewOf(buf));
  request.push(2, key.length);
  return request;
}

function keyOf(n: number): string {
  return n % 7 === 0 ? `${'long'.repeat(100)}${n}` : `\xffkey:${n}`;
}

const take = (keys: TrackingTable, key: string): readonly number[] =>
  keys.take(Buffer.from(`.${key}`, 'latin1'), 1, key.length);

describe('TrackingTable', () => {
  test.each(seeds(4))('gives the same results as a Map for random reads and writes (seed %i)', (seed) => {
    const random = seeded(seed);
    const below = (n: number): number => Math.floor(random() * n);
    const keys = new TrackingTable(random);
    const model = new Map<string, Set<number>>();
    for (let i = 0; i < STEPS; i++) {
      const key = keyOf(below(60));
      if (below(4) > 0) {
        const id = 1 + below(40) + (below(5) === 0 ? 2 ** 40 : 0);
        expect(keys.remember(requestFor(key), 0, id)).toBe(true);
        model.set(key, (model.get(key) ?? new Set()).add(id));
      } else if (below(3) === 0) {
        const any = keys.takeRandom();
        const name = any?.key.toString('latin1') ?? '';
        expect(any?.readers ?? []).toEqual([...(model.get(name) ?? [])].sort((a, b) => a - b));
        model.delete(name);
      } else {
        expect(take(keys, key)).toEqual([...(model.get(key) ?? [])].sort((a, b) => a - b));
        model.delete(key);
      }
      expect(keys.count).toBe(model.size);
      expect(keys.itemCount).toBe([...model.values()].reduce((sum, { size }) => sum + size, 0));
    }
  });

  test('clear() frees all memory and leaves the table usable', () => {
    const keys = new TrackingTable(seeded(1));
    expect(keys.takeRandom()).toBe(null);
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < 20_000; i++) keys.remember(requestFor(keyOf(i)), 0, 7);
      expect(keys.count).toBe(20_000);
      keys.clear();
      expect([keys.count, keys.itemCount, keys.usedBytes, take(keys, keyOf(1))]).toEqual([0, 0, 0, []]);
    }
  });
});

describe('ChangedKeys', () => {
  test.each([10, 20_000])(
    'takeAll() returns each of %i keys once, in sorted order, with its most recent change',
    (count) => {
      const changed = new ChangedKeys(seeded(1));
      for (let turn = 0; turn < 2; turn++) {
        const before = changed.changes;
        for (const by of [1, 2])
          for (let i = 0; i < count; i++) {
            const key = Buffer.from(keyOf(i), 'latin1');
            expect(changed.record(by % 2, key, 0, key.length, by)).toBe(true);
          }
        const all = changed.takeAll();
        const expected = Array.from({ length: count }, (_, i) => ({ key: keyOf(i), by: 2, at: before + count + i }));
        expect(all.map(({ key, by, at }) => ({ key: key.toString('latin1'), by, at }))).toEqual(
          expected.sort((a, b) => (a.key < b.key ? -1 : 1)),
        );
        expect(new Set(all.map(({ databases }) => databases.join()))).toEqual(new Set(['1,0']));
        expect(changed.takeAll()).toEqual([]);
      }
    },
  );
});
