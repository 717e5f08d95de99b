import { expect, test, vi } from 'vitest';
import { Arena } from '../../../src/keyspace/arena.js';
import { Directory } from '../../../src/modules/arrays/directory.js';
import { HIGH, NO_PAGE } from '../../../src/modules/arrays/layout.js';
import { Words } from '../../../src/modules/arrays/words.js';

/** A prime, and more than two levels hold. */
const COUNT = 67_003;
const ORDERS = {
  ascending: (i: number) => i,
  descending: (i: number) => COUNT - 1 - i,
  scattered: (i: number) => (i * 41_411) % COUNT,
};

test.each(Object.entries(ORDERS))('pages in %s order stay sorted, in small nodes that are all freed', (_, keyAt) => {
  const arena = new Arena();
  const [directory, words] = [new Directory(arena), new Words(arena)];
  directory.open(arena.alloc(32), 4096);
  const empty = arena.used;
  const alloc = vi.spyOn(arena, 'alloc');
  const model = new Uint8Array(COUNT);
  const keyOf = (page: number) => (page === NO_PAGE ? -1 : words.get(page, HIGH));
  for (let i = 0; i < COUNT; i++) {
    directory.seek(keyAt(i), 0);
    directory.insert(keyAt(i), 0);
    model[keyAt(i)] = 1;
  }
  // An insertion moves the entries of one node, so this bounds its cost.
  expect(Math.max(...alloc.mock.calls.flat())).toBeLessThan(8192);
  let wrong = 0;
  for (let i = 0; i < COUNT; i++) {
    const key = keyAt(i);
    if (keyOf(directory.seek(key, 0)) !== key) wrong++;
    const previous = keyOf(directory.remove());
    model[key] = 0;
    if (i % 64 > 0) continue;
    if (previous !== model.lastIndexOf(1, key) || keyOf(directory.step(1)) !== model.indexOf(1, key)) wrong++;
    if (directory.pages !== COUNT - 1 - i || keyOf(directory.last) !== model.lastIndexOf(1)) wrong++;
  }
  expect([wrong, arena.used]).toEqual([0, empty]);
});
