/** Buffers that are used again: by one at a time, and only so many are kept. */
import { expect, test } from 'vitest';
import { BufferPool } from '../../src/resp/buffer-pool.js';

const MIB = 1 << 20;

test.each([
  [100_000, 131_072, true],
  [100_000, 65_537, true],
  [100_000, 65_536, false],
  [100_000, 131_073, false],
  [5 * MIB, 5 * MIB, false],
])('one of %i bytes serves for %i: %s', (given, wanted, serves) => {
  const spares = new BufferPool();
  const first = spares.take(given);
  spares.release(first);
  const [second, third] = [spares.take(wanted), spares.take(wanted)];
  expect([second.length, second.buffer === first.buffer, third.buffer === first.buffer]).toEqual([
    wanted,
    serves,
    false,
  ]);
});

test('no more than 16 MiB stay, and those that came last', () => {
  const spares = new BufferPool();
  const twenty = () => Array.from({ length: 20 }, () => spares.take(MIB));
  const given = twenty();
  for (const each of given) spares.release(each);
  const places = twenty().map(({ buffer }) => given.findIndex((each) => each.buffer === buffer));
  expect(places.filter((place) => place >= 0)).toEqual([19, 18, 17, 16]);
});
