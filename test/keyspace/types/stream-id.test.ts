/** Parsing, formatting, incrementing and comparing stream IDs. */
import { expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';
import { idOf, numberOf, slice } from './helpers.js';

const MAX = '18446744073709551615';

/** The expected values are from redis-server: XADD with the ID, then XRANGE. */
test.each<[text: string, first: string | null]>([
  ['5', '5-0'],
  ['5-7', '5-7'],
  [`${MAX}-${MAX}`, `${MAX}-${MAX}`],
  ['9007199254740993-9007199254740995', '9007199254740993-9007199254740995'],
  ['18446744073709551616-1', null],
  ['', null],
  ['-', null],
  ['-5', null],
  ['5-', null],
  ['5-*', null],
  ['5-x', null],
  ['5 -1', null],
  [' 5-\t+7', '5-7'],
  ['005-08', '5-8'],
  ['5--7', null],
  ['5--07', '5-18446744073709551609'],
  ['5--0', '5-0'],
  ['5-- 7', null],
  ['5- -7', '5-18446744073709551609'],
  ['5--9223372036854775808', null],
  ['5--9223372036854775809', '5-9223372036854775807'],
  ['5-6-7', null],
  ['5-6\0-7', '5-6'],
  [`5-${'0'.repeat(124)}7`, '5-7'],
  [`5-${'0'.repeat(125)}7`, null],
])('StreamId.parse() accepts or rejects %j as Redis does', (text, wanted) => {
  const id = new StreamId();
  const { u8, off, len } = slice(text);
  expect(id.parse(u8, off, len, 'first') ? String(id) : null).toBe(wanted);
  if (wanted !== null) expect(id.text(new Slice()).toString()).toBe(wanted);
});

test('StreamId.parse() in "last" mode fills in a missing sequence number with the maximum value', () => {
  const { u8, off, len } = slice('12');
  const id = new StreamId();
  expect(id.parse(u8, off, len, 'last')).toBe(true);
  expect(String(id)).toBe(`12-${MAX}`);
});

test('StreamId increment(), decrement() and compare() are correct across 32-bit word boundaries', () => {
  const edges = [0n, 1n << 32n, 1n << 64n, 1n << 96n, (1n << 97n) + (1n << 64n), (1n << 128n) - 1n];
  for (const n of edges) {
    const id = idOf(n);
    expect(id.increment()).toBe(n !== edges.at(-1));
    if (n !== edges.at(-1)) expect(numberOf(id)).toBe(n + 1n);
    id.setFrom(idOf(n));
    expect(id.decrement()).toBe(n !== 0n);
    if (n !== 0n) expect(numberOf(id)).toBe(n - 1n);
    for (const other of edges) expect(Math.sign(idOf(n).compare(idOf(other)))).toBe(n < other ? -1 : n > other ? 1 : 0);
  }
  expect(String(new StreamId().time(1_700_000_000_123))).toBe('1700000000123-0');
});
