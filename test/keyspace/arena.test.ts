/** The arena: allocated blocks never overlap, and unused memory is released. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Arena } from '../../src/keyspace/arena.js';
import { FreeRuns } from '../../src/keyspace/memory/free-runs.js';
import { OutOfMemoryError } from '../../src/keyspace/memory/segment-pool.js';
import { tries } from '../support/tries.js';

const KIB = 1024;
const MIB = 1024 * KIB;
const FIRST = MIB;
const SEGMENT = 16 * MIB;
/** The reserve segment, which the arena keeps once it has outgrown its first segment. */
const RESERVE = SEGMENT;

const bytesAt = (arena: Arena, addr: number, length: number): Uint8Array => {
  const from = (addr & 0x1fffff) << 3;
  return arena.u8[addr >>> 21]!.subarray(from, from + length);
};

interface Held {
  readonly addr: number;
  readonly length: number;
  readonly mark: number;
}

/** Fills each allocated block with its own marker byte, and checks it before the block is freed or moved. */
class Owners {
  readonly arena = new Arena();
  readonly held: Held[] = [];

  alloc(length: number, mark: number): void {
    this.own(this.arena.alloc(length), length, mark);
  }

  realloc(which: number, length: number, mark: number): void {
    const old = this.take(which);
    const kept = Math.min(old.length, length);
    const addr = this.arena.realloc(old.addr, length, kept);
    this.check({ addr, length: kept, mark: old.mark });
    this.own(addr, length, mark);
  }

  free(which: number): void {
    this.arena.free(this.take(which).addr);
  }

  private own(addr: number, length: number, mark: number): void {
    bytesAt(this.arena, addr, length).fill(mark);
    this.held.push({ addr, length, mark });
  }

  private take(which: number): Held {
    const [one] = this.held.splice(which % this.held.length, 1) as [Held];
    this.check(one);
    return one;
  }

  private check({ addr, length, mark }: Held): void {
    expect(Buffer.alloc(length, mark).equals(bytesAt(this.arena, addr, length))).toBe(true);
  }
}

test('random alloc, realloc and free calls never corrupt another block and leak nothing', () => {
  const length = fc.oneof(
    { weight: 6, arbitrary: fc.integer({ min: 1, max: 300 }) },
    { weight: 3, arbitrary: fc.integer({ min: 300, max: 20 * KIB }) },
    { weight: 2, arbitrary: fc.integer({ min: 20 * KIB, max: 2 * MIB }) },
    { weight: 1, arbitrary: fc.integer({ min: 4 * MIB - 1, max: 5 * MIB }) },
  );
  const step = fc.record({ how: fc.constantFrom('alloc', 'alloc', 'free', 'realloc'), which: fc.nat(), length });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const owners = new Owners();
      steps.forEach(({ how, which, length: bytes }, i) => {
        if (how === 'alloc' || owners.held.length === 0) owners.alloc(bytes, i + 1);
        else if (how === 'free') owners.free(which);
        else owners.realloc(which, bytes, i + 1);
      });
      while (owners.held.length > 0) owners.free(0);
      expect(owners.arena.used).toBe(0);
      expect(owners.arena.reserved).toBeLessThanOrEqual(FIRST + SEGMENT); // the last slab of each size class is kept
    }),
    { numRuns: tries(100) },
  );
});

describe('reserved memory', () => {
  test('the arena reserves only its small first segment until that segment is full', () => {
    const arena = new Arena();
    expect(arena.reserved).toBe(0);
    for (let i = 0; i < 10; i++) arena.alloc(100 * KIB);
    expect(arena.reserved).toBe(FIRST);
    arena.alloc(100 * KIB);
    expect(arena.reserved).toBe(FIRST + SEGMENT);
    arena.reset();
    expect([arena.used, arena.reserved]).toEqual([0, 0]);
    arena.alloc(8);
    expect(arena.reserved).toBe(FIRST);
  });

  test.each([
    ['is larger than the first segment', 3 * MIB, FIRST + SEGMENT],
    ['needs its own segment', 20 * MIB, FIRST + 20 * MIB],
  ])('the first allocation succeeds when it %s', (_, bytes, reserved) => {
    const arena = new Arena();
    const addr = arena.alloc(bytes);
    bytesAt(arena, addr, bytes).fill(7);
    expect(arena.reserved).toBe(reserved);
    expect(arena.alloc(8)).toBeLessThan(1 << 18); // small blocks still use the first segment
    arena.free(addr);
    expect(bytesAt(arena, arena.alloc(100), 100)).toHaveLength(100);
  });

  test('a block is placed in a new segment if the first segment has too little contiguous free space', () => {
    const arena = new Arena();
    const held = Array.from({ length: 10 }, () => arena.alloc(100 * KIB));
    for (let i = 0; i < 10; i += 2) arena.free(held[i]!);
    const addr = arena.alloc(120 * KIB); // five runs of 100 KiB are free, and 20 KiB at the end
    expect([arena.reserved, bytesAt(arena, addr, 120 * KIB).length]).toEqual([FIRST + SEGMENT, 120 * KIB]);
  });

  test('a freed segment is reused by the next allocation', () => {
    const arena = new Arena();
    arena.free(arena.alloc(2 * MIB));
    const addr = arena.alloc(2 * MIB);
    bytesAt(arena, addr, 1).fill(77);
    arena.free(addr);
    expect([arena.reserved, arena.held]).toEqual([FIRST, FIRST + SEGMENT + RESERVE]);
    expect(bytesAt(arena, arena.alloc(2 * MIB), 1)).toEqual(Uint8Array.of(77));
  });

  test('reset() keeps standard segments for reuse and releases the segments of large blocks', () => {
    const arena = new Arena();
    for (let i = 0; i < 20; i++) arena.alloc(2 * MIB);
    arena.alloc(5 * MIB);
    expect(arena.reserved).toBe(FIRST + 3 * SEGMENT + 5 * MIB);
    arena.reset();
    expect([arena.reserved, arena.held]).toEqual([0, 3 * SEGMENT + RESERVE]);
    for (let i = 0; i < 20; i++) arena.alloc(2 * MIB);
    expect(arena.held).toBe(FIRST + 3 * SEGMENT + RESERVE);
  });

  test('trim() releases the segments that have been idle since the previous call', () => {
    const arena = new Arena();
    const held = Array.from({ length: 20 }, () => arena.alloc(2 * MIB));
    arena.trim();
    for (const addr of held) arena.free(addr);
    arena.trim();
    expect(arena.held).toBe(FIRST + 3 * SEGMENT);
    arena.free(arena.alloc(2 * MIB));
    arena.trim();
    expect(arena.held).toBe(FIRST + SEGMENT);
    arena.trim();
    expect([arena.held, arena.reserved]).toEqual([FIRST, FIRST]);
  });
});

describe('running out of memory', () => {
  /** Allocates blocks until `canAllocate` returns false, and returns their addresses. */
  function fill(arena: Arena, bytes: number): number[] {
    const held: number[] = [];
    while (arena.canAllocate(bytes)) held.push(arena.alloc(bytes));
    return held;
  }

  test('large blocks share segments when few segment numbers are left', () => {
    const arena = new Arena();
    arena.segmentLimit = 32;
    const held = fill(arena, 5 * MIB);
    expect(held.length).toBeGreaterThan(70); // nearly 30 × 3
    for (const [i, addr] of held.entries()) bytesAt(arena, addr, 5 * MIB).set([i], i % 2 === 0 ? 0 : 5 * MIB - 1);
    const marks = held.map((addr, i) => bytesAt(arena, addr, 5 * MIB)[i % 2 === 0 ? 0 : 5 * MIB - 1]);
    expect(marks).toEqual([...held.keys()]);
  });

  test('small allocations still succeed after a large one fails, and freed segments are reused', () => {
    const arena = new Arena();
    arena.segmentLimit = 6;
    const held = fill(arena, 20 * MIB);
    const more = [arena.alloc(20 * MIB), arena.alloc(20 * MIB)];
    expect(() => arena.alloc(20 * MIB)).toThrow(OutOfMemoryError);
    for (let i = 0; i < 2000; i++) arena.alloc(4000);
    for (const addr of [...held, ...more]) arena.free(addr);
    expect(arena.alloc(20 * MIB)).not.toBe(0);
  });

  test.each([[[1, 5]], [[17, 1, 5]], [[1, 17, 17]], [[40, 5]], [Array(20).fill(3)], [Array(100).fill(3.25)]])(
    'an admitted command gets its blocks of %j MiB, although the limit is reached meanwhile',
    (sizes) => {
      const arena = new Arena();
      arena.alloc(2 * MIB);
      const bytes = sizes.reduce((sum, size) => sum + size * MIB, 0);
      expect(arena.canAllocate(bytes)).toBe(true);
      arena.pool.canAllocate = () => false;
      for (const size of sizes) arena.alloc(size * MIB);
      expect(arena.canAllocate(bytes)).toBe(false);
      expect(() => arena.alloc(Math.max(bytes, 40 * MIB))).toThrow('refused');
    },
  );

  test('at the limit, short holes are refilled, but admit no command that they cannot hold', () => {
    const arena = new Arena();
    const held = Array.from({ length: 1000 }, () => arena.alloc(60 * KIB));
    arena.pool.canAllocate = () => false;
    held.push(...fill(arena, 60 * KIB));
    for (const [i, addr] of held.entries()) if (i % 3 !== 0) arena.free(addr);
    arena.close(arena.sharedSegments().at(-1));
    const refilled = fill(arena, 60 * KIB);
    expect(refilled.length).toBeGreaterThan(100);
    for (const addr of refilled) arena.free(addr);
    expect(fill(arena, 500 * KIB).length).toBeGreaterThan(0);
    expect(fill(arena, 60 * KIB).length).toBeGreaterThan(100);
  });

  test('onReserveLost() is called when memory runs low, and the running command can still allocate', () => {
    const arena = new Arena();
    arena.alloc(2 * MIB);
    const notified: boolean[] = [];
    arena.onReserveLost = () => void notified.push(arena.hasReserve);
    arena.pool.canAllocate = () => false;
    const held: number[] = [];
    while (!arena.isShort) held.push(arena.alloc(MIB));
    expect([notified, arena.canAllocate(1)]).toEqual([[false], false]);
    for (let i = 0; i < 6; i++) held.push(arena.alloc(MIB));
    for (const addr of held) arena.free(addr);
    expect([arena.canAllocate(1), arena.isShort]).toEqual([true, false]);
  });
});

test('rounding wastes less than 8 bytes of a block up to 256 bytes, and less than an eighth of a larger one', () => {
  const arena = new Arena();
  let worstShort = 0;
  let worstShare = 0;
  for (let bytes = 1; bytes <= 14 * KIB; bytes++) {
    const addr = arena.alloc(bytes);
    const waste = arena.capacity(addr) - bytes;
    if (waste < 0) expect.fail(`a block for ${bytes} bytes is too short`);
    if (bytes <= 256) worstShort = Math.max(worstShort, waste);
    else worstShare = Math.max(worstShare, waste / bytes);
    arena.free(addr);
  }
  expect(worstShort).toBe(7);
  expect(worstShare).toBeLessThan(1 / 8);
});

describe('free runs of pages', () => {
  /** Counts the accesses to the arrays of `owner` and of the objects in it, whatever the allocator calls them. */
  function countAccesses(owner: object, counter: { steps: number }): void {
    const step = <T>(result: T): T => {
      counter.steps++;
      return result;
    };
    for (const [name, value] of Object.entries(owner) as [string, unknown][]) {
      if (typeof value !== 'object' || value === null) continue;
      if (!Array.isArray(value) && !ArrayBuffer.isView(value)) {
        countAccesses(value, counter);
        continue;
      }
      const counted = new Proxy(value, {
        get: (target, key): unknown => step(Reflect.get(target, key)),
        set: (target, key, item) => step(Reflect.set(target, key, item)),
      });
      Reflect.set(owner, name, counted);
    }
  }

  test.each([1000, 20_000])('an allocation takes a few steps beside %i holes that are too short', (holes) => {
    const arena = new Arena();
    const held = Array.from({ length: 2 * holes }, () => arena.alloc(16 * KIB));
    for (let i = 0; i < held.length; i += 2) arena.free(held[i]!);
    arena.alloc(20 * KIB);
    const counter = { steps: 0 };
    countAccesses(arena, counter);
    arena.free(arena.alloc(20 * KIB));
    expect(counter.steps).toBeLessThan(150);
  });

  test('a freed run merges with both neighbours', () => {
    const arena = new Arena();
    const held = Array.from({ length: 10 }, () => arena.alloc(100 * KIB));
    for (const i of [3, 5, 4]) arena.free(held[i]!);
    expect(arena.alloc(300 * KIB)).toBe(held[3]);
  });

  test('the shortest sufficient run is found, as in a sorted list', () => {
    const length = fc.oneof(fc.integer({ min: 1, max: 70 }), fc.integer({ min: 1, max: 4096 }));
    fc.assert(
      fc.property(fc.array(length, { maxLength: 99 }), fc.array(length), (lengths, requests) => {
        const runs = Object.assign(new FreeRuns(), { next: new Int32Array(100), prev: new Int32Array(100) });
        runs.allowLength(4096);
        for (const [i, pages] of lengths.entries()) runs.add(i + 1, pages);
        const left = [...lengths];
        for (const wanted of requests) {
          const page = runs.find(wanted);
          expect(left[page - 1] ?? Infinity).toBe(Math.min(...left.filter((pages) => pages >= wanted)));
          if (page !== 0) runs.remove(page, left.splice(page - 1, 1, 0)[0]!);
        }
      }),
      { numRuns: tries(100) },
    );
  });
});
