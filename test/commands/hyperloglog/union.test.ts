import { expect, test } from 'vitest';
import { PACKED_BYTES, REGISTER_COUNT, registerAt } from '../../../src/commands/hyperloglog/registers.js';
import { jsUnion, wasmUnion } from '../../../src/commands/hyperloglog/union.js';
import { Random } from '../../../src/sim/random.js';
import { seeds } from '../../support/tries.js';

test.each(Object.entries({ wasmUnion, jsUnion }))('%s keeps, packs and counts the highest registers', (_, create) => {
  const union = create();
  for (const seed of seeds(200, 6)) {
    const random = new Random(seed);
    const at = random.below(20);
    const byte = () => (random.below(1 + (seed % 5) ** 2) === 0 ? random.below(256) : 0);
    const sources = Array.from({ length: 1 + (seed % 3) }, () => Uint8Array.from({ length: PACKED_BYTES + 40 }, byte));
    const registersOf = (...all) =>
      Buffer.alloc(REGISTER_COUNT).map((_, i) => Math.max(...all.map((bytes) => registerAt(bytes, at, i))));
    const expected = registersOf(...sources);

    union.registers.fill(0);
    for (const bytes of sources) union.merge(bytes, at);
    expect(expected.equals(union.registers)).toBe(true);

    const packed = new Uint8Array(at + PACKED_BYTES);
    union.pack(packed, at);
    expect(expected.equals(registersOf(packed))).toBe(true);

    const counts = new Int32Array(64);
    for (const rank of expected) counts[rank]++;
    expect(union.count()).toEqual(counts);
  }
});

test.each(Object.entries({ wasmUnion, jsUnion }))('%s counts registers that all have one rank', (_, create) => {
  const union = create();
  for (const rank of [63, 17, 0]) {
    union.registers.fill(rank);
    expect(union.count()).toEqual(new Int32Array(64).fill(REGISTER_COUNT, rank, rank + 1));
  }
});
