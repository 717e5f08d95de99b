/** Model test of lists against an array, for each kind of node size limit. */
import { describe, expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import type { Arena } from '../../../src/keyspace/arena.js';
import { LIST } from '../../../src/keyspace/entry.js';
import type { TypeLimits } from '../../../src/keyspace/types/limits.js';
import type { ListType } from '../../../src/keyspace/types/list.js';
import { LEFT, RIGHT } from '../../../src/keyspace/types/common.js';
import { ListCursor } from '../../../src/keyspace/types/structures/quicklist.js';
import { recordOf } from '../../../src/keyspace/types/record.js';
import type { TypeValues } from '../../../src/keyspace/types/values.js';
import { Collected, freeValue, moveIfForced, newEntry, newParts, slice } from './helpers.js';
import { seeded } from '../../golden/seeded.mjs';
import { seeds } from '../../support/tries.js';

interface Fixture {
  arena: Arena;
  values: TypeValues;
  list: ListType;
  limits: TypeLimits;
  e: number;
  model: string[];
}

function fixture(fill: number): Fixture {
  const { arena, limits, values } = newParts();
  limits.listMaxListpackSize = fill;
  return { arena, limits, values, list: values.lists, e: newEntry(arena, LIST), model: [] };
}

function contents({ list, e }: Fixture): string[] {
  const out = new Collected();
  list.range(e, 0, list.length(e), RIGHT, out);
  return out.all;
}

/** Checks the links in both directions, the counts and the size limit of each node. */
function checkChain({ list, e, arena, limits }: Fixture): void {
  const r = recordOf(arena, e);
  const { nodes } = list.lists;
  let prev = 0;
  let count = 0;
  let nodeCount = 0;
  for (let node = nodes.end(r, LEFT); node !== 0; node = nodes.neighbour(node, RIGHT)) {
    expect(nodes.neighbour(node, LEFT)).toBe(prev);
    const n = nodes.count(node);
    expect(n).toBeGreaterThan(0);
    let p = nodes.start(node);
    for (let k = 0; k < n; k++) p = nodes.skip(node, p);
    expect(p).toBe(nodes.stop(node));
    if (n > 1 && limits.listMaxListpackSize < 0)
      expect(nodes.bytes(node) + 7).toBeLessThanOrEqual(4096 << (-limits.listMaxListpackSize - 1));
    if (n > 1 && limits.listMaxListpackSize >= 0) expect(n).toBeLessThanOrEqual(limits.listMaxListpackSize);
    prev = node;
    count += n;
    nodeCount++;
  }
  expect(nodes.end(r, RIGHT)).toBe(prev);
  expect(count).toBe(list.length(e));
  expect(nodeCount).toBe(nodes.nodeCount(r));
}

function randomValue(random: () => number, big: number): string {
  const kind = random();
  if (kind < 0.4) return String(Math.floor((random() - 0.5) * 10 ** Math.floor(random() * 16)));
  if (kind < 0.9) return 'abcdefgh'.repeat(Math.floor(random() * 12)).slice(0, Math.floor(random() * 80));
  return 'x'.repeat(Math.floor(random() * big));
}

function removeFromModel(model: string[], value: string, from: number, limit: number): number {
  let removed = 0;
  const step = from === LEFT ? 1 : -1;
  for (let i = from === LEFT ? 0 : model.length - 1; i >= 0 && i < model.length && removed < limit; ) {
    if (model[i] !== value) i += step;
    else {
      model.splice(i, 1);
      removed++;
      if (from !== LEFT) i--;
    }
  }
  return removed;
}

type Step = (w: Fixture, random: () => number) => void;
const pick = (model: string[], random: () => number): string => model[Math.floor(random() * model.length)] ?? 'none';
const STEPS: Step[] = [
  (w, random) => {
    const side = random() < 0.5 ? LEFT : RIGHT;
    for (let n = random() * 30; n > 0; n--) {
      const value = randomValue(random, 10_000);
      w.list.push(w.e, side, slice(value));
      if (side === LEFT) w.model.unshift(value);
      else w.model.push(value);
    }
  },
  (w, random) => {
    const side = random() < 0.5 ? LEFT : RIGHT;
    for (let n = random() * 20; n > 0 && w.model.length > 0; n--) {
      const out = new Collected();
      w.list.pop(w.e, side, out);
      expect(out.all[0]).toBe(side === LEFT ? w.model.shift() : w.model.pop());
    }
  },
  (w, random) => {
    const index = Math.floor(random() * (w.model.length + 2));
    const out = new Slice();
    expect(w.list.at(w.e, index, out)).toBe(index < w.model.length);
    if (index < w.model.length) expect(out.toString()).toBe(w.model[index]);
  },
  (w, random) => {
    const index = Math.floor(random() * (w.model.length + 1));
    const value = randomValue(random, 20_000);
    expect(w.list.set(w.e, index, slice(value))).toBe(index < w.model.length);
    if (index < w.model.length) w.model[index] = value;
  },
  (w, random) => {
    const pivot = pick(w.model, random);
    const value = randomValue(random, 10_000);
    const side = random() < 0.5 ? LEFT : RIGHT;
    const at = w.model.indexOf(pivot);
    expect(w.list.insert(w.e, side, slice(pivot), slice(value))).toBe(at >= 0);
    if (at >= 0) w.model.splice(side === LEFT ? at : at + 1, 0, value);
  },
  (w, random) => {
    const value = pick(w.model, random);
    const from = random() < 0.5 ? LEFT : RIGHT;
    const limit = random() < 0.5 ? 1 : 1_000_000;
    expect(w.list.remove(w.e, slice(value), from, limit)).toBe(removeFromModel(w.model, value, from, limit));
  },
  (w, random) => {
    if (random() < 0.7) return;
    const atHead = Math.floor((random() * w.model.length) / 3);
    const atTail = Math.floor((random() * w.model.length) / 3);
    w.list.trim(w.e, atHead, atTail);
    w.model.splice(0, atHead);
    w.model.length -= atTail;
  },
  (w, random) => {
    const value = pick(w.model, random);
    const from = random() < 0.5 ? LEFT : RIGHT;
    const looks = random() < 0.5 ? 1_000_000 : Math.floor(random() * w.model.length);
    const found: number[] = [];
    w.list.search(w.e, slice(value), from, looks);
    for (let at = w.list.nextFound(); at >= 0; at = w.list.nextFound()) found.push(at);
    const order = w.model.map((text, index) => ({ text, index }));
    if (from !== LEFT) order.reverse();
    expect(found).toEqual(
      order
        .slice(0, looks)
        .filter(({ text }) => text === value)
        .map(({ index }) => index),
    );
  },
  (w, random) => {
    const from = Math.floor(random() * w.model.length);
    const out = new Collected();
    w.list.range(w.e, from, Math.min(from + 1, 20), LEFT, out);
    expect(out.all).toEqual(
      w.model
        .slice(0, from + 1)
        .reverse()
        .slice(0, 20),
    );
  },
];

describe.each([-1, -2, -5, 1, 3, 128])('list-max-listpack-size %d', (fill) => {
  test.each(seeds(2))('random operations give the same results as an array (seed %d)', (seed) => {
    const w = fixture(fill);
    const random = seeded(seed * 100 + fill);
    const empty = w.arena.used;
    for (let n = 0; n < 250; n++) {
      moveIfForced(w, w.e);
      STEPS[Math.floor(random() * STEPS.length)]?.(w, random);
      expect(w.list.length(w.e)).toBe(w.model.length);
      if (n % 20 === 0) {
        expect(contents(w)).toEqual(w.model);
        checkChain(w);
      }
    }
    expect(contents(w)).toEqual(w.model);
    freeValue(w.arena, w.values, w.e);
    expect(w.arena.used).toBe(empty);
  });
});

test('a list stores each multi-megabyte element in its own node', () => {
  const w = fixture(-2);
  const big = 'y'.repeat(5 * 1024 * 1024);
  for (const value of ['a', big, 'b', big + big]) {
    w.list.push(w.e, RIGHT, slice(value));
    w.model.push(value);
  }
  w.list.insert(w.e, LEFT, slice('b'), slice(big));
  w.model.splice(2, 0, big);
  w.list.set(w.e, 0, slice(big));
  w.model[0] = big;
  checkChain(w);
  expect(contents(w).map((text) => text.length)).toEqual(w.model.map((text) => text.length));
  expect(w.list.remove(w.e, slice(big), LEFT, 9)).toBe(3);
  expect(contents(w).map((text) => text.length)).toEqual([1, big.length * 2]);
});

test('a list node holds the same number of elements as a quicklist node in Redis', () => {
  const w = fixture(-1);
  for (let n = 0; n < 100; n++) w.list.push(w.e, RIGHT, slice('x'.repeat(100)));
  const { nodes } = w.list.lists;
  const first = nodes.end(recordOf(w.arena, w.e), LEFT);
  // Each entry takes 103 bytes. The 39th fits after 38 × 103 = 3,914 (+ 7 + 100 + 8 ≤ 4,096); the 40th does not.
  expect(nodes.count(first)).toBe(39);
});

test('the memory usage of a list stays bounded when it is used as a queue', () => {
  const w = fixture(-2);
  for (let n = 0; n < 10; n++) w.list.push(w.e, RIGHT, slice('job'));
  for (let n = 0; n < 10_000; n++) {
    w.list.push(w.e, RIGHT, slice(`job ${n}`));
    w.list.dropEnd(w.e, LEFT);
  }
  expect(w.list.length(w.e)).toBe(10);
  expect(w.list.memory(recordOf(w.arena, w.e))).toBeLessThan(1024);
});

test('removing most elements of a list frees their memory', () => {
  const w = fixture(-2);
  for (let n = 0; n < 20_000; n++) w.list.push(w.e, RIGHT, slice(n % 20 === 0 ? `stays ${n}` : 'goes'));
  const before = w.list.memory(recordOf(w.arena, w.e));
  expect(w.list.remove(w.e, slice('goes'), LEFT, 20_000)).toBe(19_000);
  expect(w.list.memory(recordOf(w.arena, w.e))).toBeLessThan(before / 4);
  checkChain(w);
});

test('a list cursor iterates from tail to head, and copy() preserves the elements', () => {
  const w = fixture(2);
  for (const value of ['a', '1', 'b', '2', 'c']) w.list.push(w.e, RIGHT, slice(value));
  const cursor = new ListCursor();
  const out = new Slice();
  const seen: string[] = [];
  for (let more = w.list.seek(w.e, 4, cursor); more; more = w.list.step(cursor, LEFT)) {
    w.list.read(cursor, out);
    seen.push(`${cursor.index}${out.toString()}`);
  }
  expect(seen).toEqual(['4c', '32', '2b', '11', '0a']);
  const other = newEntry(w.arena, LIST, 300);
  w.arena.i32[other >>> 21]![((other & 0x1fffff) << 1) + 3] = 40; // a key of 40 bytes
  w.list.copy(recordOf(w.arena, w.e), recordOf(w.arena, other));
  expect(contents({ ...w, e: other })).toEqual(['a', '1', 'b', '2', 'c']);
});

test('a copied list has the same node sizes as the original and can be modified independently', () => {
  const w = fixture(4);
  for (let n = 0; n < 40; n++) w.list.push(w.e, n % 3 === 0 ? LEFT : RIGHT, slice(`element ${n}`));
  w.list.trim(w.e, 3, 3);
  for (let n = 0; n < 6; n++) w.list.remove(w.e, slice(`element ${n * 5}`), LEFT, 1);
  const nodesOf = (e: number): number[] => {
    const { nodes } = w.list.lists;
    const counts: number[] = [];
    for (let node = nodes.end(recordOf(w.arena, e), LEFT); node !== 0; node = nodes.neighbour(node, RIGHT))
      counts.push(nodes.count(node));
    return counts;
  };
  const other = newEntry(w.arena, LIST);
  w.list.copy(recordOf(w.arena, w.e), recordOf(w.arena, other));
  expect(contents({ ...w, e: other })).toEqual(contents(w));
  expect(nodesOf(other)).toEqual(nodesOf(w.e));
  expect(new Set(nodesOf(other)).size).toBeGreaterThan(1);
  w.list.push(other, RIGHT, slice('one more'));
  expect(w.list.length(other)).toBe(w.list.length(w.e) + 1);
});
