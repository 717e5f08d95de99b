/** Model test of sets against a JavaScript Set, with integers of all widths, strings and the conversion to a table. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { SET_INTSET, SET_LISTPACK, SET_TABLE } from '../../../src/keyspace/entry.js';
import { kindOf, recordOf } from '../../../src/keyspace/types/record.js';
import { SetCursor } from '../../../src/keyspace/types/set.js';
import { Collected, freeValue, moveIfForced, newEntry, newParts, slice } from './helpers.js';
import { tries } from '../../support/tries.js';

function fixture(seed = 1) {
  const parts = newParts(seed);
  const { intsets, sets: set } = parts.values;
  return { ...parts, intsets, set, e: newEntry(parts.arena, SET_INTSET) };
}

type Fixture = ReturnType<typeof fixture>;

function contents({ set, e }: Fixture): string[] {
  const all: string[] = [];
  const cursor = new SetCursor();
  for (set.start(e, cursor); set.next(cursor); ) all.push(cursor.member.toString());
  return all;
}

const byValue = (a: string, b: string): number => (BigInt(a) < BigInt(b) ? -1 : 1);
const integer = fc.oneof(
  { weight: 5, arbitrary: fc.integer({ min: -40, max: 40 }).map(String) },
  { weight: 2, arbitrary: fc.constantFrom('-32768', '32767', '-32769', '32768', '65535', '70000') },
  {
    weight: 1,
    arbitrary: fc.constantFrom('2147483647', '-2147483648', '2147483648', '-2147483649', '9007199254740993'),
  },
  { weight: 1, arbitrary: fc.constantFrom('9223372036854775807', '-9223372036854775808', '4294967296', '-4294967295') },
);
const member = fc.oneof(
  { weight: 4, arbitrary: integer },
  { weight: 1, arbitrary: fc.constantFrom('', 'a', 'b', '01', '-0', '9223372036854775808', 'x'.repeat(300)) },
);

describe.each([
  ['integers', integer, SET_INTSET],
  ['integers and strings', member, null],
])('a set of %s', (_, values, kind) => {
  test('gives the same results as a JavaScript Set for random adds and deletes', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.constantFrom('add', 'add', 'delete'), values), { maxLength: 150 }), (steps) => {
        const w = fixture();
        w.limits.setMaxIntsetEntries = 60;
        const model = new Set<string>();
        for (const [op, text] of steps) {
          moveIfForced(w, w.e);
          if (op === 'add') {
            expect(w.set.add(w.e, slice(text))).toBe(!model.has(text));
            model.add(text);
          } else expect(w.set.delete(w.e, slice(text))).toBe(model.delete(text));
          expect(w.set.has(w.e, slice(text))).toBe(model.has(text));
          expect(w.set.count(w.e)).toBe(model.size);
        }
        if (kind !== null) {
          expect(kindOf(w.arena, w.e)).toBe(kind);
          expect(contents(w)).toEqual([...model].sort(byValue));
        } else expect(contents(w).sort()).toEqual([...model].sort());
        const other = newEntry(w.arena, kindOf(w.arena, w.e));
        w.set.copy(kindOf(w.arena, w.e), recordOf(w.arena, w.e), recordOf(w.arena, other));
        expect(contents({ ...w, e: other }).sort()).toEqual([...model].sort());
      }),
      { numRuns: tries(80) },
    );
  });
});

// biome-ignore format: a table
test.each([
  [['1', '-32768', '32767'],       2, 14],
  [['1', '32768'],                 4, 16],
  [['1', '-2147483648'],           4, 16],
  [['1', '2147483648', '-7'],      8, 32],
  [['1', '-2147483649'],           8, 24],
])('the intset %j uses %d bytes per member and %d bytes in total', (values, width, size) => {
  const w = fixture();
  for (const text of values) w.set.add(w.e, slice(text));
  expect(w.intsets.width(recordOf(w.arena, w.e))).toBe(width);
  expect(w.intsets.size(recordOf(w.arena, w.e))).toBe(size);
});

test('an intset is converted to a hash table when it exceeds 512 members, and is never converted back', () => {
  const w = fixture();
  for (let n = 0; n < 512; n++) w.set.add(w.e, slice(String(n)));
  expect(kindOf(w.arena, w.e)).toBe(SET_INTSET);
  w.set.add(w.e, slice('511'));
  expect(kindOf(w.arena, w.e)).toBe(SET_INTSET);
  w.set.add(w.e, slice('512'));
  expect(kindOf(w.arena, w.e)).toBe(SET_TABLE);
  expect(contents(w).sort(byValue)).toEqual(Array.from({ length: 513 }, (_, n) => String(n)));
  w.set.delete(w.e, slice('512'));
  expect(kindOf(w.arena, w.e)).toBe(SET_TABLE);
});

describe.each([
  ['intset', 100, ''],
  ['listpack that emulates a hash table', 60, 'member '],
  ['hash table', 100, 'member '],
  ['large hash table', 5000, 'member '],
])('scanning and sampling a set (%s)', (_, n, prefix) => {
  const filled = (): Fixture => {
    const w = fixture(9);
    for (let k = 0; k < n; k++) w.set.add(w.e, slice(prefix + k));
    return w;
  };

  test('SSCAN returns all members', () => {
    const w = filled();
    const out = new Collected();
    let cursor = 0;
    do cursor = w.set.scan(w.e, cursor, 20, out);
    while (cursor !== 0);
    expect(new Set(out.all).size).toBe(n);
  });

  test('SSCAN returns every remaining member while others are deleted', () => {
    const w = filled();
    const out = new Collected();
    let cursor = 0;
    let k = 0;
    do {
      cursor = w.set.scan(w.e, cursor, 5, out);
      for (const stop = Math.min(n, k + 20); k < stop; k++) if (k % 10 !== 0) w.set.delete(w.e, slice(prefix + k));
    } while (cursor !== 0);
    const seen = new Set(out.all);
    for (let stay = 0; stay < n; stay += 10) expect(seen.has(prefix + stay)).toBe(true);
  });

  test('sample() returns the requested number of distinct members', () => {
    const w = filled();
    for (const size of [0, 1, 10, n - 1, n]) {
      const out = new Collected();
      w.set.sample(w.e, size, w.random, out);
      expect(out.all.length).toBe(size);
      expect(new Set(out.all).size).toBe(size);
      for (const text of out.all) expect(w.set.has(w.e, slice(text))).toBe(true);
    }
  });

  test('repeated pop() calls return each member exactly once', () => {
    const w = filled();
    const out = new Collected();
    const look = new Slice();
    for (let k = n; k > 0; k--) {
      w.set.random(w.e, w.random, look);
      expect(w.set.has(w.e, look)).toBe(true);
      w.set.pop(w.e, w.random, out);
    }
    expect(w.set.count(w.e)).toBe(0);
    expect(new Set(out.all).size).toBe(n);
  });
});

test.each([
  ['stays a listpack', 0, SET_LISTPACK],
  ['is converted meanwhile', 30, SET_TABLE],
])('SSCAN pages through a small set of Redis 7.0 that %s', (_, added, kind) => {
  for (let seed = 1; seed <= 20; seed++) {
    const w = fixture(seed);
    const members = Array.from({ length: 64 }, (_, k) => `old ${k}`);
    for (const text of members) w.set.add(w.e, slice(text));
    const out = new Collected();
    let cursor = w.set.scan(w.e, 0, seed, out);
    expect(out.all.length).toBeGreaterThanOrEqual(seed);
    expect(out.all.length).toBeLessThan(seed + 6);
    for (let k = 0; k < added; k++) w.set.add(w.e, slice(`new ${k}`));
    expect(kindOf(w.arena, w.e)).toBe(kind);
    while (cursor !== 0) cursor = w.set.scan(w.e, cursor, seed, out);
    expect(out.all.filter((text) => text.startsWith('old')).sort()).toEqual(members.sort());
  }
});

test('freeing a set releases all of its memory', () => {
  const w = fixture();
  const before = w.arena.used;
  for (const prefix of ['', 'm']) {
    const e = newEntry(w.arena, SET_INTSET);
    for (let n = 0; n < 300; n++) w.set.add(e, slice(prefix + n * 1000));
    const taken = w.arena.used - before - w.arena.capacity(e);
    expect(w.values.memory(kindOf(w.arena, e), recordOf(w.arena, e))).toBe(taken);
    freeValue(w.arena, w.values, e);
    w.arena.free(e);
    expect(w.arena.used).toBe(before);
  }
});
