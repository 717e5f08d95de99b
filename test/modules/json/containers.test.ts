/** Model tests: random operations on arrays, objects and strings, compared with plain JavaScript values. */
import { expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { NOT_FOUND } from '../../../src/modules/json/document/objects.js';
import { ARRAY, OBJECT } from '../../../src/modules/json/document/slots.js';
import { seeded } from '../../golden/seeded.mjs';
import { LONG, seeds } from '../../support/tries.js';
import { JsonFixture } from './fixture.js';

function randomBelow(seed: number): (end: number) => number {
  const random = seeded(seed);
  return (end) => Math.floor(random() * end);
}

test.each(seeds(40, 2))('an array behaves like a JavaScript array across page boundaries (seed %i)', (seed) => {
  const below = randomBelow(seed);
  const fixture = new JsonFixture();
  const { slots, arrays, trees } = fixture.json;
  const s = trees.temporary(ARRAY);
  const model: number[] = [];
  for (let step = 0, next = 0; step < 300; step++) {
    const at = below(model.length + 1);
    const count = [1, 2, 511, 512, below(1500)][below(5)];
    if (below(5) < 2 && model.length < 5000) {
      const values = Array.from({ length: count }, () => next++);
      arrays.insert(s, at, count);
      for (const [i, value] of values.entries()) slots.setInteger(arrays.at(s, at + i), value);
      model.splice(at, 0, ...values);
    } else arrays.remove(s, at, model.splice(at, count).length);
    expect(fixture.print(s)).toBe(JSON.stringify(model));
    expect(fixture.arena.used).toBe(8 + trees.memory(s));
  }
  trees.release(s);
  expect(fixture.arena.used).toBe(0);
});

test.each(seeds(40, 2))('an object finds its members and moves the last into a gap (seed %i)', (seed) => {
  const below = randomBelow(seed);
  const fixture = new JsonFixture();
  const { slots, objects, trees } = fixture.json;
  const s = trees.temporary(OBJECT);
  const model: string[] = [];
  for (let step = 0; step < 8000; step++) {
    const isShrinking = Math.floor(step / 2000) % 2 === 1;
    const id = below(900);
    const name = isShrinking && model.length > 0 ? model[below(model.length)] : `${id % 2 ? 'n' : 'a long name '}${id}`;
    const m = objects.find(s, Slice.of(name));
    if (m !== model.indexOf(name)) expect.fail(`step ${step}: ${name} is at ${m}`);
    if (m === NOT_FOUND) {
      slots.setString(objects.add(s, Slice.of(name)), Slice.of(name));
      model.push(name);
    } else {
      trees.removeMember(s, m);
      model[m] = model[model.length - 1];
      model.pop();
    }
    if (step % 200 === 0) expect(fixture.print(s)).toBe(`{${model.map((each) => `"${each}":"${each}"`)}}`);
  }
  expect(fixture.arena.used).toBe(8 + trees.memory(s));
  trees.release(s);
  expect(fixture.arena.used).toBe(0);
});

test('a string keeps its bytes as it outgrows its slot and its 16-bit length', () => {
  const fixture = new JsonFixture();
  const { slots, trees } = fixture.json;
  const s = fixture.parse('""');
  let model = '';
  for (const [i, length] of [0, 3, 3, 1, 1, 9, 65_516, 1, 1, 1, 200_000].entries()) {
    const suffix = String.fromCharCode(97 + i).repeat(length);
    slots.appendString(s, Slice.of(suffix), new Slice());
    model += suffix;
    expect(fixture.print(s)).toBe(`"${model}"`);
  }
  trees.release(s);
  expect(fixture.arena.used).toBe(0);
});

test('a copy is equal and independent, and freeing in steps releases everything', () => {
  const fixture = new JsonFixture();
  const { trees } = fixture.json;
  const members = Array.from({ length: 700 }, (_, i) => `"member ${i}":[${2 ** 50 + i},"a long string",{"a":[]}]`);
  const original = fixture.parse(`{${members}}`);
  const copy = trees.temporary(0);
  trees.copy(original, copy);
  expect(trees.equals(original, copy, true)).toBe(true);
  let steps = 1;
  while (trees.freeSome(original, 10) === 0) steps++;
  expect(steps).toBeGreaterThan(400);
  expect(fixture.arena.used).toBe(16 + trees.memory(copy));
  expect(fixture.query(copy, '$["member 699"][0]')).toEqual([String(2 ** 50 + 699)]);
});

test.runIf(LONG)('an array can be larger than a segment of the arena', () => {
  const fixture = new JsonFixture();
  const s = fixture.parse(`[${'1,'.repeat(5_000_000)}2]`);
  fixture.json.arrays.remove(s, 0, 1);
  expect(fixture.query(s, '$[4999998:]')).toEqual(['1', '2']);
});
