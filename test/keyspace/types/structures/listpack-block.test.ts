/** Model test of Listpacks against an array of strings. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { viewOf } from '../../../../src/base/bytes.js';
import { Slice } from '../../../../src/base/slice.js';
import { HASH_LISTPACK } from '../../../../src/keyspace/entry.js';
import { recordOf } from '../../../../src/keyspace/types/record.js';
import { checkListpack, writeListpackHeader } from '../../../../src/keyspace/types/structures/listpack.js';
import { EACH, PAIRS, type Listpacks } from '../../../../src/keyspace/types/structures/listpack-block.js';
import { newEntry, newParts, slice } from '../helpers.js';
import { tries } from '../../../support/tries.js';

function contents(listpacks: Listpacks, r: number): string[] {
  const out = new Slice();
  const all: string[] = [];
  for (let p = 0; p < listpacks.end(r); all.push(out.toString())) p = listpacks.read(r, p, out);
  return all;
}

const text = fc.oneof(
  fc.integer({ min: -300, max: 70_000 }).map(String),
  fc.stringMatching(/^[ab]{0,3}$/),
  fc.integer({ min: 0, max: 5000 }).map((n) => 'z'.repeat(n)),
);
const step = fc.record({
  what: fc.constantFrom('insert', 'pair', 'append', 'replace', 'remove'),
  where: fc.nat(),
  many: fc.integer({ min: 1, max: 3 }),
  text,
});

test('random listpack operations give the same results as an array', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const { arena, values } = newParts();
      const { listpacks } = values;
      const before = arena.used;
      const e = newEntry(arena, HASH_LISTPACK);
      const r = recordOf(arena, e);
      const model: string[] = [];
      for (const { what: op, where, many, text: value } of steps) {
        const index = where % (model.length + 1);
        const p = listpacks.seek(r, index);
        if (op === 'append') {
          listpacks.append(r, slice(value));
          model.push(value);
        } else if (op === 'insert') {
          expect(listpacks.insert(r, p, slice(value))).toBe(listpacks.seek(r, index + 1));
          model.splice(index, 0, value);
        } else if (op === 'pair') {
          listpacks.insertPair(r, p, slice(value), slice(String(where)));
          model.splice(index, 0, value, String(where));
        } else if (op === 'replace' && index < model.length) {
          expect(listpacks.replace(r, p, slice(value))).toBe(listpacks.seek(r, index + 1));
          model[index] = value;
        } else if (op === 'remove' && index + many <= model.length) {
          listpacks.remove(r, p, many);
          model.splice(index, many);
        }
        expect(listpacks.count(r)).toBe(model.length);
        const first = model.indexOf(value);
        expect(listpacks.find(r, slice(value), EACH)).toBe(first < 0 ? -1 : listpacks.seek(r, first));
        const even = model.findIndex((other, i) => i % 2 === 0 && other === value);
        if (model.length % 2 === 0)
          expect(listpacks.find(r, slice(value), PAIRS)).toBe(even < 0 ? -1 : listpacks.seek(r, even));
      }
      expect(contents(listpacks, r)).toEqual(model);

      // Serialize it as a complete listpack and load it again.
      const entries = new Slice();
      listpacks.entries(r, entries);
      const listpack = Buffer.concat([Buffer.alloc(6), entries.copy(), Buffer.alloc(1)]);
      expect(listpacks.size(r)).toBe(listpack.length);
      writeListpackHeader(listpack, viewOf(listpack), entries.len, model.length);
      expect(checkListpack(listpack, viewOf(listpack), 0, listpack.length)).toBe(model.length);
      const other = newEntry(arena, HASH_LISTPACK);
      listpacks.adopt(recordOf(arena, other), listpack, viewOf(listpack), 6, model.length);
      expect(contents(listpacks, recordOf(arena, other))).toEqual(model);

      listpacks.clear(r);
      listpacks.clear(recordOf(arena, other));
      arena.free(e);
      arena.free(other);
      expect(arena.used).toBe(before);
    }),
    { numRuns: tries(100) },
  );
});

test.each([
  ['count', 2060, (i: number) => String(i % 100)],
  ['size', 20, (i: number) => 'v'.repeat(60_000 + i)],
])('a listpack keeps its entries while its %s crosses the limit of the record', (_, count, textOf) => {
  const { arena, values } = newParts();
  const { listpacks } = values;
  const [r, copy] = [recordOf(arena, newEntry(arena, HASH_LISTPACK)), recordOf(arena, newEntry(arena, HASH_LISTPACK))];
  const before = arena.used;
  const model = Array.from({ length: count }, (_, i) => textOf(i));
  for (const value of model) listpacks.append(r, slice(value));
  listpacks.copy(r, copy);
  expect(contents(listpacks, copy)).toEqual(model);
  for (let removed = 0; removed < 16; removed++) {
    listpacks.remove(r, 0, 1);
    model.shift();
    expect(listpacks.count(r)).toBe(model.length);
    expect(contents(listpacks, r).join() === model.join()).toBe(true);
  }
  listpacks.clear(r);
  listpacks.clear(copy);
  expect(arena.used).toBe(before);
});

test('serializing a loaded listpack returns the same bytes, even if an integer is not in its shortest form', () => {
  const { arena, values } = newParts();
  const r = recordOf(arena, newEntry(arena, HASH_LISTPACK));
  const loaded = Buffer.concat([
    Buffer.from([0xf1, 5, 0, 3]), // 5 in 16 bits
    Buffer.from([0x81, 0x37, 2]), // "7"
    Buffer.from([0xe0, 200, ...Buffer.alloc(200, 'x'), 1, 0xca]), // a backlen of two bytes
  ]);
  values.listpacks.adopt(r, loaded, viewOf(loaded), 0, 3);
  expect(values.listpacks.end(r)).toBe(loaded.length - 4);
  expect(contents(values.listpacks, r)).toEqual(['5', '7', 'x'.repeat(200)]);
  const saved = new Slice();
  values.listpacks.entries(r, saved);
  expect(saved.copy()).toEqual(loaded);
});
