/** BufferPool reuses released buffers, never gives one buffer to two callers, and limits the memory that it keeps. */
import { expect, test } from 'vitest';
import { BufferPool } from '../../src/resp/buffer-pool.js';

const MIB = 1 << 20;

test.each([
  [100_000, 131_072, true],
  [100_000, 65_537, true],
  [100_000, 65_536, false],
  [100_000, 131_073, false],
  [5 * MIB, 5 * MIB, false],
])('BufferPool reuses a released %i-byte buffer for a %i-byte request (expected: %s)', (given, wanted, serves) => {
  const pool = new BufferPool();
  const first = pool.take(given);
  pool.release(first);
  const [second, third] = [pool.take(wanted), pool.take(wanted)];
  expect([second.length, second.buffer === first.buffer, third.buffer === first.buffer]).toEqual([
    wanted,
    serves,
    false,
  ]);
});

test('BufferPool discards its older buffers when it would exceed 16 MiB', () => {
  const pool = new BufferPool();
  const twenty = () => Array.from({ length: 20 }, () => pool.take(MIB));
  const given = twenty();
  for (const each of given) pool.release(each);
  const positions = twenty().map(({ buffer }) => given.findIndex((each) => each.buffer === buffer));
  expect(positions.filter((position) => position >= 0)).toEqual([19, 18, 17, 16]);
});
