/** Model test of hashes that share their field names, against a Map and against a hash that is built field by field. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { HASH_LISTPACK } from '../../../src/keyspace/entry.js';
import { kindOf, recordOf } from '../../../src/keyspace/types/record.js';
import { MIN_USES } from '../../../src/keyspace/types/structures/name-lists.js';
import { tries } from '../../support/tries.js';
import { Collected, freeValue, moveIfForced, newEntry, newParts, request, slice } from './helpers.js';

type Pair = [string, string];

class Fixture {
  readonly parts = newParts();
  readonly arena = this.parts.arena;
  readonly hashes = this.parts.values.hashes;
  private readonly entries: number[] = [];
  private readonly usedAtStart = this.arena.used;

  empty(): number {
    const e = newEntry(this.arena, HASH_LISTPACK);
    this.entries.push(e);
    return e;
  }

  oneByOne(pairs: Pair[], e = this.empty()): number {
    for (const [name, text] of pairs) this.hashes.set(e, slice(name), slice(text));
    return e;
  }

  atOnce(pairs: Pair[]): number {
    const e = this.empty();
    return this.hashes.fill(e, request(...pairs.flat()), 0, pairs.length) ? e : this.oneByOne(pairs, e);
  }

  repeated(pairs: Pair[]): number[] {
    return Array.from({ length: MIN_USES }, () => this.atOnce(pairs));
  }

  isShared(e: number): boolean {
    return this.hashes.shared.isShared(recordOf(this.arena, e));
  }

  bytes(e: number): number {
    return this.parts.values.listpacks.end(recordOf(this.arena, e));
  }

  serialized(e: number): string {
    const out = new Slice();
    this.hashes.serialize(e, out);
    return out.toString();
  }

  pairs(e: number): Pair[] {
    const all: Pair[] = [];
    this.hashes.scan(e, 0, 1000, { pair: (name, text) => void all.push([name.toString(), text.toString()]) });
    return all;
  }

  leakedBytes(): number {
    for (const e of this.entries) {
      freeValue(this.arena, this.parts.values, e);
      this.arena.free(e);
    }
    return this.arena.used - this.usedAtStart;
  }
}

const NAMES = ['', 'a', '1', '97', '-1', '70000', 'name', 'same', 'email', 'created_at', 'n'.repeat(300)];
const field = fc.constantFrom(...NAMES);
const value = fc.oneof(field, fc.maxSafeInteger().map(String), fc.string());
const initial = fc.uniqueArray(fc.tuple(field, value), { minLength: 2, maxLength: 9, selector: ([name]) => name });
/** A step without a value deletes the field. */
const steps = fc.array(fc.tuple(field, fc.option(value, { freq: 2 })), { maxLength: 25, size: 'max' });

function expectSameFields(w: Fixture, e: number, model: Map<string, string>): void {
  const { hashes } = w;
  const out = new Slice();
  expect(hashes.count(e)).toBe(model.size);
  expect(w.pairs(e)).toEqual([...model]);
  const emitted = new Collected();
  hashes.emitListpack(e, emitted);
  expect(emitted.all).toEqual([...model].flat());
  const found = NAMES.map((name) => (hashes.get(e, slice(name), out) ? out.toString() : undefined));
  expect(found).toEqual(NAMES.map((name) => model.get(name)));
  const drawn = [...model].map((_, k) => {
    hashes.random(e, () => (k + 0.5) / model.size, hashes.cursor);
    return [hashes.cursor.field.toString(), hashes.cursor.value.toString()];
  });
  expect(drawn).toEqual([...model]);
}

test.each(['created', 'loaded', 'copied'])('a %s hash with shared names behaves like an ordinary one', (origin) => {
  fc.assert(
    fc.property(initial, steps, (pairs, changes) => {
      const w = new Fixture();
      const { arena, hashes } = w;
      w.parts.limits.hashMaxListpackValue = 1000;
      const others = w.repeated(pairs);
      const plain = w.oneByOne(pairs);
      const before = w.serialized(plain);
      const e = origin === 'created' ? w.atOnce(pairs) : w.empty();
      if (origin === 'loaded')
        hashes.shared.load(recordOf(arena, e), slice(Buffer.from(before, 'latin1')), pairs.length);
      if (origin === 'copied') hashes.copy(HASH_LISTPACK, recordOf(arena, others.at(-1)!), recordOf(arena, e));
      if (pairs.length > 6) expect(w.isShared(e)).toBe(true);
      const model = new Map(pairs);
      for (const [name, text] of changes) {
        moveIfForced(w.parts, e);
        for (const each of [e, plain]) {
          if (text === null) expect(hashes.delete(each, slice(name))).toBe(model.has(name));
          else expect(hashes.set(each, slice(name), slice(text))).toBe(!model.has(name));
        }
        if (text === null) model.delete(name);
        else model.set(name, text);
        expectSameFields(w, e, model);
        expect(w.serialized(e)).toBe(w.serialized(plain));
        expect(w.bytes(e)).toBeLessThanOrEqual(w.bytes(plain));
      }
      hashes.convertIfTooLong(e, Number.POSITIVE_INFINITY);
      expect(w.pairs(e).sort()).toEqual([...model].sort());
      for (const other of others) expect(w.serialized(other)).toBe(before);
      expect(w.leakedBytes()).toBe(0);
    }),
    { numRuns: tries(30) },
  );
});

const numbered = (count: number, name: string, text = 'v'): Pair[] =>
  Array.from({ length: count }, (_, k) => [`${k}${name}`, text]);

// biome-ignore format: a table
test.each([
  ['128 fields',            numbered(128, 'f'),                                true],
  ['129 fields',            numbered(129, 'f'),                                false],
  ['8,192 bytes of values', numbered(128, 'f', 'v'.repeat(63)),                true],
  ['longer values',         numbered(128, 'f', 'v'.repeat(64)),                false],
  ['very short names',      numbered(2, 'f'),                                  false],
  ['a repeated field',      [...numbered(5, 'f'), ...numbered(1, 'f', 'new')], false],
])('a hash with %s is created intact', (_, pairs, isShared) => {
  const w = new Fixture();
  const e = w.repeated(pairs).at(-1)!;
  expect(w.pairs(e)).toEqual([...new Map(pairs)]);
  expect(w.isShared(e)).toBe(isShared);
});

test('a shared hash is converted when it exceeds hash-max-listpack-entries', () => {
  const w = new Fixture();
  w.parts.limits.hashMaxListpackEntries = 6;
  const e = w.repeated(numbered(5, 'f')).at(-1)!;
  expect(kindOf(w.arena, w.oneByOne(numbered(6, 'f'), e))).toBe(HASH_LISTPACK);
  expect(kindOf(w.arena, w.oneByOne(numbered(7, 'f'), e))).not.toBe(HASH_LISTPACK);
  expect(kindOf(w.arena, w.atOnce(numbered(7, 'f')))).not.toBe(HASH_LISTPACK);
});

test.each([
  ['twice', '\x81a\x02', '\x81a\x02'],
  ['as an integer and as a string', '\x07\x01', '\x817\x02'],
  ['as integers of two widths', '\x07\x01', '\xc0\x07\x02'],
  ['as a short and as a long string', '\x81a\x02', '\xe0\x01a\x03'],
])('load() refuses a listpack that has a field %s', (_, first, second) => {
  const w = new Fixture();
  const entries = slice(Buffer.from(`${first}\x00\x01${second}\x00\x01`, 'latin1'));
  expect(w.hashes.shared.load(recordOf(w.arena, w.empty()), entries, 2)).toBe(false);
});

test('loading shares names again after many hashes with unique names', () => {
  const w = new Fixture();
  const loadsShared = (name: string): boolean => {
    const e = w.empty();
    const entries = slice(Buffer.from(w.serialized(w.oneByOne(numbered(3, name))), 'latin1'));
    return w.hashes.shared.load(recordOf(w.arena, e), entries, 3) && w.isShared(e);
  };
  for (let n = 0; n < 1100; n++) loadsShared(`field${n}`);
  expect(Array.from({ length: 100 }, () => loadsShared('field')).slice(60)).not.toContain(false);
});

test('names that few hashes have take no extra memory', () => {
  const [w, plain] = [new Fixture(), new Fixture()];
  for (let n = 0; n < 300; n++) {
    const pairs = numbered(4, `field${n >> 2}`);
    w.atOnce(pairs);
    plain.oneByOne(pairs);
  }
  expect(w.arena.used).toBe(plain.arena.used);
});
