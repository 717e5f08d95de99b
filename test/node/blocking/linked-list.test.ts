import fc from 'fast-check';
import { expect, test } from 'vitest';
import { LinkedList } from '../../../src/node/blocking/linked-list.js';

test('a linked list is visited like a Set, whichever values are removed meanwhile', () => {
  const removals = fc.array(fc.array(fc.nat(9), { maxLength: 3 }), { maxLength: 10 });
  fc.assert(
    fc.property(removals, (removedAt) => {
      const list = new LinkedList<number>();
      const model = new Set(removedAt.keys());
      const links = [...model].map((value) => list.push(value));
      const expected = model.values();
      list.visitWhile((value) => {
        expect(value).toBe(expected.next().value);
        for (const other of removedAt[value]) if (model.delete(other)) list.remove(links[other]);
        return true;
      });
      expect(expected.next().done).toBe(true);
      expect([list.size, list.last]).toEqual([model.size, [...model].at(-1)]);
      list.push(10);
      expect(list.toArray()).toEqual([...model, 10]);
    }),
  );
});
