/** Model test of sorted sets against a sorted array, with equal and infinite scores, in both encodings. */
import fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import type { Slice } from '../../../src/base/slice.js';
import { ZSET_LISTPACK, ZSET_TREE } from '../../../src/keyspace/entry.js';
import { LEFT, RIGHT } from '../../../src/keyspace/types/common.js';
import { kindOf, recordOf } from '../../../src/keyspace/types/record.js';
import { ADDED, UPPER_BOUND, LOWER_BOUND, SAME, ScoreCursor, UPDATED } from '../../../src/keyspace/types/sorted-set.js';
import { ScoreTreeLoader } from '../../../src/keyspace/types/structures/score-tree-loader.js';
import { TreeNodes } from '../../../src/keyspace/types/structures/tree-nodes.js';
import { freeValue, moveIfForced, newEntry, newParts, slice } from './helpers.js';
import { seeds, tries } from '../../support/tries.js';

function fixture(seed = 1) {
  const parts = newParts(seed);
  const { tree, sortedSets: zset } = parts.values;
  return { ...parts, tree, zset, e: newEntry(parts.arena, ZSET_LISTPACK) };
}

type Fixture = ReturnType<typeof fixture>;
type Pair = [member: string, score: number];

function contents({ zset, e }: Fixture, towards: typeof LEFT | typeof RIGHT): Pair[] {
  const all: Pair[] = [];
  const cursor = new ScoreCursor();
  const first = towards === RIGHT ? 0 : zset.count(e) - 1;
  for (let more = zset.seek(e, first, cursor); more; more = zset.step(cursor, towards)) {
    all.push([cursor.member.toString(), cursor.score]);
  }
  return all;
}

const latin1 = (text: string): Slice => slice(Buffer.from(text, 'latin1'));
const inOrder = (a: Pair, b: Pair): number => (a[1] !== b[1] ? (a[1] < b[1] ? -1 : 1) : a[0] < b[0] ? -1 : 1);

class Scored {
  readonly all: Pair[] = [];
  scored(member: Slice, score: number): void {
    this.all.push([member.toString(), score]);
  }
  packed(member: Slice, score: Slice): void {
    this.scored(member, Number(score.toString()));
  }
}

/** Compares iteration, ranks and range counts with the model. */
function checkAll(w: Fixture, model: Map<string, number>, bounds: number[], texts: string[]): void {
  const { zset, e } = w;
  const order = [...model].sort(inOrder);
  expect(contents(w, RIGHT)).toEqual(order);
  expect(contents(w, LEFT)).toEqual([...order].reverse());
  for (const [rank, [member]] of order.entries()) if (rank % 7 === 0) expect(zset.rank(e, latin1(member))).toBe(rank);
  for (const x of bounds) {
    expect(zset.countScores(e, x, LOWER_BOUND)).toBe(order.filter(([, score]) => score < x).length);
    expect(zset.countScores(e, x, UPPER_BOUND)).toBe(order.filter(([, score]) => score <= x).length);
  }
  const equal = order.every(([, score]) => score === order[0]?.[1]);
  for (const text of equal ? texts : []) {
    expect(zset.countBytes(e, slice(text), LOWER_BOUND)).toBe(order.filter(([member]) => member < text).length);
    expect(zset.countBytes(e, slice(text), UPPER_BOUND)).toBe(order.filter(([member]) => member <= text).length);
  }
  expect(zset.seek(e, order.length, new ScoreCursor())).toBe(false);
}

const score = fc.oneof(
  fc.integer({ min: -5, max: 5 }),
  fc.constantFrom(Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0.1, -2.5, 1e300, 5e-324, 2 ** 53, 2 ** 60, 1.5),
);
const member = fc.oneof(
  fc.stringMatching(/^[ab]{0,6}$/),
  fc.integer({ min: 0, max: 300 }).map(String),
  fc.constant('x'.repeat(300)),
);
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ what: fc.constant('put' as const), member, score }) },
  { weight: 2, arbitrary: fc.record({ what: fc.constant('delete' as const), member, score }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('pop' as const), member, score }) },
);

describe.each([
  ['encoded as a listpack', 10_000, ZSET_LISTPACK],
  ['converted from a listpack to a tree as it grows', 40, null],
  ['encoded as a tree', 0, ZSET_TREE],
])('a sorted set that is %s', (_, entries, kind) => {
  test('gives the same results as a sorted array for random updates, deletes and pops', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        const w = fixture();
        w.limits.zsetMaxListpackEntries = entries;
        w.limits.zsetMaxListpackValue = kind === ZSET_LISTPACK ? 1000 : 64;
        const { zset, e } = w;
        const model = new Map<string, number>();
        for (const { what: op, member: name, score: x } of steps) {
          moveIfForced(w, w.e);
          const before = model.get(name);
          if (op === 'put') {
            expect(zset.put(e, slice(name), x)).toBe(before === undefined ? ADDED : before === x ? SAME : UPDATED);
            model.set(name, x);
            expect(zset.score(e, slice(name))).toBe(x);
          } else if (op === 'delete') {
            expect(zset.delete(e, slice(name))).toBe(model.delete(name));
            expect(zset.score(e, slice(name))).toBe(Number.NaN);
            expect(zset.rank(e, slice(name))).toBe(-1);
          } else if (model.size > 0) {
            const side = x > 0 ? RIGHT : LEFT;
            const out = new Scored();
            const end = [...model].sort(inOrder).at(side === LEFT ? 0 : -1) as Pair;
            zset.pop(e, side, out);
            expect(out.all).toEqual([end]);
            model.delete(end[0]);
          }
          expect(zset.count(e)).toBe(model.size);
        }
        checkAll(w, model, [-1, 0, 0.1, 5, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY], []);
        if (kind !== null && model.size > 0) expect(kindOf(w.arena, e)).toBe(kind);
        const other = newEntry(w.arena, kindOf(w.arena, e));
        zset.copy(kindOf(w.arena, e), recordOf(w.arena, e), recordOf(w.arena, other));
        checkAll({ ...w, e: other }, model, [0], []);
      }),
      { numRuns: tries(40) },
    );
  });

  test('sorts members with equal scores by their bytes', () => {
    fc.assert(
      fc.property(fc.uniqueArray(fc.string({ unit: 'binary-ascii', maxLength: 9 }), { maxLength: 120 }), (names) => {
        const w = fixture();
        w.limits.zsetMaxListpackEntries = entries;
        for (const name of names) w.zset.put(w.e, slice(name), 0);
        checkAll(w, new Map(names.map((name) => [name, 0])), [0], [...names.slice(0, 5), '', 'a', 'zz']);
      }),
      { numRuns: tries(40) },
    );
  });
});

test.each(seeds(2))('a large sorted set matches a sorted array while it grows and shrinks (seed %d)', (seed) => {
  const w = fixture(seed);
  const { zset, e, random } = w;
  const model = new Map<string, number>();
  const empty = w.arena.used;
  for (const [rounds, growth] of [
    [12_000, 0.9],
    [14_000, 0.15],
    [4000, 0.5],
    [6000, 0],
  ] as const) {
    for (let n = 0; n < rounds; n++) {
      const name = `member ${Math.floor(random() * 9000)}`;
      const x = Math.floor(random() * 50) / 4;
      if (random() < growth) {
        zset.put(e, slice(name), x);
        model.set(name, x);
      } else if (random() < 0.5) expect(zset.delete(e, slice(name))).toBe(model.delete(name));
      else if (model.size > 100 && n % 50 === 0) {
        const rank = Math.floor(random() * (model.size - 60));
        const gone = [...model].sort(inOrder).slice(rank, rank + 60);
        zset.deleteRange(e, rank, 60);
        for (const [member] of gone) model.delete(member);
      }
    }
    checkAll(w, model, [0, 3.25, 3.3, 12.5], []);
    // The limit allows for sparsely filled nodes, plus one nearly empty node on each level of the tree.
    const r = recordOf(w.arena, e);
    expect(w.tree.memory(r)).toBeLessThan((model.size / 10 + 10) * 1024);
  }
  zset.deleteRange(e, 0, zset.count(e));
  expect(zset.count(e)).toBe(0);
  freeValue(w.arena, w.values, e);
  expect(w.arena.used).toBe(empty);
});

describe('a large sorted set with equal scores', () => {
  const digits = (n: number): string => String(n).padStart(12, '0');
  /** Spells `n` with the bytes at which padding and signs matter. Some results are prefixes of others. */
  const bytes = (n: number): string => [...n.toString(5).slice(1)].map((d) => '\x00\x01\x7f\x80\xff'[+d]).join('');

  test.each<[string, (n: number) => string]>([
    ['have a common prefix', (n) => `player:${digits(n)}`],
    ['have one of several prefixes', (n) => `${['', 'user:', 'user:eu:', 'usen:'][n % 101 < 4 ? n % 101 : 1]}${n}`],
    ['have prefixes of many lengths', (n) => `${'p'.repeat(118 + (n % 11))}${n}`],
    ['are binary', bytes],
    ['are long', (n) => `id:${n}${'x'.repeat(245 + (n % 9))}`],
  ])('matches a sorted array if the members %s', (_, nameOf) => {
    const w = fixture();
    const { zset, e, random } = w;
    const model = new Map<string, number>();
    const empty = w.arena.used;
    for (const growth of [0.95, 0.6, 0.1, 0.9]) {
      for (let n = 0; n < 15_000; n++) {
        const name = nameOf(Math.floor(random() * 12_000));
        if (random() < growth) {
          model.set(name, (model.get(name) ?? 0) + 1);
          zset.put(e, latin1(name), model.get(name)!);
        } else expect(zset.delete(e, latin1(name))).toBe(model.delete(name));
      }
      checkAll(w, model, [1, 2], []);
    }
    freeValue(w.arena, w.values, e);
    expect(w.arena.used).toBe(empty);
  });

  test('sorts a member that lacks the prefix or the score of its neighbours', () => {
    const others = [
      '',
      'player:',
      'player:0000000',
      'plaxer:000000000050',
      'plazer:000000000050',
      'player:000000000050!',
    ];
    for (const other of others)
      for (const x of [0, 1, 2]) {
        const w = fixture();
        const model = new Map(Array.from({ length: 200 }, (_, n) => [`player:${digits((n * 37) % 200)}`, 1]));
        model.set(other, x);
        for (const [name, score] of model) w.zset.put(w.e, slice(name), score);
        checkAll(w, model, [0, 1, 2], [other]);
        model.set(`player:${digits(199)}`, 3);
        w.zset.put(w.e, slice(`player:${digits(199)}`), 3);
        checkAll(w, model, [1, 3], []);
      }
  });

  test('reads few other members per insert', () => {
    const { zset, e, random } = fixture();
    const insert = () => zset.put(e, slice(`player:${digits(Math.floor(random() * 1e6))}`), 1);
    for (let n = 0; n < 20_000; n++) insert();
    const lessMember = vi.spyOn(TreeNodes.prototype, 'lessMember');
    for (let n = 0; n < 1000; n++) insert();
    const reads = lessMember.mock.calls.length;
    lessMember.mockRestore();
    expect(reads).toBeLessThan(5000); // 14,000 without abbreviations
  });
});

test('tree leaves are full if scores are inserted in ascending order, and half full in descending order', () => {
  for (const sign of [1, -1]) {
    const w = fixture();
    for (let n = 0; n < 5000; n++) w.zset.put(w.e, slice(`m${n}`), sign * n);
    expect(w.tree.memory(recordOf(w.arena, w.e)) / 1024).toBeLessThan(sign > 0 ? 5000 / 84 + 5 : 5000 / 42 + 8);
    const expected = Array.from({ length: 5000 }, (_, n) => (sign > 0 ? n : n - 4999));
    expect(contents(w, RIGHT).map(([, score]) => score + 0)).toEqual(expected);
  }
});

test('sorted set members sort correctly when their length is near the 255-byte limit of the short entry header', () => {
  const w = fixture();
  const model = new Map<string, number>();
  for (const n of [0, 1, 3, 4, 5, 63, 64, 65, 253, 254, 255, 256, 257, 70_000]) {
    for (const end of ['', 'a', '\u0000']) {
      w.zset.put(w.e, slice('k'.repeat(n) + end), 1);
      model.set('k'.repeat(n) + end, 1);
    }
  }
  expect(kindOf(w.arena, w.e)).toBe(ZSET_TREE);
  checkAll(w, model, [1], ['k'.repeat(254), 'k'.repeat(255), 'kkl', 'k'.repeat(70_001)]);
});

test('a sorted set is converted from a listpack to a tree when it exceeds 128 members', () => {
  const w = fixture();
  for (let n = 0; n < 128; n++) w.zset.put(w.e, slice('m'.repeat(61) + n), n);
  expect(kindOf(w.arena, w.e)).toBe(ZSET_LISTPACK);
  w.zset.put(w.e, slice(`${'m'.repeat(61)}5`), 99);
  expect(kindOf(w.arena, w.e)).toBe(ZSET_LISTPACK);
  w.zset.put(w.e, slice('one more'), 0);
  expect(kindOf(w.arena, w.e)).toBe(ZSET_TREE);
});

test('a cursor in a listpack can change direction at any member', () => {
  const { zset, e, random } = fixture();
  const cursor = new ScoreCursor();
  for (let count = 1; count <= 20; count++) {
    zset.put(e, slice('m'.repeat(count)), count - 1);
    let rank = Math.floor(random() * count);
    zset.seek(e, rank, cursor);
    for (let n = 0; n < 50; n++) {
      const next = rank + (random() < 0.5 ? -1 : 1);
      const exists = next >= 0 && next < count;
      expect(zset.step(cursor, next < rank ? LEFT : RIGHT)).toBe(exists);
      if (exists) rank = next;
      expect([cursor.score, cursor.member.len]).toEqual([rank, rank + 1]);
    }
  }
});

test('a score of -0 is kept in a tree and becomes 0 in a listpack, as in Redis', () => {
  for (const entries of [0, 128]) {
    const w = fixture();
    w.limits.zsetMaxListpackEntries = entries;
    w.zset.put(w.e, slice('a'), -0);
    expect(Object.is(w.zset.score(w.e, slice('a')), -0)).toBe(entries === 0);
    expect(w.zset.put(w.e, slice('a'), 0)).toBe(SAME);
  }
});

test.each([
  [100, 128],
  [2000, 128],
])('sample(), scan() and random() return valid members of a sorted set with %d members', (n, entries) => {
  const w = fixture(3);
  w.limits.zsetMaxListpackEntries = entries;
  for (let k = 0; k < n; k++) w.zset.put(w.e, slice(`m${k}`), k % 10);
  for (const size of [0, 1, 20, n - 1, n]) {
    const out = new Scored();
    w.zset.sample(w.e, size, w.random, out);
    expect(new Set(out.all.map(([name]) => name)).size).toBe(size);
    expect(out.all.length).toBe(size);
  }
  const out = new Scored();
  let cursor = 0;
  do cursor = w.zset.scan(w.e, cursor, 10, out);
  while (cursor !== 0);
  expect(new Map(out.all).size).toBe(n);
  const one = new ScoreCursor();
  w.zset.random(w.e, w.random, one);
  expect(w.zset.score(w.e, one.member)).toBe(one.score);
});

describe('ScoreTreeLoader', () => {
  /** Loads members in the given order, which need not be sorted. */
  function built(pairs: readonly Pair[]): Fixture {
    const parts = fixture();
    const w = { ...parts, e: newEntry(parts.arena, ZSET_TREE) };
    const { e, zset } = w;
    const loader = new ScoreTreeLoader(w.tree);
    loader.begin();
    for (const [name, x] of pairs) expect(zset.build(e, slice(name), x, loader)).toBe(true);
    for (const [name, x] of pairs.slice(0, 3)) expect(zset.build(e, slice(name), x + 1, loader)).toBe(false);
    loader.end(recordOf(w.arena, e));
    return w;
  }

  test('builds a correct tree even if some members are out of order', () => {
    const pairs = fc.uniqueArray(fc.tuple(member, score), { selector: ([name]) => name, minLength: 1, maxLength: 400 });
    fc.assert(
      fc.property(pairs, fc.array(fc.nat(400), { maxLength: 5 }), (some, outOfOrder) => {
        const descending = [...some].sort(inOrder).reverse();
        for (const i of outOfOrder) descending.push(...descending.splice(i, 1));
        const w = built(descending);
        checkAll(w, new Map(descending), [0, 1.5], []);
        for (const [name] of descending) expect(w.zset.delete(w.e, slice(name))).toBe(true);
        expect(w.zset.count(w.e)).toBe(0);
      }),
      { numRuns: tries(100) },
    );
  });

  test('packs the leaves almost full when it builds a multi-level tree', () => {
    const w = built(Array.from({ length: 20_000 }, (_, i) => [`m${i}`, -i]));
    expect(w.tree.memory(recordOf(w.arena, w.e))).toBeLessThan((20_000 / 84) * 1024 * 1.1);
    expect(contents(w, RIGHT)[0]).toEqual(['m19999', -19_999]);
    expect(w.zset.rank(w.e, slice('m10000'))).toBe(9999);
  });
});

test('long members with equal scores and a common prefix are in byte order', () => {
  const w = fixture();
  const members = Array.from({ length: 300 }, (_, i) => 'x'.repeat(1018 + (i % 11)) + ['', 'a', '\xff', `${i}`][i % 4]);
  for (const each of members) w.zset.put(w.e, latin1(each), 0);
  checkAll(w, new Map(members.map((each) => [each, 0])), [0], []);
});
