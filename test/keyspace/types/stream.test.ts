/** Model test of streams against a sorted array: small and large IDs, both directions, deletion and trimming. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { STREAM } from '../../../src/keyspace/entry.js';
import { LEFT, RIGHT } from '../../../src/keyspace/types/common.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';
import { StreamCursor } from '../../../src/keyspace/types/stream.js';
import { freeValue, idOf, moveIfForced, newEntry, newParts, numberOf, request } from './helpers.js';
import { tries } from '../../support/tries.js';

function fixture(seed = 1) {
  const parts = newParts(seed);
  return { ...parts, streams: parts.values.streams, e: newEntry(parts.arena, STREAM) };
}

type Fixture = ReturnType<typeof fixture>;
interface Entry {
  readonly id: bigint;
  readonly args: readonly string[];
}

function read({ streams, e }: Fixture, from: bigint, to: bigint, towards: typeof LEFT | typeof RIGHT): Entry[] {
  const all: Entry[] = [];
  const cursor = new StreamCursor();
  const name = new Slice();
  const value = new Slice();
  streams.seek(e, idOf(from), idOf(to), towards, cursor);
  while (streams.next(cursor)) {
    const args: string[] = [];
    const id = numberOf(cursor.id);
    for (let i = 0; i < cursor.fieldCount && id % 5n !== 0n; i++) {
      streams.field(cursor, name, value);
      args.push(name.toString(), value.toString());
    }
    all.push({ id, args });
  }
  return all;
}

const MAX = (1n << 128n) - 1n;
const seen = (all: Entry[]): Entry[] => all.map(({ id, args }) => ({ id, args: id % 5n === 0n ? [] : args }));

function checkAll(w: Fixture, model: Entry[], bounds: bigint[]): void {
  const { streams, e } = w;
  const id = new StreamId();
  expect(read(w, 0n, MAX, RIGHT)).toEqual(seen(model));
  expect(read(w, 0n, MAX, LEFT)).toEqual(seen(model).reverse());
  expect(streams.length(e)).toBe(model.length);
  expect(numberOf(streams.firstId(e, id))).toBe(model[0]?.id ?? 0n);
  for (const a of bounds) {
    for (const b of bounds) {
      const inside = seen(model.filter((each) => each.id >= a && each.id <= b));
      expect(read(w, a, b, RIGHT)).toEqual(inside);
      expect(read(w, a, b, LEFT)).toEqual(inside.reverse());
    }
  }
}

const text = fc.oneof(
  fc.constantFrom('', '0', '12', '-7', '99999', '9223372036854775807', 'x'.repeat(70), 'y'.repeat(5000)),
  fc.stringMatching(/^[ab]{0,6}$/),
);
const args = fc.oneof(
  { weight: 3, arbitrary: fc.array(text, { minLength: 2, maxLength: 2 }).map(([a, b]) => ['f', a!, 'g', b!]) },
  fc.array(fc.tuple(text, text), { minLength: 1, maxLength: 3 }).map((pairs) => pairs.flat()),
);
const gap = fc.constantFrom(
  1n,
  2n,
  300n,
  1n << 31n,
  1n << 33n,
  (1n << 64n) - 1n,
  1n << 64n,
  70_000n << 64n,
  1n << 100n,
);
const pick = fc.double({ min: 0, max: 1, noNaN: true });
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ what: fc.constant('append' as const), gap, args, pick }) },
  { weight: 3, arbitrary: fc.record({ what: fc.constant('remove' as const), gap, args, pick }) },
  {
    weight: 1,
    arbitrary: fc.record({ what: fc.constantFrom('length' as const, 'id' as const), gap, args, pick }),
  },
);

describe.each([
  ['the default size', 4096, 100],
  ['three entries', 4096, 3],
  ['60 bytes', 60, 0],
])('a stream whose nodes are limited to %s', (_, bytes, entries) => {
  test('gives the same results as an array for random appends, deletes and trims', () => {
    fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 60 }), (steps) => {
        const w = fixture();
        w.limits.streamNodeMaxBytes = bytes;
        w.limits.streamNodeMaxEntries = entries;
        const { streams, e } = w;
        const before = w.arena.used;
        let model: Entry[] = [];
        let last = 0n;
        for (const each of steps) {
          moveIfForced(w, w.e);
          const at = Math.floor(each.pick * model.length);
          const id = model[at]?.id ?? 0n;
          if (each.what === 'append' && last + each.gap <= MAX) {
            last += each.gap;
            streams.append(e, idOf(last), request('XADD', ...each.args), 1, each.args.length / 2);
            model.push({ id: last, args: each.args });
          } else if (each.what === 'remove') {
            expect(streams.remove(e, idOf(id))).toBe(model.length > 0);
            model = model.filter((one) => one.id !== id);
          } else if (each.what === 'length') {
            expect(streams.trimToLength(e, at, true, 0)).toBe(Math.max(0, model.length - at));
            model = model.slice(model.length - at);
          } else if (each.what === 'id') {
            expect(streams.trimToId(e, idOf(id), true, 0)).toBe(model.filter((one) => one.id < id).length);
            model = model.filter((one) => one.id >= id);
          }
        }
        const some = [0n, 1n, last, model[3]?.id ?? 5n, (model.at(-2)?.id ?? 9n) - 1n, (model[1]?.id ?? 2n) + 1n];
        checkAll(w, model, some);
        freeValue(w.arena, w.values, e);
        expect(w.arena.used).toBe(before);
      }),
      { numRuns: tries(60) },
    );
  });
});

test.each([1, 2, 3])('trimming by length or ID removes the right nodes of a long stream (seed %i)', (seed) => {
  const w = fixture(seed);
  const { arena, random, e, limits, streams } = w;
  const before = arena.used;
  limits.streamNodeMaxEntries = 2;
  let last = 0;
  let first = 1;
  const append = (count: number): void => {
    for (let i = 0; i < count; i++) streams.append(e, idOf(BigInt(++last)), request('f', 'v'), 0, 1);
  };
  append(20_000);
  while (first <= last) {
    const n = Math.ceil(random() ** 4 * (last - first + 1));
    const isById = random() < 0.5;
    first += n;
    expect(
      isById ? streams.trimToId(e, idOf(BigInt(first)), true, 0) : streams.trimToLength(e, last - first + 1, true, 0),
    ).toBe(n);
    expect(streams.nodeCount(e)).toBe(Math.ceil(last / 2) - Math.floor((first - 1) / 2));
    for (const place of [0, random(), 1]) {
      const id = first - 1 + Math.round(place * (last - first + 2));
      expect(streams.has(e, idOf(BigInt(id)))).toBe(id >= first && id <= last);
    }
    if (random() < 0.3) append(2 * Math.floor(random() * 100));
  }
  freeValue(arena, w.values, e);
  expect(arena.used).toBe(before);
});
